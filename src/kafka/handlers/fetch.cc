// Fetch: one look at every partition asked for, at its owner, each shard once; if that is less than min_bytes, a wait
// until the owners say that more can be read, and another look, for as long as FetchWait says. In a session
// the owners look only at what may have news (replica::Reader).
//
// Bytes are never read here: the answer is a head with file slices (connection.h sends them). The exceptions are
// batches that the client is not known to decode (compression.type=auto), which are read and decompressed.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/check.h"
#include "kafka/fetch_wait.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/plain_batches.h"
#include "kafka/refusals.h"
#include "security/quota/client_quotas.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"

namespace mq::kafka {

namespace {

constexpr int16_t kTopicIdsFrom = 13;
constexpr int16_t kFollowersFrom = 11;  // a client may be sent to a replica near it (KIP-392)
constexpr int16_t kCurrentLeaderFrom = 12;
constexpr int16_t kEndpointsFrom = 16;
constexpr int16_t kZstdFrom = 10;                // earlier clients cannot read it (KIP-110)
constexpr size_t kDecompressHereMax = 64 << 10;  // more goes off the loop
constexpr size_t kHeaderReadsHereMax = 64;
constexpr size_t kRackBytesMax = 255;  // it is kept with each partition of a session
constexpr uint64_t kLz4RatioMax = 255;

// One partition of the request, in the order of service.
struct Item {
  FetchWish wish;                        // without a session
  uint64_t number = 0;                   // with one
  FetchSession::Entry* entry = nullptr;  // with one
  TopicIdPartition id;
  uint32_t shard = 0;
  replica::Fetched found;
  std::shared_ptr<const PlainRange> plain;  // instead of the file's bytes
  // For min_bytes: the first `length` bytes at `position` grow by `growth` when they are decompressed.
  struct {
    uint64_t position = 0;
    uint32_t length = 0;
    uint64_t growth = 0;
  } measured;

  const FetchWish& asked() const { return entry ? entry->wish : wish; }
  size_t bytes() const { return plain ? plain->bytes : found.length; }
  uint64_t bytesMax() const { return static_cast<uint64_t>(std::max(asked().bytesMax, 0)); }
  void leaveOut() {  // the client will ask again
    found.length = 0;
    found.file.reset();
    found.aborted.clear();
    found.hasMore = true;
    plain = nullptr;
  }
};

// Finds and authorizes the topics of one pass over a list of partitions. Partitions of one topic mostly come together,
// so it remembers the last topic.
class TopicFinder {
 public:
  TopicFinder(const Request& request, bool isDenied) : request_(request), isDenied_(isDenied) {}

  Located locateWish(const FetchWish& asked) {
    if (isDenied_) return {.error = Error::topicAuthorizationFailed};
    if (last_ == nullptr || last_->id != asked.id || last_->topic != asked.topic)
      topic_ = request_.version >= kTopicIdsFrom ? findTopic(request_, asked.id) : findTopic(request_, asked.topic);
    last_ = &asked;
    return locate(topic_, asked.partition);
  }

 private:
  const Request& request_;
  const bool isDenied_;
  const FetchWish* last_ = nullptr;
  Result<metadata::TopicRef> topic_;
};

struct Plan {
  int16_t version;
  replica::Isolation isolation;
  Lz4Support lz4;
  std::string rack;
  uint64_t bytesMin;
  uint64_t bytesMax;
  std::vector<Item> items;
  FetchSessionUse session;
  std::map<uint64_t, size_t> placeOf;  // of a session's entry, by number, in items
  bool fullAnswer = true;              // lists every partition, changed or not
  bool isDenied = false;               // the client claims to be a follower, and lacks ClusterAction

