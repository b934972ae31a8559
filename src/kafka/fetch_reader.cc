#include "kafka/fetch_reader.h"

#include <algorithm>
#include <cmath>
#include <deque>

#include "kafka/handlers/lookup.h"
#include "kafka/plain_batches.h"

namespace mq::kafka {
namespace {

constexpr int16_t kFetchByTopicIdFrom = 13;

// Finds and authorizes the partitions that are named, and tells the subscription what the client wants of them.
void locateNamed(const Request& request, FetchList& list) {
  const FetchTerms& terms = list.terms();
  const FetchWish* last = nullptr;  // the partitions of one topic mostly come together
  Result<metadata::TopicRef> topic = Error::topicAuthorizationFailed;
  for (FetchEntry* entry : list.active()) {
    if (!std::exchange(entry->isNamed, false)) continue;
    const FetchWish& wish = entry->wish;
    if (!terms.isDenied && (last == nullptr || last->id != wish.id || last->topic != wish.topic))
      topic = request.version >= kFetchByTopicIdFrom ? findTopic(request, wish.id) : findTopic(request, wish.topic);
    last = &wish;
    const Located located = locate(topic, wish.partition);
    if (located.error != Error::none) {
      entry->partition = nullptr;
      entry->fail(located.error);
      continue;
    }
    if (entry->id() != located.id) {
      entry->partition = list.subscription().add(located.id, request.server.shardOf(located.id), entry->tag);
      entry->isCurrent = false;
    }
    list.subscription().setFetch(*entry->partition, {.from = wish.from,
                                                     .bytesMax = static_cast<uint32_t>(entry->bytesMax()),
                                                     .isolation = terms.isolation,
                                                     .currentLeaderEpoch = wish.currentLeaderEpoch,
                                                     .lastFetchedEpoch = wish.lastFetchedEpoch,
                                                     .rack = terms.rack,
                                                     .followerMayServe = terms.followerMayServe,
                                                     .disk = storage::Disk::avoid,
                                                     .isOfAnyReplica = terms.isOfAnyReplica,
                                                     .weight = entry->weight});
  }
}

// A partition that its shard no longer knows may be deleted, or belong to a topic that was made anew.
void explainUnknown(const Request& request, FetchEntry& entry) {
  const FetchWish& wish = entry.wish;
  const Result<metadata::TopicRef> topic =
      request.version >= kFetchByTopicIdFrom ? findTopic(request, wish.id) : findTopic(request, wish.topic);
  if (const Error error = locate(topic, wish.partition).error; error != Error::none) {
    entry.partition = nullptr;
    entry.fail(error);
  }
}

class Waves {
 public:
  Waves(Request& request, FetchList& list, uint64_t bytesMax) : request_(request), list_(list), left_(bytesMax) {
    for (FetchEntry* entry : list.active()) {
      if (entry->partition == nullptr) continue;
      if (entry->isCurrent && entry->found.length > 0)
        spend(*entry, entry->found.cost());
      else if (!entry->isCurrent || entry->wish.from < list.readableEnd(*entry))
        due_.push_back({entry});
    }
  }

  bool isDone() const { return due_.empty(); }

  Co<void> run() {
    while (!due_.empty()) {
      std::vector<Due> wave = nextWave();
      std::vector<Part> parts = divide(wave);
      Server& server = request_.server;
      for (Part& part : parts) {
        if (part.shard == server.shard().index()) continue;
        part.found = server.shard().call(
            part.shard, [&partitions = server.partitionsOf(part.shard), wanted = std::move(part.partitions),
                         bytesMax = part.bytesMax, isWhole = part.firstBatchWhole] {
              return partitions.subscribers().fetch(wanted, bytesMax, isWhole);
            });
      }
      for (Part& part : parts)
        if (!part.found)
          take(part, server.partitions().subscribers().fetch(part.partitions, part.bytesMax, part.firstBatchWhole));
      for (Part& part : parts)
        if (part.found) take(part, co_await kj::mv(*part.found));
      account(wave);
    }
  }

 private:
  struct Due {
    FetchEntry* entry;
    uint64_t expected = 0;
    bool isRepeated = false;  // its share of a wave was too small for a batch
    bool wasFirst = false;    // it has had the right to an oversized batch
  };
  // One shard's part of a wave.
  struct Part {
    uint32_t shard;
    std::vector<FetchEntry*> entries = {};
    std::vector<replica::SubscribedRef> partitions = {};
    uint64_t bytesMax = 0;
    bool firstBatchWhole = false;
    std::optional<kj::Promise<std::vector<replica::Fetched>>> found = std::nullopt;
  };

  static std::optional<uint64_t> weighted(const FetchEntry& entry) {
    if (!entry.newBytes) return std::nullopt;
    return *entry.newBytes * static_cast<uint64_t>(std::ceil(entry.weight));
  }
  bool isFirst(const FetchEntry& entry) const { return entry.rank < firstServed_; }
  void spend(const FetchEntry& entry, uint64_t bytes) {
    left_ -= std::min(left_, bytes);
    if (bytes > 0) firstServed_ = std::min(firstServed_, entry.rank);
  }

