#include "peer/rpc_stream.h"

#include <capnp/serialize.h>
#include <kj/debug.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstring>
#include <utility>

namespace mq::peer {
namespace {

constexpr size_t kInputBytes = 64 << 10;
constexpr size_t kInputStepBytes = 32 << 10;
constexpr size_t kScratchWords = 128;

struct Input {
  std::shared_ptr<void> loan;
  std::unique_ptr<uint64_t[]> words;
};

using Segments = kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>;

kj::ArrayPtr<const capnp::word> wordsAt(const std::shared_ptr<void>& memory, size_t position, size_t bytes) {
  // NOLINTNEXTLINE(bugprone-sizeof-expression): the division turns bytes into words
  return {static_cast<const capnp::word*>(memory.get()) + position / sizeof(capnp::word), bytes / sizeof(capnp::word)};
}

// What precedes the segments of a message on a stream.
void appendSegmentTable(Buffer& into, Segments segments) {
  const auto append = [&](size_t number) {
    for (int shift = 0; shift < 32; shift += 8) into.push_back(static_cast<uint8_t>(number >> shift));
  };
  append(segments.size() - 1);
  for (const auto& segment : segments) append(segment.size());
  if (segments.size() % 2 == 0) append(0);
}

}  // namespace

RpcStream::RpcStream(kj::Own<kj::AsyncIoStream> stream, size_t messageBytesMax, FileParts* files)
    : stream_(kj::mv(stream)), messageBytesMax_(messageBytesMax), files_(files) {}

// --- reading

kj::Promise<void> RpcStream::receive(Handler handler) {
  return readAll(kj::mv(handler)).exclusiveJoin(kj::mv(writeFailure_.promise));
}

// A lower bound until the message's segment table has arrived.
size_t RpcStream::nextMessageBytes() const {
  constexpr size_t kSegmentsMax = 512;  // as in the library's readers
  const auto arrived = wordsAt(in_, inBegin_, inEnd_ - inBegin_);
  if (arrived.size() == 0) return sizeof(capnp::word);
  ByteReader table(Bytes(arrived.asBytes().begin(), sizeof(uint32_t)));
  const size_t segments = size_t{std::byteswap(table.uint32())} + 1;  // little-endian
  const size_t bytes =
      segments < kSegmentsMax ? capnp::expectedSizeInWordsFromPrefix(arrived) * sizeof(capnp::word) : 0;
  KJ_REQUIRE(bytes > 0 && bytes <= messageBytesMax_, "the peer sent a message that is too large", segments, bytes);
  return bytes;
}

// Handlers may still hold the bytes before inBegin_.
void RpcStream::makeRoom(size_t messageBytes, std::shared_ptr<void> loan) {
  const size_t arrived = inEnd_ - inBegin_;
  if (arrived == 0 && inCapacity_ == kInputBytes && in_.use_count() == 1) {
    // use_count() orders nothing, and the last other holder may have read these bytes on another shard.
    std::atomic_thread_fence(std::memory_order_acquire);
    inBegin_ = inEnd_ = 0;
  }
  if (inCapacity_ - inBegin_ >= (arrived == 0 ? kInputBytes / 2 : messageBytes)) return;
  inCapacity_ = std::max(messageBytes, kInputBytes);
  const auto input =
      std::make_shared<Input>(Input{std::move(loan), std::make_unique_for_overwrite<uint64_t[]>(inCapacity_ / 8)});
  std::shared_ptr<void> fresh(input, input->words.get());
  if (arrived > 0) std::memcpy(fresh.get(), static_cast<uint8_t*>(in_.get()) + inBegin_, arrived);
  in_ = std::move(fresh);
  inBegin_ = 0;
  inEnd_ = arrived;
}

Co<void> RpcStream::readAll(Handler handler) {
  for (;;) {
    const size_t bytes = nextMessageBytes();
    if (inEnd_ - inBegin_ >= bytes) {
      capnp::FlatArrayMessageReader reader(
          wordsAt(in_, std::exchange(inBegin_, inBegin_ + bytes), bytes),
          {.traversalLimitInWords = messageBytesMax_ / sizeof(capnp::word), .nestingLimit = 16});
      const auto message = reader.getRoot<capnp::rpc::Message>();
      KJ_REQUIRE(!message.isAbort(), "the peer has ended the connection", message.getAbort().getReason());
      handler(message, in_);
      continue;
    }
    std::shared_ptr<void> loan;
    if (borrow_ && bytes > kInputBytes && bytes > inCapacity_ - inBegin_) {
      isWaitingForMemory_ = true;
      loan = co_await borrow_(bytes);
      isWaitingForMemory_ = false;
    }
    makeRoom(bytes, std::move(loan));
    const size_t step = std::min(inBegin_ + bytes - inEnd_, kInputStepBytes);
    const size_t count =
        co_await stream_->tryRead(static_cast<uint8_t*>(in_.get()) + inEnd_, step, inCapacity_ - inEnd_);
    if (count < step) co_return;
    inEnd_ += count;
    if (bytes > kInputStepBytes) largeBytesRead_ += count;
  }
}

// --- writing

void RpcStream::queue(kj::FunctionParam<void(capnp::rpc::Message::Builder)> fill) {
  capnp::word scratch[kScratchWords]{};
  capnp::MallocMessageBuilder message(kj::arrayPtr(scratch, kScratchWords));
  fill(message.initRoot<capnp::rpc::Message>());
  const Segments segments = message.getSegmentsForOutput();
  appendSegmentTable(queued_, segments);
  for (const auto& segment : segments)
    queued_.insert(queued_.end(), segment.asBytes().begin(), segment.asBytes().end());
  ++queuedMessages_;
}

void RpcStream::flush(std::unique_ptr<capnp::MallocMessageBuilder> message) {
  KJ_REQUIRE(uncopied_ == nullptr, "the peer sends requests without reading the responses");
  uncopied_ = std::move(message);
  flush();
}

void RpcStream::flush() {
  isFlushWanted_ = true;
  if (!std::exchange(isWriting_, true)) writer_ = writeAll();
}

Co<void> RpcStream::writeAll() {
  try {
    while (std::exchange(isFlushWanted_, false)) {
      const auto last = std::exchange(uncopied_, nullptr);
      const Segments segments = last ? last->getSegmentsForOutput() : Segments();
      if (last) appendSegmentTable(queued_, segments);
      std::swap(queued_, writing_);
      queuedMessages_ = 0;
      pieces_.assign(1, FileParts::Piece(writing_.data(), writing_.size()));
      for (const auto& segment : segments) pieces_.push_back(segment.asBytes());
      if (last && files_ != nullptr && !files_->isEmpty()) {
        co_await files_->write({pieces_.data(), pieces_.size()});
      } else {
        co_await stream_->write(kj::arrayPtr(pieces_.data(), pieces_.size()));
      }
      writing_.clear();
      if (writing_.capacity() > kInputBytes) writing_.shrink_to_fit();
    }
    isWriting_ = false;
  } catch (...) {
    writeFailure_.fulfiller->reject(caughtException());
  }
}

}  // namespace mq::peer
