#include "coordinator/transactions.h"

#include <algorithm>

#include "base/escape.h"
#include "base/saturating.h"
#include "metadata/producer_ids.h"

namespace mq::coordinator {
namespace {

using State = TransactionState;

constexpr Duration kWaitForEnd = 1s;  // a batch, for the transaction before its own
constexpr size_t kEndFieldsBytes = 64;
constexpr size_t kRecordsPerStep = 100;  // of time-outs and forgotten ids

uint64_t memoryOf(const std::string& id, const Transaction& transaction) {
  constexpr uint64_t kIdBytes = 350, kPartitionBytes = 120;
  return kIdBytes + id.size() + kPartitionBytes * (transaction.partitions.size() + transaction.topics.size());
}

bool isForgettable(const Transaction& transaction) {
  return transaction.state == State::empty || transaction.state == State::completeCommit ||
         transaction.state == State::completeAbort;
}

// Whether a commit could not make the transaction whole: a restore has aborted a part, or its records may lie in two
// topics of one name. A deletion for good takes its part, as in Kafka, unless a restored topic could get the rest.
bool isCut(const Transaction& transaction, const metadata::Image& image) {
  return std::ranges::any_of(transaction.topics, [&](const auto& row) {
    const auto& [name, added] = row;
    const metadata::KeptTopicRef kept = image.keptTopic(added.id);
    const metadata::TopicRef same = kept ? kept->topic : image.topic(added.id), holder = image.topic(name);
    if (same && same->restoredEpoch() != added.restoredEpoch) return true;
    if (holder) return holder->id != added.id && (kept || holder->wasRestored());
    const auto isLaterNamesake = [&](const auto& other) {
      const metadata::KeptTopic& namesake = *other.second;
      if (!kept) return namesake.topic->name == name;
      return namesake.topic->name == kept->topic->name && namesake.deleted > kept->deleted;
    };
    return (kept || !same) && std::ranges::any_of(image.keptTopics(), isLaterNamesake);
  });
}

// EndTxn is answered before its markers are written, so the producer may have begun its next transaction.
bool isAheadOfMarkers(const Transaction& transaction, const ProducerEpoch& producer) {
  if (!transaction.isEnding()) return false;
  if (transaction.next != kNoProducer) return producer == ProducerEpoch{transaction.next, 0};
  return producer == ProducerEpoch{transaction.producer, transaction.epoch};
}

// What AddPartitionsToTxn comes to: an error, or the transaction as it then is.
Result<Transaction> added(const Transaction& before, const Transactions::Add& asked, const Now& now) {
  if (before.producer != asked.producer.id) return Error::invalidProducerIdMapping;
  // The last epoch is reserved for the markers of the epoch before it.
  if (before.epoch != asked.producer.epoch || before.epoch == INT16_MAX) return Error::producerFenced;
  if (before.isEnding()) return Error::concurrentTransactions;
  Transaction after = before;
  after.partitions.insert(asked.partitions.begin(), asked.partitions.end());
  if (before.state == State::ongoing && after.partitions.size() == before.partitions.size()) return after;
  if (before.state != State::ongoing) after.started = now.wall;
  for (const TopicPartition& partition : asked.partitions)
    if (const metadata::TopicRef topic = now.image.topic(partition.topic))
      after.topics.try_emplace(topic->name, topic->id, topic->restoredEpoch());
  after.previous = before.producer;
  after.state = State::ongoing;
  after.clientVersion = asked.clientVersion;
  after.updated = now.wall;
  return after;
}

}  // namespace

Transactions::Entry* Transactions::find(const std::string& id) {
  auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : &found->second;
}

void Transactions::write(const std::string& id, const Transaction& transaction, Effects& effects) {
  effects.records.push_back(transactionRecord(id, transaction));
}

// --- InitProducerId

void Transactions::init(const Init& asked, const Now& now, Answer<GivenProducer> answer, Effects& effects) {
  Duration timeout = std::chrono::milliseconds(asked.timeoutMs);
  if (timeout <= Duration::zero() || timeout > settings_.timeoutMax)
    return effects.answer(std::move(answer), Error::invalidTransactionTimeout);
  if (!effects.canWrite) return effects.answer(std::move(answer), Error::coordinatorNotAvailable);

  Entry* entry = find(asked.id);
  const bool isNew = entry == nullptr;
  const Transaction before = isNew ? Transaction{} : entry->transaction;
  if (isNew && !asked.fresh) {
    const uint64_t held = settings_.memory->heldBy({ClientMemory::Table::transactionalIds, asked.id});
    if (auto may = settings_.memory->admit(held + memoryOf(asked.id, before), Error::coordinatorLoadInProgress); !may) {
      effects.notes.push_back(
          {"client-state-full", fmt::format("transactional id {}: {}", quoteShort(asked.id), may.failure().message)});
      return effects.answer(std::move(answer), may.failure());
    }
  }
  if (!isNew) {
    effects.after = entry->written;
    bool isCurrent =
        !asked.expected || asked.expected->id == before.producer || isAheadOfMarkers(before, *asked.expected);
    bool wasExhausted = asked.expected && asked.expected->id == before.previous &&
                        asked.expected->epoch >= INT16_MAX - 1;  // it may not have heard of its new id
    if (!isCurrent && !wasExhausted) return effects.answer(std::move(answer), Error::producerFenced);
    if (before.isEnding()) return effects.answer(std::move(answer), Error::concurrentTransactions);
    if (before.state == State::ongoing) {
      if (asked.expected && asked.expected->epoch != before.epoch)
        return effects.answer(std::move(answer), Error::producerFenced);
      effects.notes.push_back(
          {"transaction-fenced", fmt::format("{}: InitProducerId aborts the open transaction of producer {} epoch {}",
                                             asked.id, before.producer, before.epoch)});
      fence(asked.id, *entry, now, effects);
      return effects.answer(std::move(answer), Error::concurrentTransactions);  // its next try gets an epoch
    }
  }

  Transaction after = before;
  int16_t lastEpoch = -1;
  bool matches = !asked.expected || asked.expected->epoch == before.epoch;
  const bool isRetry = !isNew && !matches && entry->lastEpoch >= 0 && asked.expected->epoch == entry->lastEpoch;
  // Only a producer that starts gets the new id: a running one could not repeat its request.
  const bool isOutdated =
      !asked.expected && metadata::isOutdatedProducerId(before.producer.value(), now.image.nextProducerId());
  if (isNew || isOutdated || (before.isExhausted() && matches) || (before.epoch == INT16_MAX && isRetry)) {
    if (!asked.fresh) return effects.answer(std::move(answer), GivenProducer{.producer = {}, .needsId = true});
    after.producer = *asked.fresh;
    after.previous = isNew ? *asked.fresh : before.producer;
    after.epoch = 0;
    if (!isNew && asked.expected) lastEpoch = asked.expected->epoch;
  } else {
    after.previous = before.producer;
    if (matches) {
      after.epoch = static_cast<int16_t>(before.epoch + 1);
      if (asked.expected) lastEpoch = before.epoch;
    } else if (isRetry) {
      lastEpoch = entry->lastEpoch;  // it asks again, for what it did not hear
    } else {
      return effects.answer(std::move(answer), Error::producerFenced);
    }
  }
  after.next = kNoProducer;
  after.timeoutMs = asked.timeoutMs;
  after.state = State::empty;
  after.partitions.clear();
  after.topics.clear();
  after.started = kNoTimestamp;
  after.updated = now.wall;
  write(asked.id, after, effects);
  if (!isNew) entry->lastEpoch = lastEpoch;
  effects.answer(std::move(answer), GivenProducer{.producer = {after.producer, after.epoch}});
}

// --- partitions

void Transactions::add(Add asked, const Now& now, Answer<Left> answer, Effects& effects) {
  Entry* entry = find(asked.id);
  if (entry == nullptr) return effects.answer(std::move(answer), Error::invalidProducerIdMapping);
  effects.after = entry->written;
  const Transaction& before = entry->transaction;
  if (isAheadOfMarkers(before, asked.producer)) {
    waiting_.insert(asked.id);
    entry->waiting.push_back({std::move(asked), std::move(answer), now.instant + kWaitForEnd});
    return;
  }
  auto after = added(before, asked, now);
  if (!after) return effects.answer(std::move(answer), after.failure());
  if (*after != before) {
    LogRecord record = transactionRecord(asked.id, *after);
    // The records that end the transaction have a few more fields, and must fit too.
    if (Error error = effects.admit(record.sizeBytes() + kEndFieldsBytes, Error::unknownServerError);
        error != Error::none) {
      return effects.answer(std::move(answer), error);
    }
    effects.records.push_back(std::move(record));
  }
  effects.answer(std::move(answer), Result<Left>());
}

void Transactions::verify(const Add& asked, Answer<std::vector<Error>> answer, Effects& effects) {
  Entry* entry = find(asked.id);
  if (entry == nullptr) return effects.answer(std::move(answer), Error::invalidProducerIdMapping);
  effects.after = entry->written;
  const Transaction& transaction = entry->transaction;
  if (transaction.producer != asked.producer.id)
    return effects.answer(std::move(answer), Error::invalidProducerIdMapping);
  if (transaction.epoch != asked.producer.epoch) return effects.answer(std::move(answer), Error::producerFenced);
  if (transaction.isEnding()) return effects.answer(std::move(answer), Error::concurrentTransactions);
  std::vector<Error> errors;
  for (const TopicPartition& partition : asked.partitions)
    errors.push_back(transaction.partitions.contains(partition) ? Error::none : Error::transactionAbortable);
  effects.answer(std::move(answer), std::move(errors));
}

// --- the end

EndedTransaction Transactions::endedOf(const std::string& id, const Transaction& transaction) {
  return {.transactionalId = id,
          .producer = {transaction.producer, transaction.epoch},
          .commits = transaction.state == State::prepareCommit,
          .clientVersion = transaction.clientVersion,
          .partitions = {transaction.partitions.begin(), transaction.partitions.end()},
          .topics = transaction.topics};
}

void Transactions::prepare(const std::string& id, Entry& entry, Transaction next, bool commits, const Now& now,
                           Effects& effects) {
  if (entry.transaction.state != State::ongoing) next.started = now.wall;
  next.previous = entry.transaction.producer;
  next.state = commits ? State::prepareCommit : State::prepareAbort;
  next.updated = now.wall;
  write(id, next, effects);
  effects.deeds.push_back([this, ended = endedOf(id, next)]() mutable { outbox_->write(std::move(ended)); });
}

void Transactions::fence(const std::string& id, Entry& entry, const Now& now, Effects& effects) {
  Transaction next = entry.transaction;
  next.clientVersion = now.image.level("transaction.version");
  // The producer of an aborted transaction may go on when it asks for an epoch; without KIP-890 nobody could tell it
  // from its successor.
  entry.lastEpoch = next.clientVersion >= kEpochPerTransaction ? next.epoch : int16_t{-1};
  if (next.epoch < INT16_MAX) ++next.epoch;
  prepare(id, entry, std::move(next), false, now, effects);
}

void Transactions::end(const End& asked, const Now& now, Answer<GivenProducer> answer, Effects& effects) {
  Entry* entry = find(asked.id);
  if (entry == nullptr) return effects.answer(std::move(answer), Error::invalidProducerIdMapping);
  effects.after = entry->written;
  const Transaction& before = entry->transaction;
  const ProducerEpoch current{before.producer, before.epoch};

  const bool bumps = asked.clientVersion >= kEpochPerTransaction;
  const bool bumped = bumps && before.clientVersion >= kEpochPerTransaction;
  // It aborts a transaction before any of its batches was sent (KAFKA-18464).
  if (bumps && isAheadOfMarkers(before, asked.producer))
    return effects.answer(std::move(answer), Error::concurrentTransactions);
  const bool overflown = bumped && before.previous == asked.producer.id && before.producer != asked.producer.id &&
                         asked.producer.epoch == INT16_MAX - 1 && before.epoch == 0;
  const bool isRetry = overflown || (bumped && before.epoch == asked.producer.epoch + 1);
  if (before.producer != asked.producer.id && !overflown)
    return effects.answer(std::move(answer), Error::invalidProducerIdMapping);
  // The same epoch again is the end of the next transaction, not this one's again.
  bool isComplete = before.state == State::completeCommit || before.state == State::completeAbort;
  bool isSame = before.epoch == asked.producer.epoch;
  bool isAdmitted = !bumped ? isSame : before.isEnding() ? isRetry : isComplete ? isRetry || isSame : isSame;
  // A commit after the coordinator's own abort. Kafka Streams survives only this error there (KAFKA-20785).
  const bool isTooLate =
      isRetry && asked.commits && (before.state == State::prepareAbort || before.state == State::completeAbort);
  if (!isAdmitted || isTooLate) return effects.answer(std::move(answer), Error::producerFenced);

  bool begins = false;  // aborts a transaction in which nothing was written that the coordinator heard of
  switch (before.state) {
    case State::ongoing:
      if (!asked.commits || !isCut(before, now.image)) break;
      // After either error, a client aborts and goes on.
      return effects.answer(std::move(answer), bumps ? Error::transactionAbortable : Error::unknownProducerId);
    case State::prepareCommit:
    case State::prepareAbort: {
      bool agrees = asked.commits == (before.state == State::prepareCommit);
      return effects.answer(std::move(answer), agrees ? Error::concurrentTransactions : Error::invalidTxnState);
    }
    case State::completeCommit:
    case State::completeAbort: {
      bool agrees = asked.commits == (before.state == State::completeCommit);
      if (isRetry && agrees && before.epoch == INT16_MAX)
        return renewProducerId(asked, *entry, now, std::move(answer), effects);
      if (bumps ? isRetry && agrees : agrees)
        return effects.answer(std::move(answer), GivenProducer{.producer = current});
      begins = bumps && !isRetry && !asked.commits;
      if (!begins) return effects.answer(std::move(answer), Error::invalidTxnState);
      break;
    }
    default:
      begins = bumps && !asked.commits;
      if (!begins) return effects.answer(std::move(answer), Error::invalidTxnState);
  }

  if (!effects.canWrite) return effects.answer(std::move(answer), Error::coordinatorNotAvailable);
  Transaction next = before;
  next.clientVersion = asked.clientVersion;
  ProducerEpoch given = current;
  if (bumps) {
    if (before.isExhausted()) {
      if (!asked.fresh) return effects.answer(std::move(answer), GivenProducer{.producer = {}, .needsId = true});
      next.next = *asked.fresh;
    }
    if (next.epoch < INT16_MAX) ++next.epoch;
    given = next.next != kNoProducer ? ProducerEpoch{next.next, 0} : ProducerEpoch{next.producer, next.epoch};
    entry->lastEpoch = before.epoch;
  }
  prepare(asked.id, *entry, std::move(next), asked.commits, now, effects);
  effects.answer(std::move(answer), GivenProducer{.producer = given});
}

void Transactions::renewProducerId(const End& asked, Entry& entry, const Now& now, Answer<GivenProducer> answer,
                                   Effects& effects) {
  if (!effects.canWrite) return effects.answer(std::move(answer), Error::coordinatorNotAvailable);
  if (!asked.fresh) return effects.answer(std::move(answer), GivenProducer{.producer = {}, .needsId = true});
  Transaction next = entry.transaction;
  next.previous = next.producer;
  next.producer = *asked.fresh;
  next.epoch = 0;
  next.updated = now.wall;
  write(asked.id, next, effects);
  effects.answer(std::move(answer), GivenProducer{.producer = {next.producer, next.epoch}});
}

void Transactions::complete(const std::string& id, const ProducerEpoch& producer, const Now& now, Effects& effects) {
  Entry* entry = find(id);
  if (entry == nullptr || !entry->transaction.isEnding()) return;
  Transaction next = entry->transaction;
  if (next.producer != producer.id || next.epoch != producer.epoch) return;
  if (!effects.canWrite) {
    if (uncompleted_.empty()) nextCompletions_ = now.instant + kWriteRetryInterval;
    uncompleted_[id] = producer;
    return;
  }
  const bool commits = next.state == State::prepareCommit;
  ++(commits ? counters_.committed : counters_.aborted);
  next.previous = next.producer;
  next.state = commits ? State::completeCommit : State::completeAbort;
  if (next.next != kNoProducer) {
    next.producer = next.next;
    next.next = kNoProducer;
    next.epoch = 0;
  }
  next.partitions.clear();
  next.topics.clear();
  next.updated = now.wall;
  write(id, next, effects);

  // The next transaction begins in the same batch.
  waiting_.erase(id);
  for (Waiting& waiting : std::exchange(entry->waiting, {})) {
    auto after = added(next, waiting.asked, now);
    if (!after) {
      effects.answer(std::move(waiting.answer), after.failure());
      continue;
    }
    if (*after != next) {
      LogRecord record = transactionRecord(id, *after);
      if (record.sizeBytes() + kEndFieldsBytes > effects.batchBytesMax) {
        effects.answer(std::move(waiting.answer), Error::unknownServerError);
        continue;
      }
      effects.records.push_back(std::move(record));
    }
    next = std::move(*after);
    effects.answer(std::move(waiting.answer), Result<Left>());
  }
}

// --- administration

void Transactions::describe(const std::string& id, Answer<Described> answer, Effects& effects) {
  Entry* entry = find(id);
  if (entry == nullptr) return effects.answer(std::move(answer), Error::transactionalIdNotFound);
  effects.after = entry->written;
  const Transaction& transaction = entry->transaction;
  Described described;
  described.transactionalId = id;
  described.transactionState = nameOf(transaction.state);
  described.transactionTimeoutMs = transaction.timeoutMs;
  described.transactionStartTimeMs = transaction.started.value();
  described.producerId = transaction.producer.value();
  described.producerEpoch = transaction.epoch;
  for (const auto& [topic, partition] : transaction.partitions) {
    if (described.topics.empty() || described.topics.back().topic != topic)
      described.topics.emplace_back().topic = topic;
    described.topics.back().partitions.push_back(partition);
  }
  effects.answer(std::move(answer), std::move(described));
}

void Transactions::list(const wire::ListTransactionsRequest& filter, const Now& now, Answer<Listed> answer,
                        Effects& effects) {
  auto contains = [](const auto& list, const auto& item) {
    return std::find(list.begin(), list.end(), item) != list.end();
  };
  Listed listed;
  for (const auto& [id, entry] : entries_) {
    const Transaction& transaction = entry.transaction;
    std::string_view state = nameOf(transaction.state);
    if (!filter.stateFilters.empty() && !contains(filter.stateFilters, state)) continue;
    if (!filter.producerIdFilters.empty() && !contains(filter.producerIdFilters, transaction.producer.value()))
      continue;
    if (filter.durationFilter >= 0 &&
        saturatingSub(now.wall.value(), transaction.started.value()) <= filter.durationFilter)
      continue;
    listed.push_back(
        {.transactionalId = id, .producerId = transaction.producer.value(), .transactionState = std::string(state)});
    effects.after = std::max(effects.after, entry.written);
  }
  effects.answer(std::move(answer), std::move(listed));
}

std::vector<std::string> Transactions::committingIn(const TopicId& topic) const {
  std::vector<std::string> ids;
  for (const auto& [id, entry] : entries_) {
    const auto isIt = [&topic](const auto& row) { return row.second.id == topic; };
    if (entry.transaction.state == State::prepareCommit && std::ranges::any_of(entry.transaction.topics, isIt))
      ids.push_back(id);
  }
  return ids;
}

// --- log

void Transactions::recount(const std::string& id, const Transaction& transaction, bool comes) {
  if (transaction.state == State::ongoing) {
    if (comes)
      ongoing_.insert(id);
    else
      ongoing_.erase(id);
  } else if (transaction.isEnding()) {
    comes ? ++ending_ : --ending_;
  }
}

void Transactions::apply(Bytes key, std::optional<Bytes> value, Revision revision) {
  auto id = readTransactionKey(key);
  Result<Transaction> transaction;
  if (value) transaction = readTransaction(*value);
  if (!id || !transaction) {
    ++counters_.unknown;
    return;
  }
  auto found = entries_.find(*id);
  if (found != entries_.end()) recount(*id, found->second.transaction, false);
  if (!value) {
    if (found != entries_.end()) entries_.erase(found);
    return;
  }
  if (found == entries_.end())
    found = entries_.emplace(*id, Entry{.memory = settings_.memory->hold({ClientMemory::Table::transactionalIds, *id})})
                .first;
  found->second.memory.resize(memoryOf(*id, *transaction));
  recount(*id, *transaction, true);
  found->second.transaction = std::move(*transaction);
  found->second.written = revision;
}

void Transactions::loaded(const Now& now) {
  loadedAt_ = now.wall;
  nextAborts_ = saturatingAdd(now.instant, settings_.abortEvery);
  nextForgetting_ = saturatingAdd(now.instant, settings_.idExpirationEvery);
  for (const auto& [id, entry] : entries_)
    if (entry.transaction.isEnding()) outbox_->write(endedOf(id, entry.transaction));
}

// --- time

std::optional<Instant> Transactions::deadline() const {
  std::optional<Instant> next;
  auto consider = [&](std::optional<Instant> at) {
    if (at) next = next ? std::min(*next, *at) : at;
  };
  if (!ongoing_.empty()) consider(nextAborts_);
  if (!entries_.empty()) consider(nextForgetting_);
  if (!uncompleted_.empty()) consider(nextCompletions_);
  for (const std::string& id : waiting_) consider(entries_.at(id).waiting.front().until);
  return next;
}

void Transactions::expire(const Now& now, Effects& effects) {
  std::erase_if(waiting_, [&](const std::string& id) {
    auto& waiting = entries_.at(id).waiting;
    while (!waiting.empty() && waiting.front().until <= now.instant) {
      effects.answer(std::move(waiting.front().answer), Error::concurrentTransactions);
      waiting.erase(waiting.begin());
    }
    return waiting.empty();
  });
  if (!effects.canWrite) {
    auto postpone = [&](Instant& due) { due = due <= now.instant ? now.instant + kWriteRetryInterval : due; };
    if (nextAborts_) postpone(*nextAborts_);
    if (nextForgetting_) postpone(*nextForgetting_);
    return postpone(nextCompletions_);
  }
  for (const auto& [id, producer] : std::exchange(uncompleted_, {})) complete(id, producer, now, effects);
  if (nextAborts_ && *nextAborts_ <= now.instant) abortTimedOut(now, effects);
  if (nextForgetting_ && *nextForgetting_ <= now.instant) forgetOld(now, effects);
}

void Transactions::abortTimedOut(const Now& now, Effects& effects) {
  nextAborts_ = saturatingAdd(now.instant, settings_.abortEvery);
  for (const std::string& id : ongoing_) {
    Entry& entry = entries_.at(id);
    Transaction& transaction = entry.transaction;
    // A clock that was set back must not keep it open. It has begun by now, and before it was read from the log.
    transaction.started = std::min({transaction.started, now.wall, entry.written == 0 ? loadedAt_ : now.wall});
    if (now.wall - transaction.started < transaction.timeoutMs) continue;
    if (effects.records.size() >= kRecordsPerStep) {
      nextAborts_ = now.instant;  // the rest in the next step
      return;
    }
    ++counters_.timedOut;
    if (settings_.onExpiry) {
      planner::Changes aborted{{.subject = "transaction:" + id,
                                .summary = fmt::format("the transaction of {} was aborted, because it was open for "
                                                       "longer than its transaction.timeout.ms of {}",
                                                       quoteShort(id), transaction.timeoutMs),
                                .note = "End transactions sooner, or raise that setting in the producer."}};
      effects.deeds.emplace_back(std::bind_front(settings_.onExpiry, kTransactionExpired, std::move(aborted)));
    }
    effects.notes.push_back(
        {"transaction-timed-out",
         fmt::format("{}: aborting the transaction of producer {} epoch {}, which exceeded its timeout of {} ms", id,
                     transaction.producer, transaction.epoch, transaction.timeoutMs)});
    fence(id, entry, now, effects);
  }
}

void Transactions::forgetOld(const Now& now, Effects& effects) {
  nextForgetting_ = saturatingAdd(now.instant, settings_.idExpirationEvery);
  const int64_t expiration = settings_.idExpiration / 1ms;
  for (auto at = entries_.lower_bound(std::exchange(forgetsFrom_, {})); at != entries_.end(); ++at) {
    const auto& [id, entry] = *at;
    if (!isForgettable(entry.transaction) || entry.transaction.updated > now.wall - expiration) continue;
    if (effects.records.size() >= kRecordsPerStep) {
      nextForgetting_ = now.instant;
      forgetsFrom_ = id;
      return;
    }
    ++counters_.expired;
    effects.records.push_back(transactionTombstone(id));
  }
}

}  // namespace mq::coordinator
