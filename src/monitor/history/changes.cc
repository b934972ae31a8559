#include "monitor/history/changes.h"

#include <algorithm>
#include <set>

#include "admin/changes.h"
#include "admin/context.h"
#include "base/escape.h"
#include "base/wording.h"

namespace mq::monitor {
namespace {

constexpr size_t kSummarizedChangesMax = 4;

security::Resource guardOfSubject(std::string_view subject) {
  const std::string_view name = subject.substr(subject.find(':') + 1);
  if (subject.starts_with("topic:")) return security::Resource::topic(name);
  if (subject.starts_with("group:")) return security::Resource::group(name);
  if (subject.starts_with("transaction:")) return security::Resource::transaction(name);
  return security::Resource::cluster();
}

std::string joinedOnce(const Event& event, std::string Change::* field, std::string_view separator) {
  std::string text;
  std::set<std::string_view> seen = {""};
  for (const Change& change : event.changes)
    if (seen.insert(change.*field).second) text.append(text.empty() ? "" : separator).append(change.*field);
  return text;
}

}  // namespace

bool hasFormerOffsets(std::string_view kind) { return kind == admin::kOffsetsChanged || kind == admin::kGroupDeleted; }

bool coversSubject(std::string_view pattern, std::string_view subject) {
  return pattern.ends_with('*') ? subject.starts_with(pattern.substr(0, pattern.size() - 1)) : subject == pattern;
}

std::span<const std::string> affectedBy(const Change& change) {
  return change.affects.empty() ? std::span(&change.subject, 1) : std::span(change.affects);
}

bool affectsAny(const Change& change, std::span<const std::string> subjects) {
  return std::ranges::any_of(affectedBy(change), [&](const std::string& pattern) {
    return std::ranges::any_of(subjects, [&](const std::string& subject) { return coversSubject(pattern, subject); });
  });
}

bool keepVisible(admin::Context& context, const security::Principal& principal, Event& event) {
  using security::Operation;
  if (!event.isAdministrative()) return true;
  const auto isHiddenTopic = [&](const std::string& topic) {
    return !context.allows(principal, security::onTopic(Operation::describe, topic));
  };
  for (Change& change : event.changes)
    if (event.kind == "config-changed" &&
        !context.allows(principal, {Operation::describeConfigs, guardOfSubject(change.subject)}))
      change = {.subject = change.subject,
                .summary = fmt::format("settings of {} changed", escapeText(change.subject)),
                .note = "The values need DescribeConfigs.",
                .topic = change.topic,
                .affects = change.affects};
  std::erase_if(event.changes, [&](const Change& change) {
    const security::Resource guard = guardOfSubject(change.subject);
    if (!context.allows(principal, {change.isSetting ? Operation::describeConfigs : Operation::describe, guard}))
      return true;
    if (change.topic.empty() || guard.type == security::ResourceType::topic || !isHiddenTopic(change.topic))
      return false;
    ++event.omittedChanges;  // an undo of the rest would be incomplete
    return true;
  });
  std::erase_if(event.topics, [&](const auto& row) { return isHiddenTopic(row.first); });
  return !event.changes.empty();
}

std::string summaryOfChanges(const Event& event) {
  std::string text;
  const size_t shown = std::min(event.changes.size(), kSummarizedChangesMax);
  for (size_t i = 0; i < shown; ++i) text += (i == 0 ? "" : "; ") + event.changes[i].summary;
  if (const size_t more = event.changes.size() - shown + event.omittedChanges; more > 0)
    text += "; and " + counted(more, "more change");
  return text;
}

std::string undoOf(const Event& event) { return joinedOnce(event, &Change::undo, " && "); }

std::string undoNoteOf(const Event& event) {
  std::string text = joinedOnce(event, &Change::note, " ");
  if (event.omittedChanges == 0) return text;
  return fmt::format("{}{}This leaves out {}.", text, text.empty() ? "" : " ", counted(event.omittedChanges, "change"));
}

std::string authorText(const Event& event) {
  if (event.principal.empty()) return "an unknown principal";
  return escapeText(event.address.empty() ? event.principal : event.principal + " at " + event.address);
}

}  // namespace mq::monitor
