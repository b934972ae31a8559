// `mq doctor`: looks at a cluster from here, as a client would, and says what is wrong, where, and what to do.
#include <algorithm>
#include <chrono>

#include "base/address.h"
#include "cli/admin/diagnosis.h"
#include "cli/client/admin.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/config_admin.h"
#include "cli/commands.h"
#include "cli/formats/json_record.h"
#include "cli/output.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/describe_topic_partitions_request.h"
#include "wire/describe_topic_partitions_response.h"

namespace mq::cli {
namespace {

constexpr std::chrono::milliseconds kNodeWithin{3000};  // a node that does not answer must not hold up the others
constexpr size_t kTopicsAtOnce = 500;
constexpr size_t kShown = 10;

// What the command line would end with; none: it went well.
template <class Fn>
std::optional<std::string> problemOf(Fn ask) {
  try {
    ask();
  } catch (const CommandError& error) {
    return error.message;
  }
  return std::nullopt;
}

void lookAt(NodeFacts& node, ClientOptions options) {
  options.brokers = {node.address};
  options.timeout = std::min(options.timeout, kNodeWithin);
  Client client(options);
  node.unreachable = problemOf([&] {
    wire::ApiVersionsRequest request;
    request.clientSoftwareName = "mq";
    request.clientSoftwareVersion = "doctor";
    auto answer = client.call(request);
    for (const auto& api : answer.apiKeys) node.apis[api.apiKey] = {api.minVersion, api.maxVersion};
    for (const auto& feature : answer.supportedFeatures)
      node.features[feature.name] = {feature.minVersion, feature.maxVersion};
  });
  if (node.unreachable) {
    // Only the reason: address and advice stand beside it here.
    std::string& why = *node.unreachable;
    why.erase(std::min(why.find("; "), why.size()));
    if (size_t at = why.find(node.address + ": "); at != why.npos) why.erase(0, at + node.address.size() + 2);
    return;
  }
  // What follows may be denied, or not be served by another kind of broker.
  std::ignore = problemOf([&] {
    wire::DescribeLogDirsRequest request;
    request.topics.emplace();  // none: only the directories
    for (const auto& row : client.call(request).results)
      node.directories.push_back({row.logDir, row.errorCode, row.totalBytes, row.usableBytes});
  });
  std::ignore = problemOf([&] { node.isDrained = brokerSetting(client, node.id, kDrained) == "true"; });
}

void lookAtQuorum(const ClientOptions& options, Facts& facts) try {
  Client client(options);  // of its own: without a quorum the answer may come too late, or never
  QuorumFacts quorum{.asked = wallClockMs()};
  const Quorum state = describeQuorum(client);
  quorum.answered = wallClockMs();
  quorum.leader = state.leaderId;
  quorum.highWatermark = state.highWatermark;
  for (const auto& voter : state.currentVoters) {
    quorum.voters.push_back({voter.replicaId, voter.logEndOffset, voter.lastFetchTimestamp});
    if (voter.replicaId == state.leaderId) quorum.leaderNow = voter.lastFetchTimestamp;
  }
  facts.quorum = std::move(quorum);
} catch (const CommandError& error) {
  if (error.exitCode == exitDenied) throw;  // which says nothing about the quorum
  facts.noQuorum = error.message;
}

void lookAtTopics(Client& client, Facts& facts) {
  auto metadata = client.metadata(nullptr);
  std::vector<std::string> offline;
  for (const auto& topic : metadata.topics) {
    TopicFacts into{.name = topic.name.value_or(""), .isInternal = topic.isInternal};
    bool isOffline = false;
    for (const auto& partition : topic.partitions) {
      into.partitions.push_back({.index = partition.partitionIndex,
                                 .leader = partition.leaderId,
                                 .replicas = partition.replicaNodes,
                                 .inSync = partition.isrNodes});
      isOffline |= partition.leaderId < 0;
    }
    if (isOffline) offline.push_back(into.name);
    facts.topics.push_back(std::move(into));
  }
  std::map<std::string, TopicFacts*> byName;
  for (TopicFacts& topic : facts.topics) byName[topic.name] = &topic;

  for (size_t from = 0; from < facts.topics.size(); from += kTopicsAtOnce) {
    wire::DescribeConfigsRequest request;
    for (size_t i = from; i < std::min(from + kTopicsAtOnce, facts.topics.size()); ++i) {
      auto& row = request.resources.emplace_back();
      row.resourceType = kTopicResource;
      row.resourceName = facts.topics[i].name;
      row.configurationKeys = std::vector<std::string>{"min.insync.replicas"};
    }
    for (const auto& result : client.call(request).results) {
      auto topic = byName.find(result.resourceName);
      for (const auto& config : result.configs)
        if (topic != byName.end() && config.name == "min.insync.replicas" && config.value)
          topic->second->minInSync = std::atoi(config.value->c_str());
    }
  }

  for (size_t from = 0; from < std::min(offline.size(), kTopicsAtOnce); ++from) {
    std::ignore = problemOf([&] {
      wire::DescribeTopicPartitionsRequest request;
      request.topics.push_back({.name = offline[from]});
      request.responsePartitionLimit = 2000;
      request.cursor.reset();
      for (const auto& topic : client.call(request).topics) {
        auto& partitions = byName.at(offline[from])->partitions;
        for (const auto& partition : topic.partitions)
          for (PartitionFacts& into : partitions)
            if (into.index == partition.partitionIndex && partition.eligibleLeaderReplicas)
              into.eligible = *partition.eligibleLeaderReplicas;
      }
    });
  }
}

void print(Output& out, const Finding& finding) {
  out.write(fmt::format("{}  {}\n", finding.isProblem ? "PROBLEM" : "warning", finding.what));
  for (size_t i = 0; i < std::min(finding.items.size(), kShown); ++i)
    out.write(fmt::format("         {}\n", finding.items[i]));
  if (finding.items.size() > kShown)
    out.write(fmt::format("         ... and {} more\n", finding.items.size() - kShown));
  out.write(fmt::format("         -> {}\n", finding.todo));
}

void printJson(Output& out, const Finding& finding) {
  std::string line = fmt::format(
      "{{\"level\":\"{}\",\"check\":\"{}\",\"what\":", finding.isProblem ? "problem" : "warning", finding.check);
  appendJsonBytes(line, asBytes(finding.what));
  line += ",\"items\":[";
  for (size_t i = 0; i < finding.items.size(); ++i) {
    if (i > 0) line += ',';
    appendJsonBytes(line, asBytes(finding.items[i]));
  }
  line += "],\"todo\":";
  appendJsonBytes(line, asBytes(finding.todo));
  out.write(line + "}\n");
}

int runDoctor(const Arguments& arguments) {
  const ClientOptions options = clientOptions(arguments);
  Client client(options);
  Facts facts;
  facts.flags = options.flags();
  const auto cluster = describeCluster(client);
  for (const auto& broker : cluster.brokers) {
    facts.nodes.push_back({.id = broker.brokerId,
                           .address = Address{broker.host, static_cast<uint16_t>(broker.port)}.toString(),
                           .isFenced = broker.isFenced});
    lookAt(facts.nodes.back(), options);
  }
  lookAtQuorum(options, facts);
  lookAtTopics(client, facts);

  Output out;
  const std::vector<Finding> findings = findingsOf(facts);
  const bool isJson = arguments.has("json");
  if (!isJson) {
    out.write(fmt::format("cluster {}; {} tells clients:\n", cluster.clusterId, client.where()));
    for (const NodeFacts& node : facts.nodes)
      out.write(fmt::format("  broker {} at {}{}\n", node.id, node.address,
                            node.isFenced      ? ": fenced, not told"
                            : node.unreachable ? ": cannot be reached from here"
                                               : ": answers"));
  }
  for (const Finding& finding : findings) isJson ? printJson(out, finding) : print(out, finding);
  if (!isJson && findings.empty()) out.write("nothing is wrong\n");
  out.flush();
  return std::ranges::any_of(findings, &Finding::isProblem) ? exitUnhealthy : exitDone;
}

}  // namespace

Command doctorCommand() {
  return {.path = "doctor",
          .summary = "Look at a cluster from here, and say what is wrong and what to do",
          .details =
              "First what clients are told there, and whether they can follow it from this machine; then what does not "
              "work (PROBLEM), or is not as it should be (warning): controllers, brokers, disks, partitions, topics, "
              "clocks, versions. Changes nothing. Exits with 10 when there is a problem; warnings alone exit with 0.",
          .flags = withBrokerFlags({kJson}),
          .examples = {{"mq doctor -b broker.example.org:9092", "why can no client work with it?"}},
          .run = runDoctor};
}

}  // namespace mq::cli
