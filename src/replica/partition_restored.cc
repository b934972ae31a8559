// Partition: the transactions that were open when its topic was deleted. Their coordinators have skipped the markers
// since, so after a restore nobody else would end them.
#include <algorithm>

#include "record/builder.h"
#include "replica/partition.h"

namespace mq::replica {

// Each leader looks, because its predecessor's markers may be lost. They are queued before any client's batch.
void Partition::endTransactionsOfDeletion() {
  static constexpr Duration kEndAgainAfter = 100ms;
  if (restoredEpoch_ == LeaderEpoch(0) || unservedToFollowers(kNoLeaderEpoch) != Error::none) return;
  if (asLink_.topic() && !asLink_.topic()->isWritable()) return;
  const std::vector<storage::EpochStart>& epochs = log_->epochs();
  if (!epochs.empty() && epochs.front().epoch >= restoredEpoch_) return;  // no record from before the deletion is left
  const Offset restoredEnd = storage::startFrom(epochs, restoredEpoch_).value_or(log_->end());
  const auto hasFailed = std::make_shared<bool>(false);
  for (const storage::ProducerView& producer : log_->producers()) {
    if (producer.transactionStart < Offset(0) || producer.transactionStart >= restoredEnd) continue;
    const bool commits =
        std::ranges::contains(commits_, metadata::Partition::Commit{producer.id, producer.transactionStart});
    if (!commits) {
      shard_.log().warning("transaction-aborted",
                           "{}: aborting the transaction of producer {} from offset {}, which was open when the topic "
                           "was deleted",
                           name_, producer.id, producer.transactionStart);
    }
    // The next epoch refuses the rest of an aborted transaction, which its producer could otherwise add and commit.
    const auto epoch = static_cast<int16_t>(commits ? producer.epoch : std::min(producer.epoch + 1, INT16_MAX));
    const auto marker = std::make_shared<PromisedAppend>();
    marker->batch = marker->owned =
        record::endTxnMarker(commits ? record::ControlType::commit : record::ControlType::abort, producer.id, epoch,
                             std::max(producer.coordinatorEpoch, 0), shard_.wallNow());
    marker->acks = Acks::leader;
    marker->options.origin = storage::Origin::coordinator;
    submit(marker);
    auto repeat = [self = shared_from_this(), hasFailed, leaderEpoch = leaderEpoch_](Result<Produced>&& written) {
      if (written || std::exchange(*hasFailed, true)) return kj::Promise<void>(kj::READY_NOW);
      return self->shard_.after(kEndAgainAfter).then([self, leaderEpoch] {
        if (self->leaderEpoch_ == leaderEpoch) self->endTransactionsOfDeletion();
      });
    };
    shard_.spawn(marker->promise().then(std::move(repeat)));
  }
}

}  // namespace mq::replica
