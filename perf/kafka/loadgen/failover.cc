// An idempotent producer writes to all partitions at a fixed rate, and the leader of partition 0 is killed. Measures
// how long acknowledgements pause, and then reads the topic to find lost and duplicated records.
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <optional>
#include <set>
#include <thread>

#include "client.h"
#include "measure.h"

namespace mq::loadgen {
namespace {

// A record's value starts with its number, and then one byte that says whether it was sent after the kill.
constexpr size_t kAfterKillByte = sizeof(int64_t);

struct PartitionAcks {
  std::optional<Clock::time_point> latest;
  std::optional<Clock::time_point> firstAfterKill;
  Clock::duration longestGap{};

  void add(bool wasSentAfterKill) {
    const auto now = Clock::now();
    longestGap = std::max(longestGap, now - latest.value_or(now));
    latest = now;
    if (wasSentAfterKill && !firstAfterKill) firstAfterKill = now;
  }
};

// How often each record is in the topic, by its number.
std::vector<int> countCopies(const Options& options, size_t total) {
  const Client consumer(RD_KAFKA_CONSUMER, options,
                        {{"group.id", "bench-verify"},
                         {"enable.auto.commit", "false"},
                         {"enable.partition.eof", "true"},
                         {"reconnect.backoff.max.ms", "200"}});
  consumer.assign(true);
  std::vector<int> copies(total);
  std::set<int> ended;
  for (const auto deadline = after(Clock::now(), 30); std::ssize(ended) < consumer.partitions();) {
    if (Clock::now() > deadline) fail("the topic could not be read to its end within 30 seconds");
    const Message message = consumer.poll();
    if (!message) continue;
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) ended.insert(message->partition);
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) continue;
    const uint64_t number = message->len > kAfterKillByte ? loadBigEndian<uint64_t>(valueOf(*message).data()) : total;
    if (number >= total) fail("the topic holds a record that this run did not send; failover needs an empty topic");
    copies[number]++;
  }
  return copies;
}

}  // namespace

Figures failover(const Options& options) {
  Payload payload(options);
  const auto total = static_cast<size_t>(options.rate * options.seconds);
  std::vector<bool> isAcknowledged(total);
  std::map<int, PartitionAcks> acks;
  const Client producer(RD_KAFKA_PRODUCER, options,
                        {{"enable.idempotence", "true"},
                         {"linger.ms", "1"},
                         {"message.timeout.ms", "60000"},
                         {"socket.timeout.ms", "10000"},
                         {"retry.backoff.ms", "20"},
                         {"reconnect.backoff.ms", "20"},
                         {"reconnect.backoff.max.ms", "100"},
                         {"topic.metadata.refresh.fast.interval.ms", "20"},
                         {"queue.buffering.max.messages", "2000000"}},
                        [&](const rd_kafka_message_t& message) {
                          if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) return;
                          isAcknowledged[loadBigEndian<uint64_t>(valueOf(message).data())] = true;
                          acks[message.partition].add(valueOf(message)[kAfterKillByte] != 0);
                        });
  const std::vector<int>& leaders = producer.layout().leaders;
  const int victim = leaders.front();
  if (victim < 1 || victim > std::ssize(options.pids)) fail("--pids has no pid for broker " + std::to_string(victim));
  if (options.killAfterSeconds + 0.1 > options.seconds) fail("--kill-after must be less than --seconds");

  std::jthread reporter([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) rd_kafka_poll(producer.handle(), 20);
  });
  const auto start = Clock::now();
  std::optional<Clock::time_point> killedAt;
  for (size_t number = 0; number < total; number++) {
    const double offset = static_cast<double>(number) / options.rate;
    std::this_thread::sleep_until(after(start, offset));
    if (!killedAt && offset >= options.killAfterSeconds) {
      if (kill(options.pids[victim - 1], SIGKILL) != 0) fail("cannot kill broker " + std::to_string(victim));
      killedAt = Clock::now();
    }
    const MutableBytes value = payload.next();
    storeBigEndian<uint64_t>(value.data(), number);
    value[kAfterKillByte] = killedAt ? 1 : 0;
    producer.send(static_cast<int>(number % leaders.size()), value);
  }
  reporter = {};                          // stops and joins the thread
  rd_kafka_flush(producer.handle(), -1);  // bounded by message.timeout.ms

  Figures figures{{"recovery_ms", 0}, {"max_gap_ms", 0}, {"max_gap_other_ms", 0}, {"unrecovered_partitions", 0}};
  auto raise = [&](const char* name, Clock::duration time) {
    figures[name] = std::max(figures[name], secondsOf(time) * 1000);
  };
  for (int partition = 0; partition < producer.partitions(); partition++) {
    const PartitionAcks& seen = acks[partition];
    raise("max_gap_ms", seen.longestGap);
    if (leaders[partition] != victim) raise("max_gap_other_ms", seen.longestGap);
    if (seen.firstAfterKill) {
      raise("recovery_ms", *seen.firstAfterKill - killedAt.value());
    } else {
      figures["unrecovered_partitions"]++;
    }
  }
  const std::vector<int> copies = countCopies(options, total);
  for (size_t number = 0; number < total; number++) {
    figures["failed"] += isAcknowledged[number] ? 0 : 1;
    figures["acked_lost"] += isAcknowledged[number] && copies[number] == 0 ? 1 : 0;
    figures["duplicates"] += std::max(copies[number] - 1, 0);
  }
  return figures;
}

}  // namespace mq::loadgen
