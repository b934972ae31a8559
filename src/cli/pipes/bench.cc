// `mq bench produce|consume|e2e|fanout`: what a user's program would get, by librdkafka. Latencies count from the
// moment a record was due, so a stall shows in every record that it held up (open loop).
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstring>
#include <future>
#include <mutex>

#include <kj/common.h>

#include "base/random.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "cli/pipes/library_reader.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;

int64_t nanosecondsNow() { return Clock::now().time_since_epoch().count(); }
double secondsSince(int64_t nanoseconds) { return static_cast<double>(nanosecondsNow() - nanoseconds) / 1e9; }

// Exact up to four million values; beyond, a uniform sample of so many (reservoir sampling).
class Latencies {
 public:
  void record(int64_t nanoseconds) {
    uint32_t us = static_cast<uint32_t>(std::clamp<int64_t>(nanoseconds / 1000, 0, UINT32_MAX));
    max_ = std::max(max_, us);
    ++count_;
    if (values_.size() < kKept) {
      values_.push_back(us);
    } else if (uint64_t at = random_.below(count_); at < kKept) {
      values_[at] = us;
    }
  }
  uint32_t quantile(double q) {  // microseconds
    if (values_.empty()) return 0;
    if (q >= 1) return max_;
    auto at = values_.begin() + static_cast<ptrdiff_t>(q * static_cast<double>(values_.size() - 1));
    std::nth_element(values_.begin(), at, values_.end());
    return *at;
  }

 private:
  static constexpr size_t kKept = 4'000'000;
  std::vector<uint32_t> values_;
  uint64_t count_ = 0;
  uint32_t max_ = 0;
  Prng random_{1};
};

struct Measured {
  uint64_t records = 0;
  uint64_t bytes = 0;
  uint64_t failed = 0;
  CommandError firstError{exitDone, ""};
  Latencies latency;
  double seconds = 0;

  void count(size_t size) { ++records, bytes += size; }
};

// Behind a fatal error, records only tell that they were dropped.
CommandError causeOf(rd_kafka_t* handle, rd_kafka_resp_err_t error) {
  char text[512] = "";
  if (auto fatal = rd_kafka_fatal_error(handle, text, sizeof text)) error = fatal;
  return {exitCodeOf(error), describeError(error, text)};
}

void onDelivery(rd_kafka_t* handle, const rd_kafka_message_t* message, void* opaque) {
  auto& measured = *static_cast<Measured*>(opaque);
  if (message->err) {
    if (measured.failed++ == 0) measured.firstError = causeOf(handle, message->err);
    return;
  }
  measured.count(message->len);
  measured.latency.record(nanosecondsNow() - reinterpret_cast<intptr_t>(message->_private));
}

struct Load {
  size_t size;
  uint64_t records;
  double seconds;
  double rate;  // records a second; 0: as fast as they go
};

double secondsFlag(const Arguments& arguments, std::chrono::seconds otherwise) {
  const auto time = timeFlag(arguments, "seconds", {.bareUnit = std::chrono::seconds(1)});
  return std::chrono::duration<double>(time.value_or(otherwise)).count();
}

