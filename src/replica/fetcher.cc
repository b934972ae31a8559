#include "replica/fetcher.h"

#include <algorithm>

namespace mq::replica {
namespace {

constexpr uint32_t kRetryBytesMax = 1_MiB;  // a disk without room would discard more every second
constexpr Duration kFirstPause = 20ms;      // acknowledgements wait for us
constexpr size_t kSmallResponseBytesMax = 64_KiB;
constexpr uint64_t kThrottledResponseBytesMin = 1_MiB;
constexpr Duration kAppendsAwaitedFor = 5ms;
constexpr Duration kSyncAwaitedFor = 3ms;
constexpr Duration kIdleWaitMax = 8s;  // the next fetch must come before the connection needs a ping
constexpr Duration kConnectWithin = 10s;

}  // namespace

// One partition of a response.
struct Fetcher::Copy final : storage::AppendEntry {
  void appended(std::shared_ptr<AppendEntry> self, Result<storage::Appended> outcome) override;
  void finish();

  Copies* all = nullptr;
  TopicIdPartition id;
  std::weak_ptr<Partition> partition;
  uint64_t number = 0;  // of its follow()
  Offset committed;
  Result<storage::Appended> result;
};

// The logs share it until they have written its bytes.
struct Fetcher::Copies {
  Shard* shard = nullptr;
  std::weak_ptr<Fetcher*> fetcher;
  Instant came;
  std::shared_ptr<void> buffer;
  std::vector<Copy> each;
  size_t unwritten = 0;
  Signal written;
};

void Fetcher::Copy::appended(std::shared_ptr<AppendEntry> self, Result<storage::Appended> outcome) {
  result = std::move(outcome);
  all->shard->post(all->shard->index(), [this, self = std::move(self)] { finish(); });
}

void Fetcher::Copy::finish() {
  FollowerRole::Next next = FollowerRole::Next::stay;
  try {
    if (const auto replica = partition.lock()) next = replica->asFollower().copied(request.leaderEpoch, result);
  } catch (...) {
    all->shard->log().warning("replication-failed", "{}", describe(caughtException()));
    next = FollowerRole::Next::later;
  }
  if (--all->unwritten == 0) all->written.notify();
  try {
    if (const auto fetcher = all->fetcher.lock()) (*fetcher)->goOn(*this, next);
  } catch (...) {
    all->shard->spawn(caughtException());
  }
}

Fetcher::Fetcher(Shard& shard, LeaderSessions& sessions, NodeId leader, Options options, Find find)
    : shard_(shard),
      sessions_(sessions),
      leader_(leader),
      options_(options),
      find_(std::move(find)),
      catchUp_(shard, options.diskShare, [this](const TopicIdPartition& id) { nameWhenPaid(id); }),
      tasks_(shard.log(), "fetcher-failed") {
  tasks_.add(serve());
}

Fetcher::~Fetcher() { tasks_.cancelAll(); }

bool Fetcher::hasSession() const {
  return std::ranges::any_of(lines_, [](const auto& line) { return line->session.get() != nullptr; });
}

// --- what is followed

Fetcher::Line* Fetcher::lineOf(const TopicIdPartition& id) {
  if (lines_.empty()) return nullptr;
  return lines_[leaderMap_.shardOf(id)].get();
}

void Fetcher::follow(const TopicIdPartition& id) {
  followed_[id] = ++lastFollow_;
  Line* line = lineOf(id);
  if (line == nullptr) return;
  line->places.insert(id);
  line->dropped.erase(id);
  name(*line, id);
}

void Fetcher::drop(const TopicIdPartition& id) {
  followed_.erase(id);
  catchUp_.forget(id);
  Line* line = lineOf(id);
  if (line == nullptr || line->places.erase(id) == 0) return;
  line->toName.erase(id);
  line->throttled.erase(id);
  line->behind.erase(id);
  line->durable.erase(id);
  line->dropped.insert(id);
  if (line->isAsking) reportLater(*line);
}

void Fetcher::durable(const TopicIdPartition& id) {
  Line* line = lineOf(id);
  if (line == nullptr || !line->places.contains(id)) return;
  catchUp_.durable(id);
  line->durable.insert(id);
  line->changed.notify();
  if (line->isAsking) reportLater(*line);  // else the next request is about to go, and may say it
}

void Fetcher::name(Line& line, const TopicIdPartition& id) {
  line.toName.insert(id);
  line.changed.notify();
  if (line.isAsking) reportLater(line);
}

void Fetcher::nameLater(const TopicIdPartition& id) {
  tasks_.add(shard_.after(options_.backoff).then([this, id, number = followed_[id]] {
    auto found = followed_.find(id);
    if (found == followed_.end() || found->second != number) return;
    Line* line = lineOf(id);
    if (line == nullptr) return;
    line->isRetrying = true;
    if (throttleOf(id) != nullptr) return nameWhenPaid(id);  // or refused records would run up a debt without end
    name(*line, id);
  }));
}

void Fetcher::nameWhenPaid(const TopicIdPartition& id) {
  Line* line = lineOf(id);
  Partition* partition = find_(id);
  if (line == nullptr || partition == nullptr || !line->places.contains(id)) return;
  // Its records would wait in the memory that the responses for other disks need.
  if (!partition->mayBeAwaited(partition->self()) && partition->waitsForDisk()) {
    return tasks_.add(shard_.after(kFirstPause).then([this, id, number = followed_[id]] {
      if (followed_.contains(id) && followed_[id] == number) nameWhenPaid(id);
    }));
  }
  const Throttle* throttle = throttleOf(id);
  if (throttle == nullptr || throttle->delay(shard_.now()) == 0s) return name(*line, id);
  throttled_.push_back(id);
  if (throttled_.size() == 1) tasks_.add(releaseThrottled());
}

// At the balancer's rate, a replica of a busier partition would never catch up.
Throttle* Fetcher::throttleOf(const TopicIdPartition& id) const {
  const Partition* partition = find_(id);
  if (partition == nullptr) return nullptr;
  if (partition->isBalancingTo(partition->self()))
    return catchUp_.losesGround(id) ? nullptr : &options_.balanceThrottle;
  return partition->isThrottled(partition->self()) ? &options_.throttle : nullptr;
}

Co<void> Fetcher::releaseThrottled() {
  while (!throttled_.empty()) {
    Duration delay = Duration::max();
    for (const TopicIdPartition& id : throttled_) {
      const Throttle* throttle = throttleOf(id);
      delay = std::min<Duration>(delay, throttle != nullptr ? throttle->delay(shard_.now()) : 0s);
    }
    co_await shard_.after(std::max<Duration>(delay, 1ms));
    std::set<const Throttle*> used;  // each lets one partition go
    std::erase_if(throttled_, [&](const TopicIdPartition& id) {
      Line* line = lineOf(id);
      if (line == nullptr || find_(id) == nullptr || !line->places.contains(id)) return true;
      const Throttle* throttle = throttleOf(id);
      if (throttle != nullptr && (!used.insert(throttle).second || throttle->delay(shard_.now()) > 0s)) return false;
      name(*line, id);
      return true;
    });
  }
}

// --- reports: those of one sync round go together

void Fetcher::reportLater(Line& line) {
  if (std::exchange(line.reports, true)) return;
  tasks_.add(kj::evalLater([this, shard = line.shard] { sendReports(shard); }));
}

void Fetcher::sendReports(uint32_t shard) {
  if (shard >= lines_.size()) return;  // torn down meanwhile
  Line& line = *lines_[shard];
  line.reports = false;
  std::vector<DurableReport> reports;
  for (const TopicIdPartition& id : std::exchange(line.durable, {})) {
    if (line.toName.contains(id)) continue;  // its place will say so
    Partition* partition = find_(id);
    auto place = partition == nullptr ? std::nullopt : partition->asFollower().followPlace();
    if (!place) continue;
    reports.push_back({id, place->leaderEpoch, place->durable, place->logStart, place->compacted, place->hiddenVersion,
                       partition->hidden().takeWantedEviction()});
  }
  if (line.session.get() == nullptr) return;
  const std::set<TopicIdPartition>& changed = line.toName.empty() ? line.dropped : line.toName;
  if (line.isAsking && !changed.empty()) reports.push_back({.id = *changed.begin()});
  if (!reports.empty()) line.session->report(std::move(reports));
}

// --- the lines

Co<void> Fetcher::serve() {
  for (Duration pause = kFirstPause;; pause *= 2) {
    const Instant began = shard_.now();
    try {
      uint32_t shards = co_await shard_.within(kConnectWithin, sessions_.shardsOf(leader_));
      leaderMap_.shards = std::max(shards, 1u);
      for (uint32_t i = 0; i < leaderMap_.shards; ++i) {
        lines_.push_back(std::make_unique<Line>());
        lines_.back()->shard = i;
      }
      for (auto& [id, number] : followed_) {
        number = ++lastFollow_;  // the new lines name it, and no append of the old ones
        lineOf(id)->places.insert(id);
      }
      kj::Promise<void> any = kj::NEVER_DONE;
      for (auto& line : lines_) any = any.exclusiveJoin(serveLine(*line));
      co_await any;
    } catch (...) {
      shard_.log().debug("leader-lost", "node {}: {}", leader_, describe(caughtException()));
    }
    lines_.clear();
    pause = std::min(shard_.now() - began > options_.backoff ? kFirstPause : pause, options_.backoff);
    co_await shard_.after(pause);
  }
}

Co<void> Fetcher::serveLine(Line& line) {
  for (;;) {
    if (line.places.empty()) {
      line.session = nullptr;
      line.dropped.clear();
      co_await line.changed.next();
      continue;
    }
    if (line.session.get() == nullptr) {
      line.session = co_await shard_.within(kConnectWithin, sessions_.open(leader_, line.shard));
      line.toName = line.places;
    }
    auto asked = line.session->follow(requestOf(line));
    line.isAsking = true;
    if (!line.durable.empty()) reportLater(line);
    FollowResponse response = co_await asked;  // the session ends when the leader is silent
    line.isAsking = false;
    size_t bytes = 0;
    for (const Followed& news : response.partitions) bytes += news.bytes.size();
    // The other partitions do not wait for a slow disk. A partition is named again when its append has ended.
    if (const std::shared_ptr<Copies> copies = take(line, std::move(response)); copies->unwritten > 0)
      co_await copies->written.next().exclusiveJoin(shard_.after(kAppendsAwaitedFor));
    if (bytes > 0 && bytes <= kSmallResponseBytesMax && awaitsSync(line)) {
      // The leader has little to send, so the next request waits for the sync and saves a separate report.
      co_await line.changed.next().exclusiveJoin(shard_.after(kSyncAwaitedFor));
      co_await kj::evalLater([] {});  // the other partitions of the same sync
    }
  }
}

bool Fetcher::awaitsSync(const Line& line) const {
  return !line.toName.empty() && std::ranges::all_of(line.toName, [this](const TopicIdPartition& id) {
    const Partition* partition = find_(id);
    const auto place = partition == nullptr ? std::nullopt : partition->asFollower().followPlace();
    return place && place->durable < place->from;
  });
}

FollowRequest Fetcher::requestOf(Line& line) {
  FollowRequest request{.places = {}, .dropped = {}, .bytesMax = options_.bytesMax, .atMost = options_.waitMax};
  const auto catchesUp = [this](const TopicIdPartition& id) {
    const Partition* partition = find_(id);
    return partition != nullptr && !partition->mayBeAwaited(partition->self()) && !catchUp_.losesGround(id);
  };
  if (std::exchange(line.isRetrying, false)) request.bytesMax = std::min(request.bytesMax, kRetryBytesMax);
  for (const TopicIdPartition& id : std::exchange(line.toName, {})) {
    if (appending_.contains(id)) continue;
    line.durable.erase(id);
    Partition* partition = find_(id);
    if (partition == nullptr) continue;
    if (partition->isThrottled(partition->self()) || partition->isBalancingTo(partition->self()))
      line.throttled.insert(id);
    if (catchesUp(id)) line.behind.insert(id);
    if (auto place = partition->asFollower().followPlace()) request.places.push_back(*place);
  }
  while (!line.throttled.empty()) {
    if (const Throttle* throttle = throttleOf(*line.throttled.begin())) {
      const uint64_t burst = std::max(throttle->burst(), kThrottledResponseBytesMin);
      request.bytesMax = static_cast<uint32_t>(std::min<uint64_t>(request.bytesMax, burst));
      break;
    }
    line.throttled.erase(line.throttled.begin());
  }
  while (!line.behind.empty() && !catchesUp(*line.behind.begin())) line.behind.erase(line.behind.begin());
  request.catchesUp = !line.behind.empty();
  if (request.catchesUp) request.bytesMax = std::min(request.bytesMax, catchUp_.pieceBytesMax());
  for (const TopicIdPartition& id : std::exchange(line.dropped, {})) request.dropped.push_back(id);
  if (request.places.empty()) request.idleAtMost = std::min(kIdleWaitMax, options_.lagMax);
  return request;
}

std::shared_ptr<Fetcher::Copies> Fetcher::take(Line& line, FollowResponse response) {
  auto copies = std::make_shared<Copies>();
  copies->shard = &shard_;
  copies->fetcher = self_;
  copies->came = shard_.now();
  copies->buffer = std::move(response.buffer);
  copies->each.reserve(response.partitions.size());
  bool isAwaited = false;
  for (Followed& news : response.partitions) {
    const TopicIdPartition id = news.id;
    // Named anew meanwhile: this is the answer to an earlier place.
    if (!line.places.contains(id) || line.toName.contains(id)) continue;
    Partition* partition = find_(id);
    if (partition == nullptr) continue;
    if (partition->isThrottled(partition->self())) options_.throttle.spend(news.bytes.size(), shard_.now());
    if (partition->isBalancingTo(partition->self()) && !catchUp_.losesGround(id))
      options_.balanceThrottle.spend(news.bytes.size(), shard_.now());
    if (!news.bytes.empty()) {
      isAwaited |= partition->logEnd() >= news.highWatermark;
      line.throttled.erase(id);
      line.behind.erase(id);
    }
    Copy& copy = copies->each.emplace_back();
    copy.all = copies.get();
    copy.id = id;
    copy.partition = partition->weak_from_this();
    copy.number = followed_[id];
    copy.committed = news.highWatermark;
    if (const auto next = partition->asFollower().replicate(news, {copies, &copy})) {
      goOn(copy, *next);
    } else {
      appending_.insert(id);
      ++copies->unwritten;
    }
  }
  if (isAwaited) options_.diskShare.noteProducer(copies->came);
  return copies;
}

void Fetcher::goOn(const Copy& copy, FollowerRole::Next next) {
  const TopicIdPartition& id = copy.id;
  const bool wasAppending = !copy.request.bytes.empty() && appending_.erase(id) > 0;
  const auto found = followed_.find(id);
  if (found == followed_.end()) return;
  if (found->second != copy.number) return wasAppending ? follow(id) : void();
  if (next == FollowerRole::Next::stay) return;
  if (next == FollowerRole::Next::later) return nameLater(id);
  const Partition& replica = *find_(id);
  const auto place = replica.asFollower().followPlace();
  if (replica.mayBeAwaited(replica.self()))
    catchUp_.forget(id);
  else if (place && catchUp_.holds(*place, copy.committed, copy.all->came))
    return;
  nameWhenPaid(id);
}

}  // namespace mq::replica
