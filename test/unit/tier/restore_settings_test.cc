#include "tier/restore/settings.h"

#include <doctest/doctest.h>

namespace mq::tier {
namespace {

// A source with one object, whose records were a second old at its last write.
struct LostTopic {
  config::TopicSettings restored(const config::BrokerSettings& here = {}) const {
    const Manifest manifest{.written = WallMs(2000),
                            .objects = {{.offsets = {Offset(0), Offset(9)}, .bytes = 100, .ageFrom = WallMs(1000)}}};
    const std::vector<PartitionPlan> plans = {
        {.manifest = std::make_shared<Manifest>(manifest), .offsets = {Offset(0), Offset(9)}}};
    std::vector<std::string> notes;
    const auto overrides =
        restoredTopicSettings({copy, &topic, plans}, topicDefaultsOf(*metadata::emptyImage(), here), notes);
    CHECK(config::checkTopic(here.topicDefaults, overrides));
    return config::resolveTopic(here.topicDefaults, overrides);
  }

  MetadataCopy copy;
  MetadataCopy::CopiedTopic topic;
};

}  // namespace

TEST_CASE("A restored topic has the settings that were in effect, unless its records contradict them") {
  config::BrokerSettings old, here;
  old.topicDefaults = {.maxMessageBytes = 777, .retentionMs = 5000, .remoteStorage = true};
  here.topicDefaults = {.cleanup = {true, true}, .retentionMs = 1, .retentionBytes = 1};
  LostTopic lost{.copy = decodeMetadataCopy(encodeCopy(copyOfMetadata(*metadata::emptyImage(), old))).value()};
  CHECK((lost.restored(here) == old.topicDefaults));

  old.topicDefaults.retentionMs = 999;
  lost.copy = copyOfMetadata(*metadata::emptyImage(), old);
  CHECK(lost.restored().retentionMs == -1);
}

TEST_CASE("A copy without the brokers' defaults lets only proven settings delete records") {
  config::BrokerSettings here;
  here.topicDefaults = {.cleanup = {true, true}, .retentionBytes = 1, .localRetentionMs = 9000};
  LostTopic lost;
  CHECK(lost.restored(here).retentionMs == -1);
  CHECK(lost.restored(here).retentionBytes == -1);
  CHECK_FALSE(lost.restored(here).cleanup.compacts);

  lost.copy.resources = {{4, "", {{"log.retention.ms", "5000"}}}};
  CHECK(lost.restored(here).retentionMs == 5000);
  CHECK_FALSE(lost.restored(here).cleanup.deletes);
  lost.copy.resources.push_back({4, "2", {{"log.retention.ms", "7000"}}});
  CHECK(lost.restored(here).retentionMs == -1);
  lost.topic.settings = {{"cleanup.policy", "compact"}};
  CHECK(lost.restored(here).minCompactionLagMs == INT64_MAX);
}

}  // namespace mq::tier
