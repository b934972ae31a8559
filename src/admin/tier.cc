#include "admin/tier.h"

#include "admin/changes.h"
#include "base/escape.h"
#include "tier/actions.h"
#include "tier/garbage.h"
#include "tier/inspect.h"
#include "tier/restore/restore.h"
#include "tier/rollback.h"
#include "tier/tiering.h"

namespace mq::admin {
namespace {

using TierResult = Result<wire::TierResponse>;

// Of the partitions that this node leads. A failure of reads shows if nothing else is wrong.
Co<std::map<TopicIdPartition, tier::PartitionStatus>> ledTierStatus(Context& context) {
  std::map<TopicIdPartition, tier::PartitionStatus> led;
  for (uint32_t index = 0; index < context.shard().count(); ++index) {
    auto collect = [tiering = context.tieringOf(index)] {
      std::vector<tier::PartitionStatus> all = tiering->status();
      const std::map<TopicPartition, std::string> problems = tiering->reader().problems();
      for (tier::PartitionStatus& status : all) {
        // A recalled partition reads nothing from the store any more.
        if (status.isFailing || status.state == "recalled" || !problems.contains(status.name)) continue;
        status.state = "failing";
        status.problem = problems.at(status.name);
      }
      return all;
    };
    const std::vector<tier::PartitionStatus> all = co_await context.shard().call(index, collect);
    for (const tier::PartitionStatus& status : all) {
      if (status.isLeader) led.emplace(status.id, status);
    }
  }
  co_return led;
}

Co<TierResult> describeTiers(Context& context, const Principal& principal, std::string only) {
  const auto led = co_await ledTierStatus(context);
  const metadata::Image& image = context.image();
  wire::TierResponse response;
  for (const auto& [name, topic] : image.topics()) {
    if ((!only.empty() && name != only) || !config::resolveTopic({}, *image.topicConfigs(name)).remoteStorage) continue;
    if (!context.allows(principal, security::onTopic(Operation::describe, name))) continue;
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::TierHead& head = *image.tierHead({topic->id, index});
      const NodeId leader = topic->partition(index)->leader;
      auto& row = response.partitions.emplace_back();
      row = {.topic = name,
             .partition = index,
             .leader = leader.value(),
             .start = head.start.value(),
             .tieredEnd = std::max(head.start, head.end).value(),
             .tieredBytes = head.isEmpty() ? 0 : head.bytes,
             .maxTimestamp = head.maxTimestamp.value(),
             .state = leader == kNoNode ? "offline" : "unknown"};
      const auto status = led.find({topic->id, index});
      if (status == led.end()) continue;
      row.localStart = status->second.localStart.value();
      row.end = status->second.localEnd.value();
      row.localBytes = static_cast<int64_t>(status->second.localBytes);
      row.lagBytes = static_cast<int64_t>(status->second.lagBytes);
      row.state = status->second.state;
      row.problem = status->second.problem;
    }
  }
  co_return response;
}

kj::Promise<TierResult> inspectTieredPartition(Context& context, const Principal& principal, tier::Tiering& tiering,
                                               const wire::TierRequest& request) {
  const Result<void> allowed = context.authorize(principal, security::onTopic(Operation::describe, request.topic));
  if (!allowed) return TierResult(allowed.failure());
  const metadata::TopicRef topic = context.image().topic(request.topic);
  if (topic == nullptr || topic->partition(request.partition) == nullptr) {
    return TierResult(failure(Error::unknownTopicOrPartition, "there is no such partition"));
  }
  const TopicIdPartition id{topic->id, request.partition};
  if (static_cast<tier::Action>(request.action) == tier::Action::list) {
    return tier::listObjects(tiering.store(), context.feed(), id);
  }
  return tier::verifyObjects(tiering.context(), context.feed(), id, Offset(request.offset));
}

Co<TierResult> claimStore(tier::Tiering& tiering, bool validateOnly) {
  Result<std::vector<std::string>> notes = co_await tiering.guard().takeOver(validateOnly);
  if (!notes) co_return notes.failure();
  wire::TierResponse response;
  response.notes = std::move(*notes);
  co_return response;
}

Co<TierResult> discardUploads(Context& context, const Principal& principal, tier::Tiering& tiering,
                              const wire::TierRequest& request) {
  const Result<void> allowed = context.authorize(principal, security::onTopic(Operation::delete_, request.topic));
  if (!allowed) co_return allowed.failure();
  const auto led = co_await ledTierStatus(context);
  const metadata::TopicRef topic = context.image().topic(request.topic);
  const auto status = topic ? led.find({topic->id, request.partition}) : led.end();
  if (status == led.end()) co_return failure(Error::notLeaderOrFollower, "its leader has changed; try again");
  if (!status->second.isDiscardable)
    co_return failure(Error::policyViolation, "it has no uploads that cannot be taken back");
  if (request.validateOnly) co_return wire::TierResponse();
  const Result<void> discarded = co_await tier::discardLostUploads(tiering.context(), status->first);
  if (!discarded) co_return discarded.failure();
  co_return wire::TierResponse();
}

kj::Promise<TierResult> dispatchTierAction(Context& context, const Principal& principal, tier::Tiering& tiering,
                                           const wire::TierRequest& request) {
  const tier::RestoreContext restore{tiering.store(),
                                     tiering.restoreSource(),
                                     context.feed(),
                                     context.controllerFor(principal),
                                     context.startConfig().settings(),
                                     tiering.settings()};
  switch (static_cast<tier::Action>(request.action)) {
    case tier::Action::status: return describeTiers(context, principal, request.topic);
    case tier::Action::list:
    case tier::Action::verify: return inspectTieredPartition(context, principal, tiering, request);
    case tier::Action::collectGarbage:
      return tier::collectGarbage(tiering.context(), tiering.restoreSource(), request.validateOnly,
                                  static_cast<size_t>(std::max<int64_t>(request.offset, 1000)));
    case tier::Action::survey: return restore.source.survey(context.feed().image(), request.sourceCluster);
    case tier::Action::restoreSettings: return tier::restoreSettings(restore, request);
    case tier::Action::restoreTopic: return tier::restoreTopic(restore, request);
    case tier::Action::groupOffsets: return tier::readGroupOffsets(restore, request);
    case tier::Action::claim: return claimStore(tiering, request.validateOnly);
    case tier::Action::discard: return discardUploads(context, principal, tiering, request);
  }
  return TierResult(failure(Error::invalidRequest, "this broker does not know action {}; upgrade it", request.action));
}

void auditTierAction(Context& context, const Principal& principal, const wire::TierRequest& request, Error outcome) {
  if (request.validateOnly) return;
  const auto action = static_cast<tier::Action>(request.action);
  const std::string source = fmt::format("from cluster {}{}", request.sourceCluster, request.adopt ? ", adopted" : "");
  const auto report = [&](std::string_view name, const std::string& topic, std::string what, std::string_view detail) {
    const security::Resource resource =
        topic.empty() ? security::Resource::cluster() : security::Resource::topic(topic);
    context.audit().changed(principal, name, resource.toString(), outcome, detail);
    if (outcome != Error::none) return;
    recordChange(context, principal, "tier-changed",
                 {.subject = topic.empty() ? "cluster" : "topic:" + topic,
                  .summary = escapeText(what),
                  .note = "No command takes it back; see: mq help tiering",
                  .topic = topic});
  };
  if (action == tier::Action::collectGarbage) report("TierGc", "", "unused objects of the store were deleted", "");
  if (action == tier::Action::claim) report("TierClaim", "", "the store was claimed for this cluster", "");
  if (action == tier::Action::discard)
    report("TierDiscard", request.topic, fmt::format("uploads of topic {} were discarded", request.topic), "");
  if (action == tier::Action::restoreSettings) report("TierRestore", "", "settings were restored " + source, source);
  if (action == tier::Action::restoreTopic)
    report("TierRestore", request.topic, fmt::format("topic {} was restored {}", request.topic, source), source);
}

}  // namespace

