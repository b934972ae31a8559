// Gives promoted topics back to their source. Kafka gets the records from a producer; another mq copies them itself.
#include <algorithm>
#include <set>

#include "admin/coordinators.h"
#include "admin/groups.h"
#include "base/escape.h"
#include "base/wording.h"
#include "link/cutover/follow.h"
#include "link/cutover/undo.h"
#include "link/source_access.h"
#include "link/source_groups.h"

namespace mq::link {
namespace {

using metadata::LinkedState;

StepResult chooseMethod(Cutover& cutover) {
  const Result<bool> isMq = co_await isSourceMq(*cutover.source);
  if (!isMq) co_return isMq.failure();
  if (!*isMq) cutover.request.asProducer = true;
  co_return Result<void>();
}

StepResult readGroups(Cutover& cutover, std::vector<std::string> topics) {
  cutover.groups.clear();
  const metadata::TopicRef offsets = cutover.context.image().topic(coordinator::kOffsetsTopic);
  if (offsets == nullptr) co_return Result<void>();
  std::set<NodeId> coordinators;
  for (const auto& partition : offsets->partitions) coordinators.insert(partition->leader);
  if (coordinators.contains(kNoNode)) co_return failure(kPending, "Some groups have no coordinator.");
  for (const NodeId broker : coordinators) {
    auto groups = co_await cutover.peers.groups(broker, topics);
    if (!groups) co_return groups.failure();
    std::ranges::move(*groups, std::back_inserter(cutover.groups));
  }
  if (cutover.context.image().topic(coordinator::kOffsetsTopic) != offsets)
    co_return failure(kPending, "The coordinators of some groups have changed.");
  std::ranges::sort(cutover.groups, {}, &GroupPositions::group);
  co_return Result<void>();
}

// A dry run is made while the clients still run, so it only warns of them.
Result<void> waitForClients(Cutover& cutover, Failure why) {
  if (!cutover.request.isDryRun) return why;
  cutover.report.warnings.push_back(std::move(why.message));
  return {};
}

StepResult requireEmptyGroups(Cutover& cutover) {
  if (auto read = co_await readGroups(cutover, cutover.names()); !read) co_return read;
  for (const GroupPositions& group : cutover.groups) {
    if (!group.hasMembers) continue;
    Failure why = failure(kPending, "The group {} has members in this cluster. Stop them.", quoteShort(group.group));
    if (auto goesOn = waitForClients(cutover, std::move(why)); !goesOn) co_return goesOn;
  }
  co_return Result<void>();
}

// The source takes no offsets of a group with members.
StepResult requireEmptyAtSource(Cutover& cutover) {
  std::set<std::string> moved;
  for (const GroupPositions& group : cutover.groups)
    if (cutover.context.image().links().hasMoved(cutover.request.link, group.group)) moved.insert(group.group);
  if (moved.empty()) co_return Result<void>();
  const auto cluster = co_await cutover.source->metadata(std::vector<std::string>());
  if (!cluster) co_return cluster.failure();
  for (const auto& broker : cluster->brokers) {
    const auto groups = co_await listSourceGroups(*cutover.source, broker.nodeId);
    if (!groups) co_return groups.failure();
    for (const SourceGroup& group : *groups) {
      if (!moved.contains(group.groupId) || !isRunningState(group.groupState)) continue;
      Failure why = failure(kPending, "The group {} has members at the source. Stop them.", quoteShort(group.groupId));
      if (auto goesOn = waitForClients(cutover, std::move(why)); !goesOn) co_return goesOn;
    }
  }
  co_return Result<void>();
}

StepResult requireNoTransactions(Cutover& cutover) {
  if (auto read = co_await readStatus(cutover); !read) co_return read;
  for (const auto& [name, status] : cutover.status)
    if (!status.openTransactions.empty())
      co_return waitForClients(cutover, waitsForTransaction(name, status.openTransactions.front()));
  co_return Result<void>();
}

StepResult checkMayUnfence(Cutover& cutover) {
  if (cutover.fences().empty()) return Result<void>();
  return checkMayFence(*cutover.source,
                       cutover.request.cancels ? "--force cancels without it." : "The return has to lift it.");
}

// The source reports no Write on a fenced topic, whatever its other ACLs allow. A return that lacks a right is undone.
StepResult warnOfRights(Cutover& cutover) {
  if (cutover.leaders.empty()) co_return Result<void>();
  SourceAccess access;
  const Result<void> listed = co_await readSourceAcls(*cutover.source, cutover.leaders.begin()->second.broker, access);
  if (listed && !access.hasAuthorizer) co_return Result<void>();
  std::vector<std::string>& warnings = cutover.report.warnings;
  if (auto read = co_await readGroups(cutover, cutover.names()); !read) co_return read;
  if (!cutover.groups.empty())
    warnings.push_back(fmt::format("Not checked: the link's user needs Read on {} at the source, such as {}.",
                                   counted(cutover.groups.size(), "group"), quoteShort(cutover.groups.front().group)));
  if (!cutover.request.asProducer) co_return Result<void>();
  const auto rights = co_await mayWriteAtSource(*cutover.source, cutover.leaders);
  if (!rights) co_return rights.failure();
  const Fences fences = cutover.fences();
  for (const std::string& name : cutover.names()) {
    const bool isReported = rights->contains(name);
    if (isReported && rights->at(name)) continue;
    warnings.push_back(
        isReported && !fences.contains(name)
            ? fmt::format("The link's user lacks Write on {} at the source, so it cannot send records back.", name)
            : fmt::format(
                  "Not checked: the link's user needs Write on {} at the source, but {}. Look at its ACLs there.", name,
                  isReported ? "the fence hides that right" : "the source reports no rights"));
  }
  co_return Result<void>();
}

// Compaction may have removed a tombstone here whose key the source still has.
StepResult checkTombstones(Cutover& cutover) {
  for (const CutoverTopic& topic : cutover.topics) {
    const config::TopicSettings settings = effectiveSettings(cutover.context, topic.name());
    const int64_t keptMs = topic.linked->partitions.front().tombstonesKeptMs(settings.deleteRetentionMs);
    if (!cutover.request.isForced && settings.cleanup.compacts &&
        cutover.context.shard().wallNow() - topic.linked->promotedAt > keptMs)
      co_return failure(kRefused,
                        "The topic {} was promoted longer ago than its delete.retention.ms, now or at the promotion, "
                        "so keys that were deleted "
                        "since may live on at the source. --force accepts that.",
                        topic.name());
  }
  co_return Result<void>();
}

bool maySetAside(const Cutover& cutover, const CutoverTopic& topic) {
  return !cutover.request.asProducer && (cutover.request.isForced || topic.linked->wasForced);
}

void warnOfDifferences(Cutover& cutover, const std::vector<JobRequest>& jobs,
                       const std::vector<JobProgress>& progress) {
  for (size_t i = 0; i < jobs.size(); ++i) {
    if (progress[i].offsetsForeign > 0)
      cutover.report.warnings.push_back(fmt::format(
          "Other producers have written {} to {}-{} at the source. They stay among the returned records, "
          "and a group that continues after them skips them.",
          counted(static_cast<uint64_t>(*progress[i].offsetsForeign), "offset"), jobs[i].topic, jobs[i].partition));
    if (progress[i].offsetsDeleted > 0)
      cutover.report.warnings.push_back(
          fmt::format("The offsets {} to {} of {}-{} were deleted here, so the source does not get them.", jobs[i].from,
                      jobs[i].from + progress[i].offsetsDeleted - 1, jobs[i].topic, jobs[i].partition));
  }
}

void warnOfSetAside(Cutover& cutover, const CutoverTopic& topic) {
  const bool isCompacted = effectiveSettings(cutover.context, topic.name()).cleanup.compacts;
  for (int32_t index = 0; index < topic.topic->partitionCount(); ++index) {
    const auto end = cutover.uncopiedEnds.find({topic.name(), index});
    if (end == cutover.uncopiedEnds.end() || end->second <= topic.promotedEnd(index)) continue;
    cutover.report.warnings.push_back(
        fmt::format("The source sets aside its offsets {} to {} of {}, which this cluster does not have{}.",
                    topic.promotedEnd(index), end->second - 1, end->first,
                    isCompacted ? ", and the rest of that compacted partition" : ""));
  }
}

StepResult checkSourceEnds(Cutover& cutover) {
  std::vector<JobRequest> jobs = cutover.jobs(JobKind::checkReturn);
  if (!cutover.request.asProducer) {
    if (auto able = co_await askSourceToFollow(cutover, FollowStage::check); !able) co_return able;
    std::set<std::string> settingAside;
    for (const CutoverTopic& topic : cutover.topics) {
      if (!maySetAside(cutover, topic)) continue;
      settingAside.insert(topic.name());
      if (cutover.request.isDryRun || topic.linked->state == LinkedState::returning) warnOfSetAside(cutover, topic);
    }
    std::erase_if(jobs, [&](const JobRequest& job) {
      return settingAside.contains(job.topic) || !cutover.uncopiedEnds.contains({job.topic, job.partition});
    });
  }
  const std::vector<JobProgress> progress = co_await cutover.poll(jobs);
  if (cutover.request.isDryRun) warnOfDifferences(cutover, jobs, progress);
  if (auto checked = cutover.outcomeOf(progress); !checked || cutover.request.asProducer) co_return checked;
  for (size_t i = 0; i < jobs.size(); ++i) {
    const TopicPartition name{jobs[i].topic, jobs[i].partition};
    if (progress[i].reached >= cutover.uncopiedEnds.at(name)) continue;
    cutover.report.cursor += kCursorRounds;  // the job is from an earlier call, so the jobs run again
    co_return failure(kPending, "{} has grown at the source.", name);
  }
  co_return Result<void>();
}

StepResult beginReturn(Cutover& cutover) {
  return cutover.commit(cutover.change(LinkChange::Kind::beginReturn), "ReturnLinkedTopic");
}

StepResult settle(Cutover& cutover) {
  if (auto read = co_await readStatus(cutover); !read) co_return read;
  for (const auto& [name, status] : cutover.status) {
    if (auto settled = checkSettled(status); !settled) co_return settled;
    cutover.rows[name].end = cutover.rows[name].sourceEnd = status.logEnd;
  }
  co_return Result<void>();
}

// Also translates the offsets of cutover.groups.
StepResult produceToSource(Cutover& cutover) {
  std::map<TopicPartition, std::map<Offset, Offset>> translations;
  for (const GroupPositions& group : cutover.groups)
    for (const GroupPosition& position : group.positions)
      translations[{position.topic, position.partition}].emplace(position.offset, position.offset);
  std::vector<JobRequest> jobs = cutover.jobs(JobKind::sendBack);
  for (JobRequest& job : jobs)
    for (const auto& offset : translations[{job.topic, job.partition}]) job.offsets.push_back(offset.first);
  const std::vector<JobProgress> progress = co_await cutover.poll(jobs);
  if (auto sent = cutover.outcomeOf(progress); !sent) co_return sent;
  for (size_t i = 0; i < jobs.size(); ++i) {
    const TopicPartition name{jobs[i].topic, jobs[i].partition};
    size_t next = 0;
    for (auto& offset : translations[name]) offset.second = progress[i].translated.at(next++);
    cutover.rows[name].sourceEnd = progress[i].reached;
  }
  warnOfDifferences(cutover, jobs, progress);
  for (GroupPositions& group : cutover.groups)
    for (GroupPosition& position : group.positions)
      position.offset = translations[{position.topic, position.partition}].at(position.offset);
  co_return Result<void>();
}

StepResult sendRecords(Cutover& cutover) {
  if (!cutover.request.asProducer) {
    // The source may have taken writes since the return began.
    if (auto checked = co_await checkSourceEnds(cutover); !checked) co_return checked;
    if (auto copied = co_await askSourceToFollow(cutover, FollowStage::copy); !copied) co_return copied;
  }
  if (auto lifted = co_await liftFences(cutover); !lifted || !cutover.request.asProducer) co_return lifted;
  co_return co_await produceToSource(cutover);
}

// Other records have taken the offsets of those that the source has set aside, so no group may stay beyond them.
StepResult capGroups(Cutover& cutover) {
  std::map<std::string, const CutoverTopic*> truncated;
  for (const CutoverTopic& topic : cutover.topics)
    if (maySetAside(cutover, topic)) truncated[topic.name()] = &topic;
  for (GroupPositions& group : cutover.groups)
    for (GroupPosition& position : group.positions)
      if (truncated.contains(position.topic)) position.cap = truncated[position.topic]->promotedEnd(position.partition);
  if (!truncated.empty())
    cutover.report.warnings.emplace_back(
        "Groups that the link never copied keep their offsets at the source. Reset those that had read records which "
        "were set aside.");
  co_return Result<void>();
}

// The offsets of a group that has not moved are a copy, which may be out of date.
StepResult sendGroups(Cutover& cutover) {
  constexpr size_t kGroupsAtOnce = 16;
  for (size_t first = 0; first < cutover.groups.size(); first += kGroupsAtOnce) {
    std::vector<kj::Promise<Result<void>>> commits;
    for (size_t i = first; i < std::min(first + kGroupsAtOnce, cutover.groups.size()); ++i) {
      const GroupPositions& group = cutover.groups[i];
      commits.push_back(commitAtSource(*cutover.source, group,
                                       cutover.context.image().links().hasMoved(cutover.request.link, group.group)));
      cutover.report.groups.push_back(group.group);
    }
    for (auto& commit : commits)
      if (auto committed = co_await commit; !committed) co_return committed;
  }
  co_return Result<void>();
}

StepResult finishReturn(Cutover& cutover) { return cutover.commit(cutover.change(LinkChange::Kind::finishReturn)); }

// The link copies a group again once the last of its promoted topics has returned. First the source gets what the group
// has consumed here of topics that were never promoted.
StepResult reclaimGroups(Cutover& cutover) {
  const metadata::ImageRef image = cutover.context.feed().image();
  std::map<std::string, metadata::LinkedTopicRef> linked;
  std::vector<std::string> names;
  for (const auto& [id, topic] : image->links().topics)
    if (topic->link == cutover.request.link) linked[names.emplace_back(image->topic(id)->name)] = topic;
  if (auto read = co_await readGroups(cutover, std::move(names)); !read) co_return read;
  LinkChange reclaim{.kind = LinkChange::Kind::reclaimGroups, .link = {.name = cutover.request.link}};
  for (GroupPositions& group : cutover.groups) {
    const auto isReturned = [&](const GroupPosition& at) {
      return linked.at(at.topic)->state == LinkedState::returned;
    };
    const auto isCopy = [&](const GroupPosition& at) { return linked.at(at.topic)->isCopy(); };
    if (group.hasMembers || !image->links().hasMoved(cutover.request.link, group.group)) continue;
    if (std::erase_if(group.positions, isReturned) == 0 || !std::ranges::all_of(group.positions, isCopy)) continue;
    if (!group.positions.empty())
      if (auto sent = co_await commitAtSource(*cutover.source, group, false); !sent) co_return sent;
    reclaim.groups.push_back(group.group);
  }
  co_return co_await cutover.commit(std::move(reclaim));
}

// The source becomes writable only now that no call can make it truncate again. This cluster then follows it.
StepResult becomeStandby(Cutover& cutover) {
  if (cutover.request.asProducer) co_return Result<void>();
  if (auto writable = co_await askSourceToFollow(cutover, FollowStage::finish); !writable || cutover.topics.empty())
    co_return writable;
  if (auto located = co_await locateAtSource(cutover); !located) co_return located;
  LinkChange follow = cutover.change(LinkChange::Kind::follow);
  auto topic = follow.topics.begin();
  for (const auto& [name, leader] : cutover.leaders) {
    if (topic->name != name.topic) ++topic;
    topic->partitions.push_back({.index = name.partition, .sourceEpoch = leader.epoch});
  }
  co_return co_await cutover.commit(std::move(follow));
}

StepResult cancelReturn(Cutover& cutover) {
  if (!cutover.request.isForced && !cutover.fences().empty()) {
    if (auto located = co_await locateAtSource(cutover); !located) co_return located;
    if (auto fenced = co_await createFences(*cutover.source, cutover.fences()); !fenced) co_return fenced;
    if (auto shown = co_await checkStoredFences(cutover, true); !shown) co_return shown;
  }
  co_return co_await cutover.commit(cutover.change(LinkChange::Kind::resume), "CancelLinkReturn");
}

StepResult listPartitions(Cutover& cutover) {
  for (const CutoverTopic& topic : cutover.topics) {
    if (cutover.request.cancels && topic.linked->state == LinkedState::returned)
      co_return failure(kRefused, "The topic {} has already returned.", topic.name());
    for (int32_t index = 0; index < topic.topic->partitionCount(); ++index)
      cutover.rows.try_emplace({topic.name(), index});
  }
  co_return Result<void>();
}

constexpr LinkedState kEveryState[] = {LinkedState::following, LinkedState::stopped, LinkedState::promoted,
                                       LinkedState::returning, LinkedState::returned};

constexpr CutoverStep kRowSteps[] = {{"check", listPartitions}};
constexpr CutoverStep kCancelSteps[] = {{"fence", cancelReturn}};
constexpr CutoverStep kBeginSteps[] = {
    {"check", checkTombstones},      {"check", chooseMethod},          {"check", locateAtSource},
    {"check", checkMayUnfence},      {"check", checkSourceEnds},       {"check", requireEmptyGroups},
    {"check", requireEmptyAtSource}, {"check", requireNoTransactions}, {"check", beginReturn},
};
constexpr CutoverStep kSendSteps[] = {
    {"drain", chooseMethod}, {"drain", locateAtSource}, {"drain", settle},      {"drain", requireEmptyGroups},
    {"copy", sendRecords},   {"groups", capGroups},     {"groups", sendGroups}, {"switch", finishReturn},
};
constexpr CutoverStep kEndSteps[] = {{"switch", forgetFences},
                                     {"groups", reclaimGroups},
                                     {"switch", chooseMethod},
                                     {"switch", locateAtSource},
                                     {"switch", becomeStandby}};

constexpr LinkedState kSendingStates[] = {LinkedState::promoted, LinkedState::returning};
constexpr CutoverStep kFenceRightSteps[] = {{"check", checkMayUnfence}};
constexpr CutoverStep kSendRightSteps[] = {{"check", chooseMethod}, {"check", locateAtSource}, {"check", warnOfRights}};

StepResult previewRights(Cutover& cutover) {
  if (cutover.request.cancels && cutover.request.isForced) co_return Result<void>();
  if (cutover.request.cancels) co_return co_await cutover.run(kOnlyReturning, kFenceRightSteps);
  if (auto allowed = co_await cutover.run(kEveryState, kFenceRightSteps); !allowed) co_return allowed;
  co_return co_await cutover.run(kSendingStates, kSendRightSteps);
}

StepResult runReturn(Cutover& cutover) {
  const CutoverRequest& request = cutover.request;
  Result<void> outcome = co_await cutover.run(kEveryState, kRowSteps);
  if (outcome && !request.cancels) outcome = co_await cutover.run(kOnlyPromoted, kBeginSteps);
  if (!outcome) co_return outcome;
  if (request.isDryRun) co_return co_await previewRights(cutover);
  if (request.cancels) co_return co_await cutover.run(kOnlyReturning, kCancelSteps);
  outcome = co_await unfenceCopies(cutover);
  if (!outcome) co_return outcome;
  outcome = co_await cutover.run(kOnlyReturning, kSendSteps);
  if (outcome) outcome = co_await cutover.run(kOnlyReturned, kEndSteps);
  co_return outcome;
}

}  // namespace

Co<Result<CutoverReport>> returnTopics(CutoverCaller caller, CutoverRequest request) {
  Cutover cutover(caller, std::move(request));
  if (auto opened = cutover.open(); !opened) co_return opened.failure();
  if (cutover.request.givesUp) co_return cutover.finish(co_await undoReturn(cutover));
  Result<void> outcome = co_await runReturn(cutover);
  if (cutover.request.cancels) co_return cutover.finish(outcome);
  co_return co_await finishOrUndo(cutover, std::move(outcome), undoReturn);
}

Co<Result<std::vector<GroupPositions>>> groupsOfBroker(admin::Context& context, const security::Principal& principal,
                                                       std::vector<std::string> topics) {
  std::ranges::sort(topics);
  const wire::ListGroupsResponse listed = co_await admin::listGroups(context, principal, wire::ListGroupsRequest());
  if (listed.errorCode != Error::none)
    co_return failure(listed.errorCode, "Broker {} cannot list its groups: {}.", context.node(),
                      meaningOf(listed.errorCode));
  std::vector<GroupPositions> groups;
  for (const auto& entry : listed.groups) {
    if (entry.groupType == "share") continue;
    admin::OffsetsQuery query{.groupId = entry.groupId, .topics = std::nullopt};
    const admin::GroupOffsets offsets = co_await admin::fetchOffsets(context, principal, std::move(query),
                                                                     admin::TopicsBy::name, /*requireStable=*/true);
    GroupPositions group{.group = entry.groupId, .hasMembers = entry.groupState != "Empty"};
    Error error = offsets.errorCode;
    for (const auto& topic : offsets.topics) {
      if (!std::ranges::binary_search(topics, topic.name)) continue;
      for (const auto& partition : topic.partitions) {
        if (error == Error::none) error = partition.errorCode;
        if (partition.committedOffset >= 0)
          group.positions.push_back({topic.name, partition.partitionIndex, Offset(partition.committedOffset),
                                     partition.metadata.value_or("")});
      }
    }
    if (error != Error::none)
      co_return failure(error, "The offsets of the group {} cannot be read: {}.", quoteShort(group.group),
                        meaningOf(error));
    if (!group.positions.empty()) groups.push_back(std::move(group));
  }
  co_return std::move(groups);
}

}  // namespace mq::link
