#include "cli/pipes/fetcher.h"

#include <poll.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <thread>

#include "cli/client/connection.h"
#include "cli/client/kafka_client.h"
#include "cli/output.h"
#include "record/aborted_filter.h"
#include "record/records.h"
#include "wire/fetch_request.h"

namespace mq::cli {
namespace {
using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr size_t kAnswerBytes = 2_MiB;    // more on a long, fast line
constexpr size_t kMergeBytes = 32_MiB;    // by time or by partition: of all partitions together
constexpr size_t kPartitionsAhead = 256;  // by partition: so many are fetched at once
constexpr auto kLeadersEvery = 5s;        // a leader that is cut off does not know that it was replaced
constexpr auto kQuietTrouble = 2s;        // an election, or a broker whose metadata is behind
}  // namespace

struct Fetcher::Cursor {
  TopicPartition at;
  int64_t position = 0;
  int64_t end = INT64_MAX;
  int64_t available = INT64_MAX;  // the end of the log, as last heard
  int32_t leader = -1;
  int32_t leaderEpoch = -1, askedInEpoch = -1;
  uint64_t lastAnswer = 0;
  const Line* askedOn = nullptr;  // while a fetch names it
  int32_t nearReplica = -1;       // that the leader has offered for the rack
  ReadEpochs epochs;
  bool isUnchecked = false;   // a group's position, which may have been truncated, and which needs an epoch
  bool endsWithLog = false;   // `end` was at most the end of the log
  bool wasTruncated = false;  // at the last response
  bool isOutOfRange = false;
  bool wasServed = false;

  wire::Blob bytes;  // in the last response of its line, which all cursors finish before the next; in an order, a copy
  Bytes unread;      // the batches behind the open one
  record::AbortedFilter filter;
  record::Scratch plain;
  std::optional<record::RecordReader> open;
  int64_t openEnd = 0;
  Record record;

