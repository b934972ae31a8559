#include "link/source_versions.h"

#include "wire/create_acls_request.h"
#include "wire/delete_acls_request.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_groups_request.h"
#include "wire/fetch_request.h"
#include "wire/find_coordinator_request.h"
#include "wire/list_groups_request.h"
#include "wire/list_offsets_request.h"
#include "wire/metadata_request.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_for_leader_epoch_request.h"
#include "wire/produce_request.h"

namespace mq::link {

VersionFindings checkVersions(const metadata::Link& link,
                              const std::function<int16_t(const wire::Message&)>& versionOf) {
  constexpr std::string_view kNoCopy = "a link cannot copy it", kNoGroups = "create the link with --no-groups",
                             kNoFence = "a promotion needs --unfenced", kNoReturn = "topics cannot return to it";
  const bool hasGroups = !link.groups.empty();
  const bool fetchChecksEpoch = versionOf(wire::FetchRequest::kDescriptor) >= kFetchChecksEpoch;
  const bool listsStates = versionOf(wire::ListGroupsRequest::kDescriptor) >= kListGroupsHasStates;
  VersionFindings found;
  const struct {
    const wire::Message& request;
    int16_t version;
    bool isUsed;
    std::vector<std::string>& ifMissing;
    std::string_view consequence;
  } needs[] = {
      {wire::MetadataRequest::kDescriptor, 7, true, found.refusals, kNoCopy},  // with leader epochs
      {wire::FetchRequest::kDescriptor, 10, true, found.refusals, kNoCopy},    // with zstd
      {wire::OffsetForLeaderEpochRequest::kDescriptor, 2, !fetchChecksEpoch, found.refusals, kNoCopy},
      {wire::ListOffsetsRequest::kDescriptor, 1, true, found.refusals, kNoCopy},
      {wire::DescribeConfigsRequest::kDescriptor, 1, true, found.refusals, kNoCopy},
      {wire::FindCoordinatorRequest::kDescriptor, 0, hasGroups, found.refusals, kNoGroups},
      {wire::ListGroupsRequest::kDescriptor, 0, hasGroups, found.refusals, kNoGroups},
      {wire::DescribeGroupsRequest::kDescriptor, 0, hasGroups && !listsStates, found.refusals, kNoGroups},
      {wire::OffsetFetchRequest::kDescriptor, 2, hasGroups, found.refusals, kNoGroups},
      {wire::OffsetFetchRequest::kDescriptor, kOffsetFetchIsStable, hasGroups, found.limits,
       "a group does not wait for the offsets of an open transaction"},
      {wire::DescribeAclsRequest::kDescriptor, 1, link.copiesAcls, found.refusals, "create the link with --no-acls"},
      {wire::DescribeAclsRequest::kDescriptor, 1, true, found.limits, kNoFence},
      {wire::CreateAclsRequest::kDescriptor, 1, true, found.limits, kNoFence},
      {wire::DeleteAclsRequest::kDescriptor, 1, true, found.limits, kNoFence},
      {wire::ProduceRequest::kDescriptor, 7, true, found.limits, kNoReturn},
      {wire::OffsetCommitRequest::kDescriptor, 2, true, found.limits, kNoReturn},
  };
  for (const auto& need : needs) {
    if (!need.isUsed || versionOf(need.request) >= need.version) continue;
    const std::string_view name = need.request.name;
    need.ifMissing.push_back(fmt::format("the source lacks version {} or later of {}, so {}", need.version,
                                         name.substr(0, name.rfind("Request")), need.consequence));
  }
  return found;
}

}  // namespace mq::link
