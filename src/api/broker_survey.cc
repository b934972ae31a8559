#include "api/broker_survey.h"

#include "admin/metadata_version.h"
#include "admin/plans/disk_moves.h"
#include "admin/settings.h"
#include "api/cluster_access.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "balance/placement.h"
#include "config/http_api.h"
#include "config/names.h"
#include "elections/elections.h"
#include "elections/outage.h"
#include "runtime/socket.h"

namespace mq::api {

using metrics::Condition;

struct SurveyedDisk {
  std::string path;
  std::optional<uint64_t> total, free, replicas, offlineReplicas, logBytes;  // none if it cannot be measured
};
struct Survey {
  std::string version;
  std::map<std::string, std::pair<int16_t, int16_t>> features;
  std::optional<std::map<std::string, std::string>> settings;
  std::optional<std::vector<Condition>> conditions;
  std::optional<SurveyedDisk> disk;                // of several, their sum
  std::optional<std::vector<SurveyedDisk>> disks;  // if there are several
};
template <>
inline constexpr auto kMembers<SurveyedDisk> = std::array{member<&SurveyedDisk::path>("path"),
                                                          member<&SurveyedDisk::total>("total"),
                                                          member<&SurveyedDisk::free>("free"),
                                                          member<&SurveyedDisk::replicas>("replicas"),
                                                          member<&SurveyedDisk::offlineReplicas>("offline_replicas"),
                                                          member<&SurveyedDisk::logBytes>("log_bytes")};
template <>
inline constexpr auto kMembers<Survey> =
    std::array{member<&Survey::version>("version"),   member<&Survey::features>("features"),
               member<&Survey::settings>("settings"), member<&Survey::conditions>("conditions"),
               member<&Survey::disk>("disk"),         member<&Survey::disks>("disks")};

namespace {

constexpr std::string_view kSurveyRoute = "brokers.survey";
constexpr Duration kConditionsWithin = 5s;  // longer than a broker waits for its own shards
constexpr Duration kConnectWithin = 300ms;

// --- at the surveyed broker

// Only a refusal counts. A firewall or a name that works only outside says nothing about clients.
Co<void> tryOwnAddress(Call& call, config::Endpoint bound, std::vector<Condition>& into) {
  const metadata::Broker* self = call.context.image().broker(call.context.node());
  const metadata::Listener* listener = self != nullptr ? self->listener(bound.listenerName()) : nullptr;
  if (listener == nullptr || listener->host.empty() || self->fenced) co_return;
  const Address advertised{listener->host, listener->port};
  const bool isLoopback = config::isLoopback(advertised.host);
  const bool isSameHost =
      advertised.host == bound.address.host || (isLoopback && config::isLoopback(bound.address.host));
  if (advertised.port == bound.address.port && (isSameHost || config::isWildcard(bound.address.host))) co_return;
  // A container often has an extra listener for the loopback address of its host.
  if (!isSameHost && (!call.flag("addresses") || (isLoopback && self->listeners.size() > 1))) co_return;
  Shard& shard = call.context.shard();
  auto connected = shard.within(kConnectWithin, shard.network().connect(advertised).ignoreResult());
  const bool isClosed =
      co_await connected.then([] { return false; }, [](kj::Exception&& why) { return isRefused(why); });
  if (!isClosed) co_return;
  into.push_back(
      admin::conditionText(isSameHost ? admin::ConditionId::addressClosed : admin::ConditionId::addressUnconfirmed));
  into.back().items = {fmt::format("broker {} advertises {}, and listens on {}", call.context.node(),
                                   advertised.toString(), bound.address.toString())};
}

Co<std::vector<Condition>> ownConditions(Call& call) {
  if (!isAllowedOnCluster(call, admin::Operation::describe))
    co_return std::vector<Condition>(1, admin::conditionText(admin::ConditionId::denied));
  std::vector<Condition> conditions = co_await call.context.conditions();
  const std::vector<config::Endpoint> listeners = call.context.settings().listeners;
  for (const config::Endpoint& bound : listeners) co_await tryOwnAddress(call, bound, conditions);
  co_return conditions;
}

Co<SurveyedDisk> ownDisk(Call& call) {
  const std::string path(call.context.logDirectory());
  const auto summary = co_await admin::summarizeDisk(call.context, call.principal).catch_([](kj::Exception&&) {
    return Result<admin::DiskSummary>(Error::kafkaStorageError);
  });
  if (!summary) co_return SurveyedDisk{path};
  co_return SurveyedDisk{path,
                         summary->space.total,
                         summary->space.available,
                         summary->replicas,
                         summary->offlineReplicas,
                         summary->logBytes};
}

// Replaces the home's space in `sum` by that of the disks.
std::vector<SurveyedDisk> surveySeveralDisks(const std::vector<storage::DiskStatus>& disks, SurveyedDisk& sum) {
  DiskSpace space;
  for (const auto& group : admin::byFileSystem(disks)) {
    space.total += group.front().usage.totalBytes;
    space.available += group.front().usage.availableBytes;
  }
  sum.total = space.total;
  sum.free = space.available;
  std::vector<SurveyedDisk> rows;
  for (const storage::DiskStatus& disk : disks) {
    if (disk.state == storage::DiskState::forgotten) continue;
    rows.push_back({disk.path});
    if (disk.state != storage::DiskState::online) continue;
    rows.back().total = disk.usage.totalBytes;
    rows.back().free = disk.usage.availableBytes;
  }
  return rows;
}

std::map<std::string, std::string> ownComparedSettings(Call& call) {
  std::map<std::string, std::string> settings;
  const metadata::ConfigResource self{metadata::ResourceType::broker, fmt::to_string(call.context.node())};
  const auto entries = admin::describeConfigs(call.context, call.principal, self);
  if (!entries) return settings;
  for (const std::string& key : admin::settingsToCompare()) {
    const auto entry = std::ranges::find(*entries, key, &config::Entry::name);
    if (entry != entries->end() && !entry->secret) settings[key] = entry->value;
  }
  return settings;
}

Reply answerSurvey(Call& call) {
  Survey answer{.version = call.service.options().version};
  for (const admin::FixedFeature& fixed : admin::kFixedFeatures)
    answer.features[fixed.name] = {fixed.levelMin, fixed.level};
  for (const metadata::Feature& feature : metadata::kFeatures)
    answer.features[std::string(feature.name)] = {feature.levelMin, feature.levelMax};
  if (call.flag("settings") && isAllowedOnCluster(call, admin::Operation::describeConfigs))
    answer.settings = ownComparedSettings(call);
  if (call.flag("conditions")) answer.conditions = co_await ownConditions(call);
  if (call.flag("disk") && isAllowedOnCluster(call, admin::Operation::describe)) answer.disk = co_await ownDisk(call);
  if (answer.disk && call.context.disks().isSeveral())
    answer.disks = surveySeveralDisks(call.context.disks().status(), *answer.disk);
  co_return encoded(answer);
}

constexpr Route kBrokerSurveyRoutes[] = {{.name = kSurveyRoute, .handle = answerSurvey}};

// --- at the asking broker

void takeDisks(const SurveyedDisk& sum, const std::vector<SurveyedDisk>& disks, SurveyedBroker& broker) {
  for (const SurveyedDisk& disk : disks) {
    auto& directory = broker.facts.directories.emplace_back();
    directory.path = disk.path;
    if (!disk.total || !disk.free) {
      directory.error = Error::kafkaStorageError;
      continue;
    }
    directory.totalBytes = static_cast<int64_t>(*disk.total);
    directory.usableBytes = static_cast<int64_t>(*disk.free);
  }
  if (!sum.total || !sum.free) return;
  broker.disk = {{.total = *sum.total, .available = *sum.free},
                 sum.replicas.value_or(0),
                 sum.offlineReplicas.value_or(0),
                 sum.logBytes.value_or(0)};
}

void takeSurvey(Survey answer, SurveyedBroker& broker) {
  admin::NodeFacts& facts = broker.facts;
  broker.hasAnswered = true;
  facts.version = answer.version;
  for (const auto& [name, range] : answer.features) facts.features[name] = {range.first, range.second};
  if (answer.settings) facts.settings = *answer.settings;
  if (answer.disk) takeDisks(*answer.disk, answer.disks.value_or(std::vector(1, *answer.disk)), broker);
  if (answer.conditions) facts.conditions = std::move(*answer.conditions);
}

admin::NodeFacts registeredFacts(Call& call, const metadata::Broker& broker) {
  const metadata::Image& image = call.context.image();
  admin::NodeFacts facts{.id = broker.id.value(), .isFenced = broker.fenced, .finalized = image.features()};
  // The peer address is the one that the survey uses.
  facts.address = isAllowedOnCluster(call, admin::Operation::describe) ? broker.peer.toString() : "its peer port";
  const bool seesSettings = isAllowedOnCluster(call, admin::Operation::describeConfigs);
  facts.isDrained = seesSettings && elections::isDrained(image, broker.id);
  facts.isCordoned = seesSettings && balance::isCordoned(image, broker);
  facts.rack = broker.rack;
  facts.isShutDown = broker.stopping;
  facts.isSilent = elections::outageOf(broker) == elections::Outage::silent;
  if (broker.fenced && broker.id != call.context.node())
    facts.unreachable = broker.whyFenced.empty() ? "it has not sent a heartbeat yet" : broker.whyFenced;
  return facts;
}

}  // namespace

Co<SurveyedBroker> surveyBroker(Call& call, NodeId id, SurveyParts parts) {
  SurveyedBroker broker{.facts = registeredFacts(call, *call.context.image().broker(id))};
  if (broker.facts.unreachable) co_return std::move(broker);
  Json arguments = {{"conditions", parts.conditions},
                    {"disk", parts.disk},
                    {"settings", parts.settings},
                    {"addresses", parts.addresses}};
  const Duration limit = parts.conditions ? kConditionsWithin : kBrokerTimeout;
  auto answer = decoded<Survey>(co_await call.askBroker(id, kSurveyRoute, std::move(arguments), limit));
  if (answer)
    takeSurvey(std::move(*answer), broker);
  else
    broker.facts.unreachable =
        isAllowedOnCluster(call, admin::Operation::describe) ? answer.failure().message : "no answer";
  co_return std::move(broker);
}

Co<std::vector<SurveyedBroker>> surveyBrokers(Call& call, SurveyParts parts) {
  std::vector<kj::Promise<SurveyedBroker>> pending;
  for (const auto& registered : call.context.image().brokers())
    pending.push_back(surveyBroker(call, registered.first, parts));
  std::vector<SurveyedBroker> brokers;
  brokers.reserve(pending.size());
  for (auto& survey : pending) brokers.push_back(co_await survey);
  co_return std::move(brokers);
}

Json silentBrokers(std::span<const SurveyedBroker> brokers) {
  Json ids = Json::array();
  for (const SurveyedBroker& broker : brokers)
    if (!broker.hasAnswered) ids.push_back(broker.facts.id);
  return ids;
}

std::span<const Route> brokerSurveyRoutes() { return kBrokerSurveyRoutes; }

}  // namespace mq::api
