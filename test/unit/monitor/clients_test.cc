#include "monitor/rules/clients.h"

#include <doctest/doctest.h>

#include "monitor/ranking.h"
#include "monitor/rules/cluster.h"
#include "monitor/rules/transactions.h"
#include "security/refusal.h"

using namespace mq;
using namespace mq::monitor;

namespace {

// One error in each second, judged `laterMs` after the last.
std::vector<Finding> afterErrors(std::string_view request, Error error, int64_t count, int64_t laterMs = 0) {
  security::IncidentLog log;
  log.listen([] {});
  for (int64_t second = 1; second <= count; ++second)
    recordRefusal(log, {.host = "10.0.0.7", .clientId = "app"}, request, "Topic:orders", error, WallMs(second * 1000));
  const security::Incidents taken = log.take();
  std::vector<BrokerIncident> incidents;
  incidents.reserve(taken.tallies.size());
  for (const auto& [incident, tally] : taken.tallies) incidents.push_back({NodeId(1), incident, tally, "mq doctor"});
  return explainIncidents(incidents, WallMs(count * 1000 + laterMs));
}

}  // namespace

TEST_CASE("errors: every code is explained with its client, resource and meaning") {
  std::set<int16_t> recordedElsewhere, routine;
  for (int16_t code = -1; code < 1000; ++code) {
    if (code == 0 || !isKnownError(code)) continue;
    CAPTURE(code);
    const auto error = static_cast<Error>(code);
    const std::vector<Finding> findings = afterErrors("TxnOffsetCommit", error, 30);
    if (findings.empty()) {
      recordedElsewhere.insert(code);
      continue;
    }
    CHECK(findings.front().summary ==
          fmt::format("TxnOffsetCommit of 'app' on Topic:orders failed with {}: {}.", error, meaningOf(error)));
    CHECK(findings.front().weight == 30);
    if (findings.front().severity != Severity::problem) routine.insert(code);
    CHECK_FALSE(afterErrors("TxnOffsetCommit", error, 30, kRecentIncidentMs).front().isConcern());
  }
  CHECK(recordedElsewhere == std::set<int16_t>{29, 30, 31, 53, 58, 89});
  CHECK(routine == std::set<int16_t>{27, 36, 46, 51, 55, 79, 84, 85, 88, 117});
}