  Decompress decompressionOf(const Item& item) const { return whatToDecompress(lz4, item.found.compression); }
};

// What one shard is asked about: its items, by place.
struct Lookup {
  TopicIdPartition id;
  replica::Fetch fetch;
};

FetchWish wishOf(std::string_view topic, const TopicId& id, const wire::FetchRequest::FetchPartition& partition) {
  return {.topic = std::string(topic),
          .id = id,
          .partition = partition.partition,
          .from = Offset(partition.fetchOffset),
          .bytesMax = partition.partitionMaxBytes,
          .currentLeaderEpoch = LeaderEpoch(partition.currentLeaderEpoch),
          .lastFetchedEpoch = LeaderEpoch(partition.lastFetchedEpoch)};
}

replica::Fetch fetchOf(const FetchWish& asked, const Plan& plan) {
  return {.from = asked.from,
          .bytesMax = static_cast<uint32_t>(std::max(asked.bytesMax, 0)),
          .isolation = plan.isolation,
          .currentLeaderEpoch = asked.currentLeaderEpoch,
          .lastFetchedEpoch = asked.lastFetchedEpoch,
          .rack = plan.rack,
          .followerMayServe = plan.version >= kFollowersFrom,
          .disk = storage::Disk::avoid};
}

// Runs on the owner of the partitions.
std::vector<replica::Fetched> look(replica::Partitions& partitions, const std::vector<Lookup>& lookups,
                                   uint64_t bytesMax) {
  std::vector<replica::Fetched> found;
  found.reserve(lookups.size());
  bool first = true;
  for (const Lookup& lookup : lookups) {
    replica::Partition* partition = partitions.find(lookup.id);
    if (partition == nullptr) {
      found.push_back({.error = partitions.whyMissing(lookup.id).error});
      continue;
    }
    replica::Fetch fetch = lookup.fetch;
    fetch.bytesMax = static_cast<uint32_t>(std::min<uint64_t>(fetch.bytesMax, bytesMax));
    fetch.firstBatchWhole = first;
    found.push_back(partition->fetch(fetch));
    const uint64_t cost = found.back().cost();
    if (cost > 0) first = false;
    bytesMax -= std::min(bytesMax, cost);
  }
  return found;
}

// Keeps what fits into the limits of the request. Only the first batch may exceed them (KIP-74).
void cut(Plan& plan) {
  uint64_t left = plan.bytesMax;
  bool first = true;
  for (Item& item : plan.items) {
    if (item.bytes() == 0) continue;
    if (!std::exchange(first, false) && item.bytes() > (item.plain ? std::min(left, item.bytesMax()) : left))
      item.leaveOut();
    left -= std::min<uint64_t>(left, item.bytes());
  }
}

// Asks every owner about its partitions.
Co<void> lookEverywhere(Server& server, Plan& plan) {
  uint32_t here = server.shard().index();
  std::vector<std::vector<size_t>> places(server.shard().count());
  for (size_t i = 0; i < plan.items.size(); ++i) {
    Item& item = plan.items[i];
    if (!item.id.topic.isZero()) places[item.shard].push_back(i);
  }
  auto lookupsOf = [&](uint32_t shard) {
    std::vector<Lookup> lookups;
    lookups.reserve(places[shard].size());
    for (size_t place : places[shard]) {
      lookups.push_back({plan.items[place].id, fetchOf(plan.items[place].asked(), plan)});
    }
    return lookups;
  };
  auto take = [&](uint32_t shard, std::vector<replica::Fetched>&& found) {
    for (size_t i = 0; i < found.size(); ++i) plan.items[places[shard][i]].found = std::move(found[i]);
  };

  std::vector<std::pair<uint32_t, kj::Promise<std::vector<replica::Fetched>>>> remote;
  for (uint32_t shard = 0; shard < places.size(); ++shard) {
    if (shard == here || places[shard].empty()) continue;
    remote.emplace_back(
        shard, server.shard().call(shard, [&partitions = server.partitionsOf(shard), lookups = lookupsOf(shard),
                                           bytesMax = plan.bytesMax] { return look(partitions, lookups, bytesMax); }));
  }
  if (!places[here].empty()) take(here, look(server.partitions(), lookupsOf(here), plan.bytesMax));
  for (auto& [shard, promise] : remote) take(shard, co_await kj::mv(promise));
  cut(plan);
}

Item& itemOf(Plan& plan, uint64_t number) {
  auto [at, isNew] = plan.placeOf.emplace(number, plan.items.size());
  if (isNew) plan.items.push_back({.number = number, .entry = plan.session->find(number)});
  return plan.items[at->second];
}

// What the owners are to be told of the session's list, by shard. Entries that are nowhere become items at once.
std::vector<replica::Partitions::ReaderChanges> changesOf(const Request& request, Plan& plan) {
  Server& server = request.server;
  FetchSession& session = *plan.session;
  // A partition is authorized when it is named, so all of them are named again after a change of the ACLs.
  const uint64_t aclVersion = server.authorizer().version();
  if (std::exchange(session.aclVersion, aclVersion) != aclVersion || plan.isDenied) session.setAllStale();
  TopicFinder topics(request, plan.isDenied);
  std::vector<replica::Partitions::ReaderChanges> changes(server.shard().count());
  for (const TopicIdPartition& id : session.takeDropped()) changes[server.shardOf(id)].dropped.push_back(id);
  for (const TopicIdPartition& id : session.takeServed()) changes[server.shardOf(id)].served.push_back(id);
  for (uint64_t number : session.takeStale()) {
    FetchSession::Entry& entry = *session.find(number);
    Located located = topics.locateWish(entry.wish);
    if (!entry.followed.topic.isZero() && entry.followed != located.id)
      changes[server.shardOf(entry.followed)].dropped.push_back(entry.followed);
    entry.followed = located.id;
    if (located.error != Error::none) {
      Item& item = itemOf(plan, number);
      item.id = {};
      item.found = {.error = located.error};
      session.setStale(number);  // it may be there the next time
      continue;
    }
    uint32_t shard = server.shardOf(located.id);
    session.owners.insert(shard);
    changes[shard].named.push_back({.id = located.id, .tag = number, .fetch = fetchOf(entry.wish, plan)});
  }
  return changes;
}

void take(const Request& request, Plan& plan, uint32_t shard, std::vector<replica::Reader::Found>&& list) {
  FetchSession& session = *plan.session;
  for (replica::Reader::Found& each : list) {
    Item& item = itemOf(plan, each.tag);
    MQ_CHECK(item.entry != nullptr, each.tag);  // the owner was told to drop what the client forgot
    item.id = item.entry->followed;
    item.shard = shard;
    item.found = std::move(each.fetched);
    if (item.found.error == Error::none) continue;
    session.setStale(each.tag);
    if (item.found.error != Error::unknownTopicOrPartition) continue;
    Located located = TopicFinder(request, plan.isDenied).locateWish(item.entry->wish);
    if (located.error == Error::none) continue;  // made anew; the next request finds it
    item.id = {};
    item.found = {.error = located.error};
  }
}

// Asks the owners what is new in the session's list.
Co<void> lookForNews(const Request& request, Plan& plan) {
  Server& server = request.server;
  auto changes = changesOf(request, plan);
  FetchSession& session = *plan.session;
  uint32_t here = server.shard().index();
  using Found = std::vector<replica::Reader::Found>;
  std::vector<std::pair<uint32_t, kj::Promise<Found>>> asked;
  for (uint32_t shard : session.owners) {
    replica::Partitions& partitions = server.partitionsOf(shard);
    auto look = [&partitions, token = session.token, changes = std::move(changes[shard]), bytesMax = plan.bytesMax] {
      return partitions.look(token, changes, bytesMax);
    };
    asked.emplace_back(shard, shard == here ? kj::Promise<Found>(look()) : server.shard().call(shard, std::move(look)));
  }
  // Another owner goes first each time, as what it found is kept when there is more than fits.
  if (!asked.empty()) {
    auto first = asked.begin() + session.nextEpoch() % static_cast<int32_t>(asked.size());
    std::rotate(asked.begin(), first, asked.end());
  }
  for (auto& [shard, promise] : asked) take(request, plan, shard, co_await kj::mv(promise));
  cut(plan);
}

// Called once for a session: its readers at the owners end with it.
void follow(Server& server, FetchSession& session) {
  session.token = server.nextWaitToken();
  session.onEnd = [&server, &session] {
    for (uint32_t shard : session.owners) {
      replica::Partitions& partitions = server.partitionsOf(shard);
      if (shard == server.shard().index()) {
        partitions.endReader(session.token);
      } else {
        server.shard().post(shard, [&partitions, token = session.token] { partitions.endReader(token); });
      }
    }
  };
}

uint64_t bytesFound(const Plan& plan) {
  uint64_t bytes = 0;
  for (const Item& item : plan.items) bytes += item.found.length;
  return bytes;
}

// What counts against min_bytes, as in Kafka: what each partition has to read, up to its own limit. That is more than
// was found when the next batch does not fit, or lies in the next segment.
uint64_t bytesAvailable(const Plan& plan) {
  uint64_t bytes = 0;
  for (const Item& item : plan.items) {
    const uint64_t growth = item.found.length > 0 ? item.measured.growth : 0;
    const uint64_t more = item.found.hasMore ? item.bytesMax() : std::min(item.found.length + growth, item.bytesMax());
    bytes += std::max<uint64_t>(item.found.length, more);
  }
  return bytes;
}

// Finds out by how much the bytes grow that the client gets decompressed. Each look measures only what is new.
Co<void> measureGrowth(Server& server, Plan& plan) {
  for (Item& item : plan.items) {
    auto& [position, length, growth] = item.measured;
    if (item.found.length == 0 || plan.decompressionOf(item) == Decompress::nothing) continue;
    if (position != item.found.position || length > item.found.length)
      item.measured = {.position = item.found.position};
    if (length == item.found.length) continue;
    const StoredRange unseen{item.id, item.found.file, position + length, item.found.length - length};
    length = item.found.length;
    if (unseen.length <= kDecompressHereMax) {
      growth += growthOf(unseen);
    } else {
      growth += co_await server.shard().run(Pool::compute, [unseen] { return growthOf(unseen); });
    }
  }
}

// The partitions count stored bytes, so a client that gets more than those must be woken for fewer.
uint64_t storedBytesToAwait(const Plan& plan, uint64_t missing) {
  // A session's idle partitions are not among the items, so the first bytes must show what kind they are.
  const bool mayGrow = plan.lz4 != Lz4Support::yes && (plan.lz4 == Lz4Support::no || plan.items.empty() ||
                                                       std::ranges::any_of(plan.items, [&](const Item& item) {
                                                         return plan.decompressionOf(item) != Decompress::nothing;
                                                       }));
  return mayGrow ? missing / kLz4RatioMax + 1 : missing;
}

bool isPending(const Plan& plan, bool withDownloads) {
  return std::ranges::any_of(plan.items, [withDownloads](const Item& item) {
    return withDownloads ? item.found.isPending() : item.found.pending == replica::Pending::disk;
  });
}

// Something that the client should hear of without waiting.
bool isUrgent(const Plan& plan) {
  return std::ranges::any_of(plan.items, [](const Item& item) { return item.found.isUrgent(); });
}

// Waits at owners under one token. Ends them all when it goes, since a remote one does not notice that nobody waits.
class Waits {
 public:
  Waits(Server& server, uint64_t token) : server_(server), token_(token) { server.metrics().fetchesWaiting.add(); }
  ~Waits() {
    server_.metrics().fetchesWaiting.subtract();
    for (uint32_t shard : shards_) {
      replica::Partitions& partitions = server_.partitionsOf(shard);
      if (shard == server_.shard().index()) {
        partitions.cancelWait(token_);
      } else {
        server_.shard().post(shard, [&partitions, token = token_] { partitions.cancelWait(token); });
      }
    }
  }
  kj::Promise<void> at(uint32_t shard, std::vector<replica::WaitOn> list, uint64_t bytes, Duration atMost) {
    return begin(shard, [&partitions = server_.partitionsOf(shard), token = token_, list = std::move(list), bytes,
                         atMost]() mutable { return partitions.waitForData(token, std::move(list), bytes, atMost); });
  }
  kj::Promise<void> forNewsAt(uint32_t shard, uint64_t bytes, Duration atMost) {
    return begin(shard, [&partitions = server_.partitionsOf(shard), token = token_, bytes, atMost] {
      return partitions.waitForNews(token, bytes, atMost);
    });
  }

