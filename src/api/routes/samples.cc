// The routes behind the charts of throughput, latency and disk space.
#include <array>
#include <cmath>
#include <map>

#include "admin/context.h"
#include "api/common_fields.h"
#include "api/routes/tables.h"
#include "api/typed_json.h"
#include "monitor/history/sampler.h"
#include "monitor/resources/resource_watch.h"

namespace mq::api {
namespace {

constexpr int64_t kChartPointsMax = 180;
constexpr int64_t kCoveredMsMin = 1000;  // a rate over less time would be noise

constexpr Field kSamplesArguments[] = {
    optional("broker", integer(0, INT32_MAX), "Show only this broker."),
    optional("window_ms", integer(monitor::kSampleMs, monitor::kSampledMs), "How far to look back.", "900000"),
};
constexpr Field kSamplePointFields[] = {
    field("time_ms", integer(), "The start of the step."),
    field("bytes_in_per_second", number(), "Bytes that leaders appended, as producers sent them."),
    field("records_in_per_second", number(), "Records that leaders appended."),
    field("bytes_out_per_second", number(), "Bytes that consumers read, as stored."),
    field("produces_per_second", number(), "Produce requests."),
    field("fetches_per_second", number(), "Fetch requests of consumers."),
    field("produce_p50_ms", number().orNull(), "The median time of a Produce request. Null without requests."),
    field("produce_p99_ms", number().orNull(), "Its 99th percentile."),
    field("fetch_p50_ms", number().orNull(), "The median time of a Fetch request, including its wait for records."),
    field("fetch_p99_ms", number().orNull(), "Its 99th percentile."),
    field("free_bytes", integer(0), "The free space of the disk that has the least."),
};
constexpr Field kSamplesResult[] = {
    field("step_ms", integer(), "The time between two points."),
    field("points", listOf(object("SamplePoint", kSamplePointFields)),
          "Oldest first. A broker forgets its samples when it restarts."),
    kUnavailableResult,
};

constexpr Field kTopicGrowthFields[] = {
    field("topic", text(), "The name of the topic."),
    field("bytes_per_second", number(), "The growth of its replicas on this broker."),
};
constexpr Field kDiskForecastFields[] = {
    field("broker", integer(), "The node id."),
    optional("path", text(), "Of several disks, the one that is full first. The figures are of that disk."),
    field("total_bytes", integer(0), "The size of the file system."),
    field("free_bytes", integer(0), "Its free space."),
    field("floor_bytes", integer(0), "The broker refuses writes when less is free."),
    field("growth_bytes_per_second", number(),
          "The recent growth of the replicas that retention does not limit yet, and of other files if they fill the "
          "disk."),
    field("growth_left_bytes", number().orNull(), "The growth until retention limits all. Null if it never does."),
    field("days_left", number().orNull(), "Until the floor is reached. Null if the growth ends before."),
    field("topics", listOf(object("TopicGrowth", kTopicGrowthFields)), "The topics that grow fastest."),
};
constexpr Field kDiskForecastResult[] = {
    field("items", listOf(object("DiskForecast", kDiskForecastFields)), "One for each broker."), kUnavailableResult};

// The samples of one step, of one broker or of several.
struct SampleSum {
  using Buckets = std::array<uint64_t, metrics::Histogram::kBuckets>;

