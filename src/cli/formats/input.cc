#include "cli/formats/input.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/text_file.h"
#include "base/units.h"
#include "cli/client/kafka_client.h"
#include "cli/command.h"

namespace mq::cli {
namespace {
constexpr size_t kPiece = 64_KiB;  // what a pipe holds
constexpr int kIdleMs = 20;

void refuseWideText(std::string_view name, std::string_view start) {
  if (const char* encoding = markedWideEncoding(start))
    fail(exitFailed, "{0} is {1} text, not UTF-8; convert it with: iconv -f {1} -t UTF-8", name, encoding);
}
}  // namespace

void checkEncodingOfFile(const std::string& path, const InputOptions& options) {
  const bool isStdin = path == "-";
  struct stat status{};
  if (!options.readsText() || (isStdin ? ::fstat(STDIN_FILENO, &status) : ::stat(path.c_str(), &status)) != 0 ||
      !S_ISREG(status.st_mode))
    return;
  const kj::AutoCloseFd descriptor = openInput(path);
  char start[4];
  const ssize_t got = ::pread(descriptor, start, sizeof start, ::lseek(descriptor, 0, SEEK_CUR));
  if (got > 0) refuseWideText(isStdin ? "stdin" : path, {start, static_cast<size_t>(got)});
}

Input::Input(int descriptor, std::string name, InputOptions options)
    : descriptor_(descriptor), name_(std::move(name)), options_(std::move(options)) {}

bool Input::isCutShort() const { return isGivenUp_ || Interrupts::any(); }

bool Input::fill() {
  if (ended_) return false;
  if (at_ > 0) {
    std::memmove(buffer_.data(), buffer_.data() + at_, left());
    searched_ -= std::min(searched_, at_);
    end_ -= std::exchange(at_, 0);
  }
  if (buffer_.size() < end_ + kPiece) buffer_.resize(end_ + kPiece);
  while (!isCutShort()) {
    if (options_.whileIdle) {
      isGivenUp_ = !options_.whileIdle();
      pollfd readable{.fd = descriptor_, .events = POLLIN, .revents = 0};
      if (isGivenUp_ || ::poll(&readable, 1, kIdleMs) <= 0) continue;
    }
    ssize_t got = ::read(descriptor_, buffer_.data() + end_, kPiece);
    if (got == 0) break;
    if (got > 0) {
      end_ += static_cast<size_t>(got);
      return true;
    }
    if (errno != EINTR) fail(exitFailed, "cannot read {} at byte {}: {}", name_, offset_ + end_, strerror(errno));
  }
  ended_ = true;
  return false;
}

void Input::take(size_t bytes) {
  at_ += bytes;
  offset_ += bytes;
  searched_ = at_;
}

bool Input::next(InputRecord& record) {
  record = {};
  if (isCutShort()) return false;
  if (offset_ == 0 && number_ == 0 && options_.readsText()) checkEncoding();
  switch (options_.framing) {
    case Framing::lengthPrefixed: return nextLengthPrefixed(record);
    case Framing::chunks: return nextChunk(record);
    case Framing::formatted: return nextFormatted(record);
    case Framing::delimited:
    case Framing::json: break;
  }
  Bytes whole;
  if (!nextLine(record, whole)) return false;
  if (record.oversize > 0) return true;
  if (options_.framing == Framing::json) {
    if (auto parsed = parseJsonRecord(asText(whole), json_); !parsed) {
      record.problem = parsed.failure().message;
      return true;
    }
    record.json = &json_;
    return true;
  }
  if (!options_.format.empty()) {
    scanLine(record);
    return true;
  }
  if (options_.keyDelimiter) {
    size_t split = asText(whole).find(*options_.keyDelimiter);
    if (split != std::string_view::npos) {
      record.key = whole.first(split);
      whole = whole.subspan(split + options_.keyDelimiter->size());
    }
  }
  if (!(whole.empty() && options_.emptyIsNull)) record.value = whole;
  return true;
}

void Input::checkEncoding() {
  // Waits for more bytes only while they could complete a byte order mark, so a short first line is not delayed.
  auto start = [&] { return asText(Bytes(buffer_).subspan(at_, left())); };
  while (left() < 4 && (left() == 0 || static_cast<uint8_t>(start()[0]) >= 0xEF) && !start().contains('\n') && fill()) {
  }
  refuseWideText(name_, start());
  if (options_.framing == Framing::formatted && start().starts_with(kUtf8Bom)) take(kUtf8Bom.size());
}

// Any line may have one: files are often concatenated.
Bytes Input::withoutBom(Bytes line) const {
  return options_.readsText() && asText(line).starts_with(kUtf8Bom) ? line.subspan(kUtf8Bom.size()) : line;
}

bool Input::nextLine(InputRecord& record, Bytes& whole) {
  const bool isJson = options_.framing == Framing::json;
  while (nextDelimited(record, whole)) {
    if (record.oversize > 0) return true;
    whole = withoutBom(whole);
    if (withoutBom(record.raw).empty()) continue;  // an empty file from Notepad
    if (!isJson && options_.format.empty()) return true;
    const std::string_view text = trimBlanks(asText(whole));
    if (isJson && text == "{") {
      if (!joinIndentedJson(record)) return false;
      whole = withoutBom(record.raw);
    }
    if (!text.empty() || !options_.readsText()) return true;
    // A blank line is a record only where the format matches it: "%k %v\n" reads " \n" as an empty key and value.
    if (!isJson && scanFormatted(asText(withoutBom(record.raw)), true, options_.format, json_)) return true;
  }
  return false;
}

// rpk and --pretty write an object on several lines: "{", indented lines, and "}". Any other line ends it too, so that
// a damaged object does not swallow the records after it.
bool Input::joinIndentedJson(InputRecord& record) {
  joined_ = asText(record.raw);
  auto continues = [&] {
    return (left() > 0 || fill()) && std::string_view(" \t\r\n}").contains(static_cast<char>(buffer_[at_]));
  };
  for (Bytes whole; continues();) {
    InputRecord line;
    if (!nextDelimited(line, whole)) break;
    if (record.oversize > 0 || line.oversize > 0 || joined_.size() + line.raw.size() > options_.recordBytesMax)
      record.oversize = std::max<uint64_t>(record.oversize, joined_.size() + line.raw.size() + line.oversize);
    else
      joined_ += asText(line.raw);
    if (isInOversizeLine_ || asText(line.raw).starts_with('}')) break;
  }
  record.raw = record.oversize > 0 ? Bytes() : asBytes(joined_);
  return !isCutShort();
}

std::optional<size_t> Input::findDelimiter(std::string_view delimiter) {
  if (searched_ < end_) {
    if (const void* hit = memmem(buffer_.data() + searched_, end_ - searched_, delimiter.data(), delimiter.size()))
      return static_cast<size_t>(static_cast<const uint8_t*>(hit) - (buffer_.data() + at_));
  }
  searched_ = std::max(at_, end_ - std::min(end_, delimiter.size() - 1));
  return std::nullopt;
}

// False: the input has ended inside of it.
bool Input::skipOversizeLine() {
  const uint64_t start = offset_;
  do {
    if (auto length = findDelimiter(options_.delimiter)) {
      take(*length + options_.delimiter.size());
      isInOversizeLine_ = false;
      return true;
    }
    take(searched_ - at_);
    if (offset_ - start > options_.skipBytesMax) {
      fail(exitFailed, "{}: stopped reading, because line {} has no delimiter within {}; use --chunk for binary data",
           name_, number_, formatByteSize(static_cast<int64_t>(options_.skipBytesMax)));
    }
  } while (fill());
  return false;
}

bool Input::nextDelimited(InputRecord& record, Bytes& whole) {
  if (isInOversizeLine_ && !skipOversizeLine()) return false;
  const std::string& delimiter = options_.delimiter;
  std::optional<size_t> found;
  while (!(found = findDelimiter(delimiter))) {
    isInOversizeLine_ = left() > options_.recordBytesMax + delimiter.size();
    if (isInOversizeLine_) break;
    if (fill()) continue;
    if (isCutShort()) return false;  // what was read of a line that is not finished is not a record
    if (left() == 0) return false;
    break;
  }
  const size_t length = found.value_or(left()), framed = length + (found ? delimiter.size() : 0);
  record.number = ++number_;
  record.offset = offset_;
  if (length > options_.recordBytesMax) {
    record.oversize = length;
  } else {
    record.raw = Bytes(buffer_).subspan(at_, framed);
    whole = record.raw.first(length);
  }
  if (!isInOversizeLine_) take(framed);
  return true;
}

bool Input::nextLengthPrefixed(InputRecord& record) {
  auto need = [&](size_t bytes, std::string_view what) {
    while (left() < bytes) {
      if (fill()) continue;
      if (isCutShort()) return false;
      fail(exitFailed, "{} ends in the middle of {} that begins at byte {}", name_, what, record.offset);
    }
    return true;
  };
  for (record.offset = oversizeOffset_; oversizeLeft_ > 0;) {
    if (!need(1, "a record")) return false;
    const auto piece = static_cast<size_t>(std::min<uint64_t>(oversizeLeft_, left()));
    take(piece);
    oversizeLeft_ -= piece;
  }
  record.offset = offset_;
  while (left() == 0) {
    if (!fill()) return false;
  }
  record.number = ++number_;
  if (!need(4, "the length of a record")) return false;
  uint32_t length = loadBigEndian<uint32_t>(buffer_.data() + at_);
  const bool isNull = length == 0xFFFFFFFF;
  if (isNull) length = 0;
  if (length > options_.recordBytesMax) {
    take(4);
    record.oversize = oversizeLeft_ = length;
    oversizeOffset_ = record.offset;
    return true;
  }
  if (!need(4 + length, "a record")) return false;
  record.raw = Bytes(buffer_).subspan(at_, 4 + length);
  if (!isNull) record.value = record.raw.subspan(4);
  take(4 + length);
  return true;
}

bool Input::nextChunk(InputRecord& record) {
  while (left() < options_.chunkBytes && fill()) {
  }
  if (left() == 0 || isCutShort()) return false;
  size_t length = std::min(left(), options_.chunkBytes);
  record.number = ++number_;
  record.offset = offset_;
  record.value = record.raw = Bytes(buffer_).subspan(at_, length);
  take(length);
  return true;
}

void Input::scanLine(InputRecord& record) {
  const std::string_view line = asText(withoutBom(record.raw));
  Result<size_t> size = scanFormatted(line, true, options_.format, json_);
  if (size && *size == line.size())
    record.json = &json_;
  else
    record.problem = "does not match the format: " + (size ? "the line ends too early" : size.failure().message);
}

// Nothing tells where the next record would begin, so one that does not fit ends the command.
bool Input::nextFormatted(InputRecord& record) {
  const bool endsWithJson = options_.format.back().decoder.kind == Decoder::Kind::json;
  for (; !isCutShort(); fill()) {
    std::string_view text = asText(Bytes(buffer_).subspan(at_, left()));
    if (ended_ && text.find_first_not_of(endsWithJson ? " \t\r\n" : "") == text.npos) return false;
    if (text.empty()) continue;
    Result<size_t> size = scanFormatted(text, ended_, options_.format, json_);
    if (!size)
      fail(exitFailed, "{}: the record at byte {} does not match the format: {}", name_, offset_,
           size.failure().message);
    if (*size > 0) {
      record = {.number = ++number_, .offset = offset_, .json = &json_, .raw = asBytes(text).first(*size)};
      take(*size);
      return true;
    }
    if (ended_) fail(exitFailed, "{} ends in the middle of a record that begins at byte {}", name_, offset_);
    if (left() > options_.recordBytesMax)
      fail(exitFailed, "{}: the record at byte {} does not end within {} bytes", name_, offset_,
           options_.recordBytesMax);
  }
  return false;
}

kj::AutoCloseFd openInput(const std::string& path) {
  int descriptor = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) fail(exitFailed, "cannot read {}: {}", path, strerror(errno));
  return kj::AutoCloseFd(descriptor);
}

}  // namespace mq::cli
