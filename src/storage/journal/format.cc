#include "storage/journal/format.h"

#include <algorithm>

#include "base/crc32c.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr std::string_view kFrameMagic = "MQJ1";
constexpr size_t kEntryHeaderBytes = 46;

template <class T>
void putField(uint8_t*& to, T value) {
  storeBigEndian(to, value);
  to += sizeof value;
}

void putBytes(uint8_t*& to, Bytes bytes) { to = std::copy(bytes.begin(), bytes.end(), to); }

}  // namespace

std::string JournalHead::encode() const {
  const std::string text = fmt::format("id={}\nfirst={:020}\nwritten={:020}\nfiles={:020}\nfile.bytes={:020}\n", id,
                                       first, written, files, fileBytes);
  return text + fmt::format("crc={:08x}\n", crc32c(asBytes(text)));
}

std::optional<JournalHead> JournalHead::decode(std::string_view text) {
  std::string_view rest = text;
  auto value = [&] {
    const std::string_view line = takeLine(rest).value_or("");
    return line.substr(line.find('=') + 1);
  };
  JournalHead head{.id = Uuid::parse(value()).value_or(Uuid())};
  for (uint64_t* field : {&head.first, &head.written, &head.files, &head.fileBytes}) {
    *field = static_cast<uint64_t>(parseNumber(value(), INT64_MAX).value_or(0));
  }
  return head.encode() == text ? std::optional(head) : std::nullopt;
}

size_t JournalEntry::encodedBytes() const {
  size_t bytes = kEntryHeaderBytes + topic.size();
  for (const Bytes piece : data) bytes += piece.size();
  return bytes;
}

void encodeEntry(const JournalEntry& entry, uint8_t* to) {
  putField(to, static_cast<uint8_t>(entry.kind));
  putField(to, static_cast<uint8_t>(entry.topic.size()));
  putBytes(to, entry.log.topic.bytes);
  putField(to, entry.log.partition);
  putField(to, entry.end.value());
  putField(to, entry.segment.value());
  putField(to, entry.position);
  putField(to, static_cast<uint32_t>(entry.encodedBytes() - kEntryHeaderBytes - entry.topic.size()));
  putBytes(to, asBytes(entry.topic));
  for (const Bytes piece : entry.data) putBytes(to, piece);
}

std::optional<std::vector<DecodedEntry>> decodeEntries(Bytes body) {
  using Kind = JournalEntry::Kind;
  std::vector<DecodedEntry> entries;
  for (ByteReader reader(body); !reader.atEnd();) {
    JournalEntry entry;
    const int8_t kind = reader.int8();
    const auto nameBytes = static_cast<uint8_t>(reader.int8());
    entry.log = {.topic = reader.uuid(), .partition = reader.int32()};
    entry.end = Offset(reader.int64());
    entry.segment = Offset(reader.int64());
    entry.position = reader.uint32();
    const uint32_t dataBytes = reader.uint32();
    entry.topic = reader.text(nameBytes);
    const Bytes data = reader.bytes(dataBytes);
    const bool isKnown = kind == static_cast<int8_t>(Kind::append) || kind == static_cast<int8_t>(Kind::release);
    if (!reader.ok() || !isKnown || entry.log.partition < 0 || entry.segment < Offset(0) || entry.topic.contains('/'))
      return std::nullopt;
    entry.kind = static_cast<Kind>(kind);
    entries.push_back({entry, data});
  }
  return entries;
}

void encodeFrameHeader(const Uuid& id, uint64_t number, MutableBytes frame) {
  const Bytes body = frame.subspan(kFrameHeaderBytes);
  uint8_t* to = frame.data();
  putBytes(to, asBytes(kFrameMagic));
  putBytes(to, id.bytes);
  putField(to, number);
  putField(to, static_cast<uint32_t>(body.size()));
  putField(to, crc32c(body));
  putField(to, crc32c(frame.first(kFrameHeaderBytes - sizeof(uint32_t))));
}

std::optional<FrameHeader> decodeFrameHeader(const Uuid& id, Bytes bytes) {
  ByteReader reader(bytes);
  if (reader.text(kFrameMagic.size()) != kFrameMagic || reader.uuid() != id) return std::nullopt;
  const FrameHeader header{
      .number = static_cast<uint64_t>(reader.int64()), .bodyBytes = reader.uint32(), .bodyCrc = reader.uint32()};
  const uint32_t crc = crc32c(bytes.first(reader.position()));
  if (reader.uint32() != crc || !reader.ok() || header.bodyBytes > kFrameBytesMax - kFrameHeaderBytes)
    return std::nullopt;
  return header;
}

}  // namespace mq::storage
