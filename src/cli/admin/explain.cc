// `mq explain`: asks a broker why something happens, and prints its findings. The rules are in api/explain/.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "cli/admin/next_command.h"
#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"

namespace mq::cli {
namespace {

// Longer than a broker lets its rules wait for evidence.
constexpr std::chrono::seconds kExplainTimeout{30};

std::string subjectName(const std::string& word) {
  if (word.empty() || word.size() > kStringBytesMax) fail(exitUsage, "invalid name {}", quoteShort(word));
  return word;
}

int32_t subjectNumber(std::string_view word, std::string_view what) {
  const std::optional<int64_t> number = integerOf(word);
  if (!number || *number < 0 || *number > INT32_MAX) fail(exitUsage, "{} is not {}", quoteShort(word), what);
  return static_cast<int32_t>(*number);
}

wire::ExplainRequest questionOf(const Arguments& arguments) {
  wire::ExplainRequest question{.subject = std::string(arguments.command().name())};
  const std::string& word = arguments.positionals().front();
  if (question.subject == "broker") {
    question.number = subjectNumber(word, "a broker id");
  } else if (question.subject == "partition") {
    const size_t colon = word.find(':');
    if (colon == std::string::npos) fail(exitUsage, "write the partition as TOPIC:N, not {}", quoteShort(word));
    question.name = subjectName(word.substr(0, colon));
    question.number = subjectNumber(word.substr(colon + 1), "a partition number");
  } else {
    question.name = subjectName(word);
  }
  if (arguments.command().flag("key") == nullptr) return question;
  atMostOneOf(arguments, {"key", "offset"});
  question.key = arguments.text("key");
  if (question.key && question.key->size() > kStringBytesMax)
    fail(exitUsage, "--key is longer than {} bytes", kStringBytesMax);
  question.offset = arguments.number("offset", 0, INT64_MAX).value_or(-1);
  return question;
}

std::string askQuestion(const ClientOptions& options, bool hasOwnTimeout, const wire::ExplainRequest& question) {
  using Request = wire::ExplainRequest;
  Client quick(options);  // reports an unreachable broker within the usual timeout
  if (quick.versionOf(Request::kApiKey, Request::kVersionMin, Request::kVersionMax) < 0)
    fail(exitFailed, "{} has no explanations: it is Apache Kafka, another kind of broker or an older mq; try: {}",
         quick.where(), quick.suggest("doctor"));
  ClientOptions patient = options;
  patient.brokers = {quick.where()};
  if (!hasOwnTimeout) patient.timeout = kExplainTimeout;
  Client client(std::move(patient));
  const wire::ExplainResponse response = client.call(question);
  if (response.errorCode == Error::brokerIdNotRegistered)
    fail(exitNotFound, "{}", describeError(response.errorCode, response.errorMessage));
  failOnError("cannot explain the " + question.subject, response.errorCode, response.errorMessage);
  return std::string(asText(response.json.view()));
}

bool isConcern(const nlohmann::json& finding) { return finding.at("severity") != "info"; }

void printExplanation(Output& out, const nlohmann::json& answer, const ClientOptions& options) {
  const auto textOf = [](const nlohmann::json& object, const char* name) { return object.at(name).get<std::string>(); };
  const nlohmann::json& findings = answer.at("findings");
  const auto concerns = static_cast<uint64_t>(std::ranges::count_if(findings, isConcern));
  out.line(
      "{}: {}", textOf(answer, "subject"),
      concerns == 0 ? "nothing is wrong" : counted(concerns, "finding needs attention", "findings need attention"));
  for (const nlohmann::json& finding : findings) {
    const std::string severity = textOf(finding, "severity");
    out.write("\n");
    out.line("{:<7}  {}", severity == "problem" ? "PROBLEM" : severity, textOf(finding, "summary"));
    out.line("  cause     {}", textOf(finding, "cause"));
    std::string_view label = "evidence";
    for (const nlohmann::json& fact : finding.at("evidence"))
      out.line("  {:<8}  {}", std::exchange(label, ""), fact.get<std::string>());
    if (const std::string next = textOf(finding, "next"); !next.empty())
      out.line("  next      {}", withConnectionFlags(next, options.flags()));
  }
}

int runExplain(const Arguments& arguments) try {
  const wire::ExplainRequest question = questionOf(arguments);
  const ClientOptions options = clientOptions(arguments);
  const auto answer = nlohmann::json::parse(askQuestion(options, arguments.has("request-timeout"), question));
  Output out;
  if (arguments.has("json"))
    out.write(answer.dump(-1, ' ', /*ensure_ascii=*/true) + '\n');
  else
    printExplanation(out, answer, options);
  out.flush();
  return std::ranges::any_of(answer.at("findings"), isConcern) ? exitUnhealthy : exitDone;
} catch (const nlohmann::json::exception& error) {
  fail(exitFailed, "the broker's explanation is not valid: {}", quoteShort(error.what(), 200));
}

constexpr Flag kExplainKey = {.name = "key", .value = "TEXT", .help = "find the record with this key instead"};
constexpr Flag kExplainOffset = {.name = "offset", .value = "N", .help = "find the record at this offset instead"};

}  // namespace

std::vector<Command> explainCommands() {
  return {
      {.path = "explain",
       .summary = "Explain why something lags, fails or is slow",
       .details = "Each finding has a cause, its evidence and the command to run next. The commands change nothing. "
                  "They exit with 0 if nothing is wrong, and with 10 if there is a problem or a warning. Missing "
                  "evidence is a warning. 'mq help explain' and mq-explain(7) list all causes."},
      {.path = "explain group",
       .summary = "Explain why a group lags, rebalances or is stuck",
       .positionals = {{.name = "GROUP", .help = "the id of the group"}},
       .flags = withBrokerFlags({kJson}),
       .examples = {{"mq explain group billing", "find out why billing falls behind"}},
       .run = runExplain},
      {.path = "explain topic",
       .summary = "Explain a topic's replication, speed, hot keys and retention",
       .details =
           "The findings also say what holds back read_committed consumers, and whether producers are throttled.",
       .positionals = {{.name = "TOPIC", .help = "the name of the topic"}},
       .flags = withBrokerFlags({kExplainKey, kExplainOffset, kJson}),
       .examples = {{"mq explain topic orders", "check all partitions"},
                    {"mq explain topic orders --key cust-7", "find where a record is"}},
       .run = runExplain},
      {.path = "explain partition",
       .summary = "Explain who leads a partition, and why its ISR changed",
       .details = "The findings are those of 'mq explain topic', for one partition.",
       .positionals = {{.name = "TOPIC:N", .help = "the topic and the number of the partition"}},
       .flags = withBrokerFlags({kExplainKey, kExplainOffset, kJson}),
       .examples = {{"mq explain partition orders:0", "show the leader and what retention deletes next"},
                    {"mq explain partition orders:0 --offset 42", "find the segment that holds a record"}},
       .run = runExplain},
      {.path = "explain broker",
       .summary = "Explain why a broker is down or slow, and when its disk is full",
       .positionals = {{.name = "ID", .help = "the node id of the broker"}},
       .flags = withBrokerFlags({kJson}),
       .examples = {{"mq explain broker 1 -J", "print the findings as the HTTP API returns them"}},
       .run = runExplain},
      {.path = "explain client",
       .summary = "Explain why a client was denied or throttled",
       .details = "A user without Describe on the cluster sees only the requests of its own principal, and neither the "
                  "deciding ACLs nor failed logins.",
       .positionals = {{.name = "CLIENT", .help = "a client id, a user, or an IP address"}},
       .flags = withBrokerFlags({kJson}),
       .examples = {{"mq explain client billing-app", "ask about a client id"},
                    {"mq explain client User:alice", "ask about all clients of a user"}},
       .run = runExplain},
  };
}

}  // namespace mq::cli
