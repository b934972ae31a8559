#include "coordinator/subscriptions.h"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

#include "metadata/record.h"

namespace mq::coordinator {
namespace {

using NameSet = std::set<std::string>;

metadata::Applied withRecord(const metadata::ImageRef& image, metadata::Record record) {
  std::vector<metadata::Record> records;
  records.push_back(std::move(record));
  return metadata::apply(image, records, image->offset() + 1, 1);
}

metadata::Applied withTopic(const metadata::ImageRef& image, const std::string& name) {
  const TopicId id = Uuid::fromHalves(static_cast<uint64_t>(image->offset()) + 1, 1);
  return withRecord(image, metadata::TopicRecord{.topicId = id, .name = name});
}

TEST_CASE("TopicMatcher: follows created and deleted topics by their delta, and scans after a missed one") {
  TopicMatcher matcher;
  auto expression = matcher.use("a.*");
  REQUIRE(expression.has_value());
  CHECK(*matcher.use("a.*") == *expression);
  const auto first = withTopic(withTopic(metadata::emptyImage(), "a1").image, "b");
  CHECK((*expression)->matchesIn(*first.image) == NameSet{"a1"});

  const auto second = withTopic(first.image, "a2");
  matcher.follow(first.image->offset(), *second.image, *second.delta);
  const auto third = withRecord(second.image, metadata::RemoveTopicRecord{.topicId = first.image->topic("a1")->id});
  matcher.follow(second.image->offset(), *third.image, *third.delta);
  CHECK((*expression)->matchesIn(*third.image) == NameSet{"a2"});

  // An empty delta is believed, which shows that the topics are not scanned.
  const auto fourth = withTopic(third.image, "a3");
  matcher.follow(third.image->offset(), *fourth.image, {});
  CHECK((*expression)->matchesIn(*fourth.image) == NameSet{"a2"});

  const auto missed = withTopic(fourth.image, "a4");
  const auto last = withTopic(missed.image, "a5");
  matcher.follow(missed.image->offset(), *last.image, *last.delta);
  CHECK((*expression)->matchesIn(*last.image) == NameSet{"a2", "a3", "a4", "a5"});
}

TEST_CASE("Subscriptions: members with the same subscription share it until the last of them leaves") {
  const auto image = withTopic(withTopic(metadata::emptyImage(), "a1").image, "b").image;
  TopicMatcher matcher;
  Subscriptions subscriptions(matcher);
  subscriptions.add({"b", "missing"}, "");
  const int64_t byName = subscriptions.hash(*image);
  const auto one = subscriptions.add({}, "a.*");
  const auto other = subscriptions.add({}, "a.*");
  CHECK(&subscriptions.topicsOf(one, *image) == &subscriptions.topicsOf(other, *image));
  CHECK(subscriptions.topics(*image).size() == 2);
  CHECK(subscriptions.hash(*image) != byName);
  subscriptions.remove(one);
  CHECK(subscriptions.includes("a1", *image));
  subscriptions.remove(other);
  CHECK_FALSE(subscriptions.includes("a1", *image));
  CHECK(subscriptions.hash(*image) == byName);
}

}  // namespace
}  // namespace mq::coordinator
