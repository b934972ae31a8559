#include "coordinator/runtime.h"

#include <algorithm>

#include "base/saturating.h"
#include "base/wording.h"
#include "record/batch.h"
#include "record/builder.h"
#include "record/records.h"
#include "wire/text.h"

namespace mq::coordinator {
namespace {

constexpr uint32_t kReadBytes = 64_KiB;  // of the log in one turn: about a millisecond
constexpr Duration kRetryAfter = 1s;
constexpr Duration kLookAgainAfter = 20ms;
constexpr Duration kProgressEvery = 5s;
constexpr Duration kReportStallAfter = 10s;
constexpr Duration kReportLoadAfter = 120s;
constexpr int kPauseDoublingsMax = 3;
constexpr size_t kNoteBytesMax = 2000;  // of a log line, which may quote several ids of 32 KiB

}  // namespace

Runtime::Runtime(Shard& shard, replica::Partitions& partitions, controller::MetadataFeed& feed, LoadQueue& loads,
                 Options options, Make make)
    : shard_(shard),
      partitions_(partitions),
      feed_(feed),
      loads_(loads),
      options_(std::move(options)),
      make_(std::move(make)),
      wall_(shard),
      loadingSince_(shard.now()),
      progressAt_(shard.now()),
      tasks_(shard.log(), "coordinator-failed") {
  tasks_.add(serve());
}

Runtime::~Runtime() {
  tasks_.cancelAll();
  isActive_ = false;
  deeds_.clear();
  machine_ = nullptr;  // who waits in it is told
  answers_.clear();
}

Now Runtime::now() { return {shard_.now(), wall_.now(), shard_.random(), *feed_.image()}; }

bool Runtime::isCutOff() const {
  const replica::Partition* partition = partitions_.find(options_.partition);
  return partition != nullptr && partition->isCutOff();
}

std::optional<std::string> Runtime::loadProblem() const {
  if (isActive_) return std::nullopt;
  if (!failure_.empty()) return failure_;
  if (shard_.now() - progressAt_ > kReportStallAfter) return fmt::format("the load is waiting for {}", waitsFor_);
  if (shard_.now() - loadingSince_ > kReportLoadAfter) return "the load is still in progress";
  return std::nullopt;
}

Co<void> Runtime::serve() {
  for (;;) {
    Result<void> loaded;
    try {
      progressAt_ = shard_.now();
      loaded = co_await load().exclusiveJoin(failWhenStalled());
      if (loaded) machine_->loaded(now());
    } catch (...) {
      loaded = Failure(Error::unknownServerError, describe(caughtException()));
    }
    if (loaded) {
      auto failed = kj::newPromiseAndFulfiller<void>();
      failed_ = kj::mv(failed.fulfiller);
      failure_.clear();
      isActive_ = true;
      if (failuresInARow_ > 1)
        writesPausedUntil_ = shard_.now() + kRetryAfter * (1 << std::min(failuresInARow_ - 1, kPauseDoublingsMax));
      armTimer();
      co_await failed.promise;
    } else {
      const Failure& why = loaded.failure();
      failure_ = fmt::format("the load failed: {}", why.message.empty() ? meaningOf(why.error) : why.message);
      shard_.log().warning("coordinator-load-failed", "{}: {} ({}); retrying", options_.name, failure_, why.error);
    }
    // Not in fail(): a step may run inside a task that the machine owns.
    deeds_.clear();
    machine_ = nullptr;
    answers_.clear();
    co_await shard_.after(kRetryAfter);
  }
}

// --- the log into the machine

void Runtime::noteProgress(std::string_view nextWait) {
  progressAt_ = shard_.now();
  waitsFor_ = nextWait;
}

Co<Result<void>> Runtime::failWhenStalled() {
  while (shard_.now() - progressAt_ < stallLimit_) co_await shard_.after(progressAt_ + stallLimit_ - shard_.now());
  const Duration waited = std::exchange(stallLimit_, std::min<Duration>(stallLimit_ * 2, 1h));
  co_return failure(Error::requestTimedOut, "timed out after {} s of waiting for {}", waited / 1s, waitsFor_);
}

// Waits until the replica is open and leads; it may have to be truncated first. Also returns if it cannot be opened.
Co<void> Runtime::awaitPartition() {
  for (Duration pause = 1ms;; pause = std::min(pause * 2, kLookAgainAfter)) {
    replica::Partition* partition = partitions_.find(options_.partition);
    if (partition != nullptr && partition->isLeader()) co_return;
    if (partition == nullptr && partitions_.whyMissing(options_.partition).error != Error::notLeaderOrFollower)
      co_return;
    co_await shard_.after(pause);
  }
}

Co<Result<void>> Runtime::load() {
  LoadQueue::Ticket turn;
  replica::Partition* partition = nullptr;
  // What the log holds may be committed, and the leader before may have told of it, though our high watermark does not
  // know yet. The followers may take their time: others are read meanwhile.
  noteProgress("the replica to open and become leader");
  for (;;) {
    turn = {};
    co_await awaitPartition();
    partition = partitions_.find(options_.partition);  // after each wait
    if (!partition) co_return partitions_.whyMissing(options_.partition);
    waitsFor_ = "the in-sync replicas to confirm the end of the log";
    auto committed = co_await partition->whenCommitted(partition->logEnd());
    if (committed.errorCode() == Error::notLeaderOrFollower) {
      waitsFor_ = "the replica to become leader";
      co_await shard_.after(kLookAgainAfter);
      continue;
    }
    if (!committed) co_return committed.failure();
    noteProgress("other partitions to load");
    turn = co_await loads_.enter();
    partition = partitions_.find(options_.partition);
    if (partition && partition->highWatermark() >= partition->logEnd()) break;
  }
  noteProgress("the log to be read");
  const Offset end = partition->logEnd();
  ++life_;
  written_ = committed_ = 0;
  machine_ = make_();

  Instant told = shard_.now();
  Offset at{0};
  for (bool first = true;; first = false) {
    partition = partitions_.find(options_.partition);  // after each wait
    if (!partition) co_return partitions_.whyMissing(options_.partition);
    if (first) at = partition->logStart();
    if (at >= end) break;
    const replica::Fetch request{.from = at,
                                 .bytesMax = kReadBytes,
                                 .firstBatchWhole = true,
                                 .disk = storage::Disk::avoid,
                                 .readAheadBytes = storage::kReadAheadBytesMax};
    replica::Fetched fetched = co_await partition->fetchWhenReady(request, shard_.now() + replica::kReadyWithin);
    if (!(partition = partitions_.find(options_.partition))) co_return partitions_.whyMissing(options_.partition);
    if (fetched.error == Error::offsetOutOfRange && partition->logStart() > at) {
      at = partition->logStart();  // deleted under our eyes
      continue;
    }
    if (fetched.error != Error::none) {
      co_return failure(fetched.error, "cannot read at offset {}: {}", at, meaningOf(fetched.error));
    }
    if (!fetched.file) {  // the disk is slow
      co_await shard_.after(10ms);
      continue;
    }
    Buffer bytes;
    try {
      bytes = co_await shard_.run(
          Pool::read,
          [file = fetched.file, position = fetched.position, length = fetched.length] {
            Buffer read(length);
            read.resize(file->read(position, read));
            return read;
          },
          fetched.file->disk());
    } catch (...) {
      co_return Failure(Error::kafkaStorageError, describe(caughtException()));
    }
    Offset before = at;
    Bytes left(bytes);
    for (auto next = record::nextBatch(left); next.kind == record::NextBatch::Kind::whole;
         next = record::nextBatch(left)) {
      record::BatchView batch(next.batch);
      // The checksum does not cover the base offset, and a wrong one would make the load skip batches.
      const bool isMisplaced = (at > before && batch.baseOffset() < at) || batch.nextOffset() > fetched.highWatermark;
      if (isMisplaced || !batch.crcOk()) {
        if ((partition = partitions_.find(options_.partition))) partition->suspect(at);
        co_return failure(Error::corruptMessage, "the batch at offset {} has a wrong {}", at,
                          batch.crcOk() ? "base offset" : "checksum");
      }
      if (batch.nextOffset() > at) apply(left.first(batch.sizeBytes()));
      at = std::max(at, batch.nextOffset());
      left = left.subspan(batch.sizeBytes());
    }
    if (at == before) {
      if ((partition = partitions_.find(options_.partition))) partition->suspect(at);
      co_return failure(Error::corruptMessage, "there is no valid batch at offset {}", at);
    }
    progressAt_ = shard_.now();
    if (shard_.now() - told > kProgressEvery) {
      told = shard_.now();
      shard_.log().info("coordinator-loading", "{}: loaded up to offset {} of {}", options_.name, at, end);
    }
  }
  Duration took = shard_.now() - loadingSince_;
  if (end > Offset(0)) {
    shard_.log().info("coordinator-loaded", "{}: loaded up to offset {} in {} ms", options_.name, end, took / 1ms);
  }
  co_return Result<void>();
}

void Runtime::apply(Bytes bytes) {
  record::BatchView batch(bytes);
  if (batch.isControl()) {
    auto control = record::readControlRecord(batch, workspace_);
    if (control && (control->type == record::ControlType::commit || control->type == record::ControlType::abort))
      machine_->applyEnd(batch.producerId(), control->type == record::ControlType::commit, 0);
    return;
  }
  auto records = record::openRecords(batch, workspace_);
  record::RecordView record;
  while (records && records->next(record)) {
    if (!record.key) continue;
    machine_->setRecordTime(record.timestamp);
    if (batch.isTransactional())
      machine_->applyPending(batch.producerId(), *record.key, record.value, 0);
    else
      machine_->apply(*record.key, record.value, 0);
  }
  if (!records || !records->ok()) {
    shard_.log().warning("coordinator-record-skipped", "{}: the batch at offset {} cannot be read and is skipped: {}",
                         options_.name, batch.baseOffset(),
                         records ? std::string(records->problem()) : records.failure().message);
  }
}

// --- steps

Effects Runtime::beginStep() {
  Effects effects{.revision = written_ + 1};
  replica::Partition* partition = partitions_.find(options_.partition);
  effects.canWrite = partition != nullptr && partition->checkSpaceForCoordinator() && !partition->isCutOff() &&
                     shard_.now() >= writesPausedUntil_ &&
                     partition->followers().inSync().size() >= partition->inSyncNeeded();
  if (partition != nullptr) {
    const auto segment = std::max<int64_t>(partition->settings().segmentBytes, record::Layout::kHeaderBytes);
    effects.batchBytesMax = std::min(kBatchBytesMax, static_cast<size_t>(segment) - record::Layout::kHeaderBytes);
  }
  return effects;
}

void Runtime::stepFailed() { fail(Failure(Error::unknownServerError, describe(caughtException()))); }

void Runtime::appendRecords(const Effects& effects, Revision revision) {
  const WallMs at = wall_.now();
  record::BatchOptions options;
  if (effects.transaction) {
    options.producerId = effects.transaction->id;
    options.producerEpoch = effects.transaction->epoch;
    options.isTransactional = true;
  }
  record::BatchBuilder builder(options);
  size_t bytes = 0;
  for (size_t i = 0; i < effects.records.size(); ++i) {
    const LogRecord& record = effects.records[i];
    if (bytes + record.sizeBytes() > effects.batchBytesMax) {
      append(revision - 1, builder.build(workspace_), effects.guard);  // only the last batch commits the step
      builder = record::BatchBuilder(options);
      bytes = 0;
    }
    bytes += record.sizeBytes();
    std::optional<Bytes> value;
    if (record.value) value = Bytes(*record.value);
    builder.add({.timestamp = at, .key = Bytes(record.key), .value = value, .headers = {}});
    if (i < effects.applied) continue;
    if (effects.transaction)
      machine_->applyPending(effects.transaction->id, record.key, value, revision);
    else
      machine_->apply(record.key, value, revision);
  }
  append(revision, builder.build(workspace_), effects.guard);
}

void Runtime::perform(Effects effects) {
  for (const LogRecord& record : effects.records) {
    if (record.sizeBytes() <= effects.batchBytesMax) continue;
    return fail(failure(Error::recordListTooLarge, "a record has {} bytes; the limit is {} (segment.bytes)",
                        record.sizeBytes(), effects.batchBytesMax));
  }
  for (const auto& note : effects.notes) {
    shard_.log().info(note.event, "{}{}", wire::truncated(note.text, kNoteBytesMax),
                      note.text.size() > kNoteBytesMax ? "..." : "");
  }
  if (options_.onGroupEvent)
    for (GroupEvent& event : effects.groupEvents) options_.onGroupEvent(std::move(event));
  Revision after = effects.after;
  if (effects.marker) {
    after = ++written_;
    const auto& [producer, coordinatorEpoch, commits] = *effects.marker;
    auto type = commits ? record::ControlType::commit : record::ControlType::abort;
    machine_->applyEnd(producer.id, commits, after);
    append(after, record::endTxnMarker(type, producer.id, producer.epoch, coordinatorEpoch, wall_.now()), 0);
  } else if (!effects.records.empty()) {
    after = ++written_;
    appendRecords(effects, after);
  }
  for (auto& answer : effects.answers) {
    if (after <= committed_) {
      answer();
    } else {
      answers_.push_back({after, shard_.now(), std::move(answer)});
    }
  }
  for (auto& deed : effects.deeds) {
    if (after <= committed_) {
      deed();
    } else {
      deeds_.push_back({after, shard_.now(), std::move(deed)});
    }
  }
  if (isActive_) armTimer();
}

struct Runtime::Batch final : replica::Append {
  void ended(Shard&) override {
    const auto alive = runtime.lock();
    if (alive == nullptr || (*alive)->life_ != life) return;
    if (result) {
      (*alive)->committed(revision);
    } else {
      (*alive)->fail(result.failure());
    }
  }

