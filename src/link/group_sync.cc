#include "link/group_sync.h"

#include <algorithm>

#include "admin/coordinators.h"
#include "admin/offset_split.h"

namespace mq::link {
namespace {

constexpr Duration kMoveRetryPause = 500ms;
constexpr Duration kMoveForgottenAfter = 30s;  // without a member that tries to join

template <class... Args>
Failure cannotMoveYet(fmt::format_string<Args...> format, Args&&... args) {
  return failure(Error::coordinatorLoadInProgress, format, std::forward<Args>(args)...);
}

// Whether the source's offsets may refer to other records than this cluster has at them.
bool hasOtherRecords(const metadata::LinkedTopic& topic) {
  using enum metadata::StopReason;
  return topic.state == metadata::LinkedState::stopped && (topic.reason == diverged || topic.reason == topicRecreated);
}

bool capOffset(GroupOffset& committed, int64_t end) {
  if (committed.offset <= end) return false;
  committed.offset = end;
  committed.leaderEpoch = -1;  // it was that of a later record
  return true;
}

// Whether the group has read records that only this cluster has. A return of its other topics links it again.
bool isPastPromotion(const metadata::LinkedTopic& topic, int32_t index, const GroupOffset& committed) {
  const metadata::LinkedPartition* partition = topic.partition(index);
  if (topic.isCopy() || partition == nullptr || committed.offset <= partition->promotedEnd.value()) return false;
  // A rewind before a forced promotion can leave a copied offset beyond the end.
  return !topic.wasForced || committed.leaderEpoch >= partition->firstOwnEpoch.value();
}

bool hasOffset(const OffsetsByPartition& offsets, const OffsetsByPartition::value_type& entry) {
  const auto found = offsets.find(entry.first);
  return found != offsets.end() && found->second == entry.second;
}

// A group that the source lacks is this cluster's own, even if the source gets one of that name later.
metadata::LinkItemState stateAtSource(const OffsetsByPartition& offsets) {
  metadata::LinkItemState state{.isOwn = offsets.empty()};
  for (const auto& [at, committed] : offsets) state.offsets[at] = Offset(committed.offset);
  return state;
}

}  // namespace

bool GroupSync::holds(const std::string& group) const {
  return selection_.hasGroup(group) && !context_.image().links().hasMoved(link_, group);
}

bool coordinatesGroup(const admin::Context& context, const std::string& group) {
  const metadata::TopicRef topic = context.image().topic(coordinator::kOffsetsTopic);
  return topic != nullptr &&
         topic->partition(coordinator::partitionOf(group, topic->partitionCount()))->leader == context.node();
}

std::string GroupSync::waitsFor(const std::string& group) const {
  const auto found = moves_.find(group);
  return found == moves_.end() ? "" : found->second.waitsFor;
}

std::vector<LinkedGroup> GroupSync::groups() const {
  std::map<std::string, std::string> states = sourceStates_;
  for (const auto& [group, move] : moves_) states.try_emplace(group);
  std::vector<LinkedGroup> listed;
  for (const auto& [group, state] : states)
    if (holds(group) && coordinatesGroup(context_, group)) listed.push_back({group, state, waitsFor(group)});
  return listed;
}

std::vector<std::string> GroupSync::movedButAtSource() const {
  std::vector<std::string> found;
  for (const auto& [group, state] : sourceStates_)
    if (!holds(group) && !state.empty() && isRunningState(state)) found.push_back(group);
  return found;
}

// --- the periodic copy

Co<Result<void>> GroupSync::copyOffsets() {
  std::erase_if(moves_, [now = context_.shard().now()](const auto& entry) {
    return entry.second.attempts == 0 && now - entry.second.ended > kMoveForgottenAfter;
  });
  const Result<SourceView> cluster = co_await source_.survey({});
  Result<void> outcome;
  std::map<std::string, std::string> states;
  std::vector<kj::Promise<Result<void>>> pending;
  if (cluster) {
    for (const auto& broker : cluster->metadata.brokers) pending.push_back(copyFromBroker(broker.nodeId, states));
  } else {
    outcome = cluster.failure();
  }
  for (auto& each : pending) {
    const Result<void> copied = co_await each;
    if (outcome) outcome = copied;
  }
  if (!outcome)
    for (const auto& known : sourceStates_) states.try_emplace(known.first);
  sourceStates_ = std::move(states);
  co_return outcome;
}

Co<Result<void>> GroupSync::copyFromBroker(int32_t broker, std::map<std::string, std::string>& states) {
  auto groups = co_await listSourceGroups(source_, broker);
  if (!groups) co_return groups.failure();
  std::erase_if(*groups,
                [&](const SourceGroup& group) { return isShareGroup(group) || !selection_.hasGroup(group.groupId); });
  if (groups->empty()) co_return Result<void>();
  const auto offsetsTopic = co_await context_.offsetsTopic();
  if (!offsetsTopic) co_return offsetsTopic.failure();

  Result<void> outcome;
  for (const SourceGroup& group : *groups) {
    if (!coordinatesGroup(context_, group.groupId)) continue;
    states[group.groupId] = group.groupState;
    Result<void> copied;
    AtSource seen;
    if (!holds(group.groupId)) copied = co_await watchMoved(broker, group.groupId);
    if (copied && holds(group.groupId)) copied = co_await copyGroup(broker, group.groupId, seen);
    if (problemOf(copied.errorCode()) == Problem::unreachable) co_return copied;
    if (outcome) outcome = copied;
  }
  co_return outcome;
}

Co<Result<void>> GroupSync::copyGroup(int32_t coordinator, std::string group, AtSource& seen) {
  const Instant began = context_.shard().now();
  Result<OffsetsByPartition> offsets = co_await fetchSourceOffsets(source_, coordinator, group);
  if (!offsets) co_return offsets.failure();
  seen = stateAtSource(*offsets);
  const Result<LocalGroup> local = co_await readLocal(group);
  if (!local) co_return local.failure();
  if (local->hasMembers) co_return co_await markMoved(group, seen);
  std::erase_if(*offsets, [&](const auto& entry) {
    const metadata::LinkedTopicRef topic = topicOfLink(context_.image(), link_, entry.first.topic);
    return hasOffset(local->offsets, entry) || (topic != nullptr && topic->wasForced);
  });
  (void)co_await fitToCopy(*offsets);  // the next round copies the rest
  std::set<std::string> stopped;       // no leader would notice that such a topic was created again
  for (const auto& entry : *offsets) {
    const metadata::LinkedTopicRef topic = topicOfLink(context_.image(), link_, entry.first.topic);
    if (topic != nullptr && topic->state == metadata::LinkedState::stopped) stopped.insert(entry.first.topic);
  }
  if (!stopped.empty()) {
    const Result<void> checked = co_await checkSourceTopics(stopped);
    if (!checked) std::erase_if(*offsets, [&](const auto& entry) { return stopped.contains(entry.first.topic); });
  }
  // A move may have written newer offsets meanwhile.
  const auto move = moves_.find(group);
  if (move != moves_.end() && move->second.lastWrite >= began) co_return Result<void>();
  co_return co_await writeLocal(group, *offsets, *local);
}

// A commit does not wait for the source, but the group's other partitions should get their last offsets.
Co<void> GroupSync::copyIfPossible(std::string group, AtSource& seen) {
  const auto slot = co_await sourceSlots_.take();
  const Result<int32_t> coordinator = co_await source_.coordinatorOf(group);
  if (coordinator) (void)co_await copyGroup(*coordinator, group, seen);
}

// Links a group again if its offsets change at the source while it has no members here.
Co<Result<void>> GroupSync::watchMoved(int32_t coordinator, std::string group) {
  using Kind = planner::AlterLinkRequest::Kind;
  const auto storedState = [&] {
    const metadata::LinkItemState* state = context_.image().links().item(link_, metadata::LinkItem::Kind::group, group);
    return state != nullptr ? AtSource(*state) : std::nullopt;
  };
  const AtSource stored = storedState();
  if (stored && stored->isOwn) co_return Result<void>();
  const Result<OffsetsByPartition> offsets = co_await fetchSourceOffsets(source_, coordinator, group);
  if (problemOf(offsets.errorCode()) == Problem::notAuthorized) co_return Result<void>();  // the source was tidied up
  if (!offsets) co_return offsets.failure();
  metadata::LinkItemState seen = stored.value_or(metadata::LinkItemState());
  std::map<TopicPartition, Offset> changed;
  for (const auto& [at, committed] : *offsets) {
    const Offset offset(committed.offset);
    if (committed.isStable && std::exchange(seen.offsets.try_emplace(at, -1).first->second, offset) != offset)
      changed[at] = offset;
  }
  if (changed.empty()) co_return Result<void>();
  const Result<LocalGroup> local = co_await readLocal(group);
  if (!local) co_return local.failure();
  if (holds(group) || storedState() != stored) co_return Result<void>();

  const bool runsAtSource = stored && !local->hasMembers && std::ranges::any_of(changed, [&](const auto& entry) {
                              return hasWorkedAtSource(entry.first, entry.second, *local);
                            });
  planner::AlterLinkRequest request{.kind = runsAtSource ? Kind::reclaimGroups : Kind::setItems,
                                    .link = {.name = link_}};
  if (runsAtSource)
    request.groups.push_back(group);
  else
    request.items.push_back({{metadata::LinkItem::Kind::group, group}, std::move(seen)});
  const Result<void> done = co_await context_.controller().alterLink(std::move(request));
  if (done && runsAtSource)
    context_.shard().log().warning("link-group-relinked",
                                   "link {}: group {} has committed at the source, so its offsets are copied again",
                                   link_, quoteShort(group));
  co_return done;
}

// A return changes the source's offsets too, and a promoted topic has records that the source lacks.
bool GroupSync::hasWorkedAtSource(const TopicPartition& at, Offset offset, const LocalGroup& local) const {
  const metadata::LinkedTopicRef topic = topicOfLink(context_.image(), link_, at.topic);
  if (topic == nullptr || topic->partition(at.partition) == nullptr || hasOtherRecords(*topic)) return false;
  const Offset here(local.offsets.contains(at) ? local.offsets.at(at).offset : -1);
  if (topic->isCopy()) return offset != here;
  return topic->isWritable() && !topic->wasForced &&
         here < std::min(offset, topic->partition(at.partition)->promotedEnd);
}

// --- the move

kj::Promise<void> GroupSync::tryToMove(const std::string& group, admin::GroupUse use) {
  const auto known = moves_.find(group);
  if (use == admin::GroupUse::join && known != moves_.end() &&
      (known->second.attempts > 0 || context_.shard().now() < known->second.ended + kMoveRetryPause))
    return kj::READY_NOW;
  auto done = kj::newPromiseAndFulfiller<void>();
  tasks_.add(attempt(group, use).attach(kj::defer([waiter = kj::mv(done.fulfiller)]() mutable { waiter->fulfill(); })));
  return kj::mv(done.promise);
}

Co<void> GroupSync::attempt(std::string group, admin::GroupUse use) {
  Move& move = moves_[group];
  ++move.attempts;
  KJ_DEFER(--move.attempts);
  AtSource seen;
  Result<void> done = co_await prepareMove(group, use, seen);
  if (done) done = co_await markMoved(group, seen);
  move.ended = context_.shard().now();
  if (done) {
    sourceStates_.erase(group);  // that state is from before the move
    context_.shard().log().info("link-group-moved", "link {}: group {} runs in this cluster from now on", link_,
                                quoteShort(group));
    co_return;
  }
  move.waitsFor = reasonOf(done.failure());
  if (std::exchange(move.error, done.errorCode()) != done.errorCode())
    context_.shard().log().info("link-group-waits", "link {}: group {} cannot start here yet: {}", link_,
                                quoteShort(group), move.waitsFor);
}

Co<Result<void>> GroupSync::prepareMove(std::string group, admin::GroupUse use, AtSource& seen) {
  const Result<LocalGroup> local = co_await readLocal(group);
  if (!local) co_return local.failure();
  if (use == admin::GroupUse::commit) co_await copyIfPossible(group, seen).exclusiveJoin(context_.shard().after(1s));
  if (local->hasMembers || use == admin::GroupUse::commit) co_return Result<void>();

  const std::vector<metadata::LinkedTopicRef> topics = topicsOf(*local);
  const bool arePromoted = !topics.empty() && std::ranges::all_of(topics, &metadata::LinkedTopic::isWritable);
  Result<OffsetsByPartition> offsets = local->offsets;
  if (!arePromoted || std::ranges::none_of(topics, &metadata::LinkedTopic::wasForced)) {
    offsets = co_await finalOffsets(group, *local);
    if (offsets) seen = stateAtSource(*offsets);
  }
  // An absent source must stop neither this cluster's own groups, nor new groups after the last promotion.
  const Problem problem = problemOf(offsets.errorCode());
  const bool isAbsent = problem == Problem::unreachable || problem == Problem::loginFailed ||
                        problem == Problem::notConfigured || offsets.errorCode() == Error::inconsistentClusterId;
  if (isAbsent && (arePromoted || !local->otherTopics.empty()) && local->offsets.empty() &&
      !sourceStates_.contains(group)) {
    seen = stateAtSource({});
    co_return Result<void>();
  }
  if (!offsets) co_return offsets.failure();
  if (const Result<void> checked = checkOwnTopics(*offsets, *local); !checked) co_return checked;
  const Result<void> fitted = co_await fitToCopy(*offsets);
  if (!fitted) co_return fitted;
  moves_.at(group).lastWrite = context_.shard().now();
  co_return co_await writeLocal(group, *offsets, *local);
}

// A group that moved now would never get its offsets in a topic that the link has yet to copy.
Result<void> GroupSync::checkOwnTopics(const OffsetsByPartition& offsets, const LocalGroup& local) const {
  const metadata::Image& image = context_.image();
  for (const auto& entry : offsets) {
    const std::string& name = entry.first.topic;
    const metadata::TopicRef topic = image.topic(name);
    if (topic != nullptr && image.links().topic(topic->id) == nullptr && selection_.hasTopic(name) &&
        !wasTakenOver(image, link_, name) && !local.otherTopics.contains(name))
      return cannotMoveYet(
          "it has offsets in {}, but this cluster has its own topic of that name; delete or exclude it", name);
  }
  return {};
}

// Those in which the group has offsets, or else all of the link.
std::vector<metadata::LinkedTopicRef> GroupSync::topicsOf(const LocalGroup& local) const {
  std::vector<metadata::LinkedTopicRef> topics;
  for (const auto& [partition, offset] : local.offsets)
    if (auto topic = topicOfLink(context_.image(), link_, partition.topic)) topics.push_back(std::move(topic));
  if (!topics.empty()) return topics;
  for (const auto& [id, topic] : context_.image().links().topics)
    if (topic->link == link_) topics.push_back(topic);
  return topics;
}

// The offsets are read after the group was seen empty, so they include its members' last commits.
Co<Result<OffsetsByPartition>> GroupSync::finalOffsets(std::string group, const LocalGroup& local) {
  const auto slot = co_await sourceSlots_.take();
  const Result<int32_t> coordinator = co_await source_.coordinatorOf(group);
  if (!coordinator) co_return coordinator.failure();
  const auto groups = co_await listSourceGroups(source_, *coordinator);
  if (!groups) co_return groups.failure();
  const auto listed = std::ranges::find(*groups, group, &SourceGroup::groupId);
  if (listed != groups->end() && isRunningState(listed->groupState))
    co_return failure(Error::nonEmptyGroup, "it still has members at the source");
  Result<OffsetsByPartition> offsets = co_await fetchSourceOffsets(source_, *coordinator, group);
  if (!offsets) co_return offsets;
  if (listed == groups->end() && !offsets->empty()) co_return cannotMoveYet("its state at the source is not known");

  std::set<std::string> names;
  for (const auto& entry : *offsets) names.insert(entry.first.topic);
  for (const auto& entry : local.offsets) names.insert(entry.first.topic);
  const Result<void> checked = co_await checkSourceTopics(std::move(names));
  if (!checked) co_return checked.failure();
  // A coordinator that is cut off from its cluster does not know the group's present members and offsets.
  const Result<SourceView> view = co_await source_.survey({});
  if (!view) co_return view.failure();
  if (const Result<void> heard = view->checkMajority(); !heard) co_return heard.failure();
  const Result<int32_t> confirmed = co_await source_.coordinatorOf(group);
  if (!confirmed) co_return confirmed.failure();
  if (*confirmed != *coordinator) co_return cannotMoveYet("its coordinator at the source has changed");
  co_return offsets;
}

// OffsetFetch silently omits the topics that the login may not describe, and it does not tell a recreated topic.
Co<Result<void>> GroupSync::checkSourceTopics(std::set<std::string> names) {
  const auto described = co_await source_.metadata(std::vector<std::string>(names.begin(), names.end()));
  if (!described) co_return described.failure();
  for (const auto& topic : described->topics) {
    const std::string name = topic.name.value_or("");
    const metadata::LinkedTopicRef linked = topicOfLink(context_.image(), link_, name);
    if (linked == nullptr) continue;
    if (topic.errorCode == Error::topicAuthorizationFailed)
      co_return failure(topic.errorCode, "the link's login may not describe topic {}", name);
    if (!topic.topicId.isZero() && !linked->sourceId.isZero() && topic.topicId != linked->sourceId)
      co_return cannotMoveYet("topic {} was created again at the source", name);
  }
  co_return Result<void>();
}

kj::Promise<Result<void>> GroupSync::markMoved(const std::string& group, const AtSource& seen) {
  return context_.controller().alterLink({.kind = planner::AlterLinkRequest::Kind::releaseGroups,
                                          .link = {.name = link_},
                                          .groups = {group},
                                          .items = {{{metadata::LinkItem::Kind::group, group}, seen}}});
}

// --- offsets

// Leaves the offsets that may be committed here, capped at the end of the copy. It fails if waiting would give more.
Co<Result<void>> GroupSync::fitToCopy(OffsetsByPartition& offsets) {
  Result<void> outcome = dropUnusable(offsets);
  std::vector<TopicPartition> partitions;
  for (const auto& entry : offsets) partitions.push_back(entry.first);
  if (partitions.empty()) co_return outcome;
  const std::vector<int64_t> ends = co_await context_.highWatermarks()(context_.shard(), partitions);
  for (size_t i = 0; i < partitions.size(); ++i) {
    const TopicPartition& at = partitions[i];
    const metadata::LinkedTopicRef topic = topicOfLink(context_.image(), link_, at.topic);
    const metadata::LinkedPartition* partition = topic != nullptr ? topic->partition(at.partition) : nullptr;
    const int64_t wanted = offsets.at(at).offset;
    if (partition != nullptr && !topic->isCopy()) {
      capOffset(offsets.at(at), partition->promotedEnd.value());
    } else if (partition == nullptr || ends.at(i) < 0) {
      offsets.erase(at);
      outcome = cannotMoveYet("the end of {}-{} is not known", at.topic, at.partition);
    } else if (capOffset(offsets.at(at), ends[i])) {
      outcome = cannotMoveYet("it has read {}-{} up to offset {}, but the copy ends at {}", at.topic, at.partition,
                              wanted, ends[i]);
    }
  }
  co_return outcome;
}

Result<void> GroupSync::dropUnusable(OffsetsByPartition& offsets) const {
  Result<void> outcome;
  std::erase_if(offsets, [&](const auto& entry) {
    const TopicPartition& at = entry.first;
    const metadata::LinkedTopicRef topic = topicOfLink(context_.image(), link_, at.topic);
    if (topic == nullptr || topic->partition(at.partition) == nullptr) {
      if (topic != nullptr ? topic->isCopy()
                           : !context_.image().topic(at.topic) && !wasTakenOver(context_.image(), link_, at.topic))
        outcome =
            cannotMoveYet("it has an offset of {}-{}, which is not copied yet", escapeText(at.topic), at.partition);
    } else if (hasOtherRecords(*topic)) {
      outcome = cannotMoveYet("topic {} has stopped ({})", at.topic, toString(topic->reason));
    } else if (!entry.second.isStable) {
      outcome = cannotMoveYet("an open transaction has its offset of {}-{}", at.topic, at.partition);
    } else {
      return !topic->isCopy() && !topic->isWritable();  // it is going back to the source
    }
    return true;
  });
  return outcome;
}

Co<Result<GroupSync::LocalGroup>> GroupSync::readLocal(std::string group) {
  using coordinator::Groups;
  auto step = [group](Groups& groups, const coordinator::Now& now, coordinator::Answer<LocalGroup> answer,
                      coordinator::Effects& effects) {
    auto convert = [hasMembers = groups.hasMembers(group),
                    answer = std::move(answer)](Result<Groups::FetchedGroup> fetched) mutable {
      if (!fetched) return answer(fetched.failure());
      Result<OffsetsByPartition> offsets = fetchedOffsets(fetched->topics);
      if (!offsets) return answer(offsets.failure());
      answer(LocalGroup{std::move(*offsets), hasMembers});
    };
    groups.fetch({.groupId = group, .topics = std::nullopt}, false, now, std::move(convert), effects);
  };
  Result<LocalGroup> local = co_await admin::atCoordinator<LocalGroup>(context_, group, std::move(step));
  if (!local)
    co_return failure(local.errorCode(), "this cluster cannot read group {}: {}", quoteShort(group),
                      reasonOf(local.failure()));
  for (const auto& entry : local->offsets)
    if (topicOfLink(context_.image(), link_, entry.first.topic) == nullptr)
      local->otherTopics.insert(entry.first.topic);
  std::erase_if(local->offsets, [&](const auto& entry) { return local->otherTopics.contains(entry.first.topic); });
  co_return local;
}

Co<Result<void>> GroupSync::writeLocal(std::string group, const OffsetsByPartition& offsets, const LocalGroup& local) {
  wire::OffsetCommitRequest request{.groupId = group};
  for (const auto& [at, committed] : offsets) {
    const metadata::LinkedTopicRef topic = topicOfLink(context_.image(), link_, at.topic);
    if (topic == nullptr) continue;
    if (local.offsets.contains(at) && isPastPromotion(*topic, at.partition, local.offsets.at(at))) continue;
    if (request.topics.empty() || request.topics.back().name != at.topic)
      request.topics.push_back({at.topic, context_.image().topic(at.topic)->id});
    request.topics.back().partitions.push_back({.partitionIndex = at.partition,
                                                .committedOffset = committed.offset,
                                                .committedLeaderEpoch = committed.leaderEpoch,
                                                .committedMetadata = committed.metadata});
  }
  if (request.topics.empty() || !holds(group)) co_return Result<void>();
  using Committed = wire::OffsetCommitResponse;
  auto step = [link = link_, request = std::move(request)](coordinator::Groups& groups, const coordinator::Now& now,
                                                           coordinator::Answer<Committed> answer,
                                                           coordinator::Effects& effects) mutable {
    if (now.image.links().hasMoved(link, request.groupId)) return effects.answer(std::move(answer), Committed());
    groups.commit(std::move(request), wire::OffsetCommitRequest::kVersionMax, now, std::move(answer), effects);
  };
  const Result<Committed> response = co_await admin::atCoordinator<Committed>(context_, group, std::move(step));
  const Error error = response ? admin::firstPartitionError(*response) : response.errorCode();
  if (error == Error::none) co_return Result<void>();
  co_return failure(error, "this cluster cannot store the offsets of group {}: {}", quoteShort(group),
                    meaningOf(error));
}

}  // namespace mq::link
