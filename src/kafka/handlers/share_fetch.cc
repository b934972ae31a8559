// ShareFetch and ShareAcknowledge. Both use the session and wait until their acknowledgements are stored. ShareFetch
// then acquires from one shard with news after the other, because the limits of the request apply to all partitions
// together.
#include <algorithm>

#include "admin/fetch_slice.h"
#include "kafka/fetch_wait.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/plain_batches.h"
#include "kafka/refusals.h"
#include "kafka/share_client.h"
#include "security/quota/client_quotas.h"
#include "wire/share_acknowledge_request.h"
#include "wire/share_acknowledge_response.h"
#include "wire/share_fetch_request.h"
#include "wire/share_fetch_response.h"

namespace mq::kafka {
namespace {

constexpr size_t kMemberIdBytesMax = 36;
constexpr size_t kAcknowledgedRangesMax = 1 << 20;  // in a request; a byte on the wire can begin a new range
constexpr size_t kPlainOnLoopBytesMax = 64_KiB;
constexpr int kRangeSplitsMax = 1000;  // in a response; a compacted batch can span any number of offsets

struct SharedPartition {
  std::vector<share::Acknowledgement> acknowledgements;
  Result<void> acknowledged;
  share::Delivery delivery;
  std::shared_ptr<PlainRange> plain;  // instead of the file's bytes
};
using SharedPartitions = std::map<TopicIdPartition, SharedPartition>;  // those of the response

template <class Message>
Result<share::SessionRequest> sessionRequestOf(Request& request, const Message& asked) {
  if (request.server.image().level(metadata::kShareVersion) < 1)
    return Failure(Error::unsupportedVersion, "Share groups are turned off: the feature share.version is at level 0.");
  if (!asked.groupId || asked.groupId->empty()) return Failure(Error::invalidRequest, "The group id is missing.");
  request.session.activity.setGroup(*asked.groupId);
  if (Result<void> allowed = authorizeGroup(request, *asked.groupId); !allowed) return allowed.failure();
  if (!asked.memberId || asked.memberId->empty() || asked.memberId->size() > kMemberIdBytesMax)
    return failure(Error::invalidRequest, "The member id must have 1 to {} characters.", kMemberIdBytesMax);
  Session& session = request.session;
  if (session.share == nullptr) session.share = std::make_shared<ShareClient>(request.server);
  const security::Principal& principal = session.principal;
  return share::SessionRequest{
      .client = {*asked.groupId, *asked.memberId, principal.name, principal.clientId, principal.host},
      .epoch = asked.shareSessionEpoch};
}

template <class Message>
SharedPartitions acknowledgementsOf(const Request& request, const Message& asked) {
  constexpr bool kAnswersAll = std::is_same_v<Message, wire::ShareAcknowledgeRequest>;
  const bool opens = asked.shareSessionEpoch == share::kOpeningEpoch;  // the first response lists every partition
  SharedPartitions partitions;
  size_t rangesLeft = kAcknowledgedRangesMax;
  for (const auto& topic : asked.topics) {
    std::optional<Result<metadata::TopicRef>> found;
    for (const auto& named : topic.partitions) {
      if (opens) partitions.try_emplace({topic.topicId, named.partitionIndex});
      if (!kAnswersAll && named.acknowledgementBatches.empty()) continue;
      if (!found) found = findTopic(request, topic.topicId);
      SharedPartition& partition = partitions[{topic.topicId, named.partitionIndex}];
      if (const Error error = locate(*found, named.partitionIndex).error; error != Error::none)
        partition.acknowledged = error;
      for (const auto& batch : named.acknowledgementBatches) {
        if (!partition.acknowledged) break;
        if (batch.acknowledgeTypes.size() > rangesLeft) {
          partition.acknowledged = Failure(Error::invalidRequest, "The request has too many acknowledgements.");
          break;
        }
        const size_t before = partition.acknowledgements.size();
        bool keepsAttempt = false;
        if constexpr (kAnswersAll) keepsAttempt = batch.keepsAttempt;
        partition.acknowledged =
            share::addAcknowledgements(partition.acknowledgements, batch.firstOffset, batch.lastOffset,
                                       batch.acknowledgeTypes, asked.isRenewAck, keepsAttempt);
        rangesLeft -= partition.acknowledgements.size() - before;
      }
    }
  }
  return partitions;
}

Co<Result<share::SessionUse>> useAndAcknowledge(Request& request, Result<share::SessionRequest> session,
                                                SharedPartitions& partitions) {
  if (!session) co_return session.failure();
  Server& server = request.server;
  ShareClient& client = *request.session.share;
  const bool closes = session->epoch == share::kClosingEpoch, isFetch = session->isFetch;
  const Result<share::SessionUse> use = co_await client.useSession(std::move(*session));
  if (!use) co_return use;
  if (isFetch && !closes) client.subscribe(request, *use);

  std::vector<std::pair<SharedPartition*, kj::Promise<Result<void>>>> storing;
  for (auto& entry : partitions) {
    SharedPartition& partition = entry.second;
    if (!partition.acknowledged || partition.acknowledgements.empty()) continue;
    const uint32_t owner = server.shardOf(entry.first);
    // Shard::call, also on this shard: the acknowledgement must outlive the connection.
    auto apply = [&service = server.sharesOf(owner), holder = use->fetch.session, id = entry.first,
                  list = std::move(partition.acknowledgements)]() mutable {
      return service.acknowledge(holder, id, std::move(list));
    };
    storing.emplace_back(&partition, server.shard().call(owner, std::move(apply)));
  }
  for (auto& each : storing) each.first->acknowledged = co_await each.second;
  if (closes) co_await client.endSession(use->fetch.session);
  co_return use;
}

std::optional<std::string> explanationOf(const Result<void>& result) {
  return result || result.failure().message.empty() ? std::nullopt : std::optional(result.failure().message);
}

template <class Message>
Message refusalOf(const Failure& why) {
  return {.errorCode = why.error, .errorMessage = explanationOf(why)};
}

template <class Message>
auto& addPartition(Request& request, Message& response, const TopicIdPartition& id, const SharedPartition& partition) {
  if (response.responses.empty() || response.responses.back().topicId != id.topic)
    response.responses.push_back({.topicId = id.topic});
  auto& data = response.responses.back().partitions.emplace_back();
  data.partitionIndex = id.partition;
  data.currentLeader = {.leaderId = -1, .leaderEpoch = -1};
  const bool hasMoved = partition.acknowledged.errorCode() == Error::notLeaderOrFollower ||
                        partition.delivery.error == Error::notLeaderOrFollower;
  if (const metadata::Partition* known = hasMoved ? request.server.image().partition(id) : nullptr) {
    data.currentLeader = {.leaderId = known->leader.value(), .leaderEpoch = known->leaderEpoch.value()};
    addEndpoint(request, known->leader.value(), response.nodeEndpoints);
  }
  return data;
}

// Acquires the records of one ShareFetch.
class Acquirer {
 public:
  Acquirer(Request& request, const share::Look& look, SharedPartitions& partitions)
      : request_(request),
        server_(request.server),
        client_(*request.session.share),
        look_(look),
        partitions_(partitions) {}
  ~Acquirer() {
    endWait();
    passWakeOn();
  }
  KJ_DISALLOW_COPY(Acquirer);

