// The conditions that a node can report, with one row each. Rules read the typed values. Between programs a condition
// travels as text (metrics::Condition), which only this file writes and parses. Pure.
#pragma once
#include <map>
#include <optional>

#include "base/types.h"
#include "metrics/condition.h"

namespace mq::admin {

// The most serious first. conditions.cc has a row for each.
enum class ConditionId : uint8_t {
  noQuorum,
  directoryFailed,
  diskFailed,
  diskHung,
  diskMissing,
  diskSlow,
  writesRefused,
  shardUnresponsive,
  nodeStalled,
  voterUnavailable,
  setAside,
  replicasOffline,
  recordsDamaged,
  coordinatorNotLoaded,
  stalled,
  partitionsOffline,
  underMinInSync,
  brokerFenced,
  addressShared,
  certificateExpired,
  jwksMissing,
  tierUnreadable,
  tierFailing,
  linkLateWrites,
  linkStopped,
  linkFailing,
  pluginHung,
  retentionPolicyFailed,
  pluginFailing,
  linkIncomplete,
  linkLagging,
  voterAlone,
  votersEven,
  controllersIncomplete,
  settingsDisagree,
  cleanupPaused,
  balanceBlocked,
  clientStateFilling,
  diskForgotten,
  diskMoveFailed,
  diskCopyPaused,
  diskShared,
  certificateReloadFailed,
  certificateExpiring,
  peerPortOpen,
  securityIncomplete,
  addressClosed,       // the broker's own connection to its advertised address was refused
  addressUnconfirmed,  // the same, but a port mapping may be the reason
  denied,              // takes the place of all others for a user who may not see them
  unknown,             // of a newer node
};
inline constexpr size_t kConditionCount = static_cast<size_t>(ConditionId::unknown);

struct ConditionRow {
  std::string_view name, summary;
  std::string_view advice = "read the log of the named broker";
  bool isProblem = true;
  bool isClusterWide = false;  // every node reports the same items, so they do not name the reporting node
  bool isInMetadata = false;   // the rules find it there, with more detail
  bool affectsAllTopics = false;
  bool isOfOfflineDisk = false;        // one of several; the broker goes on
  std::string_view storageFault = {};  // why the broker cannot write
  std::string_view next = {};          // the command that shows more
  std::string_view detail = {};        // sentences for the reference
};
const ConditionRow& rowOf(ConditionId id);

struct ConditionItem {
  std::string reason;
  std::string topic = {};  // empty: it is about something else, which the reason names
  std::optional<int32_t> partition = std::nullopt;

  bool isOfInternalTopic() const { return topic.starts_with("__"); }
  std::string toString() const;  // "orders-3: REASON"
  friend bool operator==(const ConditionItem&, const ConditionItem&) = default;
};
using Conditions = std::map<ConditionId, std::vector<ConditionItem>>;

metrics::Condition conditionText(ConditionId id, const std::vector<ConditionItem>& items = {});
ConditionId conditionIdOf(const metrics::Condition& reported);
// Takes a partition from the start of the text, if there is one.
ConditionItem parseConditionItem(std::string_view text);

}  // namespace mq::admin
