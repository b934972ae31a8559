#include "admin/cluster.h"

#include <algorithm>

#include "admin/changes.h"
#include "admin/lookup.h"
#include "admin/metadata_version.h"
#include "admin/preview.h"
#include "quorum/live_majority.h"
#include "quorum/members.h"

namespace mq::admin {
namespace {

void auditClusterChange(Context& context, const Principal& principal, std::string_view action, Error outcome,
                        std::string_view detail) {
  context.audit().changed(principal, action, security::Resource::cluster().toString(), outcome, detail);
}

Co<Result<quorum::QuorumState>> readQuorum(Context& context, int32_t timeoutMs) {
  auto answered = co_await context.controller().within(timeoutMs).ask(quorum::DescribeQuorumRequest());
  if (!answered) co_return answered.failure();
  co_return std::get<quorum::QuorumState>(std::move(answered->response));
}

Co<Result<void>> checkVoterChange(Context& context, quorum::ChangeVoterRequest request, int32_t timeoutMs) {
  if (request.id < NodeId(0) || request.directory.isZero())
    co_return failure(Error::invalidRequest, "the request needs a node id and a directory id");
  const auto quorum = co_await readQuorum(context, timeoutMs);
  if (!quorum) co_return quorum.failure();
  const bool isVoter = std::ranges::any_of(quorum->voters, [&](const auto& voter) {
    return voter.id == request.id && voter.directory == request.directory;
  });
  if (isVoter && request.isVoter)
    co_return failure(Error::duplicateVoter, "node {} with directory {} is already a voter", request.id,
                      request.directory);
  if (!isVoter && !request.isVoter && !quorum::hasLostVote(context.image(), request.id))
    co_return failure(Error::voterNotFound, "node {} with directory {} is not a voter", request.id, request.directory);
  if (isVoter && quorum->voters.size() == 1)
    co_return failure(Error::invalidRequest, "the last voter cannot be removed");
  co_return Result<void>();
}

Co<Result<void>> changeVoterIfNeeded(Context& context, quorum::ChangeVoterRequest request, int32_t timeoutMs) {
  if (auto checked = co_await checkVoterChange(context, request, timeoutMs); !checked) co_return checked;
  const auto changed = co_await context.controller().within(timeoutMs).ask(request);
  if (!changed) co_return changed.failure();
  co_return Result<void>();
}

// The controller removes a silent observer after broker.session.timeout.ms, unless it keeps a lost vote for it. So this
// gives up that vote, and waits for the removal.
Co<Result<void>> forgetObserver(Context& context, NodeId node) {
  using Replica = quorum::QuorumState::Replica;
  constexpr Duration kPoll = 200ms, kSilenceNeeded = 2s, kWaitMax = 25s;
  const Instant began = context.shard().now();
  std::optional<WallMs> firstContact;
  int64_t term = -1;
  while (context.shard().now() - began < kWaitMax) {
    const auto quorum = co_await readQuorum(context, 0);
    if (!quorum) co_return quorum.failure();
    if (std::ranges::count(quorum->voters, node, &Replica::id) > 0)
      co_return failure(Error::invalidRequest, "node {} is a voter; remove it from the voters first", node);
    const auto observer = std::ranges::find(quorum->observers, node, &Replica::id);
    if (observer == quorum->observers.end() && firstContact) co_return Result<void>();
    if (observer == quorum->observers.end() || context.image().broker(node) != nullptr)
      co_return failure(Error::controllerIdNotRegistered, "the cluster has no controller-only node {}", node);
    // A new controller counts every member as just heard.
    if (std::exchange(term, quorum->term) != quorum->term) firstContact = observer->lastFetch;
    if (observer->lastFetch - *firstContact > kPoll / 1ms)
      co_return failure(Error::invalidRequest, "node {} is running and would join again; stop it first", node);
    if (context.shard().now() - began >= kSilenceNeeded && quorum::hasLostVote(context.image(), node)) {
      const quorum::ChangeVoterRequest leave{.id = node, .directory = observer->directory, .isVoter = false};
      if (auto left = co_await changeVoterIfNeeded(context, leave, 0); !left) co_return left;
    }
    co_await context.shard().after(kPoll);
  }
  co_return failure(Error::requestTimedOut, "node {} will be removed once it is silent for broker.session.timeout.ms",
                    node);
}

}  // namespace

Co<Result<quorum::QuorumState>> describeQuorum(Context& context, const Principal& principal, int32_t timeoutMs) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::describe)); !allowed)
    co_return allowed.failure();
  co_return co_await readQuorum(context, timeoutMs);
}

