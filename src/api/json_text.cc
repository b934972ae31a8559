#include "api/json_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "api/large_text.h"
#include "formats/base64.h"

namespace mq::api {
namespace {

constexpr uint8_t kFinishedSubtype = 1;

void appendJsonString(RecordJson& writer, std::string& into, const std::string& text) {
  const auto isPlain = [](char byte) { return byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\'; };
  if (std::ranges::all_of(text, isPlain))
    (into += '"').append(text) += '"';
  else if (isUtf8(asBytes(text)))
    writer.appendString(into, text);
  else
    into += jsonText(text);
}

}  // namespace

Json finishedJson(std::string_view text) {
  auto bytes = textWithRoom<Buffer>(text.size());
  bytes.assign(asBytes(text).begin(), asBytes(text).end());
  return Json::binary(std::move(bytes), kFinishedSubtype);
}

bool isFinishedJson(const Json& value) { return value.is_binary() && value.get_binary().has_subtype(); }

void appendJson(RecordJson& writer, std::string& into, const Json& value) {
  const char* separator = "";
  if (value.is_string()) {
    appendJsonString(writer, into, value.get_ref<const std::string&>());
  } else if (value.is_number_unsigned()) {
    into += fmt::format_int(value.get<uint64_t>()).c_str();
  } else if (value.is_number_integer()) {
    into += fmt::format_int(value.get<int64_t>()).c_str();
  } else if (value.is_object()) {
    into += '{';
    for (const auto& [name, member] : value.get_ref<const Json::object_t&>()) {
      appendJsonString(writer, into += std::exchange(separator, ","), name);
      appendJson(writer, into += ':', member);
    }
    into += '}';
  } else if (value.is_array()) {
    into += '[';
    for (const Json& item : value.get_ref<const Json::array_t&>())
      appendJson(writer, into += std::exchange(separator, ","), item);
    into += ']';
  } else if (isFinishedJson(value)) {
    into += asText(value.get_binary());
  } else if (value.is_binary()) {
    appendBase64(into += '"', value.get_binary());
    into += '"';
  } else {
    into += value.is_null() ? "null" : jsonText(value);
  }
}

std::string printedJson(const Json& value, std::string room) {
  RecordJson writer;
  appendJson(writer, room, value);
  return room;
}

Json jsonOfBytes(Bytes bytes) {
  if (isUtf8(bytes)) return asText(bytes);
  return {{"base64", toBase64(asText(bytes))}};
}

}  // namespace mq::api
