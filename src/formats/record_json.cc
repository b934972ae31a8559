#include "formats/record_json.h"

#include <algorithm>

#include <simdjson.h>

#include <nlohmann/json.hpp>

#include "base/escape.h"
#include "base/types.h"
#include "formats/base64.h"
#include "formats/json_error.h"
#include "formats/simdjson_errors.h"

namespace mq {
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
    if (!into) return wrong(field, "invalid base64");
  } else {
    return wrong(field, "must be a string, null or {\"base64\":\"...\"}; write nested JSON as a string");
  }
  return {};
}

Result<void> addHeader(Json name, std::optional<Json> value, JsonRecord& record) {
  MaybeBytes nameBytes, valueBytes;
  if (auto done = readBytes("headers", name, nameBytes); !done) return done;
  if (auto done = value ? readBytes("headers", *value, valueBytes) : Result<void>(); !done) return done;
  if (!nameBytes) return wrong("headers", "a name cannot be null");
  record.headers.emplace_back(asText(*nameBytes), std::move(valueBytes));
  return {};
}

std::optional<Json> fieldOf(Json json, std::string_view name) {
  Json field;
  if (json[name].get(field)) return std::nullopt;
  return field;
}

// mq: [["a","1"]]. kcat: ["a","1"], or {"a":"1"} in its older versions. rpk: [{"key":"a","value":"1"}].
Result<void> readHeaders(Json json, JsonRecord& record) {
  constexpr std::string_view kShape =
      R"(must be [["name","value"],...], ["name","value",...] or [{"key":"name","value":"value"},...])";
  if (simdjson::dom::object object; !json.get(object)) {
    for (auto [name, value] : object) {
      if (auto done = readBytes("headers", value, record.headers.emplace_back(name, std::nullopt).second); !done)
        return done;
    }
    return {};
  }
  simdjson::dom::array list, pair;
  if (json.get(list)) return wrong("headers", kShape);
  for (auto at = list.begin(); at != list.end(); ++at) {
    const Json item = *at;
    Result<void> done;
    if (!item.get(pair)) {
      if (pair.size() != 2) return wrong("headers", kShape);
      done = addHeader(*pair.begin(), *++pair.begin(), record);
    } else if (auto name = fieldOf(item, "key")) {
      const simdjson::dom::object header = item.get_object().value_unsafe();
      for (auto [other, field] : header)
        if (other != "key" && other != "value")
          return wrong("headers", fmt::format(R"(a header has only "key" and "value", not {})", quoteShort(other)));
      done = addHeader(*name, fieldOf(item, "value"), record);
    } else {
      if (++at == list.end()) return wrong("headers", kShape);
      done = addHeader(item, *at, record);
    }
    if (!done) return done;
  }
  return {};
}

// rpk writes milliseconds; other tools write them, or RFC 3339, as a string.
void readForeignTimestamp(Json json, RecordJson::TimeParser parseTime, JsonRecord& record) {
  std::string_view text;
  if (int64_t number = 0; !json.get(number))
    record.timestamp = number;
  else if (parseTime != nullptr && !json.get(text) && !text.starts_with('-') && !text.starts_with('+'))
    record.timestamp = parseTime(text);
  record.hasUnreadableTimestamp = !record.timestamp && !json.is_null();
}

// Where mq, kcat or rpk has read a record is no part of it. In any other line, such a field is the user's own.
bool isIgnoredField(std::string_view name, Json line) {
  if (name == "offset" || name == "broker" || name == "leaderEpoch" || name == "decoded")
    return !fieldOf(line, "tstype") &&
           !(fieldOf(line, "offset") && (fieldOf(line, "partition") || fieldOf(line, "timestamp")));
  return name != "payload" && name != "timestamp" && std::ranges::count(kJsonFieldNames, name) == 0;
}

// A field that could hold the value under another name.
std::optional<std::string_view> foreignTextField(simdjson::dom::object object) {
  constexpr std::string_view kKnown[] = {"topic", "key", "headers", "timestamp", "tstype", "control"};
  for (auto [name, field] : object)
    if ((field.is_string() || field.is_object() || field.is_array()) && std::ranges::count(kKnown, name) == 0)
      return name;
  return std::nullopt;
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
    if (json.get(number)) return wrong(name, "must be a whole number of milliseconds since 1970");
    record.timestamp = number;
  } else if (name == "tstype") {
    record.logAppendTime = !json.get(text) && (text == "append" || text == "logappend");
  }
  return {};
}

