#include "kafka/produce_batches.h"

#include <algorithm>
#include <ranges>

#include "coordinator/transaction_gate.h"
#include "kafka/server.h"
#include "record/batch.h"

namespace mq::kafka {

// A batch that waits for its transaction's coordinator does not count against its disk.
void ProduceBatch::admitted(DiskIndex to) {
  disk = to;
  if (all->diskQueues != nullptr) all->diskQueues->bytesOf(to) += batch.size();
}

void ProduceBatch::written(Shard& here) {
  if (std::exchange(isWritten, true)) return;
  if (all->diskQueues != nullptr && disk) all->diskQueues->bytesOf(*disk) -= batch.size();
  if (--all->unwritten == 0) here.post(all->home, [batches = all] { batches->owner->written(*batches); });
}

// Without followers the frame ends last, so the request needs only the message of written().
void ProduceBatch::ended(Shard& here) {
  std::atomic_ref(hasEnded).store(true, std::memory_order_release);
  if (--all->unfinished == 0) here.post(all->home, [batches = all] { batches->owner->ended(*batches); });
  written(here);
}

void Produces::start(Held request) {
  Shard& here = server_.shard();
  ProduceBatches& batches = *request.batches;
  batches.owner = this;
  batches.home = here.index();
  if (request.frame.bytes.size() > kSmallProduceBytes) batches.diskQueues = &server_.pool().diskQueues();
  batches.unwritten = batches.each.size();
  batches.unfinished = batches.each.size() + 1;
  batches.held = held_.insert(held_.end(), std::move(request));
  firstOfShard_.assign(here.count(), nullptr);
  for (ProduceBatch& batch : std::views::reverse(batches.each)) {
    batch.all = &batches;
    batch.options.recordErrors = &batch.recordErrors;
    batch.next = std::exchange(firstOfShard_[server_.shardOf(batch.id)], &batch);
  }
  if (!batches.transactionalId.empty() && batches.each.size() > 1)
    batches.joint = std::make_shared<coordinator::JointEntry>(std::ranges::count_if(firstOfShard_, std::identity()));
  for (uint32_t shard = 0; shard < firstOfShard_.size(); ++shard) {
    if (ProduceBatch* first = firstOfShard_[shard]; first != nullptr && shard != batches.home)
      here.post(shard, [this, shard, first] { submit(shard, *first); });
  }
  // This shard comes last, so that the others work meanwhile.
  if (ProduceBatch* first = firstOfShard_[batches.home]) submit(batches.home, *first);
}

void Produces::submit(uint32_t shard, ProduceBatch& first) {
  replica::Partitions& partitions = server_.partitionsOf(shard);
  const std::shared_ptr<ProduceBatches> all = first.all->shared_from_this();
  if (all->joint) server_.gateOf(shard).beginJoint();
  for (ProduceBatch* batch = &first; batch != nullptr; batch = batch->next) {
    if (batch->topic != nullptr) {
      const record::BatchView view(batch->batch);
      server_.gateOf(shard).submit({.id = batch->id,
                                    .topic = batch->topic->name,
                                    .transactionalId = all->transactionalId,
                                    .producer = {view.producerId(), view.producerEpoch()},
                                    .adds = batch->options.startsAtSequenceZero},
                                   {all, batch});
    } else if (replica::Partition* partition = partitions.find(batch->id)) {
      partition->submit({all, batch});
    } else {
      replica::Append::refuse(partitions.shard(), {all, batch}, partitions.whyMissing(batch->id));
    }
  }
  if (all->joint) server_.gateOf(shard).endJoint(all->joint);
}

void Produces::written(ProduceBatches& batches) {
  batches.held->frame = {};
  batches.held->permit = {};
  if (--batches.unfinished == 0) ended(batches);
}

void Produces::ended(ProduceBatches& batches) {
  batches.answerDue.notify();
  held_.erase(batches.held);
}

void Produces::expire(Instant now) {
  for (const Held& request : held_)
    if (request.batches->deadline <= now) request.batches->answerDue.notify();
}

}  // namespace mq::kafka
