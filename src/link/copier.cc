#include "link/copier.h"

#include "link/link_copier.h"
#include "planner/dynamic_config.h"

namespace mq::link {

class Copier::Impl {
 public:
  Impl(Shard& shard, CopierOptions options, controller::MetadataFeed& feed, replica::Partitions& partitions)
      : shard_(shard),
        options_(std::move(options)),
        feed_(feed),
        partitions_(partitions),
        context_{shard, partitions, Proposer(shard, options_.node, options_.controller),
                 [this] { return syncInterval(); }},
        truncations_(shard.log(), "link-task-failed"),
        surveys_(shard.log(), "link-task-failed"),
        ticks_(shard.log(), "link-task-failed") {
    subscription_ = feed.subscribe([this](const metadata::ImageRef& image, const metadata::Delta& delta) {
      if (image->links().topics.empty()) return;
      if (delta.links) hurryUntil_ = shard_.now() + kHurryFor;
      isQuiet_ = false;
      if (pause_ == kQuietTick || (delta.links && pause_ == kRestingTick)) ticks_.cancelAll();
      if (ticks_.isEmpty()) ticks_.add(run());
    });
  }

  void stop() {
    subscription_ = nullptr;
    ticks_.cancelAll();
    truncations_.cancelAll();
    surveys_.cancelAll();
    links_.clear();
    copies_.clear();
  }

  std::vector<PartitionStatus> status() {
    std::vector<PartitionStatus> rows;
    if (subscription_.get() == nullptr) return rows;
    for (const auto& [link, copies] : followMetadata()) {
      if (link.empty()) continue;
      for (const auto& copy : copies) rows.push_back(copy->status());
    }
    return rows;
  }

  uint64_t copiedBytes() const { return context_.copiedBytes; }

 private:
  Duration syncInterval() const {
    const config::BrokerConfig current = planner::configOf(options_.node, options_.config, *feed_.image());
    return std::chrono::milliseconds(current.settings().linkSyncMs);
  }

  // A partition needs several ticks to begin, so they come faster after a change of a link.
  static constexpr Duration kTick = 250ms, kHurriedTick = 40ms, kHurryFor = 600ms;
  static constexpr Duration kQuietTick = 1s;     // each tick visits every partition
  static constexpr Duration kRestingTick = 10s;  // without a link, a new leader may still have transactions to abort

  Duration nextPause() const {
    if (shard_.now() < hurryUntil_) return kHurriedTick;
    if (feed_.image()->links().byName.empty()) return kRestingTick;
    return isQuiet_ ? kQuietTick : kTick;
  }

  Co<void> run() {
    do {
      pause_ = nextPause();
      co_await shard_.after(pause_);
      pause_ = 0s;
      tick();
    } while (!feed_.image()->links().topics.empty());
  }

  void tick() {
    const auto& known = feed_.image()->links().byName;
    std::map<std::string, PartitionCopies> led = followMetadata();
    std::erase_if(links_, [&](const auto& entry) {
      const metadata::Link* link = known.find(entry.first);
      return link == nullptr || !led.contains(entry.first) || link->sourceCluster != entry.second->sourceCluster();
    });
    isQuiet_ = std::exchange(copiedAtTick_, context_.copiedBytes) == context_.copiedBytes;
    PartitionCopies overtaken;
    for (auto& [name, copies] : led) {
      for (const auto& copy : copies) {
        copy->tick();
        if (copy->isOvertaken()) overtaken.push_back(copy);
        isQuiet_ &= name.empty() || copy->sourceLeader() >= 0;
      }
      const metadata::Link* link = known.find(name);
      if (link == nullptr) continue;
      std::shared_ptr<replica::Throttle>& throttle = options_.throttles[name];
      if (!throttle) throttle = std::make_shared<replica::Throttle>();  // this broker has no [link.NAME]
      std::unique_ptr<LinkCopier>& copier = links_[name];
      if (!copier) copier = std::make_unique<LinkCopier>(shard_, options_.config, *link, throttle, *options_.fetchers);
      copier->tick(*link, std::move(copies));
    }
    if (!overtaken.empty() && surveys_.isEmpty()) surveys_.add(surveyReaders(std::move(overtaken)));
    context_.proposer.send();
  }

