#include "coordinator/subscriptions.h"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

#include "coordinator_site.h"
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

TEST_CASE("Subscriptions: the hash changes with a late match of a topic that another subscription has") {
  sim::SimWorld world({.seed = 1});
  test::live(world, [](test::Site& site) -> Co<void> {
    TopicMatcher matcher(&site.shard);
    Subscriptions subscriptions(matcher);
    subscriptions.add({}, "a.*");
    const auto slow = subscriptions.add({}, "a.*|(?:.*.?){1000}(?:.*.?){1000}(?:.*.?){1000}x");
    const metadata::ImageRef before = withTopic(metadata::emptyImage(), "a").image;
    co_await site.until([&] { return subscriptions.areResolved(*before); });
    const auto after = withTopic(before, std::string(249, 'a'));
    matcher.follow(before->offset(), *after.image, *after.delta);
    REQUIRE(subscriptions.topicsOf(slow, *after.image).size() == 1);
    const int64_t early = subscriptions.hash(*after.image);
    co_await site.until([&] { return subscriptions.topicsOf(slow, *after.image).size() == 2; });
    CHECK(subscriptions.hash(*after.image) != early);
  });
}

TEST_CASE("TopicMatcher: a long list of names is matched in one turn on the pool") {
  sim::SimWorld world({.seed = 1, .node = {.compute = {1s, 1s}}});
  test::live(world, [](test::Site& site) -> Co<void> {
    metadata::ImageRef image = metadata::emptyImage();
    std::string list = "none";
    for (int number = 0; number < 1000; ++number) {
      const std::string name = fmt::format("{}.orders.settled", number);
      image = withTopic(image, name).image;
      list += '|' + name;
    }
    REQUIRE(TopicPattern::compile(list).has_value());
    TopicMatcher matcher(&site.shard);
    const auto expression = matcher.use(list).value();
    REQUIRE_FALSE(expression->isResolvedIn(*image));
    co_await site.until([&] { return expression->isResolvedIn(*image); }, 1500ms);
    CHECK(expression->matchesIn(*image).size() == 1000);
  });
}

}  // namespace
}  // namespace mq::coordinator
