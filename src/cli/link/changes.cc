// The verbs of `mq link` that take one request: create, delete, pause, resume, rewind, copy-anew and release.
#include <cmath>
#include <set>

#include "cli/client/admin.h"
#include "cli/client/confirmation.h"
#include "cli/flag_values.h"
#include "cli/link/link_client.h"
#include "cli/link/link_commands.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

int printLinkResult(const Arguments& arguments, const OutputJson& result, const std::vector<std::string>& lines) {
  Output out;
  if (arguments.has("json"))
    out.write(jsonLine(result));
  else
    for (const std::string& line : lines) out.line("{}", line);
  out.flush();
  return exitDone;
}

std::optional<uint64_t> bytesOfPlannedTopic(const OutputJson& topic) {
  if (!topic.contains("bytes") || topic.at("bytes").is_null()) return std::nullopt;
  return topic.at("bytes").get<uint64_t>();
}

std::string sizeOfCopy(const OutputJson& plan) {
  uint64_t sum = 0, unknown = 0;
  for (const OutputJson& topic : plan.at("topics")) {
    if (!topic.at("new").get<bool>()) continue;
    const std::optional<uint64_t> bytes = bytesOfPlannedTopic(topic);
    sum += bytes.value_or(0);
    unknown += bytes ? 0 : 1;
  }
  return fmt::format("size: {} for each replica{}", humanBytes(sum),
                     unknown > 0 ? fmt::format(", and {} of unknown size", counted(unknown, "topic")) : "");
}

std::vector<std::string> linkPlanLines(const OutputJson& plan) {
  std::vector<std::string> lines;
  for (const OutputJson& topic : plan.at("topics")) {
    lines.push_back(fmt::format("topic {}: {}", textIn(topic, "topic"),
                                counted(topic.at("partitions").get<uint64_t>(), "partition")));
    if (const auto bytes = bytesOfPlannedTopic(topic)) lines.back() += ", " + humanBytes(*bytes);
    for (const auto& setting : topic.at("settings").items())
      lines.back() += fmt::format(", {}={}", setting.key(), setting.value().get<std::string>());
  }
  for (const std::string kind : {"acl", "quota", "group"})
    for (const OutputJson& item : plan.at(kind + "s")) lines.push_back(kind + " " + item.get<std::string>());
  for (const OutputJson& acl : plan.value("removed_acls", OutputJson::array()))
    lines.push_back("remove acl " + acl.get<std::string>());
  return lines;
}

int runLinkCreate(const Arguments& arguments) {
  if (!arguments.has("topics")) fail(exitUsage, "choose the topics with --topics, such as --topics '.*' for all");
  atMostOneOf(arguments, {"groups", "no-groups"});
  const bool isDryRun = arguments.has("dry-run");
  OutputJson request = {
      {"link", arguments.positionals().front()}, {"acls", !arguments.has("no-acls")}, {"dry_run", isDryRun}};
  request["topics"] = arguments.all("topics");
  request["excluded_topics"] = arguments.all("exclude");
  if (arguments.has("groups") || arguments.has("no-groups")) request["groups"] = arguments.all("groups");
  if (const auto rate = byteRateFlag(arguments, "rate")) request["rate"] = std::llround(std::ceil(*rate));
  const OutputJson plan = LinkClient(arguments).call("create", request);

  std::vector<std::string> lines = isDryRun ? linkPlanLines(plan) : std::vector<std::string>();
  std::ranges::move(linkOmissions(plan), std::back_inserter(lines));
  std::ranges::move(linkAccessDifferences(plan), std::back_inserter(lines));
  for (const OutputJson& limit : plan.value("limits", OutputJson::array()))
    lines.push_back("limit: " + limit.get<std::string>());
  if (!plan.at("topics").empty()) lines.push_back(sizeOfCopy(plan));
  const std::string verb = plan.at("existed").get<bool>() ? "update" : "create";
  if (plan.at("refusals").empty())
    lines.push_back(fmt::format("{} link {} from cluster {}: {}, {}, {}, {}", isDryRun ? "would " + verb : verb + "d",
                                textIn(plan, "link"), textIn(plan, "source_cluster"),
                                counted(plan.at("topics").size(), "topic"), counted(plan.at("groups").size(), "group"),
                                counted(plan.at("acls").size(), "ACL"), counted(plan.at("quotas").size(), "quota")));
  printLinkResult(arguments, plan, lines);
  for (const OutputJson& refusal : plan.at("refusals")) complain(refusal.get<std::string>());
  return plan.at("refusals").empty() ? exitDone : exitFailed;
}

