// ClassicGroup: rebalancing, and what members ask of a group they belong to. Joining is in classic_join.cc.
#include "coordinator/classic_group.h"

#include <algorithm>

#include "base/check.h"
#include "coordinator/consumer_protocol.h"
#include "coordinator/records.h"
#include "wire/text.h"

namespace mq::coordinator {
namespace {

constexpr size_t kReasonMax = 512;
// How often a rebalance looks again for static members that are all absent. A rebalance timeout may be 0.
constexpr Duration kAbsentMembersCheckMin = 1s;

Duration ofMs(int32_t ms) { return std::chrono::milliseconds(ms); }
int32_t inMs(Duration duration) { return static_cast<int32_t>(duration / 1ms); }

}  // namespace

void noteRebalance(std::deque<Rebalance>& history, std::string_view reason, int32_t generation, WallMs now) {
  const std::string text(wire::truncated(reason, kReasonMax));
  if (!history.empty() && history.back().ended == kNoTimestamp) {
    if (history.back().reason.size() < kReasonMax) history.back().reason += "; then " + text;
    return;
  }
  if (history.size() == kHistoryMax) history.pop_front();
  history.push_back({.began = now, .generation = generation, .reason = text});
}

GroupState ClassicGroup::reportedState() const {
  switch (state_) {
    case State::empty: return GroupState::empty;
    case State::preparingRebalance: return GroupState::preparingRebalance;
    case State::completingRebalance: return GroupState::completingRebalance;
    case State::stable: return GroupState::stable;
  }
  return GroupState::dead;
}

ClassicGroup::ClassicGroup(std::string id, const GroupSettings& settings, const wire::GroupMetadataValue& record)
    : id_(std::move(id)),
      settings_(settings),
      state_(record.members.empty() ? State::empty : State::stable),
      recorded_(true),
      stateSince_(record.currentStateTimestamp),
      generation_(record.generation),
      protocolType_(record.protocolType),
      protocol_(record.protocol),
      leader_(record.leader.value_or("")) {
  for (const auto& from : record.members) {
    ClassicMember member{
        .id = from.memberId,
        .instance = from.groupInstanceId,
        .clientId = from.clientId,
        .clientHost = from.clientHost,
        .rebalanceTimeout = ofMs(from.rebalanceTimeout >= 0 ? from.rebalanceTimeout : from.sessionTimeout),
        .sessionTimeout = ofMs(from.sessionTimeout),
        .assignment = wire::Blob::copyOf(from.assignment.view())};
    if (protocol_) member.protocols.push_back({*protocol_, wire::Blob::copyOf(from.subscription.view()), {}});
    if (!members_.contains(member.id)) take(std::move(member));
  }
  if (!members_.contains(leader_)) leader_ = members_.empty() ? std::string() : members_.begin()->first;
}

void ClassicGroup::take(ClassicMember&& from) {
  std::string id = from.id;
  Member member;
  static_cast<ClassicMember&>(member) = std::move(from);
  member.isNew = false;
  if (member.instance) instances_[*member.instance] = id;
  countProtocols(member, 1);
  members_.insert_or_assign(std::move(id), std::move(member));
}

// --- to and from the consumer protocol

ClassicGroup::ClassicGroup(std::string id, const GroupSettings& settings, Migrated from, const Now& now,
                           Effects& effects)
    : id_(std::move(id)),
      settings_(settings),
      state_(State::stable),
      stateSince_(now.wall),
      generation_(from.generation),
      protocolType_(kConsumerProtocol),
      history_(std::move(from.history)) {
  for (ClassicMember& member : from.members) take(std::move(member));
  MQ_CHECK(!members_.empty(), id_);
  leader_ = members_.begin()->first;
  protocol_ = select();
  restart(now);
  record(effects);  // if the log refuses it, the record after the rebalance is the group's first
  prepare("the last member that used the consumer protocol left", now, effects);
}

ClassicGroup::Migrated ClassicGroup::release(Effects& effects) {
  Migrated to{.generation = generation_, .members = {}, .history = std::move(history_)};
  for (auto& [id, member] : members_) {
    if (member.join) effects.answer(std::move(member.join), Error::rebalanceInProgress);
    if (member.sync) effects.answer(std::move(member.sync), Error::rebalanceInProgress);
    if (!member.isNew) to.members.push_back(std::move(static_cast<ClassicMember&>(member)));
  }
  return to;
}

void ClassicGroup::restart(const Now& now) {
  for (auto& [id, member] : members_) keepAlive(member, now);
}

// --- members that are there

Error ClassicGroup::known(const std::string& member, const std::optional<std::string>& instance) const {
  if (instance) {
    auto holder = instances_.find(*instance);
    if (holder == instances_.end()) return Error::unknownMemberId;
    if (holder->second != member) return Error::fencedInstanceId;
  }
  return members_.contains(member) ? Error::none : Error::unknownMemberId;
}

Error ClassicGroup::heartbeat(const std::string& id, const std::optional<std::string>& instance, int32_t generation,
                              const Now& now) {
  if (Error error = known(id, instance); error != Error::none) return error;
  if (generation != generation_) return Error::illegalGeneration;
  keepAlive(members_.at(id), now);
  return state_ == State::preparingRebalance ? Error::rebalanceInProgress : Error::none;
}

Error ClassicGroup::admitCommit(const std::string& id, const std::optional<std::string>& instance, int32_t generation,
                                const Now& now, CommitKind kind) {
  const bool isPlain = kind == CommitKind::plain;
  if (generation < 0 && isEmpty()) return Error::none;  // a consumer without a group protocol, or a tool
  if (generation < 0 && id.empty() && !instance) return isPlain ? Error::unknownMemberId : Error::none;
  if (Error error = known(id, instance); error != Error::none) return error;
  if (generation != generation_) return Error::illegalGeneration;
  if (isPlain && state_ == State::completingRebalance) return Error::rebalanceInProgress;
  Member& member = members_.at(id);
  keepAlive(member, now);
  member.activity.committed = now.wall;
  return Error::none;
}

void ClassicGroup::sync(wire::SyncGroupRequest&& asked, const Now& now, SyncAnswer answer, Effects& effects) {
  if (Error error = known(asked.memberId, asked.groupInstanceId); error != Error::none)
    return effects.answer(std::move(answer), error);
  if (asked.generationId != generation_) return effects.answer(std::move(answer), Error::illegalGeneration);
  if ((asked.protocolType && *asked.protocolType != protocolType_) ||
      (asked.protocolName && asked.protocolName != protocol_)) {
    return effects.answer(std::move(answer), Error::inconsistentGroupProtocol);
  }
  Member& member = members_.at(asked.memberId);
  switch (state_) {
    case State::empty: return effects.answer(std::move(answer), Error::unknownMemberId);
    case State::preparingRebalance: return effects.answer(std::move(answer), Error::rebalanceInProgress);
    case State::completingRebalance:
      unsynced_.erase(member.id);
      keepAlive(member, now);
      if (member.sync) effects.answer(std::move(member.sync), Error::rebalanceInProgress);  // asked again
      member.sync = std::move(answer);
      if (member.id == leader_) becomeStable(asked, now, effects);
      return;
    case State::stable:
      unsynced_.erase(member.id);
      keepAlive(member, now);
      wire::SyncGroupResponse response;
      response.protocolType = protocolType_;
      response.protocolName = protocol_;
      response.assignment = member.assignment;
      return effects.answer(std::move(answer), std::move(response));
  }
}

void ClassicGroup::becomeStable(wire::SyncGroupRequest& asked, const Now& now, Effects& effects) {
  for (auto& [id, member] : members_) member.assignment = {};
  for (auto& given : asked.assignments) {
    auto found = members_.find(given.memberId);
    if (found != members_.end()) found->second.assignment = std::move(given.assignment);
  }
  enter(State::stable, now);
  if (Error error = record(effects); error != Error::none) {
    for (auto& [id, member] : members_) {
      member.assignment = {};
      if (!member.sync) continue;
      keepAlive(member, now);
      effects.answer(std::move(member.sync), error);
    }
    return prepare(effects.canWrite ? "the assignment is too large for one record of __consumer_offsets"
                                    : "the assignment cannot be stored because __consumer_offsets refuses writes",
                   now, effects);
  }
  for (auto& [id, member] : members_) {
    if (!member.sync) continue;
    keepAlive(member, now);
    wire::SyncGroupResponse response;
    response.protocolType = protocolType_;
    response.protocolName = protocol_;
    response.assignment = member.assignment;
    effects.answer(std::move(member.sync), std::move(response));
  }
  endRebalance(now, effects);
  effects.notes.push_back({"group-stable", fmt::format("{}: stable at generation {} (members: {}, protocol: {})", id_,
                                                       generation_, members_.size(), protocol_.value_or("none"))});
}

wire::LeaveGroupResponse::MemberResponse ClassicGroup::leave(const wire::LeaveGroupRequest::MemberIdentity& asked,
                                                             const Now& now, Effects& effects) {
  wire::LeaveGroupResponse::MemberResponse left;
  left.memberId = asked.memberId;
  left.groupInstanceId = asked.groupInstanceId;
  std::string id = asked.memberId;
  if (asked.groupInstanceId && id.empty()) {  // by an administrator, who knows the instance alone
    auto holder = instances_.find(*asked.groupInstanceId);
    if (holder != instances_.end()) id = holder->second;
  }
  if (!asked.groupInstanceId && pending_.erase(id) > 0) {
    completeIfAllJoined(now, effects);
    return left;
  }
  left.errorCode = known(id, asked.groupInstanceId);
  if (left.errorCode != Error::none) return left;
  remove(id, Departure::Cause::left, now, effects, asked.reason.value_or(""));
  removed(fmt::format("member {} left{}", id, asked.reason && !asked.reason->empty() ? ": " + *asked.reason : ""), now,
          effects);
  return left;
}

void ClassicGroup::remove(const std::string& id, Departure::Cause cause, const Now& now, Effects& effects,
                          std::string_view reason) {
  auto found = members_.find(id);
  if (found == members_.end()) return;
  Member& member = found->second;
  effects.groupEvents.push_back({id_, Departure{now.wall, profileOf(member), cause, std::string(reason)}});
  if (member.join) effects.answer(std::move(member.join), Error::unknownMemberId);
  if (member.sync) effects.answer(std::move(member.sync), Error::unknownMemberId);
  countProtocols(member, -1);
  if (member.instance) {
    auto holder = instances_.find(*member.instance);
    if (holder != instances_.end() && holder->second == id) instances_.erase(holder);
  }
  unsynced_.erase(id);
  members_.erase(found);
  if (leader_ == id) leader_ = members_.empty() ? std::string() : members_.begin()->first;
}

void ClassicGroup::removed(std::string reason, const Now& now, Effects& effects) {
  switch (state_) {
    case State::empty: return;
    case State::completingRebalance:
    case State::stable: return prepare(std::move(reason), now, effects);
    case State::preparingRebalance: return completeIfAllJoined(now, effects);
  }
}

// --- rebalancing

void ClassicGroup::enter(State state, const Now& now) {
  state_ = state;
  stateSince_ = now.wall;
}

void ClassicGroup::endRebalance(const Now& now, Effects& effects) {
  if (history_.empty()) return;
  history_.back().ended = now.wall;
  history_.back().generation = generation_;
  history_.back().members = members_.size();
  effects.groupEvents.push_back({id_, history_.back()});
}

void ClassicGroup::prepare(std::string reason, const Now& now, Effects& effects) {
  for (auto& [id, member] : members_) {
    if (member.sync) {
      effects.answer(std::move(member.sync), Error::rebalanceInProgress);
    }
    if (state_ == State::completingRebalance) member.assignment = {};
  }
  unsynced_.clear();
  initial_ = state_ == State::empty;
  enter(State::preparingRebalance, now);
  effects.notes.push_back(
      {"group-rebalance", fmt::format("{}: rebalancing after generation {}: {}", id_, generation_, reason)});
  noteRebalance(history_, reason, generation_, now.wall);
  Duration atMost = rebalanceTimeoutMax();
  if (initial_) {
    Duration delay = std::min(settings_.initialDelay, atMost);
    joinEnd_ = now.instant + delay;
    delayLeft_ = atMost - delay;
    joinedMeanwhile_ = false;
    if (delay == Duration::zero()) joinTimeIsUp(now, effects);
  } else {
    joinEnd_ = now.instant + atMost;
    completeIfAllJoined(now, effects);
  }
}

bool ClassicGroup::allJoined() const {
  return pending_.empty() && std::all_of(members_.begin(), members_.end(),
                                         [](const auto& entry) { return static_cast<bool>(entry.second.join); });
}

void ClassicGroup::completeIfAllJoined(const Now& now, Effects& effects) {
  if (state_ == State::preparingRebalance && !initial_ && allJoined()) completeJoin(now, effects);
}

void ClassicGroup::joinTimeIsUp(const Now& now, Effects& effects) {
  if (initial_ && joinedMeanwhile_ && delayLeft_ > Duration::zero()) {
    joinedMeanwhile_ = false;
    Duration delay = std::min(settings_.initialDelay, delayLeft_);
    delayLeft_ -= delay;
    joinEnd_ = now.instant + delay;
    return;
  }
  completeJoin(now, effects);
}

void ClassicGroup::completeJoin(const Now& now, Effects& effects) {
  std::vector<std::string> absent;
  for (auto& [id, member] : members_) {
    if (!member.join && !member.instance) absent.push_back(id);  // a static one keeps its place for its session
  }
  for (const std::string& id : absent) {
    effects.notes.push_back(
        {"group-member-removed", fmt::format("{}: member {} did not rejoin within the rebalance timeout", id_, id)});
    remove(id, Departure::Cause::missedJoin, now, effects);
  }
  initial_ = false;
  auto leader = members_.find(leader_);
  if (!members_.empty() && (leader == members_.end() || !leader->second.join)) {
    auto present = std::find_if(members_.begin(), members_.end(),
                                [](const auto& entry) { return static_cast<bool>(entry.second.join); });
    if (present == members_.end()) {  // static members alone, none of them here: until their sessions end
      joinEnd_ = now.instant + std::max(rebalanceTimeoutMax(), kAbsentMembersCheckMin);
      return;
    }
    leader_ = present->first;
  }
  ++generation_;
  if (members_.empty()) {
    protocol_.reset();
    enter(State::empty, now);
    record(effects);  // if the log refuses it, the next coordinator lets the recorded sessions expire again
    endRebalance(now, effects);
    effects.notes.push_back({"group-empty", fmt::format("{}: empty at generation {}", id_, generation_)});
    return;
  }
  protocol_ = select();
  enter(State::completingRebalance, now);
  syncEnd_ = now.instant + rebalanceTimeoutMax();
  for (auto& [id, member] : members_) {
    unsynced_.insert(id);
    keepAlive(member, now);
    member.isNew = false;
    if (member.join) answerNow(member, std::move(member.join), effects);
  }
}

std::optional<std::string> ClassicGroup::select() const {
  auto candidate = [&](const std::string& name) {
    auto count = protocolCounts_.find(name);
    return count != protocolCounts_.end() && count->second == static_cast<int>(members_.size());
  };
  std::map<std::string, int> votes;
  for (const auto& [id, member] : members_) {
    for (const auto& protocol : member.protocols) {
      if (!candidate(protocol.name)) continue;
      ++votes[protocol.name];
      break;
    }
  }
  // Of equals the one that the leader would rather have.
  std::optional<std::string> best;
  int most = 0;
  for (const auto& protocol : members_.at(leader_).protocols) {
    auto count = votes.find(protocol.name);
    if (count != votes.end() && count->second > most) {
      most = count->second;
      best = protocol.name;
    }
  }
  return best;
}

Duration ClassicGroup::rebalanceTimeoutMax() const {
  Duration longest{};
  for (const auto& [id, member] : members_) longest = std::max(longest, member.rebalanceTimeout);
  return longest;
}

void ClassicGroup::countProtocols(const Member& member, int by) {
  std::set<std::string_view> counted;  // a request may list a protocol twice
  for (const auto& protocol : member.protocols) {
    if (!counted.insert(protocol.name).second) continue;
    auto at = protocolCounts_.try_emplace(protocol.name, 0).first;
    at->second += by;
    if (at->second == 0) protocolCounts_.erase(at);
  }
}

// --- time

std::optional<Instant> ClassicGroup::deadline() const {
  std::optional<Instant> first;
  auto consider = [&](Instant at) { first = first ? std::min(*first, at) : at; };
  for (const auto& [id, until] : pending_) consider(until);
  for (const auto& [id, member] : members_) {
    if (!member.isWaiting() || member.isNew) consider(member.sessionEnd);
  }
  if (state_ == State::preparingRebalance) consider(joinEnd_);
  if (!unsynced_.empty()) consider(syncEnd_);
  return first;
}

void ClassicGroup::expire(const Now& now, Effects& effects) {
  if (std::erase_if(pending_, [&](const auto& entry) { return entry.second <= now.instant; }) > 0) {
    completeIfAllJoined(now, effects);
  }
  std::vector<std::string> gone;
  for (const auto& [id, member] : members_) {
    if (member.sessionEnd <= now.instant && (!member.isWaiting() || member.isNew)) gone.push_back(id);
  }
  if (!unsynced_.empty() && syncEnd_ <= now.instant) {
    std::vector<std::string> late(unsynced_.begin(), unsynced_.end());
    for (const std::string& id : late) remove(id, Departure::Cause::missedSync, now, effects);
    removed(fmt::format("{} did not send SyncGroup within the rebalance timeout", fmt::join(late, ", ")), now, effects);
  } else if (!gone.empty()) {
    for (const std::string& id : gone) {
      effects.notes.push_back({"group-member-removed", fmt::format("{}: the session of {} timed out", id_, id)});
      remove(id, Departure::Cause::sessionTimeout, now, effects);
    }
    removed(fmt::format("the session of {} timed out", fmt::join(gone, ", ")), now, effects);
  }
  if (state_ == State::preparingRebalance && joinEnd_ <= now.instant) joinTimeIsUp(now, effects);
}

// --- what is told

Error ClassicGroup::record(Effects& effects) {
  wire::GroupMetadataValue value;
  value.protocolType = protocolType_;
  value.generation = generation_;
  value.protocol = protocol_;
  value.leader = leader_.empty() ? std::nullopt : std::optional(leader_);
  value.currentStateTimestamp = stateSince_.value();
  for (const auto& [id, member] : members_) {
    value.members.push_back({.memberId = id,
                             .groupInstanceId = member.instance,
                             .clientId = member.clientId,
                             .clientHost = member.clientHost,
                             .rebalanceTimeout = inMs(member.rebalanceTimeout),
                             .sessionTimeout = inMs(member.sessionTimeout),
                             .subscription = wire::Blob(subscriptionOf(member)),
                             .assignment = wire::Blob(member.assignment.view())});
  }
  LogRecord made = groupRecord(id_, value);
  if (Error error = effects.admit(made.sizeBytes(), Error::unknownServerError); error != Error::none) return error;
  recorded_ = true;
  effects.records.push_back(std::move(made));
  return Error::none;
}

const Bytes ClassicGroup::subscriptionOf(const Member& member) const {
  for (const auto& protocol : member.protocols) {
    if (protocol.name == protocol_) return protocol.metadata.view();
  }
  return {};
}

bool ClassicGroup::isOfConsumers() const {
  return protocolType_ == kConsumerProtocol && std::all_of(members_.begin(), members_.end(), [](const auto& entry) {
           const auto& protocols = entry.second.protocols;
           return !protocols.empty() && readSubscription(protocols.front().metadata.view());
         });
}

bool ClassicGroup::needsUserData() const {
  if (protocol_ == "cooperative-sticky") return false;  // librdkafka only echoes the subscription's data
  return std::ranges::any_of(members_, [](const auto& entry) {
    const Member& member = entry.second;
    // During a rebalance there may be no assignment to look at, so Kafka Streams is also known by its assignor's name.
    return hasUserData(member.assignment.view()) ||
           (!member.protocols.empty() && member.protocols.front().name == kStreamsAssignor);
  });
}

bool ClassicGroup::subscribes(std::string_view topic) const {
  if (protocolType_ != kConsumerProtocol) return false;
  for (const auto& [id, member] : members_) {
    for (const auto& protocol : member.protocols) {
      auto read = readSubscription(protocol.metadata.view());
      if (!read || std::find(read->topics.begin(), read->topics.end(), topic) != read->topics.end()) return true;
    }
  }
  return false;
}

wire::DescribeGroupsResponse::DescribedGroup ClassicGroup::describe() const {
  wire::DescribeGroupsResponse::DescribedGroup group;
  group.groupId = id_;
  group.groupState = kafkaName(reportedState());
  group.protocolType = protocolType_;
  bool isStable = state_ == State::stable;
  if (isStable) group.protocolData = protocol_.value_or("");
  for (const auto& [id, member] : members_) {
    auto& described = group.members.emplace_back();
    described.memberId = id;
    described.groupInstanceId = member.instance;
    described.clientId = member.clientId;
    described.clientHost = member.clientHost;
    if (!isStable) continue;
    described.memberMetadata = wire::Blob::copyOf(subscriptionOf(member));
    described.memberAssignment = wire::Blob::copyOf(member.assignment.view());
  }
  return group;
}

}  // namespace mq::coordinator
