// Produce: each shard gets the batches of its partitions in one message, before the next request is parsed, and
// answers in one. The response waits for all of them. The request's time-out bounds only the wait for followers.
//
// A batch of a transaction goes through the shard's TransactionGate, which asks the transaction's coordinator first.
//
// The batch is not copied: it goes to disk from the frame it came in. So the frame lives on in Appends until every
// batch is written, also when the client is gone, and no longer: a partition that waits for its followers holds no
// memory.
#include <algorithm>
#include <atomic>

#include "base/saturating.h"
#include "coordinator/transaction_gate.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/refusals.h"
#include "kafka/unwritten_frames.h"
#include "record/batch.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::kafka {

namespace {

constexpr int16_t kZstdFrom = 7;  // earlier clients cannot read it (KIP-110)

constexpr int16_t kCurrentLeaderFrom = 10;
constexpr int16_t kAddsToTransactionFrom = 12;                 // KIP-890
constexpr std::string_view kAdministrator = "__admin_client";  // as in Kafka: who repairs coordinator state by hand
// Beyond the request's time-out, for the leader's own write and the transaction coordinator's answer.
constexpr Duration kOwnWriteWithin = 10s;

// One partition of a request. From its message to its answer, the owning shard uses all but the ticket.
struct Append {
  BatchesInFlight::Ticket ticket;
  TopicIdPartition id;
  metadata::TopicRef topic;  // only for a transaction
  MutableBytes batch;
  bool hasPredecessor = false, hasFollowers = false, awaitsFollowers = false;
  bool isWritten = false, isInDiskQueue = false;
  std::optional<DiskIndex> disk;        // none: the partition is not here
  std::atomic<bool> hasResult = false;  // for a request that times out before the whole part has ended
  std::optional<Result<replica::Produced>> result;
  std::vector<record::RecordError> recordErrors;
};

// The appends of one request. Belongs to the connection's shard; each part under way holds a reference.
struct Appends : kj::Refcounted {
  struct Part {
    uint32_t shard;
    std::vector<Append*> appends = {};
    size_t unwritten = 0;  // that shard's
    bool needsFrame = true, isSettled = false;
  };

  Frame frame;
  DiskQueues* diskQueues = nullptr;  // null for a small frame
  std::vector<Append> all;
  std::vector<Part> parts;
  uint32_t home = 0;
  replica::Acks acks = replica::Acks::all;
  replica::AppendOptions options;
  std::string transactionalId;
  kj::Own<kj::PromiseFulfiller<void>> settled;

  void add(Append& append, uint32_t shard) {
    auto part = std::ranges::find(parts, shard, &Part::shard);
    if (part == parts.end()) part = parts.insert(part, {shard});
    part->appends.push_back(&append);
    ++part->unwritten;
  }
  void written(Part& part) {
    part.needsFrame = false;
    if (std::ranges::none_of(parts, &Part::needsFrame)) frame = {};
  }
  void settle(Part& part) {
    written(part);
    part.isSettled = true;
    if (settled && std::ranges::all_of(parts, &Part::isSettled)) settled->fulfill();
  }
};

// What can be told from the header alone; none: hand it on.
Failure refusal(Bytes batch, int16_t version) {
  if (batch.empty()) return {Error::invalidRecord, "the request has no records for the partition"};
  if (batch.size() < record::Layout::kHeaderBytes) return Error::none;  // the log says what is wrong
  record::BatchView view(batch);
  if (view.magic() != record::kMagic) return Error::none;
  if (version < kZstdFrom && view.codec() == record::Codec::zstd) {
    return {Error::unsupportedCompressionType, "zstd requires Produce version 7 or later"};
  }
  return Error::none;
}

bool isTransactional(Bytes batch) {
  return batch.size() >= record::Layout::kHeaderBytes && record::BatchView(batch).magic() == record::kMagic &&
         record::BatchView(batch).isTransactional() && record::BatchView(batch).hasProducerId();
}

// One part of a request, on the shard that owns its partitions.
struct OwnerOfPart {
  Shard& shard;
  replica::Partitions& partitions;
  coordinator::TransactionGate& gate;
  Appends& appends;
  Appends::Part& part;

