#include "api/broker_survey.h"

#include "admin/health.h"
#include "admin/metadata_version.h"
#include "admin/settings.h"
#include "api/cluster_access.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "controller/elections.h"

namespace mq::api {
namespace {

constexpr std::string_view kSurveyRoute = "brokers.survey";
constexpr Duration kConditionsWithin = 5s;  // longer than a broker waits for its own shards

// --- at the surveyed broker

Json supportedFeatures() {
  Json features = Json::object();
  features[admin::kMetadataVersion] = Json::array({admin::kMetadataLevelMin, admin::kMetadataLevel});
  for (const metadata::Feature& feature : metadata::kFeatures)
    features[feature.name] = Json::array({0, feature.levelMax});
  return features;
}

Co<Json> ownConditions(Call& call) {
  std::vector<metrics::Condition> conditions(1, admin::deniedConditions());
  if (isAllowedOnCluster(call, admin::Operation::describe)) {
    auto listed = co_await admin::listConditions(call.context, call.principal);
    if (listed) conditions = std::move(*listed);
  }
  Json rows = Json::array();
  for (metrics::Condition& condition : conditions) {
    Json& row = rows.emplace_back(Json::object());
    row["name"] = condition.name;
    row["is_problem"] = condition.isProblem;
    row["summary"] = condition.summary;
    row["items"] = std::move(condition.items);
  }
  co_return std::move(rows);
}

// Only the path, if the directory cannot be measured.
Co<Json> ownDisk(Call& call) {
  Json disk = Json::object();
  disk["path"] = call.context.logDirectory();
  const auto summary = co_await admin::summarizeDisk(call.context, call.principal).catch_([](kj::Exception&&) {
    return Result<admin::DiskSummary>(Error::kafkaStorageError);
  });
  if (!summary) co_return std::move(disk);
  disk["total"] = summary->space.total;
  disk["free"] = summary->space.available;
  disk["replicas"] = summary->replicas;
  disk["offline_replicas"] = summary->offlineReplicas;
  disk["log_bytes"] = summary->logBytes;
  co_return std::move(disk);
}

Json ownComparedSettings(Call& call) {
  Json settings = Json::object();
  const metadata::ConfigResource self{metadata::ResourceType::broker, fmt::to_string(call.context.node())};
  const auto entries = admin::describeConfigs(call.context, call.principal, self);
  if (!entries) return settings;
  for (const char* key : admin::kSettingsToCompare) {
    const auto entry = std::ranges::find(*entries, key, &config::Entry::name);
    if (entry != entries->end() && !entry->secret) settings[key] = entry->value;
  }
  return settings;
}

Reply answerSurvey(Call& call) {
  Json answer = Json::object();
  answer["version"] = call.service.options().version;
  answer["features"] = supportedFeatures();
  if (call.flag("settings") && isAllowedOnCluster(call, admin::Operation::describeConfigs))
    answer["settings"] = ownComparedSettings(call);
  if (call.flag("conditions")) {
    Json conditions = co_await ownConditions(call);
    answer["conditions"] = std::move(conditions);
  }
  if (call.flag("disk") && isAllowedOnCluster(call, admin::Operation::describe)) {
    Json disk = co_await ownDisk(call);
    answer["disk"] = std::move(disk);
  }
  co_return std::move(answer);
}

constexpr Route kBrokerSurveyRoutes[] = {{.name = kSurveyRoute, .handle = answerSurvey}};

// --- at the asking broker

void takeDisk(const Json& disk, SurveyedBroker& broker) {
  auto& directory = broker.facts.directories.emplace_back();
  directory.path = disk.at("path").get<std::string>();
  if (!disk.contains("total")) {
    directory.error = Error::kafkaStorageError;
    return;
  }
  const auto number = [&](const char* name) { return disk.at(name).get<uint64_t>(); };
  broker.disk = {.space = {.total = number("total"), .available = number("free")},
                 .replicas = number("replicas"),
                 .offlineReplicas = number("offline_replicas"),
                 .logBytes = number("log_bytes")};
  directory.totalBytes = static_cast<int64_t>(broker.disk->space.total);
  directory.usableBytes = static_cast<int64_t>(broker.disk->space.available);
}

void takeSurvey(const Json& answer, SurveyedBroker& broker) {
  admin::NodeFacts& facts = broker.facts;
  broker.hasAnswered = true;
  facts.version = answer.at("version").get<std::string>();
  for (const auto& [name, range] : answer.at("features").get_ref<const Json::object_t&>())
    facts.features[name] = {range.at(0).get<int16_t>(), range.at(1).get<int16_t>()};
  if (answer.contains("settings")) answer.at("settings").get_to(facts.settings);
  if (answer.contains("disk")) takeDisk(answer.at("disk"), broker);
  if (!answer.contains("conditions")) return;
  for (const Json& row : answer.at("conditions")) {
    facts.conditions.push_back({row.at("name").get<std::string>(), row.at("is_problem").get<bool>(),
                                row.at("summary").get<std::string>(), row.at("items").get<std::vector<std::string>>()});
  }
}

admin::NodeFacts registeredFacts(Call& call, const metadata::Broker& broker) {
  const metadata::Image& image = call.context.image();
  admin::NodeFacts facts{.id = broker.id.value(), .isFenced = broker.fenced, .finalized = image.features()};
  // The peer address is the one that the survey uses.
  facts.address = isAllowedOnCluster(call, admin::Operation::describe) ? broker.peer.toString() : "its peer port";
  facts.isDrained =
      controller::isDrained(image, broker.id) && isAllowedOnCluster(call, admin::Operation::describeConfigs);
  if (broker.fenced && broker.id != call.context.node())
    facts.unreachable = broker.whyFenced.empty() ? "it has not sent a heartbeat yet" : broker.whyFenced;
  return facts;
}

}  // namespace

Co<SurveyedBroker> surveyBroker(Call& call, NodeId id, SurveyParts parts) {
  SurveyedBroker broker{.facts = registeredFacts(call, *call.context.image().broker(id))};
  if (broker.facts.unreachable) co_return std::move(broker);
  Json arguments = Json::object();
  arguments["conditions"] = parts.conditions;
  arguments["disk"] = parts.disk;
  arguments["settings"] = parts.settings;
  const Duration limit = parts.conditions ? kConditionsWithin : kBrokerTimeout;
  const Result<Json> answer = co_await call.askBroker(id, kSurveyRoute, std::move(arguments), limit);
  if (answer)
    takeSurvey(*answer, broker);
  else if (answer.errorCode() == Error::unsupportedVersion)  // it runs, and the cluster is being upgraded
    broker.facts.version = "a version without the JSON API";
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
