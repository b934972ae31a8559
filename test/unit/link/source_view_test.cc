#include "link/source_view.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace mq::link {
namespace {

constexpr int32_t kAlias = 99;  // no broker advertises its address
constexpr int32_t kNoTopic = -2;

// Broker N is at port N. The topic has one partition.
BrokerAnswer answerOf(int32_t broker, const std::vector<int32_t>& listed, int32_t epoch = 0, Uuid topicId = {}) {
  BrokerAnswer answer{{"host", static_cast<uint16_t>(broker)}, {}};
  for (const int32_t id : listed) answer.metadata.brokers.push_back({.nodeId = id, .host = "host", .port = id});
  if (epoch == kNoTopic) return answer;
  auto& topic = answer.metadata.topics.emplace_back();
  topic.name = "t";
  topic.topicId = topicId;
  topic.partitions.emplace_back().leaderEpoch = epoch;
  return answer;
}

SourceView viewOf(const std::vector<BrokerAnswer>& answers) { return newestOf(answers); }

// -1: it depends on the order.
int newestBrokerOf(std::vector<BrokerAnswer> answers) {
  const int first = newestOf(answers).address.port;
  std::ranges::reverse(answers);
  return newestOf(answers).address.port == first ? first : -1;
}

}  // namespace

TEST_CASE("source view: a higher epoch decides, then a dropped broker, then a topic that only one has") {
  CHECK(newestBrokerOf({answerOf(1, {1, 2}, 4), answerOf(2, {1, 2}, 5)}) == 2);
  CHECK(newestBrokerOf({answerOf(1, {1}, 4), answerOf(2, {1, 2}, 5)}) == 2);
  CHECK(newestBrokerOf({answerOf(1, {1, 2, 3}), answerOf(2, {1, 2, 3}), answerOf(3, {3})}) == 3);
  CHECK(newestBrokerOf({answerOf(1, {1, 2}), answerOf(2, {2}, kNoTopic)}) == 2);
  CHECK(newestBrokerOf({answerOf(1, {1, 2}, kNoTopic), answerOf(2, {1, 2})}) == 2);
  CHECK(newestBrokerOf({answerOf(1, {1, 2}), answerOf(2, {1, 2})}) == -1);
}

TEST_CASE("source view: an address that no broker advertises counts only by its epochs") {
  CHECK(newestBrokerOf({answerOf(kAlias, {1, 2}), answerOf(1, {1, 2}), answerOf(2, {2})}) == 2);
  CHECK(newestBrokerOf({answerOf(kAlias, {2}, 1), answerOf(1, {1, 2})}) == kAlias);
  CHECK_FALSE(viewOf({answerOf(kAlias, {1})}).checkMajority().has_value());
}

TEST_CASE("source view: a majority and unanimity are those of the brokers that the newest answer lists") {
  CHECK(viewOf({answerOf(1, {1})}).checkUnanimous().has_value());
  CHECK(viewOf({answerOf(1, {1, 2, 3}), answerOf(2, {2})}).checkUnanimous().has_value());
  CHECK_FALSE(viewOf({answerOf(1, {1, 2})}).checkMajority().has_value());
  const SourceView most = viewOf({answerOf(1, {1, 2, 3}), answerOf(2, {1, 2, 3})});
  CHECK(most.checkMajority().has_value());
  CHECK(most.checkUnanimous().failure().message.contains("host:3"));
}

TEST_CASE("source view: another topic id is a dispute, unless its broker is behind") {
  const Uuid one = Uuid::parse("AAAAAAAAAAAAAAAAAAAAAQ").value(), other = Uuid::parse("AAAAAAAAAAAAAAAAAAAAAg").value();
  CHECK_FALSE(viewOf({answerOf(1, {1, 2}, 7, one), answerOf(2, {1, 2}, 0, other)}).checkUnanimous().has_value());
  const SourceView view = viewOf({answerOf(1, {1, 2}, 7, one), answerOf(2, {2}, 0, other)});
  CHECK(view.address.port == 2);
  CHECK(view.checkUnanimous().has_value());
}

}  // namespace mq::link
