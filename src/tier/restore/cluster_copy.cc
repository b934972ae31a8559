#include "tier/restore/cluster_copy.h"

#include <algorithm>

#include "base/check.h"
#include "config/group_settings.h"
#include "config/security_names.h"
#include "config/subscription_settings.h"
#include "elections/safety_settings.h"
#include "tier/formats.h"
#include "wire/codec.h"

namespace mq::tier {
namespace {

constexpr std::string_view kMetadataCopyMagic = "MQTC";
constexpr std::string_view kOffsetsCopyMagic = "MQTO";

void copySecurity(const config::BrokerSettings& settings, MetadataCopy& copy) {
  const config::SecuritySettings& security = settings.security;
  copy.hasAuthorizer = security.hasAuthorizer();
  copy.allowsEveryoneWithoutAcl = security.allowEveryoneIfNoAcl;
  copy.anonymousIsSuperUser = std::ranges::count(security.superUsers.items, "User:ANONYMOUS") > 0;
  copy.requiresLogin = std::ranges::all_of(settings.listeners, [&](const config::Endpoint& endpoint) {
    const config::ListenerSecurity listener = security.listener(endpoint.listenerName());
    return listener.usesSasl() || (listener.usesTls() && listener.tls.clientAuth == config::ClientAuth::required);
  });
}

// A setting that this build does not know counts as secret.
bool mayCopySetting(metadata::ResourceType type, std::string_view name) {
  if (type == metadata::ResourceType::limit) return true;
  const config::Setting* row = nullptr;
  if (type == metadata::ResourceType::topic) row = config::find(config::topicTable(), name);
  if (type == metadata::ResourceType::group) row = config::find(config::groupTable(), name);
  if (type == metadata::ResourceType::clientMetrics) row = config::find(config::subscriptionTable(), name);
  if (type == metadata::ResourceType::broker) {
    const auto prefixed = config::splitPrefix(name);
    row = prefixed ? prefixed->row : config::find(config::brokerTable(), name);
  }
  return row != nullptr && !row->secret;
}

std::vector<MetadataCopy::CopiedSetting> copySettings(metadata::ResourceType type, const metadata::Configs& configs,
                                                      MetadataCopy& copy) {
  std::vector<MetadataCopy::CopiedSetting> settings;
  for (const auto& [name, value] : configs) {
    if (mayCopySetting(type, name)) {
      settings.push_back({.name = name, .value = value});
    } else if (std::ranges::count(copy.omittedSettings, name) == 0) {
      copy.omittedSettings.push_back(name);
    }
  }
  return settings;
}

void copyTopics(const metadata::Image& image, MetadataCopy& copy) {
  for (const auto& [name, topic] : image.topics()) {
    if (name == "__consumer_offsets" || name == "__transaction_state" || topic->partitions.empty()) continue;
    MetadataCopy::CopiedTopic copied{
        .name = name,
        .topicId = topic->id,
        .replicationFactor = static_cast<int16_t>(topic->partitions[0]->replicationFactor()),
        .settings = copySettings(metadata::ResourceType::topic, *image.topicConfigs(name), copy)};
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::TierHead& head = *image.tierHead({topic->id, index});
      const metadata::HiddenRef hidden = image.hidden({topic->id, index});
      const bool hidesTiered = hidden && config::resolveTopic({}, *image.topicConfigs(name)).remoteStorage;
      copied.partitions.push_back({.leaderEpoch = topic->partition(index)->leaderEpoch.value(),
                                   .sequence = head.sequence,
                                   .start = (hidesTiered ? std::max(head.start, hidden->start) : head.start).value(),
                                   .end = head.end.value()});
    }
    copy.topics.push_back(std::move(copied));
  }
  copy.deletedTopics = image.deletedTopics();
  for (const auto& [id, name] : image.tierPurges()) copy.deletedTopics.push_back(id);
  for (const auto& [id, kept] : image.keptTopics()) copy.deletedTopics.push_back(id);
}

void copyAccessRules(const metadata::SecurityState& state, MetadataCopy& copy) {
  for (const auto& [acl, unused] : *state.acls) {
    copy.acls.push_back({.resourceType = std::to_underlying(acl.resource),
                         .patternType = std::to_underlying(acl.pattern),
                         .resourceName = acl.name,
                         .principal = acl.principal,
                         .host = acl.host,
                         .operation = std::to_underlying(acl.operation),
                         .permissionType = std::to_underlying(acl.permission)});
  }
  for (const auto& [entity, values] : *state.quotas) {
    MetadataCopy::CopiedQuota quota;
    for (const auto& [type, name] : entity) quota.entity.push_back({.entityType = type, .entityName = name});
    for (const auto& [key, value] : values) {
      quota.key = key;
      quota.value = value;
      copy.quotas.push_back(quota);
    }
  }
  copy.userCount = static_cast<int32_t>(state.users->size());
}

template <class Copy>
Buffer encodeCopyAs(std::string_view magic, const Copy& copy) {
  Buffer body;
  const Result<void> encoded = wire::encode(copy, 0, body);
  MQ_CHECK(encoded, encoded.failure().message);
  return sealEnvelope(magic, body);
}

template <class Copy>
Result<Copy> decodeCopyAs(std::string_view magic, Bytes object) {
  const Result<Bytes> body = openEnvelope(magic, object);
  if (!body) return body.failure();
  ByteReader reader(*body);
  Result<Copy> copy = wire::decode<Copy>(reader, 0);
  if (!copy) return Failure(Error::corruptMessage, copy.failure().message);
  return copy;
}

}  // namespace

