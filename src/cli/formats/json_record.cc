#include "cli/formats/json_record.h"

#include <simdjson.h>

#include "cli/formats/base64.h"
#include "cli/formats/json_value.h"

namespace mq::cli {
namespace {
using Json = simdjson::dom::element;

Failure wrong(std::string_view field, std::string_view what) {
  return failure(Error::invalidRecord, "\"{}\": {}", field, what);
}

Result<void> readBytes(std::string_view field, Json json, MaybeBytes& into) {
  std::string_view text;
  if (json.is_null()) {
    into.reset();
  } else if (!json.get(text)) {
    (into ? *into : into.emplace()).assign(asBytes(text).begin(), asBytes(text).end());
  } else if (simdjson::dom::object object; !json.get(object) && object.size() == 1 && !object["base64"].get(text)) {
    into = decodeBase64(text);
    if (!into) return wrong(field, "its base64 is damaged");
  } else {
    return wrong(field, "must be a string, null or {\"base64\":\"...\"}; write nested JSON as a string");
  }
  return {};
}

Result<void> readHeaders(Json json, JsonRecord& record) {
  constexpr std::string_view kShape = "must be a list of [name, value] pairs";
  simdjson::dom::array list, pair;
  if (json.get(list)) return wrong("headers", kShape);
  for (Json item : list) {
    if (item.get(pair) || pair.size() != 2) return wrong("headers", kShape);
    MaybeBytes name, value;
    if (auto done = readBytes("headers", *pair.begin(), name); !done) return done;
    if (auto done = readBytes("headers", *++pair.begin(), value); !done) return done;
    if (!name) return wrong("headers", "a name cannot be null");
    record.headers.emplace_back(asText(*name), std::move(value));
  }
  return {};
}

Result<void> readField(std::string_view name, Json json, JsonRecord& record) {
  if (name == "value") return readBytes(name, json, record.value);
  if (name == "key") return readBytes(name, json, record.key);
  if (json.is_null()) return {};
  if (name == "headers") return readHeaders(json, record);
  std::string_view text;
  int64_t number = 0;
  if (name == "topic") {
    if (json.get(text)) return wrong(name, "must be a string");
    record.topic = text;
  } else if (name == "partition") {
    if (json.get(number) || number < 0 || number > INT32_MAX) return wrong(name, "must be a partition number");
    record.partition = static_cast<int32_t>(number);
  } else if (name == "ts") {
    if (json.get(number)) return wrong(name, "must be milliseconds since 1970 as a whole number");
    record.timestamp = number;
  } else if (name == "tstype") {
    record.logAppendTime = !json.get(text) && text == "append";
  }
  return {};
}
}  // namespace

Result<JsonRecord> parseJsonRecord(std::string_view line) {
  JsonRecord record;
  if (auto done = parseJsonRecord(line, record); !done) return done.failure();
  return record;
}

Result<void> parseJsonRecord(std::string_view line, JsonRecord& record) {
  thread_local simdjson::dom::parser parser;  // keeps its buffers from line to line
  Json json;
  auto error = line.empty() ? simdjson::EMPTY : parser.parse(line.data(), line.size()).get(json);
  if (error == simdjson::DEPTH_ERROR && !parser.allocate(line.size(), line.size() / 2 + 2))
    error = parser.parse(line.data(), line.size()).get(json);
  if (error == simdjson::NUMBER_ERROR) error = parser.parse(withHugeNumbersRounded(line)).get(json);
  if (error == simdjson::UTF8_ERROR)
    return Failure(Error::invalidRecord, R"(not valid JSON: bytes that are not UTF-8 are written {"base64":"..."})");
  if (error) return Failure(Error::invalidRecord, "not valid JSON");
  simdjson::dom::object object;
  if (json.get(object)) return Failure(Error::invalidRecord, "not a JSON object");
  record.topic.reset();
  record.partition.reset();
  record.timestamp.reset();
  record.headers.clear();
  record.logAppendTime = false;
  bool hasKey = false, hasValue = false;
  for (auto [name, field] : object) {
    if (auto done = readField(name, field, record); !done) return done.failure();
    hasKey |= name == "key";
    hasValue |= name == "value";
  }
  if (!hasValue) return Failure(Error::invalidRecord, "no \"value\" (a tombstone is \"value\":null)");
  if (!hasKey) record.key.reset();
  return {};
}

bool isUtf8(Bytes bytes) { return bytes.empty() || simdjson::validate_utf8(asText(bytes)); }

void appendJsonString(std::string& into, std::string_view text, JsonEscapes escapes) {
  const bool isKcat = escapes == JsonEscapes::kcat;
  into += '"';
  size_t from = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    uint8_t c = static_cast<uint8_t>(text[i]);
    if (c >= 0x20 && c != '"' && c != '\\' && (c != 0x7F || isKcat)) continue;
    into.append(text, from, i - from);
    from = i + 1;
    switch (c) {
      case '"': into += "\\\""; break;
      case '\\': into += "\\\\"; break;
      case '\n': into += "\\n"; break;
      case '\r': into += "\\r"; break;
      case '\t': into += "\\t"; break;
      case '\b': into += "\\b"; break;
      case '\f': into += "\\f"; break;
      default: {
        const char* hex = isKcat ? "0123456789ABCDEF" : "0123456789abcdef";
        into += "\\u00";
        into += hex[c >> 4];
        into += hex[c & 15];
      }
    }
  }
  into.append(text, from);
  into += '"';
}

void appendJsonRecord(std::string& into, const PrintedRecord& record, unsigned fields) {
  auto bytes = [&](const std::optional<Bytes>& given) { given ? appendJsonBytes(into, *given) : void(into += "null"); };
  auto number = [&](int64_t given) { into += fmt::format_int(given).c_str(); };
  auto name = [&](std::string_view text) { into.append(into.back() == '{' ? "\"" : ",\"").append(text).append("\":"); };
  // Each call is about the next of kJsonFieldNames.
  auto opens = [&, index = 0](bool isKnown = true) mutable {
    const bool isWanted = isKnown && (fields >> index & 1);
    if (isWanted) name(kJsonFieldNames[index]);
    ++index;
    return isWanted;
  };
  into += '{';
  if (opens()) appendJsonString(into, record.topic);
  if (opens()) number(record.partition);
  if (opens()) number(record.offset);
  if (opens(record.timestamp.has_value())) number(*record.timestamp);
  if (opens(record.timestamp.has_value())) into += record.logAppendTime ? "\"append\"" : "\"create\"";
  if (opens(record.leaderEpoch.has_value())) number(*record.leaderEpoch);
  if (opens(!record.headers.empty())) {
    for (size_t i = 0; i < record.headers.size(); ++i) {
      into += i ? ",[" : "[[";
      appendJsonBytes(into, record.headers[i].first);
      into += ',';
      bytes(record.headers[i].second);
      into += ']';
    }
    into += ']';
  }
  if (record.control.empty()) {
    if (opens()) bytes(record.key);
    if (opens()) bytes(record.value);
  } else {  // without a value, so that no copy takes a marker for data
    name("control");
    appendJsonString(into, record.control);
  }
  into += "}\n";
}

void appendJsonBytes(std::string& into, Bytes bytes, JsonEscapes escapes) {
  if (isUtf8(bytes)) {
    appendJsonString(into, asText(bytes), escapes);
  } else {
    into += "{\"base64\":\"";
    appendBase64(into, bytes);
    into += "\"}";
  }
}

}  // namespace mq::cli
