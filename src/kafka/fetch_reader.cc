#include "kafka/fetch_reader.h"

#include <algorithm>
#include <cmath>
#include <ranges>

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

std::optional<uint64_t> weighted(const FetchEntry& entry) {
  if (!entry.newBytes) return std::nullopt;
  return *entry.newBytes * static_cast<uint64_t>(std::ceil(entry.weight));
}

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

FetchReader::FetchReader(Request& request, FetchList& list, uint64_t bytesMax, replica::NewsList delivered)
    : request_(request), list_(list), bytesMax_(bytesMax), mayReweigh_(list.terms().countsProduced) {
  list.followAcls(request.server.accessVersion());
  list.takeNews(std::move(delivered));
  findDue();
}

void FetchReader::findDue() {
  locateNamed(request_, list_);
  std::ranges::sort(list_.active(), {}, &FetchEntry::rank);
  list_.subscription().limitLoads(bytesMax_, list_.active().size());
  left_ = bytesMax_;
  firstServed_ = guess_ = UINT64_MAX;
  due_.clear();
  next_ = 0;
  for (FetchEntry* entry : list_.active()) {
    if (entry->partition == nullptr) continue;
    if (entry->isCurrent && entry->found.length > 0) {
      spend(*entry, entry->found.cost());
    } else if (!entry->isCurrent || entry->wish.from < list_.readableEnd(*entry)) {
      due_.reserve(list_.active().size());
      due_.push_back({entry, entry->partition->shard});
    }
  }
}

bool FetchReader::read() {
  for (;;) {
    account();
    if (next_ == due_.size()) {
      if (!std::exchange(mayReweigh_, false) || !reweigh(list_, bytesMax_)) break;
      findDue();
    }
    nextWave();
    divide();
    if (!askShards()) return false;
  }
  keepWhatFits(list_, bytesMax_);
  return true;
}

bool FetchReader::askShards() {
  Server& server = request_.server;
  for (Part& part : parts_) {
    if (part.shard == server.shard().index()) continue;
    part.found = server.shard().call(
        part.shard,
        [&partitions = server.partitionsOf(part.shard), wanted = std::move(part.partitions), bytesMax = part.bytesMax,
         isWhole = part.firstBatchWhole] { return partitions.subscribers().fetch(wanted, bytesMax, isWhole); });
  }
  for (const Part& part : parts_)
    if (!part.found)
      take(part, server.partitions().subscribers().fetch(part.partitions, part.bytesMax, part.firstBatchWhole));
  return std::ranges::none_of(parts_, [](const Part& part) { return part.found.has_value(); });
}

Co<void> FetchReader::whenShardsAnswer() {
  for (Part& part : parts_)
    if (part.found) take(part, co_await kj::mv(*part.found));
}

void FetchReader::spend(const FetchEntry& entry, uint64_t bytes) {
  left_ -= std::min(left_, bytes);
  if (bytes > 0) firstServed_ = std::min(firstServed_, entry.rank);
}

void FetchReader::nextWave() {
  size_t count = 0;
  for (uint64_t sum = 0; next_ < due_.size(); ++next_) {
    Due& due = due_[next_];
    FetchEntry& entry = *due.entry;
    if (left_ == 0 && entry.isCurrent && !isFirst(entry)) {  // its shard could add nothing to what is known
      entry.found.hasMore = true;
      continue;
    }
    due.expected = std::min({due.isRepeated ? left_ : weighted(entry).value_or(guess_), entry.bytesMax(), left_});
    sum += due.expected;
    if (sum > left_) break;
    due_[count++] = due;
  }
  wave_ = std::span(due_).first(count);
  if (!wave_.empty()) wave_.front().wasFirst = isFirst(*wave_.front().entry);
}

void FetchReader::divide() {
  parts_.clear();
  uint64_t spare = left_;
  for (const Due& due : wave_) {
    auto part = std::ranges::find(parts_, due.shard, &Part::shard);
    if (part == parts_.end())
      part = parts_.insert(part, Part{.shard = due.shard, .firstBatchWhole = parts_.empty() && due.wasFirst});
    part->partitions.push_back(due.entry->partition);
    part->bytesMax += due.expected;
    spare -= due.expected;
  }
  for (Part& part : parts_) part.bytesMax += spare * part.partitions.size() / wave_.size();
}

void FetchReader::take(const Part& part, std::vector<replica::Fetched> found) {
  auto next = found.begin();
  for (const Due& due : wave_) {
    if (due.shard != part.shard) continue;
    list_.take(*due.entry, std::move(*next++));
    if (due.entry->found.error == Error::unknownTopicOrPartition) explainUnknown(request_, *due.entry);
  }
}

void FetchReader::account() {
  const std::span<Due> wave = std::exchange(wave_, {});
  if (wave.empty()) return;
  const uint64_t before = left_;
  uint64_t expected = 0;
  for (const Due& due : wave) {
    spend(*due.entry, due.entry->found.cost());
    expected += due.expected;
  }
  guess_ = std::max(2 * (before - left_), expected / 8) / wave.size();  // a few idle partitions prove little
  // A partition that had the whole rest has more: the response is full.
  if (const FetchEntry& only = *wave.front().entry; wave.size() == 1 && only.bytesMax() >= before && only.found.hasMore)
    left_ = 0;
  for (Due& due : std::views::reverse(wave)) {
    const replica::Fetched& found = due.entry->found;
    if (found.length > 0 || !found.hasMore || found.isPending()) continue;
    if (isFirst(*due.entry) ? due.wasFirst : due.isRepeated || left_ == 0) continue;
    due.isRepeated = true;
    due_[--next_] = due;
  }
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
