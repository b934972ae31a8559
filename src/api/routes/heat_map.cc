// The heat map: the traffic of the busiest partitions over time.
#include <cmath>
#include <map>

#include "admin/context.h"
#include "api/common_fields.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "api/typed_json.h"
#include "monitor/history/sampler.h"
#include "runtime/pace.h"

namespace mq::api {

struct HeatPart {
  std::string topic;
  int32_t partition = 0;
  std::vector<uint64_t> cells;  // four numbers for each column with traffic
};
template <>
inline constexpr auto kMembers<HeatPart> = std::array{
    member<&HeatPart::topic>("topic"), member<&HeatPart::partition>("partition"), member<&HeatPart::cells>("cells")};

namespace {

constexpr Field kHeatMapArguments[] = {
    optional("topic", text(1, 249), "Show only this topic."),
    optional("window_ms", integer(monitor::kSampleMs, monitor::kSampledMs),
             "How far to look back. A column has five seconds up to five minutes, and a minute beyond.", "300000"),
    optional("limit", integer(1, 100), "The most partitions.", "30"),
};
constexpr Field kHeatRowFields[] = {
    field("topic", text(), "The name of the topic."),
    field("partition", integer(0), "The number of the partition."),
    field("bytes_in_per_second", listOf(number()), "Appended bytes as producers sent them, by column."),
    field("records_in_per_second", listOf(number()), "Appended records, by column."),
    field("bytes_out_per_second", listOf(number()), "Bytes that consumers read, as stored, by column."),
};
constexpr Field kHeatMapResult[] = {
    field("step_ms", integer(), "The time of a column."),
    field("times_ms", listOf(integer()), "The start of each column, oldest first. The last one has not ended."),
    field("items", listOf(object("HeatRow", kHeatRowFields)),
          "The partitions with the most bytes first. A broker keeps its 500 busiest partitions of each column."),
    field("complete_since_ms", integer(), "The latest start of a broker. The traffic that it had before is unknown."),
    kUnavailableResult,
};

struct HeatCandidate {
  uint64_t bytes = 0;
  TopicIdPartition id;
};

// The busiest partitions that the principal may describe.
std::vector<std::pair<TopicIdPartition, std::string>> busiestVisible(Call& call,
                                                                     std::vector<HeatCandidate> candidates) {
  std::ranges::stable_sort(candidates, std::greater(), &HeatCandidate::bytes);
  const auto limit = static_cast<size_t>(call.integer("limit"));
  std::vector<std::pair<TopicIdPartition, std::string>> visible;
  for (const HeatCandidate& candidate : candidates) {
    if (visible.size() == limit) break;
    const metadata::TopicRef topic = call.context.image().topic(candidate.id.topic);
    if (topic == nullptr || (call.has("topic") && topic->name != call.text("topic"))) continue;
    if (call.context.allows(call.principal, security::onTopic(admin::Operation::describe, topic->name)))
      visible.emplace_back(candidate.id, topic->name);
  }
  return visible;
}

// One broker's part.
Reply ownHeat(Call& call) {
  co_await call.service.sampler().refresh();
  const monitor::Heat& heat = call.service.sampler().heat(call.integer("window_ms"));
  const int64_t sinceMs = call.integer("since_ms");
  std::vector<monitor::Heat::Column> columns;
  for (const monitor::Heat::Column& column : heat.ended())
    if (column.startMs >= sinceMs) columns.push_back(column);
  columns.push_back(heat.current());

  std::map<TopicIdPartition, uint64_t> bytes;
  Pace pace(call.context.shard());
  for (const monitor::Heat::Column& column : columns) {
    for (const auto& [id, traffic] : column.cells) bytes[id] += traffic.bytes();
    if (pace.isDue()) co_await pace.pause();
  }
  std::vector<HeatCandidate> candidates;
  candidates.reserve(bytes.size());
  for (const auto& [id, sum] : bytes) candidates.push_back({sum, id});

  std::vector<HeatPart> rows;
  for (const auto& [id, topic] : busiestVisible(call, std::move(candidates))) {
    std::vector<uint64_t>& cells = rows.emplace_back(topic, id.partition).cells;
    for (const monitor::Heat::Column& column : columns) {
      const auto cell = std::ranges::lower_bound(column.cells, id, {}, &monitor::Heat::Cell::first);
      if (cell == column.cells.end() || cell->first != id) continue;
      const auto& [bytesIn, recordsIn, bytesOut] = cell->second;
      cells.insert(cells.end(), {static_cast<uint64_t>(column.startMs), bytesIn, recordsIn, bytesOut});
    }
  }
  const WallMs started = call.context.shard().wallNow() - call.service.sampler().uptime() / 1ms;
  co_return Json{{"rows", encoded(rows)}, {"started_ms", started.value()}};
}

struct HeatColumns {
  int64_t firstMs = 0, stepMs = 0, nowMs = 0;

