#include "monitor/rules/recent_changes.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "monitor/history/changes.h"
#include "monitor/history/reasons.h"
#include "security/access.h"

namespace mq::monitor {
namespace {

constexpr size_t kShownChangesMax = 5;
constexpr size_t kSearchedSubjectsMax = 1000;

enum class Direction : uint8_t { any, lowered, raised, added, removed, replaced, toDeletion };

// A change of a value whose name contains `value` can lead to these causes, or to these errors of clients.
struct KnownEffect {
  std::string_view kind;
  std::string_view value;
  Direction direction;
  std::string_view symptoms;
};

constexpr std::string_view kOfLostRecords =
    "records-deleted|records-skipped|offset-out-of-range|share-records-lost|"
    "OFFSET_OUT_OF_RANGE";
constexpr std::string_view kOfUsedSpace = "disk-full|disk-filling|resource-growing";
constexpr std::string_view kOfDenials = "access-denied|consumer-hung|commits-overdue|consumer-crash-loop";
constexpr std::string_view kOfMoves = "reassignment-stuck|reassignment-slow|follower-slow|follower-catching-up";
constexpr std::string_view kOfReassignments =
    "reassignment-stuck|reassignment-slow|follower-catching-up|"
    "under-min-isr|partitions-under-min-isr|NOT_ENOUGH_REPLICAS";

constexpr KnownEffect kKnownEffects[] = {
    {"acl-changed", "allow.", Direction::removed, kOfDenials},
    {"acl-changed", "deny.", Direction::added, kOfDenials},
    {"user-changed", "", Direction::replaced, "login-failed"},
    {"quota-changed", "", Direction::lowered, "throttled|THROTTLING_QUOTA_EXCEEDED"},
    {"quota-changed", "consumer_byte_rate", Direction::lowered, "consumer-slow|consumer-hung|commits-overdue"},
    {"quota-changed", "request_percentage", Direction::lowered, "consumer-slow"},
    {"topic-deleted", "", Direction::any, kOfLostRecords},
    {"topic-deleted", "", Direction::any, "nothing-assigned|no-commits|UNKNOWN_TOPIC_OR_PARTITION|UNKNOWN_TOPIC_ID"},
    {"records-deleted", "", Direction::any, kOfLostRecords},
    {"partitions-added", "", Direction::any, "partitions-unassigned|no-commits|hot-partition|share-started-late"},
    {"reassignment-began", "", Direction::any, kOfReassignments},
    {"reassignment-ended", "", Direction::any, kOfReassignments},
    {"unclean-election", "", Direction::any, "leader-unclean|offset-out-of-range|OFFSET_OUT_OF_RANGE"},
    {"offsets-changed", "", Direction::any, "offset-out-of-range"},
    {"offsets-changed", "", Direction::removed, "no-commits"},
    {"group-deleted", "", Direction::removed, "no-commits"},
    {"transaction-ended", "", Direction::any, "PRODUCER_FENCED|INVALID_PRODUCER_EPOCH"},
    {"quorum-changed", "", Direction::any, "voters-even|voter-alone"},
    {"config-changed", "retention.", Direction::lowered, kOfLostRecords},
    {"config-changed", "retention.", Direction::raised, kOfUsedSpace},
    {"config-changed", "cleanup.policy", Direction::toDeletion, kOfLostRecords},
    {"config-changed", "cleanup.policy", Direction::any, "disk-filling|INVALID_RECORD|CORRUPT_MESSAGE"},
    {"config-changed", "min.insync.replicas", Direction::raised,
     "min-isr-is-all|under-min-isr|partitions-under-min-isr|NOT_ENOUGH_REPLICAS|NOT_ENOUGH_REPLICAS_AFTER_APPEND"},
    {"config-changed", "max.message.bytes", Direction::lowered, "MESSAGE_TOO_LARGE"},
    {"config-changed", "message.max.bytes", Direction::lowered, "MESSAGE_TOO_LARGE"},
    {"config-changed", "segment.bytes", Direction::lowered, "RECORD_LIST_TOO_LARGE"},
    {"config-changed", "message.timestamp.", Direction::lowered, "INVALID_TIMESTAMP"},
    {"config-changed", "compression.type", Direction::any, "UNSUPPORTED_COMPRESSION_TYPE"},
    {"config-changed", "replication.throttled.", Direction::lowered, kOfMoves},
    {"config-changed", "max.connections", Direction::lowered, "connections-exhausted|connections-low|POLICY_VIOLATION"},
    {"config-changed", "auto.create.topics", Direction::any, "UNKNOWN_TOPIC_OR_PARTITION"},
    {"config-changed", "max.size", Direction::lowered, "GROUP_MAX_SIZE_REACHED"},
    {"config-changed", "session.timeout.ms", Direction::any, "session-timed-out|INVALID_SESSION_TIMEOUT"},
    {"config-changed", "share.record.lock", Direction::lowered, "share-locks-expire"},
    {"config-changed", "max.record.locks", Direction::lowered, "share-locks-exhausted"},
    {"config-changed", "delivery.count.limit", Direction::lowered, "share-records-given-up"},
    {"config-changed", "deadletterqueue", Direction::any, "share-dead-letters-failing"},
    {"config-changed", "broker.drained", Direction::any, "broker-drained"},
    {"config-changed", "ssl.", Direction::any, "login-failed"},
};

// In a setting, a negative number means that there is no limit.
std::optional<double> limitIn(const std::optional<std::string>& text) {
  double number = 0;
  if (!text || std::from_chars(text->data(), text->data() + text->size(), number).ec != std::errc()) return {};
  return number < 0 ? std::numeric_limits<double>::infinity() : number;
}

// The row of a topic setting, by its own name or by that of its default.
const config::Setting* topicRowOf(const Change& change, std::string_view name) {
  if (!change.isSetting || change.subject.starts_with("group:")) return nullptr;
  for (const config::Section& section : config::topicTable())
    for (const config::Setting& row : section.rows)
      if ((change.topic.empty() ? row.broker : row.name) == name) return &row;
  return nullptr;
}

std::optional<std::string> fallbackOf(const Change& change, std::string_view name, const SettingsInForce& settings) {
  const config::Setting* row = topicRowOf(change, name);
  if (row == nullptr) return std::nullopt;
  const metadata::ConfigsRef ofCluster = settings.image.configs({metadata::ResourceType::broker, ""});
  if (const auto at = ofCluster->find(name); at != ofCluster->end() && change.subject.starts_with("broker:"))
    return at->second;
  return row->field->print(change.topic.empty() ? &settings.ofBrokers : &settings.ofTopics);
}

// If the default behind an unset value is unknown, a new value may be on either side of it. A return to such a default
// is usually the remedy, so it counts only if it brings a limit back.
bool goesIn(Direction direction, const Change::Value& value, const std::optional<std::string>& fallback = {}) {
  constexpr double kNoLimit = std::numeric_limits<double>::infinity();
  const std::optional<double> from = limitIn(value.from ? value.from : fallback);
  const std::optional<double> to = limitIn(value.to ? value.to : fallback);
  switch (direction) {
    case Direction::any: return true;
    case Direction::lowered: return to ? *to < from.value_or(kNoLimit) : from == kNoLimit;
    case Direction::raised: return to && (!from || *to > *from);
    case Direction::added: return !value.from;
    case Direction::removed: return !value.to;
    case Direction::replaced: return value.from.has_value();
    case Direction::toDeletion:
      return (value.to ? value.to : fallback).value_or("delete").contains("delete") &&
             !(value.from ? value.from : fallback).value_or("").contains("delete");
  }
  return false;
}

std::string subjectKey(const Subject& subject) { return fmt::format("{}:{}", subject.kindName(), subject.name); }

std::vector<std::string> subjectsOfFinding(const Finding& finding) {
  std::vector<std::string> subjects = finding.resources;
  std::vector<Subject> named = finding.involves;
  if (finding.subject) named.push_back(*finding.subject);
  if (finding.culprit) named.push_back(*finding.culprit);
  for (const Subject& subject : named)
    if (subject.kind != Subject::Kind::cluster) subjects.push_back(subjectKey(subject));
  return subjects;
}

// A group knows only the client ids of its members. Their denials and delays also name their users.
void addUsersOfMembers(const std::vector<Finding>& findings, std::vector<std::string>& subjects) {
  for (const Finding& other : findings) {
    if (!other.isConcern() || (other.cause != "throttled" && other.cause != "access-denied")) continue;
    const bool isOfMember = std::ranges::any_of(other.resources, [&](const std::string& resource) {
      return resource.starts_with("client:") && std::ranges::count(subjects, resource) > 0;
    });
    if (isOfMember)
      std::ranges::copy_if(other.resources, std::back_inserter(subjects),
                           [](const std::string& resource) { return resource.starts_with("user:"); });
  }
}

struct PastChange {
  size_t event;
  const Change* change;
  std::set<const Change::Value*> replaced = {};  // by a later change
};

// Also takes the undo from changes where it would do more than take them back. The changes of a topic end with it.
std::vector<PastChange> reviewChanges(std::vector<Event>& events) {
  std::vector<PastChange> past;
  std::set<std::string> seen, deletedTopics;
  for (size_t i = 0; i < events.size(); ++i) {
    const std::string_view family =
        events[i].kind.starts_with("reassignment-") ? "reassignment-began" : std::string_view(events[i].kind);
    for (Change& change : events[i].changes) {
      if (deletedTopics.contains(change.topic)) {
        if (!std::exchange(change.undo, "").empty()) change.note = "The topic was deleted later.";
        continue;
      }
      PastChange& one = past.emplace_back(PastChange{i, &change});
      std::string owner(family);
      for (const std::string& pattern : affectedBy(change)) owner += '\n' + pattern;
      for (const Change::Value& value : change.values)
        if (!seen.insert(owner + '\n' + value.name).second) one.replaced.insert(&value);
      if (change.isSetting && !one.replaced.empty()) {
        change.undo.clear();
        change.note = "A later change has replaced at least one of these values.";
      }
    }
    if (events[i].kind != "topic-deleted") continue;
    for (const Change& change : events[i].changes) deletedTopics.insert(change.topic);
  }
  return past;
}

std::vector<const KnownEffect*> effectsThatLeadTo(const Finding& finding) {
  // Such a finding involves no topic if the offset is beyond the end, which deleted records do not explain.
  const bool isBeyondEnd = finding.cause == "offset-out-of-range" &&
                           std::ranges::count(finding.involves, Subject::Kind::topic, &Subject::kind) == 0;
  std::vector<const KnownEffect*> effects;
  for (const KnownEffect& effect : kKnownEffects) {
    if (isBeyondEnd && effect.symptoms == kOfLostRecords && effect.kind != "topic-deleted") continue;
    const bool isSymptom = std::ranges::any_of(kindsIn(effect.symptoms), [&](const std::string& symptom) {
      return symptom == finding.cause || std::ranges::count(finding.resources, "error:" + symptom) > 0;
    });
    if (isSymptom) effects.push_back(&effect);
  }
  return effects;
}

// The value of an ACL is named as in "allow.Read@*". A finding that names no operation is about consumers.
bool governsDenial(std::string_view name, const Finding& finding) {
  using security::Operation;
  const auto operationOf = [](std::string_view text) {
    auto number = std::to_underlying(Operation::twoPhaseCommit);
    while (number > std::to_underlying(Operation::any) && nameOf(static_cast<Operation>(number)) != text) --number;
    return static_cast<Operation>(number);
  };
  const size_t dot = name.find('.');
  const security::Operations governed = security::operationsGovernedBy(
      {.operation = operationOf(name.substr(dot + 1, name.find('@') - dot - 1)),
       .permission = name.starts_with("allow") ? metadata::AclPermission::allow : metadata::AclPermission::deny});
  Operation denied = Operation::read;
  for (const std::string_view resource : finding.resources)
    if (resource.starts_with("operation:")) denied = operationOf(resource.substr(resource.find(':') + 1));
  const bool isLikeWrite = denied == Operation::idempotentWrite && (governed & security::bitOf(Operation::write)) != 0;
  return isLikeWrite || (governed & security::bitOf(denied)) != 0;
}

// Whether the subjects name topics, and each has its own value in place of this default.
bool isOverridden(const Change& change, std::string_view name, const std::vector<std::string>& subjects,
                  const metadata::Image& image) {
  const config::Setting* row = change.topic.empty() ? topicRowOf(change, name) : nullptr;
  bool hasTopic = false;
  for (const std::string& subject : subjects) {
    if (row == nullptr || !subject.starts_with("topic:")) continue;
    hasTopic = true;
    const metadata::ConfigsRef own =
        image.configs({metadata::ResourceType::topic, subject.substr(subject.find(':') + 1)});
    if (!own->contains(row->name)) return false;
  }
  return hasTopic;
}

struct Question {
  const Finding& finding;
  const std::vector<std::string>& subjects;
  const SettingsInForce& settings;
};

// Records stay lost when the change that deleted them is taken back.
bool hasEffect(const PastChange& past, const KnownEffect& effect, const Question& question) {
  const Change& change = *past.change;
  if (change.values.empty()) return effect.value.empty() && effect.direction == Direction::any;
  return std::ranges::any_of(change.values, [&](const Change::Value& value) {
    const bool lasts = effect.symptoms == kOfLostRecords ||
                       (!past.replaced.contains(&value) &&
                        !isOverridden(change, value.name, question.subjects, question.settings.image));
    return lasts && value.name.contains(effect.value) &&
           goesIn(effect.direction, value, fallbackOf(change, value.name, question.settings)) &&
           (effect.kind != "acl-changed" || governsDenial(value.name, question.finding));
  });
}

// A finding about the whole cluster has no subjects.
bool reaches(const Change& change, const std::vector<std::string>& subjects) {
  return subjects.empty() || std::ranges::all_of(affectedBy(change), [&](const std::string& pattern) {
           return std::ranges::any_of(subjects, [&](const std::string& one) {
             return coversSubject(pattern, one) || coversSubject(one, pattern);
           });
         });
}

// Returns the index of the event.
std::optional<size_t> blameChange(Finding& finding, const std::vector<std::string>& subjects,
                                  const std::vector<Event>& events, const std::vector<PastChange>& past,
                                  const SettingsInForce& settings, WallMs now) {
  const std::vector<const KnownEffect*> effects = effectsThatLeadTo(finding);
  std::optional<size_t> found;
  Event blamed;
  for (const PastChange& one : past) {
    if (found && *found != one.event) break;
    const Event& event = events[one.event];
    const auto applies = [&](const KnownEffect* effect) {
      return effect->kind == event.kind && hasEffect(one, *effect, {finding, subjects, settings});
    };
    if (std::ranges::none_of(effects, applies) || !reaches(*one.change, subjects)) continue;
    if (!found)
      blamed = {.time = event.time,
                .principal = event.principal,
                .address = event.address,
                .omittedChanges = event.omittedChanges};
    found = one.event;
    blamed.changes.push_back(*one.change);
  }
  if (!found) return found;
  finding.change = datedChangeOf(blamed, now);
  finding.undo = undoOf(blamed);
  if (const std::string note = undoNoteOf(blamed); !note.empty())
    finding.change += (finding.undo.empty() ? ". " : ". About the undo: ") + note;
  if (!finding.usualAdvice.empty()) std::erase(finding.evidence, finding.usualAdvice);
  return found;
}

// Programs create topics and move offsets forward as part of their work.
bool isRoutine(const Event& event) {
  if (event.kind != "offsets-changed") return event.kind == "topic-created";
  return std::ranges::all_of(event.changes, [](const Change& change) {
    return std::ranges::all_of(change.values,
                               [](const Change::Value& value) { return goesIn(Direction::raised, value); });
  });
}

// One request can make several events, such as one for each new list of replicas.
void joinEventsOfOneEntry(std::vector<Event>& events) {
  std::vector<Event> joined;
  for (Event& event : events) {
    if (joined.empty() || !event.entry || joined.back().entry != event.entry || joined.back().kind != event.kind) {
      joined.push_back(std::move(event));
      continue;
    }
    std::ranges::move(event.changes, std::back_inserter(joined.back().changes));
    joined.back().omittedChanges += event.omittedChanges;
  }
  events = std::move(joined);
}

}  // namespace

std::string datedChangeOf(const Event& event, WallMs now) {
  return fmt::format("{} ago, by {}: {}", spanText(now - event.time), authorText(event), summaryOfChanges(event));
}

std::vector<std::string> subjectsToSearch(std::vector<std::string> asked, const std::vector<Finding>& findings) {
  for (const Finding& finding : findings)
    if (finding.isConcern())
      for (std::string& subject : subjectsOfFinding(finding))
        if (asked.size() < kSearchedSubjectsMax && std::ranges::count(asked, subject) == 0)
          asked.push_back(std::move(subject));
  asked.resize(std::min(asked.size(), kSearchedSubjectsMax));
  return asked;
}

std::vector<Event> relateChanges(std::vector<Event> events, const std::vector<std::string>& asked,
                                 std::vector<Finding>& findings, const SettingsInForce& settings, WallMs now) {
  joinEventsOfOneEntry(events);
  std::set<size_t> shown;
  const std::vector<PastChange> past = reviewChanges(events);
  for (Finding& finding : findings) {
    if (!finding.isConcern() || !finding.change.empty() || past.empty()) continue;
    std::vector<std::string> subjects = subjectsOfFinding(finding);
    if (finding.subject && finding.subject->kind == Subject::Kind::group) addUsersOfMembers(findings, subjects);
    if (const auto event = blameChange(finding, subjects, events, past, settings, now)) shown.insert(*event);
  }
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