 private:
  // A wait that has ended needs no cancellation, which would wake its shard once more.
  template <class Wait>
  kj::Promise<void> begin(uint32_t shard, Wait wait) {
    shards_.push_back(shard);
    if (shard == server_.shard().index()) return wait();
    return server_.shard().call(shard, std::move(wait)).then([this, shard] { std::erase(shards_, shard); });
  }

  Server& server_;
  uint64_t token_;
  std::vector<uint32_t> shards_;
};

// Until any owner has more to read, or `atMost` has passed. What is missing may come from several shards, so each
// reports its share; at least one of them has to reach it.
Co<void> waitForNews(Request& request, const Plan& plan, uint64_t bytesMissing, Duration atMost) {
  const std::set<uint32_t>& owners = plan.session->owners;
  uint64_t share = std::max<uint64_t>(bytesMissing / std::max<size_t>(owners.size(), 1), 1);
  Waits waits(request.server, plan.session->token);
  kj::Promise<void> any = request.session.leaving.addBranch();
  for (uint32_t shard : owners) any = any.exclusiveJoin(waits.forNewsAt(shard, share, atMost));
  co_await any;
}

// Until any owner has more to read, or `atMost` has passed; without a session, so the partitions are told each time.
Co<void> waitForMore(Request& request, const Plan& plan, uint64_t bytesMissing, Duration atMost) {
  Server& server = request.server;
  std::vector<std::vector<replica::WaitOn>> lists(server.shard().count());
  for (const Item& item : plan.items) {
    if (item.id.topic.isZero() || item.found.isUrgent()) continue;
    Offset end =
        plan.isolation == replica::Isolation::readCommitted ? item.found.lastStableOffset : item.found.highWatermark;
    const auto readyCount = item.found.isPending() ? std::optional(item.found.readyCount) : std::nullopt;
    lists[item.shard].push_back({item.id, end, plan.isolation, readyCount});
  }
  size_t involved = static_cast<size_t>(std::ranges::count_if(lists, [](const auto& list) { return !list.empty(); }));
  if (involved == 0) {
    co_await server.shard().after(atMost).exclusiveJoin(request.session.leaving.addBranch());
    co_return;
  }
  uint64_t share = std::max<uint64_t>(bytesMissing / involved, 1);
  Waits waits(server, server.nextWaitToken());
  kj::Promise<void> any = request.session.leaving.addBranch();
  for (uint32_t shard = 0; shard < lists.size(); ++shard) {
    if (!lists[shard].empty()) any = any.exclusiveJoin(waits.at(shard, std::move(lists[shard]), share, atMost));
  }
  co_await any;
}

void resolve(const Request& request, Plan& plan) {
  Server& server = request.server;
  TopicFinder topics(request, plan.isDenied);
  for (Item& item : plan.items) {
    const Located located = topics.locateWish(item.asked());
    item.id = located.id;
    item.found = {.error = located.error};
    if (located.error == Error::none) item.shard = server.shardOf(located.id);
  }
}

// The decompressions for one response. A few run at once, as long as the response has room for all that they may give.
class Decompressions {
 public:
  // The response holds the decompressed bytes in memory. Each partition gets at least one batch while there is room,
  // and cut() removes those that do not fit.
  Decompressions(Server& server, uint64_t bytesMax)
      : server_(server),
        left_(std::clamp<uint64_t>(bytesMax, 1, std::max<uint64_t>(server.pool().options().bytesMax / 2, 1_MiB))) {}

