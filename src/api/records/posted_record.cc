#include "api/records/posted_record.h"

#include <algorithm>

#include "api/json_text.h"
#include "formats/record_json.h"
#include "formats/time_text.h"

namespace mq::api {
namespace {

// Without a value, the schema's message is the better one.
bool hasOtherForm(const Json& record) {
  const auto isNested = [&](const char* name) {
    return record.contains(name) && record.at(name).is_structured() && !record.at(name).contains("base64");
  };
  if (!record.contains("value")) return record.contains("payload");
  return isNested("key") || isNested("value") || record.contains("broker") ||
         (record.contains("headers") && !record.at("headers").is_array()) ||
         (record.contains("timestamp") && record.at("timestamp").is_string());
}

std::string_view withoutByteOrderMark(std::string_view text) { return text.substr(text.find('{')); }

Result<void> rewriteWith(RecordJson& form, std::string_view text, Json& record) {
  JsonRecord parsed;
  if (Result<void> valid = form.parse(text, parsed); !valid) return valid;
  const auto jsonOf = [](const MaybeBytes& bytes) { return bytes ? jsonOfBytes(*bytes) : Json(); };
  record["key"] = jsonOf(parsed.key);
  record["value"] = jsonOf(parsed.value);
  if (record.contains("headers")) record["headers"] = Json::array();
  for (const auto& [name, value] : parsed.headers)
    record["headers"].push_back(Json::array({jsonOfBytes(asBytes(name)), jsonOf(value)}));
  if (parsed.timestamp && record.contains("timestamp")) record["timestamp"] = *parsed.timestamp;
  // A field that the command would ignore with a warning stays, and is refused.
  for (const char* name : {"payload", "broker"})
    if (std::ranges::count(parsed.ignoredFields, name) == 0) record.erase(name);
  return {};
}

RecordJson formOfLines() {
  return RecordJson([](std::string_view text) { return parseTimeMs(text, 0); }, /*takesNested=*/true);
}

}  // namespace

Result<void> rewriteRecord(std::string_view text, Json& record) {
  if (!hasOtherForm(record)) return {};
  RecordJson form = formOfLines();
  const Result<void> done = rewriteWith(form, withoutByteOrderMark(text), record);
  return done ? done : failure(Error::invalidRecord, "The record is not valid: {}.", done.failure().message);
}

Result<void> rewriteRecords(std::string_view text, Json& body) {
  const auto records = body.find("records");
  if (records == body.end() || !records->is_array() || std::none_of(records->begin(), records->end(), hasOtherForm))
    return {};
  const std::vector<std::string> texts = itemTexts(withoutByteOrderMark(text), "records");
  if (texts.size() != records->size())
    return Failure(Error::invalidRecord, "The nested JSON cannot be read. Write it as a string.");
  RecordJson form = formOfLines();
  for (size_t index = 0; index < texts.size(); ++index) {
    if (!hasOtherForm(records->at(index))) continue;
    if (const Result<void> done = rewriteWith(form, texts[index], records->at(index)); !done)
      return failure(Error::invalidRecord, "The record at index {} is not valid: {}.", index, done.failure().message);
  }
  return {};
}

}  // namespace mq::api
