// `mq explain`: asks a broker why something happens, and prints its findings. The rules are in monitor/.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/address.h"
#include "cli/admin/explanation_text.h"
#include "cli/admin/survey.h"
#include "cli/client/admin.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "formats/json_tree.h"
#include "monitor/finding_json.h"
#include "monitor/ranking.h"
#include "monitor/rules/cluster.h"
#include "monitor/silences.h"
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
  if (arguments.positionals().empty()) return {.subject = "cluster"};
  wire::ExplainRequest question{.subject = std::string(arguments.command().name())};
  const std::string& word = arguments.positionals().front();
  if (question.subject == "broker") {
    question.number = subjectNumber(word, "a broker id");
  } else if (question.subject == "partition") {
    const size_t colon =
        word.contains(':') ? word.find(':') : word.rfind('-');  // logs and Kafka's tools write orders-0
    if (colon == std::string::npos || (word[colon] == '-' && !integerOf(word.substr(colon + 1))))
      fail(exitUsage, "write the partition as TOPIC:N, not {}", quoteShort(word));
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
    fail(exitFailed, "{} has no explanations: it is Apache Kafka or another kind of broker; try: {}", quick.where(),
         quick.suggest("doctor"));
  ClientOptions patient = options;
  patient.brokers = {quick.where()};
  if (!hasOwnTimeout) patient.timeout = kExplainTimeout;
  Client client(std::move(patient));
  const wire::ExplainResponse response = client.call(question);
  if (response.errorCode == Error::brokerIdNotRegistered)
    fail(exitNotFound, "{}", describeError(response.errorCode, response.errorMessage));
  if (question.subject == "topic") refusePartitionAsTopic(client, question.name, response.errorCode);
  const bool isOfSilences = question.subject == "silence" || question.subject == "silences";
  failOnError(isOfSilences ? "cannot set or list silences" : "cannot explain the " + question.subject,
              response.errorCode, response.errorMessage);
  return std::string(asText(response.json.view()));
}

// The brokers that clients need for this subject. Those that did not answer their peers have a finding already.
Facts advertisedBrokers(const ClientOptions& options, const wire::ExplainRequest& question,
                        const nlohmann::json& answer) {
  const std::vector<std::string> topics = {question.name};
  const auto metadata = Client(options).metadata(question.name.empty() ? nullptr : &topics);
  const auto silent = answer.at("unavailable_brokers").get<std::set<int32_t>>();
  const auto isAsked = [&](int32_t id) {
    return id >= 0 && !silent.contains(id) && (question.subject != "broker" || id == question.number);
  };
  std::set<int32_t> leaders;
  for (const auto& topic : metadata.topics)
    for (const auto& partition : topic.partitions)
      if (isAsked(partition.leaderId) &&
          (question.subject != "partition" || partition.partitionIndex == question.number))
        leaders.insert(partition.leaderId);
  // The brokers have judged the partitions. One stands for all of a leader, which may have no address on this listener.
  Facts facts{.topics = {TopicFacts()}, .clusterId = metadata.clusterId.value_or("")};
  for (const int32_t id : leaders)
    facts.topics.front().partitions.push_back({.leader = id, .replicas = {id}, .inSync = {id}});
  for (const auto& broker : metadata.brokers)
    if (question.name.empty() ? isAsked(broker.nodeId) : leaders.contains(broker.nodeId))
      facts.nodes.push_back(
          {.id = broker.nodeId, .address = Address{broker.host, static_cast<uint16_t>(broker.port)}.toString()});
  return facts;
}