  bool isEmpty() const { return running_.empty(); }
  bool mayStart(const Item& item) const {
    uint64_t bytes = item.bytesMax();
    for (const Running& each : running_) bytes += each.item->bytesMax();
    return isEmpty() || (running_.size() < kDecompressionsMax && bytes < left_);
  }

  void start(Item& item, StoredRange stored, bool runsHere) {
    if (left_ == 0) return item.leaveOut();
    const uint64_t bytesMax = std::min(left_, item.bytesMax());
    auto work = [batches = server_.options().plainBatches, stored = std::move(stored), bytesMax] {
      return batches->read(stored, bytesMax);
    };
    if (runsHere) return keep(item, work(), bytesMax);
    running_.push_back({&item, bytesMax, server_.shard().run(Pool::compute, std::move(work))});
  }

  Co<void> finishOldest() {
    Running oldest = std::move(running_.front());
    running_.erase(running_.begin());
    PlainRange plain = co_await oldest.result;
    keep(*oldest.item, std::move(plain), oldest.bytesMax);
  }

 private:
  static constexpr size_t kDecompressionsMax = 4;

  struct Running {
    Item* item;
    uint64_t bytesMax;
    kj::Promise<PlainRange> result;
  };

  void keep(Item& item, PlainRange plain, uint64_t bytesMax) {
    if (plain.changed == 0 && (plain.bytes == 0 || plain.bytes == item.found.length)) return;
    if (left_ == 0 || bytesMax > left_) return item.leaveOut();  // a large batch of another partition took its room
    left_ -= std::min<uint64_t>(left_, plain.bytes);
    server_.metrics().fetchDecompressed.add(plain.changed);
    server_.metrics().fetchDecompressedSize.add(plain.bytes);
    // A client waits for the marker of each aborted transaction that it is told of.
    std::erase_if(item.found.aborted, [&](const auto& aborted) { return aborted.first >= plain.end; });
    item.plain = std::make_shared<PlainRange>(std::move(plain));
  }

