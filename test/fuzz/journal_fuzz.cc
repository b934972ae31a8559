// Any bytes as the journal's head, as a frame header and as the entries of a frame. What is accepted must encode to the
// same bytes.
#include <algorithm>

#include "base/check.h"
#include "fuzz.h"
#include "storage/journal/format.h"

namespace mq::fuzz {
namespace {

Uuid journalId() { return Uuid::fromHalves(1, 2); }

void appendEntry(storage::JournalEntry entry, Bytes data, Buffer& to) {
  entry.data = {&data, 1};
  const size_t at = to.size();
  to.resize(at + entry.encodedBytes());
  storage::encodeEntry(entry, to.data() + at);
}

}  // namespace

void fuzzOne(Bytes input) {
  if (const auto head = storage::JournalHead::decode(asText(input))) MQ_CHECK(head->encode() == asText(input));
  if (const auto header = storage::decodeFrameHeader(journalId(), input)) {
    MQ_CHECK(input.size() >= storage::kFrameHeaderBytes && header->bodyBytes < storage::kFrameBytesMax);
  }
  if (const auto entries = storage::decodeEntries(input)) {
    Buffer again;
    for (const storage::DecodedEntry& decoded : *entries) appendEntry(decoded.entry, decoded.data, again);
    MQ_CHECK(std::ranges::equal(again, input));
  }
}

std::vector<Buffer> fuzzSeeds() {
  const TopicIdPartition log{Uuid::fromHalves(3, 4), 5};
  Buffer entries;
  appendEntry({.log = log, .topic = "orders", .end = Offset(9), .segment = Offset(4), .position = 70}, asBytes("data"),
              entries);
  appendEntry({.kind = storage::JournalEntry::Kind::release, .log = log, .end = Offset(9)}, {}, entries);
  Buffer frame(storage::kFrameHeaderBytes);
  frame.insert(frame.end(), entries.begin(), entries.end());
  storage::encodeFrameHeader(journalId(), 7, frame);
  const std::string head = storage::JournalHead{.id = journalId(), .files = 2, .fileBytes = 16_KiB}.encode();
  return {entries, frame, Buffer(head.begin(), head.end())};
}

}  // namespace mq::fuzz