void tryAdvertisedAddresses(const ClientOptions& options, const wire::ExplainRequest& question,
                            nlohmann::json& answer) try {
  auto unknown = answer.value("unknown", std::vector<std::string>());
  if (std::erase(unknown, monitor::kAddressesUntried) == 0) return;
  Facts facts = advertisedBrokers(options, question, answer);
  surveyBrokers(options, SurveyDepth::address, facts);
  std::vector<monitor::Finding> found = monitor::diagnose(facts).findings;
  std::erase_if(found, [](const monitor::Finding& finding) { return !finding.failsHealth; });
  if (!found.empty()) {
    std::vector<monitor::Finding> others;  // than those that can explain an address
    for (monitor::Finding& one : monitor::findingsIn(answer))
      (one.symptomOf.empty() && (one.subject && one.subject->kind == monitor::Subject::Kind::broker) ? found : others)
          .push_back(std::move(one));
    monitor::markSymptoms(found);
    std::ranges::move(others, std::back_inserter(found));
    monitor::sortByUrgency(found);
    answer["findings"] = monitor::jsonOf(found);
  }
  answer["unknown"] = unknown;
  answer["checked"].push_back("the advertised addresses, from this machine");
} catch (const CommandError& error) {
  printNote("the advertised addresses were not tried: {}", error.message);
}

int runExplain(const Arguments& arguments) try {
  const wire::ExplainRequest question = questionOf(arguments);
  const ClientOptions options = clientOptions(arguments);
  auto answer = formats::parseOrThrow(askQuestion(options, arguments.has("request-timeout"), question));
  tryAdvertisedAddresses(options, question, answer);
  Output out;
  if (arguments.has("json"))
    out.write(answer.dump(-1, ' ', /*ensure_ascii=*/true) + '\n');
  else
    for (const std::string& line : explanationLines(answer, options.flags(), arguments.has("all")))
      out.line("{}", line);
  out.flush();
  return std::ranges::any_of(monitor::findingsIn(answer), &monitor::Finding::isConcern) ? exitUnhealthy : exitDone;
} catch (const nlohmann::json::exception& error) {
  fail(exitFailed, "the broker's explanation is not valid: {}", quoteShort(error.what(), 200));
}

wire::ExplainRequest silenceRequest(const Arguments& arguments) {
  const std::vector<std::string>& words = arguments.positionals();
  atMostOneOf(arguments, {"for", "end"});
  const auto duration =
      timeFlag(arguments, "for",
               {.bareUnit = std::chrono::seconds(1), .max = std::chrono::milliseconds(monitor::kSilenceMaxMs)});
  if (words.empty() && !duration && !arguments.has("end")) return {.subject = "silences"};
  if (words.empty() || (!duration && !arguments.has("end")))
    fail(exitUsage, "name a cause, and pass --for TIME or --end");
  const std::string kind = arguments.positional(1).value_or("cluster");
  if (!monitor::Subject::kindNamed(kind) || (kind == "cluster") == (words.size() == 3))
    fail(exitUsage, "write the subject as cluster, broker ID, topic NAME, group NAME or client NAME");
  wire::ExplainRequest request{.subject = "silence",
                               .name = words.size() == 3 ? subjectName(kind + ":" + words[2]) : kind};
  request.offset = duration ? duration->count() : 0;
  request.key = subjectName(words[0]);
  return request;
}

int runSilence(const Arguments& arguments) try {
  const wire::ExplainRequest request = silenceRequest(arguments);
  const auto answer =
      formats::parseOrThrow(askQuestion(clientOptions(arguments), arguments.has("request-timeout"), request));
  Output out;
  if (arguments.has("json")) {
    out.write(answer.dump(-1, ' ', /*ensure_ascii=*/true) + '\n');
  } else if (!request.key) {
    for (const nlohmann::json& silence : answer.at("items"))
      out.line("{}, set by {}", silenceText(silence), silence.at("principal").get<std::string>());
  } else if (request.offset > 0) {
    out.line("silenced {}", silenceText(answer.at("silence")));
  } else {
    out.line("{} of {} is not silenced", *request.key,
             monitor::subjectOf(answer.at("silence").at("subject")).toString());
  }
  out.flush();
  return exitDone;
} catch (const nlohmann::json::exception& error) {
  fail(exitFailed, "the broker's answer is not valid: {}", quoteShort(error.what(), 200));
}

constexpr Flag kExplainAll = {.name = "all", .help = "show each finding in full, instead of at most 40 lines"};
constexpr Flag kExplainKey = {.name = "key", .value = "TEXT", .help = "find the record with this key instead"};
constexpr Flag kExplainOffset = {.name = "offset", .value = "N", .help = "find the record at this offset instead"};

}  // namespace

