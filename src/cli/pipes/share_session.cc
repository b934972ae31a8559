#include "cli/pipes/share_session.h"

#include <algorithm>

#include "cli/client/kafka_client.h"
#include "cli/client/share_starts.h"
#include "cli/formats/record_text.h"
#include "cli/output.h"
#include "record/records.h"
#include "wire/share_acknowledge_request.h"
#include "wire/share_acknowledge_response.h"
#include "wire/share_fetch_request.h"

namespace mq::cli {
namespace {

// The entry of a topic in a request that is filled in the order of the partitions.
auto& entryOfTopic(auto& topics, const TopicId& id) {
  if (topics.empty() || topics.back().topicId != id) topics.emplace_back().topicId = id;
  return topics.back();
}

std::optional<std::chrono::milliseconds> renewalIntervalOf(const auto& response) {
  constexpr int kRenewalsPerLock = 4;
  if (response.acquisitionLockTimeoutMs <= 0) return std::nullopt;
  return std::chrono::milliseconds(response.acquisitionLockTimeoutMs) / kRenewalsPerLock;
}

void copyIntoLease(const record::BatchView& batch, const record::RecordView& view, Lease& lease) {
  size_t size = view.key.value_or(Bytes()).size() + view.value.value_or(Bytes()).size();
  for (record::HeaderView header : view.headers) size += header.key.size() + header.value.value_or(Bytes()).size();
  lease.bytes.reserve(size);  // so that the views stay valid
  auto copy = [&](std::optional<Bytes> bytes) -> std::optional<Bytes> {
    if (!bytes) return std::nullopt;
    lease.bytes.insert(lease.bytes.end(), bytes->begin(), bytes->end());
    return Bytes(lease.bytes).last(bytes->size());
  };
  Record& record = lease.record;
  record.offset = view.offset.value();
  record.timestamp = view.timestamp.value();
  record.key = copy(view.key);
  record.value = copy(view.value);
  for (record::HeaderView header : view.headers)
    record.headers.emplace_back(*copy(asBytes(header.key)), copy(header.value));
  record.attributes = batch.attributes();
  record.producerId = batch.producerId().value();
  record.producerEpoch = batch.producerEpoch();
  record.logAppendTime = batch.isLogAppendTime();
  if (batch.leaderEpoch().value() >= 0) record.leaderEpoch = batch.leaderEpoch().value();
}

// Calls each(batch, view) for the records of all whole batches, except markers. Returns the last of those batches.
Result<Bytes> visitDataRecords(Bytes bytes, record::Workspace& workspace, auto each) {
  for (Bytes last;;) {
    const record::NextBatch next = record::nextBatch(bytes);
    if (next.kind == record::NextBatch::Kind::bad) return failure(Error::corruptMessage, "{}", next.reason);
    if (next.kind != record::NextBatch::Kind::whole) return last;
    bytes = bytes.subspan(next.sizeBytes);
    const record::BatchView batch(next.batch);
    if (!batch.crcOk()) return failure(Error::corruptMessage, "its checksum does not match");
    last = batch.whole();
    if (batch.isControl() || batch.recordCount() == 0) continue;
    Bytes plain = batch.records();
    if (batch.isCompressed()) {
      auto done = workspace.decompressor.decompress(batch.codec(), plain, record::kPlainBytesMax, workspace.plain);
      if (!done) return done.failure();
      plain = workspace.plain.bytes();
    }
    record::RecordReader reader(batch, plain);
    for (record::RecordView view; reader.next(view);) each(batch, view);
    if (!reader.ok()) return failure(Error::corruptMessage, "{}", reader.problem());
  }
}

}  // namespace

ShareSession::ShareSession(ClientOptions options, std::string group, std::string member, const TopicNames& names)
    : client_(std::move(options)), group_(std::move(group)), member_(std::move(member)), names_(names) {}

bool ShareSession::connects() {
  return !isNew() || client_.tryConnect(client_.where(), std::exchange(isConnecting_, true) ? kNoWait : kShortWait);
}

int32_t ShareSession::nextEpoch() { return std::exchange(epoch_, epoch_ == INT32_MAX ? 1 : epoch_ + 1); }

ShareSession::Fetched ShareSession::fetch(const std::set<TopicIdPartition>& partitions, size_t count,
                                          share::Suspects suspects, std::chrono::milliseconds wait,
                                          std::deque<LeaseRef>& into) {
  constexpr int8_t kRecordLimitMode = 1;
  wire::ShareFetchRequest request{.groupId = group_,
                                  .memberId = member_,
                                  .shareSessionEpoch = nextEpoch(),
                                  .maxWaitMs = static_cast<int32_t>(wait.count()),
                                  .minBytes = 1,
                                  .maxBytes = 2_MiB,
                                  .maxRecords = static_cast<int32_t>(count),
                                  .batchSize = static_cast<int32_t>(count),
                                  .shareAcquireMode = kRecordLimitMode,
                                  .suspects = std::to_underlying(suspects)};
  for (const TopicIdPartition& at : partitions) {
    auto& named = entryOfTopic(request.topics, at.topic).partitions.emplace_back();
    named.partitionIndex = at.partition;
    if (const auto cached = cached_.find(at); cached != cached_.end()) {
      const record::BatchView batch(cached->second);
      named.cachedBatchEnd = batch.nextOffset().value();
      named.cachedBatchCrc = batch.crc();
    }
  }
  for (const TopicIdPartition& at : partitions_)
    if (!partitions.contains(at))
      entryOfTopic(request.forgottenTopicsData, at.topic).partitions.push_back(at.partition);
  partitions_ = partitions;
  if (leases_.empty()) renewedAt_ = Clock::now();
  const auto response = client_.call(request);
  failOnShareError(group_, response.errorCode, response.errorMessage);
  // A lock keeps its duration until it is renewed, also if the group's setting is raised.
  if (const auto every = renewalIntervalOf(response); every && (leases_.empty() || *every < renewEvery_))
    renewEvery_ = *every;

  const size_t before = into.size();
  std::optional<std::string> trouble;
  for (const auto& topic : response.responses) {
    if (!names_.contains(topic.topicId)) continue;
    for (const PartitionData& data : topic.partitions) {
      if (data.errorCode == Error::none) {
        if (!data.acquiredRecords.empty()) readRecords({topic.topicId, data.partitionIndex}, data, into);
        continue;
      }
      trouble = fmt::format("{}-{}: {}", names_.at(topic.topicId), data.partitionIndex,
                            describeError(data.errorCode, data.errorMessage));
      if (exitCodeOf(data.errorCode) == exitDenied) fail(exitDenied, "{}", *trouble);
    }
  }
  for (size_t i = before; i < into.size() && response.deliveryLimit > 0; ++i) {
    into[i]->deliveryLimit = response.deliveryLimit;
    into[i]->isSuspect = response.hasSuspect;
    into[i]->deadLetterTopic = response.deadLetterTopic == into[i]->topic ? "" : response.deadLetterTopic;
  }
  // Not earlier, because the response may rely on any of the batches.
  constexpr size_t kCachedBytesMax = 32_MiB;
  while (cachedBytes_ > kCachedBytesMax) uncache(cached_.begin()->first);
  return {std::move(trouble), response.hasLeftSuspects};
}

Buffer ShareSession::uncache(const TopicIdPartition& partition) {
  auto entry = cached_.extract(partition);
  if (!entry) return {};
  cachedBytes_ -= entry.mapped().size();
  return std::move(entry.mapped());
}

void ShareSession::cache(const TopicIdPartition& partition, Bytes batch) {
  cached_[partition].assign(batch.begin(), batch.end());
  cachedBytes_ += batch.size();
}

void ShareSession::readRecords(const TopicIdPartition& partition, const PartitionData& data,
                               std::deque<LeaseRef>& into) {
  auto ranges = data.acquiredRecords;  // the first offsets advance with the records
  std::ranges::sort(ranges, {}, &wire::ShareFetchResponse::AcquiredRecords::firstOffset);
  const int64_t lowest = ranges.front().firstOffset;
  auto range = ranges.begin();
  auto skipTo = [&](int64_t offset, AckType verdict) {
    for (; range != ranges.end(); ++range) {
      const int64_t last = std::min(range->lastOffset, offset - 1);
      if (range->firstOffset <= last) {
        const LeaseRef lease = hold(partition, range->firstOffset, last);
        lease->verdict = verdict;
        lease->keepsAttempt = verdict == AckType::release;
      }
      range->firstOffset = std::max(range->firstOffset, offset);
      if (range->lastOffset >= offset) break;
    }
  };
  auto take = [&](const record::BatchView& batch, const record::RecordView& view) {
    const int64_t offset = view.offset.value();
    skipTo(offset, AckType::gap);
    if (range == ranges.end() || range->firstOffset != offset) return;
    ++range->firstOffset;
    into.push_back(hold(partition, offset, offset));
    into.back()->deliveryCount = range->deliveryCount;
    copyIntoLease(batch, view, *into.back());
  };
  Bytes bytes = data.records.view();
  Buffer joined = uncache(partition);
  if (data.omitsCachedBatch) {
    if (joined.empty()) fail(exitFailed, "{} left out a batch that this worker does not have", client_.where());
    joined.insert(joined.end(), bytes.begin(), bytes.end());
    bytes = joined;
  }
  const Result<Bytes> lastBatch = visitDataRecords(bytes, workspace_, take);
  if (!lastBatch) {
    // Retrying would use up the delivery attempts of records that no worker has seen.
    fail(exitUnhealthy, "{}-{} on {}: a batch at or after offset {} cannot be read: {}", names_.at(partition.topic),
         partition.partition, client_.where(), lowest, lastBatch.failure().message);
  }
  const int64_t end = lastBatch->empty() ? 0 : record::BatchView(*lastBatch).nextOffset().value();
  if (ranges.back().lastOffset < end - 1) cache(partition, *lastBatch);
  skipTo(end, AckType::gap);
  skipTo(INT64_MAX, AckType::release);  // the response ends before these offsets, so they may have records
}

LeaseRef ShareSession::hold(const TopicIdPartition& partition, int64_t first, int64_t last) {
  if (auto earlier = leases_.find({partition, first}); earlier != leases_.end())
    lose({earlier->second}, "its lock expired");
  auto lease = std::make_shared<Lease>(partition, names_.at(partition.topic), first, last);
  lease->record.topic = lease->topic;
  lease->record.partition = partition.partition;
  return leases_[{partition, first}] = lease;
}

void ShareSession::acknowledge() {
  const bool renews = Clock::now() - renewedAt_ >= renewEvery_;
  std::vector<LeaseRef> finished, running;
  for (const auto& [key, lease] : leases_) {
    if (lease->verdict)
      finished.push_back(lease);
    else if (renews && lease->isRenewable)
      running.push_back(lease);
  }
  if (renews) renewedAt_ = Clock::now();
  send(running, true);
  send(finished, false);
}

void ShareSession::send(const std::vector<LeaseRef>& leases, bool isRenewal) {
  if (leases.empty()) return;
  wire::ShareAcknowledgeRequest request{
      .groupId = group_, .memberId = member_, .shareSessionEpoch = nextEpoch(), .isRenewAck = isRenewal};
  std::map<TopicIdPartition, std::vector<LeaseRef>> sent;
  for (const LeaseRef& lease : leases) {
    auto& partitions = entryOfTopic(request.topics, lease->partition.topic).partitions;
    if (!sent.contains(lease->partition)) partitions.push_back({.partitionIndex = lease->partition.partition});
    sent[lease->partition].push_back(lease);
    auto& batches = partitions.back().acknowledgementBatches;
    const int8_t type = std::to_underlying(lease->verdict.value_or(AckType::renew));
    if (batches.empty() || batches.back().lastOffset + 1 != lease->first ||
        batches.back().acknowledgeTypes[0] != type || batches.back().keepsAttempt != lease->keepsAttempt)
      batches.push_back({.firstOffset = lease->first, .acknowledgeTypes = {type}, .keepsAttempt = lease->keepsAttempt});
    batches.back().lastOffset = lease->last;
  }
  wire::ShareAcknowledgeResponse response;
  try {
    response = client_.call(request);
  } catch (const CommandError& error) {
    if (error.exitCode != exitFailed || Interrupts::any()) throw;
    // The session outlives a connection that a gateway has dropped. Its epoch refuses a request that did arrive.
    response = client_.call(request);
  }
  failOnShareError(group_, response.errorCode, response.errorMessage);
  if (isRenewal) renewEvery_ = renewalIntervalOf(response).value_or(renewEvery_);
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions)
      if (auto entry = sent.extract({topic.topicId, data.partitionIndex}))
        settle(entry.mapped(), isRenewal, data.errorCode, data.errorMessage);
  }
  for (const auto& [partition, unanswered] : sent) lose(unanswered, "the broker did not confirm it");
}

