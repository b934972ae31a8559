#include "monitor/rules/recent_changes.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/ranges.h>

#include "monitor/causes.h"
#include "monitor/history/changes.h"
#include "security/access.h"
#include "security/acl/acl_checks.h"

namespace mq::monitor {
namespace {

constexpr size_t kShownChangesMax = 5;
constexpr size_t kSearchedSubjectsMax = 1000;
constexpr int64_t kOperationGapMs = 10'000;
constexpr double kNoLimit = std::numeric_limits<double>::infinity();

// In a setting, a negative number means that there is no limit.
std::optional<double> limitIn(const std::optional<std::string>& text) {
  double number = 0;
  if (!text || std::from_chars(text->data(), text->data() + text->size(), number).ec != std::errc()) return {};
  return number < 0 ? kNoLimit : number;
}

// The row of a topic setting, by its own name or by that of its default.
const config::Setting* topicRowOf(const Change& change, std::string_view name) {
  if (!change.isSetting || change.subject.starts_with("group:")) return nullptr;
  return change.topic.empty() ? config::topicRowOf(name) : config::find(config::topicTable(), name);
}

std::optional<std::string> fallbackOf(const Change& change, std::string_view name, const SettingsInForce& settings) {
  const config::Setting* row = topicRowOf(change, name);
  if (row == nullptr) return std::nullopt;
  const metadata::ConfigsRef ofCluster = settings.image.configs({metadata::ResourceType::broker, ""});
  if (const auto at = ofCluster->find(name); at != ofCluster->end() && change.subject.starts_with("broker:"))
    return at->second;
  return row->field->print(change.topic.empty() ? &settings.ofBrokers : &settings.ofTopics);
}

// Only then can the former value help. A limit whose default is unknown counts as absent.
bool isStricter(std::string_view name, const std::optional<std::string>& from, const std::optional<std::string>& to) {
  if (name == "cleanup.policy") return to.value_or("").contains("delete") && !from.value_or("").contains("delete");
  if (name == "min.insync.replicas") return limitIn(to) > limitIn(from);
  if (!limitIn(from) && !limitIn(to)) return from.has_value();  // a credential
  return limitIn(to).value_or(kNoLimit) < limitIn(from).value_or(kNoLimit);
}

using ValueSet = std::set<const Change::Value*>;  // only for look-ups

// Returns the values that a later change has replaced, and takes the undo from their changes.
ValueSet findReplaced(std::vector<Event>& events) {
  ValueSet replaced;
  std::set<std::string> seen, deletedTopics;
  for (Event& event : events) {
    for (Change& change : event.changes) {
      const bool isGone = deletedTopics.contains(change.topic);
      for (const Change::Value& value : change.values) {
        const std::string key = fmt::format("{}\n{}\n{}", event.kind, fmt::join(affectedBy(change), "\n"), value.name);
        if (seen.insert(key).second && !isGone) continue;
        replaced.insert(&value);
        if ((isGone || change.isSetting) && !std::exchange(change.undo, "").empty())
          change.note = isGone ? "The topic was deleted later." : "A later change has replaced these values.";
      }
    }
    for (const Change& change : event.changes)
      if (event.kind == "topic-deleted") deletedTopics.insert(change.topic);
  }
  return replaced;
}

// The value of an ACL is named as in "allow.Read@*".
bool deniesBasis(const Change::Value& value, const Finding& finding) {
  const bool isAllow = value.name.starts_with("allow");
  const size_t dot = value.name.find('.');
  const auto changed =
      security::parseAclName<security::Operation>(value.name.substr(dot + 1, value.name.find('@') - dot - 1));
  if (!changed || isAllow == value.to.has_value()) return false;
  const security::Operations governed = security::operationsGovernedBy(
      {.operation = *changed, .permission = isAllow ? metadata::AclPermission::allow : metadata::AclPermission::deny});
  return std::ranges::any_of(finding.basis, [&](const std::string& name) {
    const auto denied = security::parseAclName<security::Operation>(name);
    return denied && (governed & security::bitOf(*denied)) != 0;
  });
}

// Whether the keys name topics, and each has its own value of this setting.
bool isOverridden(std::string_view name, const std::vector<std::string>& keys, const metadata::Image& image) {
  auto topics = keys | std::views::filter([](const std::string& key) { return key.starts_with("topic:"); });
  return !topics.empty() && std::ranges::all_of(topics, [&](const std::string& key) {
    return image.topicConfigs(key.substr(key.find(':') + 1))->contains(name);
  });
}

// Finds the changes of one finding's basis.
struct Blame {
  const Finding& finding;
  const ValueSet& replaced;
  const SettingsInForce& settings;
  std::vector<std::string> keys = finding.keys();
  Cause cause = causeNamed(finding.cause);

  bool isBasis(std::string_view name) const {
    return std::ranges::count(finding.basis, name) > 0 || hasWord(cause.basis, name);
  }

  bool fallsOn(std::string_view kind, const Change& change, const Change::Value& value) const {
    if (kind == "acl-changed") return !replaced.contains(&value) && deniesBasis(value, finding);
    const config::Setting* row = topicRowOf(change, value.name);
    const std::string_view name = row != nullptr ? row->name : std::string_view(value.name);
    if (!isBasis(name) && !isBasis(fmt::format("{}={}", name, value.to.value_or("")))) return false;
    // Records stay lost when the change that deleted them is taken back.
    if (replaced.contains(&value) && (row == nullptr || row->deletes == config::Deletes::nothing)) return false;
    if (row != nullptr && change.topic.empty() && isOverridden(name, keys, settings.image)) return false;
    const std::optional<std::string> fallback = fallbackOf(change, value.name, settings);
    return kind == "offsets-changed" ||
           isStricter(name, value.from ? value.from : fallback, value.to ? value.to : fallback);
  }

