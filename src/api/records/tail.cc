#include "api/records/tail.h"

#include <algorithm>
#include <map>
#include <set>

#include "api/records/filter_arguments.h"
#include "api/records/page.h"

namespace mq::api {
namespace {

constexpr size_t kTailPageRecords = 500;
constexpr Duration kTailGatherPause = 20ms;  // on a busy topic, one scan then gets many records
constexpr Duration kTailRetryPause = 250ms;
constexpr Duration kTailThrottlePauseMax = 2s;  // the quota may change
// A cursor grows with the partitions. With more than these, only the event after each page has one.
constexpr size_t kCursorPerRecordLanesMax = 64;

bool endsTail(Error error) {
  return error == Error::topicAuthorizationFailed || error == Error::corruptMessage ||
         error == Error::invalidRegularExpression || error == Error::messageTooLarge ||
         error == Error::unsupportedVersion || error == Error::unknownServerError;
}

class Tail {
 public:
  Tail(TopicReader& reader, EventSink& events)
      : reader_(reader), events_(events), context_(reader.call().context), watches_(context_.shard().log(), "tail") {}

  Co<void> send(std::vector<FoundRecord> records);
  Co<Failure> follow();

 private:
  Co<void> sendPage();
  kj::Promise<void> whenAnyLeaderAnswers(const metadata::Topic& topic);
  Co<void> watch(NodeId leader, std::vector<size_t> lanes);

  TopicReader& reader_;
  EventSink& events_;
  admin::Context& context_;
  // Each leader has at most one waiting call. It stays while the records of other leaders are sent.
  std::set<NodeId> watched_;
  kj::Own<kj::PromiseFulfiller<void>> answered_;
  Tasks watches_;
};

// The reader's positions are after the records.
Co<void> Tail::send(std::vector<FoundRecord> records) {
  std::vector<int64_t> positions = reader_.positions();
  const std::string after = reader_.cursorAt(positions);
  for (const FoundRecord& record : records) positions[record.lane] = std::min(positions[record.lane], record.offset);
  for (FoundRecord& record : records) {
    positions[record.lane] = record.offset + 1;
    std::string id = positions.size() <= kCursorPerRecordLanesMax ? reader_.cursorAt(positions) : "";
    co_await events_.send("record", std::move(record.json), std::move(id));
  }
  reader_.call().memory.resize(0);
  Json position;
  position["cursor"] = after;
  position["undecoded_records"] = reader_.undecodedRecords();
  position["deleted_offsets"] = reader_.deletedOffsets();
  position["errors"] = reader_.errors();
  addFilterWarnings(reader_.call(), position);
  co_await events_.send("position", std::move(position), after);
}

Co<Failure> Tail::follow() {
  while (true) {
    const metadata::TopicRef topic = context_.image().topic(reader_.topic()->id);
    if (topic == nullptr) co_return topicWasDeleted(*reader_.topic());
    const security::Access access = security::onTopic(admin::Operation::read, topic->name);
    if (auto allowed = context_.authorize(reader_.call().principal, access); !allowed) co_return allowed.failure();
    reader_.addNewPartitions(*topic);
    for (const Lane& lane : reader_.lanes())
      if (lane.failure && endsTail(lane.failure->error)) co_return *lane.failure;
    if (std::ranges::any_of(reader_.lanes(), &Lane::unread))
      co_await sendPage();
    else
      co_await whenAnyLeaderAnswers(*topic);
  }
}

Co<void> Tail::sendPage() {
  const std::vector<int64_t> before = reader_.positions();
  std::vector<FoundRecord> records = co_await readPage(reader_, Direction::forward, kTailPageRecords);
  const bool isEmpty = records.empty(), isFull = records.size() == kTailPageRecords;
  if (!isEmpty) co_await send(std::move(records));
  if (isEmpty && before == reader_.positions())
    co_await context_.shard().after(std::clamp(reader_.throttle(), kTailRetryPause, kTailThrottlePauseMax));
  else if (!isFull)
    co_await context_.shard().after(kTailGatherPause);
}

kj::Promise<void> Tail::whenAnyLeaderAnswers(const metadata::Topic& topic) {
  auto answer = kj::newPromiseAndFulfiller<void>();
  answered_ = kj::mv(answer.fulfiller);
  std::map<NodeId, std::vector<size_t>> byLeader;
  for (size_t lane = 0; lane < reader_.lanes().size(); ++lane)
    byLeader[topic.partition(reader_.lanes()[lane].partition)->leader].push_back(lane);
  for (auto& [leader, lanes] : byLeader)
    if (watched_.insert(leader).second) watches_.add(watch(leader, std::move(lanes)));
  return kj::mv(answer.promise);
}

Co<void> Tail::watch(NodeId leader, std::vector<size_t> lanes) {
  const Instant askAgainAt = context_.shard().now() + kTailRetryPause;  // a broker that is down fails at once
  co_await reader_.awaitRecords(lanes);
  if (std::ranges::none_of(lanes, [&](size_t lane) { return reader_.lanes()[lane].unread() > 0; }))
    co_await context_.shard().after(askAgainAt - context_.shard().now());
  watched_.erase(leader);
  answered_->fulfill();
}

}  // namespace

Co<Failure> tailRecords(TopicReader& reader, EventSink& events, std::vector<FoundRecord> first) {
  reader.patience = 0s;  // a partition without a leader must not hold up the others
  Tail tail(reader, events);
  co_await events.open();
  co_await tail.send(std::move(first));
  co_return co_await tail.follow();
}

}  // namespace mq::api