  Co<void> run(uint64_t bytesMin, Instant deadline) {
    // The request's own wait is about records that do not exist yet.
    const Instant pendingDeadline = std::max(deadline, server_.shard().now() + replica::kReadyWithin);
    const bool maySkip = maySkipOffsets(request_.session.softwareName);
    isAnswerable_ = !client_.refused().empty() || client_.shards().empty();
    while (!request_.session.isLeaving) {
      bool isEnough = bytesMin <= 1 || server_.shard().now() >= deadline;
      if (!isEnough) {
        const share::Look measure{
            .fetch = look_.fetch, .demand = look_.demand, .bytesMax = bytesMin, .onlyMeasures = true};
        const uint64_t available = co_await lookEverywhere(measure);
        isEnough = available >= bytesMin || isAnswerable_;
      }
      if (isEnough) co_await lookEverywhere(look_);
      const bool awaitsPending = isEnough && isPending_ && (maySkip || notReady_.empty());
      const Duration left = (awaitsPending ? pendingDeadline : deadline) - server_.shard().now();
      if (isAnswerable_ || (isEnough && left <= 0s)) break;
      co_await waitForNews(left);
      endWait();
      isAnswerable_ = server_.authorizer().version() != aclVersion_;  // the next request is authorized anew
      if (isAnswerable_) break;
    }
    // A response that has waited in vain says which partitions have records.
    if (maySkip && !isAnswerable_ && !request_.session.isLeaving)
      for (const TopicIdPartition& id : notReady_) partitions_[id].delivery = {id, Error::kafkaStorageError};
    if (lz4_ != Lz4Support::yes) co_await decompress();
  }

