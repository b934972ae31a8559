#include "monitor/rules/group_backlog.h"

#include "security/incident_log.h"

namespace mq::monitor {

constexpr int64_t kCommitIntervalMaxMs = 900'000;

Backlog::Backlog(const GroupEvidence& evidence) : group(evidence) {
  findReaders();
  findLagging();
}

int64_t Backlog::assignedForMs() const {
  if (status.type == GroupType::classic && !status.isSettled()) return 0;
  WallMs since = status.loadedAt;
  if (!status.history.empty()) since = std::max({since, status.history.back().began, status.history.back().ended});
  return group.ageOf(since);
}

bool Backlog::mayFetch(const MemberStatus* member, const std::string& topic) const {
  if (member == nullptr ? !status.protocolType.empty()
                        : member->silentFor / 1ms > std::max(kPatienceMinMs, member->sessionTimeout / 3ms))
    return false;
  if (!group.activity.isComplete) return true;
  const auto clients = group.activity.fetchers.find(topic);
  if (clients == group.activity.fetchers.end()) return false;
  return member == nullptr || clients->second.contains(member->clientId.substr(0, security::kIncidentNameBytesMax));
}

void Backlog::findReaders() {
  const auto lower = [](std::optional<int64_t>& least, std::optional<int64_t> value) {
    if (value && (!least || value < least)) least = value;
  };
  for (const auto& [partition, lag] : group.view.lags()) {
    const MemberStatus* owner = ownerOf(partition);
    Reader& reader = readers[owner];
    reader.isFetching = reader.isFetching || mayFetch(owner, partition.topic);
    if (lag.committed) lower(reader.movedAgoMs, group.ageOf(position_.at(partition)->moved));
    if (const PartitionProgress* known = progress_.find(partition))
      lower(reader.commitIntervalMs, known->commitIntervalMs());
  }
}

void Backlog::findLagging() {
  for (const auto& [partition, first] : group.view.reading.groups.front().firstUnread) {
    if (first.time.nothingLeft) continue;
    const admin::PartitionLag& lag = lags_.at(partition);
    const PartitionOffsets& offsets = *offsets_.at(partition);
    const PartitionProgress* known = progress_.find(partition);
    const PartitionProgress progress = known != nullptr ? *known : PartitionProgress{.firstEnd = offsets.highWatermark};
    // Without a commit, the consumer may have begun behind the records that are older than its assignment.
    const bool isFromFuture = first.time.ms > present.timeMs + kPatienceMinMs;
    const int64_t ageMs = isFromFuture ? INT64_MAX : lag.ms.value_or(INT64_MAX);
    const bool countsAll = lag.committed || ageMs < assignedMs || isPassedOver(partition);
    const int64_t position = countsAll ? first.offset : std::max(first.offset, progress.firstEnd);
    if (position >= offsets.highWatermark) continue;
    const bool isBlocked =
        waitsForTransaction(position, offsets) && (!status.members.empty() || readers.at(nullptr).isFetching);
    // Producers set the timestamps, so an old record may have come just now.
    const bool hasWaitedSinceAssignment = !lag.committed && countsAll && position < progress.firstEnd;
    const int64_t waitingMs = hasWaitedSinceAssignment ? ageMs : std::min(ageMs, present.timeMs - progress.caughtUpMs);
    const int64_t movedAgoMs = lag.committed ? group.ageOf(position_.at(partition)->moved) : INT64_MAX;
    (isBlocked ? blocked : lagging)
        .push_back({.partition = &partition,
                    .lag = &lag,
                    .owner = ownerOf(partition),
                    .records = offsets.highWatermark - position,
                    .waitingMs = waitingMs,
                    .movedAgoMs = movedAgoMs,
                    .stalledMs = std::min({movedAgoMs, assignedMs, waitingMs})});
  }
  std::ranges::stable_sort(lagging, std::greater(), &Lagging::records);
}

const MemberStatus* Backlog::ownerOf(const TopicPartition& partition) const {
  const auto* found = owner_.find(partition);
  return found == nullptr ? nullptr : *found;
}

int64_t Backlog::patienceMsOf(const MemberStatus* owner) const {
  const Reader& reader = readers.at(owner);
  if (isShare()) return kBurstMs;  // one locked record holds the offset
  if (!reader.isFetching) return patienceMs;
  if (!reader.commitIntervalMs) return kPatienceMaxMs;
  return kPatienceMinMs + 2 * std::min(*reader.commitIntervalMs, kCommitIntervalMaxMs);
}

bool Backlog::isPassedOver(const TopicPartition& partition) const {
  const auto subscribes = [&](const MemberStatus& member) { return member.subscribed.contains(partition.topic); };
  return status.isSettled() && ownerOf(partition) == nullptr && std::ranges::any_of(status.members, subscribes);
}

std::string Backlog::lagText() const {
  const std::string age = present.lagMs >= 0 ? fmt::format(", and the oldest is {} old", spanText(present.lagMs)) : "";
  return fmt::format("The lag is {} in {}{}.", recordsText(present.records), counted(present.partitions, "partition"),
                     age);
}

std::vector<std::string> Backlog::evidenceFor(const LaggingList& partitions) const {
  std::vector<std::string> evidence = {lagText()};
  addPartitions(partitions, evidence);
  if (!rates) return evidence;
  evidence.push_back(fmt::format("In the last {}, {:.1f} records/s were produced and {:.1f} records/s were consumed.",
                                 spanText(rates->windowMs), rates->produced, rates->consumed));
  if (const auto catchUpMs = rates->catchUpMs(present.records); !catchUpMs)
    evidence.emplace_back("At these rates the group never catches up.");
  else if (*catchUpMs > 0)
    evidence.push_back(fmt::format("At these rates the group catches up in {}.", spanText(*catchUpMs)));
  return evidence;
}

std::string Backlog::seekToStart(const std::map<std::string, std::vector<int32_t>>& partitions) const {
  std::vector<std::string> words = {status.id};
  for (const auto& [topic, numbers] : partitions)
    words.push_back(fmt::format("{}:{}=start", topic, fmt::join(numbers, ",")));
  return "mq group seek " + operandWords(words);
}

std::map<std::string, std::vector<int32_t>> Backlog::neverCommitted() const {
  std::map<std::string, std::vector<int32_t>> partitions;
  for (const auto& [partition, lag] : group.view.lags())
    if (!lag.committed && lag.records > 0) partitions[partition.topic].push_back(partition.partition);
  return partitions;
}

void Backlog::adviseOnNeverCommitted(Finding& finding) const {
  const auto partitions = neverCommitted();
  if (partitions.empty()) return;
  finding.evidence.emplace_back(
      "With auto.offset.reset=latest, consumers skip the records of a partition without a committed offset. To "
      "read them, run the next command before the consumers start.");
  finding.next = seekToStart(partitions);
}

void addPartitions(const LaggingList& partitions, std::vector<std::string>& evidence) {
  for (const Lagging& one : partitions | std::views::take(kLaggingShown))
    evidence.push_back(!one.lag->committed ? fmt::format("{} has {} and no committed offset.",
                                                         partitionName(*one.partition), recordsText(*one.lag->records))
                                           : fmt::format("{} lags by {}; its committed offset {} last moved {} ago.",
                                                         partitionName(*one.partition), recordsText(*one.lag->records),
                                                         *one.lag->committed, spanText(one.movedAgoMs)));
  if (partitions.size() > kLaggingShown)
    evidence.push_back(fmt::format(
        "{} too.", counted(partitions.size() - kLaggingShown, "more partition lags", "more partitions lag")));
}

std::string partitionCommand(const TopicPartition& partition) {
  return fmt::format("mq explain partition {}", operandWords({partitionName(partition)}));
}

}  // namespace mq::monitor