  bool isEmpty() const { return bytes.empty(); }
  bool isDone() const { return position >= end && !isUnchecked; }
  bool isBehind() const { return position < std::min(end, available); }
  // Of the first unread batch: it overlaps a neighbour, or a gap leads to the high watermark.
  bool isMisplaced(const record::BatchView& batch) const {
    const int64_t base = batch.baseOffset().value();
    if (base <= openEnd) return base < openEnd;
    const record::NextBatch next = record::nextBatch(unread.subspan(batch.sizeBytes()));
    return base >= record.highWatermark || (next.kind == record::NextBatch::Kind::whole &&
                                            record::BatchView(next.batch).baseOffset() < batch.nextOffset());
  }
  static bool isLater(const Cursor* a, const Cursor* b) {
    return std::tie(a->record.timestamp, a->at) > std::tie(b->record.timestamp, b->at);
  }
  [[noreturn]] void damaged(std::string_view why) const {
    fail(exitFailed, "{} on broker {}: the batch at offset {} cannot be read: {}; use -o to start after it",
         fmt::to_string(at), leader, position, why);
  }
};

struct Fetcher::Line {
  std::unique_ptr<Connection> connection;
  std::optional<Clock::time_point> connectingSince, askedAt;
  int16_t version = 0;
  size_t bytesMax = kAnswerBytes;
  std::optional<CommandError> trouble;  // of its last fetch
};

Spans spansOf(Client& client, const std::string& topic, const OffsetRange& range, bool untilEnd, Read read,
              std::vector<int32_t> partitions) {
  if (partitions.empty()) partitions = partitionsOf(client, topic);
  Spans spans;
  std::vector<std::string> deleted;
  for (const auto& [partition, bounds] : resolveBounds(client, topic, partitions, range, untilEnd, read)) {
    spans[{topic, partition}] = bounds;
    if (bounds.deletedFrom)
      deleted.push_back(fmt::format("{}-{} starts at offset {}; offsets {} to {} were deleted", topic, partition,
                                    bounds.from, *bounds.deletedFrom,
                                    std::min(bounds.from, bounds.to.value_or(INT64_MAX)) - 1));
  }
  warnOfPartitions(deleted);
  return spans;
}

std::optional<std::string> hiddenByTransaction(const TopicPartition& at, const OffsetRange& range,
                                               const PartitionBounds& span, int64_t highWatermark) {
  const bool wantsEnd = !range.to || range.to->kind == OffsetPoint::Kind::end;
  if (!wantsEnd || span.to >= highWatermark) return std::nullopt;
  return fmt::format("an open transaction hides {} from offset {} to its end at {}", fmt::to_string(at),
                     span.to.value_or(0), highWatermark);
}

void warnOfPartitions(const std::vector<std::string>& notes) {
  if (notes.size() == 1) printNote("warning: {}", notes.front());
  if (notes.size() > 1)
    printNote("warning: {} (likewise {})", notes.front(), counted(notes.size() - 1, "other partition"));
}

bool hasRecordTimeout(const Arguments& arguments) { return arguments.has("idle-timeout") || arguments.has("timeout"); }

void warnOfUnread(const std::set<TopicPartition>& unread, std::string_view consequence) {
  constexpr size_t kNamedMax = 10;
  if (unread.empty()) return;
  complain(fmt::format("warning: {}{} {} not read{}", fmt::join(unread | std::views::take(kNamedMax), ", "),
                       unread.size() > kNamedMax ? fmt::format(" and {} more", unread.size() - kNamedMax) : "",
                       unread.size() == 1 ? "was" : "were", consequence));
}

Fetcher::Fetcher(FetchOptions options, const Spans& spans) : options_(std::move(options)), client_(options_.client) {
  for (const auto& [at, bounds] : spans) add(at, bounds);
}

Fetcher::~Fetcher() = default;

void Fetcher::add(const TopicPartition& at, PartitionBounds bounds, ReadEpochs epochs) {
  auto cursor = std::make_unique<Cursor>(at, bounds.from, bounds.to.value_or(INT64_MAX));
  cursor->isUnchecked = onRewind_ && bounds.from > 0;
  cursor->epochs = std::move(epochs);
  cursor->endsWithLog = bounds.to && *bounds.to <= bounds.logEnd;
  cursor->record.topic = cursor->at.topic;
  cursor->record.partition = at.partition;
  cursors_.emplace(at, std::move(cursor));
  topicIds_.try_emplace(at.topic);
  partitionCounts_[at.topic] = std::max(partitionCounts_[at.topic], at.partition + 1);
  leadersDue_ = {};
}

void Fetcher::addWhenResolved(LateSpans& late, bool hasTimeout) {
  late_ = &late;
  hasTimeout_ = hasTimeout;
  for (const TopicPartition& at : late.missing())
    partitionCounts_[at.topic] = std::max(partitionCounts_[at.topic], at.partition + 1);
}

void Fetcher::drop(const TopicPartition& at) {
  isConnecting_ = false;
  auto node = cursors_.extract(at);
  if (!node) return;
  if (current_ == node.mapped().get()) current_ = nullptr;
  if (std::erase(ready_, node.mapped().get()) && options_.byTime) std::ranges::make_heap(ready_, Cursor::isLater);
}

int64_t Fetcher::positionOf(const TopicPartition& at) const { return cursors_.at(at)->position; }

const ReadEpochs& Fetcher::epochsOf(const TopicPartition& at) const { return cursors_.at(at)->epochs; }

std::optional<Uuid> Fetcher::idOf(const std::string& topic) const {
  return topic == recreated_ ? std::nullopt : std::optional(topicIds_.at(topic));
}

bool Fetcher::hasBegun() const { return !isReceiving() && (!isConnecting_ || lasting_.isPresent()); }

std::set<TopicPartition> Fetcher::unread() const {
  std::set<TopicPartition> unread;
  if (late_ != nullptr) unread = late_->missing();
  for (const auto& [at, cursor] : cursors_)
    if (lasting_.isPresent() && !cursor->wasServed && !cursor->isDone()) unread.insert(at);
  return unread;
}

bool Fetcher::isReceiving() const {
  return std::ranges::any_of(
      lines_, [](auto& entry) { return entry.second->askedAt && entry.second->connection->isReceiving(); });
}

bool Fetcher::isDone() const {
  return !current_ && ready_.empty() && !awaitsLeader() &&
         std::ranges::all_of(cursors_, [](auto& entry) { return entry.second->isDone(); });
}

const Record* Fetcher::next(milliseconds wait) {
  if (const Record* record = pop()) return record;
  if (wait == kNoWait || isDone()) return nullptr;
  // A round that only waits for a connection is short, so it does not count as the caller's wait.
  for (const auto end = Clock::now() + 2 * wait;;) {
    fetch(std::min(wait, options_.client.timeout / 2));
    const Record* record = pop();
    if (record != nullptr || !isConnecting_ || Clock::now() >= end) return record;
  }
}

const Record* Fetcher::nextOrEnd() {
  while (!isDone()) {
    if (Interrupts::any()) throw CommandError{Interrupts::exitCode(), ""};
    if (const Record* record = next(kShortWait)) return record;
  }
  return nullptr;
}

// --- out of what has arrived

const Record* Fetcher::pop() {
  if (options_.byTime) {
    if (current_) push(*std::exchange(current_, nullptr));
    if (isStarved_ || ready_.empty()) return nullptr;
    std::ranges::pop_heap(ready_, Cursor::isLater);
    current_ = ready_.back();
    ready_.pop_back();
    return &current_->record;
  }
  for (; options_.byPartition && !cursors_.empty(); cursors_.erase(cursors_.begin())) {
    Cursor& first = *cursors_.begin()->second;
    if (advance(first)) return &first.record;
    if (!first.isDone()) break;
  }
  for (; !ready_.empty(); ready_.pop_back()) {
    if (advance(*ready_.back())) return &ready_.back()->record;
  }
  return nullptr;
}

void Fetcher::push(Cursor& cursor) {
  if (!advance(cursor)) {
    isStarved_ |= cursor.isBehind();
    return;
  }
  ready_.push_back(&cursor);
  std::ranges::push_heap(ready_, Cursor::isLater);
}

// To the next record; false: there is none in its bytes, which are then given back.
bool Fetcher::advance(Cursor& cursor) {
  record::RecordView view;
  while (cursor.position < cursor.end && (cursor.open || openBatch(cursor))) {
    if (!cursor.open->next(view)) {
      if (!cursor.open->ok()) cursor.damaged(cursor.open->problem());
      cursor.open.reset();
      cursor.position = std::max(cursor.position, cursor.openEnd);
      continue;
    }
    const int64_t offset = view.offset.value();
    if (offset < cursor.position) continue;
    if (offset >= cursor.end) {
      cursor.position = cursor.end;
      break;
    }
    cursor.position = offset + 1;
    Record& record = cursor.record;
    record.offset = offset;
    record.timestamp = view.timestamp.value();
    record.key = view.key;
    record.value = view.value;
    record.headers.clear();
    for (record::HeaderView header : view.headers) record.headers.emplace_back(asBytes(header.key), header.value);
    return true;
  }
  cursor.open.reset();
  cursor.unread = {};
  cursor.bytes = {};
  cursor.plain.releaseAbove(0);
  return false;
}

bool Fetcher::openBatch(Cursor& cursor) {
  using Kind = record::NextBatch::Kind;
  while (cursor.position < cursor.end) {
    record::NextBatch next = record::nextBatch(cursor.unread);
    // No checksum covers the start of a header. A fetch of this very batch makes the broker check it.
    const bool isFirst = cursor.unread.size() == cursor.bytes.view().size();
    if (next.kind == Kind::bad && isFirst) cursor.damaged(next.reason);
    if (next.kind != Kind::whole) break;
    record::BatchView batch(next.batch);
    if (!isFirst && cursor.isMisplaced(batch)) break;
    if (batch.baseOffset().value() > std::max(cursor.position, cursor.record.highWatermark))
      cursor.damaged("its offset lies past the end of the log");
    cursor.unread = cursor.unread.subspan(next.sizeBytes);
    if (options_.checksCrcs && !batch.crcOk()) cursor.damaged("its checksum does not match");
    cursor.openEnd = batch.nextOffset().value();
    cursor.epochs.add(batch.leaderEpoch().value(), batch.baseOffset().value(), cursor.openEnd);
    const Result<bool> isAborted = cursor.filter.isAborted(batch);
    if (!isAborted) cursor.damaged(isAborted.failure().message);

    Record& record = cursor.record;
    record.producerId = batch.producerId().value();
    record.control = {};
    if (batch.isControl() && batch.recordCount() > 0) {  // compaction leaves markers without a record
      auto control = record::readControlRecord(batch, workspace_);
      if (!control) cursor.damaged(control.failure().message);
      bool isAbort = control->type == record::ControlType::abort;
      record.control = isAbort ? "abort" : control->type == record::ControlType::commit ? "commit" : "other";
    }
    bool isHidden = batch.isControl() ? !options_.withControl : *isAborted;
    if (isHidden || batch.recordCount() == 0) {
      cursor.position = std::max(cursor.position, cursor.openEnd);
      continue;
    }
    record.producerEpoch = batch.producerEpoch();
    record.attributes = batch.attributes();
    record.logAppendTime = batch.isLogAppendTime();
    record.leaderEpoch = batch.leaderEpoch().value();
    if (record.leaderEpoch < 0) record.leaderEpoch.reset();
    Bytes plain = batch.records();
    if (batch.isCompressed()) {
      record::Scratch& scratch = options_.byTime ? cursor.plain : workspace_.plain;  // by time many are open at once
      auto done = workspace_.decompressor.decompress(batch.codec(), plain, record::kPlainBytesMax, scratch);
      if (!done) cursor.damaged(done.failure().message);
      plain = scratch.bytes();
    }
    cursor.open.emplace(batch, plain);
    return true;
  }
  return false;
}

// --- from the brokers

void Fetcher::fetch(milliseconds wait) {
  if (wasBusy_) noteProgress();  // the records of the last round were handed out until now
  for (const auto& [at, bounds] : late_ != nullptr ? late_->takeResolved() : Spans()) {
    add(at, bounds);
    lasting_.clear();  // or the timeouts would run during the first connection to its leader
  }
  waited_ = {};
  const bool isDue = std::exchange(trouble_, std::nullopt) || Clock::now() >= leadersDue_;
  const bool reachesCluster = !isDue || findLeaders();
  std::map<int32_t, std::vector<Cursor*>> byBroker;
  std::vector<Cursor*> wanted;
  size_t partitionsAhead = 0, bytesAhead = 0;
  for (auto& [at, cursor] : cursors_) {
    if (cursor->isDone()) continue;
    bytesAhead += cursor->bytes.size();
    if (options_.byPartition && (++partitionsAhead > kPartitionsAhead || bytesAhead >= kMergeBytes)) break;
    if (!cursor->isEmpty()) continue;
    wanted.push_back(cursor.get());
    if (cursor->askedOn != nullptr) continue;
    if (cursor->leader >= 0)
      byBroker[cursor->nearReplica >= 0 ? cursor->nearReplica : cursor->leader].push_back(cursor.get());
    else if (!trouble_)
      trouble_ = {exitFailed,
                  fmt::format("{}: {}", fmt::to_string(at), describeError(Error::leaderNotAvailable, std::nullopt))};
  }
  milliseconds pause = 2 * wait;
  isConnecting_ = false;
  for (const auto& [broker, cursors] : byBroker) {
    if (!lines_[broker]) lines_[broker] = std::make_unique<Line>();
    if (!lines_[broker]->connection && reachesCluster) pause = std::min(pause, connect(*lines_[broker], broker));
  }
  // A merge needs the response of every leader, so a quiet one must not hold up one that has records.
  const bool isHurried = options_.byTime && wasBusy_ && (byBroker.size() > 1 || !ready_.empty());
  for (auto& [broker, cursors] : byBroker) {
    Line& line = *lines_[broker];
    if (line.connection && !line.askedAt)
      tryLine(line, [&] { send(line, cursors, isHurried ? kNoWait : options_.waitMax.value_or(wait)); });
  }
  const uint64_t before = answers_;
  do {
    receive(pause);
  } while (options_.byTime && !Interrupts::any() && std::ranges::any_of(wanted, &Cursor::askedOn));
  for (Cursor* cursor : wanted)
    if (std::exchange(cursor->isOutOfRange, false)) outOfRange(*cursor);
  wasBusy_ = answers_ > before;
  isStarved_ = false;
  for (auto at = wanted.rbegin(); at != wanted.rend() && !options_.byPartition; ++at)
    options_.byTime ? push(**at) : ready_.push_back(*at);
  bearTrouble(wait);
}

// Returns when to look again. That is soon at first, so that the pauses add little to the time of a connection.
milliseconds Fetcher::connect(Line& line, int32_t broker) {
  if (!line.connectingSince) line.connectingSince = Clock::now();
  tryLine(line, [&] {
    if (!client_.tryConnect(client_.addressOf(broker), kNoWait)) return;
    line.connection = client_.takeConnection(broker);
    line.connectingSince.reset();
  });
  if (!line.connectingSince) return milliseconds::max();
  isConnecting_ = true;
  return std::chrono::ceil<milliseconds>((Clock::now() - *line.connectingSince) / 8);
}

void Fetcher::tryLine(Line& line, const std::function<void()>& call) try { call(); } catch (const CommandError& error) {
  if (isFinal(error)) throw;
  trouble_ = {exitFailed, error.message};
  waited_ = Clock::now() - line.askedAt.value_or(line.connectingSince.value_or(Clock::now()));
  if (line.connection && line.connection->address() == lastHeard_) lastHeard_.clear();
  if (line.connection) client_.disconnect();  // its connections may be dead too
  line = {.trouble = trouble_};
  for (auto& [at, cursor] : cursors_) {
    if (cursor->askedOn == &line) cursor->askedOn = nullptr;
    cursor->nearReplica = -1;
  }
}

void Fetcher::send(Line& line, std::vector<Cursor*>& cursors, milliseconds wait) {
  constexpr int16_t kLastByName = 12, kEpochsFrom = 12;
  using Request = wire::FetchRequest;
  const auto served = line.connection->versions().find(Request::kApiKey);
  if (served == line.connection->versions().end())
    fail(exitFailed, "{} does not serve Fetch", line.connection->address());
  const bool hasIds =
      std::ranges::none_of(cursors, [&](const Cursor* cursor) { return topicIds_[cursor->at.topic].isZero(); });
  line.version = std::min(served->second.last, hasIds ? Request::kVersionMax : kLastByName);
  // A broker fills its answer from the front, and only there with a batch of any size.
  if (!options_.byPartition)
    std::ranges::sort(cursors, {}, [](const Cursor* cursor) { return std::tie(cursor->lastAnswer, cursor->at); });
  wire::FetchRequest request;
  request.maxWaitMs = static_cast<int32_t>(wait.count());
  request.minBytes = std::ranges::any_of(cursors, &Cursor::isUnchecked) ? 0 : options_.bytesMin;
  request.maxBytes = std::min(static_cast<int32_t>(line.bytesMax), options_.bytesMax);
  request.isolationLevel = options_.read == Read::committed;
  request.rackId = options_.rack;
  const size_t share =
      options_.byTime ? std::clamp<size_t>(kMergeBytes / cursors_.size(), 16_KiB, kAnswerBytes) : line.bytesMax;
  for (Cursor* cursor : cursors) {
    auto& topic = topicEntry(request.topics, cursor->at.topic);
    topic.topicId = topicIds_[cursor->at.topic];
    // A follower knows only the epochs that have records.
    const bool hasEpoch = line.version >= kEpochsFrom && !(cursor->nearReplica >= 0 && cursor->epochs.isAssumed());
    topic.partitions.push_back(
        {.partition = cursor->at.partition,
         .currentLeaderEpoch = cursor->leaderEpoch,
         .fetchOffset = std::max<int64_t>(cursor->position, 0),
         .lastFetchedEpoch = hasEpoch ? cursor->epochs.before(cursor->position) : -1,
         .partitionMaxBytes = std::min(static_cast<int32_t>(share), options_.partitionBytesMax)});
    cursor->askedOn = &line;
    cursor->askedInEpoch = cursor->leaderEpoch;
  }
  Buffer body;
  if (auto encoded = wire::encode(request, line.version, body); !encoded)
    fail(exitFailed, "{}", encoded.failure().message);
  line.connection->send(Request::kApiKey, line.version, body, request.maxWaitMs);
  line.askedAt = Clock::now();
}

// Until a response is complete.
void Fetcher::receive(milliseconds wait) {
  for (const auto end = Clock::now() + wait;;) {
    std::vector<pollfd> awaited;
    bool hasAny = false;
    for (auto& [broker, line] : lines_) {
      if (!line->askedAt) continue;
      std::optional<Bytes> body;
      tryLine(*line, [&] { body = line->connection->receive(false); });
      if (body) take(*line, *body);
      if (line->askedAt) awaited.push_back({line->connection->descriptor(), POLLIN, 0});
      hasAny |= !line->askedAt;
    }
    const auto left = std::chrono::ceil<milliseconds>(end - Clock::now());
    if (hasAny || (awaited.empty() && !isConnecting_) || left <= kNoWait ||
        ::poll(awaited.data(), awaited.size(), static_cast<int>(left.count())) < 0)
      return;
  }
}

void Fetcher::refused(const std::string& what, Error error) {
  trouble_ = {exitFailed, fmt::format("{}: {}", what, describeError(error, std::nullopt))};
  if (!isRetriable(error) || error == Error::corruptMessage) fail(exitCodeOf(error), "{}", trouble_->message);
}

void Fetcher::take(Line& line, Bytes body) {
  const auto took = Clock::now() - *std::exchange(line.askedAt, std::nullopt);
  const std::string& address = line.connection->address();
  lastHeard_ = address;
  // Each response costs a round trip, in which the line is idle.
  const bool isFull = 2 * body.size() >= line.bytesMax;
  if (isFull && took > 20ms && took < 2s) line.bytesMax = std::min<size_t>(4 * line.bytesMax, options_.bytesMax);
  if (took > 4s) line.bytesMax = kAnswerBytes;
  ByteReader reader(body);
  const auto response = wire::decode<wire::FetchResponse>(reader, line.version);
  if (!response) {
    return tryLine(line, [&] {
      fail(exitFailed, "{} sent a response that is not valid in Kafka's protocol: {}", address,
           response.failure().message);
    });
  }
  if (response->throttleTimeMs > 0) line.connection->throttled(milliseconds(response->throttleTimeMs));
  const std::optional<CommandError> others = std::exchange(trouble_, std::nullopt);
  if (response->errorCode != Error::none) refused("fetching on " + address, response->errorCode);
  std::map<Uuid, std::string> names;
  for (const auto& [name, id] : topicIds_) names[id] = name;
  for (const auto& topic : response->responses) {
    for (const auto& answer : topic.partitions) {
      auto found = cursors_.find({topic.topic.empty() ? names[topic.topicId] : topic.topic, answer.partitionIndex});
      if (found != cursors_.end() && found->second->askedOn == &line && found->second->isEmpty())
        take(*found->second, answer, address);
    }
  }
  line.trouble = trouble_;
  if (others) trouble_ = others;
  for (auto& [at, cursor] : cursors_)
    if (cursor->askedOn == &line) cursor->askedOn = nullptr;
}

void Fetcher::take(Cursor& cursor, const wire::FetchResponse::PartitionData& answer, const std::string& address) {
  const auto& diverging = answer.divergingEpoch;
  // Only the leader decides that a position is wrong.
  if ((answer.errorCode != Error::none || diverging.endOffset >= 0) && std::exchange(cursor.nearReplica, -1) >= 0)
    return refused(fmt::format("{} on {}", cursor.at, address), Error::replicaNotAvailable);
  cursor.isOutOfRange = answer.errorCode == Error::offsetOutOfRange;
  if (cursor.isOutOfRange) return;
  if (answer.errorCode != Error::none) return refused(fmt::format("{} on {}", cursor.at, address), answer.errorCode);
  if (diverging.endOffset >= 0) {
    const int64_t from = cursor.epochs.diverge(diverging.epoch, std::min(diverging.endOffset, cursor.position));
    if (from == cursor.position) return cursor.epochs.clear();
    printNote(
        "warning: {} was truncated, and has lost the offsets {} to {} after they were read; continuing from offset {}",
        fmt::to_string(cursor.at), from, cursor.position - 1, from);
    return rewind(cursor, from);
  }
  cursor.isUnchecked = false;
  cursor.wasServed = true;
  if (cursor.position > 0 && cursor.position <= answer.highWatermark && cursor.epochs.before(cursor.position) < 0)
    cursor.epochs.assume(cursor.askedInEpoch, cursor.position);
  if (answer.preferredReadReplica >= 0 && !options_.rack.empty()) {
    cursor.nearReplica = answer.preferredReadReplica;
    return;
  }
  cursor.position = std::max<int64_t>(cursor.position, 0);
  cursor.record.logStart = answer.logStartOffset;
  cursor.record.lastStable = answer.lastStableOffset;
  cursor.record.highWatermark = answer.highWatermark;
  cursor.available = options_.read == Read::committed ? answer.lastStableOffset : answer.highWatermark;
  if (std::exchange(cursor.wasTruncated, false) && cursor.endsWithLog)
    cursor.end = std::min(cursor.end, cursor.available);
  if (cursor.endsWithLog && !cursor.isDone() && !cursor.isBehind() && answer.highWatermark < cursor.end)
    trouble_ = {exitFailed, fmt::format("{} ended at offset {}, but now ends at {}; it may have been truncated",
                                        cursor.at, cursor.end, answer.highWatermark)};
  Bytes bytes = answer.records ? answer.records->view() : Bytes();
  if (bytes.empty() || record::nextBatch(bytes).kind == record::NextBatch::Kind::torn) return;
  cursor.bytes = options_.byTime || options_.byPartition ? wire::Blob::copyOf(bytes) : *answer.records;
  cursor.unread = cursor.bytes.view();
  cursor.lastAnswer = ++answers_;
  cursor.filter = {};
  if (!answer.abortedTransactions) return;
  for (const auto& aborted : *answer.abortedTransactions)
    cursor.filter.add(ProducerId(aborted.producerId), Offset(aborted.firstOffset));
}

void Fetcher::rewind(Cursor& cursor, int64_t position) {
  cursor.position = onRewind_ ? onRewind_(cursor.at, position) : position;
  cursor.epochs.diverge(INT32_MAX, cursor.position);
  cursor.wasTruncated = true;
}

void Fetcher::outOfRange(Cursor& cursor) {
  // A broker also says so about an epoch that it does not know, such as one of another cluster.
  const bool hadEpoch = cursor.epochs.before(cursor.position) >= 0;
  cursor.epochs.clear();
  cursor.isUnchecked = false;
  if (hadEpoch || cursor.isDone()) return;
  const TopicPartition& at = cursor.at;
  int64_t start = 0, next = 0;
  if (!tryClient([&](Client& client) {
        next = start = listOffsetsOnce(client, at.topic, {at.partition}, -2, Read::uncommitted)[at.partition];
        if (options_.reset == OffsetReset::latest)
          next = listOffsetsOnce(client, at.topic, {at.partition}, -1, options_.read)[at.partition];
      }))
    return;
  if (cursor.position == kLogStart) {
    cursor.position = start;
    return;
  }
  std::string what = cursor.position < start ? fmt::format("offsets {} to {} were deleted before they were read",
                                                           cursor.position, start - 1)
                                             : fmt::format("offset {} is past the end", cursor.position);
  if (options_.reset == OffsetReset::error)
    fail(exitFailed, "{}: {}; use -o earliest to read the remaining records", fmt::to_string(at),
         describeError(Error::offsetOutOfRange, what));
  complain(fmt::format("{}: {}; continuing from offset {}", fmt::to_string(at), what, next));
  if (next < cursor.position) return rewind(cursor, next);
  cursor.position = next;
}

bool Fetcher::findLeaders() {
  std::vector<std::string> names;
  for (const auto& [name, id] : topicIds_) names.push_back(name);
  wire::MetadataResponse metadata;
  client_.prefer(lastHeard_);
  if (!tryClient([&](Client& client) { metadata = client.metadata(&names); })) return false;
  leadersDue_ = Clock::now() + kLeadersEvery;
  for (auto& [at, cursor] : cursors_) cursor->leader = -1;
  for (const auto& topic : metadata.topics) {
    std::string name = topic.name.value_or("");
    if (topic.errorCode != Error::none) {
      trouble_ = {exitCodeOf(topic.errorCode),
                  fmt::format("topic '{}': {}", name, describeError(topic.errorCode, std::nullopt))};
      continue;
    }
    if (Uuid before = std::exchange(topicIds_[name], topic.topicId); !before.isZero() && before != topic.topicId)
      fail(exitFailed, "topic '{}' was deleted and recreated while it was being read", recreated_.emplace(name));
    while (addsPartitions_ && partitionCounts_[name] < std::ssize(topic.partitions))
      add({name, partitionCounts_[name]}, {});
    for (const auto& partition : topic.partitions) {
      auto found = cursors_.find({name, partition.partitionIndex});
      if (found == cursors_.end()) continue;
      found->second->leader = partition.leaderId;
      if (std::ranges::count(partition.isrNodes, found->second->nearReplica) == 0) found->second->nearReplica = -1;
      // A frozen leader would hold its fetch for the whole timeout.
      if (partition.leaderEpoch > found->second->leaderEpoch) found->second->askedOn = nullptr;
      found->second->leaderEpoch = partition.leaderEpoch;
    }
  }
  return true;
}

bool Fetcher::tryClient(const std::function<void(Client&)>& call) {
  const Clock::time_point began = Clock::now();
  try {
    call(client_);
    return true;
  } catch (const CommandError& error) {
    if (isFinal(error)) throw;
    trouble_ = {exitFailed, error.message};
    waited_ = Clock::now() - began;
    client_.disconnect();
    lastHeard_.clear();
    return false;
  }
}

void Fetcher::bearTrouble(milliseconds wait) {
  if (wasBusy_) lasting_.noteProgress();
  const auto isAskedAgain = [](auto& entry) { return entry.second->askedAt && entry.second->trouble; };
  if (trouble_)
    lasting_.note(trouble_->message, waited_);
  else if (awaitsLeader())
    lasting_.note(late_->problem());
  else
    return isConnecting_ || std::ranges::any_of(lines_, isAskedAgain) ? void() : lasting_.clear();
  if (trouble_ && trouble_->exitCode != exitFailed && lasting_.age() >= kQuietTrouble) throw *trouble_;
  if (isReceiving()) lasting_.noteProgress();  // from another broker
  lasting_.report((hasTimeout_ && awaitsLeader()) ||
                  std::ranges::all_of(cursors_, [](auto& entry) { return entry.second->end != INT64_MAX; }));
  if (!wasBusy_) std::this_thread::sleep_for(wait);
}

}  // namespace mq::cli
