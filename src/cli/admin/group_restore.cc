#include "cli/admin/group_restore.h"

#include <set>

#include "base/group_kinds.h"
#include "cli/admin/offsets_check.h"
#include "cli/admin/offsets_fit.h"
#include "cli/admin/route_client.h"
#include "cli/client/confirmation.h"
#include "cli/client/guard.h"
#include "cli/client/share_starts.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "wire/offset_delete_request.h"
#include "wire/offset_delete_response.h"

namespace mq::cli {
namespace {

constexpr int64_t kHadNoOffset = -1;

struct FormerOffsets {
  StoredOffsets offsets;  // with kHadNoOffset where the group had none
  bool isShare = false;
  uint64_t omittedTopics = 0;
};

// admin/changes.h describes the values.
void addFormerOffset(const OutputJson& value, FormerOffsets& into) {
  const TopicSelection named = parseSelection(value.at("name").get<std::string>(), "the event");
  const std::string detail = value.value("from_detail", "");
  StoredOffset former{.offset = integerOf(textIn(value, "from")).value_or(kHadNoOffset)};
  into.isShare = detail == kafkaName(GroupType::share);
  if (const size_t blank = detail.find(' '); blank != std::string::npos) {
    former.leaderEpoch = static_cast<int32_t>(integerOf(detail.substr(0, blank)).value_or(-1));
    former.metadata = detail.substr(blank + 1);
  }
  for (const int32_t partition : named.partitions) into.offsets[{named.topic, partition}] = former;
}

FormerOffsets formerOffsets(Client& client, const std::string& group, int64_t timeMs) {
  const Result<OutputJson> page = tryRoute(client, "monitoring.events",
                                           {{"kind", OutputJson::array({"offsets-changed", "group-deleted"})},
                                            {"subject", "group:" + group},
                                            {"since_ms", timeMs},
                                            {"until_ms", timeMs}});
  if (page.errorCode() == Error::unsupportedVersion)
    fail(exitFailed, "{} keeps no former offsets: it is Apache Kafka or another kind of broker", client.where());
  if (!page) failRoute(page.failure());
  FormerOffsets former;
  // The newest event comes first, so the oldest of that millisecond decides.
  for (const OutputJson& event : page->at("items")) {
    former.omittedTopics += event.at("details").value("omitted_changes", uint64_t{0});
    for (const OutputJson& change : event.at("changes"))
      for (const OutputJson& value : change.at("values")) addFormerOffset(value, former);
  }
  if (former.offsets.empty())
    fail(exitNotFound, "no broker{} has an event at {} with offsets of group {}; see: mq help cluster events",
         page->at("unavailable_brokers").empty() ? "" : " that answered", timeMs, quoteShort(group));
  return former;
}

// Their offsets belong to records that are gone, also if the name is in use again.
void dropDeletedTopics(Client& client, int64_t sinceMs, StoredOffsets& offsets) {
  const OutputJson query = {{"kind", OutputJson::array({"topic-deleted"})}, {"since_ms", sinceMs}, {"limit", 1}};
  const Result<OutputJson> ofAll = tryRoute(client, "monitoring.events", query);
  if (ofAll && ofAll->at("items").empty() && ofAll->at("next").is_null()) return;
  std::set<std::string> topics;
  for (const auto& entry : offsets) topics.insert(entry.first.topic);
  client.forEach(topics, [&](const std::string& topic) {
    OutputJson ofTopic = query;
    ofTopic["topic"] = topic;
    const Result<OutputJson> page = tryRoute(client, "monitoring.events", ofTopic);
    if (!page) failRoute(page.failure());
    if (page->at("items").empty()) return;
    printNote("warning: topic {} was deleted after the event, so its offsets are not restored", topic);
    std::erase_if(offsets, [&](const auto& entry) { return entry.first.topic == topic; });
  });
}

void deleteAddedOffsets(Client& client, const std::string& group, const StoredOffsets& added, Outcome& outcome) {
  if (added.empty()) return;
  wire::OffsetDeleteRequest request{.groupId = group};
  for (const auto& [at, stored] : added)
    topicEntry(request.topics, at.topic).partitions.emplace_back().partitionIndex = at.partition;
  const auto response = client.callCoordinator(group, request, [](const auto& answer) { return answer.errorCode; });
  if (response.errorCode != Error::groupIdNotFound)
    outcome.add(fmt::format("group {}", quoteShort(group)), response.errorCode, std::nullopt);
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      outcome.add(fmt::format("group {}, {}:{}", quoteShort(group), topic.name, partition.partitionIndex),
                  partition.errorCode, std::nullopt);
}

int runRestoreOffsets(const Arguments& arguments) {
  const std::string name = arguments.positionals().front();
  const std::optional<int64_t> timeMs = arguments.number("event", 0, INT64_MAX);
  if (!timeMs) fail(exitUsage, "--event is required; see: mq help group restore");
  Client client(clientOptions(arguments));
  FormerOffsets former = formerOffsets(client, name, *timeMs);
  dropDeletedTopics(client, *timeMs, former.offsets);
  if (former.offsets.empty()) fail(exitNothing, "no offset is left to restore");
  if (former.omittedTopics > 0)
    printNote("the offsets of {} are not restored: the event is too large for them, or you may not describe them",
              counted(former.omittedTopics, "topic"));
  const int exitIfStored = former.omittedTopics > 0 ? exitFailed : exitDone;
  const GroupView group =
      findGroup(client, name)
          .value_or(GroupView{.name = name, .type = former.isShare ? std::string(kafkaName(GroupType::share)) : ""});
  if (!arguments.has("dry-run")) refuseMembers(group, "restore");

  const StoredOffsets present = positionsOf(client, group);
  OffsetsByGroup wanted = {{name, {}}};
  StoredOffsets added;
  Table table({"TOPIC", "PARTITION", "FROM", "TO"}, {false, true, true, true});
  for (const auto& [at, stored] : former.offsets) {
    const auto now = present.find(at);
    if (stored.offset != kHadNoOffset)
      wanted[name][at] = stored;
    else if (now != present.end())
      added[at] = stored;
    table.row({at.topic, std::to_string(at.partition),
               numberCell(now == present.end() ? kHadNoOffset : now->second.offset), numberCell(stored.offset)});
  }
  if (!wanted[name].empty()) {
    checkOffsets(client, wanted);
    fitToLogs(client, wanted);
  }
  printTable(table, arguments);
  if (arguments.has("dry-run")) {
    printNote("nothing was changed (--dry-run){}", group.members.empty() ? "" : "; stop the group's members first");
    return exitIfStored;
  }
  admin::Change change{.group = name};
  for (const auto& [at, stored] : present) change.offsetsBefore[at] = stored.offset;
  for (const auto& [at, stored] : wanted[name]) change.offsets[at] = stored.offset;
  warnOf(admin::effectsOf(change));
  if (!added.empty())
    printNote("warning: {} of group {} will have no offset, so its consumers' reset policy decides where they go on",
              counted(added.size(), "partition"), quoteShort(name));
  if (canAsk())
    confirmOffsets(
        arguments,
        fmt::format("restore {} of group {} as shown?", counted(former.offsets.size(), "offset"), quoteShort(name)),
        client, group, former.offsets);
  if (former.isShare) wanted[name].merge(added);  // a start of -1 removes it
  Outcome outcome;
  storePositions(client, group, wanted[name], outcome);
  deleteAddedOffsets(client, name, added, outcome);
  return outcome.exitCode() == exitDone ? exitIfStored : outcome.exitCode();
}

}  // namespace

Command groupRestoreCommand() {
  return {.path = "group restore",
          .summary = "Take back a reset or a deletion of a group's offsets",
          .details =
              "Each partition that the event changed gets its former offset, leader epoch and metadata. An offset that "
              "the event added is deleted, and a topic that was deleted since is left out. 'mq cluster events --group "
              "GROUP' shows the events, each with this "
              "command.\n\nThe group must have no active members. On a terminal, the command shows its effect and asks "
              "first. Elsewhere it does not ask.",
          .positionals = {{.name = "GROUP", .help = "the group id"}},
          .flags = withBrokerFlags(withTableFlags(
              {{.name = "event", .value = "MS", .help = "the time of the event, in milliseconds"}, kYes, kDryRun})),
          .run = withRouteResponses<runRestoreOffsets>};
}

}  // namespace mq::cli