// An object with "base64" and other fields is ambiguous, so readBytes() refuses it.
bool isNestedJson(Json json) { return json.is_array() || (json.is_object() && !fieldOf(json, "base64")); }

// Copies the text of the line's last field of that name, because a parsed tree has lost the digits of its numbers.
Result<void> readNested(simdjson::ondemand::parser& parser, std::string_view line, std::string_view name,
                        MaybeBytes& into) {
  std::string compact(line.size() + simdjson::SIMDJSON_PADDING, ' ');
  size_t size = 0;
  simdjson::ondemand::document document;
  into.reset();
  if (!simdjson::minify(line.data(), line.size(), compact.data(), size) &&
      !parser.iterate(compact.data(), size, compact.size()).get(document)) {
    for (auto field : document.get_object()) {
      std::string_view text;
      if (field.unescaped_key().get(text)) break;
      if (text == name && !simdjson::to_json_string(field.value()).get(text)) into.emplace(text.begin(), text.end());
    }
  }
  if (into) return {};
  return Failure(Error::invalidRecord, "the nested JSON cannot be read; write it as a string");
}
}  // namespace

struct RecordJson::Buffers {
  simdjson::dom::parser parser;
  simdjson::ondemand::parser nestedParser;
  simdjson::internal::mini_formatter formatter;  // simdjson's own serializer, which allocates nothing per string
};

RecordJson::RecordJson(TimeParser parseTime, bool takesNested)
    : buffers_(std::make_unique<Buffers>()), parseTime_(parseTime), takesNested_(takesNested) {}
RecordJson::~RecordJson() = default;

std::string withHugeNumbersRounded(std::string_view json) {
  bool isTooDeep = false;  // for dump(), which recurses
  auto keeps = [&](int depth, auto, auto&) { return !(isTooDeep |= depth > simdjson::DEFAULT_MAX_DEPTH); };
  auto value = nlohmann::ordered_json::parse(json, keeps, false);
  return isTooDeep || value.is_discarded() || json.contains('\0') ? "" : value.dump();
}

Result<void> RecordJson::parse(std::string_view line, JsonRecord& record) {
  simdjson::dom::parser& parser = buffers_->parser;
  Json json;
  auto error = line.empty() ? simdjson::EMPTY : parser.parse(line.data(), line.size()).get(json);
  if (error == simdjson::DEPTH_ERROR && !parser.allocate(line.size(), line.size() / 2 + 2))
    error = parser.parse(line.data(), line.size()).get(json);
  if (isNumberError(error)) error = parser.parse(withHugeNumbersRounded(line)).get(json);
  if (error == simdjson::UTF8_ERROR)
    return Failure(Error::invalidRecord,
                   R"(not valid JSON: the line is not UTF-8; write binary data as {"base64":"..."})");
  if (line.starts_with('[') && (error || json.is_array()))
    return Failure(Error::invalidRecord, "not a JSON object; convert an array to lines with: jq -c '.[]'");
  if (error) return Failure(Error::invalidRecord, whyNotJsonLine(line));
  simdjson::dom::object object;
  if (json.get(object)) return Failure(Error::invalidRecord, "not a JSON object");
  record.topic.reset();
  record.partition.reset();
  record.timestamp.reset();
  record.headers.clear();
  record.logAppendTime = record.hasUnreadableTimestamp = record.lacksValue = false;
  record.ignoredFields.clear();
  std::optional<Json> payload, timestamp;
  bool hasKey = false, hasValue = false;
  for (auto [name, field] : object) {
    const bool isNested = takesNested_ && (name == "value" || name == "key") && isNestedJson(field);
    auto done = isNested ? readNested(buffers_->nestedParser, line, name, name == "key" ? record.key : record.value)
                         : readField(name, field, record);
    if (!done) return done;
    hasKey |= name == "key";
    if (isIgnoredField(name, json)) record.ignoredFields.emplace_back(name);
    hasValue |= name == "value";
    if (name == "payload") payload = field;
    if (name == "timestamp") timestamp = field;
  }
  if (payload && hasValue) record.ignoredFields.emplace_back("payload");
  if (timestamp && record.timestamp) record.ignoredFields.emplace_back("timestamp");
  if (timestamp && !record.timestamp) readForeignTimestamp(*timestamp, parseTime_, record);
  if (!hasValue && payload) {
    const bool isNested = takesNested_ && isNestedJson(*payload);
    auto done = isNested ? readNested(buffers_->nestedParser, line, "payload", record.value)
                         : readBytes("payload", *payload, record.value);
    if (!done) return done;
  } else if (!hasValue) {
    if (const auto other = foreignTextField(object))
      return failure(Error::invalidRecord,
                     R"("value" is missing; to send whole lines, including the field {}, leave out -J)",
                     quoteShort(*other));
    // With --meta-only, rpk writes "value_size" in place of a value that exists.
    record.lacksValue = timestamp && fieldOf(json, "offset") && !fieldOf(json, "value_size");
    if (!record.lacksValue)
      return Failure(Error::invalidRecord, R"("value" is missing (write "value":null for a tombstone))");
    record.value.reset();
  }
  if (!hasKey) record.key.reset();
  return {};
}

