#include "monitor/resources/disk_watch.h"

#include "admin/disk_layout.h"

namespace mq::monitor {
namespace {

struct WatchedSpace {
  DiskScope scope;
  std::set<DiskIndex> disks = {};
  std::map<std::string, uint64_t> bytesByTopic = {};
};

// `whole` is the result if the layout has no disk that is online.
std::vector<WatchedSpace> watchedSpaces(const admin::DiskLayout& layout, WatchedSpace whole) {
  std::vector<WatchedSpace> spaces;
  for (const auto& group : admin::byFileSystem(layout.disks)) {
    WatchedSpace& space = spaces.emplace_back();
    space.scope.space = {.total = group.front().usage.totalBytes, .available = group.front().usage.availableBytes};
    for (const storage::DiskStatus& disk : group) {
      space.scope.path += (space.disks.empty() ? "" : ",") + disk.path;
      space.disks.insert(disk.index);
    }
    std::set<TopicIdPartition>& replicas = space.scope.replicas.emplace();
    for (const storage::ReplicaOnDisk& replica : layout.replicas) {
      if (replica.bytes == 0 || !space.disks.contains(replica.disk)) continue;
      replicas.insert(replica.id);
      space.bytesByTopic[replica.name.topic] += replica.bytes;
    }
    for (const storage::MoveStatus& move : layout.moves)
      if (!move.failure && space.disks.contains(move.to)) space.bytesByTopic[move.name.topic] += move.copiedBytes;
  }
  if (spaces.empty()) spaces.push_back(std::move(whole));
  return spaces;
}

void suggestDiskMove(NodeId broker, const admin::DiskLayout& layout, const std::vector<admin::DiskMove>& plan,
                     const WatchedSpace& space, ResourceUse& use) {
  const auto helps = [&](const admin::DiskMove& move) { return space.disks.contains(move.replica.disk); };
  const auto move = std::ranges::find_if(plan, helps);
  if (move == plan.end()) return;
  use.notes.insert(use.notes.begin(), fmt::format("Moving {} to {} frees {}.", move->replica.name,
                                                  layout.pathOf(move->to), humanBytes(move->replica.bytes)));
  use.next = fmt::format("mq disk balance {}", broker);
}

}  // namespace

Co<std::vector<DiskWatch::Row>> DiskWatch::measure(std::map<std::string, uint64_t> bytesByTopic) {
  admin::DiskLayout layout;  // a broker with one directory need not list its replicas
  if (context_.disks().isSeveral()) {
    layout = co_await admin::readDiskLayout(context_);
    layout.disks = admin::disksThatCanFill(context_.disks());
  }
  auto spaces = watchedSpaces(layout, {{sampler_.diskSpace()}, {kHomeDisk}, std::move(bytesByTopic)});
  // Deleted topics give way before the disk fills.
  for (const storage::DiskStatus& disk : context_.disks().status())
    for (WatchedSpace& watched : spaces)
      if (watched.disks.contains(disk.index)) watched.scope.space.available += disk.keptBytes;
  std::optional<std::vector<admin::DiskMove>> plan;
  std::vector<Row> rows;
  for (const WatchedSpace& watched : spaces) {
    Trends& trends = trends_[*watched.disks.begin()];
    const DiskSpace& space = watched.scope.space;
    auto used = static_cast<double>(space.total - std::min(space.total, space.available));
    trends.used.add(context_.shard().now(), used);
    for (const auto& topic : watched.bytesByTopic) used -= static_cast<double>(topic.second);
    trends.otherFiles.add(context_.shard().now(), used);
    const DiskForecast forecast =
        co_await forecastDisk(context_, sampler_, watched.scope, trends.used, trends.otherFiles);
    rows.push_back({forecast, diskUse(forecast, watched.bytesByTopic)});
    if (severityOf(rows.back().use) == Severity::info) continue;
    if (!plan) plan = admin::planDiskBalance(layout);
    suggestDiskMove(context_.node(), layout, *plan, watched, rows.back().use);
  }
  std::ranges::stable_sort(rows, {}, [](const Row& row) {
    return std::tuple(severityOf(row.use), row.forecast.fullInMs.value_or(INT64_MAX), -row.use.share());
  });
  co_return std::move(rows);
}

}  // namespace mq::monitor
