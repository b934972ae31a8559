// Names the commands that restore what was deleted from a topic, or under its name.
#include "api/kept.h"

#include "api/cluster_access.h"
#include "api/explain/rules.h"
#include "base/wording.h"

namespace mq::api {
namespace {

Finding keptFinding(const Kept& kept, WallMs now) {
  const std::string ago = monitor::spanText(now - kept.last);
  Finding finding{.cause = "records-restorable", .next = kept.restoreCommand()};
  if (kept.isTopic) {
    finding.cause = "topic-restorable";
    finding.summary = fmt::format("An earlier topic {} was deleted {} ago, and can be restored.", kept.name, ago);
    finding.evidence.emplace_back("Its name is in use, so add --replace, or --as with another name.");
  } else {
    finding.summary = fmt::format("Records in {} of {} were deleted {} ago, and can be restored.",
                                  counted(kept.partitions, "partition"), kept.name, ago);
    finding.evidence.emplace_back("If a lowered retention deleted them, raise it first.");
  }
  finding.evidence.push_back(fmt::format("That is possible for up to {}.", monitor::spanText(kept.expiry - now)));
  return finding;
}

}  // namespace

Co<void> explainKept(Call& call, TopicScope scope, Explanation& into) {
  const metadata::Image& image = call.context.image();
  const metadata::TopicRef topic = image.topic(scope.topic);
  if (topic == nullptr || !isAllowedOnCluster(call, admin::Operation::alter)) co_return;
  const int64_t windowMs = call.context.settings().restoreWindowMs;
  const WallMs now = call.context.shard().wallNow();
  if (const auto records = keptRecordsOf(image, *topic, windowMs)) into.findings.push_back(keptFinding(*records, now));
  if (const auto namesakes = keptTopicsNamed(image, scope.topic, windowMs); !namesakes.empty()) {
    into.findings.push_back(keptFinding(namesakes.back(), now));
    if (namesakes.size() > 1) into.findings.back().evidence.push_back(olderNamesakesText(namesakes));
  }
}

Failure withRestoreCommand(Call& call, const std::string& topic, Failure missing) {
  if (!isAllowedOnCluster(call, admin::Operation::alter)) return missing;
  const auto kept = keptTopicsNamed(call.context.image(), topic, call.context.settings().restoreWindowMs);
  if (kept.empty()) return missing;
  if (!missing.message.ends_with('.')) missing.message += '.';
  if (kept.size() > 1) missing.message += ' ' + olderNamesakesText(kept);
  missing.message += " While the brokers have its records, this restores it: " + kept.back().restoreCommand();
  return missing;
}

}  // namespace mq::api