TEST_CASE("errors: one lost batch is a problem, but a failover and a typing error are not") {
  CHECK(afterErrors("Produce", Error::messageTooLarge, 1).front().severity == Severity::problem);
  CHECK(afterErrors("Produce", Error::messageTooLarge, 1, 120'000).front().severity == Severity::warning);
  CHECK_FALSE(afterErrors("Produce", Error::notLeaderOrFollower, 8).front().isConcern());
  const BrokerIncident ofRoll{NodeId(1),
                              {.kind = security::Incident::Kind::retried, .error = Error::fencedLeaderEpoch},
                              {6, WallMs(0), WallMs(15'000)},
                              "mq doctor"};
  CHECK_FALSE(explainIncidents({ofRoll}, WallMs(15'000)).front().isConcern());
  CHECK_FALSE(afterErrors("CreateTopics", Error::invalidPartitions, 2).front().isConcern());
  CHECK_FALSE(afterErrors("DescribeGroups", Error::groupIdNotFound, 30).front().isConcern());
}

TEST_CASE("errors: a denial or a failed login is a problem only while the client keeps trying") {
  for (const auto kind : {security::Incident::Kind::denied, security::Incident::Kind::loginFailed}) {
    const BrokerIncident often{NodeId(1), {.kind = kind}, {20, WallMs(0), WallMs(20'000)}, "mq acl list"};
    CHECK(explainIncidents({often}, WallMs(21'000)).front().severity == Severity::problem);
    CHECK(explainIncidents({often}, WallMs(80'000)).front().severity == Severity::warning);
  }
}

TEST_CASE("errors: one denial is a problem, but a mistyped password is not") {
  BrokerIncident once{NodeId(1), {.kind = security::Incident::Kind::denied}, {.count = 1}, "mq acl list"};
  CHECK(explainIncidents({once}, WallMs(1000)).front().severity == Severity::problem);
  once.incident.kind = security::Incident::Kind::loginFailed;
  CHECK(explainIncidents({once}, WallMs(1000)).front().severity == Severity::warning);
}

TEST_CASE("errors: a failover of many topics stays in bounds, and hides no refusal") {
  security::IncidentLog log;
  log.listen([] {});
  for (int i = 0; i < 5000; ++i)
    recordRefusal(log, {.host = std::to_string(i % 50)}, "Fetch", std::to_string(i), Error::notLeaderOrFollower,
                  WallMs(1));
  recordRefusal(log, {.host = "1"}, "Produce", "Topic:orders", Error::invalidRecord, WallMs(1));
  const security::Incidents taken = log.take();
  CHECK(taken.tallies.size() == 129);
  CHECK(taken.tallies.begin()->first.error == Error::invalidRecord);
  CHECK(taken.dropped == 0);
}

TEST_CASE("transactions: the silence of the producer decides, and not the age or the timestamps") {
  const admin::TransactionView open{.id = "sink", .timeoutMs = 900'000, .startedMs = 1000};
  const auto isStalled = [&](const ClientActivity& activity, int64_t lastRecordMs) {
    return livenessOf(open, lastRecordMs, activity, 800'000).isStalled;
  };
  CHECK_FALSE(isStalled({.producerSilenceMs = {{"sink", 60'000}}}, 0));
  CHECK(isStalled({.producerSilenceMs = {{"sink", 100'000}}}, 800'000));
  CHECK(isStalled({}, 780'000));
  CHECK(isStalled({}, INT64_MAX));
  CHECK_FALSE(isStalled({.isComplete = false}, 780'000));
}

TEST_CASE("sweep: the worst comes first, and a frequent cause hides no other") {
  std::vector<Finding> findings = {{.cause = "rare", .severity = Severity::warning}, {.severity = Severity::info}};
  for (int64_t lag = 1; lag <= 500; ++lag)
    findings.push_back({.cause = "lag", .subject = Subject{Subject::Kind::group, "g"}, .weight = lag});
  findings.push_back({.cause = "quorum"});
  CHECK(rankConcerns(findings, 10) == 492);
  CHECK(findings[0].cause == "quorum");
  CHECK(findings[1].weight == 500);
  CHECK(findings[9].cause == "rare");
}

TEST_CASE("sweep: elections are a concern unless restarts explain them") {
  std::vector<Event> events(8, {.kind = "controller-elected"});
  CHECK(explainElections(events).size() == 1);
  events.resize(13, {.kind = "broker-started"});
  CHECK(explainElections(events).empty());
}

TEST_CASE("errors: a missing topic is one finding for all requests and clients") {
  const auto refused = [](const char* client, const char* request) {
    return BrokerIncident{NodeId(1),
                          {.kind = security::Incident::Kind::retried,
                           .clientId = client,
                           .action = request,
                           .resource = "Topic:t",
                           .error = Error::unknownTopicOrPartition},
                          {20, WallMs(0), WallMs(20'000)},
                          "mq topic list"};
  };
  const auto findings = explainIncidents({refused("a", "Metadata"), refused("b", "Produce")}, WallMs(20'000));
  REQUIRE(findings.size() == 1);
  CHECK(findings[0].summary.starts_with("Requests of 'a', 'b' on Topic:t"));
}

TEST_CASE("errors: a denial on a group explains its lag only if a member was denied") {
  for (const std::string client : {"member", "stranger"}) {
    const security::Incident denial{
        .kind = security::Incident::Kind::denied, .clientId = client, .action = "Read", .resource = "Group:g"};
    auto findings = explainIncidents({{NodeId(1), denial, {.count = 1}, "mq acl list"}}, WallMs(1000));
    findings.push_back(
        {.cause = "consumer-hung", .subject = Subject{Subject::Kind::group, "g"}, .resources = {"client:member"}});
    markSymptoms(findings);
    CHECK(findings[1].symptomOf.empty() == (client == "stranger"));
  }
}
