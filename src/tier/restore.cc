#include "tier/restore.h"

#include <fmt/ranges.h>

#include "base/saturating.h"
#include "tier/in_parallel.h"
#include "tier/restore_partition.h"

namespace mq::tier {
namespace {

// The source cluster may have held elections and handed out producer ids after its last write to the store.
constexpr int32_t kRestoreEpochMargin = 100;
constexpr int64_t kRestoreProducerIdMargin = 1'000'000;
constexpr size_t kSecurityChangesPerEntry = 1000;

// These name brokers of the source cluster, or an operation that was under way.
bool isLeftOutOfRestore(std::string_view setting) {
  return setting == "remote.log.recall" || setting == "broker.drained" || setting.ends_with(".throttled.replicas");
}

metadata::Acl aclOfCopy(const MetadataCopy::CopiedAcl& acl) {
  return {.resource = static_cast<metadata::AclResource>(acl.resourceType),
          .pattern = static_cast<metadata::AclPattern>(acl.patternType),
          .name = acl.resourceName,
          .principal = acl.principal,
          .host = acl.host,
          .operation = static_cast<metadata::AclOperation>(acl.operation),
          .permission = static_cast<metadata::AclPermission>(acl.permissionType)};
}

// The source's metadata, if this cluster may have its records. Without any copy, nothing is known of the source.
Co<Result<SourceMetadata>> admitSource(RestoreContext& context, Uuid cluster) {
  Result<SourceMetadata> source = co_await context.source.metadataOf(cluster);
  if (!source) co_return source;
  if (source->copy) {
    if (Result<void> secure = checkAsSecureAs(*source->copy, context.settings); !secure) co_return secure.failure();
  } else if (source->defect && !context.settings.security.hasAuthorizer()) {
    co_return failure(Error::policyViolation,
                      "cannot tell whether cluster {} enforced ACLs, so only a cluster with authorizer.class.name may "
                      "restore from it: {}",
                      cluster, source->defect->message);
  }
  co_return source;
}

// Denials go first, so that an interrupted restore allows nothing that the source refused.
Co<Result<void>> createRestoredAcls(RestoreContext& context, std::vector<metadata::Acl> acls) {
  std::ranges::sort(acls,
                    [](const auto& a, const auto& b) { return std::tie(a.permission, a) < std::tie(b.permission, b); });
  for (size_t first = 0; first < acls.size(); first += kSecurityChangesPerEntry) {
    const auto some = std::span(acls).subspan(first, std::min(kSecurityChangesPerEntry, acls.size() - first));
    controller::AlterSecurityRequest request;
    request.createAcls.assign(some.begin(), some.end());
    const auto created = co_await context.controller.alterSecurity(std::move(request));
    if (!created) co_return failure(created.errorCode(), "cannot restore the ACLs: {}", created.failure().message);
  }
  co_return Result<void>();
}

Co<Result<void>> restoreQuotas(RestoreContext& context, const MetadataCopy& copy) {
  controller::AlterSecurityRequest request;
  for (const MetadataCopy::CopiedQuota& quota : copy.quotas) {
    metadata::QuotaEntity entity;
    for (const auto& part : quota.entity) entity[part.entityType] = part.entityName;
    request.quotas.push_back({std::move(entity), quota.key, quota.value});
    if (request.quotas.size() < kSecurityChangesPerEntry && &quota != &copy.quotas.back()) continue;
    const auto set = co_await context.controller.alterSecurity(std::exchange(request, {}));
    if (!set) co_return failure(set.errorCode(), "cannot restore the quotas: {}", set.failure().message);
  }
  co_return Result<void>();
}

// Settings that this cluster refuses become notes, so that they do not keep the records from coming back.
Co<void> restoreDynamicSettings(RestoreContext& context, const MetadataCopy& copy, bool validateOnly,
                                std::vector<std::string>& notes) {
  controller::AlterConfigsRequest request{.validateOnly = validateOnly};
  for (const MetadataCopy::CopiedResource& resource : copy.resources) {
    controller::AlterConfigsRequest::Resource changed{
        .resource = {static_cast<metadata::ResourceType>(resource.resourceType), resource.name}};
    for (const MetadataCopy::CopiedSetting& setting : resource.settings) {
      if (!isLeftOutOfRestore(setting.name)) changed.changes.push_back({.name = setting.name, .value = setting.value});
    }
    if (!changed.changes.empty()) request.resources.push_back(std::move(changed));
  }
  if (request.resources.empty()) co_return;
  const controller::AlterConfigsResponse response = co_await context.controller.alterConfigs(std::move(request));
  for (const auto& [resource, result] : response.resources) {
    if (result) continue;
    const std::string owner = resource.type == metadata::ResourceType::group ? "group " + resource.name
                              : resource.name.empty()                        ? "all brokers"
                                                                             : "broker " + resource.name;
    notes.push_back(fmt::format("the settings of {} are not restored: {}", owner, result.failure().message));
  }
}

class TopicRestore {
 public:
  TopicRestore(RestoreContext& context, const wire::TierRequest& request)
      : context_(context),
        request_(request),
        image_(context.feed.image()),
        listings_(context.store, durationOfMs(request.timeoutMs)) {}

