// Lists the disks of brokers, moves replicas between them, and gives failed ones up.
#include <map>
#include <set>

#include "admin/changes.h"
#include "admin/cluster.h"
#include "admin/disk_layout.h"
#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/kept_copies.h"
#include "api/kept_survey.h"
#include "api/list_cache.h"
#include "api/metadata_change.h"
#include "api/previewed.h"
#include "api/routes/tables.h"
#include "api/typed_json.h"
#include "base/wording.h"

namespace mq::api {
namespace {

constexpr std::string_view kOwnDisksRoute = "disks.own";
constexpr Duration kOwnDisksTimeout = 5s;
constexpr size_t kLastCopiesNamed = 20;

using DiskMoves = std::vector<admin::DiskMove>;

Co<Result<admin::DiskLayout>> authorizedLayout(Call& call, Operation operation) {
  if (auto allowed = authorizeOnCluster(call, operation); !allowed) co_return allowed.failure();
  co_return co_await admin::readDiskLayout(call.context);
}

void auditDiskChange(Call& call, std::string_view action, Error outcome, std::string_view detail) {
  call.context.audit().changed(call.principal, action, security::Resource::cluster().toString(), outcome, detail);
}

void reportDiskChange(Call& call, std::string_view action, Error outcome, const std::string& path,
                      std::string_view what) {
  auditDiskChange(call, action, outcome, path);
  if (outcome != Error::none) return;
  admin::recordChange(call.context, call.principal, "disk-changed",
                      {.subject = fmt::format("broker:{}", call.context.node()),
                       .summary = fmt::format("disk {} of broker {} {}", path, call.context.node(), what),
                       .note = "No command takes it back."});
}

// --- reading

Json diskStatusRow(NodeId broker, const admin::DiskLayout& layout, const storage::DiskStatus& disk,
                   uint64_t keptBytes) {
  uint64_t replicas = 0, bytes = 0, leaving = 0;
  for (const storage::ReplicaOnDisk& replica : layout.replicas) {
    if (replica.disk != disk.index || !replica.isPlaced) continue;
    ++replicas;
    bytes += replica.bytes;
  }
  for (const storage::MoveStatus& move : layout.moves) leaving += move.from == disk.index && !move.failure ? 1 : 0;
  const auto ifOnline = [&](uint64_t value) { return disk.state == storage::DiskState::online ? Json(value) : Json(); };
  return {{"broker", broker.value()},
          {"path", disk.path},
          {"id", disk.id.toString()},
          {"state", admin::diskStateName(disk.state)},
          {"reason", nullIfEmpty(disk.reason)},
          {"metadata", disk.isHome},
          {"cordoned", disk.isCordoned},
          {"full", disk.shortage != DiskShortage::none},
          {"replicas", replicas},
          {"leaving", leaving},
          {"size", ifOnline(bytes)},
          {"kept", ifOnline(keptBytes)},
          {"free", ifOnline(disk.usage.availableBytes)},
          {"total", ifOnline(disk.usage.totalBytes)}};
}

// Leaves the access check to its caller.
Reply ownDiskRows(Call& call) {
  admin::DiskLayout layout = co_await admin::readDiskLayout(call.context);
  std::map<DiskIndex, uint64_t> kept = co_await keptBytesByDisk(call.context);
  std::ranges::stable_sort(layout.disks, {}, &storage::DiskStatus::path);
  Json items = Json::array();
  for (const storage::DiskStatus& disk : layout.disks)
    items.push_back(diskStatusRow(call.context.node(), layout, disk, kept[disk.index]));
  co_return Json{{"items", std::move(items)}};
}

Reply getDisks(Call& call) {
  if (auto allowed = authorizeOnCluster(call, Operation::describe); !allowed) co_return allowed.failure();
  std::vector<BrokerReply> replies;
  if (call.has("broker")) {
    const auto id = registeredBroker(call);
    if (!id) co_return id.failure();
    Result<Json> own = co_await call.askBroker(*id, kOwnDisksRoute, {}, kOwnDisksTimeout);
    replies.push_back({*id, std::move(own)});
  } else {
    replies = co_await call.askBrokers(kOwnDisksRoute, {}, kOwnDisksTimeout);
  }
  std::vector<NodeId> unavailable;
  const std::vector<Json> items = joinedRows<Json>(replies, "items", unavailable);
  co_return Json{{"items", items}, {"unavailable_brokers", nodeList(unavailable)}};
}

Json diskReplicaRow(const admin::DiskLayout& layout, const storage::ReplicaOnDisk& replica) {
  return {{"topic", replica.name.topic},
          {"partition", replica.name.partition},
          {"path", layout.pathOf(replica.disk)},
          {"size", layout.isOnline(replica.disk) ? Json(replica.bytes) : Json()}};
}

Json diskProgressRow(const admin::DiskLayout& layout, const storage::MoveStatus& move) {
  const char* const activity = move.isRunning ? "copying" : "waiting";
  return {{"to", layout.pathOf(move.to)},
          {"state", move.failure ? "failed" : activity},
          {"copied", move.copiedBytes},
          {"reason", move.failure ? Json(move.failure->message) : Json()}};
}

std::map<TopicIdPartition, const storage::MoveStatus*> movesById(const admin::DiskLayout& layout) {
  std::map<TopicIdPartition, const storage::MoveStatus*> moves;
  for (const storage::MoveStatus& move : layout.moves) moves[move.id] = &move;
  return moves;
}

struct ListedReplicas : admin::DiskLayout {
  size_t size() const { return replicas.size(); }
};

Reply getDiskReplicas(Call& call) {
  CachedList<ListedReplicas> layout(call, "disk replicas");
  if (!layout) {
    auto found = co_await authorizedLayout(call, Operation::describe);
    if (!found) co_return found.failure();
    const auto moving = movesById(*found);
    std::erase_if(found->replicas, [&, onlyMoving = call.flag("moving")](const storage::ReplicaOnDisk& replica) {
      return !replica.isPlaced || (onlyMoving && !moving.contains(replica.id));
    });
    std::ranges::sort(found->replicas, {}, &storage::ReplicaOnDisk::name);
    layout.set({std::move(*found)});
  }
  auto moves = movesById(*layout);
  const auto keyOf = [](const storage::ReplicaOnDisk& one) { return partitionKey(one.name.topic, one.name.partition); };
  Json result = Json::object();
  for (const storage::ReplicaOnDisk& replica : pageOf(call, layout->replicas, keyOf, result)) {
    Json row = diskReplicaRow(*layout, replica);
    row["move"] = moves.contains(replica.id) ? diskProgressRow(*layout, *moves[replica.id]) : Json();
    result["items"].push_back(std::move(row));
  }
  co_return std::move(result);
}

// --- moving

config::Alteration cordonChange(config::AlterOp op, const std::string& path) {
  return {.name = "cordoned.log.dirs", .op = op, .value = path};
}

// Also applies the argument `rate`.
Co<Result<void>> changeDiskSettings(Call& call, std::optional<config::Alteration> cordon) {
  std::vector<config::Alteration> changes;
  if (cordon) changes.push_back(*cordon);
  if (call.has("rate")) {
    const int64_t rate = call.integer("rate");
    changes.push_back(
        alterationOf("replica.alter.log.dirs.io.max.bytes.per.second", std::to_string(rate > 0 ? rate : INT64_MAX)));
  }
  if (changes.empty()) co_return Result<void>();
  const metadata::ConfigResource self{metadata::ResourceType::broker, fmt::to_string(call.context.node())};
  co_return co_await changeSettings(call, self, std::move(changes));
}

// All requests are made before the first wait, so that they share their writes.
Reply requestDiskMoves(Call& call, const admin::DiskLayout& layout, DiskMoves plan) {
  Json rows = Json::array();
  std::vector<kj::Promise<Result<void>>> requests;
  for (const admin::DiskMove& move : plan) {
    rows.push_back(diskReplicaRow(layout, move.replica));
    rows.back()["to"] = layout.pathOf(move.to);
    rows.back()["refusal"] = nullptr;
    if (!call.isDryRun()) requests.push_back(call.context.disks().move(move.replica.id, layout.pathOf(move.to)));
  }
  std::map<TopicIdPartition, DiskIndex> underWay;  // so that a cancellation is a change too
  for (const storage::MoveStatus& move : layout.moves)
    if (!move.failure) underWay[move.id] = move.to;
  for (size_t i = 0; i < requests.size(); ++i) {
    const Result<void> stored = co_await requests[i];
    const DiskIndex former = underWay.try_emplace(plan[i].replica.id, plan[i].replica.disk).first->second;
    if (!stored) rows[i]["refusal"] = stored.failure().message;
    auditDiskChange(call, "AlterReplicaLogDirs", stored.errorCode(),
                    fmt::format("{} to {}", plan[i].replica.name, layout.pathOf(plan[i].to)));
    if (stored)
      admin::recordDiskMove(call.context, call.principal, plan[i].replica.name, layout.pathOf(former),
                            layout.pathOf(plan[i].to));
  }
  co_return Json{{"moves", std::move(rows)}, {"dry_run", call.isDryRun()}};
}

// Kept bytes give way to a move, but only if the drain needs their space.
Co<Result<DiskMoves>> drainPlanOf(Call& call, admin::DiskLayout layout) {
  const auto disk = layout.find(call.text("path"));
  if (!disk) co_return disk.failure();
  if (Result<DiskMoves> plan = admin::planDiskDrain(layout, *disk)) co_return std::move(plan);
  std::map<DiskIndex, uint64_t> kept = co_await keptBytesByDisk(call.context);
  for (storage::DiskStatus& target : layout.disks) target.usage.availableBytes += kept[target.index];
  std::map<TopicIdPartition, uint64_t> hidden = co_await hiddenBytesByReplica(call.context);
  for (storage::ReplicaOnDisk& replica : layout.replicas) replica.bytes -= std::min(replica.bytes, hidden[replica.id]);
  co_return admin::planDiskDrain(layout, *disk);
}

// The argument `previewed`, if there is one. A new plan would differ from it as soon as the replicas grow.
Result<DiskMoves> previewedDiskMoves(const Call& call, const admin::DiskLayout& layout) {
  DiskMoves moves;
  if (!call.has("previewed")) return moves;
  std::map<TopicPartition, const storage::ReplicaOnDisk*> unnamed;
  for (const storage::ReplicaOnDisk& replica : layout.replicas)
    if (replica.isPlaced && layout.isOnline(replica.disk)) unnamed[replica.name] = &replica;
  for (const Json& row : call.at("previewed")) {
    const auto replica = unnamed.extract({row.at("topic").get<std::string>(), row.at("partition").get<int32_t>()});
    const auto target = std::ranges::find_if(layout.disks, [&](const storage::DiskStatus& disk) {
      return disk.state == storage::DiskState::online && !disk.isCordoned && row.at("to") == disk.path;
    });
    if (replica.empty() || row.at("path") != layout.pathOf(replica.mapped()->disk) || target == layout.disks.end())
      return changedSincePreview("The disks or their replicas have changed");
    moves.push_back({*replica.mapped(), target->index});
  }
  return moves;
}

std::map<TopicIdPartition, DiskIndex> diskTargetsOf(const DiskMoves& moves) {
  std::map<TopicIdPartition, DiskIndex> targets;
  for (const admin::DiskMove& move : moves) targets[move.replica.id] = move.to;
  return targets;
}

Reply postDiskDrain(Call& call) {
  const auto before = co_await authorizedLayout(call, Operation::alter);
  if (!before) co_return before.failure();
  const auto trial = co_await drainPlanOf(call, *before);
  if (!trial) co_return trial.failure();
  const auto previewed = previewedDiskMoves(call, *before);
  if (!previewed) co_return previewed.failure();
  const auto shown = diskTargetsOf(*previewed);
  const auto isShown = [&](const admin::DiskMove& move) { return shown.contains(move.replica.id); };
  if (call.has("previewed") && !std::ranges::all_of(*trial, isShown))
    co_return changedSincePreview("The disk has taken more replicas");
  const auto disk = before->find(call.text("path"));
  const LostCopies lost = co_await findLostCopies(call, {call.context.node()}, disk->path);
  if (const Result<void> spare = lost.check(); !spare) co_return spare.failure();
  std::optional<config::Alteration> cordon;
  if (!disk->isCordoned) cordon = cordonChange(config::AlterOp::append, disk->path);
  if (const Result<void> set = co_await changeDiskSettings(call, cordon); !set) co_return set.failure();
  // The disk may have taken more replicas until the cordon applied.
  const admin::DiskLayout layout = co_await admin::readDiskLayout(call.context);
  auto plan = co_await drainPlanOf(call, layout);
  if (!plan) co_return plan.failure();
  for (admin::DiskMove& move : *plan)
    if (isShown(move)) move.to = shown.at(move.replica.id);
  Result<Json> result = co_await requestDiskMoves(call, layout, *plan);
  if (result && !lost.warnings.empty()) (*result)["warnings"] = lost.warnings;
  co_return result;
}

Reply postDiskBalance(Call& call) {
  const auto layout = co_await authorizedLayout(call, Operation::alter);
  if (!layout) co_return layout.failure();
  auto plan = previewedDiskMoves(call, *layout);
  if (!plan) co_return plan.failure();
  if (!call.has("previewed")) *plan = admin::planDiskBalance(*layout);
  if (const Result<void> set = co_await changeDiskSettings(call, std::nullopt); !set) co_return set.failure();
  co_return co_await requestDiskMoves(call, *layout, std::move(*plan));
}

Reply postDiskCancel(Call& call) {
  const auto layout = co_await authorizedLayout(call, Operation::alter);
  if (!layout) co_return layout.failure();
  DiskMoves plan;
  for (const storage::MoveStatus& move : call.context.disks().moves())
    if (layout->isOnline(move.from)) plan.push_back({{move.id, move.name, move.from, move.totalBytes}, move.from});
  co_return co_await requestDiskMoves(call, *layout, std::move(plan));
}

Reply postDiskResume(Call& call) {
  const auto layout = co_await authorizedLayout(call, Operation::alterConfigs);
  if (!layout) co_return layout.failure();
  const auto disk = layout->find(call.text("path"));
  const std::string path = disk ? disk->path : call.text("path");  // the setting may name a disk that is gone
  std::vector<std::string> spellings = call.context.settings().cordonedLogDirs.items;
  std::erase_if(spellings, [&](const std::string& item) { return !storage::namesDisk(item, path); });
  if (!spellings.empty()) {
    const config::Alteration cordon =
        cordonChange(config::AlterOp::subtract, fmt::to_string(fmt::join(spellings, ",")));
    if (const Result<void> set = co_await changeDiskSettings(call, cordon); !set) co_return set.failure();
  } else if (!disk) {
    co_return disk.failure();
  } else if (disk->isCordoned) {
    co_return failure(Error::policyViolation, "The disk {} was not drained. Change {} so that it takes replicas.", path,
                      disk->isConfigured ? "cordoned.log.dirs" : "log.dirs");
  }
  co_return Json{{"dry_run", call.isDryRun()}};
}

// --- failed disks

Result<void> checkLossAccepted(const Call& call, std::vector<std::string> lastCopies) {
  const auto accepted = call.at("lose").get<std::set<std::string>>();
  const size_t count = lastCopies.size();
  std::erase_if(lastCopies, [&](const std::string& name) { return accepted.contains(name); });
  if (lastCopies.empty()) return {};
  lastCopies.resize(std::min(lastCopies.size(), kLastCopiesNamed));
  return failure(Error::policyViolation,
                 "The disk holds the last known copy of {}, and the request does not accept the loss of {}. A dry "
                 "run lists them all.",
                 counted(count, "partition"), fmt::join(lastCopies, ", "));
}

Reply postDiskForget(Call& call) {
  const auto layout = co_await authorizedLayout(call, Operation::alter);
  if (!layout) co_return layout.failure();
  const auto disk = layout->find(call.text("path"));
  if (!disk) co_return disk.failure();
  if (disk->state == storage::DiskState::online)
    co_return failure(Error::policyViolation, "The disk {} is online. Drain it, and remove it from log.dirs.",
                      disk->path);
  // A broker that is cut off does not know which other copies are left.
  if (const auto quorum = co_await admin::describeQuorum(call.context, call.principal); !quorum)
    co_return quorum.failure();
  std::vector<std::string> lastCopies;
  for (const TopicPartition& name : admin::lastCopiesOn(*layout, disk->path, call.context.image(), call.context.node()))
    lastCopies.push_back(fmt::to_string(name));
  if (!call.isDryRun()) {
    Result<void> done = checkLossAccepted(call, lastCopies);
    if (done) done = co_await call.context.disks().forget(disk->path);
    reportDiskChange(call, "ForgetDisk", done.errorCode(), disk->path, "was given up");
    if (!done) co_return done.failure();
  }
  co_return Json{{"last_copies", lastCopies}, {"dry_run", call.isDryRun()}};
}

// --- the table

constexpr Field kDiskPath = field("path", text(0, 4096), "The path of the disk.");
constexpr Field kDiskRate = optional(
    "rate", integer(0), "Limit all moves of the broker to these bytes per second, from now on. 0 ends the limit.");
constexpr Field kDiskReplicaSize = field("size", integer(0).orNull(), "Its bytes; null unless the disk is online.");

constexpr Field kDiskStatusRow[] = {
    kBrokerArgument,
    kDiskPath,
    field("id", text(), "The id of the directory. It stays the same under another path."),
    field("state", oneOf("online|failed|hung|missing|forgotten"), "mq-disks(7) explains the states."),
    field("reason", text().orNull(), "Why the disk is not online."),
    field("metadata", boolean(), "Whether it is the node's data.dir, which cannot be removed."),
    field("cordoned", boolean(), "Whether new replicas avoid it."),
    field("full", boolean(), "Whether it refuses writes for lack of space."),
    field("replicas", integer(0), "The replicas on it. A replica gets its disk with its first record."),
    field("leaving", integer(0), "Those of them that are moving to another disk."),
    field("size", integer(0).orNull(), "The bytes of its logs. The sizes are null unless the disk is online."),
    optional("kept", integer(0).orNull(),
             "The bytes of deleted topics and records that can be restored. They give way before a write is refused."),
    field("free", integer(0).orNull(), "The usable bytes of its file system."),
    field("total", integer(0).orNull(), "The size of its file system."),
};
constexpr Field kDiskListArguments[] = {optional("broker", integer(0, INT32_MAX), "List only this broker's disks.")};
constexpr Field kDiskListResult[] = {
    field("items", listOf(object("LogDirectory", kDiskStatusRow)), "By broker and path."), kUnavailableResult};

constexpr Field kDiskProgressRow[] = {
    field("to", text(), "The path of the target."),
    field("state", oneOf("waiting|copying|failed"), "Each target receives one replica at a time."),
    field("copied", integer(0), "The bytes that the target has."),
    field("reason", text().orNull(), "Why the move failed."),
};
constexpr Field kDiskReplicaRow[] = {
    kTopicArgument, kPartitionArgument, kDiskPath, kDiskReplicaSize,
    field("move", object("DiskMoveProgress", kDiskProgressRow).orNull(), "Its move to another disk, if any.")};
constexpr Field kDiskReplicasArguments[] = {
    kBrokerArgument, optional("moving", boolean(), "List only the replicas that have a move.", "false"), kLimitArgument,
    kAfterArgument};
constexpr Field kDiskReplicasResult[] = {
    field("items", listOf(object("DiskReplica", kDiskReplicaRow)), "By topic and partition."), kTotalResult,
    kNextResult};

constexpr Field kDiskMoveRow[] = {
    kTopicArgument,
    kPartitionArgument,
    kDiskPath,
    kDiskReplicaSize,
    field("to", text(), "The path of the target. If it equals `path`, the replica's move is canceled."),
    field("refusal", text().orNull(), "Why the broker refused this move.")};
constexpr Field kDiskMovesResult[] = {
    field("moves", listOf(object("DiskMove", kDiskMoveRow)), "The moves of this request. They run after the response."),
    optional("warnings", listOf(text()), "Present if a drained disk has copies of deleted topics, which do not move."),
    kDryRunResult};
constexpr Field kPreviewedDiskMove[] = {kTopicArgument, kPartitionArgument, kDiskPath,
                                        field("to", text(0, 4096), "The path of the target.")};
constexpr Field kPreviewedDiskMoves = optional("previewed", listOf(object(kPreviewedDiskMove)),
                                               "The moves of a dry run. Make these, or refuse if they no longer fit.");
constexpr Field kDiskDrainArguments[] = {kBrokerArgument, kDiskPath, kDiskRate, kPreviewedDiskMoves, kDryRunArgument};
constexpr Field kDiskBalanceArguments[] = {kBrokerArgument, kDiskRate, kPreviewedDiskMoves, kDryRunArgument};
constexpr Field kDiskCancelArguments[] = {kBrokerArgument, kDryRunArgument};
constexpr Field kDiskChangeArguments[] = {kBrokerArgument, kDiskPath, kDryRunArgument};
constexpr Field kDiskChangeResult[] = {kDryRunResult};
constexpr Field kDiskForgetArguments[] = {
    kBrokerArgument, kDiskPath,
    optional("lose", listOf(text(1, 300)),
             "The `last_copies` of a dry run. The request fails if the disk holds any other last copy.", "[]"),
    kDryRunArgument};
constexpr Field kDiskForgetResult[] = {
    field("last_copies", listOf(text()),
          "The partitions, such as orders-3, of which no running broker has a complete copy."),
    kDryRunResult};

constexpr Route kDiskRoutes[] = {
    {.name = "disks.list",
     .path = "/disks",
     .summary = "List the disks of the brokers with their state and space.",
     .needs = "Describe on the cluster",
     .arguments = kDiskListArguments,
     .result = kDiskListResult,
     .isOnKafkaPort = true,
     .handle = getDisks},
    {.name = "disks.replicas",
     .path = "/brokers/{broker}/disks/replicas",
     .summary = "List the replicas of a broker with their disks and the progress of their moves.",
     .needs = "Describe on the cluster",
     .arguments = kDiskReplicasArguments,
     .result = kDiskReplicasResult,
     .place = RunsAt::broker,
     .isOnKafkaPort = true,
     .handle = getDiskReplicas},
    {.name = "disks.drain",
     .method = Method::post,
     .path = "/brokers/{broker}/disks/drain",
     .summary = "Cordon a disk, and move its replicas to the broker's other disks.",
     .needs = "Alter and AlterConfigs on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kDiskDrainArguments,
     .result = kDiskMovesResult,
     .place = RunsAt::broker,
     .isOnKafkaPort = true,
     .handle = postDiskDrain},
    {.name = "disks.resume",
     .method = Method::post,
     .path = "/brokers/{broker}/disks/resume",
     .summary = "Let a drained disk take replicas again.",
     .needs = "AlterConfigs on the cluster",
     .admit = needsAccess<Operation::alterConfigs>,
     .arguments = kDiskChangeArguments,
     .result = kDiskChangeResult,
     .place = RunsAt::broker,
     .isOnKafkaPort = true,
     .handle = postDiskResume},
    {.name = "disks.balance",
     .method = Method::post,
     .path = "/brokers/{broker}/disks/balance",
     .summary = "Move replicas until the disks of a broker are about equally full.",
     .needs = "Alter on the cluster, and AlterConfigs for a rate",
     .admit = needsAccess<Operation::alter>,
     .arguments = kDiskBalanceArguments,
     .result = kDiskMovesResult,
     .place = RunsAt::broker,
     .isOnKafkaPort = true,
     .handle = postDiskBalance},
    {.name = "disks.cancel",
     .method = Method::post,
     .path = "/brokers/{broker}/disks/cancel",
     .summary = "Cancel all moves between the disks of a broker.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kDiskCancelArguments,
     .result = kDiskMovesResult,
     .place = RunsAt::broker,
     .isOnKafkaPort = true,
     .handle = postDiskCancel},
    {.name = "disks.forget",
     .method = Method::post,
     .path = "/brokers/{broker}/disks/forget",
     .summary = "Give up a disk that is not online, with its replicas.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kDiskForgetArguments,
     .result = kDiskForgetResult,
     .place = RunsAt::broker,
     .isOnKafkaPort = true,
     .handle = postDiskForget},
    {.name = kOwnDisksRoute, .handle = ownDiskRows},
};

}  // namespace

std::span<const Route> diskRoutes() { return kDiskRoutes; }

}  // namespace mq::api
