// The table of all that is limited or can grow in a broker, and the one rule that judges its rows. Pure.
#pragma once
#include "monitor/resources/holders.h"
#include "monitor/resources/trend.h"

namespace mq::monitor {

enum class Resource : uint8_t {
  disk,
  inodes,
  connections,
  addressConnections,
  descriptors,
  memory,
  pauses,
  requestMemory,
  requestTime,
  replicas,
  fetchSessions,
  shareSessions,
  groups,
  groupMembers,
  committedOffsets,
  transactionalIds,
  producerIds,
};

struct ResourceRow {
  std::string_view name;  // in the API and the metrics
  std::string_view noun;  // completes "runs out of"
  bool isBytes = false;
  std::string_view unit = {};
  std::string_view atLimit = {};  // what happens there; empty: nothing fails, and the row raises no warning
  int warnsAtPercent = 80;
  int forecastsFromPercent = 0;
  uint64_t leakFrom = 0;                       // without a limit: so much in one holder is suspicious; 0: nothing is
  uint64_t unusualFrom = 0;                    // without a limit: so much is a warning; 0: nothing is
  std::string_view advice = {}, setting = {};  // the latter can be its limit
  std::string_view next = "mq doctor";
  std::string_view reachedCause = "limit-reached", nearCause = "limit-near";
};
const ResourceRow& rowOf(Resource resource);

// What a measurement has found for one row.
struct ResourceUse {
  Resource resource = Resource::disk;
  uint64_t used = 0;
  std::optional<uint64_t> limit = std::nullopt;
  std::vector<Holder> holders = {};     // the one to blame first
  std::vector<std::string> notes = {};  // evidence that only this row has
  double rise = 0;                      // within the last hour
  std::optional<Growth> growth = std::nullopt;
  std::optional<int64_t> fullInMs = std::nullopt;  // only if the samples support a forecast
  bool isFirstHolderFastest = false;               // it is blamed for its growth, and not for its size
  std::string path = {};                           // of the disk, if the broker has several
  std::string next = {};                           // a command that relieves it, if one is known

  double share() const { return limit ? static_cast<double>(used) / std::max(static_cast<double>(*limit), 1.0) : 0; }
};

// The trends of one row and of its largest holders.
struct ResourceTrends {
  Trend total;
  std::map<std::string, Trend> byHolder;

  // Adds the measurement, and sets its `rise`, `growth` and `fullInMs`. A holder that causes the growth comes first.
  void apply(Instant now, ResourceUse& use);
};

Severity severityOf(const ResourceUse& use);
// A finding for each row that is a concern, and one info with all other rows.
std::vector<Finding> judgeResources(NodeId broker, const std::vector<ResourceUse>& table);

}  // namespace mq::monitor
