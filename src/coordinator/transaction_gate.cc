#include "coordinator/transaction_gate.h"

#include "coordinator/transaction_coordinator.h"

namespace mq::coordinator {
namespace {

constexpr int kAttempts = 5;
constexpr Duration kRemoteWithin = 10s;

Failure stopping() { return failure(Error::notLeaderOrFollower, "the broker is stopping"); }

// As Kafka answers a producer: errors that older clients do not expect become one on which they try again.
Failure toProducer(const Failure& why) {
  switch (why.error) {
    case Error::concurrentTransactions:
    case Error::coordinatorLoadInProgress:
    case Error::coordinatorNotAvailable:
    case Error::notCoordinator:
      return failure(Error::notEnoughReplicas, "the transaction coordinator cannot verify the partition yet: {} {}",
                     why.error, why.message);
    case Error::invalidTxnState:
    case Error::transactionAbortable: return failure(why.error, "the partition was not added to the transaction");
    default: return why;
  }
}

}  // namespace

void TransactionGate::stop() {
  stopped_ = true;
  tasks_.cancelAll();
  joined_.clear();
  for (auto& [key, line] : std::exchange(lines_, {}))
    for (Waiting& waiting : line) refuse(waiting.append, stopping());
}

void TransactionGate::submit(Asked asked, replica::AppendRef append) {
  if (stopped_) return refuse(std::move(append), stopping());
  Key key{asked.id, asked.producer.id};
  auto line = lines_.find(key);
  if (line == lines_.end()) {
    replica::Partition* partition = partitions_.find(asked.id);
    if (partition == nullptr) return refuse(std::move(append), partitions_.whyMissing(asked.id));
    if (partition->isInTransaction(asked.producer.id, asked.producer.epoch))
      return partition->submit(std::move(append));
  }
  lines_[key].push_back({std::move(asked), std::move(append)});
  if (line == lines_.end()) tasks_.add(serve(key));
}

Co<void> TransactionGate::serve(Key key) {
  while (!lines_.at(key).empty()) {
    auto guard = co_await admit(lines_.at(key).front().asked);
    auto& line = lines_.at(key);
    Waiting waiting = std::move(line.front());
    line.pop_front();
    if (guard) {
      letIn(std::move(waiting), *guard);
    } else {
      const Failure why = toProducer(guard.failure());
      refuse(waiting.append, why);
      // The batches behind it hold request memory, and each would wait for the same absent coordinator.
      if (why.error != Error::notEnoughReplicas) continue;
      for (Waiting& behind : std::exchange(line, {})) refuse(behind.append, why);
    }
  }
  lines_.erase(key);
}

void TransactionGate::letIn(Waiting waiting, uint64_t guard) {
  replica::Partition* partition = partitions_.find(waiting.asked.id);
  if (partition == nullptr) return refuse(waiting.append, partitions_.whyMissing(waiting.asked.id));
  waiting.append->options.guard = guard;
  waiting.append->guarded = waiting.asked.producer.id;
  partition->submit(std::move(waiting.append));
}

Co<Result<uint64_t>> TransactionGate::admit(Asked asked) {
  const auto [producer, epoch] = asked.producer;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    replica::Partition* partition = partitions_.find(asked.id);  // after each wait
    if (partition == nullptr) co_return partitions_.whyMissing(asked.id);
    if (!partition->isLeader()) co_return Error::notLeaderOrFollower;  // nobody needs to be asked
    uint64_t guard = partition->guardTransaction(producer, epoch);
    if (guard == 0) co_return guard;
    auto allowed = co_await ask(asked);
    partition = partitions_.find(asked.id);
    if (partition == nullptr) co_return partitions_.whyMissing(asked.id);
    if (!allowed) {
      partition->dropGuard(producer, guard);
      Failure why = allowed.failure();
      if (why.error == Error::producerFenced) why.error = Error::invalidProducerEpoch;
      co_return why;
    }
    // Not if the end of the transaction before this one came in between: then it is asked again.
    if (partition->admitsTransaction(producer, epoch, guard)) co_return guard;
  }
  co_return Error::invalidTxnState;
}

Co<Result<void>> TransactionGate::ask(const Asked& asked) {
  const EntryRequest request{.transactionalId = asked.transactionalId,
                             .producer = asked.producer,
                             .partition = {asked.topic, asked.id.partition},
                             .adds = asked.adds,
                             .topicId = asked.id.topic};
  if (joining_) {
    auto answer = kj::newPromiseAndFulfiller<Result<void>>();
    joining_->requests.push_back(request);
    joining_->answers.push_back(kj::mv(answer.fulfiller));
    Result<void> joint = co_await answer.promise;
    // The first may be about another partition of the request.
    if (joint.errorCode() != Error::transactionAbortable && joint.errorCode() != Error::unsupportedVersion)
      co_return joint;
  }
  co_return co_await askCoordinator(EntryRequests(1, request));
}

void TransactionGate::endJoint(const std::shared_ptr<JointEntry>& joint) {
  Joining own = std::move(*std::exchange(joining_, std::nullopt));
  {
    const std::scoped_lock lock(joint->mutex_);
    if (!own.requests.empty()) {
      std::ranges::move(own.requests, std::back_inserter(joint->requests_));
      joint->askers_.push_back(shard_.index());
      joined_.emplace(joint.get(), std::move(own.answers));
    }
    if (--joint->shardsLeft_ > 0 || joint->askers_.empty()) return;
  }
  if (!stopped_) tasks_.add(askForAll(joint));
}

Co<void> TransactionGate::askForAll(std::shared_ptr<JointEntry> joint) {
  const Result<void> result = co_await askCoordinator(std::move(joint->requests_));
  for (const uint32_t asker : joint->askers_) {
    auto tell = [gate = node_.shards[asker].gate, joint, result] {
      if (auto answers = gate->joined_.extract(joint.get()))
        for (auto& answer : answers.mapped()) answer->fulfill(Result<void>(result));
    };
    if (asker == shard_.index())
      tell();
    else
      shard_.post(asker, std::move(tell));
  }
}

kj::Promise<Result<void>> TransactionGate::askCoordinator(EntryRequests requests) {
  metadata::TopicRef topic = feed_.image()->topic(kTransactionsTopic);
  if (topic == nullptr) {
    // Nobody ever had a transaction; or, in a cluster, the news of it is still on its way here.
    return Result<void>(node_.others == nullptr ? Error::invalidProducerIdMapping : Error::coordinatorNotAvailable);
  }
  NodeId leader = topic->partition(partitionOf(requests.front().transactionalId, topic->partitionCount()))->leader;
  if (leader == kNoNode) return Result<void>(Error::coordinatorNotAvailable);
  if (leader == node_.id || node_.others == nullptr)
    return mayEnterHere(shard_, node_.shards, *feed_.image(), std::move(requests));
  auto send = [others = node_.others, leader, requests = std::move(requests)]() mutable {
    if (requests.size() == 1) return others->mayEnter(leader, std::move(requests.front()), kRemoteWithin);
    return others->mayAllEnter(leader, std::move(requests), kRemoteWithin);
  };
  return shard_.call(0, std::move(send)).catch_([](kj::Exception&& e) {
    return Result<void>(Failure(Error::coordinatorNotAvailable, describe(e)));
  });
}

}  // namespace mq::coordinator
