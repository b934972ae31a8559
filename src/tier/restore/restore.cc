#include "tier/restore/restore.h"

#include <fmt/ranges.h>

#include "base/wording.h"
#include "planner/topic_limits.h"
#include "tier/in_parallel.h"
#include "tier/restore/restored_topics.h"
#include "tier/restore/settings.h"

namespace mq::tier {
namespace {

// The source cluster may have handed out producer ids after its last write to the store.
constexpr int64_t kRestoreProducerIdMargin = 1'000'000;
constexpr size_t kSecurityChangesPerEntry = 1000;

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
    planner::AlterSecurityRequest request;
    request.createAcls.assign(some.begin(), some.end());
    const auto created = co_await context.controller.alterSecurity(std::move(request));
    if (!created) co_return failure(created.errorCode(), "cannot restore the ACLs: {}", created.failure().message);
  }
  co_return Result<void>();
}

Co<Result<void>> restoreQuotas(RestoreContext& context, const MetadataCopy& copy) {
  planner::AlterSecurityRequest request;
  for (const MetadataCopy::CopiedQuota& quota : copy.quotas) {
    metadata::QuotaEntity entity;
    for (const auto& part : quota.entity) entity[part.entityType] = part.entityName;
    const auto* present = context.feed.image()->security().quotas->find(entity);
    if (present == nullptr || !present->contains(quota.key))
      request.quotas.push_back({std::move(entity), quota.key, quota.value});
    if (request.quotas.empty()) continue;
    if (request.quotas.size() < kSecurityChangesPerEntry && &quota != &copy.quotas.back()) continue;
    const auto set = co_await context.controller.alterSecurity(std::exchange(request, {}));
    if (!set) co_return failure(set.errorCode(), "cannot restore the quotas: {}", set.failure().message);
  }
  co_return Result<void>();
}

// Finds the settings that this cluster accepts, so that one value beyond its bounds does not cost the others.
Co<void> restoreAcceptedSettings(RestoreContext& context, planner::AlterConfigsRequest::Resource wanted,
                                 bool validateOnly, std::vector<std::string>& notes) {
  planner::AlterConfigsRequest request{.validateOnly = validateOnly};
  request.resources.push_back({.resource = wanted.resource});
  std::vector<config::Alteration>& accepted = request.resources[0].changes;
  std::vector<std::string> refusals;
  // A value may become valid together with a later one.
  for (size_t before = SIZE_MAX; before != accepted.size();) {
    before = accepted.size();
    refusals.clear();
    const std::vector<config::Alteration> open = std::exchange(wanted.changes, {});
    for (const config::Alteration& change : open) {
      accepted.push_back(change);
      const planner::AlterConfigsResponse response = co_await context.controller.alterConfigs(request);
      const Result<void>& result = response.resources.at(0).result;
      if (result) continue;
      accepted.pop_back();
      wanted.changes.push_back(change);
      refusals.push_back(fmt::format("{}={} of {} is not restored: {}", change.name, change.value.value_or(""),
                                     ownerName(wanted.resource), result.failure().message));
    }
  }
  notes.insert(notes.end(), refusals.begin(), refusals.end());
}

// Settings that this cluster refuses become notes, so that they do not keep the records from coming back.
Co<void> restoreDynamicSettings(RestoreContext& context, const MetadataCopy& copy, bool validateOnly,
                                std::vector<std::string>& notes) {
  planner::AlterConfigsRequest request{.validateOnly = validateOnly};
  for (const MetadataCopy::CopiedResource& resource : copy.resources) {
    planner::AlterConfigsRequest::Resource changed{
        .resource = {static_cast<metadata::ResourceType>(resource.resourceType), resource.name}};
    changed.changes = restoredDynamicSettings(resource, *context.feed.image(), notes);
    if (!changed.changes.empty()) request.resources.push_back(std::move(changed));
  }
  if (request.resources.empty()) co_return;
  const planner::AlterConfigsResponse response = co_await context.controller.alterConfigs(request);
  for (const auto& [resource, result] : response.resources) {
    if (result) continue;
    const auto wanted =
        std::ranges::find(request.resources, resource, &planner::AlterConfigsRequest::Resource::resource);
    // A group's settings decide whether it loses records, for example by its dead-letter topic.
    if (resource.type == metadata::ResourceType::group && result.errorCode() == Error::invalidConfig &&
        wanted != request.resources.end()) {
      co_await restoreAcceptedSettings(context, *wanted, validateOnly, notes);
      continue;
    }
    notes.push_back(
        fmt::format("the settings of {} are not restored: {}", ownerName(resource), result.failure().message));
  }
}

