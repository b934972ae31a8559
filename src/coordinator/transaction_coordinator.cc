#include "coordinator/transaction_coordinator.h"

namespace mq::coordinator {
namespace {

// A transaction takes only partitions that its coordinator knows. Every later coordinator then knows them too, so a
// partition that is missing when the markers are written has been deleted.
Result<void> checkKnown(const metadata::Image& image, const EntryRequests& requests) {
  for (const EntryRequest& request : requests) {
    const metadata::TopicRef topic = image.topic(request.partition.topic);
    const bool isSame = topic != nullptr && topic->id == request.topicId;
    if (!isSame || topic->partition(request.partition.partition) == nullptr)
      return failure(Error::coordinatorLoadInProgress, "its metadata does not have {} yet", request.partition);
  }
  return {};
}

}  // namespace

TransactionCoordinator::TransactionCoordinator(Shard& shard, replica::Partitions& partitions,
                                               controller::MetadataFeed& feed, Options options)
    : options_(std::move(options)),
      led_(shard, partitions, feed, {options_.node, std::string(kTransactionsTopic), options_.commitWithin},
           [this, &shard, &feed](int32_t index, LeaderEpoch epoch) {
             auto done = [this, index](const std::string& id, const ProducerEpoch& producer) {
               led_.step<Transactions>(index, [&](Transactions& transactions, const Now& now, Effects& effects) {
                 transactions.complete(id, producer, now, effects);
               });
             };
             return std::make_unique<Transactions>(options_.settings, counters_,
                                                   std::make_unique<MarkerWriter>(shard, feed, node_, epoch, done));
           }) {}

void TransactionCoordinator::setIdExpiration(Duration expiration) {
  if (expiration >= std::exchange(options_.settings.idExpiration, expiration)) return;
  for (int32_t index : led_.list())
    led_.step<Transactions>(
        index, [](Transactions& transactions, const Now& now, Effects&) { transactions.expireIdsSoon(now); });
}

TransactionCoordinator::Figures TransactionCoordinator::figures() const {
  Figures sum;
  sum.loading = led_.loading();
  led_.forEachActive<Transactions>([&](const Transactions& transactions) {
    Transactions::Figures one = transactions.figures();
    sum.ids += one.ids;
    sum.ongoing += one.ongoing;
    sum.ending += one.ending;
  });
  return sum;
}

kj::Promise<Result<void>> mayEnterHere(Shard& from, const std::vector<CoordinatorShard>& shards,
                                       const metadata::Image& image, EntryRequests requests) {
  if (requests.empty()) return Result<void>();
  const EntryRequest& request = requests.front();
  metadata::TopicRef topic = image.topic(kTransactionsTopic);
  if (topic == nullptr) return Result<void>(Error::notCoordinator);
  int32_t index = partitionOf(request.transactionalId, topic->partitionCount());
  uint32_t owner = shards[from.index()].partitions->shardOf({topic->id, index});
  Transactions::Add add{.id = request.transactionalId,
                        .producer = request.producer,
                        .partitions = {},
                        .clientVersion = request.adds ? kEpochPerTransaction : int16_t{0}};
  auto call = [there = shards[owner].transactions, index, add = std::move(add),
               requests = std::move(requests)]() mutable -> kj::Promise<Result<void>> {
    for (const EntryRequest& each : requests) add.partitions.push_back(each.partition);
    if (requests.front().adds) {
      auto added = there->ask<Left>(
          index, [&](Transactions& transactions, const Now& now, Answer<Left> answer, Effects& effects) {
            if (auto known = checkKnown(now.image, requests); !known) return answer(known.failure());
            transactions.add(std::move(add), now, std::move(answer), effects);
          });
      return added.then([](Result<Left>&& result) { return result ? Result<void>() : Result<void>(result.failure()); });
    }
    using Errors = std::vector<Error>;
    auto verified = there->ask<Errors>(
        index, [&](Transactions& transactions, const Now& now, Answer<Errors> answer, Effects& effects) {
          if (auto known = checkKnown(now.image, requests); !known) return answer(known.failure());
          transactions.verify(add, std::move(answer), effects);
        });
    return verified.then([](Result<Errors>&& result) -> Result<void> {
      if (!result) return result.failure();
      for (const Error error : *result)
        if (error != Error::none) return error;
      return {};
    });
  };
  return from.call(owner, std::move(call)).catch_([](kj::Exception&& e) {
    return Result<void>(Failure(Error::notCoordinator, describe(e)));
  });
}

}  // namespace mq::coordinator
