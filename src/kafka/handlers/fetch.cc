// Fetch: finds the client's list of partitions (fetch_list.h), and reads it (fetch_reader.h). With less than min_bytes
// it waits for news and reads again, for as long as FetchWait says.
//
// Bytes are never read here: the answer is a head with file slices (connection.h sends them). The exceptions are
// batches that the client is not known to decode (plain_fetch.h).
#include <algorithm>

#include "kafka/fetch_reader.h"
#include "kafka/fetch_session.h"
#include "kafka/fetch_wait.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/plain_batches.h"
#include "kafka/plain_fetch.h"
#include "kafka/refusals.h"
#include "security/quota/client_quotas.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"

namespace mq::kafka {

namespace {

constexpr int16_t kTopicIdsFrom = 13;
constexpr int16_t kFollowersFrom = 11;  // a client may be sent to a replica near it (KIP-392)
constexpr int16_t kCurrentLeaderFrom = 12;
constexpr int16_t kEndpointsFrom = 16;
constexpr Duration kPauseMax = 500ms;
// Both are kept with each partition of a session. No topic has so long a name.
constexpr size_t kRackBytesMax = 255, kTopicBytesMax = 500;

struct Plan {
  int16_t version;
  Lz4Support lz4;
  uint64_t bytesMin;
  uint64_t bytesMax;
  std::shared_ptr<FetchSession> session = nullptr;
  FetchList* list = nullptr;  // of the session
  bool fullAnswer = true;     // lists every partition, changed or not
};

FetchWish wishOf(std::string_view topic, const TopicId& id, const wire::FetchRequest::FetchPartition& partition) {
  return {.topic = std::string(topic),
          .id = id,
          .partition = partition.partition,
          .from = Offset(partition.fetchOffset),
          .bytesMax = partition.partitionMaxBytes,
          .currentLeaderEpoch = LeaderEpoch(partition.currentLeaderEpoch),
          .lastFetchedEpoch = LeaderEpoch(partition.lastFetchedEpoch)};
}

// What counts against min_bytes, as in Kafka: what each partition has to read, up to its own limit. That is more than
// was found when the next batch does not fit, or lies in the next segment.
uint64_t bytesAvailable(FetchList& list) {
  if (std::ranges::none_of(list.active(), &FetchEntry::bytes)) return 0;
  uint64_t bytes = 0;
  for (const FetchEntry* entry : list.active()) {
    const replica::Fetched& found = entry->found;
    const uint64_t growth = found.length > 0 ? entry->measured.growth : 0;
    const uint64_t more = found.hasMore ? entry->bytesMax() : std::min(found.length + growth, entry->bytesMax());
    bytes += std::max<uint64_t>(found.length, more);
  }
  return bytes;
}

bool isPending(FetchList& list, bool withDownloads) {
  return std::ranges::any_of(list.active(), [withDownloads](const FetchEntry* entry) {
    return withDownloads ? entry->found.isPending() : entry->found.pending == replica::Pending::disk;
  });
}

// Something that the client should hear of without waiting.
bool isUrgent(FetchList& list) {
  const auto isUrgent = [](const FetchEntry* entry) { return entry->found.isUrgent(); };
  return list.size() == 0 || std::ranges::any_of(list.active(), isUrgent);
}

wire::FetchResponse::PartitionData describe(const Plan& plan, const FetchEntry& entry) {
  const replica::Fetched& found = entry.found;
  wire::FetchResponse::PartitionData data;
  data.partitionIndex = entry.wish.partition;
  data.errorCode = found.error;
  data.preferredReadReplica = found.readFrom.value();
  bool failed = found.error != Error::none;  // then Kafka tells no offsets either
  data.highWatermark = failed ? -1 : found.highWatermark.value();
  data.lastStableOffset = failed ? -1 : found.lastStableOffset.value();
  data.logStartOffset = failed ? -1 : found.logStart.value();
  if (entry.partition != nullptr && plan.list->terms().isolation == replica::Isolation::readUncommitted)
    data.abortedTransactions.reset();
  for (const auto& aborted : found.aborted) {
    if (data.abortedTransactions)
      data.abortedTransactions->push_back(
          {.producerId = aborted.producer.value(), .firstOffset = aborted.first.value()});
  }
  if (found.diverging.end.value() >= 0) {
    data.divergingEpoch = {.epoch = found.diverging.epoch.value(), .endOffset = found.diverging.end.value()};
  }
  bool elsewhere = found.error == Error::notLeaderOrFollower || found.error == Error::fencedLeaderEpoch;
  if (elsewhere && plan.version >= kCurrentLeaderFrom) {
    data.currentLeader = {.leaderId = found.leader.value(), .leaderEpoch = found.leaderEpoch.value()};
  }
  if (entry.bytes() > 0) data.records = wire::Blob::external(entry.bytes());
  return data;
}

// Whether an incremental answer has to name the partition; remembers what it then says.
bool isNews(FetchEntry& entry) {
  const replica::Fetched& found = entry.found;
  const bool isNews = !entry.told.isValid || entry.bytes() > 0 || found.isUrgent() ||
                      entry.told.highWatermark != found.highWatermark || entry.told.logStart != found.logStart;
  // An error is repeated, and so is the news that it is over.
  entry.told = {found.error == Error::none, found.highWatermark, found.logStart};
  return isNews;
}

Response answer(Request& request, Plan& plan) {
  wire::FetchResponse response;
  response.sessionId = plan.session->id;
  std::ranges::sort(plan.list->active(), {}, &FetchEntry::position);
  std::vector<FileSlice> slices;
  const FetchWish* previous = nullptr;
  bool errors = false;
  uint64_t bytes = 0;
  for (FetchEntry* entry : plan.list->active()) {
    bytes += entry->bytes();
    if (!isNews(*entry) && !plan.fullAnswer) continue;
    const FetchWish& asked = entry->wish;
    if (previous == nullptr || previous->id != asked.id || previous->topic != asked.topic) {
      response.responses.push_back({.topic = asked.topic, .topicId = asked.id});
      request.session.activity.addFetched(entry->id().topic);
    }
    previous = &asked;
    response.responses.back().partitions.push_back(describe(plan, *entry));
    if (plan.version >= kEndpointsFrom)
      addEndpoint(request, response.responses.back().partitions.back().currentLeader.leaderId, response.nodeEndpoints);
    errors |= entry->found.error != Error::none;
    if (entry->bytes() > 0) request.server.countFetched(request.session.principal, entry->id(), entry->bytes());
    if (entry->plain) {
      slices.push_back({.length = static_cast<uint32_t>(entry->bytes()), .plain = entry->plain});
    } else if (entry->found.length > 0) {
      slices.push_back({std::move(entry->found.file), entry->found.position, entry->found.length});
    }
  }
  plan.list->end();
  if (bytes > 0 || errors) request.pause = 0s;
  if (errors) settleErrors(request, response);
  if (security::ClientQuotas& quotas = *request.session.quotas; quotas.any()) {
    request.throttleBy(security::QuotaKind::fetch, quotas.chargeFetch(bytes, request.server.shard().now()));
  }
  Response frame = respond(request, response);
  frame.slices = std::move(slices);
  return frame;
}

Response refuse(Request& request, Error error) {
  wire::FetchResponse response;
  response.errorCode = error;
  settleErrors(request, response);
  return respond(request, response);
}

// Finds the list of the request, and applies its changes. An error is one of the whole request.
Result<void> plan(Request& request, const wire::FetchRequest& asked, Plan& plan) {
  Server& server = request.server;
  const bool byId = plan.version >= kTopicIdsFrom;
  std::shared_ptr<FetchSession>& kept = request.session.fetch;
  if (asked.sessionEpoch > 0) {
    if (kept == nullptr) return Error::fetchSessionIdNotFound;
    if (const Error error = kept->resume(asked.sessionId, asked.sessionEpoch, byId); error != Error::none) return error;
    plan.fullAnswer = false;
  } else if (kept == nullptr || kept->id != 0) {
    kept = std::make_shared<FetchSession>(server.shard());
  }
  plan.session = kept;
  plan.list = &kept->list;

  FetchList& list = *plan.list;
  list.begin({.isolation = static_cast<replica::Isolation>(asked.isolationLevel),
              .followerMayServe = plan.version >= kFollowersFrom,
              .isOfAnyReplica = std::min(asked.replicaId, asked.replicaState.replicaId) == kDebuggingReplicaId,
              .isDenied = std::max(asked.replicaId, asked.replicaState.replicaId) >= 0 && !authorizeCluster(request),
              .countsProduced = plan.lz4 != Lz4Support::no && !request.session.isOwnClient(),
              .rack = asked.rackId.substr(0, kRackBytesMax)});
  if (!plan.fullAnswer) {
    for (const auto& topic : asked.forgottenTopicsData) {
      for (int32_t partition : topic.partitions) list.forget({topic.topic, topic.topicId, partition});
    }
  }
  for (const auto& topic : asked.topics) {
    for (const auto& partition : topic.partitions)
      list.name(wishOf(topic.topic, topic.topicId, partition), plan.fullAnswer);
  }
  if (plan.fullAnswer) list.forgetUnnamed();
  if (!plan.session->borrowMemory(server.fetchListMemory())) {
    kept = nullptr;
    return plan.fullAnswer ? Result<void>() : Error::fetchSessionIdNotFound;
  }
  if (asked.sessionEpoch == 0 && list.size() > 0) {
    kept->slot = server.fetchSessionSlots().tryBorrow(1);
    if (kept->slot) kept->id = static_cast<int32_t>(server.shard().random().below(INT32_MAX)) + 1;
    kept->byTopicId = byId;
  }
  return {};
}

// The empty response to a client that is over its consumer_byte_rate. It continues a session, but starts none.
Response throttleFetch(Request& request, const wire::FetchRequest& asked, Plan& todo) {
  wire::FetchResponse response;
  if (asked.sessionEpoch > 0) {
    if (auto planned = plan(request, asked, todo); !planned) return refuse(request, planned.failure().error);
    todo.list->end();
    response.sessionId = todo.session->id;
  } else if (asked.sessionId != 0) {
    request.session.fetch = nullptr;
  }
  return respond(request, response);
}

// In a response without records, each partition that has some gets an error.
void refuseNotReady(FetchList& list) {
  for (FetchEntry* entry : list.active()) {
    if (!entry->found.isUrgent() && (entry->found.isPending() || entry->found.hasMore)) entry->fail(kNotReadyError);
  }
}

void reportStall(Server& server, FetchList& list) {
  const bool isDisk = isPending(list, false);
  if (isDisk) server.metrics().fetchStalled.add();
  server.shard().log().warning("read-stalled", "{} for a consumer has taken more than {} s",
                               isDisk ? "a disk read" : "a download from tiered storage", replica::kReadyWithin / 1s);
}

kj::Promise<replica::NewsList> waitForNews(Request& request, Plan& plan, uint64_t bytesMissing, Duration atMost) {
  FetchList& list = *plan.list;
  plan.session->maxWait.set(request.server.shard().now() + atMost);
  // Beside records that it has already, the limit is divided here.
  const uint64_t bytesMax = std::ranges::none_of(list.active(), &FetchEntry::bytes) ? plan.bytesMax : 0;
  return list.subscription()
      .wait(storedBytesToAwait(list, plan.lz4, bytesMissing), bytesMax)
      .exclusiveJoin(plan.session->pollEnds.next().then([] { return replica::NewsList(); }));
}

Co<Response> serveFetch(Request& request, Plan plan, Duration maxWait) {
  Server& server = request.server;
  FetchList& list = *plan.list;
  const bool maySkip = maySkipOffsets(request.session.softwareName);
  KJ_DEFER(list.dropRecords());  // a session outlives a request that is cancelled
  FetchWait wait(plan.bytesMin, server.shard().now() + maxWait);
  bool isReported = false;
  for (replica::NewsList delivered;;) {
    for (FetchReader reader(request, list, plan.bytesMax, std::exchange(delivered, {})); !reader.read();)
      co_await reader.whenShardsAnswer();
    request.permit.leaveQueue(0);
    uint64_t bytes = bytesAvailable(list);
    if (bytes > 0 && bytes < plan.bytesMin && plan.lz4 != Lz4Support::yes) {
      co_await measureGrowth(server, list, plan.lz4);
      bytes = bytesAvailable(list);
    }
    const FetchWait::Found found{bytes, isPending(list, maySkip), isUrgent(list) || request.session.isLeaving,
                                 bytes == 0 && maySkip && isPending(list, false)};
    if (found.isPending && bytes == 0 && wait.isStalled(server.shard().now()) && !std::exchange(isReported, true))
      reportStall(server, list);
    const Duration left = wait.after(found, server.shard().now());
    if (left <= 0ns) break;
    server.metrics().fetchesWaiting.add();
    KJ_DEFER(server.metrics().fetchesWaiting.subtract());
    delivered = co_await waitForNews(request, plan, wait.bytesMissing(found), left);
  }
  if (mayNeedDecompression(list, plan.lz4)) co_await decompressRecords(server, list, plan.lz4, plan.bytesMax);
  if (maySkip && std::ranges::none_of(list.active(), &FetchEntry::bytes)) refuseNotReady(list);
  co_return answer(request, plan);
}

}  // namespace

kj::Promise<Response> fetch(Request& request, wire::FetchRequest asked) {
  if (asked.isolationLevel < 0 || asked.isolationLevel > 1) return refuse(request, Error::invalidRequest);
  if (std::ranges::any_of(asked.topics, [](const auto& each) { return each.topic.size() > kTopicBytesMax; }))
    return refuse(request, Error::invalidRequest);
  auto bytesMax = std::min(std::max(asked.maxBytes, 0), request.server.settings().fetchBytesMax);
  Plan todo{.version = request.version,
            .lz4 = request.session.lz4Support(request.server.settings()),
            .bytesMin = std::min(static_cast<uint64_t>(std::max(asked.minBytes, 0)), static_cast<uint64_t>(bytesMax)),
            .bytesMax = static_cast<uint64_t>(bytesMax)};
  request.session.activity.fetchingUntil = request.received + std::chrono::milliseconds(std::max(asked.maxWaitMs, 0));
  const security::ClientQuotas& quotas = *request.session.quotas;
  if (const Duration delay = quotas.fetchDelay(request.received); delay > 0s) {
    request.throttleBy(security::QuotaKind::fetch, delay);
    return throttleFetch(request, asked, todo);
  }
  todo.bytesMax = std::min(todo.bytesMax, quotas.fetchBytesMax(request.received));
  todo.bytesMin = std::min(todo.bytesMin, todo.bytesMax);
  if (auto planned = plan(request, asked, todo); !planned) return refuse(request, planned.failure().error);
  request.frame = {};  // the plan has copies, and a long poll must not hold the frame
  Duration maxWait = std::chrono::milliseconds(std::max(asked.maxWaitMs, 0));
  // Without memory for its list, the consumer gets its response at once, and waits in its socket if that is empty.
  if (request.session.fetch == nullptr) request.pause = std::min(std::exchange(maxWait, 0s), kPauseMax);
  return serveFetch(request, std::move(todo), maxWait);
}

}  // namespace mq::kafka
