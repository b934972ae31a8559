#include "disk_faults.h"

#include <cerrno>

#include "answers.h"
#include "disk_operator.h"
#include "storage/disks.h"
#include "storage/partition_directories.h"

namespace mq::sim {
namespace {

constexpr Duration kDiskReactsWithin = 90s;

std::vector<DirectoryEntry> entriesAt(Broker& broker, const std::string& path) {
  return broker.node.disk().mount(std::make_shared<bool>(false), 0)->list(path);
}

DiskSpace spaceAt(Broker& broker, const std::string& path) {
  return broker.node.disk().mount(std::make_shared<bool>(false), 0)->space(path);
}

std::optional<storage::DiskStatus> diskStatusAt(const Broker& broker, const std::string& path) {
  if (broker.disks() == nullptr) return std::nullopt;
  for (const storage::DiskStatus& disk : broker.disks()->status())
    if (disk.path == path && disk.isConfigured) return disk;
  return std::nullopt;
}

std::optional<storage::DiskState> diskStateAt(const Broker& broker, const std::string& path) {
  return diskStatusAt(broker, path).transform([](const storage::DiskStatus& disk) { return disk.state; });
}

// The bytes of the segments of each replica, by the name of its directory.
std::map<std::string, int64_t> replicaBytesAt(Broker& broker, const std::string& path) {
  std::map<std::string, int64_t> sizes;
  for (const DirectoryEntry& replica : entriesAt(broker, path)) {
    if (!replica.isDirectory || !storage::looksLikePartition(replica.name)) continue;
    int64_t& bytes = sizes[replica.name];
    for (const DirectoryEntry& file : entriesAt(broker, fmt::format("{}/{}", path, replica.name)))
      bytes += file.name.ends_with(".log") ? static_cast<int64_t>(file.size) : 0;
  }
  return sizes;
}

// What has been copied to one disk, against the most room that the rest of its files have left. A replica that arrives
// counts with its size at that moment, and with what it gains until it is in sync.
class CopiedBytes {
 public:
  CopiedBytes(Fleet& fleet, Broker& broker, std::string path)
      : fleet_(fleet), broker_(broker), path_(std::move(path)), residents_(replicaBytesAt(broker, path_)) {}

  void check(uint64_t floorBytes) {
    constexpr int64_t kGrowthAtLeader = 20'000;  // between two reviews of a copy
    const std::map<std::string, int64_t> sizes = replicaBytesAt(broker_, path_);
    std::erase_if(residents_, [&](const auto& entry) { return !sizes.contains(entry.first); });
    std::erase_if(arrivals_, [&](const auto& entry) { return !sizes.contains(entry.first); });
    int64_t copied = 0;
    for (const auto& [name, bytes] : sizes) {
      if (residents_.contains(name)) continue;
      Arrival& arrival = arrivals_[name];
      arrival.bytes = arrival.isOver ? std::min(arrival.bytes, bytes) : bytes;
      arrival.isOver |= isInSync(storage::partitionNamed(name));
      copied += arrival.bytes;
    }
    const auto available = static_cast<int64_t>(spaceAt(broker_, path_).available);
    roomMax_ = std::max(roomMax_, available + copied - static_cast<int64_t>(floorBytes));
    if (copied > roomMax_ + kGrowthAtLeader)
      violated("copies-fit: {} of node {} had room for {} bytes, and got {}", path_, broker_.id(), roomMax_, copied);
  }

 private:
  struct Arrival {
    int64_t bytes = 0;
    bool isOver = false;
  };

  bool isInSync(const TopicPartition& name) const {
    const metadata::TopicRef topic = fleet_.metadata.latest().topic(name.topic);
    const metadata::Partition* partition = topic ? topic->partition(name.partition) : nullptr;
    return partition == nullptr || std::ranges::count(partition->isr, broker_.id()) > 0;
  }

