// loadgen: load for any broker that speaks Kafka's protocol. It prints its figures as one line of JSON.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <set>

#include "measure.h"
#include "modes.h"

namespace loadgen = mq::loadgen;

namespace {

struct Mode {
  loadgen::Figures (*run)(const loadgen::Options&);
  std::set<std::string> options;  // the optional ones that it uses
};

}  // namespace

int main(int argc, char** argv) {
  const std::map<std::string, Mode> modes{
      {"produce", {loadgen::produce, {"-X", "--seconds", "--max-mb", "--size", "--random", "--acks", "--compression"}}},
      {"consume", {loadgen::consume, {"-X", "--seconds", "--consumers", "--group"}}},
      {"latency",
       {loadgen::latency, {"-X", "--seconds", "--size", "--random", "--acks", "--rate", "--linger-ms", "--warmup"}}},
      {"failover", {loadgen::failover, {"-X", "--seconds", "--size", "--random", "--rate", "--kill-after", "--pids"}}},
      {"rawproduce",
       {loadgen::rawProduce,
        {"--seconds", "--max-mb", "--size", "--random", "--acks", "--compression", "--batch-size", "--connections"}}},
      {"rawconsume", {loadgen::rawConsume, {"--seconds", "--size", "--consumers", "--software"}}},
      {"discard", {loadgen::discard, {"--sync-file"}}}};
  std::string mode;
  loadgen::Options options;
  CLI::App app("Load for any broker that speaks Kafka's protocol. Prints its figures as one line of JSON.");
  app.option_defaults()->always_capture_default();
  app.add_option("mode", mode)->required()->check(CLI::IsMember(modes));
  app.add_option("--brokers", options.brokers, "HOST:PORT,...")->required();
  app.add_option("--topic", options.topic, "an existing topic")->required();
  app.add_option("-X", options.properties, "a librdkafka property, as NAME=VALUE")->allow_extra_args(false);
  app.add_option("--seconds", options.seconds, "the longest duration of the load")->check(CLI::PositiveNumber);
  app.add_option("--max-mb", options.megabytesMax, "stop producing after this much")->check(CLI::Range(0, 1 << 30));
  app.add_option("--size", options.recordBytes, "bytes per record")->check(CLI::Range(16, 900'000));
  app.add_flag("--random", options.isRandom, "records that do not compress");
  app.add_option("--batch-size", options.batchBytes, "rawproduce: bytes per batch")->check(CLI::Range(1, 1'000'000));
  app.add_option("--acks", options.acks)->check(CLI::IsMember({"all", "1"}));
  app.add_option("--compression", options.compression)->check(CLI::IsMember({"none", "gzip", "snappy", "lz4", "zstd"}));
  app.add_option("--connections", options.connections, "rawproduce: connections per leader")
      ->check(CLI::Range(1, 1000));
  app.add_option("--consumers", options.consumers, "each reads the whole topic")->check(CLI::Range(1, 1000));
  app.add_flag("--group", options.usesGroup, "consume: subscribe and commit, each consumer in its own group");
  app.add_option("--software", options.software, "rawconsume: the client software that it claims to be");
  app.add_option("--rate", options.rate, "latency, failover: records per second")->check(CLI::Range(100, 10'000'000));
  app.add_option("--linger-ms", options.lingerMs, "latency: the producer's linger.ms");
  app.add_option("--warmup", options.warmupSeconds, "latency: seconds before measuring")->check(CLI::NonNegativeNumber);
  app.add_option("--kill-after", options.killAfterSeconds, "failover: seconds until the kill");
  app.add_option("--pids", options.pids, "failover: the pids of brokers 1, 2, ...")
      ->delimiter(',')
      ->check(CLI::PositiveNumber);
  app.add_option("--sync-file", options.syncFile,
                 "discard: overwrite this file with the requests, and sync before responding");
  CLI11_PARSE(app, argc, argv);
  for (const CLI::Option* given : app.parse_order()) {
    if (!given->get_required() && !modes.at(mode).options.contains(given->get_name()))
      loadgen::fail(mode + " does not use " + given->get_name());
  }

  loadgen::Figures figures = modes.at(mode).run(options);
  std::puts(nlohmann::json(figures).dump().c_str());
  if (figures["errors"] == 0) return 0;
  std::fprintf(stderr, "loadgen: %.0f records or requests failed or are missing\n", figures["errors"]);
  return 1;
}
