// `mq cluster features`, `mq cluster finalize`: what the cluster may be told to do otherwise, which level of it is in
// force, and which levels each broker knows.
#include <map>
#include <set>

#include "admin/diagnosis.h"
#include "cli/admin/balance_admin.h"
#include "cli/client/admin.h"
#include "cli/client/failover.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "metadata/image.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/metadata_request.h"
#include "wire/update_features_request.h"
#include "wire/update_features_response.h"

namespace mq::cli {
namespace {

// UpdateFeatures' numbers.
constexpr int8_t kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3;

wire::ApiVersionsResponse versionsOf(Client& client, int32_t broker) {
  wire::ApiVersionsRequest request;
  request.clientSoftwareName = "mq";
  request.clientSoftwareVersion = "features";
  auto answer = client.call(request, broker);
  failOnError(client.where(), answer.errorCode);
  return answer;
}

int runFeatures(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  struct Row {
    int16_t level = 0;
    std::map<int32_t, admin::LevelRange> supported;  // by broker
  };
  std::map<std::string, Row> rows;
  std::vector<int32_t> silent;
  client.forEach(client.brokers().brokers, [&](const auto& broker) {
    try {
      auto answer = versionsOf(client, broker.nodeId);
      for (const auto& feature : answer.finalizedFeatures)
        rows[feature.name].level = std::max(rows[feature.name].level, feature.maxVersionLevel);
      for (const auto& feature : answer.supportedFeatures)
        rows[feature.name].supported[broker.nodeId] = {feature.minVersion, feature.maxVersion};
    } catch (const CommandError& error) {
      printNote("broker {}: {}", broker.nodeId, error.message);
      silent.push_back(broker.nodeId);
    }
  });
  Table table({"FEATURE", "LEVEL", "SUPPORTED"}, {false, true, false});
  for (const auto& [name, row] : rows) {
    std::map<std::pair<int16_t, int16_t>, std::string> ranges;  // with the brokers of each
    for (const auto& [node, range] : row.supported) {
      std::string& nodes = ranges[{range.low, range.high}];
      nodes += (nodes.empty() ? "" : ",") + std::to_string(node);
    }
    std::string text;
    for (const auto& [range, nodes] : ranges) {
      text += fmt::format("{}{}-{}", text.empty() ? "" : "; ", range.first, range.second);
      if (ranges.size() > 1) text += fmt::format(" by {}", nodes);
    }
    table.row({name, std::to_string(row.level), text.empty() ? "-" : text});
  }
  printTable(table, arguments);
  return silent.empty() ? exitDone : exitFailed;
}

int runFinalize(const Arguments& arguments) {
  const bool isUnsafe = arguments.has("unsafe");
  if (isUnsafe && !arguments.has("downgrade")) fail(exitUsage, "--unsafe requires --downgrade");
  wire::UpdateFeaturesRequest request;
  std::string wishes;
  for (const std::string& word : arguments.positionals()) {
    auto [name, text] = keyValue(word, "FEATURE=LEVEL");
    const auto level = naturalOf<int16_t>(text);
    if (!level)
      fail(exitUsage, "{}: invalid feature level {}; see: {}", name, quoteShort(text),
           Client(clientOptions(arguments)).suggest("cluster features"));
    auto& update = request.featureUpdates.emplace_back();
    update.feature = name;
    update.maxVersionLevel = *level;
    update.upgradeType = !arguments.has("downgrade") ? kUpgrade : isUnsafe ? kUnsafeDowngrade : kSafeDowngrade;
    wishes += (wishes.empty() ? "" : ", ") + word;
  }
  request.validateOnly = arguments.has("dry-run");
  if (isUnsafe && !request.validateOnly)
    confirm(arguments, fmt::format("downgrade to {}? Metadata that needs the higher level will be lost.", wishes));
  Client client(clientOptions(arguments));
  request.timeoutMs = client.brokerTimeoutMs();
  bool isRepeated = false;
  auto answer = callController(client, request, isRepeated);
  Outcome outcome;
  outcome.add(wishes, answer.errorCode, answer.errorMessage);
  // Earlier brokers answer for each feature, and with the same.
  if (answer.errorCode == Error::none)
    for (const auto& result : answer.results) outcome.add(result.feature, result.errorCode, result.errorMessage);
  if (outcome.exitCode() == exitDone)
    printNote("{} {}", wishes, request.validateOnly ? "would be finalized" : "is finalized");
  const bool enablesBalancing = std::ranges::any_of(request.featureUpdates, [](const auto& update) {
    return update.feature == metadata::kClusterVersion && update.maxVersionLevel == metadata::kClusterVersionBalance;
  });
  if (outcome.exitCode() == exitDone && enablesBalancing) notePreviewOfBalancing(client);
  return outcome.exitCode();
}

}  // namespace

std::vector<Command> featureCommands() {
  return {
      {.path = "cluster features",
       .summary = "List feature levels",
       .details = "LEVEL is the finalized level; 0 means that the feature is off. SUPPORTED is the range of levels "
                  "that the brokers support. If brokers differ, each range is followed by its broker ids.",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runFeatures},
      {.path = "cluster finalize",
       .summary = "Upgrade or downgrade feature levels",
       .details = "The change is atomic: either all given levels are finalized, or none.",
       .positionals = {{.name = "FEATURE=LEVEL",
                        .help = "a feature name from 'mq cluster features', and its new level",
                        .repeats = true}},
       .flags = withBrokerFlags({{.name = "downgrade", .help = "allow a level below the finalized one"},
                                 {.name = "unsafe", .help = "with --downgrade: allow it even if metadata is lost"},
                                 kYes,
                                 kDryRun}),
       .examples = {{"mq cluster finalize transaction.version=2",
                     "raise a level after every broker has been upgraded"}},
       .run = runFinalize},
  };
}

}  // namespace mq::cli