std::string describeLeftOut(const PartitionPlan& plan) {
  if (plan.lostObjects.empty()) return plan.leftOut;
  return fmt::format("gaps replace {} from offset {}{}{}", counted(plan.lostObjects.size(), "missing object"),
                     plan.lostObjects.begin()->first, plan.leftOut.empty() ? "" : "; ", plan.leftOut);
}

class RestoreFromStore {
 public:
  RestoreFromStore(RestoreContext& context, const wire::TierRequest& request)
      : context_(context), request_(request), image_(context.feed.image()), listings_(context.store) {}

  Co<Result<wire::TierResponse>> run() {
    Result<void> done = co_await readDefinition();
    if (done) done = co_await readObjectUses();
    if (done) {
      const metadata::TopicRef earlier = findEarlier();
      done = co_await (earlier ? finish(earlier) : restore());
    }
    if (!done) co_return done.failure();
    response_.keptAll = request_.keepAll;
    co_return response_;
  }

 private:
  Folder sourceFolder(size_t partition) const {
    return {request_.sourceCluster, request_.sourceTopic, static_cast<int32_t>(partition)};
  }

  Co<Result<void>> readDefinition() {
    const TopicId& id = request_.sourceTopic;
    if (request_.sourceCluster == image_->clusterId() && image_->knowsId(id)) {
      co_return failure(Error::invalidRequest, "topic id {} belongs to this cluster, which may delete its objects", id);
    }
    const Result<SourceMetadata> source = co_await admitSource(context_, request_.sourceCluster);
    if (!source) co_return source.failure();
    copy_ = source->copy ? source->copy : std::make_shared<const MetadataCopy>();
    const auto listing = co_await listings_.of(request_.sourceCluster, id);
    if (!listing) co_return listing.failure();
    // A topic that is still kept has no marker.
    if ((*listing)->contains(deletedKey(request_.sourceCluster, id)) ||
        std::ranges::count(copy_->deletedTopics, id) > 0) {
      co_return failure(Error::unknownTopicOrPartition, "the topic was deleted in cluster {}", request_.sourceCluster);
    }
    std::vector<std::string> manifests;
    std::map<int32_t, int64_t> uploads;
    for (const auto& object : **listing) {
      const std::optional<ParsedKey> key = parseKey(object.first);
      if (key && key->kind == KeyKind::manifest) manifests.push_back(object.first);
      if (key && key->kind == KeyKind::log) uploads[key->folder.partition] = key->attempt.sequence;
    }
    // Partitions may have been added after the copy was written. The last of those has the topic's final size.
    std::ranges::sort(manifests, std::greater(), [](const std::string& key) {
      const ParsedKey parsed = parseKey(key).value_or(ParsedKey());
      return std::pair(parsed.folder.partition, parsed.attempt);
    });
    const Result<ManifestRef> manifest = co_await context_.source.firstReadable(std::move(manifests));
    if (!manifest) co_return manifest.failure();
    co_return define(manifest->get(), uploads);
  }

  // `uploads` has the highest sequence among the records of each partition, which a manifest need not list.
  Result<void> define(const Manifest* manifest, const std::map<int32_t, int64_t>& uploads) {
    constexpr int64_t kPartitionsMax = 1'000'000;
    const auto copied = std::ranges::find(copy_->topics, request_.sourceTopic, &MetadataCopy::CopiedTopic::topicId);
    if (copied != copy_->topics.end()) {
      source_ = *copied;
    } else if (manifest != nullptr) {
      source_ = {.name = manifest->topicName, .replicationFactor = -1};
    } else {
      return failure(Error::unknownTopicOrPartition, "{} has no topic with id {} of cluster {}", context_.store.url(),
                     request_.sourceTopic, request_.sourceCluster);
    }
    if (manifest != nullptr) {
      const int64_t count = std::max<int64_t>(manifest->partitionCount, int64_t{manifest->folder.partition} + 1);
      if (count > kPartitionsMax) return context_.store.damaged(manifest->key(), "it claims too many partitions");
      source_.partitions.resize(std::max(source_.partitions.size(), static_cast<size_t>(count)));
    }
    // The copy may be older than the first upload.
    hasRecords_ = (manifest != nullptr && manifest->start < manifest->end()) ||
                  std::ranges::any_of(source_.partitions, [](const auto& part) { return part.start < part.end; });
    for (const auto& [partition, sequence] : uploads) {
      if (partition < 0 || partition >= kPartitionsMax) continue;
      const auto index = static_cast<size_t>(partition);
      source_.partitions.resize(std::max(source_.partitions.size(), index + 1));
      hasRecords_ = hasRecords_ || sequence > source_.partitions[index].sequence;
    }
    return {};
  }