  // This post arrives before the answer, and Appends lives until that has arrived.
  void written(Append& append) const {
    if (std::exchange(append.isWritten, true)) return;
    if (append.isInDiskQueue) appends.diskQueues->bytesOf(*append.disk) -= append.batch.size();
    if (--part.unwritten > 0) return;
    if (std::ranges::all_of(part.appends, [](const Append* each) { return each->result.has_value(); })) return;
    if (shard.index() == appends.home) return appends.written(part);
    shard.post(appends.home, [&all = appends, &done = part] { all.written(done); });
  }

  // A batch that waits for its transaction's coordinator does not count against its disk.
  void enterDiskQueue(Append& append) const {
    append.isInDiskQueue = appends.diskQueues != nullptr && append.disk;
    if (append.isInDiskQueue) appends.diskQueues->bytesOf(*append.disk) += append.batch.size();
  }

  kj::Promise<Result<replica::Produced>> begin(Append& append) const {
    replica::Partition* partition = partitions.find(append.id);
    if (partition != nullptr) append.disk = partition->disk();
    replica::AppendOptions options = appends.options;
    options.recordErrors = &append.recordErrors;
    options.hasPredecessor = append.hasPredecessor;
    if (!append.awaitsFollowers) options.timeout.reset();
    if (append.hasFollowers && appends.acks != replica::Acks::none)
      options.onWritten = [this, &append] { written(append); };
    if (append.topic != nullptr) {
      const record::BatchView view(append.batch);
      return gate.append({.id = append.id,
                          .topic = append.topic->name,
                          .transactionalId = appends.transactionalId,
                          .producer = {view.producerId(), view.producerEpoch()},
                          .adds = appends.options.startsAtSequenceZero,
                          .onAdmitted = [this, &append] { enterDiskQueue(append); }},
                         append.batch, appends.acks, std::move(options));
    }
    if (partition == nullptr) return Result<replica::Produced>(partitions.whyMissing(append.id));
    enterDiskQueue(append);
    return partition->append(append.batch, appends.acks, std::move(options));
  }

