// Shows the metrics that a client has pushed about itself.
#include <algorithm>

#include "admin/context.h"
#include "api/explain/rules.h"
#include "base/escape.h"
#include "base/wording.h"

namespace mq::api {
namespace {

constexpr size_t kExplainedInstancesMax = 3, kExplainedMetricsMax = 20;

// Signs of trouble come first, and the whole client comes before its topics and brokers. A zero says least.
std::tuple<bool, bool, bool> rankOfMetric(const Json& metric) {
  constexpr std::string_view kTellingWords[] = {"error",   "failed", "retry", "throttle",
                                                "latency", ".lag",   "queue", "poll"};
  const auto& name = metric.at("name").get_ref<const std::string&>();
  return {metric.at("value").get<double>() == 0,
          std::ranges::none_of(kTellingWords, [&](std::string_view word) { return name.contains(word); }),
          metric.at("attributes") != ""};
}

Finding findingOfInstance(const Json& instance, WallMs now) {
  const auto textOf = [&](const char* name) { return instance.at(name).get<std::string>(); };
  std::multimap<std::tuple<bool, bool, bool>, const Json*> ranked;
  for (const Json& metric : instance.at("metrics")) ranked.emplace(rankOfMetric(metric), &metric);
  const int64_t ageMs = std::max<int64_t>(now.value() - instance.at("pushed_ms").get<int64_t>(), 0);
  Finding finding{
      .cause = "client-metrics",
      .summary = fmt::format("Instance {} of {} on {} reported {} {} ago, and is {}.", textOf("instance"),
                             quoteShort(textOf("client_id")), textOf("host"), counted(ranked.size(), "value"),
                             humanDuration(static_cast<uint64_t>(ageMs)), textOf("state")),
      .next = "mq help telemetry"};
  for (const auto& [rank, metric] : ranked) {
    const auto attributes = metric->at("attributes").get<std::string>();
    const auto value = metric->at("value").get<double>();
    finding.evidence.push_back(fmt::format(
        "{}{}: {}", metric->at("name").get<std::string>(), attributes.empty() ? "" : " (" + attributes + ")",
        value >= 1000 && value < 1e18 ? fmt::format("{:.0f}", value) : fmt::format("{:.4g}", value)));
  }
  monitor::cutEvidence(finding.evidence, kExplainedMetricsMax);
  return finding;
}

}  // namespace

Co<void> explainClientMetrics(Call& call, std::string client, Explanation& into) {
  const Json arguments = {{"client", client}};
  const Result<Json> pushed = co_await call.ask("telemetry.client", arguments);
  if (!pushed) {
    into.gaps.push_back(pushed.failure().message);
    co_return;
  }
  for (const Json& broker : pushed->at("unavailable_brokers"))
    into.unavailableBrokers.emplace_back(broker.get<int32_t>());
  const Json& instances = pushed->at("instances");
  for (size_t i = 0; i < std::min(instances.size(), kExplainedInstancesMax); ++i)
    into.findings.push_back(findingOfInstance(instances[i], call.context.shard().wallNow()));
  if (instances.size() > kExplainedInstancesMax)
    into.findings.back().evidence.emplace_back("The client has more instances. Ask about the address or id of one.");
}

}  // namespace mq::api
