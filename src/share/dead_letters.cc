#include "share/dead_letters.h"

#include <algorithm>

#include "record/builder.h"
#include "replica/partitions.h"

namespace mq::share {
namespace {

constexpr std::string_view kHeaderPrefix = "__dlq.errors.";
constexpr const char* kEnableSetting = "errors.deadletterqueue.group.enable";
constexpr uint32_t kLetterBatchBytes = 256_KiB;  // only a single letter makes a larger batch

// One batch of letters. It owns all that it uses, because it is built on a pool thread.
class LetterBatch {
 public:
  LetterBatch(DeadLetters letters, TopicPartition source, WallMs now, size_t bytesMax)
      : letters_(std::move(letters)),
        source_(std::move(source)),
        now_(now),
        bytesMax_(bytesMax),
        next_(letters_.runs.front().offsets.first) {}

  struct Built {
    Buffer bytes;
    Offset end;
  };
  // The records below `bareEnd` get letters without a copy. `slice` has the records from there on, or no bytes.
  Result<Built> build(Offset bareEnd, const replica::Fetched& slice) {
    record::Workspace workspace;
    addBareBelow(bareEnd);
    Buffer stored(slice.length);
    if (slice.length > 0) stored.resize(slice.file->read(slice.position, stored));
    for (Bytes rest = stored; !isOver_;) {
      const record::NextBatch next = record::nextBatch(rest);
      if (next.kind != record::NextBatch::Kind::whole || !copyFrom(record::BatchView(next.batch), workspace)) break;
      rest = rest.subspan(next.sizeBytes);
    }
    if (builder_.empty()) return failure(Error::corruptMessage, "offset {} of {} is damaged on disk", next_, source_);
    return Built{builder_.build(workspace), next_};
  }

 private:
  // False: the batch is damaged.
  bool copyFrom(record::BatchView batch, record::Workspace& workspace) {
    if (!batch.crcOk()) return false;
    if (batch.nextOffset() <= next_) return true;
    Result<record::RecordReader> records = record::openRecords(batch, workspace);
    for (record::RecordView original; records && !isOver_ && records->next(original);) {
      addBareBelow(original.offset);  // removed by compaction
      if (!isOver_ && original.offset == next_) add(&original);
    }
    addBareBelow(batch.nextOffset());
    return true;
  }

  void addBareBelow(Offset end) {
    while (!isOver_ && next_ < end) add(nullptr);
  }

  void add(const record::RecordView* original) {
    const Run& run = letters_.runs[run_];
    const std::pair<std::string_view, std::string> context[] = {
        {"__dlq.errors.topic", source_.topic},
        {"__dlq.errors.partition", std::to_string(source_.partition)},
        {"__dlq.errors.offset", std::to_string(next_.value())},
        {"__dlq.errors.group", letters_.group},
        {"__dlq.errors.delivery.count", std::to_string(run.deliveries)},
        {"__dlq.errors.message", run.state == State::rejected ? "The consumer rejected the record."
                                                              : "The record reached the delivery limit."}};
    std::vector<record::HeaderView> headers;
    if (original != nullptr) {
      for (const record::HeaderView header : original->headers)
        if (!header.key.starts_with(kHeaderPrefix)) headers.push_back(header);
    }
    for (const auto& [key, value] : context) headers.push_back({key, asBytes(value)});
    const record::NewRecord letter{now_, original != nullptr ? original->key : std::nullopt,
                                   original != nullptr ? original->value : std::nullopt, headers};

    const size_t size = builder_.plainSizeBytes() + record::BatchBuilder::sizeOf(letter);
    isOver_ = !builder_.empty() && size > std::min<size_t>(bytesMax_, kLetterBatchBytes);
    if (isOver_) return;
    // Its producer may have compressed the record, which would not have fitted otherwise.
    if (size > bytesMax_) builder_ = record::BatchBuilder({.codec = record::Codec::zstd});
    builder_.add(letter);
    if (++next_ < run.offsets.end) return;
    isOver_ = ++run_ == letters_.runs.size();
    if (!isOver_) next_ = letters_.runs[run_].offsets.first;
  }