  size_t count() const { return static_cast<size_t>((nowMs - firstMs) / stepMs + 1); }
  int64_t startMs(size_t column) const { return firstMs + static_cast<int64_t>(column) * stepMs; }
  double seconds(size_t column) const {
    return static_cast<double>(std::clamp<int64_t>(nowMs - startMs(column), 1000, stepMs)) / 1000;
  }
};

struct HeatRow {
  TopicPartition name;
  uint64_t bytes = 0;
  std::vector<monitor::Traffic> cells = {};  // by column
};

// A partition has parts on several brokers if its leader has moved, or if followers serve consumers.
void addHeatRows(const std::vector<HeatPart>& rows, const HeatColumns& columns,
                 std::map<TopicPartition, HeatRow>& into) {
  for (const auto& [topic, partition, cells] : rows) {
    const TopicPartition name{topic, partition};
    HeatRow& row = into.try_emplace(name, name).first->second;
    row.cells.resize(columns.count());
    for (size_t i = 0; i < cells.size(); i += 4) {
      const auto startMs = static_cast<int64_t>(cells[i]);
      if (startMs < columns.firstMs || startMs > columns.nowMs) continue;
      const monitor::Traffic traffic{cells.at(i + 1), cells.at(i + 2), cells.at(i + 3)};
      row.cells[static_cast<size_t>((startMs - columns.firstMs) / columns.stepMs)] += traffic;
      row.bytes += traffic.bytes();
    }
  }
}

Json jsonOfHeatRow(const HeatRow& row, const HeatColumns& columns) {
  const auto ratesOf = [&](uint64_t monitor::Traffic::* part) {
    Json rates = Json::array();
    for (size_t column = 0; column < row.cells.size(); ++column)
      rates.push_back(std::round(static_cast<double>(row.cells[column].*part) / columns.seconds(column) * 100) / 100);
    return rates;
  };
  return {{"topic", row.name.topic},
          {"partition", row.name.partition},
          {"bytes_in_per_second", ratesOf(&monitor::Traffic::bytesIn)},
          {"records_in_per_second", ratesOf(&monitor::Traffic::recordsIn)},
          {"bytes_out_per_second", ratesOf(&monitor::Traffic::bytesOut)}};
}

Reply showHeatMap(Call& call) {
  if (call.has("topic")) {
    const security::Access needed = security::onTopic(admin::Operation::describe, call.text("topic"));
    if (auto allowed = call.context.authorize(call.principal, needed); !allowed) co_return allowed.failure();
  }
  const int64_t windowMs = call.integer("window_ms");
  HeatColumns columns{.stepMs = call.service.sampler().heat(windowMs).stepMs(),
                      .nowMs = call.context.shard().wallNow().value()};
  columns.firstMs = ((columns.nowMs - windowMs) / columns.stepMs + 1) * columns.stepMs;
  Json arguments = call.arguments;
  arguments["since_ms"] = columns.firstMs;
  const std::vector<BrokerReply> replies = co_await call.askBrokers("samples.own-heat", std::move(arguments));

  std::map<TopicPartition, HeatRow> byName;
  std::vector<NodeId> unavailable;
  addHeatRows(joinedRows<HeatPart>(replies, "rows", unavailable), columns, byName);
  std::vector<const HeatRow*> rows;
  for (const auto& [name, row] : byName)
    if (row.bytes > 0) rows.push_back(&row);
  std::ranges::stable_sort(rows, std::greater(), &HeatRow::bytes);
  rows.resize(std::min(rows.size(), static_cast<size_t>(call.integer("limit"))));

  Json result = {{"step_ms", columns.stepMs}, {"items", Json::array()}, {"unavailable_brokers", nodeList(unavailable)}};
  int64_t completeSinceMs = 0;
  for (const BrokerReply& reply : replies)
    if (reply.result) completeSinceMs = std::max(completeSinceMs, reply.result->at("started_ms").get<int64_t>());
  result["complete_since_ms"] = completeSinceMs;
  for (size_t column = 0; column < columns.count(); ++column) result["times_ms"].push_back(columns.startMs(column));
  for (const HeatRow* row : rows) result["items"].push_back(jsonOfHeatRow(*row, columns));
  co_return std::move(result);
}

constexpr Route kHeatMapRoutes[] = {
    {.name = "monitoring.heat-map",
     .path = "/cluster/heat-map",
     .summary = "Show the traffic of the busiest partitions over time.",
     .needs = "Describe on each topic that is shown",
     .arguments = kHeatMapArguments,
     .result = kHeatMapResult,
     .handle = showHeatMap},
    {.name = "samples.own-heat", .handle = ownHeat},
};

}  // namespace

std::span<const Route> heatMapRoutes() { return kHeatMapRoutes; }

}  // namespace mq::api
