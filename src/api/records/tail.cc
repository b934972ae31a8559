#include "api/records/tail.h"

#include <algorithm>
#include <map>
#include <set>

#include "api/records/filter_arguments.h"
#include "api/records/page.h"
#include "api/service.h"

namespace mq::api {
namespace {

constexpr size_t kTailGroupRecords = 500;  // between two events `position`
// Each page decompresses a batch of each partition again. So pages grow while a fast client catches up.
constexpr size_t kTailPageRecordsMax = 8000;
constexpr Duration kTailQuickPage = 1s;
constexpr Duration kTailGatherPause = 20ms;  // on a busy topic, one scan then gets many records
constexpr Duration kTailRetryPause = 250ms;
constexpr Duration kTailThrottlePauseMax = 2s;  // the quota may change
// A cursor grows with the partitions. With more than these, only the events `position` have one.
constexpr size_t kCursorPerRecordInputsMax = 64;

bool endsTail(Error error) {
  return error == Error::topicAuthorizationFailed || error == Error::corruptMessage ||
         error == Error::invalidRegularExpression || error == Error::messageTooLarge ||
         error == Error::unsupportedVersion || error == Error::unknownServerError;
}

// A client that stops reading holds its page. So large pages may take only a small part of its user's memory.
bool hasRoomForLargePage(Call& call) {
  Budget::Share spare(call.service.budgets().responseBytes, call.principal);
  spare.resize(3 * kPageBytesMax);
  return spare.hasRoom();
}

// What a tail lacks. Its client learns of a change also while no record comes.
struct TailGaps {
  std::vector<int32_t> failedPartitions = {};
  int64_t deletedOffsets = 0;
  bool operator==(const TailGaps&) const = default;
};

TailGaps gapsOf(TopicReader& reader) {
  TailGaps gaps{.deletedOffsets = reader.deletedOffsets()};
  for (const InputPartition& input : reader.inputs())
    if (input.failure) gaps.failedPartitions.push_back(input.partition);
  return gaps;
}

class Tail {
 public:
  Tail(TopicReader& reader, EventSink& events)
      : reader_(reader), events_(events), context_(reader.call().context), watches_(context_.shard().log(), "tail") {}

  Co<void> send(std::vector<FoundRecord> records, Json position);
  Co<Failure> follow();

 private:
  Co<void> sendPosition(std::string cursor, Json position);
  Co<void> sendPage();
  kj::Promise<void> whenAnyLeaderAnswers(const metadata::Topic& topic);
  Co<void> watch(NodeId leader, std::vector<size_t> inputs);

