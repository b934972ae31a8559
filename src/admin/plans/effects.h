// What a change of settings, of the number of partitions or of a group's offsets would delete or reorder. Every front
// end asks here before it makes such a change, and in a dry run.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/plans/offsets.h"
#include "base/types.h"
#include "config/setting.h"

namespace mq::admin {

struct Effect {
  enum class Kind : uint8_t {
    deletesRecords,
    risksRecords,  // a later failure can then lose them
    reordersKeys,
    movesGroup,  // it skips records, or reads them again
  };
  Kind kind;
  std::string text;     // a sentence without its full stop
  bool isKept = false;  // brokers that keep deleted records keep these
};

// How long a deletion can be taken back at most.
struct RestoreWindow {
  int64_t ms = 0;            // -1: unknown
  std::string whyNone = {};  // a clause; empty if the broker cannot keep anything
  std::string caveat = {};   // a clause: what else can end it sooner

  std::string toString() const;  // a clause too
};

// The settings of a topic, or the defaults that brokers give to all topics, before a change.
struct SettingsBefore {
  config::Overrides values;     // a setting that is missing is unknown
  config::Overrides fallbacks;  // what applies once the setting is unset

  // Takes a setting as DescribeConfigs shows it. `own` is the layer that the change writes to.
  void add(const config::Entry& entry, config::Source own);
};

struct Change {
  std::string topic = {};  // empty: `settings` are those of brokers
  SettingsBefore before = {};
  std::map<std::string, std::optional<std::string>> settings = {};  // no value: it is unset
  int64_t partitionsBefore = 0, partitions = 0;

  std::string group = {};
  std::map<TopicPartition, int64_t> offsetsBefore = {}, offsets = {};
  LogRanges ranges = {};  // of the partitions without an offset before
};

std::vector<Effect> effectsOf(const Change& change);
// What the deletion of a topic loses besides its records.
std::vector<Effect> effectsOfDeletion(std::string_view topic);
// Says in each effect that deletes records whether it can be undone.
void addWayBack(const RestoreWindow& window, std::vector<Effect>& effects);
std::vector<std::string> textsOf(const std::vector<Effect>& effects);

// The settings on which effectsOf() depends. A change of others has no effect, and needs no look at the cluster.
std::vector<std::string> guardedSettings(bool isOfBrokers);
bool changesGuardedSetting(const Change& change);

}  // namespace mq::admin