  Server& server_;
  uint64_t left_;
  std::vector<Running> running_;
};

// Makes what was found fit for a client that is old or of modest means.
Co<void> adapt(Request& request, Plan& plan) {
  Server& server = request.server;
  if (plan.lz4 == Lz4Support::yes && plan.version >= kZstdFrom) co_return;
  Decompressions decompressions(server, plan.bytesMax);
  size_t readsLeft = kHeaderReadsHereMax;  // in this turn of the loop, over all partitions
  for (Item& item : plan.items) {
    if (item.found.error != Error::none || item.id.topic.isZero()) continue;
    if (item.found.length == 0) continue;
    if (plan.version < kZstdFrom && item.found.compression == config::CompressionType::zstd) {
      item.found = {.error = Error::unsupportedCompressionType};
      continue;
    }
    StoredRange stored{item.id, item.found.file, item.found.position, item.found.length, plan.decompressionOf(item)};
    if (stored.what == Decompress::nothing) continue;
    if (isSendableAsStored(stored, readsLeft)) continue;
    const bool runsHere = readsLeft > 0 && item.found.length <= kDecompressHereMax;
    if (runsHere) readsLeft -= std::min<size_t>(readsLeft, item.found.length / 4_KiB);
    // Partitions get their room in the order of the request.
    while (runsHere ? !decompressions.isEmpty() : !decompressions.mayStart(item)) {
      co_await decompressions.finishOldest();
      readsLeft = kHeaderReadsHereMax;
    }
    decompressions.start(item, std::move(stored), runsHere);
  }
  while (!decompressions.isEmpty()) co_await decompressions.finishOldest();
  cut(plan);
}

wire::FetchResponse::PartitionData describe(const Plan& plan, Item& item) {
  replica::Fetched& found = item.found;
  wire::FetchResponse::PartitionData data;
  data.partitionIndex = item.asked().partition;
  data.errorCode = found.error;
  data.preferredReadReplica = found.readFrom.value();
  bool failed = found.error != Error::none;  // then Kafka tells no offsets either
  data.highWatermark = failed ? -1 : found.highWatermark.value();
  data.lastStableOffset = failed ? -1 : found.lastStableOffset.value();
  data.logStartOffset = failed ? -1 : found.logStart.value();
  bool known = !item.id.topic.isZero();
  if (known && plan.isolation == replica::Isolation::readUncommitted) data.abortedTransactions.reset();
  for (const auto& aborted : found.aborted) {
    if (data.abortedTransactions)
      data.abortedTransactions->push_back(
          {.producerId = aborted.producer.value(), .firstOffset = aborted.first.value()});
  }
  if (found.diverging.end.value() >= 0) {
    data.divergingEpoch = {.epoch = found.diverging.epoch.value(), .endOffset = found.diverging.end.value()};
  }
  bool elsewhere = found.error == Error::notLeaderOrFollower || found.error == Error::fencedLeaderEpoch;
  if (elsewhere && plan.version >= kCurrentLeaderFrom) {
    data.currentLeader = {.leaderId = found.leader.value(), .leaderEpoch = found.leaderEpoch.value()};
  }
  if (item.bytes() > 0) data.records = wire::Blob::external(item.bytes());
  return data;
}

// Whether an incremental answer has to name the partition; remembers what it then says.
bool isNews(Item& item) {
  FetchSession::Entry& entry = *item.entry;
  const replica::Fetched& found = item.found;
  bool news = !entry.told || item.bytes() > 0 || found.isUrgent() || entry.highWatermark != found.highWatermark ||
              entry.logStart != found.logStart;
  entry.told = found.error == Error::none;  // an error is repeated, and so is the news that it is over
  entry.highWatermark = found.highWatermark;
  entry.logStart = found.logStart;
  return news;
}

Response answer(Request& request, Plan& plan) {
  wire::FetchResponse response;
  if (plan.session) {
    response.sessionId = plan.session->id();
    plan.session->isAnswered = true;
    std::ranges::sort(plan.items, {}, &Item::number);  // as the client listed them
  }
  std::vector<FileSlice> slices;
  const FetchWish* previous = nullptr;
  bool errors = false;
  uint64_t bytes = 0;
  for (Item& item : plan.items) {
    bytes += item.bytes();
    if (item.entry && item.bytes() > 0) plan.session->addServed(item.id);
    if (item.entry && !isNews(item) && !plan.fullAnswer) continue;
    const FetchWish& asked = item.asked();
    if (previous == nullptr || previous->id != asked.id || previous->topic != asked.topic) {
      response.responses.push_back({.topic = asked.topic, .topicId = asked.id});
      request.session.activity.addFetched(item.id.topic);
    }
    previous = &asked;
    response.responses.back().partitions.push_back(describe(plan, item));
    if (plan.version >= kEndpointsFrom)
      addEndpoint(request, response.responses.back().partitions.back().currentLeader.leaderId, response.nodeEndpoints);
    errors |= item.found.error != Error::none;
    if (item.bytes() > 0) request.server.countFetched(item.id, item.bytes());
    if (item.plain) {
      slices.push_back({.length = static_cast<uint32_t>(item.bytes()), .plain = item.plain});
    } else if (item.found.length > 0) {
      slices.push_back({std::move(item.found.file), item.found.position, item.found.length});
    }
  }
  if (errors) countErrors(request, response);
  if (security::ClientQuotas& quotas = *request.session.quotas; quotas.any()) {
    request.throttleBy(security::QuotaKind::fetch, quotas.chargeFetch(bytes, request.server.shard().now()));
  }
  Response frame = respond(request, response);
  frame.slices = std::move(slices);
  return frame;
}

Response refuse(Request& request, Error error) {
  wire::FetchResponse response;
  response.errorCode = error;
  countErrors(request, response);
  return respond(request, response);
}

// The items of the request: its own list, or its session's. An error is one of the whole request.
Result<void> plan(Request& request, const wire::FetchRequest& asked, Plan& plan) {
  Server& server = request.server;
  FetchSessions& sessions = server.fetchSessions();
  bool byId = plan.version >= kTopicIdsFrom;
  Instant now = server.shard().now();

  // A client can neither read nor close the session of another principal.
  const bool isForeign = sessions.isOfAnother(asked.sessionId, request.session.principal);
  if (asked.sessionEpoch > 0) {
    if (isForeign) return Error::fetchSessionIdNotFound;
    auto resumed = sessions.resume(asked.sessionId, asked.sessionEpoch, byId, now);
    if (!resumed) return resumed.failure();
    plan.session = std::move(*resumed);
    plan.fullAnswer = false;
  } else {
    if (asked.sessionId != 0 && !isForeign) sessions.close(asked.sessionId);
    bool any = std::ranges::any_of(asked.topics, [](const auto& topic) { return !topic.partitions.empty(); });
    if (asked.sessionEpoch == 0 && any) plan.session = sessions.create(byId, now);
    if (plan.session) {
      plan.session->principal = request.session.principal;
      follow(server, *plan.session);
    }
  }
  if (plan.session) {
    for (const auto& topic : asked.forgottenTopicsData) {
      for (int32_t partition : topic.partitions) plan.session->forget({topic.topic, topic.topicId, partition});
    }
    for (const auto& topic : asked.topics) {
      for (const auto& partition : topic.partitions)
        plan.session->update(wishOf(topic.topic, topic.topicId, partition));
    }
    if (!plan.session->isAnswered || plan.session->isolation != plan.isolation) plan.session->setAllStale();
    plan.session->isAnswered = false;
    plan.session->isolation = plan.isolation;
    return {};
  }
  // As in Kafka, a partition that is named twice is served once: at its first position, with its last values.
  std::map<std::tuple<TopicId, int32_t, std::string_view>, size_t> positions;
  for (const auto& topic : asked.topics) {
    for (const auto& partition : topic.partitions) {
      auto [at, isNew] = positions.try_emplace({topic.topicId, partition.partition, topic.topic}, plan.items.size());
      if (isNew) plan.items.emplace_back();
      plan.items[at->second].wish = wishOf(topic.topic, topic.topicId, partition);
    }
  }
  return {};
}

// The empty response to a client that is over its consumer_byte_rate. It continues a session, but starts none.
Response throttleFetch(Request& request, const wire::FetchRequest& asked, Plan& todo) {
  wire::FetchResponse response;
  if (asked.sessionEpoch > 0) {
    if (auto planned = plan(request, asked, todo); !planned) return refuse(request, planned.failure().error);
    response.sessionId = todo.session->id();
  } else if (FetchSessions& sessions = request.server.fetchSessions();
             !sessions.isOfAnother(asked.sessionId, request.session.principal)) {
    sessions.close(asked.sessionId);
  }
  return respond(request, response);
}

// In a response without records, each partition that has some gets an error.
void refuseNotReady(Plan& plan) {
  for (Item& item : plan.items) {
    if (!item.found.isUrgent() && (item.found.isPending() || item.found.hasMore))
      item.found = {.error = kNotReadyError};
  }
}

void reportStall(Server& server, const Plan& plan) {
  const bool isDisk = isPending(plan, false);
  if (isDisk) server.metrics().fetchStalled.add();
  server.shard().log().warning("read-stalled", "{} has taken more than {} s; the consumer is told to fetch again",
                               isDisk ? "a disk read" : "a download from tiered storage", replica::kReadyWithin / 1s);
}

Co<Response> serveFetch(Request& request, Plan plan, Duration maxWait) {
  Server& server = request.server;
  const bool maySkip = maySkipOffsets(request.session.softwareName);
  FetchWait wait(plan.bytesMin, server.shard().now() + maxWait);
  for (;;) {
    if (plan.session) {
      co_await lookForNews(request, plan);
    } else {
      resolve(request, plan);
      co_await lookEverywhere(server, plan);
    }
    uint64_t bytes = bytesFound(plan) == 0 ? 0 : bytesAvailable(plan);
    if (bytes > 0 && bytes < plan.bytesMin && plan.lz4 != Lz4Support::yes) {
      co_await measureGrowth(server, plan);
      bytes = bytesAvailable(plan);
    }
    const bool isEmpty = plan.session ? plan.session->size() == 0 : plan.items.empty();
    const FetchWait::Found found{bytes, isPending(plan, maySkip),
                                 isEmpty || isUrgent(plan) || request.session.isLeaving};
    const Duration left = wait.after(found, server.shard().now());
    if (left <= 0ns) break;
    const uint64_t missing = storedBytesToAwait(plan, wait.bytesMissing(found));
    if (request.session.isLeaving) {  // the other waits would end at once
      co_await server.shard().after(left);
    } else if (plan.session) {
      co_await waitForNews(request, plan, missing, left);
    } else {
      co_await waitForMore(request, plan, missing, left);
    }
  }
  co_await adapt(request, plan);
  if (std::ranges::none_of(plan.items, &Item::bytes)) {
    if (wait.isStalled(server.shard().now()) && isPending(plan, maySkip)) reportStall(server, plan);
    if (maySkip) refuseNotReady(plan);
  }
  co_return answer(request, plan);
}

}  // namespace

kj::Promise<Response> fetch(Request& request, wire::FetchRequest asked) {
  if (asked.isolationLevel < 0 || asked.isolationLevel > 1) return refuse(request, Error::invalidRequest);
  auto bytesMax = std::min(std::max(asked.maxBytes, 0), request.server.settings().fetchBytesMax);
  Plan todo{.version = request.version,
            .isolation = static_cast<replica::Isolation>(asked.isolationLevel),
            .lz4 = request.session.lz4Support(request.server.settings()),
            .rack = asked.rackId.substr(0, kRackBytesMax),
            .bytesMin = std::min(static_cast<uint64_t>(std::max(asked.minBytes, 0)), static_cast<uint64_t>(bytesMax)),
            .bytesMax = static_cast<uint64_t>(bytesMax)};
  request.session.activity.fetchingUntil = request.received + std::chrono::milliseconds(std::max(asked.maxWaitMs, 0));
  todo.isDenied = std::max(asked.replicaId, asked.replicaState.replicaId) >= 0 && !authorizeCluster(request);
  const security::ClientQuotas& quotas = *request.session.quotas;
  if (const Duration delay = quotas.fetchDelay(request.received); delay > 0s) {
    request.throttleBy(security::QuotaKind::fetch, delay);
    return throttleFetch(request, asked, todo);
  }
  todo.bytesMax = std::min(todo.bytesMax, quotas.fetchBytesMax(request.received));
  todo.bytesMin = std::min(todo.bytesMin, todo.bytesMax);
  if (auto planned = plan(request, asked, todo); !planned) return refuse(request, planned.failure().error);
  request.frame = {};  // the plan has copies, and a long poll must not hold the frame
  return serveFetch(request, std::move(todo), std::chrono::milliseconds(std::max(asked.maxWaitMs, 0)));
}

}  // namespace mq::kafka