  TopicReader& reader_;
  EventSink& events_;
  admin::Context& context_;
  TailGaps sentGaps_;
  size_t pageRecords_ = kTailGroupRecords;
  // Each leader has at most one waiting call. It stays while the records of other leaders are sent.
  std::set<NodeId> watched_;
  kj::Own<kj::PromiseFulfiller<void>> answered_;
  Tasks watches_;
};

// The reader's positions are after the records. `position` has further fields for the event of that name.
Co<void> Tail::send(std::vector<FoundRecord> records, Json position) {
  std::vector<int64_t> positions = reader_.positions();
  const std::string after = reader_.cursorAt(positions);
  for (const FoundRecord& record : records) positions[record.input] = std::min(positions[record.input], record.offset);
  for (size_t index = 0; index < records.size(); ++index) {
    if (index > 0 && index % kTailGroupRecords == 0 && position.empty())
      co_await sendPosition(reader_.cursorAt(positions), Json::object());
    FoundRecord& record = records[index];
    positions[record.input] = record.offset + 1;
    const std::string id = positions.size() <= kCursorPerRecordInputsMax ? reader_.cursorAt(positions) : "";
    co_await events_.queue("record", std::move(record.text), id);
  }
  reader_.call().memory.resize(0);
  co_await sendPosition(after, std::move(position));
}

Co<void> Tail::sendPosition(std::string cursor, Json position) {
  position["cursor"] = cursor;
  position["undecoded_records"] = reader_.undecodedRecords();
  position["deleted_offsets"] = reader_.deletedOffsets();
  position["errors"] = reader_.errors();
  sentGaps_ = gapsOf(reader_);
  addFilterWarnings(reader_.call(), position);
  co_await events_.send("position", std::move(position), std::move(cursor));
}

Co<Failure> Tail::follow() {
  while (true) {
    const metadata::TopicRef topic = context_.image().topic(reader_.topic()->id);
    if (topic == nullptr) co_return topicWasDeleted(*reader_.topic());
    const security::Access access = security::onTopic(admin::Operation::read, topic->name);
    if (auto allowed = context_.authorize(reader_.call().principal, access); !allowed) co_return allowed.failure();
    reader_.addNewPartitions(*topic);
    for (const InputPartition& input : reader_.inputs())
      if (input.failure && endsTail(input.failure->error)) co_return *input.failure;
    if (std::ranges::any_of(reader_.inputs(), &InputPartition::unread))
      co_await sendPage();
    else if (gapsOf(reader_) != sentGaps_)
      co_await send({}, Json::object());
    else
      co_await whenAnyLeaderAnswers(*topic);
  }
}

Co<void> Tail::sendPage() {
  const std::vector<int64_t> before = reader_.positions();
  const Instant quickUntil = context_.shard().now() + kTailQuickPage;
  const size_t limit = hasRoomForLargePage(reader_.call()) ? pageRecords_ : kTailGroupRecords;
  std::vector<FoundRecord> records = co_await readPage(reader_, Direction::forward, limit);
  const bool isEmpty = records.empty(), hasBacklog = records.size() >= kTailGroupRecords;
  if (!isEmpty || gapsOf(reader_) != sentGaps_) co_await send(std::move(records), Json::object());
  const bool mayGrow = hasBacklog && context_.shard().now() < quickUntil;
  pageRecords_ = mayGrow ? std::min(4 * pageRecords_, kTailPageRecordsMax) : kTailGroupRecords;
  if (isEmpty && before == reader_.positions())
    co_await context_.shard().after(std::clamp(reader_.throttle(), kTailRetryPause, kTailThrottlePauseMax));
  else if (!hasBacklog)
    co_await context_.shard().after(kTailGatherPause);
}

kj::Promise<void> Tail::whenAnyLeaderAnswers(const metadata::Topic& topic) {
  auto answer = kj::newPromiseAndFulfiller<void>();
  answered_ = kj::mv(answer.fulfiller);
  std::map<NodeId, std::vector<size_t>> byLeader;
  for (size_t input = 0; input < reader_.inputs().size(); ++input)
    byLeader[topic.partition(reader_.inputs()[input].partition)->leader].push_back(input);
  for (auto& [leader, inputs] : byLeader)
    if (watched_.insert(leader).second) watches_.add(watch(leader, std::move(inputs)));
  return kj::mv(answer.promise);
}

Co<void> Tail::watch(NodeId leader, std::vector<size_t> inputs) {
  const Instant askAgainAt = context_.shard().now() + kTailRetryPause;  // a broker that is down fails at once
  co_await reader_.awaitRecords(inputs);
  if (std::ranges::none_of(inputs, [&](size_t input) { return reader_.inputs()[input].unread() > 0; }))
    co_await context_.shard().after(askAgainAt - context_.shard().now());
  watched_.erase(leader);
  answered_->fulfill();
}

}  // namespace

Co<Failure> tailRecords(TopicReader& reader, EventSink& events, std::vector<FoundRecord> first, Json opening) {
  reader.patience = 0s;  // a partition without a leader must not hold up the others
  reader.scanArguments["records_max"] = 2 * kTailPageRecordsMax;
  Tail tail(reader, events);
  co_await events.open();
  co_await tail.send(std::move(first), std::move(opening));
  co_return co_await tail.follow();
}

}  // namespace mq::api
