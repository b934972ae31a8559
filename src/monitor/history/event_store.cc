#include "monitor/history/event_store.h"

#include <algorithm>

#include "monitor/history/changes.h"

namespace mq::monitor {
namespace {

constexpr size_t kKindsMax = 56;               // more than mq has; bounds what a foreign file can bring
constexpr size_t kOffsetKindBytesMax = 6_MiB;  // a mistaken reset, a second one, and their restore
constexpr size_t kPartitionsShownMax = 100;
constexpr size_t kBriefChangesMax = 20, kBriefValuesMax = 20;  // with EventQuery::affected
constexpr uint64_t kFileSlackBytes = 1_MiB;
constexpr Duration kSavePause = 250ms;
constexpr Duration kSaveRetryPause = 10s;
constexpr Duration kLastSaveTimeout = 2s;

using PackedEvents = std::vector<const PackedEvent*>;

const std::vector<int32_t>* partitionsOfTopic(const Event& event, const std::string& topic) {
  const auto found = std::ranges::lower_bound(event.topics, topic, {}, &TopicPartitions::value_type::first);
  return found != event.topics.end() && found->first == topic ? &found->second : nullptr;
}

bool matchesChange(const Change& change, const EventQuery& query) {
  if (query.topic && change.topic != *query.topic) return false;
  return !query.affected || query.affected->empty() || affectsAny(change, *query.affected);
}

bool hasSubject(const Event& event, const std::string& subject) {
  return event.subject == subject || std::ranges::count(event.changes, subject, &Change::subject) > 0;
}

bool matchesQuery(const Event& event, const EventQuery& query) {
  if (event.time < query.since || event.time > query.until) return false;
  if (event.place() >= (event.entry ? query.changesBefore : query.othersBefore)) return false;
  if (query.subject && !hasSubject(event, *query.subject)) return false;
  if (query.affected &&
      std::ranges::none_of(event.changes, [&](const Change& change) { return matchesChange(change, query); }))
    return false;
  if (!query.topic) return true;
  const std::vector<int32_t>* partitions = partitionsOfTopic(event, *query.topic);
  if (partitions == nullptr) return false;
  return !query.partition || partitions->empty() || std::ranges::binary_search(*partitions, *query.partition);
}

void keepNewest(PackedEvents& found, size_t limit) {
  const auto end = found.begin() + static_cast<ptrdiff_t>(std::min(limit, found.size()));
  std::ranges::partial_sort(found, end, std::greater(), [](const PackedEvent* each) { return each->event.place(); });
  found.erase(end, found.end());
}

TopicPartitions firstPartitions(const TopicPartitions& topics) {
  TopicPartitions first;
  size_t left = kPartitionsShownMax;
  for (const auto& [topic, partitions] : topics) {
    if (left == 0) break;
    const size_t count = std::min(left, partitions.size());
    first.emplace_back(topic, std::vector(partitions.begin(), partitions.begin() + static_cast<ptrdiff_t>(count)));
    left -= std::max<size_t>(count, 1);
  }
  return first;
}

void shorten(Event& event) {
  if (event.changes.size() > kBriefChangesMax) {
    event.omittedChanges += event.changes.size() - kBriefChangesMax;
    event.changes.resize(kBriefChangesMax);
  }
  for (Change& change : event.changes) change.values.resize(std::min(change.values.size(), kBriefValuesMax));
}

// A principal that changes one subject again and again must not push out what happened to the others. So it loses its
// own oldest event once it holds more than half of the kind.
size_t nextToExpire(const std::deque<PackedEventRef>& events, size_t bytes) {
  const Event& newest = events.back()->event;
  if (newest.changes.empty()) return 0;
  size_t first = 0, count = 0, ownBytes = 0;
  for (size_t i = events.size(); i-- > 0;) {
    const Event& event = events[i]->event;
    if (event.changes.empty() || event.changes.front().subject != newest.changes.front().subject) continue;
    first = i;
    ++count;
    ownBytes += events[i]->bytes;
  }
  return count > 1 && (2 * count > events.size() || 2 * ownBytes > bytes) ? first : 0;
}

Event storedEventOf(const planner::Event& change, NodeId recorder) {
  return {.time = change.time,
          .kind = change.kind,
          .subject = change.broker == kNoNode ? "" : fmt::format("broker:{}", change.broker),
          .summary = change.text,
          .topics = {change.topics.begin(), change.topics.end()},
          .recorder = recorder,
          .principal = change.author.principal,
          .address = change.author.address,
          .changes = change.changes};
}

std::vector<Event> newestOf(PackedEvents found, const EventQuery& query) {
  keepNewest(found, query.limit);
  std::vector<Event> events;
  for (const PackedEvent* packed : found) {
    TopicPartitions topics = query.topic
                                 ? TopicPartitions{{*query.topic, *partitionsOfTopic(packed->event, *query.topic)}}
                                 : firstPartitions(packed->event.topics);
    if (query.topic && query.partition && !topics[0].second.empty()) topics[0].second = {*query.partition};
    events.push_back(packed->unpacked(std::move(topics), [&](const Change& one) { return matchesChange(one, query); }));
    if (query.affected) shorten(events.back());
  }
  return events;
}

}  // namespace

EventStore::EventStore(Shard& shard, NodeId node, const std::string& directory, std::function<bool()> mayWrite)
    : shard_(shard),
      node_(node),
      path_(directory + "/events.jsonl"),
      mayWrite_(std::move(mayWrite)),
      tasks_(shard.log(), "events-not-saved") {}

void EventStore::keep(Kinds& kinds, PackedEventRef event) {
  if (kinds.size() >= kKindsMax && !kinds.contains(event->event.kind)) {
    kinds.erase(
        std::ranges::min_element(kinds, {}, [](const auto& row) { return row.second.events.back()->event.time; }));
  }
  Kind& kind = kinds[event->event.kind];
  kind.bytes += event->bytes;
  kind.events.push_back(std::move(event));
  const size_t bytesMax = hasFormerOffsets(kind.events.back()->event.kind) ? kOffsetKindBytesMax : kKindBytesMax;
  while (kind.events.size() > kKindEventsMax || (kind.bytes > bytesMax && kind.events.size() > 1)) {
    const auto expired = kind.events.begin() + static_cast<ptrdiff_t>(nextToExpire(kind.events, kind.bytes));
    kind.bytes -= (*expired)->bytes;
    kind.events.erase(expired);
  }
}

Co<void> EventStore::load() {
  auto read = [&files = shard_.files(), path = path_] {
    Kinds kinds;
    const EventFileState state = readEventFile(
        files, path, [&](Event event) { keep(kinds, std::make_shared<const PackedEvent>(std::move(event))); });
    return std::pair(std::move(kinds), state);
  };
  EventFileState state{.isIntact = false};
  try {
    std::tie(kinds_, state) = co_await shard_.run(Pool::read, std::move(read));
    if (!state.isIntact)
      shard_.log().info("events-skipped", "{} has lines that are not events; they are left out", path_);
  } catch (...) {
    shard_.log().warning("events-not-loaded", "earlier events are lost: {}", describe(caughtException()));
  }
  mustReplace_ = !state.isIntact;
  fileBytes_ = state.bytes;
  for (const auto& [name, kind] : kinds_) {
    neededFileBytes_ += kind.bytes;
    for (const PackedEventRef& each : kind.events)
      if (!each->event.entry) nextNumber_ = std::max(nextNumber_, each->event.number + 1);
  }
}

Co<void> EventStore::close() {
  isClosed_ = true;
  if (hurry_) hurry_->fulfill();
  co_await tasks_.onEmpty().exclusiveJoin(shard_.after(kLastSaveTimeout));
}

void EventStore::record(std::string kind, std::string subject, std::string summary, Json details) {
  insert({.time = shard_.wallNow(),
          .kind = std::move(kind),
          .subject = std::move(subject),
          .summary = std::move(summary),
          .details = std::move(details),
          .recorder = node_,
          .number = nextNumber_++});
}

Event EventStore::record(const planner::Event& change) {
  Event event = storedEventOf(change, node_);
  event.number = nextNumber_++;
  const PackedEventRef packed = insert(std::move(event));
  return packed->unpacked(packed->event.topics);
}

void EventStore::add(const planner::Event& change) {
  lastChange_ = {.order = change.offset, .number = lastChange_.order == change.offset ? lastChange_.number + 1 : 0};
  // After a restart, the node may apply entries again that it had applied before.
  if (const auto kind = kinds_.find(change.kind); kind != kinds_.end()) {
    const auto isSame = [&](const PackedEventRef& known) {
      return known->event.place() == lastChange_ && known->event.summary == change.text;
    };
    const auto& events = kind->second.events;
    if (events.back()->event.place() >= lastChange_ && std::ranges::any_of(events, isSame)) return;
  }
  Event event = storedEventOf(change, node_);
  event.entry = change.offset;
  event.number = lastChange_.number;
  if (change.count > 0) event.details["count"] = change.count;
  if (change.broker != kNoNode) event.details["broker"] = change.broker.value();
  if (change.previous != kNoNode) event.details["previous_leader"] = change.previous.value();
  if (!change.reason.empty()) event.details["reason"] = change.reason;
  insert(std::move(event));
}

PackedEventRef EventStore::insert(Event event) {
  auto packed = std::make_shared<const PackedEvent>(std::move(event));
  keep(kinds_, packed);
  if (isClosed_) return packed;
  isChanged_ = true;
  unsavedBytes_ += packed->bytes;
  unsaved_.push_back(packed);
  if (mustReplace_ || unsavedBytes_ > kFileSlackBytes) {
    mustReplace_ = true;
    unsaved_.clear();
  }
  isUrgent_ = isUrgent_ || packed->event.isAdministrative();
  if (isUrgent_ && !isFailing_ && hurry_) hurry_->fulfill();
  if (!std::exchange(isSaving_, true)) tasks_.add(saveWhileNeeded());
  return packed;
}

Co<void> EventStore::saveWhileNeeded() {
  while (isChanged_ && mayWrite_()) {
    if (!isClosed_ && (!isUrgent_ || isFailing_)) {
      auto hurried = kj::newPromiseAndFulfiller<void>();
      hurry_ = kj::mv(hurried.fulfiller);
      co_await hurried.promise.exclusiveJoin(shard_.after(isFailing_ ? kSaveRetryPause : kSavePause));
    }
    if (mayWrite_()) co_await save();
    if (isClosed_ && isFailing_) break;
  }
  isSaving_ = false;
}

Co<void> EventStore::save() {
  const bool replaces = std::exchange(mustReplace_, false) || fileBytes_ > 2 * neededFileBytes_ + kFileSlackBytes;
  std::vector<PackedEventRef> events = std::exchange(unsaved_, {});
  unsavedBytes_ = 0;
  isChanged_ = isUrgent_ = false;
  if (replaces) {
    events.clear();
    for (const auto& [name, kind] : kinds_) events.insert(events.end(), kind.events.begin(), kind.events.end());
  }
  auto write = [&files = shard_.files(), path = path_, events = std::move(events), replaces] {
    return replaces ? replaceEventFile(files, path, events) : appendToEventFile(files, path, events);
  };
  try {
    fileBytes_ = co_await shard_.run(Pool::read, std::move(write));
    if (replaces) neededFileBytes_ = fileBytes_;
    isFailing_ = false;
  } catch (...) {
    mustReplace_ = isChanged_ = true;
    if (!std::exchange(isFailing_, true))
      shard_.log().warning("events-not-saved", "recent events are only in memory: {}", describe(caughtException()));
  }
}

std::pair<std::vector<Event>, std::vector<Event>> EventStore::findApart(const EventQuery& query) const {
  PackedEvents changes;
  PackedEvents others;
  for (const auto& [name, kind] : kinds_) {
    if (!query.kinds.empty() && std::ranges::count(query.kinds, name) == 0) continue;
    for (const PackedEventRef& each : kind.events)
      if (matchesQuery(each->event, query)) (each->event.entry ? changes : others).push_back(each.get());
  }
  return {newestOf(std::move(changes), query), newestOf(std::move(others), query)};
}

std::vector<Event> EventStore::find(const EventQuery& query) const {
  auto [changes, others] = findApart(query);
  return mergeByTime(std::move(changes), std::move(others), query.limit);
}

std::vector<Event> mergeByTime(std::vector<Event> changes, std::vector<Event> others, size_t limit) {
  std::vector<Event> merged;
  auto change = changes.begin();
  auto other = others.begin();
  while (merged.size() < limit && (change != changes.end() || other != others.end())) {
    const bool takesChange = other == others.end() || (change != changes.end() && change->time > other->time);
    merged.push_back(std::move(takesChange ? *change++ : *other++));
  }
  return merged;
}

}  // namespace mq::monitor