  DeadLetters letters_;
  TopicPartition source_;
  WallMs now_;
  size_t bytesMax_;
  record::BatchBuilder builder_;
  size_t run_ = 0;
  Offset next_;
  bool isOver_ = false;
};

struct Target {
  TopicIdPartition id;
  NodeId leader;
  size_t batchBytesMax = 0;
};

Co<Result<Target>> findTarget(Environment& environment, std::string name, int32_t sourcePartition) {
  if (const std::string& prefix = environment.config.settings().deadLetterPrefix; !name.starts_with(prefix)) {
    co_return failure(Error::invalidConfig,
                      "its name does not begin with '{}' (errors.deadletterqueue.topic.name.prefix)", prefix);
  }
  if (environment.feed.image()->topic(name) == nullptr && environment.config.settings().deadLetterAutoCreate) {
    planner::NewTopic wanted{.name = name, .configs = {{kEnableSetting, "true"}}};
    const Result<void> created = co_await environment.createTopic(std::move(wanted));
    if (!created && created.errorCode() != Error::topicAlreadyExists) co_return created.failure();
  }
  const metadata::Image& image = *environment.feed.image();
  const metadata::TopicRef topic = image.topic(name);
  // This node's metadata may be behind. Like every failure here, it leaves the records open for another attempt.
  if (topic == nullptr) co_return Failure(Error::unknownTopicOrPartition, "the topic does not exist");
  const auto settings = config::resolveTopic(environment.config.settings().topicDefaults, *image.topicConfigs(name));
  if (!settings.acceptsDeadLetters) co_return failure(Error::invalidConfig, "the topic needs {}=true", kEnableSetting);
  const int32_t index = sourcePartition % topic->partitionCount();
  const NodeId leader = topic->partition(index)->leader;
  if (leader == kNoNode) co_return failure(Error::leaderNotAvailable, "partition {} has no leader", index);
  co_return Target{
      {topic->id, index}, leader, static_cast<size_t>(std::min(settings.maxMessageBytes, settings.segmentBytes))};
}

Co<Result<replica::Fetched>> readOriginals(Shard& shard, replica::Partition& source, Offset from) {
  const replica::Fetch request{.from = from,
                               .bytesMax = kLetterBatchBytes,
                               .firstBatchWhole = true,
                               .disk = storage::Disk::avoid,
                               .isCounted = false};
  replica::Fetched slice = co_await source.fetchWhenReady(request, shard.now() + replica::kReadyWithin);
  if (slice.length > 0) co_return slice;
  const Error error = slice.error == Error::none ? Error::offsetNotAvailable : slice.error;
  co_return failure(error, "offset {} of {} cannot be read for the copy ({})", from, source.name(), error);
}

Co<Result<void>> appendOnShard(replica::Partitions& partitions, TopicIdPartition id, Buffer batch) {
  replica::Partition* partition = partitions.find(id);
  if (partition == nullptr) co_return partitions.whyMissing(id);
  auto appending =
      partition->append(batch, replica::Acks::all, {.timeout = kAppendWithin, .tolerates = DiskShortage::severe});
  const Result<replica::Produced> produced = co_await appending;
  co_return produced ? Result<void>() : produced.failure();
}

}  // namespace

Co<Result<Offset>> writeDeadLetters(Environment& environment, std::shared_ptr<replica::Partition> source,
                                    DeadLetters letters) {
  Shard& shard = environment.shard;
  const Result<Target> target = co_await findTarget(environment, letters.topic, source->id().partition);
  if (!target) co_return target.failure();
  if (source->isStopped()) co_return Error::notLeaderOrFollower;

  const Offset first = letters.runs.front().offsets.first;
  const Offset bareEnd = letters.copiesRecords ? source->logStart() : Offset(INT64_MAX);
  Result<replica::Fetched> slice;
  if (first >= bareEnd) slice = co_await readOriginals(shard, *source, first);
  if (!slice) co_return slice.failure();

  // The topic's codec can make a batch grow beyond the limit. Further attempts leave room for that.
  for (size_t bytesMax = target->batchBytesMax;; bytesMax /= 2) {
    auto building = shard.run(
        Pool::read,
        [batch = LetterBatch(letters, source->name(), shard.wallNow(), bytesMax), bareEnd, slice = *slice]() mutable {
          return batch.build(bareEnd, slice);
        },
        slice->file ? slice->file->disk() : kHomeDisk);
    Result<LetterBatch::Built> built = co_await building;
    if (!built) {
      source->suspect(first);
      co_return built.failure();
    }
    const size_t size = built->bytes.size();
    const bool isSingle = record::BatchView(built->bytes).recordCount() == 1;
    Result<void> appended = Error::messageTooLarge;
    if (size <= target->batchBytesMax)
      appended = co_await environment.append(target->leader, target->id, std::move(built->bytes));
    if (appended) co_return built->end;
    const Error error = appended.errorCode();
    if (error != Error::messageTooLarge && error != Error::recordListTooLarge) co_return appended.failure();
    if (isSingle) {
      co_return failure(Error::messageTooLarge,
                        "the letter of offset {} ({} bytes) is too large; raise the topic's max.message.bytes", first,
                        size);
    }
  }
}

kj::Promise<Result<void>> appendHere(Shard& from, const std::vector<coordinator::CoordinatorShard>& shards,
                                     TopicIdPartition id, Buffer batch) {
  const uint32_t owner = shards[from.index()].partitions->shardOf(id);
  return from.call(owner, [partitions = shards[owner].partitions, id, batch = std::move(batch)]() mutable {
    return appendOnShard(*partitions, id, std::move(batch));
  });
}

}  // namespace mq::share