  Buffer bytes;
  std::weak_ptr<Runtime*> runtime;
  uint64_t life = 0;
  Revision revision = 0;
};

void Runtime::append(Revision revision, Buffer bytes, uint64_t guard) {
  auto append = std::make_shared<Batch>();
  append->batch = append->bytes = std::move(bytes);
  append->options = {.origin = storage::Origin::coordinator, .guard = guard};
  append->runtime = self_;
  append->life = life_;
  append->revision = revision;
  if (replica::Partition* partition = partitions_.find(options_.partition)) return partition->submit(std::move(append));
  replica::Append::refuse(shard_, std::move(append), partitions_.whyMissing(options_.partition));
}

void Runtime::committed(Revision revision) {
  committed_ = std::max(committed_, revision);
  failuresInARow_ = 0;
  release(answers_);
  release(deeds_);
}

void Runtime::release(std::deque<Waiting>& waiting) {
  // Not in the order of revisions: a reader may have been told to wait for less than the writer before it.
  std::vector<Waiting> released;
  const auto isDue = [this](const Waiting& one) { return one.after <= committed_; };
  for (Waiting& one : waiting)
    if (isDue(one)) released.push_back(std::move(one));
  std::erase_if(waiting, isDue);
  for (Waiting& one : released) one.call();  // may lead to another step
}

void Runtime::fail(const Failure& why) {
  if (!isActive_) return;
  failure_ = fmt::format("a write failed: {}", why.message.empty() ? meaningOf(why.error) : why.message);
  shard_.log().warning("coordinator-append-failed", "{}: {} ({}); reloading the partition", options_.name, failure_,
                       why.error);
  isActive_ = false;
  loadingSince_ = shard_.now();
  ++life_;
  ++failuresInARow_;
  failed_->fulfill();
}

// --- time

void Runtime::armTimer() {
  std::optional<Instant> next = machine_->deadline();
  if (!answers_.empty()) {
    Instant overdue = saturatingAdd(answers_.front().since, options_.commitWithin);
    next = next ? std::min(*next, overdue) : overdue;
  }
  if (!next || (armed_ && *armed_ <= *next)) return;
  armed_ = next;
  Duration wait = std::max<Duration>(*next - shard_.now(), Duration::zero());
  tasks_.add(shard_.after(wait).then([this, at = *next] {
    if (armed_ != at) return;  // an earlier one was set meanwhile
    armed_.reset();
    timeIsUp();
  }));
}

void Runtime::timeIsUp() {
  if (!isActive_) return;
  Instant overdue = shard_.now() - options_.commitWithin;
  size_t given = 0;
  while (!answers_.empty() && answers_.front().since <= overdue) {
    answers_.pop_front();
    ++given;
  }
  if (given > 0) {
    shard_.log().warning("coordinator-commit-slow",
                         "{}: {} timed out because their records were not committed within {} ms", options_.name,
                         counted(given, "request"), options_.commitWithin / 1ms);
  }
  step<StateMachine>([](StateMachine& machine, const Now& at, Effects& effects) { machine.expire(at, effects); });
}

}  // namespace mq::coordinator
