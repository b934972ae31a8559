#include "monitor/resources/resource_table.h"

#include <fmt/format.h>

namespace mq::monitor {
namespace {

constexpr int64_t kHarmSoonMs = 900'000;
constexpr std::chrono::minutes kLeakObserved{10};

// In the order of Resource.
constexpr ResourceRow kResourceRows[] = {
    {.name = "disk",
     .noun = "disk space",
     .isBytes = true,
     .atLimit = "it refuses writes",
     .warnsAtPercent = 100,  // retention may hold a disk at any level
     .next = "mq broker disks",
     .reachedCause = "disk-full",
     .nearCause = "disk-filling"},
    {.name = "inodes",
     .noun = "inodes",
     .atLimit = "it cannot create segments",
     .warnsAtPercent = 90,
     .forecastsFromPercent = 50,
     .advice = "Each file needs an inode (df -i).",
     .next = "mq broker disks"},
    {.name = "connections",
     .noun = "connections",
     .atLimit = "it refuses new clients",
     .setting = "max.connections",
     .next = "mq client list",
     .reachedCause = "connections-exhausted",
     .nearCause = "connections-low"},
    {.name = "connections-per-address",
     .noun = "connections for one address",
     .atLimit = "it refuses new clients from there",
     .advice = "The limit is max.connections.per.ip.",
     .setting = "max.connections.per.ip",
     .next = "mq client list",
     .reachedCause = "connections-exhausted",
     .nearCause = "connections-low"},
    {.name = "descriptors",
     .noun = "file descriptors for logs and peers",
     .atLimit = "it cannot open files",
     .warnsAtPercent = 95,
     .forecastsFromPercent = 75,  // the cache of open segments fills up and then stays
     .advice = "The limit follows from ulimit -Hn (LimitNOFILE). Logs keep up to log.open.files.max open."},
    {.name = "memory",
     .noun = "memory",
     .isBytes = true,
     .atLimit = "the system may kill it",
     .warnsAtPercent = 90,
     .forecastsFromPercent = 60,  // buffers and caches fill up and then stay
     .advice = "The limit is that of its control group, or the memory of the machine."},
    {.name = "pauses",
     .noun = "pauses of 2 s or more in the last 2 minutes",
     .unusualFrom = 3,
     .advice = "It answers nothing meanwhile.",
     .next = "mq broker list"},
    {.name = "request-memory", .noun = "memory for requests", .isBytes = true},
    {.name = "request-time",
     .noun = "busiest shard for requests",
     .unit = " ms per second",
     .atLimit = "all clients of that shard wait",
     .warnsAtPercent = 40,  // a request counts only up to its first wait
     .forecastsFromPercent = 100,
     .advice = "The quota request_percentage limits a client.",
     .next = "mq client list",
     .nearCause = "shard-busy"},
    {.name = "replicas",
     .noun = "replicas",
     .atLimit = "it gets no new partitions",
     .advice = "The limit is max.partitions.",
     .next = "mq topic list"},
    {.name = "fetch-sessions", .noun = "fetch sessions"},
    {.name = "share-sessions",
     .noun = "share sessions",
     .atLimit = "it refuses new share consumers",
     .advice = "The limit is group.share.max.share.sessions.",
     .next = "mq group list"},
    {.name = "groups",
     .noun = "groups",
     .atLimit = "it refuses new ones of the applications that hold the most",
     .leakFrom = 1000,
     .advice = "The offsets of a group stay for offsets.retention.minutes.",
     .next = "mq group list"},
    {.name = "group-members", .noun = "members of one group"},  // operators choose that limit to fit
    {.name = "committed-offsets", .noun = "committed offsets"},
    {.name = "transactional-ids",
     .noun = "transactional ids",
     .atLimit = "it refuses new ones of the applications that hold the most",
     .leakFrom = 1000,
     .advice = "An id stays for transactional.id.expiration.ms.",
     .next = "mq txn list"},
    {.name = "producer-ids",
     .noun = "producer ids",
     .atLimit = "it refuses new ones of the applications that hold the most",
     .leakFrom = 1000,
     .advice = "An id stays for producer.id.expiration.ms.",
     .next = "mq client list"},
};
static_assert(std::size(kResourceRows) == static_cast<size_t>(Resource::producerIds) + 1);

enum class Pressure : uint8_t { none, unusual, leaking, near, reached };

Pressure pressureOf(const ResourceUse& use) {
  const ResourceRow& row = rowOf(use.resource);
  if (use.limit && !row.atLimit.empty()) {
    if (use.used >= std::max<uint64_t>(*use.limit, 1)) return Pressure::reached;
    return use.fullInMs || 100 * use.share() >= row.warnsAtPercent ? Pressure::near : Pressure::none;
  }
  if (row.unusualFrom > 0 && use.used >= row.unusualFrom) return Pressure::unusual;
  if (row.leakFrom == 0 || use.holders.empty() || use.holders.front().amount < row.leakFrom) return Pressure::none;
  const bool hasDoubled = 2 * use.rise >= static_cast<double>(use.used);
  return hasDoubled || (use.growth && use.growth->observed >= kLeakObserved) ? Pressure::leaking : Pressure::none;
}

// The largest of many equal holders is not to blame.
bool hasCulprit(const ResourceUse& use) {
  const std::vector<Holder>& holders = use.holders;
  if (holders.empty()) return false;
  return use.isFirstHolderFastest || 5 * holders[0].amount >= use.used ||
         (holders.size() > 1 && 20 * holders[0].amount >= use.used && holders[0].amount > 2 * holders[1].amount);
}

std::string amountText(const ResourceUse& use, uint64_t amount) {
  return rowOf(use.resource).isBytes ? humanBytes(amount) : fmt::format("{}{}", amount, rowOf(use.resource).unit);
}

std::string useText(const ResourceUse& use) {
  return amountText(use, use.used) + (use.limit ? " of " + amountText(use, *use.limit) : "");
}

std::string placeText(const ResourceUse& use) { return use.path.empty() ? "" : " on " + use.path; }

std::string headlineOf(NodeId broker, const ResourceUse& use) {
  const ResourceRow& row = rowOf(use.resource);
  const std::string noun = std::string(row.noun) + placeText(use);
  switch (pressureOf(use)) {
    case Pressure::reached:
      return fmt::format("Broker {} has run out of {}, so {}{}", broker, noun, row.atLimit,
                         use.path.empty() ? "" : " there");
    case Pressure::near:
      return use.fullInMs ? fmt::format("Broker {} runs out of {} in about {}", broker, noun, spanText(*use.fullInMs))
                          : fmt::format("Broker {} uses {:.0f}% of its {}", broker, 100 * use.share(), noun);
    case Pressure::unusual: return fmt::format("Broker {} had {} {}", broker, use.used, row.noun);
    case Pressure::leaking:
    case Pressure::none: break;
  }
  return fmt::format("Broker {} keeps more and more {}", broker, row.noun);
}

Finding pressureFinding(NodeId broker, const ResourceUse& use) {
  const ResourceRow& row = rowOf(use.resource);
  const Pressure pressure = pressureOf(use);
  Finding finding{.cause = "resource-growing",
                  .severity = severityOf(use),
                  .summary = headlineOf(broker, use),
                  .evidence = {fmt::format("It uses {}.", useText(use))},
                  .next = std::string(row.next),
                  .subject = Subject::broker(broker),
                  .harmInMs = pressure == Pressure::reached ? 0 : use.fullInMs};
  if (pressure != Pressure::leaking) finding.cause = pressure == Pressure::reached ? row.reachedCause : row.nearCause;
  if (pressure == Pressure::unusual) {
    finding.cause = "resource-unusual";
    finding.evidence.clear();
    finding.involves = {Subject()};  // other brokers wait for this one
  }
  if (use.limit && !row.setting.empty()) finding.basis = {fmt::format("{}={}", row.setting, *use.limit)};
  if (use.resource == Resource::requestTime) finding.affects = {Subject::broker(broker).key()};
  if (pressure == Pressure::near) finding.evidence.back() += fmt::format(" At the limit, {}.", row.atLimit);
  if (use.growth) {
    finding.evidence.push_back(fmt::format("That grew by {} per minute in the last {}.",
                                           amountText(use, static_cast<uint64_t>(use.growth->perSecond * 60)),
                                           spanText(std::chrono::round<std::chrono::seconds>(use.growth->observed))));
  }
  if (hasCulprit(use)) {
    const Holder& first = use.holders.front();
    finding.summary +=
        fmt::format(": {} {}holds {}", first.label, use.isFirstHolderFastest ? "grows fastest, and " : "",
                    amountText(use, first.amount));
    finding.culprit = first.subject;
    if (first.subject) finding.next = first.subject->explainCommand();
  }
  finding.summary += '.';
  if (!use.next.empty()) finding.next = use.next;
  for (size_t i = hasCulprit(use) ? 1 : 0; i < use.holders.size(); ++i)
    finding.evidence.push_back(
        fmt::format("Of that, {} holds {}.", use.holders[i].label, amountText(use, use.holders[i].amount)));
  finding.evidence.insert(finding.evidence.end(), use.notes.begin(), use.notes.end());
  if (!row.advice.empty()) finding.evidence.emplace_back(row.advice);
  return finding;
}

void applyTrend(const Trend& trend, ResourceUse& use) {
  use.rise = trend.rise();
  const bool forecasts =
      use.limit && use.used < *use.limit && 100 * use.share() >= rowOf(use.resource).forecastsFromPercent;
  const std::vector<Growth> growths = trend.steadyGrowths();
  for (const Growth& growth : growths) {
    use.growth = growth;
    const double leftMs = forecasts ? 1000 * static_cast<double>(*use.limit - use.used) / growth.perSecond : 0;
    if (!forecasts || leftMs > static_cast<double>(growth.horizonMs(use.share()))) continue;
    use.fullInMs = static_cast<int64_t>(leftMs);
    return;
  }
}

}  // namespace

const ResourceRow& rowOf(Resource resource) { return kResourceRows[static_cast<size_t>(resource)]; }

void ResourceTrends::apply(Instant now, ResourceUse& use) {
  total.add(now, static_cast<double>(use.used));
  applyTrend(total, use);
  std::erase_if(byHolder,
                [&](const auto& row) { return std::ranges::count(use.holders, row.first, &Holder::label) == 0; });
  for (const Holder& holder : use.holders) byHolder[holder.label].add(now, static_cast<double>(holder.amount));
  if (!use.growth) return;
  const auto growing = std::ranges::find_if(use.holders, [&, all = *use.growth](const Holder& holder) {
    return 2 * byHolder[holder.label].steadyGrowth(all.window).value_or(Growth()).perSecond > all.perSecond;
  });
  if (growing == use.holders.end() || (growing == use.holders.begin() && hasCulprit(use))) return;
  std::rotate(use.holders.begin(), growing, growing + 1);
  use.isFirstHolderFastest = true;
}

Severity severityOf(const ResourceUse& use) {
  const Pressure pressure = pressureOf(use);
  if (pressure == Pressure::none) return Severity::info;
  const bool isSoon = use.growth && use.fullInMs && *use.fullInMs < kHarmSoonMs;
  return pressure == Pressure::reached || isSoon ? Severity::problem : Severity::warning;
}

std::vector<Finding> judgeResources(NodeId broker, const std::vector<ResourceUse>& table) {
  std::vector<Finding> findings;
  std::vector<std::string> others;
  for (const ResourceUse& use : table) {
    if (pressureOf(use) != Pressure::none) {
      findings.push_back(pressureFinding(broker, use));
    } else if (use.used > 0) {
      others.push_back(fmt::format("{}{}: {}", rowOf(use.resource).name, placeText(use), useText(use)));
      if (!use.holders.empty())
        others.back() += fmt::format("; {} holds {}", use.holders[0].label, amountText(use, use.holders[0].amount));
    }
  }
  findings.push_back({.cause = "resource-use",
                      .summary = fmt::format("Broker {} has room in these resources.", broker),
                      .evidence = std::move(others),
                      .next = fmt::format("mq broker describe {}", broker),
                      .subject = Subject::broker(broker)});
  return findings;
}

}  // namespace mq::monitor