  Co<Result<void>> readObjectUses() {
    auto uses = co_await objectUses(context_, *copy_, request_.sourceTopic);
    if (!uses) co_return uses.failure();
    others_ = std::move(*uses);
    co_return Result<void>();
  }

  // The manifests decide for a topic whose id does not record its source.
  bool isFromSource(const metadata::Topic& topic) const {
    const TopicId& source = request_.sourceTopic;
    const auto use = others_.find(topic.name);
    return isRestoredFrom(topic.id, source) ||
           (use != others_.end() && (use->second.reads.contains(source) || use->second.deletes.contains(source)));
  }

  // The topic that an earlier request has restored from the source; null if this request must create one.
  metadata::TopicRef findEarlier() const {
    metadata::TopicRef named = image_->topic(request_.topic);
    if (named && isFromSource(*named)) return named;
    // A topic that was restored with --as must not block the rest of the cluster.
    for (const auto& [name, topic] : image_->topics()) {
      if (!request_.wholeCluster || !isFromSource(*topic)) continue;
      if (named || (others_.contains(name) && !others_.at(name).deletes.empty())) return topic;
    }
    const bool isSameAndEmpty = named && !hasRecords_ && named->partitions.size() == source_.partitions.size();
    return isSameAndEmpty ? named : nullptr;
  }

  Co<Result<void>> restore() {
    if (image_->topic(request_.topic)) {
      co_return failure(Error::topicAlreadyExists,
                        "this cluster has another topic of that name; delete it, or restore this one with --as NAME");
    }
    const auto isFromHere = [&](const TopicId& id) { return isRestoredFrom(id, request_.sourceTopic); };
    for (const auto& [id, purge] : image_->tierPurges()) {
      if (isFromHere(id))
        co_return failure(Error::topicAlreadyExists,
                          "topic {} was restored from the same objects and is still being deleted; try again later",
                          purge.name);
    }
    // After an adoption the source's manifests may be gone, so this check comes first.
    Result<void> done = checkNotShared(intendedUse(), others_);
    if (done) done = co_await planPartitions(request_.skipMissing);
    if (done.errorCode() == Error::resourceNotFound && request_.wholeCluster &&
        std::ranges::any_of(image_->deletedTopics(), isFromHere)) {
      response_.notes.emplace_back("it was restored earlier, and then deleted with its objects");
      co_return Result<void>();
    }
    if (done) done = co_await checkTarget();
    if (!done) co_return done;
    if (hasRecords_) done = co_await context_.store.awaitPermit(&StoreAccess::write);
    if (done && !request_.validateOnly) done = co_await create();
    if (done || !request_.validateOnly) co_return done;
    // The response keeps the plan, for a dry run on a store that is read-only.
    response_.errorCode = Error::kafkaStorageError;
    response_.errorMessage = done.failure().message;
    co_return Result<void>();
  }

  ObjectUse intendedUse() const {
    ObjectUse use{.reads = {request_.sourceTopic}, .deletes = {request_.sourceTopic}};
    for (const PartitionPlan& plan : plans_)
      if (plan.manifest) use.add(*plan.manifest);
    if (!request_.adopt) use.deletes.clear();
    return use;
  }

  Co<Result<void>> planPartitions(bool skipMissing) {
    plans_.resize(source_.partitions.size());
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    auto planOne = [&](size_t i) -> Co<Result<void>> {
      const PartitionSource source{sourceFolder(i), source_.partitions[i], skipMissing};
      Result<PartitionPlan> plan = co_await planPartition(context_.store, listings_, source);
      if (!plan) co_return failure(plan.errorCode(), "partition {}: {}", i, plan.failure().message);
      plans_[i] = std::move(*plan);
      co_return Result<void>();
    };
    const Result<void> planned = co_await inParallel(plans_.size(), planOne);
    co_return planned ? checkNotShared(intendedUse(), others_) : planned;
  }

