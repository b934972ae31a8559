// ConsumerGroup: from a heartbeat to what the member should have. Records and what is told are in consumer_state.cc.
#include "coordinator/consumer_group.h"

#include <algorithm>
#include <tuple>

#include "coordinator/record_encoding.h"

namespace mq::coordinator {
namespace {

using Response = wire::ConsumerGroupHeartbeatResponse;

// Member epochs that are requests; -1 is to leave for good.
constexpr int32_t kJoin = 0, kLeaveStatic = -2;
constexpr int32_t kFirstEpoch = 2;  // in Kafka, 1 is the epoch of a group that nobody has joined yet
constexpr int16_t kClientNamesMemberFrom = 1;
constexpr Duration kHeartbeatWhileMoving = 1s;  // at most
// An assignment costs time in proportion to the members and partitions. Above this many members it is computed at most
// once per interval, so that a burst of joins does not cost that for each join (as KIP-1263).
constexpr size_t kBatchAssignmentsAbove = 32;
constexpr Duration kAssignmentInterval = 500ms;

bool contains(const Assignment& all, const Assignment& some) {
  return std::all_of(some.begin(), some.end(), [&](const auto& entry) {
    auto found = all.find(entry.first);
    return found != all.end() &&
           std::includes(found->second.begin(), found->second.end(), entry.second.begin(), entry.second.end());
  });
}

bool overlaps(const Assignment& a, const Assignment& b) {
  return std::any_of(a.begin(), a.end(), [&](const auto& entry) {
    auto found = b.find(entry.first);
    return found != b.end() && std::any_of(entry.second.begin(), entry.second.end(),
                                           [&](int32_t partition) { return found->second.contains(partition); });
  });
}

Assignment without(const Assignment& from, const Assignment& what) {
  Assignment rest;
  for (const auto& [topic, partitions] : from) {
    auto found = what.find(topic);
    for (int32_t partition : partitions) {
      if (found == what.end() || !found->second.contains(partition)) rest[topic].insert(partition);
    }
  }
  return rest;
}

// The principal is stored with a regular expression, so that the next coordinator resolves it to the same topics.
std::string_view regexPrincipalOf(const wire::ConsumerGroupMemberMetadataValue& wants, const Caller& caller) {
  const bool hasRegex = wants.subscribedTopicRegex && !wants.subscribedTopicRegex->empty();
  return hasRegex ? std::string_view(caller.principal).substr(0, INT16_MAX) : std::string_view();
}

}  // namespace

Result<void> ConsumerGroup::check(const wire::ConsumerGroupHeartbeatRequest& asked, int16_t version) {
  auto invalid = [](std::string_view what) { return Failure(Error::invalidRequest, std::string(what)); };
  if (asked.groupId.empty()) return invalid("GroupId can't be empty.");
  if (asked.instanceId && asked.instanceId->empty()) return invalid("InstanceId can't be empty.");
  if (asked.rackId && asked.rackId->empty()) return invalid("RackId can't be empty.");
  if (asked.memberEpoch < kLeaveStatic) return invalid("MemberEpoch is invalid.");
  if (asked.memberId.empty() && (version >= kClientNamesMemberFrom || asked.memberEpoch != kJoin))
    return invalid("MemberId can't be empty.");
  if (asked.memberEpoch == kLeaveStatic && !asked.instanceId) return invalid("InstanceId can't be null.");
  if (asked.memberEpoch == kJoin) {
    if (asked.rebalanceTimeoutMs == -1) return invalid("RebalanceTimeoutMs must be provided in first request.");
    if (!asked.topicPartitions || !asked.topicPartitions->empty())
      return invalid("TopicPartitions must be empty when (re-)joining.");
    if (!asked.subscribedTopicNames && !asked.subscribedTopicRegex)
      return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
  }
  if (asked.serverAssignor && findAssignor(*asked.serverAssignor) == nullptr) {
    return failure(Error::unsupportedAssignor,
                   "ServerAssignor {} is not supported. Supported assignors: uniform, range.", *asked.serverAssignor);
  }
  return {};
}

Result<Response> ConsumerGroup::heartbeat(const Caller& caller, const wire::ConsumerGroupHeartbeatRequest& asked,
                                          const Now& now, const Write& write, Effects& effects,
                                          const std::function<Result<bool>()>& update) {
  if (!effects.canWrite) return keepAlive(asked, now);
  if (asked.memberEpoch < 0) return leave(asked, now, write, effects);
  Result<std::shared_ptr<TopicMatcher::Expression>> expression;  // stays compiled until the member's record uses it
  if (!asked.subscribedTopicRegex.value_or("").empty()) expression = matcher_.use(*asked.subscribedTopicRegex);
  if (!expression) return expression.failure();
  if (auto known = identify(asked, write, effects); !known) return known.failure();
  const std::string& id = asked.memberId;
  bool isNew = !members_.contains(id);
  auto changed = update ? update() : updateMember(caller, asked, write, effects);
  if (!changed) return changed.failure();
  Member& member = members_.at(id);
  member.sessionEnd = now.instant + session(member, now.image);
  member.classicEnd.reset();
  if (asked.memberEpoch == kJoin) member.activity = {.joined = now.wall};
  const auto& instance = asked.instanceId;
  refresh(*changed ? fmt::format("member {}{} {}", id, instance ? " (" + *instance + ")" : "",
                                 isNew ? "joined" : "changed its subscription")
                   : "",
          Assigning::batched, now, write, effects);

  std::optional<Assignment> owned;
  if (asked.topicPartitions) owned = fromTopicList(*asked.topicPartitions);
  if (type() == GroupType::share) owned.emplace();  // its members have nothing to revoke
  Assignment before = member.assigned;
  reconcile(id, owned, now, write);
  settleHistory(now, effects);

  Response response;
  response.memberId = id;
  response.memberEpoch = member.epoch;
  response.heartbeatIntervalMs = static_cast<int32_t>(heartbeatInterval(now) / 1ms);
  bool tellsAll = asked.rebalanceTimeoutMs != -1 && (asked.subscribedTopicNames || asked.subscribedTopicRegex) && owned;
  if (asked.memberEpoch == kJoin || tellsAll || before != member.assigned) {
    toTopicList(member.assigned, response.assignment.emplace().topicPartitions);
  } else {
    response.assignment.reset();
  }
  return response;
}

Result<Response> ConsumerGroup::keepAlive(const wire::ConsumerGroupHeartbeatRequest& asked, const Now& now) {
  auto found = members_.find(asked.memberId);
  if (found == members_.end() || asked.memberEpoch <= kJoin) return Error::coordinatorNotAvailable;
  Member& member = found->second;
  member.sessionEnd = now.instant + session(member, now.image);
  const bool reportsChange = asked.subscribedTopicNames || asked.subscribedTopicRegex || asked.topicPartitions ||
                             asked.serverAssignor || asked.rackId || asked.rebalanceTimeoutMs != -1;
  // The member may have revoked its partitions in time; only its report cannot be stored.
  if (member.revocationEnd && asked.topicPartitions &&
      !overlaps(fromTopicList(*asked.topicPartitions), member.pendingRevocation)) {
    member.revocationEnd = std::max(*member.revocationEnd, member.sessionEnd);
  }
  if (reportsChange || asked.memberEpoch != member.epoch) return Error::coordinatorNotAvailable;
  Response response;
  response.memberId = asked.memberId;
  response.memberEpoch = member.epoch;
  response.heartbeatIntervalMs = static_cast<int32_t>(heartbeatInterval(now) / 1ms);
  return response;
}

void ConsumerGroup::refresh(std::string reason, Assigning assigning, const Now& now, const Write& write,
                            Effects& effects) {
  if (!effects.canWrite) return;
  const int64_t version = matcher_.versionAt(now.image);
  // A target from a part of the matches would revoke the partitions of the other topics, for example after a load.
  const auto awaitsMatches = [&] { return targetEpoch_ >= kFirstEpoch && !subscriptions_.areResolved(now.image); };
  if (!reason.empty() || (hashedAt_ != version && !awaitsMatches())) {
    hashedAt_ = version;
    int64_t hash = metadataHash(now);
    if (reason.empty() && hash != hash_) reason = "the subscribed topics changed";
    if (!reason.empty()) bump(std::move(reason), hash, now, write, effects);
  }
  if (epoch_ <= targetEpoch_) return;
  // Members of a share or streams group do not wait while nobody has anything to do.
  const bool mayWait = type() == GroupType::consumer ||
                       std::ranges::any_of(target_, [](const auto& target) { return !target.second.empty(); });
  const bool waits = assigning == Assigning::batched && mayWait && assignedAt_ &&
                     now.instant - *assignedAt_ < assignmentInterval(now.image);
  if (!waits && !awaitsMatches()) assign(now, write);
}

Duration ConsumerGroup::assignmentInterval(const metadata::Image&) {
  return members_.size() > kBatchAssignmentsAbove ? kAssignmentInterval : Duration::zero();
}

bool ConsumerGroup::expectsChange(const Now& now) {
  return bumped_ && now.instant - *bumped_ < std::chrono::milliseconds(times(now.image).heartbeatMs);
}

// Nothing moves but with a heartbeat: who has to give something back hears of it in one, and who gets it in another. So
// they come closer together while the group is not stable, and for as long as somebody may not have heard of it.
Duration ConsumerGroup::heartbeatInterval(const Now& now) {
  Duration usual = std::chrono::milliseconds(times(now.image).heartbeatMs);
  bool moves = expectsChange(now) || state() != State::stable;
  return moves ? std::min(usual, kHeartbeatWhileMoving) : usual;
}

Duration ConsumerGroup::session(const Member& member, const metadata::Image& image) {
  return std::chrono::milliseconds(isClassic(member) ? member.wants.classicMemberMetadata->sessionTimeoutMs
                                                     : times(image).sessionMs);
}

wire::ConsumerGroupMemberMetadataValue ConsumerGroup::noWishes() {
  wire::ConsumerGroupMemberMetadataValue wants;
  wants.instanceId.reset();
  wants.rackId.reset();
  wants.subscribedTopicRegex = "";
  wants.serverAssignor.reset();
  wants.classicMemberMetadata.reset();
  return wants;
}

Result<void> ConsumerGroup::identify(const wire::ConsumerGroupHeartbeatRequest& asked, const Write& write,
                                     Effects& effects) {
  const bool joins = asked.memberEpoch == kJoin;
  if (asked.instanceId) {
    auto holder = instances_.find(*asked.instanceId);
    if (joins && holder != instances_.end() && holder->second != asked.memberId) {
      // A static member of the classic protocol never says that it leaves, so its new process may replace it at once.
      const Member& old = members_.at(holder->second);
      if (old.epoch != kLeaveStatic && !isClassic(old)) {
        return failure(Error::unreleasedInstanceId, "Static member {} is owned by member {}, which has not left.",
                       *asked.instanceId, holder->second);
      }
      replace(std::string(holder->second), asked.memberId, write, effects);
    } else if (!joins && holder == instances_.end()) {
      return failure(Error::unknownMemberId, "Instance id {} is unknown.", *asked.instanceId);
    } else if (!joins && holder->second != asked.memberId) {
      return failure(Error::fencedInstanceId, "Static member {} was taken over by member {}.", *asked.instanceId,
                     holder->second);
    }
  }
  auto found = members_.find(asked.memberId);
  if (found == members_.end()) {
    if (!joins) return failure(Error::unknownMemberId, "Member {} is not a member of group {}.", asked.memberId, id_);
    const int32_t sizeMax = type() == GroupType::share     ? settings_.shareSizeMax
                            : type() == GroupType::streams ? settings_.streamsSizeMax
                                                           : settings_.consumerSizeMax;
    if (members_.size() >= static_cast<size_t>(sizeMax))
      return failure(Error::groupMaxSizeReached, "The group has reached its maximum size of {} members.", sizeMax);
    return {};
  }
  const Member& member = found->second;
  if (joins || asked.memberEpoch == member.epoch) return {};
  // The answer that told it its new epoch was lost: it may go on, if it has nothing that is not its own.
  bool missedOne = asked.memberEpoch == member.previousEpoch &&
                   (!asked.topicPartitions || contains(member.assigned, fromTopicList(*asked.topicPartitions)));
  if (missedOne && asked.memberEpoch < member.epoch) return {};
  return failure(Error::fencedMemberEpoch,
                 "The member epoch is {}, but the request has {}. The member must abandon its partitions and rejoin.",
                 member.epoch, asked.memberEpoch);
}

// A static member that comes back under another id takes the place, the target and the partitions of the old one.
void ConsumerGroup::replace(const std::string& oldId, const std::string& newId, const Write& write, Effects& effects) {
  effects.notes.push_back(
      {"group-member-replaced", fmt::format("{}: static member {} restarted; member id {} replaces {}", id_,
                                            members_.at(oldId).wants.instanceId.value_or(""), newId, oldId)});
  Buffer wants = memberValue(oldId, members_.at(oldId).wants);
  Assignment assigned = members_.at(oldId).assigned, target = target_[oldId];
  remove(oldId, write);
  write(recordOf(Kind::member, newId, std::move(wants)));
  write(recordOf(Kind::target, newId, targetValue(target)));
  writeCurrent(newId, {.epoch = kJoin, .previousEpoch = kJoin, .state = 0, .assigned = assigned, .pending = {}}, write);
}

// A partition keeps its assignment epoch for as long as the member owns it. A static member that leaves holds its
// partitions for a successor, whose epochs start again.
void ConsumerGroup::writeCurrent(const std::string& id, const CurrentAssignment& next, const Write& write) {
  const AssignmentEpochs& before = members_.at(id).assignedAt;
  wire::ConsumerGroupCurrentMemberAssignmentValue value{
      .memberEpoch = next.epoch, .previousMemberEpoch = next.previousEpoch, .state = next.state};
  toTopicList(next.assigned, value.assignedPartitions);
  toTopicList(next.pending, value.partitionsPendingRevocation);
  for (auto* part : {&value.assignedPartitions, &value.partitionsPendingRevocation}) {
    for (auto& topic : *part) {
      auto& epochs = topic.assignmentEpochs.emplace();
      for (int32_t partition : topic.partitions) {
        auto kept = before.find({topic.topicId, partition});
        epochs.push_back(next.epoch <= kJoin ? kJoin : kept != before.end() ? kept->second : next.epoch);
      }
    }
  }
  write(recordOf(Kind::current, id, currentValue(value)));
}

Result<bool> ConsumerGroup::updateMember(const Caller& caller, const wire::ConsumerGroupHeartbeatRequest& asked,
                                         const Write& write, const Effects& effects) {
  auto found = members_.find(asked.memberId);
  const bool isNew = found == members_.end();
  const bool isPlain = !asked.subscribedTopicNames && !asked.subscribedTopicRegex && !asked.serverAssignor &&
                       !asked.rackId && asked.rebalanceTimeoutMs == -1;
  if (!isNew && isPlain && !isClassic(found->second) && found->second.wants.clientId == caller.clientId &&
      found->second.wants.clientHost == caller.host &&
      found->second.wants.regexPrincipal == regexPrincipalOf(found->second.wants, caller) &&
      (found->second.wants.regexPrincipal.empty() ||
       found->second.wants.regexPrincipalAlias == caller.principalAlias)) {
    return false;  // the usual heartbeat, which must not pay for a copy of the subscription
  }
  wire::ConsumerGroupMemberMetadataValue wants = isNew ? noWishes() : found->second.wants;
  wants.classicMemberMetadata.reset();
  if (asked.instanceId) wants.instanceId = asked.instanceId;
  if (asked.rackId) wants.rackId = asked.rackId;
  if (asked.rebalanceTimeoutMs != -1) wants.rebalanceTimeoutMs = asked.rebalanceTimeoutMs;
  if (asked.serverAssignor || asked.memberEpoch == kJoin) wants.serverAssignor = asked.serverAssignor;
  if (asked.subscribedTopicNames) {
    std::set<std::string> sorted(asked.subscribedTopicNames->begin(), asked.subscribedTopicNames->end());
    wants.subscribedTopicNames.assign(sorted.begin(), sorted.end());
  }
  if (asked.subscribedTopicRegex) wants.subscribedTopicRegex = asked.subscribedTopicRegex;
  wants.clientId = caller.clientId;
  wants.clientHost = caller.host;
  wants.regexPrincipal = regexPrincipalOf(wants, caller);
  wants.regexPrincipalAlias = wants.regexPrincipal.empty() ? "" : caller.principalAlias.substr(0, INT16_MAX);
  bool changed = isNew || wants.regexPrincipalAlias != found->second.wants.regexPrincipalAlias ||
                 wants.regexPrincipal != found->second.wants.regexPrincipal ||
                 wants.subscribedTopicNames != found->second.wants.subscribedTopicNames ||
                 wants.subscribedTopicRegex != found->second.wants.subscribedTopicRegex;
  if (!isNew && wants == found->second.wants) return false;
  LogRecord record = recordOf(Kind::member, asked.memberId, memberValue(asked.memberId, wants));
  if (record.sizeBytes() > effects.batchBytesMax) {
    return failure(Error::invalidRequest, "The subscription needs {} bytes; the limit is {}.", record.sizeBytes(),
                   effects.batchBytesMax);
  }
  return writeMember(std::move(record), write) || changed;
}

bool ConsumerGroup::writeMember(LogRecord record, const Write& write) const {
  const std::string before = preferredAssignor();
  write(std::move(record));
  return preferredAssignor() != before;
}

// Members have gone.
void ConsumerGroup::lost(std::string reason, const Now& now, const Write& write, Effects& effects) {
  if (isForClassic()) return begin(reason, now, effects);  // its members may go on with their generation
  bump(std::move(reason), metadataHash(now), now, write, effects);
  if (members_.empty()) emptySince_ = now.wall;
  settleHistory(now, effects);
}

void ConsumerGroup::bump(std::string reason, int64_t hash, const Now& now, const Write& write, Effects& effects) {
  begin(reason, now, effects);
  bumped_ = now.instant;
  write(recordOf(Kind::group, {}, groupValue(std::max(epoch_ + 1, kFirstEpoch), hash)));
}

void ConsumerGroup::begin(const std::string& reason, const Now& now, Effects& effects) {
  effects.notes.push_back({"group-rebalance", fmt::format("{}: rebalancing after epoch {}: {}", id_, epoch_, reason)});
  noteRebalance(history_, reason, epoch_, now.wall);
}

void ConsumerGroup::settleHistory(const Now& now, Effects& effects) {
  if (history_.empty() || history_.back().ended != kNoTimestamp) return;
  State at = state();
  if (at != State::stable && at != State::empty) return;
  history_.back().ended = now.wall;
  history_.back().generation = epoch_;
  history_.back().members = members_.size();
  effects.groupEvents.push_back({id_, history_.back()});
  effects.notes.push_back({at == State::empty ? "group-empty" : "group-stable",
                           fmt::format("{}: {} at epoch {} (members: {})", id_, at == State::empty ? "empty" : "stable",
                                       epoch_, members_.size())});
}

// The one that most members ask for; of equals the first by name.
std::string ConsumerGroup::preferredAssignor() const {
  std::map<std::string, int> votes;
  for (const auto& [id, member] : members_) {
    if (member.wants.serverAssignor) ++votes[*member.wants.serverAssignor];
  }
  std::string best(kDefaultAssignor);
  int most = 0;
  for (const auto& [name, count] : votes) {
    if (count > most && findAssignor(name) != nullptr) {
      most = count;
      best = name;
    }
  }
  return best;
}

AssignorInput ConsumerGroup::assignorInput(const metadata::Image& image) const {
  AssignorInput input;
  for (const auto& topic : subscriptions_.topics(image)) input.partitions[topic->id] = topic->partitionCount();
  for (const auto& [id, member] : members_) {
    AssignorInput::Member& in = input.members[id];
    in.instance = member.wants.instanceId;
    if (member.subscription) in.topics = subscriptions_.topicsOf(*member.subscription, image);
    if (auto before = target_.find(id); before != target_.end()) in.before = before->second;
  }
  return input;
}

ConsumerGroup::Targets ConsumerGroup::computeTarget(const Now& now, const Write&) {
  return findAssignor(preferredAssignor())(assignorInput(now.image));
}

void ConsumerGroup::writeTargetEpoch(const Now& now, const Write& write) {
  write(recordOf(Kind::targetEpoch, {},
                 writeValue(wire::ConsumerGroupTargetAssignmentMetadataValue{epoch_, now.wall.value()})));
}

void ConsumerGroup::assign(const Now& now, const Write& write) {
  assignedAt_ = now.instant;
  for (auto& [id, assignment] : computeTarget(now, write)) {
    auto before = target_.find(id);
    if (before == target_.end() || before->second != assignment)
      write(recordOf(Kind::target, id, targetValue(assignment)));
  }
  writeTargetEpoch(now, write);
}

bool ConsumerGroup::isFree(const TopicId& topic, int32_t partition, const std::string& forWhom) const {
  auto owner = owners_.find({topic, partition});
  return owner == owners_.end() || owner->second == forWhom;
}

Assignment ConsumerGroup::toRevoke(const std::string& id) const {
  return without(members_.at(id).assigned, target_.at(id));
}

void ConsumerGroup::reconcile(const std::string& id, const std::optional<Assignment>& owned, const Now& now,
                              const Write& write) {
  Member& member = members_.at(id);
  // Without a list of what it owns it may still have all that it was given.
  auto stillOwns = [&](const Assignment& what) { return !what.empty() && (!owned || overlaps(*owned, what)); };
  if (member.state == MemberState::stable && member.epoch == targetEpoch_) return;
  if (member.state == MemberState::unrevoked && stillOwns(member.pendingRevocation)) return;

  const Assignment& target = target_[id];
  CurrentAssignment next{
      .epoch = targetEpoch_, .previousEpoch = member.epoch, .state = 0, .assigned = {}, .pending = {}};
  Assignment tooMuch = toRevoke(id);
  Assignment missing = without(target, member.assigned);
  bool hasUnreleased = false;
  for (auto topic = missing.begin(); topic != missing.end();) {
    hasUnreleased |=
        std::erase_if(topic->second, [&](int32_t partition) { return !isFree(topic->first, partition, id); }) > 0;
    topic = topic->second.empty() ? missing.erase(topic) : std::next(topic);
  }
  next.assigned = without(member.assigned, tooMuch);
  if (stillOwns(tooMuch)) {
    next.state = static_cast<int8_t>(MemberState::unrevoked);
    next.epoch = member.epoch;
    next.previousEpoch = member.previousEpoch;
    next.pending = std::move(tooMuch);
  } else {
    for (const auto& [topic, partitions] : missing) next.assigned[topic].insert(partitions.begin(), partitions.end());
    if (hasUnreleased) next.state = static_cast<int8_t>(MemberState::unreleased);
    if (member.epoch == targetEpoch_) next.previousEpoch = member.previousEpoch;
  }
  changeRoles(id, next.assigned);
  bool isSame = next.epoch == member.epoch && next.state == static_cast<int8_t>(member.state) &&
                next.assigned == member.assigned && next.pending == member.pendingRevocation;
  if (!isSame) writeCurrent(id, next, write);
  if (member.state == MemberState::unrevoked) {
    // Each revocation has its own time, also right after another.
    member.revocationEnd = now.instant + std::chrono::milliseconds(member.wants.rebalanceTimeoutMs);
  } else {
    member.revocationEnd.reset();
  }
}

Result<Response> ConsumerGroup::leave(const wire::ConsumerGroupHeartbeatRequest& asked, const Now& now,
                                      const Write& write, Effects& effects) {
  const std::string& id = asked.memberId;
  if (asked.instanceId) {
    auto holder = instances_.find(*asked.instanceId);
    if (holder == instances_.end())
      return failure(Error::unknownMemberId, "Instance id {} is unknown.", *asked.instanceId);
    if (holder->second != id)
      return failure(Error::fencedInstanceId, "Static member {} was taken over by member {}.", *asked.instanceId,
                     holder->second);
  }
  auto found = members_.find(id);
  if (found == members_.end())
    return failure(Error::unknownMemberId, "Member {} is not a member of group {}.", id, id_);
  Response response;
  response.memberId = id;
  response.memberEpoch = asked.memberEpoch;
  response.assignment.reset();
  noteDeparture(id, Departure::Cause::left, now, effects);
  if (asked.memberEpoch == kLeaveStatic) {  // it means to come back within its session
    Member& member = found->second;
    member.revocationEnd.reset();
    writeCurrent(
        id,
        {.epoch = kLeaveStatic, .previousEpoch = member.epoch, .state = 0, .assigned = member.assigned, .pending = {}},
        write);
    return response;
  }
  remove(id, write);
  lost(fmt::format("member {} left", id), now, write, effects);
  return response;
}

Error ConsumerGroup::removeMember(const wire::LeaveGroupRequest::MemberIdentity& asked, const Now& now,
                                  const Write& write, Effects& effects) {
  std::string id = asked.memberId;
  if (asked.groupInstanceId) {
    auto holder = instances_.find(*asked.groupInstanceId);
    if (holder == instances_.end()) return Error::unknownMemberId;
    if (!id.empty() && holder->second != id) return Error::fencedInstanceId;
    id = holder->second;
  }
  if (!members_.contains(id)) return Error::unknownMemberId;
  const bool leaves = isClassic(members_.at(id));  // LeaveGroup is its own way to leave
  noteDeparture(id, Departure::Cause::left, now, effects, asked.reason.value_or(""));
  remove(id, write);
  lost(fmt::format("member {} {}{}", id, leaves ? "left" : "was removed",
                   asked.reason && !asked.reason->empty() ? ": " + *asked.reason : ""),
       now, write, effects);
  return Error::none;
}

void ConsumerGroup::noteDeparture(const std::string& id, Departure::Cause cause, const Now& now, Effects& effects,
                                  std::string_view reason) {
  effects.groupEvents.push_back({id_, Departure{now.wall, profileOf(id, now.image), cause, std::string(reason)}});
}

void ConsumerGroup::remove(const std::string& id, const Write& write) {
  const std::string member = id;  // `id` may lie in what goes
  write(recordOf(Kind::current, member));
  write(recordOf(Kind::target, member));
  write(recordOf(Kind::member, member));
}

void ConsumerGroup::expire(const Now& now, const Write& write, Effects& effects) {
  using Cause = Departure::Cause;
  std::vector<std::tuple<std::string, Cause, std::string>> gone;
  for (const auto& [id, member] : members_) {
    if (member.isInvalid) {
      gone.emplace_back(id, Cause::invalid, fmt::format("{} has an id or name longer than {} bytes", id, INT16_MAX));
    } else if (member.sessionEnd <= now.instant) {
      gone.emplace_back(id, Cause::sessionTimeout, fmt::format("the session of {} timed out", id));
    } else if (member.revocationEnd && *member.revocationEnd <= now.instant) {
      gone.emplace_back(id, Cause::missedRevocation,
                        fmt::format("{} did not revoke its partitions within the rebalance timeout", id));
    } else if (member.classicEnd && *member.classicEnd <= now.instant) {
      gone.emplace_back(id, Cause::missedJoin,
                        fmt::format("{} did not send JoinGroup or SyncGroup within the rebalance timeout", id));
    }
  }
  for (const auto& [id, cause, reason] : gone) {
    noteDeparture(id, cause, now, effects);
    effects.notes.push_back({"group-member-removed", fmt::format("{}: {}", id_, reason)});
    remove(id, write);
    lost(reason, now, write, effects);
  }
}

}  // namespace mq::coordinator