  Co<void> run(Append& append) const {
    try {
      append.result = co_await begin(append);
    } catch (...) {
      append.result = Failure(Error::kafkaStorageError, describe(caughtException()));
    }
    append.hasResult.store(true, std::memory_order_release);
    written(append);
  }
};

Co<void> appendPart(OwnerOfPart owner) {
  std::vector<kj::Promise<void>> running;
  running.reserve(owner.part.appends.size());
  for (Append* append : owner.part.appends) running.push_back(owner.run(*append));
  for (kj::Promise<void>& each : running) co_await each;
}

void start(Server& server, Appends& appends, Appends::Part& part) {
  auto onOwner = [&partitions = server.partitionsOf(part.shard), &gate = server.gateOf(part.shard), &appends,
                  &part](Shard& there) -> kj::Promise<void> {
    return appendPart({there, partitions, gate, appends, part});
  };
  auto done = part.shard == appends.home ? onOwner(server.shard()) : server.shard().call(part.shard, onOwner);
  server.tasks().add(done.then([&appends, &part] { appends.settle(part); }).attach(kj::addRef(appends)));
}

// What is wrong with the transactional batches of a request taken together; none: nothing.
Failure refusedTransaction(const Request& request, const wire::ProduceRequest& asked) {
  std::optional<coordinator::ProducerEpoch> one;
  for (const auto& topic : asked.topicData) {
    for (const auto& part : topic.partitionData) {
      Bytes batch = part.records ? part.records->view() : Bytes();
      if (!isTransactional(batch)) continue;
      if (!asked.transactionalId)
        return {Error::transactionalIdAuthorizationFailed,
                "the request has a transactional batch but no transactional id"};
      if (!one) {
        if (auto allowed = authorizeTransaction(request, *asked.transactionalId); !allowed) return allowed.failure();
      }
      record::BatchView view(batch);
      coordinator::ProducerEpoch producer{view.producerId(), view.producerEpoch()};
      if (one && *one != producer)
        return {Error::invalidProducerIdMapping, "the request has transactional batches of more than one producer"};
      one = producer;
    }
  }
  return Error::none;
}

void fill(wire::ProduceResponse::PartitionProduceResponse& into, const Failure& failure) {
  into.errorCode = failure.error;
  into.baseOffset = -1;
  if (!failure.message.empty()) into.errorMessage = failure.message;
}

void fill(Request& request, wire::ProduceResponse::PartitionProduceResponse& into, Append& outcome) {
  const Result<replica::Produced>& result = *outcome.result;
  if (result) {
    request.session.inFlight.acknowledged(outcome.ticket);
    into.baseOffset = result->baseOffset.value();
    into.logAppendTimeMs = result->logAppendTime.value();
    into.logStartOffset = result->logStart.value();
    return;
  }
  fill(into, result.failure());
  for (record::RecordError& record : outcome.recordErrors) {
    into.recordErrors.push_back({.batchIndex = record.index, .batchIndexErrorMessage = std::move(record.message)});
  }
  if (result.failure().error == Error::notLeaderOrFollower && request.version >= kCurrentLeaderFrom) {
    if (const auto* partition = request.server.image().partition(outcome.id);
        partition != nullptr && partition->leader != request.server.options().node) {
      into.currentLeader = {.leaderId = partition->leader.value(), .leaderEpoch = partition->leaderEpoch.value()};
    }
  }
}

Response answer(Request& request, int16_t acks, wire::ProduceResponse& response) {
  Error first = Error::none;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitionResponses) {
      if (partition.errorCode != Error::none && first == Error::none) first = partition.errorCode;
      addEndpoint(request, partition.currentLeader.leaderId, response.nodeEndpoints);
    }
  }
  if (first != Error::none) settleErrors(request, response);
  if (acks != 0) return respond(request, response);
  if (first == Error::none) return {};
  return {.closeBecause = fmt::format("sent a Produce with acks=0 that failed with {}", first),
          .isRefusalRecorded = true};
}

Co<Response> whenSettled(Request& request, kj::Promise<void> settled, kj::Own<Appends> appends, int16_t acks,
                         Duration timeout, wire::ProduceResponse response) {
  if (acks == -1) {
    co_await settled.exclusiveJoin(request.server.shard().after(timeout + kOwnWriteWithin));
  } else {
    co_await settled;
  }
  size_t place = 0;
  std::optional<DiskIndex> disk;
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitionResponses) {
      Append& outcome = appends->all[place];
      if (partition.errorCode != Error::none) {
        // refused before it was handed on
      } else if (outcome.hasResult) {
        if (outcome.disk && disk != outcome.disk && !(disk && request.server.pool().isBehind(*disk)))
          disk = outcome.disk;
        fill(request, partition, outcome);
      } else {
        fill(partition, {Error::requestTimedOut,
                         "the batch was not acknowledged within the request's timeout; it may still be committed"});
      }
      ++place;
    }
  }
  if (disk) request.session.disk = disk;
  appends->settled = nullptr;
  co_return answer(request, acks, response);
}

}  // namespace