  Co<Result<wire::TierResponse>> run() {
    using Step = Co<Result<void>> (TopicRestore::*)();
    static constexpr std::array<Step, 4> kSteps = {&TopicRestore::readDefinition, &TopicRestore::planPartitions,
                                                   &TopicRestore::checkTarget, &TopicRestore::create};
    for (const Step step : kSteps) {
      const Result<void> done = co_await (this->*step)();
      if (!done) co_return done.failure();
    }
    co_return response_;
  }

 private:
  Folder sourceFolder(size_t partition) const {
    return {request_.sourceCluster, request_.sourceTopic, static_cast<int32_t>(partition)};
  }

  Co<Result<void>> readDefinition() {
    const TopicId& id = request_.sourceTopic;
    if (request_.sourceCluster == image_->clusterId() && (image_->topic(id) || image_->wasDeleted(id))) {
      co_return failure(Error::invalidRequest, "topic id {} belongs to this cluster, which may delete its objects", id);
    }
    const Result<SourceMetadata> source = co_await admitSource(context_, request_.sourceCluster);
    if (!source) co_return source.failure();
    copy_ = source->copy ? source->copy : std::make_shared<const MetadataCopy>();
    const auto listing = co_await listings_.of(request_.sourceCluster, id);
    if (!listing) co_return listing.failure();
    if ((*listing)->contains(deletedKey(request_.sourceCluster, id))) {
      co_return failure(Error::unknownTopicOrPartition, "the topic was deleted in cluster {}", request_.sourceCluster);
    }
    std::vector<std::string> manifests;
    for (const auto& object : **listing) {
      const std::optional<ParsedKey> key = parseKey(object.first);
      if (key && key->kind == KeyKind::manifest) manifests.push_back(object.first);
    }
    // Partitions may have been added after the copy was written. The last of those has the topic's final size.
    std::ranges::sort(manifests, std::greater(), [](const std::string& key) {
      const ParsedKey parsed = parseKey(key).value_or(ParsedKey());
      return std::pair(parsed.folder.partition, parsed.attempt);
    });
    const Result<ManifestRef> manifest = co_await context_.source.firstReadable(std::move(manifests));
    if (!manifest) co_return manifest.failure();
    co_return define(manifest->get());
  }

  Result<void> define(const Manifest* manifest) {
    const auto copied = std::ranges::find(copy_->topics, request_.sourceTopic, &MetadataCopy::CopiedTopic::topicId);
    if (copied != copy_->topics.end()) {
      source_ = *copied;
    } else if (manifest != nullptr) {
      source_ = {.name = manifest->topicName, .replicationFactor = -1, .settings = {{"retention.ms", "-1"}}};
      if (manifest->compactedEnd > Offset(0)) source_.settings.push_back({"cleanup.policy", "compact"});
      response_.notes.emplace_back("the store has no copy of the topic's settings; it gets retention.ms=-1");
    } else {
      return failure(Error::unknownTopicOrPartition, "{} has no topic with id {} of cluster {}", context_.store.url(),
                     request_.sourceTopic, request_.sourceCluster);
    }
    if (manifest != nullptr) {
      const int64_t count = std::max<int64_t>(manifest->partitionCount, int64_t{manifest->folder.partition} + 1);
      constexpr int64_t kPartitionsMax = 1'000'000;
      if (count > kPartitionsMax) return context_.store.damaged(manifest->key(), "it claims too many partitions");
      source_.partitions.resize(std::max(source_.partitions.size(), static_cast<size_t>(count)));
    }
    return {};
  }

