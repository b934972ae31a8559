#include "cli/pipes/record_filter.h"

#include <re2/re2.h>

#include <algorithm>

#include "cli/client/admin.h"
#include "cli/formats/json_value.h"

namespace mq::cli {
namespace {

// Searches text by characters and anything else by bytes. Null matches nothing.
class Pattern {
 public:
  Pattern(const std::string& expression, std::string_view flag) {
    RE2::Options options(RE2::Quiet);
    text_ = std::make_shared<RE2>(expression, options);
    options.set_encoding(RE2::Options::EncodingLatin1);
    bytes_ = std::make_shared<RE2>(expression, options);
    if (!text_->ok() && !bytes_->ok()) fail(exitUsage, "--{}: {}", flag, text_->error());
    if (!text_->ok()) text_ = bytes_;
    if (!bytes_->ok()) bytes_ = text_;
  }
  bool finds(const std::optional<Bytes>& in) const {
    return in && RE2::PartialMatch({asText(*in).data(), in->size()}, isUtf8(*in) ? *text_ : *bytes_);
  }

 private:
  std::shared_ptr<RE2> text_, bytes_;
};

// "re:EXPRESSION", or a glob. fnmatch() would stop at the first NUL of a key.
std::string expressionOf(const std::string& glob) {
  if (glob.starts_with("re:")) return glob.substr(3);
  std::string expression = "(?s)^";
  for (size_t i = 0; i < glob.size(); ++i) {
    if (glob[i] == '*' || glob[i] == '?') {
      expression += glob[i] == '*' ? ".*" : ".";
    } else if (size_t close = glob.find(']', i + 2); glob[i] == '[' && close != glob.npos) {
      std::string set = glob.substr(i, close + 1 - i);
      if (set[1] == '!') set[1] = '^';
      expression += set;
      i = close;
    } else {
      if (glob[i] == '\\' && i + 1 < glob.size()) ++i;
      expression += RE2::QuoteMeta(glob.substr(i, 1));
    }
  }
  return expression + '$';
}

}  // namespace

RecordFilter::RecordFilter(const Arguments& arguments) : isInverted_(arguments.has("not")) {
  for (const std::string& glob : arguments.all("key")) {
    Pattern pattern(expressionOf(glob), "key");
    tests_.push_back([=](const Record& record) { return pattern.finds(record.key); });
  }
  for (const std::string& text : arguments.all("header")) {
    std::string name = text.substr(0, text.find('='));
    std::optional<Pattern> pattern;
    if (name != text) pattern.emplace(expressionOf(text.substr(name.size() + 1)), "header");
    tests_.push_back([=](const Record& record) {
      return std::ranges::any_of(record.headers, [&](auto& header) {
        return asText(header.first) == name && (!pattern || pattern->finds(header.second));
      });
    });
  }
  for (const std::string& expression : arguments.all("grep")) {
    Pattern pattern(expression, "grep");
    tests_.push_back([=](const Record& record) { return pattern.finds(record.value); });
  }
  for (const std::string& text : arguments.all("jq-lite")) {
    auto [where, wanted] = keyValue(text, "--jq-lite");
    JsonPath path(where);
    std::string asJson = JsonPath(".").in(wanted).value_or(wanted);  // 1.50 is 1.5, "a" is a
    tests_.push_back([=](const Record& record) {
      auto found = path.in(asText(record.value.value_or(Bytes())));
      return found == wanted || found == asJson;
    });
  }
  if (isInverted_ && tests_.empty()) fail(exitUsage, "--not needs a filter: --key, --header, --grep or --jq-lite");
}

bool RecordFilter::matches(const Record& record) const {
  return std::ranges::all_of(tests_, [&](auto& test) { return test(record); }) != isInverted_;
}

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
                  .help = "only records whose JSON value has VALUE at PATH: .items[0].id=7",
                  .repeats = true},
                 {.name = "not", .help = "invert the filters: only records that do not pass all of them"},
             });
  return own;
}

}  // namespace mq::cli
