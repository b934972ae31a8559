// Latency at a fixed rate, to the acknowledgement ("ack") and to a consumer in this process ("e2e").
//
// Each record is due at a fixed time, which it carries in its value. Latency counts from that time and not from the
// call that sent it, so a stall shows in every record that it delays (no coordinated omission).
#include <sys/prctl.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "client.h"
#include "measure.h"

namespace mq::loadgen {

Figures latency(const Options& options) {
  prctl(PR_SET_TIMERSLACK, 1000);
  Payload payload(options);
  const auto total = static_cast<int64_t>((options.warmupSeconds + options.seconds) * options.rate);
  std::vector<Clock::duration> ack;
  std::vector<Clock::duration> endToEnd;
  auto sample = [](std::vector<Clock::duration>& samples, const rd_kafka_message_t& message) {
    const Clock::duration due(loadBigEndian<int64_t>(valueOf(message).data()));
    if (due.count() != 0) samples.push_back(Clock::now().time_since_epoch() - due);  // 0: part of the warm-up
  };

  std::atomic<int64_t> acknowledged = 0;
  std::atomic<int64_t> received = 0;
  const Client producer(RD_KAFKA_PRODUCER, options,
                        {{"acks", options.acks},
                         {"linger.ms", std::to_string(options.lingerMs)},
                         {"max.in.flight.requests.per.connection", "5"},
                         {"message.timeout.ms", "30000"}},
                        [&](const rd_kafka_message_t& message) {
                          if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) return;
                          sample(ack, message);
                          acknowledged++;
                        });
  const Client consumer(RD_KAFKA_CONSUMER, options, {{"group.id", "bench-latency"}, {"enable.auto.commit", "false"}});
  consumer.assign(false);
  std::jthread reader([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      const Message message = consumer.poll();
      if (!message || message->err != RD_KAFKA_RESP_ERR_NO_ERROR || message->len < sizeof(int64_t)) continue;
      sample(endToEnd, *message);
      received++;
    }
  });
  std::jthread reporter([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) rd_kafka_poll(producer.handle(), 50);
  });
  std::this_thread::sleep_for(std::chrono::milliseconds(500));  // the consumer's first fetch

  const Stopwatch watch;
  int64_t late = 0;
  for (int64_t number = 0; number < total; number++) {
    const double offset = static_cast<double>(number) / options.rate;
    const auto due = after(watch.start(), offset);
    if (Clock::now() > after(due, 0.001)) late++;
    std::this_thread::sleep_until(due);
    const MutableBytes value = payload.next();
    storeBigEndian<int64_t>(value.data(), offset < options.warmupSeconds ? 0 : due.time_since_epoch().count());
    producer.send(static_cast<int>(number % producer.partitions()), value);
  }
  const auto deadline = after(Clock::now(), 35);
  while ((acknowledged < total || received < total) && Clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  reader = {};  // stops and joins the thread
  reporter = {};

  Figures figures = watch.throughput(total, total * static_cast<int64_t>(options.recordBytes),
                                     total - std::min(acknowledged.load(), received.load()));
  addPercentiles(figures, "ack", std::move(ack));
  addPercentiles(figures, "e2e", std::move(endToEnd));
  figures["late_sends"] = static_cast<double>(late);
  return figures;
}

}  // namespace mq::loadgen