  Co<void> surveyReaders(PartitionCopies copies) {
    const Result<GroupReaders> readers = co_await options_.findReaders(topicsOf(copies));
    for (const auto& copy : copies) copy->takeReaders(readers);
  }

  // Begins the truncations that the metadata orders, and returns the partitions that this shard leads, by link.
  std::map<std::string, PartitionCopies> followMetadata() {
    std::map<std::string, PartitionCopies> led;
    const bool mayTruncate = truncations_.isEmpty();
    for (const auto& [topicId, topic] : feed_.image()->links().topics) {
      auto next = copies_.lower_bound({topicId, 0});  // saves two searches for each partition that has not changed
      for (TopicIdPartition id{topicId, 0}; id.partition < std::ssize(topic->partitions); ++id.partition) {
        if (next != copies_.end() && next->first == id) {
          if (const auto& known = (next++)->second; known->isCurrent()) {
            led[topic->link].push_back(known);
            continue;
          }
        }
        if (partitions_.shardOf(id) != shard_.index()) continue;
        replica::Partition* replica = partitions_.find(id);
        if (replica == nullptr) continue;
        if (mayTruncate && replica->asLink().truncation() != nullptr)
          truncations_.add(truncate(replica->shared_from_this()));
        if (!replica->isLeader()) continue;
        std::shared_ptr<PartitionCopy>& copy = copies_[id];
        if (!copy || !copy->isCurrent())
          copy = std::make_shared<PartitionCopy>(context_, replica->shared_from_this(), copy.get());
        led[topic->link].push_back(copy);
      }
    }
    std::erase_if(copies_, [](const auto& entry) { return !entry.second->isCurrent(); });
    return led;
  }

  // The replica logs a failure, and the next tick tries again.
  Co<void> truncate(std::shared_ptr<replica::Partition> replica) {
    const LeaderEpoch ordered = replica->asLink().truncation()->leaderEpoch;
    if (const Result<void> done = co_await replica->asLink().truncate(); done)
      context_.proposer.add(Proposer::Request::Kind::truncated, *replica, {.leaderEpoch = ordered});
  }

  Shard& shard_;
  CopierOptions options_;
  controller::MetadataFeed& feed_;
  replica::Partitions& partitions_;
  CopyContext context_;
  std::map<TopicIdPartition, std::shared_ptr<PartitionCopy>> copies_;
  std::map<std::string, std::unique_ptr<LinkCopier>> links_;
  Instant hurryUntil_;
  Duration pause_ = 0s;  // the wait that run() is in; 0 during a tick
  // The last tick found no new records and knew every source leader, and the metadata has not changed since.
  bool isQuiet_ = false;
  uint64_t copiedAtTick_ = 0;
  Tasks truncations_, surveys_, ticks_;
  kj::Own<void> subscription_;
};

Copier::Copier(Shard& shard, CopierOptions options, controller::MetadataFeed& feed, replica::Partitions& partitions)
    : impl_(std::make_unique<Impl>(shard, std::move(options), feed, partitions)) {}
Copier::~Copier() noexcept(false) = default;

void Copier::stop() { impl_->stop(); }
std::vector<PartitionStatus> Copier::status() const { return impl_->status(); }
uint64_t Copier::copiedBytes() const { return impl_->copiedBytes(); }

Co<std::vector<PartitionStatus>> statusOfBroker(admin::Context& context) {
  std::vector<PartitionStatus> all;
  for (uint32_t shard = 0; shard < context.shard().count(); ++shard) {
    std::vector<PartitionStatus> rows =
        co_await context.shard().call(shard, [copier = &context.copierOf(shard)] { return copier->status(); });
    std::ranges::move(rows, std::back_inserter(all));
  }
  co_return all;
}

}  // namespace mq::link
