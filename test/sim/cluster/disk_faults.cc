#include "disk_faults.h"

#include <cerrno>

#include "answers.h"
#include "disk_operator.h"
#include "storage/disks.h"

namespace mq::sim {
namespace {

constexpr Duration kDiskReactsWithin = 90s;

std::vector<DirectoryEntry> entriesAt(Broker& broker, const std::string& path) {
  return broker.node.disk().mount(std::make_shared<bool>(false), 0)->list(path);
}

std::optional<storage::DiskState> diskStateAt(const Broker& broker, const std::string& path) {
  if (broker.disks() == nullptr) return std::nullopt;
  for (const storage::DiskStatus& disk : broker.disks()->status())
    if (disk.path == path && disk.isConfigured) return disk.state;
  return std::nullopt;
}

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
  broker.node.disk().attach(broker.logDirs.back(), broker.node.disk().addDisk());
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
    while (broker.disks() == nullptr)
      co_await waitUntil([&] { return broker.disks() != nullptr; },
                         fmt::format("ready: node {} does not start", broker.id()));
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
  disk.setCapacity(disk.used() + (random_.chance(1, 2) ? 0 : random_.below(100'000)));
  co_await fleet_.sleepMs(100, 4000);
  disk.setCapacity(UINT64_MAX);
  ++fleet_.marks["disk-filled"];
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
  co_await drainDisk(workload, broker.node.id(), path).exclusiveJoin(keepOnline(broker));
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
  broker.node.disk().attach(path, broker.node.disk().addDisk());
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
  switch (random_.below(8)) {
    case 0: co_await cutPower(broker); break;
    case 1: co_await fill(broker); break;
    case 2: co_await slowDown(broker); break;
    case 3: co_await startWithoutOne(broker); break;
    case 4: co_await swapMounts(broker); break;
    case 5: co_await drainAndRemove(broker, workload); break;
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