  Fleet& fleet_;
  Broker& broker_;
  const std::string path_;
  std::map<std::string, int64_t> residents_;
  std::map<std::string, Arrival> arrivals_;
  int64_t roomMax_ = 0;
};

// Empty: none.
std::string leftoverOn(Broker& broker) {
  if (broker.disks() == nullptr) return "it does not serve";
  for (const storage::MoveStatus& move : broker.disks()->moves())
    if (!move.failure) return fmt::format("{} still moves", move.name);
  std::set<std::string> names;
  for (const std::string& path : broker.directories()) {
    for (const DirectoryEntry& entry : entriesAt(broker, path)) {
      const bool isSecond =
          entry.isDirectory && std::isdigit(entry.name.back()) != 0 && !names.insert(entry.name).second;
      if (isSecond || entry.name.ends_with("-future")) return fmt::format("{}/{} is left", path, entry.name);
    }
  }
  return "";
}

}  // namespace

DiskFaults::DiskFaults(Fleet& fleet) : fleet_(fleet), random_(fleet.random.fork()) {
  for (const auto& broker : fleet_.brokers) {
    if (random_.chance(1, 2)) broker->logDirs.emplace_back("/data");
    for (const uint64_t count = random_.between(2, 3); broker->logDirs.size() < count;) addDisk(*broker);
  }
}

void DiskFaults::addDisk(Broker& broker) {
  broker.logDirs.push_back(fmt::format("/disk{}", ++mounts_));
  attachNewDisk(broker, broker.logDirs.back());
}

// Only a fault makes it small enough to fill.
void DiskFaults::attachNewDisk(Broker& broker, const std::string& path) {
  SimDisk& disk = broker.node.disk().addDisk();
  disk.setCapacity(UINT64_MAX >> random_.below(3));
  broker.node.disk().attach(path, disk);
}

// Not the home, which the common faults strike.
std::string DiskFaults::anyMount(const Broker& broker) {
  std::vector<std::string> paths = broker.logDirs;
  std::erase(paths, "/data");
  return paths[random_.below(paths.size())];
}

Co<void> DiskFaults::waitUntil(std::function<bool()> isDone, std::string violation) {
  fleet_.world.network().heal();
  const Instant limit = fleet_.world.now() + kDiskReactsWithin;
  while (!isDone()) {
    if (fleet_.world.now() > limit) violated("{}", violation);
    fleet_.startAll();
    co_await fleet_.world.sleep(50ms);
  }
}

// Returns soon after a move has renamed its copy, or after a while without one.
Co<void> DiskFaults::nearCommit(Broker& broker) {
  auto renamed = kj::newPromiseAndFulfiller<void>();
  auto watch = [&](const SimDisk::Fault& hook) {
    for (const std::string& path : broker.logDirs) broker.node.disk().diskAt(path).setFault(hook);
  };
  watch([&](DiskOperation operation, const std::string& path) {
    if (operation != DiskOperation::rename || !path.ends_with("-future")) return 0;
    ++fleet_.marks["fault-near-commit"];
    renamed.fulfiller->fulfill();
    return 0;
  });
  KJ_DEFER(watch(nullptr));
  co_await renamed.promise.exclusiveJoin(fleet_.sleepMs(0, 3000));
  co_await fleet_.world.sleep(random_.between(0, 25'000) * 1us);
}

Co<void> DiskFaults::endProcess(Broker& broker) {
  if (random_.chance(1, 3)) co_await fleet_.stop(broker);
  if (broker.node.running()) fleet_.takeDown(broker, random_.chance(2, 3));
  std::swap(broker.logDirs.front(), broker.logDirs[random_.below(broker.logDirs.size())]);
}

Co<void> DiskFaults::bringOnline(Broker& broker) {
  for (int restarts = 0;; ++restarts) {
    const auto serves = [&, late = fleet_.world.now() + kDiskReactsWithin / 2] {
      if (fleet_.world.now() > late) fleet_.liftCapsForLateStart(broker);
      return broker.disks() != nullptr;
    };
    while (broker.disks() == nullptr)
      co_await waitUntil(serves, fmt::format("ready: node {} does not start", broker.id()));
    std::string offline;
    for (const storage::DiskStatus& disk : broker.disks()->status()) {
      if (disk.state != storage::DiskState::online && disk.state != storage::DiskState::forgotten)
        offline = fmt::format("{}: {}", disk.path, disk.reason);
    }
    if (offline.empty()) co_return;
    if (restarts == 1) violated("disk-online: node {}: {}", broker.id(), offline);
    co_await endProcess(broker);
  }
}

Co<void> DiskFaults::keepOnline(Broker& broker) {
  fleet_.world.network().heal();
  if (random_.chance(1, 2)) co_await cutPower(broker);
  for (;;) {
    fleet_.startAll();
    co_await bringOnline(broker);
    co_await fleet_.world.sleep(1s);
  }
}

Co<void> DiskFaults::cutPower(Broker& broker) {
  co_await nearCommit(broker);
  fleet_.takeDown(broker, true);
}

// One call fails, or all from then on. The jobs of the disk may also hang; only a real node has the thread that times
// them.
Co<void> DiskFaults::fail(Broker& broker) {
  co_await nearCommit(broker);
  const std::string path = anyMount(broker);
  fleet_.world.tell("{} of node {} fails", path, broker.id());
  SimDisk& disk = broker.node.disk().diskAt(path);
  if (broker.disks() != nullptr && random_.chance(1, 3)) {
    for (const storage::DiskStatus& one : broker.disks()->status())
      if (one.path == path) broker.node.options().slowDisks[one.index] = {3600s, 3600s};
    co_await fleet_.sleepMs(0, 50);
  }
  disk.setFault(
      [left = static_cast<int>(random_.between(1, 20)), lasts = random_.chance(1, 2)](
          DiskOperation, const std::string&) mutable { return --left == 0 || (lasts && left < 0) ? EIO : 0; });
  co_await fleet_.sleepMs(100, 5000);
  fleet_.marks["disk-failed"] += diskStateAt(broker, path) == storage::DiskState::failed;
  disk.setFault(nullptr);
  broker.node.options().slowDisks.clear();
  co_await endProcess(broker);
}

Co<void> DiskFaults::fill(Broker& broker) {
  co_await nearCommit(broker);
  const std::string path = anyMount(broker);
  fleet_.world.tell("{} of node {} fills", path, broker.id());
  SimDisk& disk = broker.node.disk().diskAt(path);
  const uint64_t capacity = spaceAt(broker, path).total;
  disk.setCapacity(disk.used() + (random_.chance(1, 2) ? 0 : random_.below(100'000)));
  co_await fleet_.sleepMs(100, 4000);
  disk.setCapacity(capacity);
  ++fleet_.marks["disk-filled"];
}

// A disk has little room, while replicas are moved to it and those of a failed disk look for a place.
Co<void> DiskFaults::squeeze(Broker& broker) {
  const std::string path = anyMount(broker), other = anyMount(broker);
  const std::optional<storage::DiskStatus> before = diskStatusAt(broker, path);
  if (!before) co_return;
  fleet_.world.tell("{} of node {} has little room", path, broker.id());
  SimDisk &disk = broker.node.disk().diskAt(path), &failing = broker.node.disk().diskAt(other);
  const uint64_t capacity = spaceAt(broker, path).total;
  disk.setCapacity(disk.used() + before->floorBytes + random_.below(300'000));
  co_await fleet_.world.sleep(2500ms);  // the node measures it
  CopiedBytes copied(fleet_, broker, path);
  if (other != path) failing.setFault([](DiskOperation, const std::string&) { return EIO; });
  for (const Instant end = fleet_.world.now() + random_.between(2, 7) * 1s; fleet_.world.now() < end;) {
    const std::optional<storage::DiskStatus> status = diskStatusAt(broker, path);
    if (!status || status->state != storage::DiskState::online) break;
    copied.check(status->floorBytes);
    co_await fleet_.world.sleep(20ms);
  }
  failing.setFault(nullptr);
  disk.setCapacity(capacity);
  ++fleet_.marks["disk-squeezed"];
  if (other != path) co_await endProcess(broker);
}

// Its jobs wait, and then all of them succeed.
Co<void> DiskFaults::pause(Broker& broker) {
  const std::string path = anyMount(broker);
  const std::optional<storage::DiskStatus> paused = diskStatusAt(broker, path);
  if (!paused) co_return;
  fleet_.world.tell("{} of node {} pauses", path, broker.id());
  for (const Instant end = fleet_.world.now() + random_.between(1, 10) * 1s; fleet_.world.now() < end;) {
    const Duration left = end - fleet_.world.now();
    broker.node.options().slowDisks[paused->index] = {left, left};
    co_await fleet_.world.sleep(100ms);
  }
  broker.node.options().slowDisks.clear();
  ++fleet_.marks["disk-paused"];
  auto isSlow = [&] { return diskStatusAt(broker, path).value_or(storage::DiskStatus()).isSlow; };
  fleet_.marks["disk-withdrawn"] += isSlow();
  co_await waitUntil([&] { return !isSlow(); }, fmt::format("disk-recovers: {} of node {}", path, broker.id()));
}

Co<void> DiskFaults::slowDown(Broker& broker) {
  const auto index = static_cast<DiskIndex>(random_.below(broker.directories().size()));
  fleet_.world.tell("disk {} of node {} is slow", index, broker.id());
  broker.node.options().slowDisks[index] = {0ms, 100ms};
  co_await fleet_.sleepMs(500, 3000);
  co_await cutPower(broker);
  broker.node.options().slowDisks.clear();
  ++fleet_.marks["disk-slowed"];
}

Co<void> DiskFaults::startWithoutOne(Broker& broker) {
  co_await nearCommit(broker);
  co_await endProcess(broker);
  const std::string path = anyMount(broker);
  fleet_.world.tell("{} of node {} is absent", path, broker.id());
  SimDisk& disk = broker.node.disk().diskAt(path);
  broker.node.disk().detach(path);
  fleet_.start(broker);
  co_await fleet_.sleepMs(100, 6000);
  fleet_.marks["disk-missing"] += diskStateAt(broker, path) == storage::DiskState::missing;
  co_await endProcess(broker);
  if (!entriesAt(broker, path).empty()) violated("absent-untouched: node {} wrote to {}", broker.id(), path);
  broker.node.disk().attach(path, disk);
}

Co<void> DiskFaults::swapMounts(Broker& broker) {
  co_await nearCommit(broker);
  co_await endProcess(broker);
  const std::string one = anyMount(broker);
  if (broker.directories().size() == 2) co_return addDisk(broker);
  std::string other = one;
  while (other == one) other = anyMount(broker);
  fleet_.world.tell("{} and {} of node {} are swapped", one, other, broker.id());
  SimDisk& root = broker.node.disk();
  SimDisk& disk = root.diskAt(one);
  root.attach(one, root.diskAt(other));
  root.attach(other, disk);
  ++fleet_.marks["disks-swapped"];
}

Co<void> DiskFaults::drainAndRemove(Broker& broker, Workload& workload) {
  const std::string path = anyMount(broker);
  fleet_.world.tell("{} of node {} is drained", path, broker.id());
  co_await drainDisk(workload, broker.node.id(), path, fleet_.areCapsLifted).exclusiveJoin(keepOnline(broker));
  co_await endProcess(broker);
  fleet_.world.tell("{} of node {} is removed", path, broker.id());
  broker.node.disk().detach(path);
  std::erase(broker.logDirs, path);
  addDisk(broker);
  ++fleet_.marks["disk-drained"];
}

Co<void> DiskFaults::replace(Broker& broker) {
  using enum storage::DiskState;
  co_await nearCommit(broker);
  if (!co_await fleet_.settle()) co_return;
  const std::string path = anyMount(broker), name = fmt::format("{} of node {}", path, broker.id());
  fleet_.world.tell("{} fails for good", name);
  SimDisk& disk = broker.node.disk().diskAt(path);
  disk.setFault([](DiskOperation, const std::string&) { return EIO; });
  co_await fleet_.sleepMs(0, 2000);
  if (diskStateAt(broker, path) == online || random_.chance(1, 4)) co_await endProcess(broker);
  co_await waitUntil([&] { return broker.disks() != nullptr && !disk.isBusy(); }, "disk-released: " + name);
  attachNewDisk(broker, path);
  auto isReplaced = [&] {
    const auto state = diskStateAt(broker, path);
    if (state && state != online && state != forgotten)
      broker.node.shard(0).spawn(broker.disks()->forget(path).ignoreResult());
    return state == online;
  };
  if (!isReplaced() && random_.chance(1, 3)) {
    co_await fleet_.sleepMs(0, random_.chance(1, 2) ? 10 : 2000);
    fleet_.takeDown(broker, true);
  }
  co_await waitUntil(isReplaced, "disk-online: the new " + name);
  ++fleet_.marks["disk-replaced"];
}

Co<void> DiskFaults::restoreSnapshot(Broker& broker) {
  const std::string path = anyMount(broker);
  if (random_.chance(1, 2)) co_await fleet_.stop(broker);
  fleet_.world.tell("a snapshot of {} of node {} is taken", path, broker.id());
  SimDisk& copy = broker.node.disk().snapshot(broker.node.disk().diskAt(path));
  co_await bringOnline(broker);
  co_await fleet_.sleepMs(100, 3000);
  if (!co_await fleet_.settle()) co_return;
  if (random_.chance(1, 2)) co_await fleet_.stop(broker);
  co_await endProcess(broker);
  fleet_.world.tell("{} of node {} is rolled back", path, broker.id());
  broker.node.disk().attach(path, copy);
  ++fleet_.marks["disk-rolled-back"];
}

Co<void> DiskFaults::strike(Workload& workload) {
  Broker& broker = fleet_.anyBroker();
  co_await bringOnline(broker);
  switch (random_.below(10)) {
    case 0: co_await cutPower(broker); break;
    case 1: co_await fill(broker); break;
    case 2: co_await slowDown(broker); break;
    case 3: co_await startWithoutOne(broker); break;
    case 4: co_await swapMounts(broker); break;
    case 5: co_await drainAndRemove(broker, workload); break;
    case 6: co_await squeeze(broker); break;
    case 7: co_await pause(broker); break;
    default: co_await fail(broker);
  }
  co_await bringOnline(broker);
}

Co<void> DiskFaults::destroyOne(Broker& broker) {
  co_await bringOnline(broker);
  if (random_.chance(1, 2)) co_return co_await replace(broker);
  co_await restoreSnapshot(broker);
}

Co<void> DiskFaults::heal() {
  for (const auto& broker : fleet_.brokers) co_await bringOnline(*broker);
}

Co<void> DiskFaults::checkAtRest() {
  const Instant limit = fleet_.world.now() + kDiskReactsWithin;
  for (const auto& broker : fleet_.brokers) {
    while (!leftoverOn(*broker).empty()) {
      if (fleet_.world.now() > limit) violated("one-copy: node {}: {}", broker->id(), leftoverOn(*broker));
      co_await fleet_.world.sleep(200ms);
    }
  }
}

}  // namespace mq::sim