  Co<Result<void>> planPartitions() {
    plans_.resize(source_.partitions.size());
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    auto planOne = [&](size_t i) -> Co<Result<void>> {
      const PartitionSource source{sourceFolder(i), source_.partitions[i], request_.skipMissing};
      Result<PartitionPlan> plan = co_await planPartition(context_.store, listings_, source);
      if (!plan) co_return failure(plan.errorCode(), "partition {}: {}", i, plan.failure().message);
      plans_[i] = std::move(*plan);
      co_return Result<void>();
    };
    // After an adoption the source's manifests are gone, so this cluster's topics are checked first.
    const metadata::TopicRef existing = image_->topic(request_.topic);
    if (existing) co_return co_await describeExisting(existing);
    Result<void> planned = co_await checkNotShared();
    if (planned) planned = co_await inParallel(plans_.size(), planOne);
    if (!planned) co_return planned;
    for (size_t i = 0; i < plans_.size(); ++i) {
      addPartition(static_cast<int32_t>(i), headOf(plans_[i]));
      for (const std::string& note : plans_[i].notes)
        response_.notes.push_back(fmt::format("partition {}: {}", i, note));
    }
    co_return Result<void>();
  }

  void addPartition(int32_t index, const metadata::TierHead& head) {
    response_.partitions.push_back({.topic = request_.topic,
                                    .partition = index,
                                    .start = head.start.value(),
                                    .tieredEnd = head.end.value(),
                                    .tieredBytes = head.bytes,
                                    .maxTimestamp = head.maxTimestamp.value()});
  }

  bool isFromSource(const Folder& folder) const {
    return folder.cluster == request_.sourceCluster && folder.topic == request_.sourceTopic;
  }

  // A topic that an earlier request has restored is no conflict. Reports the part of it that came from the source.
  Co<Result<void>> describeExisting(metadata::TopicRef topic) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::TierHeadRef present = image_->tierHead({topic->id, index});
      if (present->manifest.empty()) continue;
      const Result<ManifestRef> manifest = co_await loadManifest(context_.store, present->manifest);
      if (!manifest) co_return manifest.failure();
      metadata::TierHead restored{.start = present->start};
      for (const ObjectEntry& object : (*manifest)->objects) {
        if (!isFromSource(object.folder)) continue;
        restored.end = object.offsets.end;
        restored.bytes += static_cast<int64_t>(object.bytes);
        restored.maxTimestamp = std::max(restored.maxTimestamp, object.maxTimestamp);
      }
      if (!restored.isEmpty()) addPartition(index, restored);
    }
    const bool hadRecords =
        std::ranges::any_of(source_.partitions, [](const auto& part) { return part.start < part.end; });
    if (response_.partitions.empty() && (hadRecords || topic->partitions.size() != source_.partitions.size())) {
      co_return failure(Error::topicAlreadyExists,
                        "this cluster has another topic of that name; delete it, or restore this one with --as NAME");
    }
    response_.existed = true;
    response_.notes.clear();
    co_return Result<void>();
  }

