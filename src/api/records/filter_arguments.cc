#include "api/records/filter_arguments.h"

#include "api/records/scan.h"
#include "formats/field_filter.h"

namespace mq::api {

bool hasFilter(const Call& call) {
  return call.has("key") || call.has("header") || call.has("grep") || call.has("field") || call.flag("not");
}

void addFilterWarnings(const Call& call, Json& result) {
  for (const auto& [name, doubtAbout] : {std::pair("header", &doubtAboutHeader), std::pair("field", &doubtAboutField)})
    for (const Json& filter : call.has(name) ? call.at(name) : Json::array())
      if (const auto doubt = doubtAbout(filter.get<std::string>()))
        result["warnings"].push_back(fmt::format("The {} filter {}.", name, *doubt));
}

Co<Result<void>> applyFilter(TopicReader& reader, Json filter) {
  Call& call = reader.call();
  for (const char* name : {"key", "header", "grep", "field", "not"})
    if (call.has(name)) filter[name] = call.at(name);
  for (const Json& field : filter.value("field", Json::array()))
    if (!call.has("cut_bytes") && parseBarePath(field.get<std::string>()))
      co_return Failure(
          Error::invalidRequest,
          "The field 'field' has a path without a comparison. Write PATH=VALUE, or pass cut_bytes to show that field.");
  const Result<RecordFilter> compiled = co_await compileFilter(call.context.shard(), filter);
  if (!compiled) co_return compiled.failure();
  reader.scanArguments["filter"] = std::move(filter);
  co_return Result<void>();
}

}  // namespace mq::api