  // A later adoption lets the sweep delete the objects that the restored manifest does not list.
  Result<void> checkLeftOut(size_t partition) const {
    if (request_.skipMissing || plans_[partition].leftOut.empty()) return {};
    return failure(Error::resourceNotFound,
                   "partition {}: {}. --adopt would delete these records: leave it out, or add --skip-missing",
                   partition, plans_[partition].leftOut);
  }

  void addPartition(const std::string& topic, size_t index, const metadata::TierHead& head) {
    response_.partitions.push_back({.topic = topic,
                                    .partition = static_cast<int32_t>(index),
                                    .start = head.start.value(),
                                    .tieredEnd = head.end.value(),
                                    .tieredBytes = head.bytes,
                                    .maxTimestamp = head.maxTimestamp.value()});
  }

  static Failure cannotKeepAll() {
    return failure(
        Error::topicAlreadyExists,
        "it is restored already, and --keep-all changes no existing topic; use --keep-all --as NAME without --adopt");
  }

  // Reports the restored records of an existing topic.
  Co<Result<void>> finish(metadata::TopicRef topic) {
    response_.existed = true;
    if (!isFromSource(*topic)) co_return Result<void>();
    if (topic->name != request_.topic) response_.notes.push_back("it was restored as " + topic->name);
    const Result<std::vector<ManifestRef>> manifests = co_await manifestsOf(context_, topic);
    if (!manifests) co_return manifests.failure();
    const config::TopicSettings settings =
        config::resolveTopic(context_.dynamicSettings.topicDefaults, *image_->topicConfigs(topic->name));
    if (request_.keepAll && hasRecords_ && hasRetention(settings)) co_return cannotKeepAll();
    std::vector<size_t> unadopted;
    for (size_t i = 0; i < std::min(manifests->size(), source_.partitions.size()); ++i) {
      const Manifest* manifest = (*manifests)[i].get();
      const metadata::TierHead& head = *image_->tierHead({topic->id, static_cast<int32_t>(i)});
      addPartition(topic->name, i, restoredPart(head, manifest, LeaderEpoch(source_.partitions[i].leaderEpoch)));
      if (manifest == nullptr || std::ranges::count(manifest->adopted, sourceFolder(i)) == 0) unadopted.push_back(i);
    }
    if (!request_.adopt || unadopted.empty()) co_return Result<void>();
    co_return co_await adoptLater(*topic, *manifests, std::move(unadopted));
  }

  Co<Result<void>> adoptLater(const metadata::Topic& topic, const std::vector<ManifestRef>& manifests,
                              std::vector<size_t> partitions) {
    others_.erase(topic.name);
    const Result<void> planned = co_await planPartitions(true);
    if (!planned) co_return planned;
    std::erase_if(partitions, [&](size_t i) { return plans_[i].manifest == nullptr; });
    if (partitions.empty()) co_return Result<void>();
    for (const size_t i : partitions) {
      const OffsetRange restored{Offset(response_.partitions[i].start), Offset(response_.partitions[i].tieredEnd)};
      if (Result<void> may = checkAdoptable(manifests[i].get(), restored, plans_[i]); !may) co_return may;
      if (Result<void> may = checkLeftOut(i); !may) co_return may;
      response_.partitions[i].problem = plans_[i].leftOut;
      if (restored.first <= plans_[i].offsets.first) continue;
      response_.notes.push_back(fmt::format(
          "partition {}: the adoption deletes the old objects of offsets {} to {}, which the topic has dropped", i,
          plans_[i].offsets.first, std::min(restored.first, plans_[i].offsets.end) - 1));
      if (request_.keepAll) co_return cannotKeepAll();
    }
    response_.notes.emplace_back("it adopts the old objects");
    if (request_.validateOnly) co_return Result<void>();
    // Only a leader may change a head. The command repeats the request on the other leaders.
    std::erase_if(partitions, [&](size_t i) {
      const NodeId leader = topic.partitions[i]->leader;
      if (leader == NodeId(context_.settings.nodeId)) return false;
      response_.partitions[i].leader = leader.value();
      response_.errorCode = Error::notLeaderOrFollower;
      response_.errorMessage = fmt::format("partition {} needs its leader to adopt the objects; repeat the command", i);
      return true;
    });
    auto adoptOne = [&](size_t at) {
      const Manifest& source = *plans_[partitions[at]].manifest;
      std::vector<Folder> folders = source.adopted;
      folders.push_back(source.folder);
      return adoptFolders(context_, {topic.id, source.folder.partition}, std::move(folders));
    };
    co_return co_await inParallel(partitions.size(), adoptOne);
  }