  bool hasLeftSuspects() const { return hasLeftSuspects_; }

 private:
  // Returns the available bytes.
  Co<uint64_t> lookEverywhere(share::Look look) {
    const std::vector<uint32_t> shards = client_.inbox().beginLook(server_.shard().now());
    uint64_t available = 0;
    isPending_ = false;
    notReady_.clear();
    for (size_t i = 0; i < shards.size(); ++i) {
      const uint32_t shard = shards[(look.fetch.number + i) % shards.size()];
      share::Looked looked =
          co_await atShares(server_, shard, [look](share::Service& service) { return service.look(look); });
      if (wokenBy_ == shard) wokenBy_.reset();
      available += looked.availableBytes;
      for (const share::Delivery& seen : looked.measured) {
        const StoredRange stored{seen.id, seen.file, seen.position, seen.length};
        if (whatToDecompress(lz4_, seen.compression) != Decompress::nothing && available < look_.bytesMax)
          available += co_await server_.shard().run(Pool::compute, [stored] { return growthOf(stored); });
      }
      isPending_ |= looked.isPending;
      notReady_.insert(notReady_.end(), looked.notReady.begin(), looked.notReady.end());
      hasLeftSuspects_ |= looked.hasLeftSuspects;
      isAnswerable_ |= looked.isEnded || !looked.deliveries.empty();
      for (share::Delivery& delivery : looked.deliveries) {
        SharedPartition& partition = partitions_[delivery.id];
        partition.delivery = std::move(delivery);
      }
      if (looked.isFull()) break;
      look = looked.rest;
    }
    co_return available;
  }

  kj::Promise<void> waitForNews(Duration atMost) {
    Shard& here = server_.shard();
    kj::Promise<void> any = here.after(atMost).exclusiveJoin(request_.session.leaving.addBranch());
    passWakeOn();
    share::Inbox::Wait wait = client_.inbox().beginWait(request_.received);
    any = any.exclusiveJoin(kj::mv(wait.woken));
    for (const uint32_t shard : wait.dueShards)
      postToShares(server_, shard,
                   [fetch = look_.fetch, inbox = client_.inbox().shared_from_this()](share::Service& service) {
                     service.wakeIfDue(fetch, *inbox);
                   });
    // A long scan goes on in the next turn.
    return isPending_ ? any.then([&here] { return here.call(here.index(), [] {}); }) : kj::mv(any);
  }

  void endWait() {
    if (const std::optional<uint32_t> shard = client_.inbox().endWait()) wokenBy_ = shard;
  }

