#include "cli/formats/input.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "cli/client/kafka_client.h"
#include "cli/command.h"

namespace mq::cli {
namespace {
constexpr size_t kPiece = 64_KiB;  // what a pipe holds
constexpr int kIdleMs = 20;
}  // namespace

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
  switch (options_.framing) {
    case Framing::lengthPrefixed: return nextLengthPrefixed(record);
    case Framing::chunks: return nextChunk(record);
    case Framing::formatted: return nextFormatted(record);
    case Framing::delimited:
    case Framing::json: break;
  }
  Bytes whole;
  do {
    if (!nextDelimited(record, whole)) return false;
    // A blank line between JSON lines is no record.
  } while (options_.framing == Framing::json && record.oversize == 0 &&
           asText(whole).find_first_not_of(" \t\r") == std::string_view::npos);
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

bool Input::nextDelimited(InputRecord& record, Bytes& whole) {
  const std::string& delimiter = options_.delimiter;
  uint64_t skipped = 0;
  uint64_t start = offset_;
  for (;;) {
    auto begin = buffer_.begin() + static_cast<ptrdiff_t>(searched_);
    const void* hit = nullptr;
    if (searched_ < end_) hit = memmem(&*begin, end_ - searched_, delimiter.data(), delimiter.size());
    size_t length;
    bool found = hit != nullptr;
    if (found) {
      length = static_cast<size_t>(static_cast<const uint8_t*>(hit) - (buffer_.data() + at_));
    } else {
      searched_ = std::max(at_, end_ - std::min(end_, delimiter.size() - 1));
      if (left() > options_.recordBytesMax + delimiter.size()) {  // let go of what can no longer be a record
        size_t drop = left() - (delimiter.size() - 1);
        skipped += drop;
        take(drop);
      }
      if (fill()) continue;
      if (isCutShort()) return false;  // what was read of a line that is not finished is not a record
      if (left() == 0 && skipped == 0) return false;
      length = left();
    }
    record.number = ++number_;
    record.offset = start;
    if (skipped + length > options_.recordBytesMax) record.oversize = skipped + length;
    whole = Bytes(buffer_).subspan(at_, length);
    if (found) length += delimiter.size();
    if (record.oversize == 0) record.raw = Bytes(buffer_).subspan(at_, length);
    take(length);
    return true;
  }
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
    record.oversize = length;
    for (uint64_t skip = length; skip > 0;) {
      if (!need(1, "a record")) return false;
      size_t piece = static_cast<size_t>(std::min<uint64_t>(skip, left()));
      take(piece);
      skip -= piece;
    }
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
  Result<size_t> size = scanFormatted(asText(record.raw), true, options_.format, json_);
  if (size && *size == record.raw.size())
    record.json = &json_;
  else
    record.problem = "it does not fit the format: " + (size ? "it ends too early" : size.failure().message);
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
      fail(exitFailed, "{}: the record at byte {} does not fit the format: {}", name_, offset_, size.failure().message);
    if (*size > 0) {
      record = {.number = ++number_, .offset = offset_, .json = &json_, .raw = asBytes(text).first(*size)};
      take(*size);
      return true;
    }
    if (ended_) fail(exitFailed, "{} ends in the middle of a record that begins at byte {}", name_, offset_);
    if (left() > options_.recordBytesMax)
      fail(exitFailed, "{}: the record at byte {} has no end within {} bytes", name_, offset_, options_.recordBytesMax);
  }
  return false;
}

kj::AutoCloseFd openInput(const std::string& path) {
  int descriptor = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) fail(exitFailed, "cannot read {}: {}", path, strerror(errno));
  return kj::AutoCloseFd(descriptor);
}

}  // namespace mq::cli