  bool fallsOn(std::string_view kind, const Change& change) const {
    const auto isBlamed = [&](const Change::Value& value) { return fallsOn(kind, change, value); };
    if (!isBasis(kind) && (!kind.ends_with("-changed") || std::ranges::none_of(change.values, isBlamed))) return false;
    return std::ranges::all_of(affectedBy(change), [&](const std::string& pattern) {
      return std::ranges::any_of(
          keys, [&](const auto& key) { return coversSubject(pattern, key) || coversSubject(key, pattern); });
    });
  }
};

// Returns the index of the event.
std::optional<size_t> blameChange(Finding& finding, const std::vector<Event>& events, const Blame& blame, WallMs now) {
  for (size_t i = 0; i < events.size(); ++i) {
    const auto isBlamed = [&](const Change& change) { return blame.fallsOn(events[i].kind, change); };
    if (std::ranges::none_of(events[i].changes, isBlamed)) continue;
    Event blamed = events[i];
    if (!hasFormerOffsets(blamed.kind)) {  // those have one undo for all changes
      blamed.changes.clear();
      std::ranges::copy_if(events[i].changes, std::back_inserter(blamed.changes), isBlamed);
    }
    finding.change = datedChangeOf(blamed, now);
    finding.undo = undoOf(blamed);
    if (const std::string note = undoNoteOf(blamed); !note.empty())
      finding.change += (finding.undo.empty() ? ". " : ". About the undo: ") + note;
    return i;
  }
  return std::nullopt;
}

// One request can make several events, and a balance makes several requests.
std::vector<Event> joinOperations(std::vector<Event> events) {
  const auto isMove = [](const Event& one) {
    return one.kind.starts_with("reassignment-") || one.kind.ends_with("-moved");
  };
  std::vector<Event> joined;
  for (Event& event : events) {
    Event* later = joined.empty() || authorText(joined.back()) != authorText(event) ? nullptr : &joined.back();
    const bool isOfRequest =
        later != nullptr && event.entry && later->entry == event.entry && later->kind == event.kind;
    if (isOfRequest ||
        (later != nullptr && isMove(*later) && isMove(event) && later->time - event.time < kOperationGapMs)) {
      std::ranges::move(event.changes, std::back_inserter(later->changes));
      later->omittedChanges += event.omittedChanges;
      later->time = event.time;
    } else {
      joined.push_back(std::move(event));
    }
  }
  return joined;
}

}  // namespace

bool isRoutine(const Event& event) {
  if (event.kind != "offsets-changed") return event.kind == "topic-created" || event.kind.ends_with("-expired");
  return std::ranges::all_of(event.changes, [](const Change& change) {
    return std::ranges::all_of(change.values,
                               [](const auto& value) { return limitIn(value.to) > limitIn(value.from); });
  });
}

std::string datedChangeOf(const Event& event, WallMs now) {
  return fmt::format("{} ago, by {}: {}", spanText(now - event.time), authorText(event), summaryOfChanges(event));
}

std::vector<std::string> subjectsToSearch(std::vector<std::string> asked, const std::vector<Finding>& findings) {
  for (const Finding& finding : findings)
    if (finding.isConcern())
      for (std::string& subject : finding.keys())
        if (asked.size() < kSearchedSubjectsMax && std::ranges::count(asked, subject) == 0)
          asked.push_back(std::move(subject));
  asked.resize(std::min(asked.size(), kSearchedSubjectsMax));
  return asked;
}

std::vector<Event> relateChanges(std::vector<Event> events, const std::vector<std::string>& asked,
                                 std::vector<Finding>& findings, const SettingsInForce& settings, WallMs now) {
  events = joinOperations(std::move(events));
  std::set<size_t> shown;
  const ValueSet replaced = findReplaced(events);
  for (Finding& finding : findings) {
    if (!finding.isConcern() || !finding.change.empty()) continue;
    if (const auto event = blameChange(finding, events, {finding, replaced, settings}, now)) shown.insert(*event);
  }
  // A reset that skips records looks like routine, so a group's newest one has a place in any case.
  const auto reset = std::ranges::find_if(events, [&](const Event& event) {
    return hasFormerOffsets(event.kind) && !event.changes.empty() &&
           std::ranges::count(asked, event.changes.front().subject) > 0;
  });
  if (reset != events.end()) shown.insert(static_cast<size_t>(reset - events.begin()));
  // Routine changes get the places that are left, one for each subject.
  std::set<std::string_view> routineSubjects;
  const auto isAsked = [&](const Change& change) { return asked.empty() || affectsAny(change, asked); };
  for (const bool takesRoutine : {false, true}) {
    for (size_t i = 0; i < events.size() && shown.size() < kShownChangesMax; ++i) {
      if (isRoutine(events[i]) != takesRoutine || std::ranges::none_of(events[i].changes, isAsked)) continue;
      if (!takesRoutine || routineSubjects.insert(events[i].changes.front().subject).second) shown.insert(i);
    }
  }
  std::vector<Event> listed;
  listed.reserve(shown.size());
  for (const size_t index : shown) listed.push_back(std::move(events[index]));
  return listed;
}

}  // namespace mq::monitor
