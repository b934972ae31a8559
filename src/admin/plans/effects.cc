#include "admin/plans/effects.h"

#include <algorithm>
#include <span>

#include "base/escape.h"
#include "base/saturating.h"
#include "base/wording.h"
#include "config/broker_settings.h"
#include "config/topic_settings.h"

namespace mq::admin {
namespace {

constexpr std::string_view kUncleanElections = "unclean.leader.election.enable";
constexpr std::string_view kRestoreWindowSetting = "log.restore.window.ms";

// Settings of brokers that are no default of a topic setting.
struct BrokerSwitch {
  std::string_view name;
  bool deletesIf;
  std::string_view effect;
};
constexpr BrokerSwitch kBrokerSwitches[] = {
    {"retention.disk.trim", true, "a broker whose disk is nearly full will delete records before their retention ends"},
    {"log.cleanup.paused", false, "retention and compaction will delete the records that became due during the pause"}};

// A static value may be in a coarser unit, such as log.retention.hours.
std::string valueOfLayer(std::string_view setting, const config::Synonym& layer) {
  const config::Setting* row = config::find(config::topicTable(), setting);
  if (row == nullptr) row = config::find(config::brokerTable(), setting);
  if (row == nullptr || std::ranges::count(row->aliases, layer.name, &config::Alias::name) == 0) return layer.value;
  if (layer.value.starts_with('-')) return "-1";
  return config::withoutUnit(setting, layer.value + (layer.name.ends_with(".hours") ? "h" : "m"));
}

// The row by which a topic, or else a broker, reads a topic setting. Null: brokers have no default for it.
const config::Setting* guardedRow(std::string_view topicSetting, bool isOfBrokers) {
  const config::Setting* row = config::find(config::topicTable(), topicSetting);
  if (!isOfBrokers) return row;
  return row->broker.empty() ? nullptr : config::find(config::brokerTable(), row->broker);
}

std::vector<const config::Setting*> guardedRows(bool isOfBrokers) {
  std::vector<const config::Setting*> rows = {guardedRow(kUncleanElections, isOfBrokers)};
  for (const config::Section& section : config::topicTable()) {
    for (const config::Setting& ofTopic : section.rows) {
      if (ofTopic.deletes == config::Deletes::nothing) continue;
      if (const config::Setting* row = guardedRow(ofTopic.name, isOfBrokers)) rows.push_back(row);
    }
  }
  return rows;
}

bool isRetentionLimit(const config::Setting& row) {
  return row.name.ends_with("retention.bytes") || row.name == "retention.ms" || row.name == "log.retention.ms";
}

std::optional<std::string> knownValue(const config::Overrides& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? std::nullopt : std::optional(found->second);
}

class EffectFinder {
 public:
  explicit EffectFinder(const Change& change) : change_(change), isOfBrokers_(change.topic.empty()) {}

  std::vector<Effect> find() && {
    if (changesGuardedSetting(change_)) {
      readSettings();
      findDeletions();
      findCompactions();
      findOtherLosses();
      findErasures();
    }
    findReorderedKeys();
    findGroupMoves();
    return std::move(effects_);
  }

 private:
  using Kind = Effect::Kind;
  using Limit = int64_t config::TopicSettings::*;

  std::optional<std::string> valueAfter(std::string_view name) const {
    const auto changed = change_.settings.find(std::string(name));
    if (changed == change_.settings.end()) return knownValue(change_.before.values, name);
    return changed->second ? changed->second : knownValue(change_.before.fallbacks, name);
  }

  void readSettings() {
    for (const config::Setting* row : guardedRows(isOfBrokers_)) {
      const auto before = knownValue(change_.before.values, row->name), after = valueAfter(row->name);
      if (before && after && config::assign(*row, *before, &before_)) {
        (void)config::assign(*row, *before, &after_);
        (void)config::assign(*row, *after, &after_);  // the brokers refuse an invalid value
      } else if (change_.settings.contains(std::string(row->name))) {
        effects_.push_back({row->name == kUncleanElections ? Kind::risksRecords : Kind::deletesRecords,
                            fmt::format("{} may lose records, because the {} value of {} is unknown", subject(),
                                        after ? "present" : "default", row->name),
                            isRetentionLimit(*row)});
      }
    }
  }

  std::string subject() const {
    return isOfBrokers_ ? "every topic that uses the brokers' default" : "topic " + quoteShort(change_.topic);
  }

  // `cause` names a topic setting.
  void add(std::string_view cause, const std::string& what, Kind kind = Kind::deletesRecords) {
    effects_.push_back(
        {kind, fmt::format("with the new {}, {} {}", guardedRow(cause, isOfBrokers_)->name, subject(), what)});
  }

  bool isLowered(Limit limit) const {
    return after_.*limit >= 0 && (before_.*limit < 0 || after_.*limit < before_.*limit);
  }