config::Overrides topicDefaultsOf(const metadata::Image& image, const config::BrokerSettings& settings) {
  config::TopicSettings enforced = elections::enforcedTopicDefaults(settings.topicDefaults, image);
  if (!settings.cleanerEnable) enforced.minCompactionLagMs = enforced.maxCompactionLagMs;
  config::Overrides defaults;
  for (const config::Section& section : config::topicTable()) {
    for (const config::Setting& row : section.rows)
      if (!row.broker.empty() && !row.unused) defaults[std::string(row.name)] = row.field->print(&enforced);
  }
  return defaults;
}

MetadataCopy copyOfMetadata(const metadata::Image& image, const config::BrokerSettings& settings) {
  MetadataCopy copy;
  copy.nextProducerId = image.nextProducerId();
  copySecurity(settings, copy);
  copyTopics(image, copy);
  for (const auto& [name, value] : topicDefaultsOf(image, settings)) copy.topicDefaults.push_back({name, value});
  for (const auto& [resource, configs] : image.allConfigs()) {
    if (resource.type != metadata::ResourceType::broker && resource.type != metadata::ResourceType::group &&
        resource.type != metadata::ResourceType::clientMetrics && resource.type != metadata::ResourceType::limit)
      continue;
    copy.resources.push_back({.resourceType = std::to_underlying(resource.type),
                              .name = resource.name,
                              .settings = copySettings(resource.type, *configs, copy)});
  }
  copyAccessRules(image.security(), copy);
  return copy;
}

Result<void> checkAsSecureAs(const MetadataCopy& copy, const config::BrokerSettings& settings) {
  MetadataCopy here;
  copySecurity(settings, here);
  const auto refuse = [](std::string_view before, std::string_view remedy) {
    return failure(Error::policyViolation,
                   "the cluster in the store {}, and this one would expose its records. Restart every broker {}, then "
                   "restore again; see: mq help security",
                   before, remedy);
  };
  if (copy.hasAuthorizer && !here.hasAuthorizer) return refuse("enforced ACLs", "with authorizer.class.name set");
  if (copy.hasAuthorizer && !copy.allowsEveryoneWithoutAcl && here.allowsEveryoneWithoutAcl) {
    return refuse("denied access without an ACL", "with allow.everyone.if.no.acl.found=false");
  }
  if (copy.requiresLogin && !here.requiresLogin) {
    return refuse("required a login", "with SASL or ssl.client.auth=required on each listener");
  }
  if (copy.hasAuthorizer && !copy.anonymousIsSuperUser && here.anonymousIsSuperUser && !here.requiresLogin) {
    return refuse("applied ACLs to anonymous clients", "without User:ANONYMOUS in super.users");
  }
  return {};
}

Buffer encodeCopy(const MetadataCopy& copy) { return encodeCopyAs(kMetadataCopyMagic, copy); }
Buffer encodeCopy(const OffsetsCopy& copy) { return encodeCopyAs(kOffsetsCopyMagic, copy); }
Result<MetadataCopy> decodeMetadataCopy(Bytes object) { return decodeCopyAs<MetadataCopy>(kMetadataCopyMagic, object); }
Result<OffsetsCopy> decodeOffsetsCopy(Bytes object) { return decodeCopyAs<OffsetsCopy>(kOffsetsCopyMagic, object); }

std::vector<std::string> copiesByAge(const std::vector<plugin::ObjectInfo>& listing) {
  // The epoch goes first, because an unclean election or a quorum recovery may shorten a log.
  std::vector<std::tuple<LeaderEpoch, int64_t, WallMs, std::string>> copies;
  for (const plugin::ObjectInfo& object : listing) {
    const std::optional<ParsedKey> key = parseKey(object.key);
    if (!key || (key->kind != KeyKind::clusterCopy && key->kind != KeyKind::offsetsCopy)) continue;
    copies.emplace_back(key->attempt.epoch, key->attempt.sequence, object.modified, object.key);
  }
  std::ranges::sort(copies, std::greater());
  std::vector<std::string> keys;
  keys.reserve(copies.size());
  for (auto& copy : copies) keys.push_back(std::move(std::get<std::string>(copy)));
  return keys;
}

}  // namespace mq::tier
