// The journal's files. Pure.
//
//   journal/head        one sector of text, overwritten in place: see JournalHead
//   journal/0 1 2 ...   files of one size that hold frames. A frame begins at a multiple of 4 KiB and is padded to one
//
//   frame   "MQJ1", journal id (16), number (8), body length (4), body CRC (4), CRC of all that (4), entries
//   entry   kind (1), name length (1), topic id (16), partition (4), end offset (8), segment base (8), position (4),
//           data length (4), topic name, data
//
// Numbers are big-endian and checksums are CRC-32C. The journal id is random and new at each start, and frame numbers
// only grow. So neither an old frame nor the content of a record can pass for a frame that is needed.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/types.h"

namespace mq::storage {

inline constexpr std::string_view kJournalDirectory = "journal";
inline constexpr std::string_view kJournalHeadFile = "head";
inline constexpr size_t kFrameAlignment = 4096;
inline constexpr size_t kFrameHeaderBytes = 40;
inline constexpr size_t kFrameBytesMax = 4_MiB;

inline uint64_t paddedFrameBytes(uint64_t bytes) {
  return (bytes + kFrameAlignment - 1) / kFrameAlignment * kFrameAlignment;
}

struct JournalHead {
  Uuid id;
  uint64_t first = 1;    // frames below this number are void
  uint64_t written = 0;  // frames up to this number were synced; later ones may have been
  uint64_t files = 0;
  uint64_t fileBytes = 0;

  std::string encode() const;  // always of the same length
  static std::optional<JournalHead> decode(std::string_view text);
};

struct JournalEntry {
  enum class Kind : uint8_t {
    append = 1,   // the data belongs at `position` of the segment, and the log then ends at `end`
    release = 2,  // this log's earlier entries that end at or below `end` are void
  };
  Kind kind = Kind::append;
  TopicIdPartition log;
  std::string_view topic;  // only while the list of partitions lacks the log
  Offset end;
  Offset segment;
  uint32_t position = 0;
  std::span<const Bytes> data;  // for encodeEntry()

  size_t encodedBytes() const;
};

void encodeEntry(const JournalEntry& entry, uint8_t* to);

struct DecodedEntry {
  JournalEntry entry;
  Bytes data;
};
// The results point into `body`. nullopt: it is malformed.
std::optional<std::vector<DecodedEntry>> decodeEntries(Bytes body);

struct FrameHeader {
  uint64_t number = 0;
  uint32_t bodyBytes = 0;
  uint32_t bodyCrc = 0;
};

// Fills in the first kFrameHeaderBytes of `frame`. The rest is the body.
void encodeFrameHeader(const Uuid& id, uint64_t number, MutableBytes frame);
// nullopt: the bytes do not begin with a good header of this journal.
std::optional<FrameHeader> decodeFrameHeader(const Uuid& id, Bytes bytes);

}  // namespace mq::storage