  // A shard that has woken this fetch in vain must offer its records to the next one that waits.
  void passWakeOn() {
    if (const std::optional<uint32_t> shard = std::exchange(wokenBy_, std::nullopt))
      postToShares(server_, *shard, [fetch = look_.fetch](share::Service& service) { service.passWakeOn(fetch); });
  }

  Co<void> decompress() {
    const Loan memory = server_.pool().lendToResponse(look_.bytesMax);
    uint64_t left = memory.amount();
    size_t storedBytes = 0;
    bool isFirst = true;
    for (auto& entry : partitions_) {
      share::Delivery& delivery = entry.second.delivery;
      const Decompress what = whatToDecompress(lz4_, delivery.compression);
      const auto sendAsStored = [&] {
        left -= std::min<uint64_t>(left, delivery.length);
        isFirst &= delivery.length == 0;
      };
      if (!delivery.hasLz4 || what == Decompress::nothing) {
        sendAsStored();
        continue;
      }
      if (left == 0) {
        retractFrom(Offset(0), delivery);
        continue;
      }
      StoredRange stored{delivery.id, delivery.file, delivery.position, delivery.length, what};
      auto work = [batches = server_.options().plainBatches, stored = std::move(stored), left] {
        return batches->read(stored, left);
      };
      storedBytes += delivery.length;
      kj::Promise<PlainRange> reading = storedBytes <= kPlainOnLoopBytesMax
                                            ? kj::Promise<PlainRange>(work())
                                            : server_.shard().run(Pool::compute, std::move(work));
      PlainRange plain = co_await reading;
      if (plain.damaged) admin::reportDamage(server_, delivery.id, *plain.damaged);
      if (plain.bytes == 0) {
        sendAsStored();
        continue;
      }
      if (!std::exchange(isFirst, false) && plain.bytes > left) {
        retractFrom(Offset(0), delivery);
        continue;
      }
      left -= std::min<uint64_t>(left, plain.bytes);
      server_.metrics().fetchDecompressed.add(plain.changed);
      server_.metrics().fetchDecompressedSize.add(plain.bytes);
      retractFrom(plain.end, delivery);
      entry.second.plain = std::make_shared<PlainRange>(std::move(plain));
    }
  }

  // A client would answer an acquired offset without a record with a gap, which finishes it.
  void retractFrom(Offset end, share::Delivery& delivery) {
    std::vector<share::Acquired> unsent;
    for (share::Acquired& each : delivery.acquired) {
      if (each.offsets.end <= end) continue;
      unsent.push_back({{std::max(each.offsets.first, end), each.offsets.end}, each.deliveries});
      each.offsets.end = unsent.back().offsets.first;
    }
    if (unsent.empty()) return;
    std::erase_if(delivery.acquired, [](const share::Acquired& each) { return share::sizeOf(each.offsets) == 0; });
    postToShares(server_, server_.shardOf(delivery.id),
                 [holder = look_.fetch.session, id = delivery.id, unsent = std::move(unsent)](share::Service& service) {
                   service.retract(holder, id, unsent);
                 });
  }