std::vector<Command> explainCommands() {
  return {
      {.path = "explain",
       .summary = "Explain why something lags, fails or is slow",
       .details =
           "Without a subject, the command checks the cluster with its groups, transactions and clients, and "
           "ranks what it finds. Each finding has a cause, its evidence and the command to run next. Recent changes "
           "follow, and then what was checked and what is unknown.\n\nThe questions change nothing. They exit with 10 "
           "if there is a problem or a warning, and otherwise with 0. Missing evidence is a warning. 'mq help "
           "causes' and mq-causes(7) list all causes.",
       .flags = withBrokerFlags({kExplainAll, kJson}),
       .examples = {{"mq explain", "find what needs attention"}},
       .run = runExplain},
      {.path = "explain group",
       .summary = "Explain why a group lags, rebalances or is stuck",
       .positionals = {{.name = "GROUP", .help = "the id of the group"}},
       .flags = withBrokerFlags({kExplainAll, kJson}),
       .examples = {{"mq explain group billing", "find out why billing falls behind"}},
       .run = runExplain},
      {.path = "explain topic",
       .summary = "Explain a topic's replication, speed, hot keys and retention",
       .details = "The findings also say what holds back read_committed consumers, and which clients are refused or "
                  "throttled.",
       .positionals = {{.name = "TOPIC", .help = "the name of the topic"}},
       .flags = withBrokerFlags({kExplainKey, kExplainOffset, kExplainAll, kJson}),
       .examples = {{"mq explain topic orders", "check all partitions"},
                    {"mq explain topic orders --key cust-7", "find where a record is"}},
       .run = runExplain},
      {.path = "explain partition",
       .summary = "Explain who leads a partition, and why its ISR changed",
       .details = "The findings are those of 'mq explain topic', for one partition.",
       .positionals = {{.name = "TOPIC:N", .help = "the topic and the number of the partition"}},
       .flags = withBrokerFlags({kExplainKey, kExplainOffset, kExplainAll, kJson}),
       .examples = {{"mq explain partition orders:0", "show the leader and what retention deletes next"},
                    {"mq explain partition orders:0 --offset 42", "find the segment that holds a record"}},
       .run = runExplain},
      {.path = "explain broker",
       .summary = "Explain why a broker is down or slow, and what it runs out of",
       .positionals = {{.name = "ID", .help = "the node id of the broker"}},
       .flags = withBrokerFlags({kExplainAll, kJson}),
       .examples = {{"mq explain broker 1 -J", "print the findings as the HTTP API returns them"}},
       .run = runExplain},
      {.path = "explain client",
       .summary = "Explain why a client was refused, denied or throttled",
       .details = "A user without Describe on the cluster sees only the requests of its own principal, and neither the "
                  "deciding ACLs nor failed logins.",
       .positionals = {{.name = "CLIENT", .help = "a client id, a user, or an IP address"}},
       .flags = withBrokerFlags({kExplainAll, kJson}),
       .examples = {{"mq explain client billing-app", "ask about a client id"},
                    {"mq explain client User:alice", "ask about all clients of a user"}},
       .run = runExplain},
      {.path = "explain silence",
       .summary = "Leave out a known finding for a time, or list the silences",
       .details = "A silence applies to one cause and one subject, as the finding shows them. It holds for all users, "
                  "and needs Alter on the cluster. A silenced finding does not count for the exit code of mq explain. "
                  "Without arguments, the command lists the silences that are in force.",
       .positionals = {{.name = "CAUSE", .help = "the id of the cause", .required = false},
                       {.name = "KIND",
                        .help = "cluster (the default), broker, topic, group or client",
                        .required = false},
                       {.name = "NAME", .help = "the name or id of the subject", .required = false}},
       .flags = withBrokerFlags(
           {{.name = "for", .value = "TIME", .help = "how long it lasts, up to 30d (a bare number is seconds)"},
            {.name = "end", .help = "end the silence now"},
            kJson}),
       .examples = {{"mq explain silence consumer-absent group billing --for 12h", "billing is stopped on purpose"},
                    {"mq explain silence", "list the silences"},
                    {"mq explain silence consumer-absent group billing --end", "show the finding again"}},
       .run = runSilence},
  };
}

}  // namespace mq::cli