std::vector<std::string> itemTexts(std::string_view json, std::string_view name) {
  simdjson::ondemand::parser parser;
  MaybeBytes list;
  if (!readNested(parser, json, name, list) || !list) return {};
  const simdjson::padded_string padded(asText(*list));
  simdjson::ondemand::document document;
  if (parser.iterate(padded).get(document)) return {};
  std::vector<std::string> texts;
  for (auto item : document.get_array()) {
    std::string_view text;
    if (simdjson::to_json_string(item).get(text)) return {};
    texts.emplace_back(text);
  }
  return texts;
}

bool isUtf8(Bytes bytes) { return bytes.empty() || simdjson::validate_utf8(asText(bytes)); }

void RecordJson::appendString(std::string& into, std::string_view text, JsonEscapes escapes) {
  simdjson::internal::mini_formatter& formatter = buffers_->formatter;
  constexpr size_t kPieceBytes = 64_KiB;  // so that the formatter holds no copy of a large text
  size_t at = into.size();
  into += '"';
  for (size_t from = 0; from < text.size(); from += kPieceBytes) {
    formatter.clear();
    formatter.string(text.substr(from, kPieceBytes));
    std::string_view piece = formatter.str();
    piece = piece.substr(1, piece.size() - 2);  // without the quotes
    // JSON allows DEL as it is, but it is a control character on a terminal.
    for (size_t del = 0; escapes != JsonEscapes::kcat && (del = piece.find('\x7f')) != piece.npos;
         piece.remove_prefix(del + 1))
      into.append(piece.substr(0, del)).append("\\u007f");
    into += piece;
  }
  into += '"';
  if (escapes != JsonEscapes::kcat) return;
  for (; (at = into.find('\\', at)) != into.npos; at += 2) {
    if (into[at + 1] == 'u') into[at + 5] = static_cast<char>(std::toupper(into[at + 5]));  // the last digit
  }
}

void RecordJson::appendRecord(std::string& into, const PrintedRecord& record, unsigned fields) {
  auto bytes = [&](const std::optional<Bytes>& given) { given ? appendBytes(into, *given) : void(into += "null"); };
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
  if (opens()) appendString(into, record.topic);
  if (opens()) number(record.partition);
  if (opens()) number(record.offset);
  if (opens(record.timestamp.has_value())) number(*record.timestamp);
  if (opens(record.timestamp.has_value())) into += record.logAppendTime ? "\"append\"" : "\"create\"";
  if (opens(record.leaderEpoch.has_value())) number(*record.leaderEpoch);
  if (opens(!record.headers.empty())) {
    for (size_t i = 0; i < record.headers.size(); ++i) {
      into += i ? ",[" : "[[";
      appendBytes(into, record.headers[i].first);
      into += ',';
      bytes(record.headers[i].second);
      into += ']';
    }
    into += ']';
  }
  if (record.control.empty()) {
    if (opens()) bytes(record.key);
    if (opens()) bytes(record.value);
    if (!record.decoded.empty() && fields == kAllJsonFields) into.append(",\"decoded\":").append(record.decoded);
  } else {  // without a value, so that no copy takes a marker for data
    name("control");
    appendString(into, record.control);
  }
  into += "}\n";
}

void RecordJson::appendBytes(std::string& into, Bytes bytes, JsonEscapes escapes) {
  if (isUtf8(bytes)) {
    appendString(into, asText(bytes), escapes);
  } else {
    into += "{\"base64\":\"";
    appendBase64(into, bytes);
    into += "\"}";
  }
}

}  // namespace mq
