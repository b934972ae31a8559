// The order of findings, their symptoms, broken links as a cause, and silences.
#include "monitor/ranking.h"

#include <doctest/doctest.h>

#include "monitor/rules/brokers.h"
#include "monitor/silences.h"

using namespace mq;
using namespace mq::monitor;

TEST_CASE("ranking: a deadline comes before other warnings, and a standing risk after them") {
  const Subject group{Subject::Kind::group, "g"}, broker = Subject::broker(NodeId(1));
  std::vector<Finding> findings = {
      {.cause = "second-info", .severity = Severity::info, .subject = group},
      {.cause = "first-info", .severity = Severity::info, .subject = broker},
      {.cause = "single-replica", .severity = Severity::warning},
      {.cause = "no-commits", .severity = Severity::warning, .subject = group},
      {.cause = "disk-filling", .severity = Severity::warning, .subject = broker, .harmInMs = 9'000'000},
      {.cause = "connections-low", .severity = Severity::warning, .subject = broker, .harmInMs = 2'000'000},
      {.cause = "consumer-hung", .subject = group}};
  sortByUrgency(findings);
  std::string order;
  for (const Finding& finding : findings) order += finding.cause + " ";
  CHECK(order == "consumer-hung connections-low disk-filling no-commits single-replica second-info first-info ");
}

TEST_CASE("ranking: a finding is a symptom only if each of its brokers has a cause") {
  const NodeId one(1), two(2), three(3);
  std::vector<Finding> findings = judgeLinks({{one, three, ""}, {two, three, "no answer"}, {three, two, ""}});
  REQUIRE(findings.size() == 1);
  findings.push_back(
      {.cause = "partitions-under-replicated", .severity = Severity::warning, .involves = {Subject::broker(two)}});
  markSymptoms(findings);
  CHECK(isSymptomOf(findings[1], findings[0]));
  findings[1].involves.push_back(Subject::broker(one));
  markSymptoms(findings);
  CHECK(findings[1].symptomOf.empty());
}

TEST_CASE("links: a broker that no other reaches has no broken link") {
  CHECK(judgeLinks({{NodeId(1), NodeId(3), "refused"}, {NodeId(2), NodeId(3), "refused"}}).empty());
}

TEST_CASE("ranking: a stopped group with two unread records does not outrank one with thousands") {
  const auto firstOf = [](int64_t unread) {
    const auto stopped = [](const char* name, Severity severity, int64_t records) {
      return Finding{.cause = "consumer-absent",
                     .severity = severity,
                     .subject = Subject{Subject::Kind::group, name},
                     .weight = records};
    };
    std::vector findings = {stopped("unknown", Severity::problem, unread), stopped("clean", Severity::warning, 4291)};
    markSymptoms(findings);
    sortByUrgency(findings);
    return findings.front().subject->name;
  };
  CHECK(firstOf(2) == "clean");
  CHECK(firstOf(500) == "unknown");
}

TEST_CASE("silences: the latest order counts, for one cause and subject, until its time") {
  const Subject billing{Subject::Kind::group, "billing"};
  Silences silences;
  const auto leftAt = [&](int64_t nowMs) {
    std::vector<Finding> findings = {{.cause = "consumer-absent", .subject = billing},
                                     {.cause = "consumer-absent", .subject = Subject{Subject::Kind::group, "other"}},
                                     {.cause = "evidence-missing", .subject = billing}};
    silences.apply(findings, WallMs(nowMs));
    return findings.size();
  };
  silences.add({"consumer-absent", billing, 100, 200, ""});
  silences.add({"evidence-missing", billing, 100, 200, ""});
  CHECK(leftAt(150) == 2);
  CHECK(leftAt(200) == 3);
  silences.add({"consumer-absent", billing, 160, 160, ""});
  silences.add({"consumer-absent", billing, 100, 200, ""});
  CHECK(leftAt(150) == 3);
}

TEST_CASE("ranking: a full disk is one finding, and a level alone explains nothing") {
  const Subject broker = Subject::broker(NodeId(1));
  std::vector<Finding> findings = {{.cause = "writes-refused", .involves = {broker}},
                                   {.cause = "disk-full", .involves = {broker}}};
  markSymptoms(findings);
  CHECK(findings.size() == 2);
  CHECK(findings[0].symptomOf.empty());
  findings.push_back({.cause = "disk-full", .subject = broker});
  markSymptoms(findings);
  CHECK(findings.size() == 2);
  CHECK(findings[0].symptomOf == "disk-full");
}

TEST_CASE("ranking: a warning that explains a problem takes its place, and an info does not") {
  const Subject topic{Subject::Kind::topic, "t"};
  for (const Severity severity : {Severity::warning, Severity::info}) {
    std::vector<Finding> findings = {
        {.cause = "request-refused", .involves = {topic}, .resources = {"error:OFFSET_OUT_OF_RANGE"}},
        {.cause = "records-deleted", .severity = severity, .subject = topic}};
    markSymptoms(findings);
    sortByUrgency(findings);
    CHECK(findings[0].isProblem());
    CHECK((findings[0].cause == "records-deleted") == (severity == Severity::warning));
  }
}

TEST_CASE("ranking: a chain leads to its first cause, and leaves other errors and groups alone") {
  const Subject broker = Subject::broker(NodeId(2));
  std::vector<Finding> findings = {
      {.cause = "broker-fenced", .involves = {broker}},
      {.cause = "commits-overdue", .subject = Subject{Subject::Kind::group, "g"}},
      {.cause = "request-refused", .resources = {"error:COORDINATOR_NOT_AVAILABLE", "topic:o"}, .affects = {"group:g"}},
      {.cause = "partitions-under-min-isr", .involves = {broker}, .affects = {"topic:o"}},
      {.cause = "request-refused", .resources = {"error:MESSAGE_TOO_LARGE", "topic:o"}},
      {.cause = "commits-overdue", .subject = Subject{Subject::Kind::group, "other"}}};
  markSymptoms(findings);
  for (const size_t i : {1, 2, 3}) CHECK(isSymptomOf(findings[i], findings[0]));
  for (const size_t i : {0, 4, 5}) CHECK(findings[i].symptomOf.empty());
}

TEST_CASE("ranking: like subjects are counted, also across brokers, and leave room for another") {
  std::vector<Finding> all;
  for (int broker = 0; broker < 3; ++broker) {
    std::vector<Finding> own;
    own.reserve(501);
    for (int i = 0; i <= 500; ++i)
      own.push_back({.cause = "consumer-absent",
                     .subject = Subject{Subject::Kind::group,
                                        i == 500 ? std::string(1 + broker, 'x') : "cache-" + std::to_string(i)}});
    rankConcerns(own, 100);
    all.insert(all.end(), own.begin(), own.end());
  }
  rankConcerns(all, 100);
  CHECK(all.size() == 13);
  CHECK(all[0].like == "group cache-*");
  CHECK(all[0].similar == 1490);
}

TEST_CASE("ranking: like findings are dropped only if the list is too long") {
  std::vector<Finding> findings(30, {.cause = "consumer-absent"});
  for (size_t i = 0; i < findings.size(); ++i)
    findings[i].subject = Subject{Subject::Kind::group, "cache-" + std::to_string(i)};
  CHECK(rankConcerns(findings, 30) == 0);
  CHECK(rankConcerns(findings, 29) == 20);
  CHECK(findings[0].similar == 20);
}
