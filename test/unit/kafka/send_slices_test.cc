#include "kafka/send_slices.h"

#include <random>

#include <doctest/doctest.h>

#include "../runtime/test_log.h"
#include "../test_directory.h"
#include "kafka/plain_batches.h"
#include "runtime/uv/node.h"
#include "storage/tail_file.h"

namespace mq::kafka {
namespace {

constexpr size_t kFileBytes = 300'000, kTailBytes = 100'000;

// A segment with its newest bytes in memory, and the two ends of a connection.
struct SliceRig {
  TestDirectory directory;
  std::mt19937 random{1};
  Buffer content = Buffer(kFileBytes + kTailBytes);
  std::shared_ptr<storage::TailFile> tail;
  kj::Own<Stream> client, server;

  Co<void> open(Shard& shard) {
    for (uint8_t& byte : content) byte = static_cast<uint8_t>(random());
    const FileRef file = shard.files().open(directory / "log", OpenMode::createNew);
    file->write(0, Bytes(content).first(kFileBytes));
    tail =
        std::make_shared<storage::TailFile>(file, kFileBytes, kTailBytes, std::make_shared<storage::TailMemory>(1_MiB));
    static_cast<File&>(*tail).write(kFileBytes, Bytes(content).last(kTailBytes));
    auto listener = shard.network().listen({.host = "127.0.0.1", .port = 0});
    auto accepting = listener->accept();
    client = co_await shard.network().connect(listener->local());
    server = co_await accepting;
  }

  // Returns what the client must receive.
  Buffer fill(Response& response, size_t slices) {
    Buffer expected;
    const auto addHead = [&](size_t count) {
      while (count-- > 0) expected.push_back(response.bytes.emplace_back(static_cast<uint8_t>(random())));
    };
    while (slices-- > 0) {
      addHead(1 + random() % 40);
      const size_t length = 1 + random() % (random() % 8 == 0 ? 200'000 : 30'000);
      const Bytes bytes = Bytes(content).subspan(random() % (content.size() - length + 1), length);
      response.splices.push_back({response.bytes.size(), length});
      response.slices.push_back(
          {tail, static_cast<uint64_t>(bytes.data() - content.data()), static_cast<uint32_t>(length)});
      if (random() % 8 == 0)
        response.slices.back() = {.length = static_cast<uint32_t>(length),
                                  .plain = std::make_shared<PlainRange>(std::vector{bytes.first(1), bytes.subspan(1)})};
      expected.insert(expected.end(), bytes.begin(), bytes.end());
    }
    addHead(random() % 3);
    return expected;
  }
};

using SliceTest = Co<void> (*)(SliceRig&);

Co<void> runOnRig(Shard& shard, SliceTest body) {
  SliceRig rig;
  co_await rig.open(shard);
  co_await body(rig);
}

void withSliceRig(SliceTest body) {
  TestLog log;
  UvNode({.shards = 1, .seed = 1}, log).run([body](Shard& shard) { return runOnRig(shard, body); });
}

TEST_CASE("sendWithSlices: slices in a file, in its tail, across both and decompressed arrive in order") {
  withSliceRig([](SliceRig& rig) -> Co<void> {
    for (const uint64_t budget : {64_MiB, 2_KiB}) {
      RequestMemory memory{.messages = Budget(budget)};
      BufferPool pool(memory);
      for (int i = 0; i < 2; ++i) pool.count(1_KiB);  // spends the small budget
      for (const size_t slices : {1, 1, 1, 2, 2, 5, 40, 700}) {
        Response response;
        const Buffer expected = rig.fill(response, slices);
        auto sending = sendWithSlices(*rig.server, pool, response).eagerlyEvaluate(nullptr);
        Buffer received(expected.size());
        co_await rig.client->tryRead(received.data(), received.size(), received.size());
        co_await sending;
        CHECK((received == expected));
      }
      for (int i = 0; i < 2; ++i) pool.uncount(1_KiB);
    }
  });
}

TEST_CASE("sendWithSlices: a slice beyond the end of its file or tail fails") {
  withSliceRig([](SliceRig& rig) -> Co<void> {
    RequestMemory memory;
    BufferPool pool(memory);
    for (const FileRef& file : {FileRef(rig.tail), rig.tail->file()}) {
      Response response{.bytes = {1}, .splices = {{1, 10}}, .slices = {{file, file->size() - 9, 10}}};
      const bool hasFailed = co_await sendWithSlices(*rig.server, pool, response)
                                 .then([] { return false; }, [](kj::Exception&&) { return true; });
      CHECK(hasFailed);
    }
  });
}

}  // namespace
}  // namespace mq::kafka
