#include "telemetry/reports.h"

#include <algorithm>
#include <tuple>

#include "base/escape.h"

namespace mq::telemetry {
namespace {

constexpr int64_t kMissedPushesMax = 3;
constexpr int64_t kCurrentMsMin = 60'000;
constexpr int64_t kKeptMsMin = 900'000;  // an operator can still ask about a client that has just ended

size_t memoryOf(const Report& report) {
  constexpr size_t kReportOverhead = 512, kSeriesOverhead = 160;
  size_t bytes = kReportOverhead + 2 * report.principal.size() + report.clientId.size() + report.software.size();
  for (const auto& [name, reading] : report.readings.series)
    bytes += kSeriesOverhead + name.metric.size() + name.attributes.size();
  return bytes;
}

// A total survives a push that does not mention it. A gauge does not.
Readings withEarlierTotals(const Readings& earlier, const Readings& pushed) {
  Readings merged{.omitted = pushed.omitted};
  size_t room = kSeriesPerClientMax - pushed.series.size();
  for (const auto& [name, reading] : earlier.series) {
    const bool isPushed = pushed.series.contains(name);
    if (!reading.isDelta || (!isPushed && room == 0)) continue;
    if (!isPushed) --room;
    merged.add(name, reading);
  }
  for (const auto& [name, reading] : pushed.series) merged.add(name, reading);
  return merged;
}

}  // namespace

bool Report::isCurrent(WallMs now) const {
  return !isFinal && now - pushed <= std::max(kMissedPushesMax * intervalMs, kCurrentMsMin);
}

void Reports::remove(Position position) {
  bytes_.resize(bytes_.amount() - memoryOf(**position));
  positions_.erase({(*position)->principal, (*position)->instance});
  oldestFirst_.erase(position);
}

void Reports::add(Report report) {
  const uint64_t before = bytes_.amount();  // at the limit, a shard keeps what it has
  const Key key(report.principal, report.instance);
  if (const auto known = positions_.find(key); known != positions_.end()) {
    report.readings = withEarlierTotals((*known->second)->readings, report.readings);
    remove(known->second);
  }
  bytes_.resize(bytes_.amount() + memoryOf(report));
  while (memory_.budget().room() == 0 && bytes_.amount() > before && !oldestFirst_.empty())
    remove(oldestFirst_.begin());
  positions_[key] = oldestFirst_.insert(oldestFirst_.end(), std::make_shared<const Report>(std::move(report)));
}

std::vector<ReportRef> Reports::list(WallMs now) {
  for (auto next = oldestFirst_.begin(); next != oldestFirst_.end();) {
    const Position position = next++;
    if (!(*position)->isCurrent(now) && now - (*position)->pushed > kKeptMsMin) remove(position);
  }
  return {oldestFirst_.begin(), oldestFirst_.end()};
}

void addClientSeries(std::vector<ReportRef> reports, WallMs now, metrics::Snapshot& into) {
  std::ranges::sort(reports, [](const ReportRef& a, const ReportRef& b) {
    return std::tie(a->instance, b->pushed) < std::tie(b->instance, a->pushed);
  });
  reports.erase(std::ranges::unique(reports, {}, &Report::instance).begin(), reports.end());
  for (const ReportRef& report : reports) {
    if (!report->isCurrent(now)) continue;
    if (into.clients.size() + report->readings.series.size() > kScrapedSeriesMax) {
      into.omittedClientSeries += report->readings.series.size();
      continue;
    }
    const std::string clientId = distinctUtf8(report->clientId), instance = report->instance.toString();
    for (const auto& [name, reading] : report->readings.series)
      into.clients.push_back({clientId, instance, name.metric, name.attributes, reading.value, reading.isCounter});
  }
}

}  // namespace mq::telemetry
