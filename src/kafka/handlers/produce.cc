// Produce: checks each batch's header, and hands the batches on (produce_batches.h) before the next request is parsed.
// The response waits for all of them. The request's time-out bounds only the wait for followers.
//
// A batch of a transaction goes through the shard's TransactionGate, which asks the transaction's coordinator first.
#include <algorithm>

#include "base/saturating.h"
#include "coordinator/transaction_gate.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/produce_batches.h"
#include "kafka/refusals.h"
#include "record/batch.h"
#include "security/usage.h"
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
constexpr size_t kReservedBatchesMax = 1024;  // most partitions of a longer list may be refused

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

// In Kafka an id never changes its name, so a producer looks the name up again only after this error.
Result<metadata::TopicRef> findWritableTopic(Request& request, const TopicId& id) {
  Result<metadata::TopicRef> topic = findTopic(request, id);
  if (!topic || (*topic)->idRefusedUntil == WallMs(0) || request.server.shard().wallNow() >= (*topic)->idRefusedUntil)
    return topic;
  return Failure(Error::unknownTopicId, "the topic had another name until less than five minutes ago");
}

void fill(wire::ProduceResponse::PartitionProduceResponse& into, const Failure& failure) {
  into.errorCode = failure.error;
  into.baseOffset = -1;
  if (!failure.message.empty()) into.errorMessage = failure.message;
}

void fill(Request& request, wire::ProduceResponse::PartitionProduceResponse& into, ProduceBatch& outcome) {
  const Result<replica::Produced>& result = outcome.result;
  if (result) {
    request.session.inFlight.acknowledged(outcome.ticket);
    into.baseOffset = result->baseOffset.value();
    into.logAppendTimeMs = result->logAppendTime.value();
    into.logStartOffset = result->logStart.value();
    return;
  }
  fill(into, result.failure());
  // Without a log start, Java's producer repeats the batch until it times out.
  if (result.failure().error == Error::unknownProducerId) into.logStartOffset = 0;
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

Co<Response> whenSettled(Request& request, std::shared_ptr<ProduceBatches> batches, int16_t acks,
                         wire::ProduceResponse response) {
  co_await batches->answerDue.next();
  size_t place = 0;
  std::optional<DiskIndex> disk;
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitionResponses) {
      if (partition.errorCode != Error::none) continue;  // refused before it was handed on
      if (ProduceBatch& outcome = batches->each[place++]; outcome.hasResult()) {
        if (outcome.disk && disk != outcome.disk && !(disk && request.server.pool().isBehind(*disk)))
          disk = outcome.disk;
        fill(request, partition, outcome);
      } else {
        fill(partition, {Error::requestTimedOut,
                         "the batch was not acknowledged within the request's timeout; it may still be committed"});
      }
    }
  }
  if (disk) request.session.disk = disk;
  co_return answer(request, acks, response);
}

}  // namespace

kj::Promise<Response> produce(Request& request, wire::ProduceRequest asked) {
  bool byId = request.version >= 13;
  bool acksValid = asked.acks >= -1 && asked.acks <= 1;
  if (asked.acks == 1 && (!request.server.offers(Service::leaderOnlyAcks) || request.server.isResuming()))
    asked.acks = -1;

  size_t count = 0;
  for (const auto& topic : asked.topicData) count += topic.partitionData.size();
  auto batches = std::make_shared<ProduceBatches>();
  const MutableBytes frame = request.frame.bytes;
  const Duration timeout = durationOfMs(asked.timeoutMs);
  batches->each.reserve(std::min(count, kReservedBatchesMax));
  batches->transactionalId = asked.transactionalId.value_or("");
  if (asked.acks == -1) batches->deadline = request.received + timeout + kOwnWriteWithin;

  if (asked.transactionalId) {
    request.session.activity.setTransactionalId(*asked.transactionalId);
    request.session.activity.producedAt = request.received;
  }
  const Failure outside = refusedTransaction(request, asked);

  wire::ProduceResponse response;
  response.responses.reserve(asked.topicData.size());
  for (auto& topic : asked.topicData) {
    const auto known = outside.error != Error::none ? Result<metadata::TopicRef>(outside)
                       : byId                       ? findWritableTopic(request, topic.topicId)
                                                    : findTopic(request, topic.name);
    if (request.throttle > 0s && known && request.throttledTopics.size() < security::kIncidentTopicsMax)
      request.throttledTopics.push_back((*known)->name);
    auto& answered = response.responses.emplace_back();
    answered.name = std::move(topic.name);
    answered.topicId = topic.topicId;
    const std::string_view named = byId ? asText(topic.topicId.bytes) : answered.name;
    answered.partitionResponses.resize(topic.partitionData.size());
    uint64_t bytes = 0;
    for (size_t i = 0; i < topic.partitionData.size(); ++i) {
      const auto& part = topic.partitionData[i];
      auto& into = answered.partitionResponses[i];
      into.index = part.index;
      Bytes view = part.records ? part.records->view() : Bytes();
      const BatchesInFlight::Ticket ticket = request.session.inFlight.add(named, part.index, view);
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
      ProduceBatch& append = batches->each.emplace_back();
      append.ticket = ticket;
      append.id = found.id;
      if (isTransactional(view)) append.topic = *known;
      // The view lies in our own frame, which nobody else reads.
      append.batch = frame.subspan(static_cast<size_t>(view.data() - frame.data()), view.size());
      append.acks = static_cast<replica::Acks>(asked.acks);
      append.options = {.hasPredecessor = ticket.hasPredecessor,
                        .timeout = assignment.isr.size() > 1 ? std::optional(timeout) : std::nullopt,
                        .startsAtSequenceZero = request.version >= kAddsToTransactionFrom,
                        .received = request.received,
                        .client = request.session.application};
      bytes += view.size();
    }
    // Not when they are acknowledged: the batches are appended even if the client does not wait for that.
    if (bytes > 0) request.server.usage().countIn(request.session.principal, (*known)->id, bytes);
  }
  if (batches->each.empty()) return answer(request, asked.acks, response);
  request.server.produces().start({batches, std::move(request.frame), std::move(request.permit)});
  return whenSettled(request, std::move(batches), asked.acks, std::move(response));
}

}  // namespace mq::kafka
