// Produce: each partition's batch is handed to its owner at once, before the next request
// is parsed; the answer waits for all of them. The request's time-out bounds only the wait for followers.
//
// A batch of a transaction goes through the shard's TransactionGate, which asks the transaction's coordinator first.
//
// The batch is not copied: it goes to disk from the frame it came in. So the frame lives on in Appends until every
// batch is written, also when the client is gone, and no longer: a partition that waits for its followers holds no
// memory.
#include <algorithm>

#include "base/saturating.h"
#include "coordinator/transaction_gate.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/refusals.h"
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

struct Outcome {
  BatchesInFlight::Ticket ticket;
  bool needsFrame = false;
  std::optional<Result<replica::Produced>> result;
  std::vector<record::RecordError> recordErrors;  // the owner's until there is a result
};

// The appends of one request. Belongs to the connection's shard; each append under way holds a reference.
struct Appends : kj::Refcounted {
  Frame frame;
  std::vector<Outcome> outcomes;
  size_t outstanding = 0;
  size_t unwritten = 0;
  kj::Own<kj::PromiseFulfiller<void>> settled;

  void written(size_t place) {
    if (std::exchange(outcomes[place].needsFrame, false) && --unwritten == 0) frame = {};
  }
  void settle(size_t place, Result<replica::Produced>&& result) {
    written(place);
    outcomes[place].result = std::move(result);
    if (--outstanding == 0 && settled) settled->fulfill();
  }
};

kj::Promise<Result<replica::Produced>> append(replica::Partitions& partitions, const TopicIdPartition& id,
                                              MutableBytes batch, replica::Acks acks, replica::AppendOptions options) {
  if (replica::Partition* partition = partitions.find(id)) return partition->append(batch, acks, std::move(options));
  return Result<replica::Produced>(partitions.whyMissing(id));
}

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

// Of all batches of a request. Set once for it.
struct Transactional {
  std::string id;
  bool adds = false;
};

bool isTransactional(Bytes batch) {
  return batch.size() >= record::Layout::kHeaderBytes && record::BatchView(batch).magic() == record::kMagic &&
         record::BatchView(batch).isTransactional() && record::BatchView(batch).hasProducerId();
}

void start(Request& request, kj::Own<Appends>& appends, size_t place, const TopicIdPartition& id,
           const std::string& topic, MutableBytes batch, replica::Acks acks, Duration timeout,
           const Transactional& transaction) {
  Server& server = request.server;
  ++appends->outstanding;
  ++appends->unwritten;
  Outcome& outcome = appends->outcomes[place];
  outcome.needsFrame = true;
  replica::AppendOptions options{.recordErrors = &outcome.recordErrors,
                                 .hasPredecessor = outcome.ticket.hasPredecessor};
  if (server.image().partition(id)->isr.size() > 1) options.timeout = timeout;  // else only our own write is awaited
  options.startsAtSequenceZero = transaction.adds;
  options.client = request.session.application;
  options.received = request.received;
  std::optional<coordinator::TransactionGate::Asked> inTransaction;
  if (isTransactional(batch)) {
    const record::BatchView view(batch);
    inTransaction = coordinator::TransactionGate::Asked{.id = id,
                                                        .topic = topic,
                                                        .transactionalId = transaction.id,
                                                        .producer = {view.producerId(), view.producerEpoch()},
                                                        .adds = transaction.adds};
  }
  const bool mayWaitForFollowers = acks != replica::Acks::none && server.image().partition(id)->replicas.size() > 1;
  const uint32_t home = server.shard().index(), owner = server.shardOf(id);
  auto onOwner = [&partitions = server.partitionsOf(owner), &gate = server.gateOf(owner), state = appends.get(), id,
                  batch, acks, place, home, mayWaitForFollowers, options = std::move(options),
                  inTransaction = std::move(inTransaction)](Shard& there) mutable {
    if (mayWaitForFollowers) {
      // This post arrives before the result, and Appends lives until the result has arrived.
      options.onWritten = [&there, state, place, home] {
        if (there.index() == home) return state->written(place);
        there.post(home, [state, place] { state->written(place); });
      };
    }
    if (inTransaction) return gate.append(std::move(*inTransaction), batch, acks, std::move(options));
    return append(partitions, id, batch, acks, std::move(options));
  };
  auto promise = owner == home ? onOwner(server.shard()) : server.shard().call(owner, std::move(onOwner));
  auto held = kj::addRef(*appends);
  Appends& state = *held;
  server.tasks().add(
      promise
          .then([&state, place](Result<replica::Produced>&& result) { state.settle(place, std::move(result)); },
                [&state, place](kj::Exception&& e) {
                  state.settle(place, Failure(Error::kafkaStorageError, describe(e)));
                })
          .attach(kj::mv(held)));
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

void fill(Request& request, const TopicIdPartition& id, wire::ProduceResponse::PartitionProduceResponse& into,
          Outcome& outcome) {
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
    if (const auto* partition = request.server.image().partition(id);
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
  return Response::close(fmt::format("sent a Produce with acks=0 that failed with {}", first));
}

Co<Response> whenSettled(Request& request, kj::Promise<void> settled, kj::Own<Appends> appends,
                         std::vector<TopicIdPartition> ids, int16_t acks, Duration timeout,
                         wire::ProduceResponse response) {
  if (acks == -1) {
    co_await settled.exclusiveJoin(request.server.shard().after(timeout + kOwnWriteWithin));
  } else {
    co_await settled;
  }
  size_t place = 0;
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitionResponses) {
      Outcome& outcome = appends->outcomes[place];
      if (partition.errorCode != Error::none) {
        // refused before it was handed on
      } else if (outcome.result) {
        fill(request, ids[place], partition, outcome);
      } else {
        fill(partition, {Error::requestTimedOut,
                         "the batch was not acknowledged within the request's timeout; it may still be committed"});
      }
      ++place;
    }
  }
  appends->settled = nullptr;
  co_return answer(request, acks, response);
}

}  // namespace