  // Two topics may share objects only if neither deletes them.
  Co<Result<void>> checkNotShared() {
    std::map<TopicId, std::string> manifests;  // one for each topic that was restored, which begins at a high epoch
    for (const auto& [id, head] : image_->tierHeads()) {
      const metadata::Partition* partition = image_->partition(id);
      if (partition == nullptr || partition->leaderEpoch < LeaderEpoch(kRestoreEpochMargin)) continue;
      if (!head->isEmpty()) manifests.emplace(id.topic, head->manifest);
    }
    std::erase_if(manifests, [&](const auto& item) {
      const std::string& name = image_->topic(item.first)->name;
      return name != source_.name && std::ranges::count(copy_->topics, name, &MetadataCopy::CopiedTopic::name) > 0;
    });
    for (const auto& other : manifests) {
      const Result<ManifestRef> manifest = co_await loadManifest(context_.store, other.second);
      if (!manifest) co_return manifest.failure();
      const bool hasAdopted = std::ranges::any_of((*manifest)->adopted, [&](auto& f) { return isFromSource(f); });
      const bool uses = std::ranges::any_of((*manifest)->objects, [&](auto& o) { return isFromSource(o.folder); });
      if (hasAdopted || (uses && request_.adopt)) {
        co_return failure(Error::topicAlreadyExists,
                          "topic {} was restored from the same objects, and --adopt lets one topic delete them",
                          image_->topic(other.first)->name);
      }
    }
    co_return Result<void>();
  }

  Co<Result<void>> checkTarget() {
    if (response_.existed) co_return Result<void>();
    topic_ = {.name = request_.topic,
              .partitions = static_cast<int32_t>(plans_.size()),
              .replicationFactor = source_.replicationFactor};
    const auto brokers = std::ranges::count_if(image_->brokers(), [](auto& b) { return b.second->mayHold(); });
    if (brokers > 0 && brokers < source_.replicationFactor) {
      topic_.replicationFactor = static_cast<int16_t>(brokers);
      response_.notes.push_back(fmt::format("the replication factor is {} instead of {}, for lack of brokers", brokers,
                                            source_.replicationFactor));
    }
    metadata::Configs settings;
    for (const auto& setting : source_.settings) settings[setting.name] = setting.value;
    if (std::ranges::any_of(plans_, [](const PartitionPlan& plan) { return plan.manifest != nullptr; })) {
      settings["remote.storage.enable"] = "true";
    }
    isTiered_ = config::resolveTopic({}, settings).remoteStorage;
    if (!isTiered_) {
      response_.notes.emplace_back("the topic was not tiered, so it comes back empty");
      for (auto& partition : response_.partitions) partition.start = partition.tieredEnd = 0;
    }
    for (const auto& [name, value] : settings) {
      if (!isLeftOutOfRestore(name)) topic_.configs.push_back({name, value});
    }
    controller::CreateTopicsRequest trial{.topics = {topic_}, .validateOnly = true};
    const controller::CreateTopicsResponse tried = co_await context_.controller.createTopics(std::move(trial));
    if (!tried.topics.at(0).result) co_return tried.topics[0].result.failure();
    co_return Result<void>();
  }

  // The rules that covered the topic in the source, and that this cluster does not apply to the new name.
  std::vector<metadata::Acl> missingAcls() const {
    std::vector<metadata::Acl> acls;
    for (const MetadataCopy::CopiedAcl& copied : copy_->acls) {
      metadata::Acl acl = aclOfCopy(copied);
      if (acl.resource != metadata::AclResource::topic || !acl.coversName(source_.name)) continue;
      if (acl.coversName(topic_.name) && image_->security().acls->find(acl) != nullptr) continue;
      acl.pattern = metadata::AclPattern::literal;
      acl.name = topic_.name;
      acls.push_back(std::move(acl));
    }
    return acls;
  }

