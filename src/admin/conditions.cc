#include "admin/conditions.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

namespace mq::admin {
namespace {

constexpr std::string_view kLinkStatus = "mq link status";

// In the order of ConditionId.
constexpr ConditionRow kConditionRows[] = {
    {.name = "no-quorum",
     .summary = "no controller quorum is available",
     .advice = "a majority of the controllers must run, and these nodes must reach them"},
    {.name = "log-directory-failed",
     .summary = "a log directory is offline after an I/O error",
     .advice = "read the error in the broker's log; only a restart opens the directory again",
     .affectsAllTopics = true,
     .storageFault = "its disk has failed"},
    {.name = "disk-failed",
     .summary = "disks are offline after an I/O error",
     .advice = "repair the disk and restart the broker, or replace the disk as the guide to disks shows",
     .isOfOfflineDisk = true},
    {.name = "disk-hung",
     .summary = "disks are offline because they did not respond",
     .advice = "repair the disk, and its broker stops to open it at the next start; or replace it as the guide to "
               "disks shows",
     .isOfOfflineDisk = true},
    {.name = "disk-missing",
     .summary = "brokers have started without some of their disks",
     .advice = "mount the disk and restart the broker, or replace the disk as the guide to disks shows",
     .isOfOfflineDisk = true},
    {.name = "disk-slow",
     .summary = "disks take seconds for each sync, so other replicas take over where they can",
     .advice = "drain a disk that does not recover",
     .affectsAllTopics = true},
    {.name = "writes-refused",
     .summary = "writes are refused because a disk is full",
     .advice = "free or add disk space, lower the retention, or delete topics",
     .affectsAllTopics = true,
     .storageFault = "its disk is full"},
    {.name = "shard-unresponsive",
     .summary = "an event loop does not respond",
     .detail = "It has not reported its state within 3 seconds."},
    {.name = "node-stalled",
     .summary = "nodes send no heartbeats or make no progress",
     .advice = "read the logs of these nodes and of the active controller",
     .isClusterWide = true,
     .detail = "A disk, a shard or the metadata has stood still for a third of node.stall.timeout.ms, or heartbeats "
               "have stopped without a shutdown."},
    {.name = "voter-unavailable",
     .summary = "the controller quorum cannot count on all of its voters",
     .advice = "start or repair these nodes before you stop another voter",
     .isClusterWide = true,
     .detail = "A voter is down, stalled, out of space or behind, or has not regained its vote after a disk change."},
    {.name = "committed-records-set-aside",
     .summary = "brokers keep acknowledged records aside that the cluster no longer serves",
     .advice =
         "on that node, restore the records if you need them, then delete the kept files; see: mq help quarantine"},
    {.name = "replicas-offline",
     .summary = "replicas are corrupt or could not be opened",
     .detail = "Lost files count too; a shard checks about 200 logs a second."},
    {.name = "records-damaged",
     .summary = "replicas have damaged records, at which their consumers stop",
     .advice = "start the brokers of the other replicas. If none has these records, restore the segment, trim the "
               "partition, or give them up with mq log verify --accept-loss; see: mq help recovery",
     .detail = "A sound replica repairs them within seconds."},
    {.name = "coordinator-not-loaded",
     .summary = "a group or transaction coordinator cannot load its partition",
     .advice = "read the broker's log",
     .detail = "The load has failed, or has made no progress for 10 seconds."},
    {.name = "high-watermark-stalled",
     .summary = "producers are waiting for a high watermark that does not advance",
     .advice = "read the logs of the brokers of these partitions",
     .detail = "They have waited for 5 seconds."},
    {.name = "partitions-offline", .summary = "partitions have no leader", .isClusterWide = true, .isInMetadata = true},
    {.name = "partitions-under-min-isr",
     .summary = "partitions reject acks=all because too few replicas are in sync",
     .isInMetadata = true},
    {.name = "broker-fenced", .summary = "registered brokers are fenced", .isClusterWide = true, .isInMetadata = true},
    {.name = "address-shared",
     .summary = "brokers advertise the same address, so clients reach only one of them",
     .advice = "give each broker its own address in advertised.listeners, and restart the changed brokers",
     .isClusterWide = true,
     .affectsAllTopics = true},
    {.name = "certificate-expired",
     .summary = "certificates have expired or are not valid yet",
     .advice = "renew the certificates; the security guide shows how"},
    {.name = "jwks-missing",
     .summary = "brokers have no keys to check OAUTHBEARER tokens",
     .advice = "repair the JWKS endpoint before you restart another broker; the brokers retry by themselves",
     .detail = "A broker is not ready until its first keys arrive."},
    {.name = "tier-unreadable",
     .summary = "records in tiered storage cannot be read",
     .detail = "The store has failed, or an object is missing or damaged."},
    {.name = "tier-failing",
     .summary = "tiered partitions cannot use their store, so local disks keep their records",
     .detail = "The store fails, is the wrong one, is not configured, or is used by another cluster."},
    {.name = "link-late-writes",
     .summary = "the source has records that promoted topics lack",
     .advice = "move the producers that still write to the source, and fetch these records with the named command",
     .next = kLinkStatus},
    {.name = "link-stopped",
     .summary = "topics are no longer copied from their source",
     .advice = "find out what happened at the source before you run the named command",
     .isClusterWide = true,
     .next = kLinkStatus},
    {.name = "link-failing",
     .summary = "the copy from another cluster is failing",
     .advice = "read the error in the link's status; the link retries by itself",
     .next = kLinkStatus},
    {.name = "plugin-hung",
     .summary = "calls into a plugin do not return",
     .detail = "The node needs a restart with a repaired plugin."},
    {.name = "retention-policy-failed",
     .summary = "retention deletes nothing from topics whose retention.policy is missing or fails"},
    {.name = "plugin-failing",
     .summary = "calls into a plugin fail",
     .isProblem = false,
     .detail = "The latest call of an operation failed within the last minute."},
    {.name = "link-incomplete",
     .summary = "a migration waits for an operator",
     .advice = "take the step that the link's status names",
     .isProblem = false,
     .isClusterWide = true,
     .next = kLinkStatus,
     .detail = "A topic is paused or left out, a promotion or return is unfinished, a permission is missing, or the "
               "source of promoted topics does not respond."},
    {.name = "link-lagging",
     .summary = "the source is written faster than it is copied",
     .advice = "watch the lag in the link's status",
     .isProblem = false,
     .next = kLinkStatus,
     .detail = "A partition is over 10 minutes behind."},
    {.name = "voter-alone",
     .summary = "only one of the controllers is a voter, so no leader can be elected while it is down",
     .advice = "make the other controllers voters, as the guide to clusters shows",
     .isProblem = false,
     .isClusterWide = true,
     .detail = "The setting controllers lists several nodes, but the quorum has one voter."},
    {.name = "voters-even",
     .summary = "two voters cannot tolerate a failure",
     .advice = "make a third node a voter, as the guide to clusters shows",
     .isProblem = false,
     .isClusterWide = true,
     .detail = "The cluster has three or more nodes."},
    {.name = "controllers-incomplete",
     .summary = "nodes list only themselves in controllers, so they would found a second cluster on a new disk",
     .advice = "list all voters in the setting controllers of these nodes, and restart them",
     .isProblem = false},
    {.name = "settings-disagree",
     .summary = "nodes are configured with different safety settings",
     .advice = "set the same value in the configuration of every node and restart the changed nodes",
     .isProblem = false,
     .isClusterWide = true,
     .detail = "The safest min.insync.replicas, durability and unclean.leader.election.enable hold."},
    {.name = "cleanup-paused",
     .summary = "retention and compaction are paused, so disk usage grows",
     .advice = "check the retention and cleanup.policy of each topic, then unset log.cleanup.paused",
     .isProblem = false,
     .isClusterWide = true},
    {.name = "balance-blocked",
     .summary = "the controller cannot repair some replicas or relieve a full broker",
     .advice = "do what the reason says; often the cluster needs another broker",
     .isProblem = false,
     .isClusterWide = true},
    {.name = "client-state-filling",
     .summary = "groups, producer ids and transactional ids take more than half of the memory for them",
     .advice = "let the named application reuse its ids, shorten their expiry, or raise client.state.max.bytes",
     .isProblem = false,
     .detail = "None of these settings needs a restart."},
    {.name = "disk-forgotten",
     .summary = "disks were given up and are not replaced yet",
     .advice = "mount an empty disk at the path, or remove the path from log.dirs",
     .isProblem = false,
     .isOfOfflineDisk = true},
    {.name = "disk-move-failed",
     .summary = "replicas could not move to another disk",
     .advice = "repeat or cancel the moves",
     .isProblem = false},
    {.name = "disk-copy-paused",
     .summary = "replicas do not catch up, because no disk of their broker has room for them",
     .advice = "free or add disk space, or reassign these partitions"},
    {.name = "disk-shared",
     .summary = "directories of log.dirs are on the file system of data.dir, which they can fill",
     .advice = "if a disk belongs at such a path, drain the directory and mount the disk",
     .isProblem = false},
    {.name = "certificate-reload-failed",
     .summary = "new key or certificate files cannot be used",
     .advice = "repair the named files before the node restarts",
     .isProblem = false,
     .detail = "The port keeps the previous ones."},
    {.name = "certificate-expiring",
     .summary = "certificates expire within 30 days",
     .advice = "renew the certificates; the security guide shows how",
     .isProblem = false},
    {.name = "peer-port-open",
     .summary = "peer ports still accept plaintext, so anyone who reaches them has full access",
     .advice = "complete the remaining steps of the security guide",
     .isProblem = false,
     .detail = "The setting peer.tls is accept or call."},
    {.name = "security-incomplete",
     .summary = "security is only partly enforced",
     .advice = "complete the remaining steps of the security guide",
     .isProblem = false,
     .detail = "A node has a plaintext listener, no authorizer or an anonymous super user, or allows everyone where no "
               "ACL exists."},
    {.name = "address-closed",
     .summary = "brokers advertise an address that refuses their own connection",
     .advice = "correct the port in advertised.listeners, and restart the broker",
     .detail = "The address is on the broker's own host."},
    {.name = "address-unconfirmed",
     .summary = "brokers advertise an address that refuses their own connection",
     .advice = "correct advertised.listeners, unless clients reach this address through a port mapping",
     .isProblem = false},
    {.name = "conditions-denied",
     .summary = "the brokers' own findings are not shown, because this user lacks Describe on the cluster",
     .advice = "run the command as a user who has that permission",
     .isProblem = false},
    {},
};
static_assert(std::size(kConditionRows) == kConditionCount + 1);

}  // namespace

const ConditionRow& rowOf(ConditionId id) { return kConditionRows[static_cast<size_t>(id)]; }

std::string ConditionItem::toString() const {
  if (partition) return fmt::format("{}-{}: {}", topic, *partition, reason);
  return topic.empty() ? reason : fmt::format("{}: {}", topic, reason);
}

metrics::Condition conditionText(ConditionId id, const std::vector<ConditionItem>& items) {
  const ConditionRow& row = rowOf(id);
  metrics::Condition text{std::string(row.name), row.isProblem, std::string(row.summary), {}};
  for (const ConditionItem& item : items) text.items.push_back(item.toString());
  return text;
}

ConditionId conditionIdOf(const metrics::Condition& reported) {
  const auto* const row = std::ranges::find(kConditionRows, reported.name, &ConditionRow::name);
  return std::min(static_cast<ConditionId>(row - kConditionRows), ConditionId::unknown);
}

ConditionItem parseConditionItem(std::string_view text) {
  const std::string_view name = text.substr(0, text.find_first_of(": "));
  const size_t dash = name.rfind('-');
  int32_t partition = 0;
  const char* const end = name.data() + name.size();
  if (dash == name.npos || !text.substr(name.size()).starts_with(": ") ||
      std::from_chars(name.data() + dash + 1, end, partition) != std::from_chars_result{end, std::errc()})
    return {std::string(text)};
  return {std::string(text.substr(name.size() + 2)), std::string(name.substr(0, dash)), partition};
}

}  // namespace mq::admin