  // "7 ms instead of 30 d"
  std::string limitText(Limit limit, std::string (*print)(uint64_t)) const {
    std::string now = print(static_cast<uint64_t>(after_.*limit));
    const bool hadLimit = before_.*limit >= 0 && before_.*limit != config::TopicSettings::kUnlimited;
    if (!hadLimit || !isLowered(limit)) return now;
    return fmt::format("{} instead of {}", now, print(static_cast<uint64_t>(before_.*limit)));
  }

  // A topic that uses a default limit of the brokers may have its own cleanup.policy, and the reverse.
  void findDeletions() {
    constexpr Limit kMs = &config::TopicSettings::retentionMs, kBytes = &config::TopicSettings::retentionBytes;
    const bool begins = after_.cleanup.deletes && !before_.cleanup.deletes;
    const bool deletes = after_.cleanup.deletes || isOfBrokers_;
    const size_t known = effects_.size();
    if ((deletes && isLowered(kMs)) || (begins && after_.retentionMs >= 0))
      add(isLowered(kMs) ? "retention.ms" : "cleanup.policy",
          "will delete the records that are older than " + limitText(kMs, humanDuration));
    if ((deletes && isLowered(kBytes)) || (begins && after_.retentionBytes >= 0))
      add(isLowered(kBytes) ? "retention.bytes" : "cleanup.policy",
          "will delete the oldest records of a partition that is larger than " + limitText(kBytes, humanBytes));
    const bool mayHaveOtherLimit = isOfBrokers_ || !after_.retentionPolicy.empty();
    if (begins && mayHaveOtherLimit && after_.retentionMs < 0 && after_.retentionBytes < 0)
      add("cleanup.policy", "will delete the records that are past its retention");
    for (Effect& effect : std::span(effects_).subspan(known)) effect.isKept = true;
    if (before_.retentionPolicy != after_.retentionPolicy)
      add("retention.policy", "may delete records that it has kept so far");
  }

  void findCompactions() {
    using Settings = config::TopicSettings;
    if (after_.cleanup.compacts && !before_.cleanup.compacts)
      return add("cleanup.policy", "will delete all records of a key but the newest");
    if (!after_.cleanup.compacts && !isOfBrokers_) return;
    constexpr std::tuple<std::string_view, Limit, std::string_view> kLimits[] = {
        {"delete.retention.ms", &Settings::deleteRetentionMs, "will delete the records that are tombstones after"},
        {"min.compaction.lag.ms", &Settings::minCompactionLagMs, "may delete the older records of a key after"},
        {"max.compaction.lag.ms", &Settings::maxCompactionLagMs, "will delete the older records of a key within"}};
    for (const auto& [name, limit, what] : kLimits)
      if (isLowered(limit)) add(name, fmt::format("{} {}", what, limitText(limit, humanDuration)));
  }

  void findOtherLosses() {
    if (before_.remoteStorage && !after_.remoteStorage)
      add("remote.storage.enable", "will lose the records that are only in tiered storage");
    if (!before_.uncleanLeaderElection && after_.uncleanLeaderElection)
      add(kUncleanElections, "can lose acknowledged records when a partition has no replica in sync",
          Kind::risksRecords);
    for (const auto& [name, deletesIf, effect] : kBrokerSwitches) {
      if (!isOfBrokers_ || !change_.settings.contains(std::string(name))) continue;
      const auto before = knownValue(change_.before.values, name), after = valueAfter(name);
      if ((!before || config::isTrue(*before) != deletesIf) && (!after || config::isTrue(*after) == deletesIf))
        effects_.push_back({Kind::deletesRecords, fmt::format("with the new {}, {}", name, effect)});
    }
  }

  void findErasures() {
    if (!isOfBrokers_ || !change_.settings.contains(std::string(kRestoreWindowSetting))) return;
    const config::Setting& row = *config::find(config::brokerTable(), kRestoreWindowSetting);
    const auto windowOf = [&row](const std::optional<std::string>& value) {
      config::BrokerSettings settings;
      if (value) (void)config::assign(row, *value, &settings);  // the brokers refuse an invalid value
      return static_cast<uint64_t>(settings.restoreWindowMs);
    };
    const uint64_t after = windowOf(valueAfter(row.name));
    if (after >= windowOf(knownValue(change_.before.values, row.name))) return;
    effects_.push_back({Kind::deletesRecords,
                        fmt::format("with the new {}, the brokers will erase {}", row.name,
                                    after == 0 ? "all deleted topics and records"
                                               : "what was deleted more than " + humanDuration(after) + " ago")});
  }

  void findReorderedKeys() {
    if (change_.partitionsBefore == 0 || change_.partitions <= change_.partitionsBefore) return;
    effects_.push_back({Kind::reordersKeys,
                        fmt::format("with {} partitions instead of {}, keys of {} map to other partitions, so the new "
                                    "records of a key lose their order with the old ones; this cannot be undone",
                                    change_.partitions, change_.partitionsBefore, subject())});
  }

