#include <doctest/doctest.h>

#include <map>

#include "link/copied_settings.h"
#include "link/source_versions.h"

namespace mq::link {
namespace {

// Of a source that has every version but these.
VersionFindings findingsWith(const std::map<std::string, int16_t>& highest, const metadata::Link& link) {
  return checkVersions(link, [&](const wire::Message& request) {
    const auto found = highest.find(std::string(request.name));
    return found != highest.end() ? found->second : request.versions.last;
  });
}

}  // namespace

TEST_CASE("source versions: only what the link uses is required, and each finding names a way out") {
  const metadata::Link all{.groups = {".*"}}, records{.copiesAcls = false};
  CHECK(findingsWith({}, all).refusals.empty());
  CHECK(findingsWith({}, all).limits.empty());
  CHECK(findingsWith({{"FetchRequest", 11}, {"ListGroupsRequest", 3}}, all).refusals.empty());
  CHECK(findingsWith({{"OffsetForLeaderEpochRequest", -1}}, all).refusals.empty());
  CHECK(findingsWith({{"FetchRequest", 11}, {"OffsetForLeaderEpochRequest", -1}}, all).refusals.size() == 1);
  CHECK(findingsWith({{"MetadataRequest", 5}}, records).refusals.at(0).contains("version 7 or later of Metadata,"));

  const std::map<std::string, int16_t> bare = {{"DescribeAclsRequest", -1}, {"ListGroupsRequest", -1}};
  CHECK(findingsWith(bare, all).refusals.at(0).contains("--no-groups"));
  CHECK(findingsWith(bare, all).refusals.at(1).contains("--no-acls"));
  CHECK(findingsWith(bare, records).refusals.empty());
  CHECK(findingsWith(bare, records).limits.at(0).contains("--unfenced"));
}

TEST_CASE("copied settings: a limit that is off stays off, and safety is each cluster's own") {
  CHECK(valueForMq("delete.retention.ms", "-1") == std::to_string(INT64_MAX));
  CHECK(valueForMq("delete.retention.ms", "5") == "5");
  CHECK(valueForMq("retention.bytes", "-2") == "-1");
  CHECK(valueForMq("max.message.bytes", "-1") == "-1");
  CHECK(decidesRetention("delete.retention.ms", true));
  CHECK_FALSE(decidesRetention("delete.retention.ms", false));
  CHECK(decidesRetention("retention.ms", false));
  CHECK(isCopiedSetting("retention.ms"));
  for (const char* name : {"unclean.leader.election.enable", "min.insync.replicas", "remote.storage.enable", "other"})
    CHECK_FALSE(isCopiedSetting(name));
}

}  // namespace mq::link
