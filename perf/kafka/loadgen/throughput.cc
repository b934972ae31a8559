// Producing and consuming as fast as librdkafka can.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <deque>
#include <span>

#include "client.h"
#include "measure.h"

namespace mq::loadgen {

Figures produce(const Options& options) {
  Payload payload(options);
  int64_t failed = 0;
  const Client producer(RD_KAFKA_PRODUCER, options,
                        {{"acks", options.acks},
                         {"compression.type", options.compression},
                         {"linger.ms", "5"},
                         {"batch.size", "1000000"},
                         {"batch.num.messages", "100000"},
                         {"queue.buffering.max.messages", "1000000"},
                         {"queue.buffering.max.kbytes", "65536"},
                         {"delivery.report.only.error", "true"},
                         {"max.in.flight.requests.per.connection", "5"},
                         {"message.timeout.ms", "60000"}},
                        [&](const rd_kafka_message_t& message) {
                          if (failed++ == 0) std::fprintf(stderr, "not delivered: %s\n", rd_kafka_err2str(message.err));
                        });
  const Stopwatch watch;
  const auto deadline = after(watch.start(), options.seconds);
  std::vector<rd_kafka_message_t> messages(256);
  int64_t sent = 0;
  for (int turn = 0; sent < options.recordsMax() && Clock::now() < deadline; turn++) {
    for (auto& message : messages) message = {.payload = payload.next().data(), .len = options.recordBytes};
    // When the queue is full, librdkafka takes the first messages and refuses the rest.
    for (std::span left(messages); !left.empty() && Clock::now() < deadline;) {
      const int taken = rd_kafka_produce_batch(producer.topic(), turn % producer.partitions(), 0, left.data(),
                                               static_cast<int>(left.size()));
      left = left.subspan(taken);
      sent += taken;
      rd_kafka_poll(producer.handle(), left.empty() ? 0 : 2);
    }
  }
  rd_kafka_flush(producer.handle(), -1);  // bounded by message.timeout.ms
  return watch.throughput(sent - failed, (sent - failed) * static_cast<int64_t>(options.recordBytes), failed);
}

Figures consume(const Options& options) {
  std::deque<Client> consumers;
  for (int index = 0; index < options.consumers; index++) {
    consumers.emplace_back(
        RD_KAFKA_CONSUMER, options,
        Client::Properties{{"group.id", "bench-" + std::to_string(Clock::now().time_since_epoch().count())},
                           {"enable.auto.commit", options.usesGroup ? "true" : "false"},
                           {"auto.offset.reset", "earliest"},
                           {"queued.min.messages", "200000"}});
  }
  int64_t expected = 0;
  for (auto [start, end] : consumers.front().offsets()) expected += end - start;

  std::atomic<int64_t> allRecords = 0;
  std::atomic<int64_t> allBytes = 0;
  const Stopwatch watch;
  const auto deadline = after(watch.start(), options.seconds);
  inParallel(consumers.size(), [&](size_t index) {
    const Client& consumer = consumers[index];
    options.usesGroup ? consumer.subscribe() : consumer.assign(true);
    const std::unique_ptr<rd_kafka_queue_t, Destroy<rd_kafka_queue_destroy>> queue(
        rd_kafka_queue_get_consumer(consumer.handle()));
    std::vector<rd_kafka_message_t*> messages(1000);
    int64_t records = 0;
    int64_t bytes = 0;
    while (records < expected && Clock::now() < deadline) {
      const size_t wanted = std::min<size_t>(messages.size(), expected - records);
      const ssize_t count = rd_kafka_consume_batch_queue(queue.get(), 200, messages.data(), wanted);
      for (ssize_t at = 0; at < count; at++) {
        const Message message(messages[at]);
        if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) continue;
        records++;
        bytes += static_cast<int64_t>(message->len);
      }
    }
    allRecords += records;
    allBytes += bytes;
  });
  return watch.throughput(allRecords, allBytes, expected * options.consumers - allRecords);
}

}  // namespace mq::loadgen