  std::vector<Due> nextWave() {
    std::vector<Due> wave;
    for (uint64_t sum = 0; !due_.empty(); due_.pop_front()) {
      Due& due = due_.front();
      FetchEntry& entry = *due.entry;
      if (left_ == 0 && entry.isCurrent && !isFirst(entry)) {  // its shard could add nothing to what is known
        entry.found.hasMore = true;
        continue;
      }
      due.expected = std::min({due.isRepeated ? left_ : weighted(entry).value_or(guess_), entry.bytesMax(), left_});
      sum += due.expected;
      if (sum > left_) break;
      wave.push_back(due);
    }
    if (!wave.empty()) wave.front().wasFirst = isFirst(*wave.front().entry);
    return wave;
  }

  std::vector<Part> divide(const std::vector<Due>& wave) const {
    std::vector<Part> parts;
    uint64_t spare = left_;
    for (const Due& due : wave) {
      const replica::SubscribedRef& partition = due.entry->partition;
      auto part = std::ranges::find(parts, partition->shard, &Part::shard);
      if (part == parts.end())
        part = parts.insert(part, Part{.shard = partition->shard, .firstBatchWhole = parts.empty() && due.wasFirst});
      part->entries.push_back(due.entry);
      part->partitions.push_back(partition);
      part->bytesMax += due.expected;
      spare -= due.expected;
    }
    for (Part& part : parts) part.bytesMax += spare * part.entries.size() / wave.size();
    return parts;
  }

  void take(const Part& part, std::vector<replica::Fetched> found) {
    for (size_t i = 0; i < found.size(); ++i) {
      FetchEntry& entry = *part.entries[i];
      list_.take(entry, std::move(found[i]));
      if (entry.found.error == Error::unknownTopicOrPartition) explainUnknown(request_, entry);
    }
  }

  void account(std::vector<Due>& wave) {
    if (wave.empty()) return;
    const uint64_t before = left_;
    uint64_t expected = 0;
    for (const Due& due : wave) {
      spend(*due.entry, due.entry->found.cost());
      expected += due.expected;
    }
    guess_ = std::max(2 * (before - left_), expected / 8) / wave.size();  // a few idle partitions prove little
    // A partition that had the whole rest has more: the response is full.
    if (const FetchEntry& only = *wave.front().entry;
        wave.size() == 1 && only.bytesMax() >= before && only.found.hasMore)
      left_ = 0;
    for (auto due = wave.rbegin(); due != wave.rend(); ++due) {
      const replica::Fetched& found = due->entry->found;
      if (found.length > 0 || !found.hasMore || found.isPending()) continue;
      if (isFirst(*due->entry) ? due->wasFirst : due->isRepeated || left_ == 0) continue;
      due->isRepeated = true;
      due_.push_front(*due);
    }
  }

  Request& request_;
  FetchList& list_;
  uint64_t left_;
  uint64_t firstServed_ = UINT64_MAX;  // the lowest rank that has records, or has begun to load them
  uint64_t guess_ = UINT64_MAX;        // for partitions of unknown size, from the last wave
  std::deque<Due> due_;
};

// Some clients decompress a whole response at once, so their limits are about the size that was produced. A sample of
// each large slice tells how much the broker has compressed. True: a partition has to be read again, with less.
bool reweigh(FetchList& list, uint64_t bytesMax) {
  constexpr float kTolerated = 1.35F;  // twice: for the weight, and before a second read
  bool isTooMuch = false;
  for (FetchEntry* entry : list.active()) {
    replica::Fetched& found = entry->found;
    const uint64_t limit = std::min(entry->bytesMax(), bytesMax);
    if (found.length + found.growth <= std::min(limit, bytesMax / list.active().size()) / 64) continue;
    const bool isAuto = found.compression == config::CompressionType::autoLz4;
    const float ratio = isAuto ? sampleRatio({entry->id(), found.file, found.position, found.length}) : 1;
    const float before = std::exchange(entry->weight, std::max(ratio / kTolerated, 1.0F));
    if (entry->weight <= before * kTolerated) continue;
    found.weigh(entry->weight);
    if (found.cost() <= limit) continue;
    entry->leaveOut();
    isTooMuch = entry->isNamed = true;
  }
  return isTooMuch;
}

}  // namespace

Co<void> readPartitions(Request& request, FetchList& list, uint64_t bytesMax, replica::NewsList delivered) {
  list.followAcls(request.server.authorizer().version());
  list.takeNews(std::move(delivered));
  locateNamed(request, list);
  std::ranges::sort(list.active(), {}, &FetchEntry::rank);
  if (Waves waves(request, list, bytesMax); !waves.isDone()) co_await waves.run();
  if (list.terms().countsProduced && reweigh(list, bytesMax)) {
    locateNamed(request, list);
    Waves again(request, list, bytesMax);
    co_await again.run();
  }
  keepWhatFits(list, bytesMax);
}

void keepWhatFits(FetchList& list, uint64_t bytesMax) {
  bool isFirst = true;
  for (FetchEntry* entry : list.active()) {
    if (entry->bytes() == 0) continue;
    const uint64_t limit = entry->plain ? std::min(bytesMax, entry->bytesMax()) : bytesMax;
    if (!std::exchange(isFirst, false) && entry->bytes() + entry->found.growth > limit) entry->leaveOut();
    bytesMax -= std::min<uint64_t>(bytesMax, entry->bytes() + entry->found.growth);
  }
}

}  // namespace mq::kafka
