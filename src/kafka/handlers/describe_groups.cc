#include "admin/groups.h"
#include "kafka/handlers/group.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "wire/describe_groups_request.h"
#include "wire/describe_groups_response.h"

namespace mq::kafka {

namespace {

using Described = wire::DescribeGroupsResponse::DescribedGroup;

constexpr int16_t kNotFoundFrom = 6;
constexpr std::string_view kDead = "Dead";

Co<Described> describeGroup(Request& request, std::string id, bool operations, bool history) {
  Described described;
  described.groupId = id;
  auto found = co_await admin::describeClassicGroup(request.server, request.session.principal, id, history);
  if (found) {
    described = std::move(*found);
  } else if (found.failure().error == Error::groupIdNotFound) {
    described.groupState = kDead;
    if (request.version >= kNotFoundFrom) {
      described.errorCode = Error::groupIdNotFound;
      described.errorMessage = found.failure().message;
    }
  } else {
    described.errorCode = found.failure().error;
    if (request.version >= kNotFoundFrom) described.errorMessage = messageOf(found);
  }
  if (operations && described.errorCode == Error::none)
    described.authorizedOperations = authorizedOperations(request, security::Resource::group(id));
  co_return described;
}

}  // namespace

Co<wire::DescribeGroupsResponse> describeGroups(Request& request, wire::DescribeGroupsRequest asked) {
  std::vector<Co<Described>> groups;
  dropRepeats(asked.groups);
  for (auto& id : asked.groups)
    groups.push_back(describeGroup(request, std::move(id), asked.includeAuthorizedOperations, asked.includeHistory));
  wire::DescribeGroupsResponse response;
  for (auto& group : groups) response.groups.push_back(co_await group);
  co_return response;
}

}  // namespace mq::kafka
