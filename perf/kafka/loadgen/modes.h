// The load generator's modes. Each runs one load against one topic and returns what it measured.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace mq::loadgen {

struct Options {
  std::string brokers;
  std::string topic;
  std::vector<std::string> properties;  // NAME=VALUE, for librdkafka
  double seconds = 5;
  int64_t megabytesMax = 0;  // a produce run ends here at the latest; 0: no limit
  size_t recordBytes = 1024;
  bool isRandom = false;       // records do not compress
  size_t batchBytes = 262144;  // raw modes
  std::string acks = "all";
  std::string compression = "none";
  int connections = 1;  // to each leader, raw modes
  int consumers = 1;    // each reads the whole topic
  bool usesGroup = false;
  std::string software;  // rawconsume: the name that it gives in ApiVersions
  double rate = 1000;    // records per second: latency, failover
  int lingerMs = 0;      // latency
  double warmupSeconds = 2;
  double killAfterSeconds = 4;
  std::vector<int> pids;  // of the brokers 1, 2, ...; failover kills one
  std::string syncFile;   // discard: it writes and syncs each request there before it responds

  int64_t recordsMax() const {
    return megabytesMax == 0 ? INT64_MAX : megabytesMax * 1'000'000 / static_cast<int64_t>(recordBytes);
  }
};

// A run whose "errors" figure is not 0 has failed.
using Figures = std::map<std::string, double>;

// Through librdkafka, as an application would do it.
Figures produce(const Options& options);
Figures consume(const Options& options);
Figures latency(const Options& options);
Figures failover(const Options& options);

// Through plain sockets, with prepared batches. The client takes little CPU, so these measure the broker.
Figures rawProduce(const Options& options);
Figures rawConsume(const Options& options);

// Is the broker at that address on loopback, until it is killed.
Figures discard(const Options& options);

}  // namespace mq::loadgen
