#include "api/records/record_form.h"

#include <algorithm>

#include "api/json_text.h"
#include "api/large_text.h"

namespace mq::api {
namespace {

constexpr size_t kCutHeadersMax = 100;
constexpr size_t kCutHeaderBytesMax = 256;
constexpr size_t kRecordTextBytesMax = 128_MiB;
constexpr size_t kUsualFieldsBytes = 192;  // the text of a record without its key, value and headers
constexpr size_t kEscapeBytes = 6;         // \u0000

// Returns the former size if it has cut something.
std::optional<size_t> cutPart(Bytes& bytes, size_t bytesMax) {
  if (bytes.size() <= bytesMax) return std::nullopt;
  return std::exchange(bytes, cutAtCharacter(bytes, bytesMax)).size();
}

std::optional<size_t> cutPart(std::optional<Bytes>& bytes, size_t bytesMax) {
  return bytes ? cutPart(*bytes, bytesMax) : std::nullopt;
}

// Returns the field `cut`, or null.
Json cutRecord(PrintedRecord& record, const record::RecordView& stored, size_t bytesMax) {
  bool hasCutHeaders = std::cmp_greater(stored.headers.size(), kCutHeadersMax);
  record.headers.resize(std::min(record.headers.size(), kCutHeadersMax));
  for (auto& [name, value] : record.headers) {
    hasCutHeaders |= cutPart(name, kCutHeaderBytesMax).has_value();
    hasCutHeaders |= cutPart(value, kCutHeaderBytesMax).has_value();
  }
  const std::optional<size_t> key = cutPart(record.key, bytesMax), value = cutPart(record.value, bytesMax);
  if (!key && !value && !hasCutHeaders) return {};
  size_t headerBytes = 0;
  for (const record::HeaderView header : stored.headers)
    headerBytes += header.key.size() + header.value.value_or(Bytes()).size();
  return {{"key_bytes", orNull(key)},
          {"value_bytes", orNull(value)},
          {"header_count", hasCutHeaders ? Json(stored.headers.size()) : Json()},
          {"header_bytes", hasCutHeaders ? Json(headerBytes) : Json()}};
}

// A control character takes six bytes in JSON.
size_t estimateTextBytes(const PrintedRecord& record) {
  const auto estimate = [](const std::optional<Bytes>& part) {
    const Bytes bytes = part.value_or(Bytes());
    const auto escapes = std::ranges::count_if(bytes, [](uint8_t byte) { return byte < ' ' || byte == 0x7f; });
    return bytes.size() + (kEscapeBytes - 1) * static_cast<size_t>(escapes);
  };
  size_t total = estimate(record.key) + estimate(record.value);
  for (const auto& [name, value] : record.headers) total += estimate(name) + estimate(value);
  return total;
}

}  // namespace

Bytes cutAtCharacter(Bytes bytes, size_t bytesMax) {
  if (bytes.size() <= bytesMax) return bytes;
  size_t end = bytesMax;
  while (end > 0 && bytesMax - end < 3 && (bytes[end] & 0xC0) == 0x80) --end;
  return bytes.first(isUtf8(bytes.first(end)) ? end : bytesMax);
}

Result<std::string> showRecord(RecordJson& writer, const PrintedRecord& record, const record::RecordView& stored,
                               std::optional<size_t> cutBytes, Json further) {
  PrintedRecord shown = record;
  if (Json cut = cutBytes ? cutRecord(shown, stored, *cutBytes) : Json(); !cut.is_null())
    further["cut"] = std::move(cut);
  const bool lacksHeaders = !cutBytes && std::cmp_less(shown.headers.size(), stored.headers.size());
  if (lacksHeaders ||
      (stored.sizeBytes > kRecordTextBytesMax / kEscapeBytes && estimateTextBytes(shown) > kRecordTextBytesMax))
    return Failure(Error::messageTooLarge, "the record is too large for JSON; pass cut_bytes, or use a Kafka client");
  const size_t bytes = shown.key.value_or(Bytes()).size() + shown.value.value_or(Bytes()).size();
  std::string text = textWithRoom(kUsualFieldsBytes + bytes + bytes / 3);  // a third for escapes or base64
  writer.appendRecord(text, shown);
  text.pop_back();  // the newline
  if (further.is_null()) return text;
  text.back() = ',';
  text.append(printedJson(further), 1);
  return text;
}

}  // namespace mq::api