  // Reports the partitions as they will be after the first check of retention.
  void describePlans(const config::TopicSettings& settings) {
    if (!isTiered_ && !hasRecords_) response_.notes.emplace_back("the topic was not tiered, so it comes back empty");
    for (size_t i = 0; i < plans_.size(); ++i) {
      const PartitionPlan& plan = plans_[i];
      const Offset start = retainedStart(plan, settings, context_.store.shard().wallNow());
      addPartition(
          topic_.name, i,
          isTiered_ ? headOf({.manifest = plan.manifest, .offsets = {start, plan.offsets.end}}) : metadata::TierHead());
      response_.partitions.back().problem = describeLeftOut(plan);
      for (const std::string& note : plan.notes) response_.notes.push_back(fmt::format("partition {}: {}", i, note));
      if (start == plan.offsets.first) continue;
      response_.notes.push_back(
          fmt::format("partition {}: offsets {} to {} have expired and will be deleted; --keep-all keeps them", i,
                      plan.offsets.first, start - 1));
    }
  }

  Co<Result<void>> checkTarget() {
    topic_ = {.name = request_.topic,
              .partitions = static_cast<int32_t>(plans_.size()),
              .replicationFactor = source_.replicationFactor};
    const auto brokers = std::ranges::count_if(image_->brokers(), [](auto& b) { return b.second->mayHold(); });
    if (brokers > 0 && brokers < source_.replicationFactor) {
      topic_.replicationFactor = static_cast<int16_t>(brokers);
      response_.notes.push_back(fmt::format("the replication factor is {} instead of {}, for lack of brokers", brokers,
                                            source_.replicationFactor));
    }
    const SettingsSource source{*copy_, source_.topicId.isZero() ? nullptr : &source_, plans_, request_.keepAll};
    const config::Overrides overrides =
        restoredTopicSettings(source, topicDefaultsOf(*image_, context_.dynamicSettings), response_.notes);
    for (const auto& [name, value] : overrides) topic_.configs.push_back({name, value});
    const config::TopicSettings settings = config::resolveTopic(context_.dynamicSettings.topicDefaults, overrides);
    isTiered_ = settings.remoteStorage;
    describePlans(settings);
    planner::CreateTopicsRequest trial{.topics = {topic_}, .validateOnly = true};
    const planner::CreateTopicsResponse tried = co_await context_.controller.createTopics(std::move(trial));
    const Result<planner::CreatedTopic>& result = tried.topics.at(0).result;
    // Limits apply to the trial, but not to the restore, which also finds any other violation of a policy.
    const bool mayBeLimit = result.errorCode() == Error::policyViolation && planner::hasLimits(*context_.feed.image());
    if (!result && !mayBeLimit) co_return result.failure();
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
    const Result<void> secured = co_await createRestoredAcls(context_, missingAcls());
    if (!secured) co_return secured;

    int64_t producerIds = copy_->nextProducerId;
    for (const PartitionPlan& plan : plans_) producerIds = std::max(producerIds, plan.nextProducerId.value());
    planner::RestoreFromStoreRequest request{
        .topic = topic_,
        .nextProducerId = std::min(producerIds, INT64_MAX / 2) + kRestoreProducerIdMargin,
        .id = restoredTopicId(request_.sourceTopic, context_.store.shard().random().uuid())};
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
    const auto& created = std::get<planner::CreateTopicsResponse>(answered->response).topics.at(0).result;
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
  bool hasRecords_ = false;
  std::map<std::string, ObjectUse> others_;
  std::vector<PartitionPlan> plans_;
  planner::NewTopic topic_;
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
  RestoreFromStore restore(context, request);
  co_return co_await restore.run();
}

Co<Result<wire::TierResponse>> readGroupOffsets(RestoreContext context, wire::TierRequest request) {
  const Result<SourceMetadata> source = co_await admitSource(context, request.sourceCluster);
  if (!source) co_return source.failure();
  co_return co_await context.source.groupOffsetsOf(request.sourceCluster);
}

}  // namespace mq::tier
