#include "cli/pipes/share_member.h"

#include <algorithm>
#include <random>
#include <thread>

#include "base/address.h"
#include "base/random.h"
#include "cli/client/config_admin.h"
#include "cli/client/failover.h"
#include "cli/client/share_starts.h"
#include "cli/flag_values.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "formats/json_tree.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"
#include "wire/share_fetch_request.h"
#include "wire/share_group_describe_request.h"
#include "wire/share_group_describe_response.h"
#include "wire/share_group_heartbeat_request.h"
#include "wire/share_group_heartbeat_response.h"

namespace mq::cli {
namespace {
using namespace std::chrono_literals;
constexpr auto kSettlingTime = 3s;     // for an election, or for a change to reach every broker
constexpr auto kAssignedWithin = 20s;  // above the default of group.share.max.assignment.interval.ms
constexpr auto kLetterCheckEvery = 2s;
constexpr const char* kResetSetting = "share.auto.offset.reset";
constexpr const char* kBackoffSetting = "share.retry.backoff.ms";
constexpr const char* kLimitSetting = "share.delivery.count.limit";
}  // namespace

ShareMember::ShareMember(const Arguments& arguments, const std::set<std::string>& topics, std::function<Room()> room)
    : group_(*arguments.text("group")),
      topics_(topics.begin(), topics.end()),
      rack_(arguments.text("rack")),
      room_(std::move(room)),
      isBounded_(arguments.has("exit")),
      hasTimeout_(arguments.has("timeout") || arguments.has("idle-timeout")),
      runsCommands_(arguments.has("exec")),
      options_(clientOptions(arguments)),
      client_(options_) {
  constexpr int16_t kWithRenewal = 2;
  if (client_.versionOf(wire::ShareFetchRequest::kApiKey, kWithRenewal, INT16_MAX) < 0)
    fail(exitFailed, "{} has no share groups with record limits and renewals; upgrade it (Kafka has them from 4.2)",
         client_.where());
  std::random_device device;
  id_ = Prng(uint64_t{device()} << 32 | device()).uuid().toString();
  PartitionsByTopic wanted;
  for (const std::string& topic : topics_) wanted.try_emplace(topic);
  spans_ = late_.start(client_, wanted, [](Client& client, const auto& topic, const auto& partitions) {
    return spansOf(client, topic, {}, true, Read::committed, partitions);
  });
  for (const TopicPartition& at : late_.missing()) spans_[at] = {0, INT64_MAX};  // the leader fits a start to its log
  prepareGroup();
}

// Setting the starts needs only the permissions that reading needs; changing share.auto.offset.reset would need more.
void ShareMember::prepareGroup() {
  std::optional<GroupSettings> settings =
      groupSettings(client_, group_, {kResetSetting, kBackoffSetting, kLimitSetting});
  std::optional<std::string> reset;  // the group's own
  bool lacksBackoff = false, isNew = false;
  ShareStarts starts;
  // Each attempt looks again, because setting the starts would undo the work of a worker that has run meanwhile.
  const bool isCreated = retryDuringFailover(client_, [&] {
    const wire::ShareGroupDescribeRequest request{.groupIds = {group_}, .includeSettings = !settings};
    const auto found =
        client_.callCoordinator(group_, request, [](auto& all) { return all.groups.at(0).errorCode; }).groups[0];
    isNew = found.errorCode == Error::groupIdNotFound;
    if (!isNew) failOnShareError(group_, found.errorCode, found.errorMessage);
    if (!found.settings.empty()) settings.emplace();
    for (const auto& setting : found.settings) (*settings)[setting.name] = {setting.value, setting.isOwn};
    if (!settings) return false;
    if (const GroupSetting& own = (*settings)[kResetSetting]; own.isOwn) reset = own.value;
    lacksBackoff = !(*settings)[kBackoffSetting].isOwn && (*settings)[kBackoffSetting].value == "0";
    for (const auto& [at, bounds] : spans_) starts[at] = reset ? -1 : bounds.from;
    return isNew && (!reset || lacksBackoff) && setShareStarts(client_, group_, starts);
  });
  if (!settings && isNew) {
    return printNote(
        "this user may not read the settings of the new group {}, so it starts where {} says: by default after the "
        "present records",
        quoteShort(group_), kResetSetting);
  }
  if (settings) deliveryLimit_ = static_cast<int32_t>(integerOf((*settings)[kLimitSetting].value).value_or(0));
  if (isCreated && lacksBackoff) setDefaultBackoff();
  resetsToEarliest_ = reset == "earliest";
  if (resetsToEarliest_ || (isCreated && !reset) || !attempt([&] { starts = shareStarts(client_, group_); })) return;
  std::erase_if(starts, [](const auto& entry) { return entry.second < 0; });
  // Kafka stores no start before the first acknowledgement.
  lacksStarts_ =
      talksToMq() && std::ranges::any_of(spans_, [&](const auto& entry) { return !starts.contains(entry.first); });
  if (reset) return;
  for (const auto& [at, bounds] : spans_) {
    const auto known = starts.lower_bound({at.topic, 0});
    if (bounds.from == bounds.to || (known != starts.end() && known->first.topic == at.topic)) continue;
    return printNote(
        "group {} exists and has not read topic {}, so it starts where share.auto.offset.reset says: by default after "
        "the present records",
        quoteShort(group_), quoteShort(at.topic));
  }
}

// Without a delay, a short outage of what the jobs depend on would use up all their attempts.
void ShareMember::setDefaultBackoff() try {
  changeSettings(client_, {kGroupResource, group_}, {{kBackoffSetting, "1000"}}, false);
} catch (const CommandError& error) {
  if (!runsCommands_) return;
  printNote("failed jobs are repeated at once until an administrator sets {} on the new group: {}", kBackoffSetting,
            error.message);
}

// A start at `latest` skips what is produced before the first fetch. A long command, -n or a signal would put off that
// fetch, so it comes first and asks for no records. A leader that is down delays the worker only briefly.
void ShareMember::fixStarts() {
  while (lacksStarts_) {
    const Clock::time_point since = Interrupts::any() ? createdAt_ : assignedAt_.value_or(createdAt_ + kAssignedWithin);
    if (Clock::now() > since + kSettlingTime)
      return printNote("group {} has no start yet in some partitions, and may skip the records produced until it has",
                       quoteShort(group_));
    serve();
    if (Clock::now() >= leadersDue_) findLeaders();
    fetch({}, kShortWait);
    ShareStarts starts;
    if (assigned_.empty() || !attemptAtCoordinator([&] { starts = shareStarts(client_, group_); })) continue;
    lacksStarts_ = std::ranges::any_of(assigned_, [&](const TopicIdPartition& at) {
      return starts.try_emplace({names_[at.topic], at.partition}, -1).first->second < 0;
    });
  }
}

bool ShareMember::talksToMq() {
  using Request = wire::ExplainRequest;
  return client_.versionOf(Request::kApiKey, Request::kVersionMin, Request::kVersionMax) >= 0;
}

const Record* ShareMember::next(std::chrono::milliseconds wait) {
  if (acquired_.empty() && wait != kNoWait) {
    serve();
    // Each step can wait for a silent broker, so the locks on the other brokers are renewed in between.
    inEachSession(&ShareSession::acknowledge);
    if (Clock::now() >= leadersDue_) findLeaders();
    inEachSession(&ShareSession::acknowledge);
    if (isBounded_ && hasBegun_ && Clock::now() >= endCheckDue_) checkEnd();
    inEachSession(&ShareSession::acknowledge);
    if (const Room room = room_(); !isDone_ && !Interrupts::any() && room.records > 0)
      fetch(room, std::min(wait, options_.timeout / 2));
    trouble_.clearIfNoneFor(options_.timeout + kSettlingTime);
    trouble_.report(mayGiveUp() && !wasBusy_);
  }
  while (!acquired_.empty()) {
    current_ = std::move(acquired_.front());
    acquired_.pop_front();
    if (current_->deliveryLimit == 0) current_->deliveryLimit = deliveryLimit_;
    if (!current_->isLost) return &current_->record;
  }
  return nullptr;
}

void ShareMember::serve() {
  inEachSession(&ShareSession::acknowledge);
  if (!isLeaving_ && Clock::now() >= heartbeatDue_) heartbeat();
}

void ShareMember::heartbeat() {
  const wire::ShareGroupHeartbeatRequest request{
      .groupId = group_, .memberId = id_, .memberEpoch = epoch_, .rackId = rack_, .subscribedTopicNames = topics_};
  wire::ShareGroupHeartbeatResponse response;
  const bool isAnswered = attemptAtCoordinator(
      [&] { response = client_.callCoordinator(group_, request, [](auto& answer) { return answer.errorCode; }); });
  heartbeatDue_ = Clock::now() + kShortWait;
  const Error error = response.errorCode;
  if (!isAnswered || error == Error::fencedMemberEpoch || error == Error::unknownMemberId ||
      (error == Error::groupIdNotFound && epoch_ != 0)) {
    epoch_ = 0;  // joining again keeps the locks, and repeats an assignment that was lost
    return;
  }
  if (error != Error::none && isRetriable(error)) return noteTrouble(describeError(error, response.errorMessage));
  failOnShareError(group_, error, response.errorMessage);
  epoch_ = response.memberEpoch;
  if (response.assignment) {
    assigned_.clear();
    for (const auto& topic : response.assignment->topicPartitions)
      for (int32_t partition : topic.partitions) assigned_.insert({topic.topicId, partition});
  }
  if (assigned_.empty()) {
    if (!hasBegun_ && Clock::now() - createdAt_ > kAssignedWithin)
      noteTrouble(fmt::format("group {} has assigned no partition to this worker", quoteShort(group_)));
    return;
  }
  if (!assignedAt_) assignedAt_ = Clock::now();
  heartbeatDue_ = Clock::now() + std::chrono::milliseconds(std::clamp(response.heartbeatIntervalMs, 10, 1000));
}

void ShareMember::findLeaders() {
  wire::MetadataResponse metadata;
  if (!attempt([&] { metadata = client_.metadata(&topics_); })) return;
  leadersDue_ = Clock::now() + kSettlingTime;  // a leader that is cut off does not know that it was replaced
  std::map<int32_t, std::string> addresses;
  for (const auto& broker : metadata.brokers)
    addresses[broker.nodeId] = Address{broker.host, static_cast<uint16_t>(broker.port)}.toString();
  leaders_.clear();
  const auto missingSince = std::exchange(missingSince_, std::nullopt).value_or(Clock::now());
  for (const auto& topic : metadata.topics) {
    const std::string name = topic.name.value_or("");
    if (topic.errorCode != Error::none && !isCausedByFailover(topic.errorCode)) {
      missingSince_ = missingSince;
      if (Clock::now() - missingSince >= kSettlingTime) failOnError("topic " + quoteShort(name), topic.errorCode);
    }
    if (topic.errorCode == Error::none) noteTopic(topic.topicId, name);
    for (const auto& partition : topic.partitions)
      if (addresses.contains(partition.leaderId))
        leaders_[{topic.topicId, partition.partitionIndex}] = addresses[partition.leaderId];
  }
}

void ShareMember::noteTopic(const TopicId& id, const std::string& name) {
  std::string& known = names_[id];
  if (!known.empty()) return;
  const bool isCreatedAgain = std::ranges::any_of(names_, [&](const auto& entry) { return entry.second == name; });
  known = name;
  if (!isCreatedAgain) return;
  if (resetsToEarliest_)
    return printNote("topic {} was deleted and created again, so group {} reads it from its start", quoteShort(name),
                     quoteShort(group_));
  printNote(
      "topic {} was deleted and created again, so group {} starts where {} says: by default it skips the records "
      "produced until now",
      quoteShort(name), quoteShort(group_), kResetSetting);
}

bool ShareMember::findsNothing() const {
  constexpr uint64_t kEmptyFetchesMin = 5;  // a single one may have asked only for suspects, or met a new leader
  return emptyFetches_ >= kEmptyFetchesMin;
}

std::chrono::steady_clock::duration ShareMember::suspectsWaitFor() const {
  return suspectsSeen_ ? suspectsSeen_->second - suspectsSeen_->first : Clock::duration::zero();
}

// Leaders take turns, so that a busy one does not starve the others.
void ShareMember::fetch(Room room, std::chrono::milliseconds wait) {
  using share::Suspects;
  // After any other record, the member would be too busy for the suspects again.
  const Suspects suspects = room.isBusy ? Suspects::none : suspectsSeen_ ? Suspects::only : Suspects::alone;
  if (suspects == Suspects::only) wait = kNoWait;
  const Clock::time_point deadline = Clock::now() + wait;
  std::map<std::string, std::set<TopicIdPartition>> byLeader;
  for (const TopicIdPartition& at : assigned_) {
    if (auto leader = leaders_.find(at); leader != leaders_.end())
      byLeader[leader->second].insert(at);
    else
      noteTrouble(fmt::format("{}-{} has no leader", names_[at.topic], at.partition));
  }
  std::erase_if(sessions_, [&](auto& entry) {
    return (hasTimedOut_ || !byLeader.contains(entry.first)) && !entry.second.holdsRecords();
  });
  hasTimedOut_ = false;
  for (size_t i = 0; i < byLeader.size() && acquired_.empty() && !hasTimedOut_; ++i) {
    auto turn = byLeader.upper_bound(lastLeader_);
    if (turn == byLeader.end()) turn = byLeader.begin();
    lastLeader_ = turn->first;
    if (Clock::now() < retryAt_[lastLeader_]) continue;
    inSession(lastLeader_, [&](ShareSession& session) {
      if (!session.connects()) return;
      auto [trouble, hasLeftSuspects] = session.fetch(turn->second, room.records, suspects,
                                                      wasBusy_ ? kNoWait : wait / std::ssize(byLeader), acquired_);
      if (hasLeftSuspects) suspectsSeen_ = {suspectsSeen_ ? suspectsSeen_->first : Clock::now(), Clock::now()};
      if (trouble)
        noteTrouble(std::move(*trouble));
      else if (!hasBegun_ && room.records > 0)
        fetched_.insert(turn->second.begin(), turn->second.end());
    });
  }
  if (suspects == Suspects::only && acquired_.empty()) suspectsSeen_.reset();
  emptyFetches_ = acquired_.empty() && !room.isBusy ? emptyFetches_ + 1 : 0;
  hasBegun_ = hasBegun_ || (!assigned_.empty() && std::ranges::includes(fetched_, assigned_));
  const bool wasHurried = std::exchange(wasBusy_, !acquired_.empty());
  if (wasBusy_) trouble_.noteProgress();
  if (!wasBusy_ && !wasHurried) std::this_thread::sleep_until(deadline);  // errors return at once
}

bool ShareMember::isIdle() const {
  return !wasBusy_ && std::ranges::none_of(sessions_, [](auto& entry) { return entry.second.holdsRecords(); });
}

void ShareMember::checkEnd() {
  ShareStarts starts;
  std::map<TopicPartition, int64_t> lags;  // the start that Kafka shows is one acknowledgement behind
  for (const auto& [at, bounds] : late_.takeResolved()) spans_[at] = bounds;
  const bool isKnown = attemptAtCoordinator([&] { starts = shareStarts(client_, group_, &lags); });
  endCheckDue_ = Clock::now() + 2 * kShortWait;
  // Kafka shows no start until a record is acknowledged, which never happens if the group begins at the end.
  const bool beginsAtEnd = !resetsToEarliest_ && !trouble_.isPresent() && assignedAt_ &&
                           Clock::now() - *assignedAt_ > kSettlingTime && isIdle();
  isDone_ = isKnown && std::ranges::all_of(spans_, [&](const auto& entry) {
              const auto& [at, bounds] = entry;
              if (lags.contains(at) && lags[at] == 0) return true;
              const int64_t start = starts.try_emplace(at, -1).first->second;
              // Only a fetch fixes the start. Without one, the next run would skip what is produced until then.
              if (start < 0 && !resetsToEarliest_) return beginsAtEnd;
              return std::max(start, bounds.from) >= bounds.to;
            });
  if (isDone_ || !isKnown || !isIdle() || Clock::now() - lettersCheckedAt_ < kLetterCheckEvery) return;
  attempt([&] { checkDeadLetters(); });
  lettersCheckedAt_ = Clock::now();
}

// No worker can finish a record whose dead letter cannot be written. Kafka drops such a letter.
void ShareMember::checkDeadLetters() try {
  if (!talksToMq()) return;
  const auto response = client_.call(wire::ExplainRequest{.subject = "locks", .name = group_});
  if (response.errorCode != Error::none) return;
  const OutputJson answer = formats::parseOrThrow<OutputJson>(asText(response.json.view()));
  for (const OutputJson& lock : answer.at("locks")) {
    const TopicPartition at{lock.at("topic").get<std::string>(), lock.at("partition").get<int32_t>()};
    const auto offset = lock.at("first_offset").get<int64_t>();
    const std::string problem = lock.value("dead_letter_problem", "");
    if (problem.empty() || !spans_.contains(at) || offset >= spans_.at(at).to) continue;
    return noteTrouble(
        fmt::format("offset {} of {} is not finished, because group {} cannot write to its dead-letter topic: {}",
                    offset, at, quoteShort(group_), problem));
  }
} catch (const OutputJson::exception& error) {
  fail(exitFailed, "the broker's list of locks is not valid: {}", quoteShort(error.what(), 200));
}

void ShareMember::stopFetching() {
  for (const LeaseRef& lease : std::exchange(acquired_, {})) lease->handBack();
  inEachSession(&ShareSession::acknowledge);
  leaveGroup();
}

void ShareMember::resumeFetching() {
  if (std::exchange(isLeaving_, false)) epoch_ = 0;
  heartbeatDue_ = Clock::now();
}

void ShareMember::leaveGroup() {
  constexpr int32_t kLeavingEpoch = -1;
  const wire::ShareGroupHeartbeatRequest request{.groupId = group_, .memberId = id_, .memberEpoch = kLeavingEpoch};
  if (!std::exchange(isLeaving_, true) && epoch_ != 0)
    attempt([&] { client_.callCoordinator(group_, request, [](auto& answer) { return answer.errorCode; }); });
}

bool ShareMember::leave() {
  inEachSession(&ShareSession::close);
  leaveGroup();
  return isConfirmed_ || isDone_;
}

bool ShareMember::attempt(const std::function<void()>& step, Clock::duration waited) {
  const Clock::time_point began = Clock::now();
  bool isAnswered = false;
  try {
    step();
    isAnswered = true;
  } catch (const CommandError& error) {
    if (isFinal(error)) throw;
    noteTrouble(error.message, waited + (Clock::now() - began));
  }
  if (!isAnswered) client_.forgetCoordinators();
  // A gateway that has dropped one connection may have dropped all, and each would cost a timeout of its own.
  if (Clock::now() - began >= options_.timeout && !Interrupts::any()) {
    hasTimedOut_ = hasTimedOut_ || isIdle();
    client_.reconnect();
    if (!isAnswered) gate_.close(client_, group_, {exitFailed, trouble_.message()});
  }
  return isAnswered;
}

bool ShareMember::attemptAtCoordinator(const std::function<void()>& step) {
  return attempt([&] { gate_.pass(client_, group_, step); });
}

void ShareMember::inSession(const std::string& address, const std::function<void(ShareSession&)>& step) {
  if (!sessions_.contains(address)) sessions_.try_emplace(address, options_.forBroker(address), group_, id_, names_);
  ShareSession& session = sessions_.at(address);
  const bool isNew = session.isNew();
  const Clock::time_point began = Clock::now();
  const bool isAlive = attempt([&] { step(session); }, isNew ? began - session.createdAt() : Clock::duration());
  if (!isAlive) session.abandon(trouble_.message());
  isConfirmed_ = session.takeOutcome().value_or(isConfirmed_);
  if (isAlive) return;
  // A silent broker gets at most half the time. After an old connection has failed, an idle worker first tries a new
  // one.
  retryAt_[address] = Clock::now() + kShortWait + (isNew || !isIdle() ? Clock::now() - began : Clock::duration::zero());
  sessions_.erase(address);
}

void ShareMember::inEachSession(const std::function<void(ShareSession&)>& step) {
  for (auto at = sessions_.begin(); at != sessions_.end();) {
    const std::string address = (at++)->first;  // the step may end the session
    inSession(address, step);
  }
}

void ShareMember::noteTrouble(std::string message, Clock::duration waited) {
  leadersDue_ = std::min(leadersDue_, Clock::now() + kShortWait);
  trouble_.note(std::move(message), waited);
  trouble_.report(false);
}

}  // namespace mq::cli
