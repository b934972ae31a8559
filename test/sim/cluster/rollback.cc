#include "rollback.h"

#include <deque>

#include "answers.h"
#include "outages.h"

namespace mq::sim {
namespace {

constexpr Duration kCaughtUpWithin = 120s;

bool isVoter(const metadata::Image& image, NodeId node) {
  return std::ranges::count(image.voters(), node, &metadata::Voter::id) > 0;
}

}  // namespace

Co<void> Rollback::takeCopy() {
  copied_ = &fleet_.anyBroker();
  isCold_ = fleet_.random.chance(1, 2) && co_await fleet_.stop(*copied_);
  fleet_.world.tell("a {} of node {} is taken", isCold_ ? "cold backup" : "snapshot", copied_->node.id());
  copy_.clear();
  auto files = copied_->node.disk().mount(std::make_shared<bool>(false), 0);
  for (std::deque<std::string> directories{"/data"}; !directories.empty(); directories.pop_front()) {
    copy_[directories.front()] = std::nullopt;
    for (const DirectoryEntry& entry : files->list(directories.front())) {
      const std::string path = directories.front() + "/" + entry.name;
      if (entry.isDirectory)
        directories.push_back(path);
      else
        copy_[path] = files->readFile(path, 1_GiB);
    }
  }
  fleet_.start(*copied_);
}

void Rollback::putBack() {
  fleet_.world.tell("the disk of node {} is rolled back", copied_->node.id());
  copied_->node.disk().wipe();
  auto files = copied_->node.disk().mount(std::make_shared<bool>(false), 0);
  for (const auto& [path, content] : copy_) {
    if (!content) {
      files->makeDirectory(path);
      continue;
    }
    const FileRef file = files->open(path, OpenMode::createNew);
    file->write(0, asBytes(*content));
    file->sync();
  }
  files->syncDirectory("/");
  for (const auto& [path, content] : copy_)
    if (!content) files->syncDirectory(path);
  ++fleet_.marks[isCold_ ? "backup-restored" : "snapshot-restored"];
  fleet_.marks["voter-restored"] += isVoter(fleet_.metadata.latest(), copied_->id());
}

// From a settled state, in which the copy has no entry beyond the newest. True: the copied node has applied a later
// one, and the Raft leader has had time to tell the other voters.
Co<bool> Rollback::outgrowCopy() {
  const int64_t copiedAtMost = fleet_.metadata.latest().offset();
  co_await fleet_.sleepMs(1000, 3000);
  if (fleet_.metadata.appliedBy(copied_->id()) <= copiedAtMost) co_return false;
  const uint64_t resets = std::exchange(fleet_.world.network().options().resetOneIn, 0);
  KJ_DEFER(fleet_.world.network().options().resetOneIn = resets);
  co_await fleet_.world.sleep(3s);
  co_return true;
}

void Rollback::crash(Broker& broker) {
  const bool power = fleet_.isSynced && fleet_.random.chance(1, 3);
  if (power && &broker != copied_) isKnownStale_ = false;  // a voter does not sync what it has heard
  fleet_.takeDown(broker, power);
}

Co<void> Rollback::stopOrCrash(Broker& broker) {
  if (fleet_.random.chance(1, 2)) co_await fleet_.stop(broker);
  if (broker.node.running()) crash(broker);
}

Co<int64_t> Rollback::takeDownOne() {
  co_await stopOrCrash(*copied_);
  co_return fleet_.metadata.latest().offset();
}

Co<int64_t> Rollback::takeDownAll() {
  ++fleet_.marks["restored-while-all-down"];
  const bool isAtOnce = fleet_.random.chance(1, isKnownStale_ ? 4 : 2);  // otherwise the voters differ
  int64_t committed = fleet_.metadata.latest().offset();
  for (Broker* broker : fleet_.shuffled()) {
    if (isAtOnce) {
      crash(*broker);
      continue;
    }
    co_await stopOrCrash(*broker);
    if (broker == copied_) committed = fleet_.metadata.latest().offset();
    co_await fleet_.sleepMs(0, 1000);
  }
  co_return committed;
}

bool Rollback::couldOutvote(int64_t committed) const {
  const metadata::Image& image = fleet_.metadata.latest();
  if (!isVoter(image, copied_->id())) return false;
  const auto lacking = std::ranges::count_if(image.voters(), [&](const metadata::Voter& voter) {
    return voter.id == copied_->id() || fleet_.metadata.appliedBy(voter.id) < committed;
  });
  return static_cast<size_t>(lacking) > image.voters().size() / 2;
}

Co<void> Rollback::startInAnyOrder(int64_t committed) {
  const bool startsLast = !isKnownStale_ && couldOutvote(committed);
  fleet_.marks["restored-voter-could-outvote"] += isKnownStale_ && couldOutvote(committed);
  // The worst order: the nodes that know least start first, and have time to elect leaders among themselves.
  const bool isWorstOrder = fleet_.random.chance(1, 2);
  std::vector<Broker*> order = fleet_.shuffled();
  auto knowledge = [&](Broker* broker) { return broker == copied_ ? -1 : fleet_.metadata.appliedBy(broker->id()); };
  if (isWorstOrder) std::ranges::stable_sort(order, {}, knowledge);
  for (Broker* broker : order) {
    if (broker->node.running() || (broker == copied_ && startsLast)) continue;
    if (!isWorstOrder && fleet_.random.chance(1, 2)) co_await fleet_.world.sleep(fleet_.downTime());
    fleet_.start(*broker);
    if (isWorstOrder) co_await fleet_.sleepMs(2000, 5000);
  }
  fleet_.marks["restored-voter-last"] += startsLast;
  const Instant limit = fleet_.world.now() + kCaughtUpWithin;
  while (startsLast && couldOutvote(committed)) {
    if (fleet_.world.now() > limit) violated("ready: the voters that were not rolled back do not catch up");
    co_await fleet_.world.sleep(10ms);
  }
  fleet_.start(*copied_);
}

Co<void> Rollback::restore() {
  if (copied_ == nullptr) co_return;
  if (!co_await fleet_.settle()) co_return;
  isKnownStale_ = false;
  if (fleet_.random.chance(1, 2)) {
    isKnownStale_ = co_await outgrowCopy();
    if (!co_await fleet_.settle()) co_return;
  }
  // Some ISRs then change all the time: their followers hold all that is committed, so they leave and come back.
  if (fleet_.random.chance(1, 3)) co_await strandLeaders(fleet_, *copied_);
  const int64_t committed = co_await (fleet_.random.chance(1, isKnownStale_ ? 4 : 2) ? takeDownOne() : takeDownAll());
  putBack();
  co_await startInAnyOrder(committed);
  copied_ = nullptr;
}

}  // namespace mq::sim
