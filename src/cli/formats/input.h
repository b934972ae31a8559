// Records out of a stream of bytes, for `mq produce`: lines, NUL or another delimiter, length-prefixed, chunks of a
// size, JSON lines, or a format. Memory is bounded: a record is reported as soon as it exceeds the limit, and the next
// call skips the rest of it.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <kj/io.h>

#include "base/bytes.h"
#include "cli/formats/format.h"

namespace mq::cli {

enum class Framing { delimited, lengthPrefixed, chunks, json, formatted };

struct InputOptions {
  Framing framing = Framing::delimited;
  std::string delimiter = "\n";
  std::optional<std::string> keyDelimiter;  // delimited: text before its first occurrence is the key
  size_t chunkBytes = 0;
  size_t recordBytesMax = 0;
  bool emptyIsNull = false;  // -Z
  Format format;             // formatted, or delimited: of each line
  // Called before each read, and every few milliseconds while there is nothing to read; false ends it.
  std::function<bool()> whileIdle = nullptr;
  // The input is text with fields: byte order marks are dropped, and UTF-16 is refused. JSON always is.
  bool isText = false;
  uint64_t skipBytesMax = UINT64_MAX;  // an oversize record with no delimiter within so many bytes ends the command

  bool readsText() const { return isText || framing == Framing::json; }
};

struct InputRecord {
  uint64_t number = 0;       // of the line or record, from 1
  uint64_t offset = 0;       // of its first byte in the input
  std::optional<Bytes> key;  // views until the next call
  std::optional<Bytes> value;
  uint64_t oversize = 0;             // not 0: over the limit, and at least this large; nothing else is set
  const JsonRecord* json = nullptr;  // JSON and formats: all of it
  std::string problem;               // JSON and formats: not a record, and why
  Bytes raw;                         // as it stood in the input, with its framing; empty if oversize
};

kj::AutoCloseFd openInput(const std::string& path);  // "-" is stdin; ends the command if it cannot be opened

inline constexpr std::string_view kUtf8Bom = "\xEF\xBB\xBF";
// Ends the command if text input is a regular file with the byte order mark of UTF-16 or UTF-32. Consumes nothing, and
// leaves pipes to Input.
void checkEncodingOfFile(const std::string& path, const InputOptions& options);

class Input {
 public:
  // Reads from the descriptor, which stays the caller's. `name` is for messages ("stdin").
  Input(int descriptor, std::string name, InputOptions options);

  // False at the end of the input, or when a signal interrupted it. Ends the command (CommandError, with the byte
  // offset) where the framing is broken beyond repair: a cut length-prefixed record, an unreadable file.
  bool next(InputRecord& record);

 private:
  bool fill();  // false at the end
  size_t left() const { return end_ - at_; }
  bool nextDelimited(InputRecord& record, Bytes& whole);
  bool nextLengthPrefixed(InputRecord& record);
  bool nextChunk(InputRecord& record);
  bool nextFormatted(InputRecord& record);
  bool nextLine(InputRecord& record, Bytes& whole);  // nextDelimited() without what text input drops
  bool joinIndentedJson(InputRecord& record);
  void checkEncoding();
  std::optional<size_t> findDelimiter(std::string_view delimiter);  // its distance from at_
  bool skipOversizeLine();
  Bytes withoutBom(Bytes line) const;
  void scanLine(InputRecord& record);
  bool isCutShort() const;  // the input has not ended, but reading has
  void take(size_t bytes);

  int descriptor_;
  std::string name_;
  InputOptions options_;
  Buffer buffer_;  // [at_, end_) is unread
  size_t end_ = 0;
  size_t at_ = 0;
  size_t searched_ = 0;  // no delimiter before it
  uint64_t offset_ = 0;  // of buffer_[at_] in the input
  uint64_t number_ = 0;
  bool ended_ = false;
  bool isGivenUp_ = false;  // by whileIdle
  bool isInOversizeLine_ = false;
  uint64_t oversizeLeft_ = 0;    // bytes of a length-prefixed record that are still to be skipped
  uint64_t oversizeOffset_ = 0;  // where that record begins
  std::string joined_;           // the lines of an indented JSON object
  JsonRecord json_;
};

}  // namespace mq::cli
