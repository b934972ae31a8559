// TransactionGate: lets a transaction begin on the partitions of its shard only after the coordinator of that
// transaction, on whichever node it is, was asked: so that nothing is ever open that nobody will end (KIP-890). Old
// clients have told the coordinator of the partition before, which is verified; of new ones the first batch tells it.
//
// The batches of one producer for one partition are let in in the order in which they came, also while the first one
// waits for the answer. One per shard.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/marker_writer.h"

namespace mq::coordinator {

// Collects the questions of one Produce request from its shards, so that the coordinator gets them in one call.
class JointEntry {
 public:
  explicit JointEntry(size_t shards) : shardsLeft_(shards) {}

 private:
  friend class TransactionGate;
  std::mutex mutex_;
  size_t shardsLeft_;
  EntryRequests requests_;
  std::vector<uint32_t> askers_;  // the shards that wait for the answer
};

class TransactionGate {
 public:
  TransactionGate(Shard& shard, replica::Partitions& partitions, controller::MetadataFeed& feed)
      : shard_(shard), partitions_(partitions), feed_(feed), tasks_(shard.log(), "transaction-gate-failed") {}
  ~TransactionGate() { stop(); }
  KJ_DISALLOW_COPY(TransactionGate);

  // Before the feed brings the first image.
  void connect(CoordinatorNode node) { node_ = std::move(node); }

  struct Asked {
    TopicIdPartition id;
    std::string topic;
    std::string transactionalId;
    ProducerEpoch producer;
    bool adds = false;  // the partition; else it must have been added
  };

  // Partition::submit for a batch of a transaction. Where the coordinator cannot tell yet: NOT_ENOUGH_REPLICAS, on
  // which every client tries again.
  void submit(Asked asked, replica::AppendRef append);
  // Each shard of a request calls these around its submit()s, in one turn. The last one asks for all.
  void beginJoint() { joining_.emplace(); }
  void endJoint(const std::shared_ptr<JointEntry>& joint);

  // write(guard) in the turn in which a batch of the transaction would be taken.
  template <class Answered, class Write>
  Co<Result<Answered>> enter(Asked asked, Write write) {
    auto guard = co_await admit(asked);
    if (!guard) co_return guard.failure();
    replica::Partition* partition = partitions_.find(asked.id);
    if (partition == nullptr) co_return partitions_.whyMissing(asked.id);
    bool isOpen = partition->admitsTransaction(asked.producer.id, asked.producer.epoch, *guard);
    if (!isOpen) co_return Error::invalidTxnState;
    // The log would refuse the batch of a fenced producer, and a refused batch makes the coordinator reload.
    const storage::ProducerMarker probe{
        .producer = asked.producer.id, .epoch = asked.producer.epoch, .coordinatorEpoch = INT32_MAX};
    if (auto current = partition->mayEnd(probe, false); !current) {
      partition->dropGuard(asked.producer.id, *guard);
      co_return current.failure();
    }
    auto answered = co_await write(*guard);
    if (replica::Partition* there = partitions_.find(asked.id)) there->dropGuard(asked.producer.id, *guard);
    co_return answered;
  }

  // Refuses all who wait and takes nothing any more.
  void stop();

 private:
  using Key = std::pair<TopicIdPartition, ProducerId>;
  struct Waiting {
    Asked asked;
    replica::AppendRef append;
  };
  using Answers = std::vector<kj::Own<kj::PromiseFulfiller<Result<void>>>>;
  struct Joining {
    EntryRequests requests;
    Answers answers;
  };

  // The guard with which the producer's next batch is taken; 0: none is needed.
  Co<Result<uint64_t>> admit(Asked asked);
  Co<Result<void>> ask(const Asked& asked);
  kj::Promise<Result<void>> askCoordinator(EntryRequests requests);
  Co<void> askForAll(std::shared_ptr<JointEntry> joint);
  Co<void> serve(Key key);
  void letIn(Waiting waiting, uint64_t guard);
  void refuse(replica::AppendRef append, Failure why) {
    replica::Append::refuse(shard_, std::move(append), std::move(why));
  }

  Shard& shard_;
  replica::Partitions& partitions_;
  controller::MetadataFeed& feed_;
  CoordinatorNode node_;
  std::map<Key, std::deque<Waiting>> lines_;
  std::optional<Joining> joining_;
  std::map<const JointEntry*, Answers> joined_;
  bool stopped_ = false;
  Tasks tasks_;  // last
};

}  // namespace mq::coordinator