std::string unfinishedMigration(LinkClient& links, const std::string& name) {
  const auto countOthers = [&](std::string_view verb, std::string_view state) {
    const auto isOther = [&](const OutputJson& item) { return textIn(item, "state") != state; };
    return static_cast<uint64_t>(std::ranges::count_if(links.items(verb, {{"link", name}}), isOther));
  };
  const uint64_t topics = countOthers("topics", "promoted"), groups = countOthers("groups", "moved");
  if (topics + groups == 0) return "";
  return fmt::format(" The source still runs {} and {}.", counted(topics, "topic"), counted(groups, "group"));
}

int runLinkDelete(const Arguments& arguments) {
  LinkClient links(arguments);
  const std::string& name = arguments.positionals().front();
  OutputJson request = {{"link", name}, {"force", arguments.has("force")}, {"dry_run", true}};
  OutputJson result = links.call("delete", request);
  const std::string kept =
      counted(result.at("topics").size(), "topic stays and is", "topics stay and are") + " writable";
  if (!arguments.has("dry-run")) {
    if (!arguments.has("yes")) {
      confirm(arguments, fmt::format("Delete the link {}? {}, without a way back.{}", name, kept,
                                     unfinishedMigration(links, name)));
      if (result.contains("seen")) request["seen"] = result.at("seen");
    }
    request["dry_run"] = false;
    result = links.call("delete", request);
  }
  return printLinkResult(arguments, result,
                         {arguments.has("dry-run")
                              ? fmt::format("would delete link {}; {}.{}", name, kept, unfinishedMigration(links, name))
                              : fmt::format("deleted link {}; {}", name, kept)});
}

struct LinkedTopicVerb {
  std::string_view name, done;
  std::string_view question = {};  // empty: it needs no confirmation
};
constexpr LinkedTopicVerb kLinkedTopicVerbs[] = {
    {"pause", "paused"},
    {"resume", "resumed"},
    {"rewind", "rewound", "Set aside the records that the source no longer has?"},
    {"copy-anew", "copying anew", "Remove the copied records, and copy again what the source has?"},
};

// What a rewind or a new copy removes from this cluster.
std::vector<std::string> removedCopies(std::string_view verb, const OutputJson& result) {
  std::vector<std::string> lines;
  auto whole = result.at("topics").get<std::set<std::string>>();
  for (const OutputJson& partition : result.at("partitions")) {
    whole.erase(textIn(partition, "topic"));
    const std::string name = fmt::format("{}-{}", textIn(partition, "topic"), textIn(partition, "partition"));
    if (verb == "copy-anew") lines.push_back(name + ": removes all records");
    if (verb == "rewind")
      lines.push_back(fmt::format("{}: sets aside the offsets [{}, {})", name, textIn(partition, "first", "start"),
                                  textIn(partition, "end", "end")));
  }
  if (verb == "copy-anew")
    for (const std::string& topic : whole) lines.push_back(topic + ": removes all records of all partitions");
  return lines;
}

int runLinkedTopicChange(const Arguments& arguments) {
  const LinkedTopicVerb& verb =
      *std::ranges::find(kLinkedTopicVerbs, arguments.command().name(), &LinkedTopicVerb::name);
  LinkClient links(arguments);
  const std::string& first = checkedTopicName(arguments.positionals().front());
  OutputJson request = {{"dry_run", true}};
  request["topics"] = arguments.positionals();
  request["link"] = links.call("of-topic", {{"topic", first}}).at("link");
  if (request["link"].is_null()) fail(exitNotFound, "the topic {} is not linked", quoteShort(first));
  OutputJson result = links.call(verb.name, request);
  if (!arguments.has("dry-run")) {
    if (!verb.question.empty() && !arguments.has("yes"))
      for (const std::string& line : removedCopies(verb.name, result)) printNote("{}", line);
    if (!verb.question.empty())
      confirmUnchanged(arguments, std::string(verb.question), "the records to remove",
                       [&] { return removedCopies(verb.name, links.call(verb.name, request)); });
    request["dry_run"] = false;
    result = links.call(verb.name, request);
  }
  std::vector<std::string> lines;
  for (const OutputJson& topic : result.at("topics"))
    lines.push_back(fmt::format("{} {}",
                                arguments.has("dry-run") ? fmt::format("would {}", verb.name) : std::string(verb.done),
                                topic.get<std::string>()));
  std::ranges::move(removedCopies(verb.name, result), std::back_inserter(lines));
  return printLinkResult(arguments, result, lines);
}