Load loadOf(const Arguments& arguments, double rateDefault) {
  Load load;
  load.size = sizeFlag(arguments, "size", 8, 100_MiB).value_or(1024);
  load.records = static_cast<uint64_t>(arguments.number("number", 1, INT64_MAX).value_or(INT64_MAX));
  load.seconds = secondsFlag(arguments, std::chrono::seconds(arguments.has("number") ? 86'400 : 10));
  load.rate = rateFlag(arguments, "rate").value_or(rateDefault);
  return load;
}

// Half of it compresses, half does not: about 2:1, as text does.
Buffer payload(size_t size, uint64_t seed) {
  Prng random(seed);
  Buffer bytes(size);
  for (size_t i = 0; i < size; ++i)
    bytes[i] = i / 32 % 2 ? static_cast<uint8_t>('a' + i % 16) : static_cast<uint8_t>(random.next());
  return bytes;
}

void print(const Arguments& arguments, std::string_view what, Measured& measured, bool latency) {
  const double seconds = std::max(measured.seconds, 1e-6);
  Output out;
  double perSecond = static_cast<double>(measured.records) / seconds,
         mb = static_cast<double>(measured.bytes) / seconds / 1e6;
  auto us = [&](double quantile) { return static_cast<double>(measured.latency.quantile(quantile)); };
  if (arguments.has("json")) {
    OutputJson json = {{"bench", what},
                       {"records", measured.records},
                       {"failed", measured.failed},
                       {"seconds", std::round(seconds * 1e3) / 1e3},
                       {"records_per_s", std::llround(perSecond)},
                       {"mb_per_s", std::round(mb * 1e2) / 1e2}};
    using Quantile = std::pair<const char*, double>;
    for (auto [name, at] :
         {Quantile{"p50_us", 0.5}, {"p90_us", 0.9}, {"p99_us", 0.99}, {"p999_us", 0.999}, {"max_us", 1}})
      if (latency) json[name] = std::llround(us(at));
    out.write(jsonLine(json));
  } else {
    out.write(fmt::format("{}: {} in {:.1f} s, {:.0f}/s, {:.1f} MB/s", what, counted(measured.records, "record"),
                          seconds, perSecond, mb));
    if (latency)
      out.write(fmt::format("; latency p50 {:.2f} p90 {:.2f} p99 {:.2f} p99.9 {:.2f} max {:.2f} ms", us(0.5) / 1000,
                            us(0.9) / 1000, us(0.99) / 1000, us(0.999) / 1000, us(1.0) / 1000));
    out.write(measured.failed ? fmt::format("; {} failed, first: {}\n", measured.failed, measured.firstError.message)
                              : "\n");
  }
  out.flush();
}

Handle producerHandle(const Arguments& arguments, Measured& measured, bool lowLatency) {
  std::string acks = arguments.text("acks", "all");
  Properties properties = {{"acks", acks},
                           {"enable.idempotence", acks == "all" && !lowLatency ? "true" : "false"},
                           {"compression.codec", arguments.text("compression", "none")},
                           {"linger.ms", lowLatency ? "0" : "5"},
                           {"batch.size", "1000000"},
                           {"queue.buffering.max.kbytes", "65536"},
                           {"queue.buffering.max.messages", "1000000"},
                           {"message.timeout.ms", "30000"},
                           {"partitioner", "murmur2_random"}};
  return makeHandle(RD_KAFKA_PRODUCER, arguments, properties, &measured,
                    [](rd_kafka_conf_t* conf) { rd_kafka_conf_set_dr_msg_cb(conf, onDelivery); });
}

// Until the load is over and every record is answered. Each value begins with the time when it was due.
void send(const Arguments& arguments, const Load& load, Measured& measured) {
  Handle owner = producerHandle(arguments, measured, load.rate > 0);
  rd_kafka_t* handle = owner.get();
  TopicHandle topic = openTopic(handle, *arguments.positional(0));
  auto isDenied = [&] { return measured.firstError.exitCode == exitDenied; };
  Buffer bytes = payload(load.size, 1);
  int64_t begin = nanosecondsNow();
  int64_t end = begin + static_cast<int64_t>(load.seconds * 1e9);
  for (uint64_t i = 0; i < load.records && !Interrupts::any() && !isDenied(); ++i) {
    int64_t now = nanosecondsNow();
    int64_t due = load.rate > 0 ? begin + static_cast<int64_t>(static_cast<double>(i) * 1e9 / load.rate) : now;
    if (std::max(now, due) >= end) break;
    while (now < due && !Interrupts::any()) {
      // Rounded up it would be late, and that would count as the broker's latency.
      rd_kafka_poll(handle, static_cast<int>(std::min<int64_t>((due - now) / 1'000'000, 10)));
      now = nanosecondsNow();
    }
    std::memcpy(bytes.data(), &due, 8);
    while (rd_kafka_produce(topic.get(), RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, bytes.data(), bytes.size(),
                            nullptr, 0, reinterpret_cast<void*>(due)) != 0) {
      rd_kafka_resp_err_t error = rd_kafka_last_error();
      if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL) throw causeOf(handle, error);
      rd_kafka_poll(handle, 10);
    }
    if (i % 64 == 0) rd_kafka_poll(handle, 0);
  }
  while (rd_kafka_outq_len(handle) > 0 && !isDenied()) rd_kafka_flush(handle, 50);
  if (isDenied()) throw measured.firstError;
  measured.seconds = secondsSince(begin);
}

int exitCodeAfter(const Measured& measured) {
  return Interrupts::any() ? Interrupts::exitCode() : measured.failed ? exitFailed : exitDone;
}

int runProduce(const Arguments& arguments) {
  Load load = loadOf(arguments, 0);
  Client client(clientOptions(arguments));
  partitionsOf(client, *arguments.positional(0));
  Measured sent;
  Interrupts interrupts;
  send(arguments, load, sent);
  print(arguments, "produce", sent, true);
  return exitCodeAfter(sent);
}

int runConsume(const Arguments& arguments) {
  const uint64_t limit = arguments.number("number", 1, INT64_MAX).value_or(INT64_MAX);
  const auto seconds = secondsFlag(arguments, std::chrono::hours(24));
  Client client(clientOptions(arguments));
  auto reader =
      libraryReader(arguments, spansOf(client, *arguments.positional(0), {}, true, Read::committed), Read::committed);
  Measured received;
  Interrupts interrupts;
  for (int64_t begin = nanosecondsNow();
       !reader->isDone() && received.records < limit && received.seconds < seconds && !Interrupts::any();) {
    if (const Record* record = reader->next(kShortWait)) received.count(record->value.value_or(Bytes()).size());
    received.seconds = secondsSince(begin);
  }
  print(arguments, "consume", received, false);
  return exitCodeAfter(received);
}

// Every reader is a client and a thread of its own, and gets all records.
int sendAndReceive(const Arguments& arguments, uint64_t readers) {
  const Load load = loadOf(arguments, 1000);
  Client client(clientOptions(arguments));
  const Spans spans = spansOf(client, *arguments.positional(0), *parseOffsetRange("end", 0), false, Read::uncommitted);
  std::vector<std::unique_ptr<PartitionSource>> sources;
  while (sources.size() < readers) sources.push_back(libraryReader(arguments, spans, Read::uncommitted));

  Interrupts interrupts;
  Measured sent, received;
  std::mutex receivedMutex;
  std::atomic<int64_t> expected = INT64_MAX, deadline = INT64_MAX;
  const int64_t begin = nanosecondsNow();
  auto receive = [&](PartitionSource* source) {
    for (int64_t count = 0; count < expected && nanosecondsNow() < deadline && !Interrupts::any();) {
      const Record* record = source->next(kShortWait);
      if (!record || !record->value || record->value->size() != load.size) continue;
      int64_t due, now = nanosecondsNow();
      std::memcpy(&due, record->value->data(), sizeof due);
      if (due < begin || due > now) continue;  // of another writer
      ++count;
      std::lock_guard lock(receivedMutex);
      received.count(load.size);
      received.latency.record(now - due);
      received.seconds = secondsSince(begin);
    }
  };
  std::vector<std::future<void>> threads;
  KJ_DEFER(deadline = 0);  // a failure ends them too
  for (auto& source : sources) threads.push_back(std::async(std::launch::async, receive, source.get()));
  send(arguments, load, sent);
  expected = static_cast<int64_t>(sent.records);
  deadline = nanosecondsNow() + 10'000'000'000;
  for (auto& thread : threads) thread.get();

  print(arguments, "ack", sent, true);
  print(arguments, "end to end", received, true);
  if (received.records < sent.records * readers && !Interrupts::any())
    fail(exitFailed, "{} acknowledged records did not arrive within 10 s", sent.records * readers - received.records);
  return exitCodeAfter(sent);
}

int runEndToEnd(const Arguments& arguments) { return sendAndReceive(arguments, 1); }
int runFanout(const Arguments& arguments) {
  return sendAndReceive(arguments, arguments.number("readers", 1, 100).value_or(10));
}

std::vector<Flag> withLoadFlags(std::vector<Flag> own) {
  own.push_back({.name = "size", .value = "SIZE", .help = "size of each value: 100, 64k (default 1k)"});
  own.push_back({.name = "number", .shortNames = "n", .value = "N", .help = "stop after N records"});
  own.push_back({.name = "seconds",
                 .value = "TIME",
                 .help = "how long to run (default 10s without -n; a bare number is seconds)"});
  own.push_back(
      {.name = "rate",
       .value = "N",
       .help = "records per second, sent on a fixed schedule (default: unlimited for produce, otherwise 1000)"});
  own.push_back({.name = "acks", .value = "N", .help = "acknowledgements to wait for: 0, 1 or all (default all)"});
  own.push_back({.name = "compression",
                 .shortNames = "z",
                 .value = "CODEC",
                 .help = "the producer's compression codec (default none)"});
  return own;
}

const Positional kTopic = {.name = "TOPIC", .help = "an existing topic; the benchmark writes records to it"};

}  // namespace