kj::Promise<Response> produce(Request& request, wire::ProduceRequest asked) {
  bool byId = request.version >= 13;
  bool acksValid = asked.acks >= -1 && asked.acks <= 1;
  if (asked.acks == 1 && (request.server.isStopping() || request.server.isResuming())) asked.acks = -1;

  size_t count = 0;
  for (const auto& topic : asked.topicData) count += topic.partitionData.size();
  auto appends = kj::refcounted<Appends>();
  const MutableBytes frame = request.frame.bytes;
  const Duration timeout = durationOfMs(asked.timeoutMs);
  appends->frame = std::move(request.frame);
  if (frame.size() > UnwrittenFrames::kSmallFrameBytes) appends->diskQueues = &request.server.pool().diskQueues();
  appends->all = std::vector<Append>(count);
  appends->home = request.server.shard().index();
  appends->acks = static_cast<replica::Acks>(asked.acks);
  appends->transactionalId = asked.transactionalId.value_or("");
  appends->options.timeout = timeout;
  appends->options.startsAtSequenceZero = request.version >= kAddsToTransactionFrom;
  appends->options.client = request.session.application;
  appends->options.received = request.received;

  if (asked.transactionalId) {
    request.session.activity.setTransactionalId(*asked.transactionalId);
    request.session.activity.producedAt = request.received;
  }
  const Failure outside = refusedTransaction(request, asked);

  wire::ProduceResponse response;
  response.responses.reserve(asked.topicData.size());
  size_t place = 0;
  for (auto& topic : asked.topicData) {
    const auto known = outside.error != Error::none ? Result<metadata::TopicRef>(outside)
                       : byId                       ? findTopic(request, topic.topicId)
                                                    : findTopic(request, topic.name);
    if (request.throttle > 0s && known && request.throttledTopics.size() < security::kIncidentTopicsMax)
      request.throttledTopics.push_back((*known)->name);
    auto& answered = response.responses.emplace_back();
    answered.name = std::move(topic.name);
    answered.topicId = topic.topicId;
    const std::string_view named = byId ? asText(topic.topicId.bytes) : answered.name;
    answered.partitionResponses.resize(topic.partitionData.size());
    for (size_t i = 0; i < topic.partitionData.size(); ++i, ++place) {
      const auto& part = topic.partitionData[i];
      auto& into = answered.partitionResponses[i];
      into.index = part.index;
      Bytes view = part.records ? part.records->view() : Bytes();
      Append& append = appends->all[place];
      append.ticket = request.session.inFlight.add(named, part.index, view);
      if (!acksValid) {
        fill(into, Error::invalidRequiredAcks);
        continue;
      }
      auto found = locate(known, part.index);
      if (found.error != Error::none) {
        // A denial's message is long, so a topic gets it once.
        fill(into, !known && i == 0 ? known.failure() : Failure(found.error));
        continue;
      }
      if (isInternal((*known)->name) && request.session.clientId != kAdministrator) {
        fill(into, {Error::invalidTopicException, "clients cannot produce to an internal topic"});
        continue;
      }
      if (auto refused = refusal(view, request.version); refused.error != Error::none) {
        fill(into, refused);
        continue;
      }
      const metadata::Partition& assignment = *(*known)->partition(part.index);
      append.id = found.id;
      if (isTransactional(view)) append.topic = *known;
      // The view lies in our own frame, which nobody else reads.
      append.batch = frame.subspan(static_cast<size_t>(view.data() - frame.data()), view.size());
      append.hasPredecessor = append.ticket.hasPredecessor;
      append.hasFollowers = assignment.replicas.size() > 1;
      append.awaitsFollowers = assignment.isr.size() > 1;
      appends->add(append, request.server.shardOf(found.id));
    }
  }
  if (appends->parts.empty()) return answer(request, asked.acks, response);
  // This shard comes last, so that the others work meanwhile.
  for (const bool isOwn : {false, true})
    for (Appends::Part& part : appends->parts)
      if ((part.shard == appends->home) == isOwn) start(request.server, *appends, part);

  auto paf = kj::newPromiseAndFulfiller<void>();
  appends->settled = kj::mv(paf.fulfiller);
  return whenSettled(request, kj::mv(paf.promise), kj::mv(appends), asked.acks, timeout, std::move(response));
}

}  // namespace mq::kafka