void ShareSession::settle(const std::vector<LeaseRef>& leases, bool isRenewal, Error error,
                          const std::optional<std::string>& message) {
  if (error == Error::invalidRecordState && leases.size() > 1) {
    // One expired lock fails all acknowledgements of its partition.
    for (const LeaseRef& lease : leases) send({lease}, isRenewal);
  } else if (error == Error::invalidRecordState && isRenewal) {
    leases[0]->isRenewable = false;  // the lock may still hold, if the group only forbids renewals
    printNote("{}: the lock cannot be renewed: {}", whereIs(leases[0]->record), describeError(error, message));
  } else if (error != Error::none) {
    lose(leases, describeError(error, message));
  } else if (!isRenewal) {
    for (const LeaseRef& lease : leases) leases_.erase({lease->partition, lease->first});
    outcome_ = true;
  }
}

void ShareSession::lose(const std::vector<LeaseRef>& leases, std::string_view why) {
  std::vector<const Record*> records;
  for (const LeaseRef& lease : leases) {
    lease->isLost = true;
    leases_.erase({lease->partition, lease->first});
    if (lease->verdict != AckType::gap && lease->verdict != AckType::release) records.push_back(&lease->record);
  }
  if (records.empty()) return;
  outcome_ = false;
  printNote("{}{} may be delivered again: {}", whereIs(*records[0]),
            records.size() > 1 ? fmt::format(" and {} more", records.size() - 1) : "", why);
}

void ShareSession::abandon(std::string_view why) {
  std::vector<LeaseRef> all;
  all.reserve(leases_.size());
  for (const auto& [key, lease] : leases_) all.push_back(lease);
  lose(all, why);
}

void ShareSession::close() {
  constexpr int32_t kFinalEpoch = -1;
  if (isNew()) return;
  for (auto& [key, lease] : leases_)
    if (!lease->verdict) lease->handBack();
  acknowledge();
  client_.call(wire::ShareAcknowledgeRequest{.groupId = group_, .memberId = member_, .shareSessionEpoch = kFinalEpoch});
}

}  // namespace mq::cli
