#include "measure.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <random>
#include <string_view>
#include <thread>

namespace mq::loadgen {
namespace {

double processCpuSeconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

}  // namespace

void fail(const std::string& message) {
  std::fprintf(stderr, "loadgen: %s\n", message.c_str());
  std::_Exit(1);
}

void inParallel(size_t count, const std::function<void(size_t)>& work) {
  std::vector<std::jthread> threads;
  threads.reserve(count);
  for (size_t index = 0; index < count; index++) threads.emplace_back(work, index);
}

Payload::Payload(const Options& options) : pool_(size_t{16} << 20), recordBytes_(options.recordBytes) {
  constexpr std::string_view kText = R"({"user":"someone","event":"page-)";
  std::mt19937_64 random(1);
  for (size_t at = 0; at < pool_.size(); at += 8) storeBigEndian(&pool_[at], random());
  if (options.isRandom) return;
  for (size_t at = 0; at < pool_.size(); at += 2 * kText.size()) std::ranges::copy(asBytes(kText), &pool_[at]);
}

MutableBytes Payload::next() {
  if (position_ + recordBytes_ > pool_.size()) position_ = 0;
  position_ += recordBytes_;
  return {&pool_[position_ - recordBytes_], recordBytes_};
}

Stopwatch::Stopwatch() : cpuSeconds_(processCpuSeconds()) {}

Figures Stopwatch::throughput(int64_t records, int64_t bytes, int64_t errors) const {
  const double seconds = secondsOf(Clock::now() - start_);
  const double gigabytes = static_cast<double>(bytes) / 1e9;
  return {{"bytes", bytes},
          {"mb_s", gigabytes * 1000 / seconds},
          {"records_s", static_cast<double>(records) / seconds},
          {"client_cpu_s_per_gb", bytes > 0 ? (processCpuSeconds() - cpuSeconds_) / gigabytes : 0},
          {"errors", errors}};
}

void addPercentiles(Figures& figures, const std::string& prefix, std::vector<Clock::duration> samples) {
  if (samples.empty()) fail("no record has a measured " + prefix + " time");
  std::ranges::sort(samples);
  for (auto [name, share] : {std::pair{"p50", 0.5}, {"p99", 0.99}, {"p999", 0.999}, {"max", 1.0}}) {
    const auto index = static_cast<size_t>(share * static_cast<double>(samples.size() - 1));
    figures[prefix + "_" + name + "_us"] = secondsOf(samples[index]) * 1e6;
  }
}

}  // namespace mq::loadgen
