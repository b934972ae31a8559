#include "replica/subscription.h"

#include <algorithm>
#include <atomic>

namespace mq::replica {

struct Inbox {
  explicit Inbox(uint32_t home_) : home(home_) {}
  bool isEnough() const { return isUrgent || newBytes >= bytesWanted; }

  const uint32_t home;
  kj::PromiseFulfiller<NewsList>* waiter = nullptr;  // only for the home shard
  std::atomic<uint64_t> loadingBytes = 0, loadingBytesMax = UINT64_MAX, readAheadBytes = 0;

  std::mutex mutex;  // for all below
  std::vector<SubscribedRef> news;
  uint64_t newBytes = 0;
  bool isUrgent = false;
  bool isClosed = false;
  bool isWaiting = false;   // and no shard has begun to end the wait
  uint64_t waitNumber = 0;  // only the home shard changes it
  uint64_t bytesWanted = 0, bytesMax = 0;
};

namespace {

// The adapter of a promise of Subscription::wait().
class NewsWait {
 public:
  NewsWait(kj::PromiseFulfiller<NewsList>& fulfiller, std::shared_ptr<Inbox> inbox, uint64_t bytesWanted,
           uint64_t bytesMax)
      : inbox_(std::move(inbox)) {
    const std::lock_guard lock(inbox_->mutex);
    inbox_->waiter = &fulfiller;
    inbox_->bytesWanted = std::max<uint64_t>(bytesWanted, 1);
    inbox_->bytesMax = bytesMax;
    inbox_->isWaiting = !inbox_->isEnough();
    if (!inbox_->isWaiting) fulfiller.fulfill({});
  }
  ~NewsWait() {
    const std::lock_guard lock(inbox_->mutex);
    inbox_->isWaiting = false;
    ++inbox_->waitNumber;
  }
  KJ_DISALLOW_COPY(NewsWait);