  int64_t coveredMs = 0;
  monitor::Traffic traffic;
  Buckets produce{}, fetch{};
  uint64_t freeBytes = 0;
};

using SparseBuckets = std::vector<uint64_t>;  // each index is followed by its count
using SampleRow = std::tuple<int64_t, int64_t, uint64_t, uint64_t, uint64_t, uint64_t, SparseBuckets, SparseBuckets>;

SparseBuckets sparseBuckets(const SampleSum::Buckets& buckets) {
  SparseBuckets numbers;
  for (size_t bucket = 0; bucket < buckets.size(); ++bucket)
    if (buckets[bucket] > 0) numbers.insert(numbers.end(), {bucket, buckets[bucket]});
  return numbers;
}

// One broker's part of the points. Leaves the access check to its caller.
Reply ownSamples(Call& call) {
  co_await call.service.sampler().refresh();
  const int64_t stepMs = call.integer("step_ms");
  const int64_t sinceMs = call.integer("since_ms");
  std::map<int64_t, SampleSum> steps;
  for (const monitor::Sample& sample : call.service.sampler().samples()) {
    if (sample.startMs < sinceMs || sample.covered == Duration(0)) continue;
    SampleSum& sum = steps[sample.startMs / stepMs * stepMs];
    sum.coveredMs += sample.covered / 1ms;
    sum.traffic += sample.traffic;
    for (const auto& [bucket, count] : sample.produce) sum.produce[bucket] += count;
    for (const auto& [bucket, count] : sample.fetch) sum.fetch[bucket] += count;
    sum.freeBytes = sample.freeBytes;
  }
  Json rows = Json::array();
  for (const auto& [startMs, sum] : steps) {
    rows.push_back(SampleRow{startMs, sum.coveredMs, sum.traffic.bytesIn, sum.traffic.recordsIn, sum.traffic.bytesOut,
                             sum.freeBytes, sparseBuckets(sum.produce), sparseBuckets(sum.fetch)});
  }
  co_return Json{{"steps", std::move(rows)}};
}

struct ChartPoint {
  using Rates = std::array<double, metrics::Histogram::kBuckets>;

  double bytesIn = 0, recordsIn = 0, bytesOut = 0;  // per second, as the buckets are
  Rates produce{}, fetch{};
  uint64_t freeBytes = UINT64_MAX;