  // In a topic that the group reads, a partition without a commit stands at its start, as in the lag.
  std::optional<int64_t> positionBefore(const TopicPartition& partition) const {
    if (const auto at = change_.offsetsBefore.find(partition); at != change_.offsetsBefore.end()) return at->second;
    const auto sibling = change_.offsetsBefore.lower_bound({partition.topic, 0});
    const auto range = change_.ranges.find(partition);
    const bool isRead = sibling != change_.offsetsBefore.end() && sibling->first.topic == partition.topic;
    if (!isRead || range == change_.ranges.end() || !range->second) return std::nullopt;
    return range->second->start;
  }

  void findGroupMoves() {
    int64_t skipped = 0, repeated = 0;
    for (const auto& [partition, offset] : change_.offsets) {
      const std::optional<int64_t> before = positionBefore(partition);
      if (!before) continue;
      int64_t& sum = offset > *before ? skipped : repeated;
      sum = saturatingAdd(sum, std::abs(offset - *before));
    }
    const std::string group = quoteShort(change_.group);
    if (skipped > 0)
      effects_.push_back({Kind::movesGroup, fmt::format("group {} will skip {}", group, counted(skipped, "offset"))});
    if (repeated > 0)
      effects_.push_back(
          {Kind::movesGroup, fmt::format("group {} will read {} again", group, counted(repeated, "offset"))});
  }

  const Change& change_;
  const bool isOfBrokers_;
  config::TopicSettings before_, after_;
  std::vector<Effect> effects_;
};

}  // namespace

void SettingsBefore::add(const config::Entry& entry, config::Source own) {
  // The layers come strongest first, and Kafka numbers them in that order.
  const auto present = std::ranges::find_if(entry.synonyms, [own](const auto& layer) { return layer.source >= own; });
  const auto below = std::ranges::find_if(entry.synonyms, [own](const auto& layer) { return layer.source > own; });
  if (present != entry.synonyms.end())
    values[entry.name] = valueOfLayer(entry.name, *present);
  else if (entry.source >= own)
    values[entry.name] = entry.value;
  const config::Setting* row = config::find(config::topicTable(), entry.name);
  const config::TopicSettings builtIn;
  if (below != entry.synonyms.end())
    fallbacks[entry.name] = valueOfLayer(entry.name, *below);
  else if (entry.source > own)
    fallbacks[entry.name] = entry.value;
  else if (row != nullptr && row->broker.empty())
    fallbacks[entry.name] = row->field->print(&builtIn);
}

std::vector<Effect> effectsOf(const Change& change) { return EffectFinder(change).find(); }

std::vector<Effect> effectsOfDeletion(std::string_view topic) {
  const auto loses = [topic](std::string_view what) {
    return std::vector<Effect>{{Effect::Kind::deletesRecords, fmt::format("deleting {} loses {}", topic, what)}};
  };
  if (topic == "__consumer_offsets")
    return loses("every group and its committed offsets; consumers then skip records or read them again");
  if (topic == "__transaction_state")
    return loses("every transactional id; an open transaction then blocks read_committed consumers until you abort it");
  return {};
}

std::string RestoreWindow::toString() const {
  if (ms < 0) return "it is unknown whether that can be undone";
  if (ms > 0)
    return fmt::format("'mq topic restore' can undo that for up to {}, while the disks have room{}",
                       humanDuration(static_cast<uint64_t>(ms)), caveat.empty() ? "" : "; but " + caveat);
  return "that cannot be undone" + (whyNone.empty() ? "" : ", because " + whyNone);
}

void addWayBack(const RestoreWindow& window, std::vector<Effect>& effects) {
  for (Effect& effect : effects)
    if (effect.kind == Effect::Kind::deletesRecords)
      effect.text += "; " + (effect.isKept ? RestoreWindow{window.ms, window.whyNone} : RestoreWindow()).toString();
}

std::vector<std::string> textsOf(const std::vector<Effect>& effects) {
  std::vector<std::string> texts;
  texts.reserve(effects.size());
  for (const Effect& effect : effects) texts.push_back(effect.text);
  return texts;
}

std::vector<std::string> guardedSettings(bool isOfBrokers) {
  std::vector<std::string> names;
  for (const config::Setting* row : guardedRows(isOfBrokers)) names.emplace_back(row->name);
  for (const BrokerSwitch& row : kBrokerSwitches)
    if (isOfBrokers) names.emplace_back(row.name);
  if (isOfBrokers) names.emplace_back(kRestoreWindowSetting);
  return names;
}

bool changesGuardedSetting(const Change& change) {
  if (change.settings.empty()) return false;
  return std::ranges::any_of(guardedSettings(change.topic.empty()),
                             [&](const std::string& name) { return change.settings.contains(name); });
}

}  // namespace mq::admin