  Request& request_;
  Server& server_;
  const ShareClient& client_;
  const share::Look look_;
  SharedPartitions& partitions_;
  const Lz4Support lz4_ = request_.session.lz4Support(server_.settings());
  const uint64_t aclVersion_ = server_.authorizer().version();
  std::optional<uint32_t> wokenBy_;         // and not looked at since
  std::vector<TopicIdPartition> notReady_;  // in the last look
  bool isAnswerable_ = false, isPending_ = false, hasLeftSuspects_ = false;
};

Result<share::SessionRequest> checkShareFetch(Request& request, const wire::ShareFetchRequest& asked) {
  Result<share::SessionRequest> session = sessionRequestOf(request, asked);
  if (!session) return session;
  if (asked.shareAcquireMode != 0 && asked.shareAcquireMode != 1)
    return failure(Error::invalidRequest, "The acquire mode must be 0 or 1, not {}.", asked.shareAcquireMode);
  if (asked.suspects < 0 || asked.suspects > std::to_underlying(share::Suspects::only))
    return failure(Error::invalidRequest, "Suspects must be 0 to 3, not {}.", asked.suspects);
  if (asked.maxBytes < 0) return Failure(Error::invalidRequest, "MaxBytes must not be negative.");
  if (asked.isRenewAck && (asked.maxWaitMs != 0 || asked.minBytes != 0 || asked.maxBytes != 0 || asked.maxRecords != 0))
    return Failure(Error::invalidRequest, "With IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0.");
  session->isFetch = true;
  for (const auto& topic : asked.topics) {
    for (const auto& partition : topic.partitions) {
      if (session->epoch == share::kOpeningEpoch && !partition.acknowledgementBatches.empty())
        return Failure(Error::invalidRequest, "The request that opens a session cannot acknowledge records.");
      session->added.push_back({topic.topicId, partition.partitionIndex});
    }
  }
  for (const auto& topic : asked.forgottenTopicsData)
    for (const int32_t partition : topic.partitions) session->forgotten.push_back({topic.topicId, partition});
  return session;
}

std::shared_ptr<const share::CachedBatches> cachedBatchesOf(const wire::ShareFetchRequest& asked) {
  share::CachedBatches cached;
  for (const auto& topic : asked.topics) {
    for (const auto& named : topic.partitions)
      if (named.cachedBatchEnd >= 0)
        cached[{topic.topicId, named.partitionIndex}] = {Offset(named.cachedBatchEnd), named.cachedBatchCrc};
  }
  return cached.empty() ? nullptr : std::make_shared<const share::CachedBatches>(std::move(cached));
}

// A positive `batchSize` is the number of offsets that the client wants in each acquired range.
Response answerShareFetch(Request& request, wire::ShareFetchResponse response, SharedPartitions partitions,
                          int32_t batchSize = 0) {
  int splitsLeft = batchSize > 0 ? kRangeSplitsMax : 0;
  std::vector<FileSlice> slices;
  uint64_t bytes = 0;
  for (auto& [id, partition] : partitions) {
    share::Delivery& delivery = partition.delivery;
    auto& data = addPartition(request, response, id, partition);
    data.errorCode = delivery.error;
    data.acknowledgeErrorCode = partition.acknowledged.errorCode();
    data.acknowledgeErrorMessage = explanationOf(partition.acknowledged);
    if (delivery.acquired.empty()) continue;
    for (const share::Acquired& each : delivery.acquired) {
      int64_t first = each.offsets.first.value();
      const int64_t last = each.offsets.end.value() - 1;
      for (; splitsLeft > 0 && last - first >= batchSize; --splitsLeft, first += batchSize) {
        data.acquiredRecords.push_back(
            {.firstOffset = first, .lastOffset = first + batchSize - 1, .deliveryCount = each.deliveries});
      }
      data.acquiredRecords.push_back({.firstOffset = first, .lastOffset = last, .deliveryCount = each.deliveries});
    }
    const auto length = static_cast<uint32_t>(partition.plain ? partition.plain->bytes : delivery.length);
    data.omitsCachedBatch = delivery.omitsCachedBatch;
    if (length > 0) {
      data.records = wire::Blob::external(length);
      slices.push_back({std::move(delivery.file), delivery.position, length, std::move(partition.plain)});
    }
    request.server.countFetched(request.session.principal, id, length);
    request.session.activity.addFetched(id.topic);
    bytes += length;
  }
  if (security::ClientQuotas& quotas = *request.session.quotas; quotas.any())
    request.throttleBy(security::QuotaKind::fetch, quotas.chargeFetch(bytes, request.server.shard().now()));
  settleErrors(request, response);
  Response frame = respond(request, response);
  frame.slices = std::move(slices);
  return frame;
}

}  // namespace

Co<Response> shareFetch(Request& request, wire::ShareFetchRequest asked) {
  Server& server = request.server;
  request.frame = {};  // the message has copies, and a long poll must not hold the frame
  const Duration wait = std::chrono::milliseconds(std::max(asked.maxWaitMs, 0));
  request.session.activity.fetchingUntil = request.received + wait;
  Result<share::SessionRequest> session = checkShareFetch(request, asked);
  SharedPartitions partitions = session ? acknowledgementsOf(request, asked) : SharedPartitions();
  Result<share::SessionUse> use = co_await useAndAcknowledge(request, std::move(session), partitions);
  if (use.errorCode() == Error::shareSessionLimitReached) {
    // Clients would repeat the request at once.
    co_await server.shard().after(wait).exclusiveJoin(request.session.leaving.addBranch());
    if (asked.shareSessionEpoch == share::kOpeningEpoch && !request.session.isLeaving) {  // a session may have ended
      session = checkShareFetch(request, asked);
      if (session) session->hasWaited = true;
      use = co_await useAndAcknowledge(request, std::move(session), partitions);
    }
  }
  if (!use) co_return answerShareFetch(request, refusalOf<wire::ShareFetchResponse>(use.failure()), {});

  const auto suspects = static_cast<share::Suspects>(asked.suspects);
  wire::ShareFetchResponse response{.acquisitionLockTimeoutMs = use->lockMs};
  if (suspects != share::Suspects::inHalves) {  // the request is from mq's own worker
    response.deliveryLimit = use->deliveryLimit;
    response.deadLetterTopic = use->deadLetterTopic;
  }
  if (asked.shareSessionEpoch != share::kClosingEpoch) {
    for (const auto& [id, error] : request.session.share->refused()) partitions[id].delivery.error = error;
    const security::ClientQuotas& quotas = *request.session.quotas;
    const Duration delay = quotas.fetchDelay(request.received);
    request.throttleBy(security::QuotaKind::fetch, delay);
    if (delay <= 0s && asked.maxRecords > 0 && asked.maxBytes > 0) {
      const auto bytesMax = std::clamp<uint64_t>(quotas.fetchBytesMax(request.received), 1,
                                                 std::min(asked.maxBytes, server.settings().fetchBytesMax));
      const share::Look look{
          .fetch = use->fetch,
          .demand = {.recordsMax = asked.maxRecords, .isExact = asked.shareAcquireMode == 1, .suspects = suspects},
          .bytesMax = bytesMax,
          .cached = cachedBatchesOf(asked)};
      Acquirer acquirer(request, look, partitions);
      co_await acquirer.run(std::min<uint64_t>(std::max(asked.minBytes, 0), bytesMax), request.received + wait);
      response.hasLeftSuspects = acquirer.hasLeftSuspects();
      if (suspects != share::Suspects::inHalves)
        for (const auto& [id, partition] : partitions) response.hasSuspect |= partition.delivery.hasSuspects;
    }
  }
  co_return answerShareFetch(request, std::move(response), std::move(partitions),
                             asked.shareAcquireMode == 0 ? asked.batchSize : 0);
}

Co<wire::ShareAcknowledgeResponse> shareAcknowledge(Request& request, wire::ShareAcknowledgeRequest asked) {
  Result<share::SessionRequest> session = sessionRequestOf(request, asked);
  SharedPartitions partitions = session ? acknowledgementsOf(request, asked) : SharedPartitions();
  const Result<share::SessionUse> use = co_await useAndAcknowledge(request, std::move(session), partitions);
  if (!use) co_return refusalOf<wire::ShareAcknowledgeResponse>(use.failure());
  wire::ShareAcknowledgeResponse response{.acquisitionLockTimeoutMs = use->lockMs};
  for (const auto& [id, partition] : partitions) {
    auto& data = addPartition(request, response, id, partition);
    data.errorCode = partition.acknowledged.errorCode();
    data.errorMessage = explanationOf(partition.acknowledged);
  }
  co_return response;
}

}  // namespace mq::kafka