 private:
  const std::shared_ptr<Inbox> inbox_;
};

}  // namespace

Subscribed::~Subscribed() { inbox->loadingBytes -= loadingBytes; }

Subscription::Subscription(Shard& shard) : inbox_(std::make_shared<Inbox>(shard.index())) {}

Subscription::~Subscription() {
  const std::lock_guard lock(inbox_->mutex);
  inbox_->isClosed = true;
  inbox_->news.clear();  // they hold the inbox
}

SubscribedRef Subscription::add(const TopicIdPartition& id, uint32_t shard, uint64_t tag) {
  return std::make_shared<Subscribed>(inbox_, id, shard, tag);
}

void Subscription::setFetch(Subscribed& partition, Fetch fetch) {
  const std::lock_guard lock(inbox_->mutex);
  partition.fetch = std::move(fetch);
}

void Subscription::limitLoads(uint64_t bytesMax, size_t partitions) {
  constexpr uint64_t kLoadingBytesMax = 8_MiB;  // more would only make the other consumers wait longer
  inbox_->loadingBytesMax.store(std::clamp<uint64_t>(bytesMax, 1, kLoadingBytesMax), std::memory_order_relaxed);
  inbox_->readAheadBytes.store(storage::kReadAheadBytesMax / std::max<size_t>(partitions, 1),
                               std::memory_order_relaxed);
}

kj::Promise<NewsList> Subscription::wait(uint64_t bytesWanted, uint64_t bytesMax) {
  return kj::newAdaptedPromise<NewsList, NewsWait>(inbox_, bytesWanted, bytesMax);
}

NewsList Subscription::takeNews(NewsList delivered) {
  NewsList all;
  const std::lock_guard lock(inbox_->mutex);
  all.reserve(inbox_->news.size());
  auto next = delivered.begin();  // they are in the order of the inbox
  for (SubscribedRef& partition : inbox_->news) {
    const uint64_t bytes = std::exchange(partition->newBytes, 0);
    const uint32_t count = std::exchange(partition->newsCount, 0);
    PartitionNews& news = all.emplace_back(PartitionNews{std::move(partition), bytes, count});
    if (next == delivered.end() || next->partition != news.partition) continue;
    if (next->count == count) news.fetched = std::move(next->fetched);
    ++next;
  }
  inbox_->news.clear();
  inbox_->newBytes = 0;
  inbox_->isUrgent = false;
  return all;
}

void Subscribers::subscribe(const SubscribedRef& partition) {
  if (std::exchange(partition->isListed, true)) return;
  constexpr size_t kRemovalFrom = 1024;
  if (size_ >= std::max(2 * sizeAfterRemoval_, kRemovalFrom)) removeDropped();
  byPartition_[partition->id].push_back(partition);
  ++size_;
}

void Subscribers::removeDropped() {
  for (auto& [id, list] : byPartition_) size_ -= std::erase_if(list, [](const auto& each) { return each.expired(); });
  std::erase_if(byPartition_, [](const auto& entry) { return entry.second.empty(); });
  sizeAfterRemoval_ = size_;
}

std::vector<Fetched> Subscribers::fetch(const std::vector<SubscribedRef>& partitions, uint64_t bytesMax,
                                        bool firstBatchWhole) {
  std::vector<Fetched> found;
  found.reserve(partitions.size());
  for (const SubscribedRef& partition : partitions) {
    subscribe(partition);
    Fetch request = [&partition] {
      const std::lock_guard lock(partition->inbox->mutex);
      return partition->fetch;
    }();
    request.bytesMax =
        static_cast<uint32_t>(static_cast<double>(std::min<uint64_t>(request.bytesMax, bytesMax)) / request.weight);
    request.firstBatchWhole = firstBatchWhole;
    Inbox& inbox = *partition->inbox;
    request.mayLoad = inbox.loadingBytes - partition->loadingBytes < inbox.loadingBytesMax;
    request.readAheadBytes = inbox.readAheadBytes;
    Fetched& fetched = found.emplace_back(read_(partition->id, request));
    if (fetched.loadingBytes != partition->loadingBytes)
      inbox.loadingBytes += fetched.loadingBytes - std::exchange(partition->loadingBytes, fetched.loadingBytes);
    fetched.weigh(request.weight);
    partition->isPending = fetched.isPending();
    firstBatchWhole &= fetched.cost() == 0;
    bytesMax -= std::min(bytesMax, fetched.cost());
  }
  return found;
}

void Subscribers::tell(const TopicIdPartition& id, Change change, uint64_t bytes) {
  const auto listed = byPartition_.find(id);
  if (listed == byPartition_.end()) return;
  const bool isDeliveryDue = !ended_.empty();
  size_ -= std::erase_if(listed->second, [&](const std::weak_ptr<Subscribed>& each) {
    const SubscribedRef partition = each.lock();
    if (partition == nullptr) return true;
    if (change == Change::loaded && !partition->isPending) return false;
    Inbox& inbox = *partition->inbox;
    const std::lock_guard lock(inbox.mutex);
    if (inbox.isClosed) return true;
    if (partition->newsCount == 0) inbox.news.push_back(partition);
    partition->newsCount = partition->newsCount % UINT32_MAX + 1;
    partition->newBytes += bytes;
    inbox.newBytes += bytes;
    inbox.isUrgent |= change == Change::urgent || change == Change::loaded;
    if (inbox.isEnough() && std::exchange(inbox.isWaiting, false))
      ended_.push_back({partition->inbox, inbox.waitNumber});
    return false;
  });
  if (listed->second.empty()) byPartition_.erase(listed);
  if (isDeliveryDue || ended_.empty()) return;
  // The partition is in the middle of a change, and the other partitions of the same sync are about to follow.
  tasks_.add(kj::evalLater([this] {
    for (const EndedWait& wait : std::exchange(ended_, {})) deliver(wait);
  }));
}

void Subscribers::deliver(const EndedWait& wait) {
  Inbox& inbox = *wait.inbox;
  NewsList news;
  std::vector<SubscribedRef> own;
  uint64_t bytesMax = 0;
  {
    const std::lock_guard lock(inbox.mutex);
    if (inbox.waitNumber != wait.number) return;
    bytesMax = inbox.bytesMax;
    for (const SubscribedRef& partition : inbox.news) {
      if (bytesMax == 0 || partition->shard != shard_.index()) continue;
      own.push_back(partition);
      news.push_back({.partition = partition, .count = partition->newsCount});
    }
  }
  std::vector<Fetched> found = fetch(own, bytesMax, true);
  for (size_t i = 0; i < found.size(); ++i) news[i].fetched = std::move(found[i]);
  auto arrive = [wait, news = std::move(news)]() mutable {
    if (wait.inbox->waitNumber == wait.number) wait.inbox->waiter->fulfill(std::move(news));
  };
  if (inbox.home == shard_.index())
    arrive();
  else
    shard_.post(inbox.home, std::move(arrive));
}

}  // namespace mq::replica