std::vector<Command> benchCommands() {
  Flag json = {.name = "json", .shortNames = "J", .help = "print each result as a line of JSON"};
  Flag rack = {.name = "rack", .value = "RACK", .help = "the consumers' rack, for fetching from followers"};
  return {
      {.path = "bench", .summary = "Measure produce, consume and end-to-end latency"},
      {.path = "bench produce",
       .summary = "Measure produce throughput and acknowledgement latency",
       .positionals = {kTopic},
       .flags = withKafkaFlags(withLoadFlags({json})),
       .run = runProduce},
      {.path = "bench consume",
       .summary = "Measure consume throughput from the beginning of a topic",
       .positionals = {{.name = "TOPIC", .help = "the topic to read"}},
       .flags = withKafkaFlags(
           {{.name = "number", .shortNames = "n", .value = "N", .help = "stop after N records"},
            {.name = "seconds", .value = "TIME", .help = "stop after this time (a bare number is seconds)"},
            rack,
            json}),
       .run = runConsume},
      {.path = "bench e2e",
       .summary = "Measure acknowledgement and end-to-end latency at a fixed rate",
       .positionals = {kTopic},
       .flags = withKafkaFlags(withLoadFlags({rack, json})),
       .run = runEndToEnd},
      {.path = "bench fanout",
       .summary = "Measure end-to-end latency with many consumers that each read every record",
       .positionals = {kTopic},
       .flags = withKafkaFlags(
           withLoadFlags({{.name = "readers", .value = "N", .help = "number of consumers (default 10)"}, rack, json})),
       .examples = {{"mq bench fanout orders --readers 3 -n 100",
                     "measure 300 deliveries: 100 records to each of 3 consumers"}},
       .run = runFanout},
  };
}

}  // namespace mq::cli