kj::Promise<Response> produce(Request& request, wire::ProduceRequest asked) {
  bool byId = request.version >= 13;
  bool acksValid = asked.acks >= -1 && asked.acks <= 1;
  if (asked.acks == 1 && request.server.isStopping()) asked.acks = -1;

  size_t count = 0;
  for (const auto& topic : asked.topicData) count += topic.partitionData.size();
  auto appends = kj::refcounted<Appends>();
  const MutableBytes frame = request.frame.bytes;
  const Duration timeout = durationOfMs(asked.timeoutMs);
  appends->frame = std::move(request.frame);
  appends->unwritten = 1;  // this function reads the frame too
  appends->outcomes.resize(count);
  std::vector<TopicIdPartition> ids(count);

  if (asked.transactionalId) {
    request.session.activity.setTransactionalId(*asked.transactionalId);
    request.session.activity.producedAt = request.received;
  }
  const Failure outside = refusedTransaction(request, asked);
  const Transactional transaction{.id = asked.transactionalId.value_or(""),
                                  .adds = request.version >= kAddsToTransactionFrom};

  // The batches of this shard come last. The other shards then get theirs with one wake-up, and work meanwhile.
  struct OwnBatch {
    size_t place;
    metadata::TopicRef topic;
    MutableBytes batch;
  };
  std::vector<OwnBatch> own;
  auto handOn = [&](size_t at, const std::string& topic, MutableBytes batch) {
    start(request, appends, at, ids[at], topic, batch, static_cast<replica::Acks>(asked.acks), timeout, transaction);
  };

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
      appends->outcomes[place].ticket = request.session.inFlight.add(named, part.index, view);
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
      ids[place] = found.id;
      // The view lies in our own frame, which nobody else reads.
      MutableBytes batch = frame.subspan(static_cast<size_t>(view.data() - frame.data()), view.size());
      if (count > 1 && request.server.shardOf(found.id) == request.server.shard().index()) {
        own.push_back({place, *known, batch});
      } else {
        handOn(place, (*known)->name, batch);
      }
    }
  }
  for (const OwnBatch& each : own) handOn(each.place, each.topic->name, each.batch);
  if (--appends->unwritten == 0) appends->frame = {};
  if (appends->outstanding == 0) return answer(request, asked.acks, response);

  auto paf = kj::newPromiseAndFulfiller<void>();
  appends->settled = kj::mv(paf.fulfiller);
  return whenSettled(request, kj::mv(paf.promise), kj::mv(appends), std::move(ids), asked.acks, timeout,
                     std::move(response));
}

}  // namespace mq::kafka