Co<Result<void>> changeVoter(Context& context, const Principal& principal, std::optional<std::string> clusterId,
                             quorum::ChangeVoterRequest request, int32_t timeoutMs) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed) co_return allowed;
  const std::string here = context.image().clusterId().toString();
  if (clusterId && *clusterId != here)
    co_return failure(Error::inconsistentClusterId, "this is cluster {}, not {}", here, *clusterId);
  Result<void> changed = co_await changeVoterIfNeeded(context, request, timeoutMs);
  auditClusterChange(context, principal, request.isVoter ? "AddRaftVoter" : "RemoveRaftVoter", changed.errorCode(),
                     fmt::format("node {}", request.id));
  if (changed) recordVoterChange(context, principal, request.id, request.isVoter);
  co_return changed;
}

Co<Result<void>> unregisterBroker(Context& context, const Principal& principal, NodeId broker) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed) co_return allowed;
  const auto done = co_await context.controllerFor(principal).ask(planner::UnregisterBrokerRequest{broker});
  auditClusterChange(context, principal, "UnregisterBroker", done.errorCode(), fmt::format("broker {}", broker));
  if (!done) co_return done.failure();
  co_return Result<void>();
}

Co<Result<void>> unregisterController(Context& context, const Principal& principal, NodeId node) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed) co_return allowed;
  Result<void> done = co_await forgetObserver(context, node);
  auditClusterChange(context, principal, "UnregisterController", done.errorCode(), fmt::format("node {}", node));
  if (!done) co_return done;
  recordChange(context, principal, "quorum-changed",
               {.subject = fmt::format("broker:{}", node),
                .summary = fmt::format("controller {} was removed from the cluster", node),
                .note = "The node joins again when it is started."});
  co_return done;
}

Co<Result<void>> updateFeatures(Context& context, const Principal& principal, planner::UpdateFeaturesRequest request,
                                int32_t timeoutMs) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed) co_return allowed;
  std::string detail = "levels:";
  for (const auto& feature : request.features) detail += fmt::format(" {}={}", feature.name, feature.level);
  for (const FixedFeature& fixed : kFixedFeatures) {
    for (const auto& feature : request.features) {
      if (feature.name != fixed.name || feature.level == fixed.level) continue;
      co_return failure(Error::invalidUpdateVersion,
                        "Invalid update version {} for feature {}: the controller supports only version {}.",
                        feature.level, feature.name, fixed.level);
    }
    std::erase_if(request.features, [&](const auto& feature) { return feature.name == fixed.name; });
  }
  if (request.features.empty()) co_return Result<void>();
  for (const std::string type : {"share", "streams"}) {
    const std::string name = type + ".version";
    const auto turnsOff = [&](const auto& feature) { return feature.name == name && feature.level == 0; };
    if (std::ranges::none_of(request.features, turnsOff) || context.image().level(name) == 0 ||
        !context.checkNoGroups())
      continue;
    const Result<void> unused = co_await context.checkNoGroups()(context.shard(), principal, type);
    if (!unused)
      co_return failure(Error::invalidUpdateVersion, "{} cannot be lowered to 0. {}", name, unused.failure().message);
  }
  const bool validateOnly = request.validateOnly;
  Result<void> updated = co_await context.controllerFor(principal).within(timeoutMs).updateFeatures(std::move(request));
  if (!validateOnly) auditClusterChange(context, principal, "UpdateFeatures", updated.errorCode(), detail);
  co_return updated;
}

Co<Result<void>> previewVoterChange(Context& context, const Principal& principal, quorum::ChangeVoterRequest request) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed) co_return allowed;
  if (auto checked = co_await checkVoterChange(context, request, 0); !checked) co_return checked;
  const auto quorum = co_await readQuorum(context, 0);
  if (!quorum) co_return quorum.failure();
  co_return quorum::predictLiveMajority(*quorum, request.id, request.isVoter);
}

Co<Result<void>> previewUnregistration(Context& context, const Principal& principal, NodeId broker) {
  auto previewed = co_await previewDecision(context, principal, &planner::Planner::unregisterBroker,
                                            planner::UnregisterBrokerRequest{broker});
  if (!previewed) co_return previewed.failure();
  co_return std::move(*previewed);
}

Co<Result<std::vector<metrics::Condition>>> listConditions(Context& context, const Principal& principal) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::describe)); !allowed)
    co_return allowed.failure();
  co_return co_await context.conditions();
}

Co<Result<DiskSummary>> summarizeDisk(Context& context, const Principal& principal) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::describe)); !allowed)
    co_return allowed.failure();
  Shard& shard = context.shard();
  auto shards = onEachShard(context, &Context::partitionsOf, [](auto& partitions) { return partitions.counts(); });
  // A compaction can occupy the background pool for minutes.
  auto measure = [&files = shard.files(), path = context.logDirectory()] { return files.space(path); };
  DiskSummary summary;
  summary.space = co_await shard.run(Pool::read, std::move(measure));
  for (auto& pending : shards) {
    const replica::Partitions::Counts counts = co_await pending;
    summary.replicas += counts.held;
    summary.offlineReplicas += counts.offline;
    summary.logBytes += counts.bytes;
  }
  co_return summary;
}

}  // namespace mq::admin