  void add(const SampleRow& row) {
    const auto& [startMs, coveredMs, appended, records, read, free, produces, fetches] = row;
    const double seconds = static_cast<double>(std::max(coveredMs, kCoveredMsMin)) / 1000;
    bytesIn += static_cast<double>(appended) / seconds;
    recordsIn += static_cast<double>(records) / seconds;
    bytesOut += static_cast<double>(read) / seconds;
    freeBytes = std::min(freeBytes, free);
    for (const auto& [rates, numbers] : {std::pair(&produce, &produces), std::pair(&fetch, &fetches)})
      for (size_t i = 0; i < numbers->size(); i += 2)
        rates->at(numbers->at(i)) += static_cast<double>(numbers->at(i + 1)) / seconds;
  }
};

double threeDecimals(double value) { return std::round(value * 1000) / 1000; }

double sumOfRates(const ChartPoint::Rates& rates) {
  double sum = 0;
  for (const double rate : rates) sum += rate;
  return sum;
}

// Takes the values of a bucket as evenly spread.
Json quantileMs(const ChartPoint::Rates& rates, double quantile) {
  double left = sumOfRates(rates) * quantile;
  for (size_t bucket = 0; bucket < rates.size(); left -= rates[bucket++]) {
    if (rates[bucket] == 0 || rates[bucket] < left) continue;
    const auto from = static_cast<double>(bucket == 0 ? 0 : metrics::Histogram::endOf(bucket - 1));
    const auto to = static_cast<double>(metrics::Histogram::endOf(bucket));
    return threeDecimals((from + (to - from) * left / rates[bucket]) / 1e6);
  }
  return nullptr;
}

Json jsonOfPoint(int64_t timeMs, const ChartPoint& point) {
  return {{"time_ms", timeMs},
          {"bytes_in_per_second", threeDecimals(point.bytesIn)},
          {"records_in_per_second", threeDecimals(point.recordsIn)},
          {"bytes_out_per_second", threeDecimals(point.bytesOut)},
          {"produces_per_second", threeDecimals(sumOfRates(point.produce))},
          {"fetches_per_second", threeDecimals(sumOfRates(point.fetch))},
          {"produce_p50_ms", quantileMs(point.produce, 0.5)},
          {"produce_p99_ms", quantileMs(point.produce, 0.99)},
          {"fetch_p50_ms", quantileMs(point.fetch, 0.5)},
          {"fetch_p99_ms", quantileMs(point.fetch, 0.99)},
          {"free_bytes", point.freeBytes}};
}

Reply listSamples(Call& call) {
  if (auto allowed = call.context.authorize(call.principal, security::onCluster(admin::Operation::describe)); !allowed)
    co_return allowed.failure();
  const int64_t windowMs = call.integer("window_ms");
  const int64_t stepMs = ((windowMs - 1) / (kChartPointsMax * monitor::kSampleMs) + 1) * monitor::kSampleMs;
  const int64_t nowMs = call.context.shard().wallNow().value();
  const Json arguments = {{"step_ms", stepMs}, {"since_ms", (nowMs - windowMs) / stepMs * stepMs}};
  std::vector<BrokerReply> replies;
  if (call.has("broker")) {
    const NodeId broker(call.integer32("broker"));
    Result<Json> result = co_await call.askBroker(broker, "samples.own", arguments);
    if (result.errorCode() == Error::brokerIdNotRegistered) co_return result.failure();
    replies.push_back({broker, std::move(result)});
  } else {
    replies = co_await call.askBrokers("samples.own", arguments);
  }

  std::map<int64_t, ChartPoint> points;
  std::vector<NodeId> unavailable;
  const auto rows = joinedRows<SampleRow>(replies, "steps", unavailable);
  for (const SampleRow& row : rows) points[std::get<0>(row)].add(row);
  // Some brokers may have next to nothing of a step that has just begun.
  if (points.size() > 1 && nowMs - points.rbegin()->first < 2 * kCoveredMsMin) points.erase(points.rbegin()->first);
  Json listed = Json::array();
  for (const auto& [timeMs, point] : points) listed.push_back(jsonOfPoint(timeMs, point));
  co_return Json{{"step_ms", stepMs}, {"points", std::move(listed)}, {"unavailable_brokers", nodeList(unavailable)}};
}

// Leaves the check of the cluster's permission to its caller.
Reply ownDiskForecast(Call& call) {
  constexpr double kMsPerDay = 86'400'000;
  monitor::ResourceWatch& watch = call.service.resources();
  co_await call.service.sampler().refresh();
  co_await watch.refresh();
  if (watch.isStale())
    co_return failure(Error::requestTimedOut, "Broker {} cannot measure its disks.", call.context.node());
  const monitor::DiskForecast& forecast = watch.diskForecast();
  Json topics = Json::array();
  for (const monitor::TopicGrowth& growth : forecast.topics)
    topics.push_back({{"topic", growth.topic}, {"bytes_per_second", threeDecimals(growth.bytesPerSecond)}});
  Json result = {{"broker", call.context.node().value()},
                 {"total_bytes", forecast.totalBytes},
                 {"free_bytes", forecast.freeBytes},
                 {"floor_bytes", forecast.floorBytes},
                 {"growth_bytes_per_second", threeDecimals(forecast.bytesPerSecond)},
                 {"growth_left_bytes", std::isinf(forecast.bytesLeft) ? Json() : Json(std::round(forecast.bytesLeft))},
                 {"days_left", forecast.fullInMs ? Json(static_cast<double>(*forecast.fullInMs) / kMsPerDay) : Json()},
                 {"topics", std::move(topics)}};
  if (!forecast.path.empty()) result["path"] = forecast.path;
  co_return std::move(result);
}

Reply listDiskForecasts(Call& call) {
  if (auto allowed = call.context.authorize(call.principal, security::onCluster(admin::Operation::describe)); !allowed)
    co_return allowed.failure();
  std::vector<BrokerReply> replies = co_await call.askBrokers("samples.own-disk", {});
  Json items = Json::array();
  std::vector<NodeId> unavailable;
  for (BrokerReply& reply : replies) {
    if (reply.result)
      items.push_back(std::move(*reply.result));
    else
      unavailable.push_back(reply.broker);
  }
  co_return Json{{"items", std::move(items)}, {"unavailable_brokers", nodeList(unavailable)}};
}

constexpr Route kSampleRoutes[] = {
    {.name = "monitoring.samples",
     .path = "/cluster/samples",
     .summary = "Show throughput, latency and free disk space over the last hour.",
     .needs = "Describe on the cluster",
     .arguments = kSamplesArguments,
     .result = kSamplesResult,
     .handle = listSamples},
    {.name = "monitoring.disk-forecast",
     .path = "/cluster/disk-forecast",
     .summary = "Show how fast each broker's disk fills, and the days that are left.",
     .needs = "Describe on the cluster",
     .result = kDiskForecastResult,
     .handle = listDiskForecasts},
    {.name = "samples.own", .handle = ownSamples},
    {.name = "samples.own-disk", .handle = ownDiskForecast},
};

}  // namespace

std::span<const Route> sampleRoutes() { return kSampleRoutes; }

}  // namespace mq::api