  Co<Result<void>> create() {
    if (response_.existed || request_.validateOnly) co_return Result<void>();
    const Result<void> secured = co_await createRestoredAcls(context_, missingAcls());
    if (!secured) co_return secured;

    int64_t producerIds = copy_->nextProducerId;
    for (const PartitionPlan& plan : plans_) producerIds = std::max(producerIds, plan.nextProducerId.value());
    controller::RestoreTopicRequest request{
        .topic = topic_,
        .nextProducerId = std::min(producerIds, INT64_MAX / 2) + kRestoreProducerIdMargin,
        .id = context_.store.shard().random().uuid()};
    request.partitions.resize(plans_.size());
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    auto writeOne = [&](size_t i) -> Co<Result<void>> {
      const LeaderEpoch epoch = std::min(plans_[i].highestEpoch, LeaderEpoch(INT32_MAX / 2)) + kRestoreEpochMargin;
      request.partitions[i].leaderEpoch = epoch;
      if (!isTiered_) co_return Result<void>();
      const PartitionTarget target{.folder = {image_->clusterId(), request.id, static_cast<int32_t>(i)},
                                   .topicName = topic_.name,
                                   .partitionCount = topic_.partitions,
                                   .leaderEpoch = epoch,
                                   .nextProducerId = ProducerId(request.nextProducerId),
                                   .adopts = request_.adopt};
      Result<metadata::TierHead> head = co_await writePartition(context_.store, plans_[i], target);
      if (!head) co_return head.failure();
      request.partitions[i].head = std::move(*head);
      co_return Result<void>();
    };
    const Result<void> written = co_await inParallel(plans_.size(), writeOne);
    if (!written) co_return written;

    const Result<controller::Answered> answered = co_await context_.controller.ask(std::move(request));
    if (!answered) co_return answered.failure();
    const auto& created = std::get<controller::CreateTopicsResponse>(answered->response).topics.at(0).result;
    if (!created) co_return created.failure();
    context_.store.shard().log().info("tier-topic-restored", "restored topic {} from topic id {} of cluster {}",
                                      topic_.name, request_.sourceTopic, request_.sourceCluster);
    co_return Result<void>();
  }

  RestoreContext& context_;
  const wire::TierRequest& request_;
  const metadata::ImageRef image_;
  TopicListings listings_;

  std::shared_ptr<const MetadataCopy> copy_;
  MetadataCopy::CopiedTopic source_;
  std::vector<PartitionPlan> plans_;
  controller::NewTopic topic_;
  bool isTiered_ = false;
  wire::TierResponse response_;
};

}  // namespace

Co<Result<wire::TierResponse>> restoreSettings(RestoreContext context, wire::TierRequest request) {
  const Result<SourceMetadata> source = co_await admitSource(context, request.sourceCluster);
  if (!source) co_return source.failure();
  if (source->copy == nullptr) {
    co_return failure(Error::resourceNotFound,
                      "{} has no readable copy of the metadata of cluster {}; restore its topics one by one",
                      context.store.url(), request.sourceCluster);
  }
  const MetadataCopy& copy = *source->copy;
  wire::TierResponse response;
  std::vector<std::string>& notes = response.notes;
  if (source->defect) notes.push_back("an older copy of the metadata is used: " + source->defect->message);
  if (copy.userCount > 0) {
    notes.push_back(fmt::format(
        "the store has no passwords: create the SCRAM users again ({} in all; see: mq help user)", copy.userCount));
  }
  if (!copy.omittedSettings.empty()) {
    notes.push_back(
        fmt::format("the store has no secret settings: set {} again", fmt::join(copy.omittedSettings, ", ")));
  }
  if (!request.validateOnly) {
    std::vector<metadata::Acl> acls;
    std::ranges::transform(copy.acls, std::back_inserter(acls), aclOfCopy);
    Result<void> restored = co_await createRestoredAcls(context, std::move(acls));
    if (restored) restored = co_await restoreQuotas(context, copy);
    if (!restored) co_return restored.failure();
  }
  co_await restoreDynamicSettings(context, copy, request.validateOnly, notes);
  if (!copy.acls.empty() || !copy.quotas.empty()) {
    notes.push_back(fmt::format("ACLs in the copy: {}, quotas: {}", copy.acls.size(), copy.quotas.size()));
  }
  co_return response;
}

Co<Result<wire::TierResponse>> restoreTopic(RestoreContext context, wire::TierRequest request) {
  TopicRestore restore(context, request);
  co_return co_await restore.run();
}

Co<Result<wire::TierResponse>> readGroupOffsets(RestoreContext context, wire::TierRequest request) {
  const Result<SourceMetadata> source = co_await admitSource(context, request.sourceCluster);
  if (!source) co_return source.failure();
  co_return co_await context.source.groupOffsetsOf(request.sourceCluster);
}

}  // namespace mq::tier