int runLinkRelease(const Arguments& arguments) {
  LinkClient links(arguments);
  OutputJson request = {{"link", arguments.text("link", "")}, {"dry_run", arguments.has("dry-run")}};
  request["groups"] = arguments.positionals();
  if (!arguments.has("link")) {
    const std::vector<OutputJson> all = links.items("list", OutputJson::object());
    if (all.empty()) fail(exitNotFound, "this cluster has no link");
    if (all.size() > 1) fail(exitUsage, "this cluster has {} links; name one with --link", all.size());
    request["link"] = all.front().at("name");
  }
  const OutputJson result = links.call("release", request);
  std::vector<std::string> lines;
  for (const OutputJson& group : result.at("groups"))
    lines.push_back(
        fmt::format("{} {}", arguments.has("dry-run") ? "would release" : "released", group.get<std::string>()));
  return printLinkResult(arguments, result, lines);
}

Command linkedTopicCommand(Command command) {
  command.positionals = {{.name = "TOPIC", .help = "topics of one link", .repeats = true}};
  command.flags.insert(command.flags.end(), {kDryRun, kJson});
  command.flags = withBrokerFlags(std::move(command.flags));
  command.run = withRouteResponses<runLinkedTopicChange>;
  return command;
}

}  // namespace

std::vector<Command> linkChangeCommands() {
  return {
      {.path = "link create",
       .summary = "Start copying topics, groups, ACLs and quotas from another cluster",
       .details = "Every broker's file needs the table [link.NAME]. A pattern must match a whole name, and also "
                  "selects what the source "
                  "creates later. The link never takes over a topic that exists here. For a link that exists, the "
                  "command replaces all of these flags.",
       .positionals = {{.name = "LINK", .help = "the NAME of the table"}},
       .flags =
           withBrokerFlags({{.name = "topics", .value = "REGEX", .help = "copy these topics", .repeats = true},
                            {.name = "exclude", .value = "REGEX", .help = "leave these topics out", .repeats = true},
                            {.name = "groups",
                             .value = "REGEX",
                             .help = "copy the offsets of these groups (default: all)",
                             .repeats = true},
                            {.name = "no-groups", .help = "copy no group offsets"},
                            {.name = "no-acls", .help = "copy no ACLs"},
                            {.name = "rate", .value = "SIZE", .help = "the bytes per second that each broker may copy"},
                            kDryRun,
                            kJson}),
       .examples = {{"mq link create old --topics '.*' --dry-run",
                     "show whether the source will work, and what would be copied"},
                    {"mq link create old --topics '.*' --rate 50M", "copy everything, at a limited rate"}},
       .run = withRouteResponses<runLinkCreate>},
      {.path = "link delete",
       .summary = "Delete a link, and keep its topics as ordinary ones",
       .details = "The source is not changed, so promoted topics stay read-only there. Topics that were not promoted "
                  "become writable as they are.",
       .positionals = {{.name = "LINK", .help = "the link"}},
       .flags = withBrokerFlags({{.name = "force", .help = "delete it even if a promotion or a return is unfinished"},
                                 kYes,
                                 kDryRun,
                                 kJson}),
       .run = withRouteResponses<runLinkDelete>,
       .aliases = "rm"},
      linkedTopicCommand({.path = "link pause", .summary = "Stop copying topics until they are resumed"}),
      linkedTopicCommand(
          {.path = "link resume",
           .summary = "Continue copying stopped topics",
           .details =
               "A topic stops again if the reason for its stop persists. After missing-offsets, "
               "too-far-behind or policy-changed, the command accepts the missing records or tombstones instead."}),
      linkedTopicCommand(
          {.path = "link rewind",
           .summary = "Set aside the records that the source has lost, and continue copying",
           .details =
               "This cluster may have the only copy of those records. 'mq quarantine list' shows them afterwards. "
               "A compacted partition is set aside completely, and copied again.",
           .flags = {kYes}}),
      linkedTopicCommand(
          {.path = "link copy-anew",
           .summary = "Empty linked partitions, and copy them again",
           .details = "It empties the partitions that have stopped the topic, or all if none has. Group offsets stay.",
           .flags = {kYes}}),
      {.path = "link release",
       .summary = "Let groups run in this cluster without waiting for the source",
       .details =
           "The link no longer copies their offsets. Members that still run at the source process the same records.",
       .positionals = {{.name = "GROUP", .help = "the groups", .repeats = true}},
       .flags = withBrokerFlags(
           {{.name = "link", .value = "LINK", .help = "the link, if the cluster has several"}, kDryRun, kJson}),
       .run = withRouteResponses<runLinkRelease>},
  };
}

}  // namespace mq::cli
