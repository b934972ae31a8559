#include "cli/pipes/record_filter.h"

#include "cli/client/admin.h"
#include "cli/output.h"

namespace mq::cli {

RecordFilter::RecordFilter(const Arguments& arguments) : isInverted_(arguments.has("not")) {
  const auto check = [](std::string_view flag, const Result<void>& added) {
    if (!added) fail(exitUsage, "--{}: {}", flag, added.failure().message);
  };
  for (const std::string& glob : arguments.all("key")) check("key", tests_.addKey(glob));
  for (const std::string& text : arguments.all("header")) {
    check("header", tests_.addHeader(text));
    if (const auto doubt = doubtAboutHeader(text)) printNote("warning: --header {}", *doubt);
  }
  for (const std::string& expression : arguments.all("grep")) check("grep", tests_.addValue(expression));
  for (const std::string& text : arguments.all("jq-lite")) {
    check("jq-lite", tests_.addField(text));
    if (const auto doubt = doubtAboutField(text)) printNote("warning: --jq-lite {}", *doubt);
  }
  if (isInverted_ && tests_.isEmpty()) fail(exitUsage, "--not needs a filter: --key, --header, --grep or --jq-lite");
}

bool RecordFilter::matches(const Record& record) const { return tests_.matches(record) != isInverted_; }

std::vector<Flag> withFilterFlags(std::vector<Flag> own) {
  own.insert(own.end(),
             {
                 {.name = "key", .value = "GLOB|re:RE", .help = "only records whose key matches", .repeats = true},
                 {.name = "header",
                  .value = "NAME[=GLOB]",
                  .help = "only records with this header, optionally with a matching value",
                  .repeats = true},
                 {.name = "grep",
                  .value = "RE",
                  .help = "only records whose value contains a match of this RE2 expression",
                  .repeats = true},
                 {.name = "jq-lite",
                  .value = "PATH=VALUE",
                  .help = "only records whose JSON value has VALUE at PATH: .items[0].id=7; or that pass one "
                          "comparison with a JSON value, as in jq: == != < <= > >=",
                  .repeats = true},
                 {.name = "not", .help = "invert the filters: only records that do not pass all of them"},
             });
  return own;
}

}  // namespace mq::cli
