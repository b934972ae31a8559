#include "peer/buffered_stream.h"

#include <capnp/rpc.capnp.h>
#include <capnp/serialize-async.h>
#include <capnp/serialize.h>
#include <doctest/doctest.h>
#include <kj/debug.h>

#include <deque>
#include <functional>

#include "../seeds.h"
#include "base/random.h"

using namespace mq;
using namespace mq::peer;

namespace {

// What goes in at one end comes out at the other; counts the calls, gives at most so many bytes a read.
class Pipe final : public kj::AsyncIoStream {
 public:
  explicit Pipe(Prng& random) : random_(random) {}

  kj::Promise<size_t> tryRead(void* buffer, size_t minBytes, size_t maxBytes) override {
    ++reads;
    size_t count = std::min(maxBytes, std::max<size_t>(minBytes, random_.between(1, 100'000)));
    count = std::min(count, toRead.size());
    for (size_t i = 0; i < count; ++i) static_cast<uint8_t*>(buffer)[i] = toRead[i];
    toRead.erase(toRead.begin(), toRead.begin() + static_cast<std::ptrdiff_t>(count));
    return kj::evalLater([count] { return count; });
  }
  kj::Promise<void> write(const void* buffer, size_t size) override {
    ++writes;
    if (fails) return KJ_EXCEPTION(DISCONNECTED, "gone");
    auto* from = static_cast<const uint8_t*>(buffer);
    written.insert(written.end(), from, from + size);
    auto promise = hold ? hold() : kj::Promise<void>(kj::READY_NOW);
    return promise;
  }
  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override {
    Buffer all;
    for (const auto& piece : pieces) all.insert(all.end(), piece.begin(), piece.end());
    return write(all.data(), all.size());
  }
  kj::Promise<void> whenWriteDisconnected() override { return kj::NEVER_DONE; }
  void shutdownWrite() override { isShut = true; }

  std::deque<uint8_t> toRead;
  Buffer written;
  size_t reads = 0, writes = 0;
  bool isShut = false, fails = false;
  std::function<kj::Promise<void>()> hold;

 private:
  Prng& random_;
};

struct Loop {
  kj::EventLoop loop;
  kj::WaitScope scope{loop};
};

}  // namespace

TEST_CASE("BufferedStream: what is written in one turn is one write") {
  Loop loop;
  Prng random(1);
  auto pipe = kj::heap<Pipe>(random);
  Pipe& under = *pipe;
  BufferedStream stream(kj::mv(pipe));
  for (int i = 0; i < 50; ++i) stream.write("0123456789", 10).wait(loop.scope);
  loop.scope.poll();
  CHECK(under.written.size() == 500);
  CHECK(under.writes == 1);
}

TEST_CASE("BufferedStream: any sizes keep their order, and the end comes last") {
  for (uint64_t seed = 1; seed <= seedsToRun(200); ++seed) {
    INFO("seed ", seed);
    Loop loop;
    Prng random(seed);
    auto pipe = kj::heap<Pipe>(random);
    Pipe& under = *pipe;
    under.hold = [&] {
      kj::Promise<void> wait = kj::READY_NOW;
      for (uint64_t i = random.below(4); i-- > 0;) wait = wait.then([] { return kj::evalLater([] {}); });
      return wait;
    };
    BufferedStream stream(kj::mv(pipe));
    Buffer expected;
    for (uint64_t i = random.between(1, 30); i-- > 0;) {
      std::vector<Buffer> pieces(random.between(1, 3));
      std::vector<kj::ArrayPtr<const kj::byte>> views;
      for (Buffer& piece : pieces) {
        piece.resize(random.chance(1, 6) ? random.below(100'000) : random.below(200));
        for (uint8_t& byte : piece) byte = static_cast<uint8_t>(random.next());
        expected.insert(expected.end(), piece.begin(), piece.end());
        views.push_back(kj::arrayPtr(piece.data(), piece.size()));
      }
      stream.write(kj::arrayPtr(views.data(), views.size())).wait(loop.scope);
      if (random.chance(1, 4)) loop.scope.poll();
    }
    stream.shutdownWrite();
    loop.scope.poll();
    REQUIRE(under.written == expected);
    REQUIRE(under.isShut);
  }
}

TEST_CASE("BufferedStream: reads give the bytes in order, at least as many as asked, with few reads below") {
  for (uint64_t seed = 1; seed <= seedsToRun(200); ++seed) {
    INFO("seed ", seed);
    Loop loop;
    Prng random(seed);
    auto pipe = kj::heap<Pipe>(random);
    Pipe& under = *pipe;
    Buffer sent(random.below(300'000));
    for (uint8_t& byte : sent) byte = static_cast<uint8_t>(random.next());
    under.toRead.assign(sent.begin(), sent.end());
    BufferedStream stream(kj::mv(pipe));
    Buffer got;
    while (true) {
      size_t max = random.between(1, random.chance(1, 8) ? 200'000 : 64);
      size_t min = random.between(1, max);
      Buffer block(max);
      size_t count = stream.tryRead(block.data(), min, max).wait(loop.scope);
      REQUIRE(count <= max);
      got.insert(got.end(), block.begin(), block.begin() + static_cast<std::ptrdiff_t>(count));
      if (count < min) break;
    }
    REQUIRE(got == sent);
  }
}

TEST_CASE("BufferedStream: a failed write is told to the later ones") {
  Loop loop;
  Prng random(1);
  auto pipe = kj::heap<Pipe>(random);
  pipe->fails = true;
  BufferedStream stream(kj::mv(pipe));
  stream.write("x", 1).wait(loop.scope);
  loop.scope.poll();
  CHECK_THROWS_AS(stream.write("y", 1).wait(loop.scope), kj::Exception);
  Buffer large(100'000);
  CHECK_THROWS_AS(stream.write(large.data(), large.size()).wait(loop.scope), kj::Exception);
}

TEST_CASE("BufferedStream: receipts wait for company, but not many, and a result not for long") {
  Loop loop;
  Prng random(1);
  kj::TimerImpl timer(kj::origin<kj::TimePoint>());
  auto pipe = kj::heap<Pipe>(random);
  Pipe& under = *pipe;
  BufferedStream stream(kj::mv(pipe));
  stream.holdReceipts(timer);
  using Message = capnp::rpc::Message::Builder;
  size_t bytes = 0;
  auto leaves = [&](std::function<void(Message)> fill) {
    capnp::MallocMessageBuilder message;
    fill(message.initRoot<capnp::rpc::Message>());
    bytes += capnp::computeSerializedSizeInWords(message) * sizeof(capnp::word);
    capnp::writeMessage(stream, message).wait(loop.scope);
    loop.scope.poll();
    return under.written.size() == bytes;
  };
  auto finish = [](Message message) { message.initFinish(); };
  CHECK_FALSE(leaves([](Message message) { message.initReturn().initResults(); }));
  CHECK(leaves([](Message message) { message.initCall(); }));
  CHECK(under.writes == 1);
  CHECK(leaves([](Message message) { message.initReturn().initException(); }));
  for (unsigned size : {1u, 100'000u}) {
    CHECK_FALSE(leaves(finish));
    CHECK(leaves([&](Message message) { message.initReturn().initResults().getContent().initAs<capnp::Data>(size); }));
  }
  for (size_t i = 0; i <= BufferedStream::kHeldMax; ++i) CHECK(leaves(finish) == (i == BufferedStream::kHeldMax));
  for (int i = 0; i < 2; ++i) {
    CHECK_FALSE(leaves(finish));
    if (i > 0) CHECK((timer.nextEvent() == nullptr));  // by now the timer of the first result has fired
    CHECK_FALSE(leaves([](Message message) { message.initReturn().initResults(); }));
    timer.advanceTo(timer.now() + BufferedStream::kHoldMax);
    loop.scope.poll();
    CHECK(under.written.size() == bytes);
  }
  CHECK_FALSE(leaves(finish));
  stream.shutdownWrite();
  loop.scope.poll();
  CHECK((under.isShut && under.written.size() == bytes));
}
