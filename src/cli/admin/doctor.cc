// `mq doctor`: looks at a cluster from here, as a client would, and says what is wrong, where, and what to do.
#include <algorithm>

#include "base/escape.h"
#include "cli/admin/survey.h"
#include "cli/client/cluster_admin.h"
#include "cli/commands.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "formats/json_tree.h"
#include "monitor/finding_json.h"
#include "monitor/rules/cluster.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"

namespace mq::cli {
namespace {

using monitor::Finding;

void printFinding(Output& out, const Finding& finding) {
  out.line("{}  {}", finding.isProblem() ? "PROBLEM" : "warning", finding.summary);
  out.write(shortList(finding.evidence, 9));
  out.line("         -> {}", finding.todo());
}

void printFindingJson(Output& out, const Finding& finding) {
  out.write(jsonLine({{"level", finding.isProblem() ? "problem" : "warning"},
                      {"check", finding.cause},
                      {"what", finding.summary},
                      {"items", finding.evidence},
                      {"todo", finding.todo()}}));
}

// Nullopt: the broker is not mq, or did not answer.
std::optional<std::vector<Finding>> requestSweep(Client& client) try {
  const wire::ExplainResponse response = client.call(wire::ExplainRequest{.subject = "cluster"});
  if (response.errorCode != Error::none) return std::nullopt;
  return monitor::findingsIn(formats::parseOrThrow(asText(response.json.view())));
} catch (const CommandError&) {
  return std::nullopt;
} catch (const nlohmann::json::exception&) {
  return std::nullopt;
}

void compareClusterIds(const ClientOptions& options, std::vector<Finding>& findings) {
  if (options.brokers.size() < 2) return;
  const auto clusters = surveyClusterIds(options);
  if (clusters.size() < 2) return;
  Finding finding{
      .cause = "clusters-differ",
      .summary = fmt::format("the addresses belong to {} clusters, and a client sees only the records of one",
                             clusters.size()),
      .advice =
          "give clients the addresses of the cluster that you keep, and leave its nodes as they are. To add a stray "
          "node to it, copy the records that only this node has, list the voters in its controllers, and start it with "
          "a new data.dir"};
  for (const auto& [id, addresses] : clusters)
    finding.evidence.push_back(fmt::format("cluster {}: {}", escapeText(id), monitor::someOf(addresses)));
  findings.insert(findings.begin(), std::move(finding));
}

int runDoctor(const Arguments& arguments) {
  const ClientOptions options = clientOptions(arguments);
  Client client(options);
  const Facts facts = surveyCluster(client, options, SurveyDepth::everything);
  Output out;
  std::vector<Finding> findings = monitor::diagnose(facts).findings;
  const auto sweep = monitor::canSweep(facts) ? requestSweep(client) : std::nullopt;
  if (sweep) monitor::addSweep(*sweep, facts.flags, findings);
  compareClusterIds(options, findings);
  const bool isJson = arguments.has("json");
  if (!isJson) {
    out.line("cluster {}; {} advertises these brokers:", facts.clusterId, client.where());
    for (const NodeFacts& node : facts.nodes)
      out.line("  broker {} at {}{}", node.id, node.address,
               node.isFenced      ? ": fenced, not advertised"
               : node.unreachable ? ": cannot be reached from here"
                                  : ": responds");
  }
  for (const Finding& finding : findings) isJson ? printFindingJson(out, finding) : printFinding(out, finding);
  const bool isSwept = sweep && std::ranges::count(*sweep, "evidence-missing", &monitor::Finding::cause) == 0;
  if (!isJson && findings.empty())
    out.line("no problems found in the quorum, brokers, disks, partitions and settings{}",
             isSwept ? ", or in groups, transactions and the errors of clients" : "");
  if (!isJson && !isSwept)
    out.line("{}: groups, transactions and the errors of clients", sweep ? "checked only in part" : "not checked");
  out.flush();
  return std::ranges::any_of(findings, &Finding::isProblem) ? exitUnhealthy : exitDone;
}

}  // namespace

Command doctorCommand() {
  return {.path = "doctor",
          .summary = "Diagnose a cluster and suggest fixes",
          .details =
              "Lists the advertised address of each broker and whether it is reachable from this machine. Then checks "
              "controllers, brokers, disks, coordinators, partitions, topics, racks, settings, clocks and versions. A "
              "PROBLEM "
              "means that something does not work, or would stop working with one more failure. A warning is a risk or "
              "an unusual state. The problems that 'mq explain' finds in groups, transactions and clients are warnings "
              "here. 'mq help causes' explains the conditions that brokers report.\n\nThe command changes "
              "nothing. It exits with 10 if there is a problem, and with 0 if there are only warnings.",
          .flags = withBrokerFlags({kJson}),
          .examples = {{"mq doctor -b broker.example.org:9092", "find out why clients cannot use this cluster"}},
          .run = runDoctor};
}

}  // namespace mq::cli