Co<TierResult> performTierAction(Context& context, const Principal& principal, wire::TierRequest request) {
  const auto action = static_cast<tier::Action>(request.action);
  const bool onlyDescribes = action == tier::Action::status || action == tier::Action::list;
  const Result<void> allowed =
      context.authorize(principal, security::onCluster(onlyDescribes ? Operation::describe : Operation::alter));
  if (!allowed) co_return allowed.failure();
  tier::Tiering* tiering = context.tieringOf(context.shard().index());
  if (tiering == nullptr) {
    // `mq topic list` asks every cluster in this way, which must not count as an error of a client.
    if (action == tier::Action::status && request.validateOnly) co_return wire::TierResponse();
    co_return failure(Error::invalidConfig, "broker {} has no remote.log.storage.url; see: mq help tiering",
                      context.node());
  }
  TierResult response = co_await dispatchTierAction(context, principal, *tiering, request);
  if (response && action == tier::Action::restoreSettings && request.adopt && !request.validateOnly) {
    const tier::Mark restored{tier::MarkKind::restored, {.cluster = request.sourceCluster}};  // for mq tier gc
    if (Result<void> marked = co_await tier::putMark(tiering->store(), restored); !marked) response = marked.failure();
  }
  auditTierAction(context, principal, request, response.errorCode());
  if (response) response->url = tiering->store().url();
  co_return response;
}

}  // namespace mq::admin
