#include "admin/groups.h"
#include "kafka/handlers/group.h"
#include "kafka/handlers/handlers.h"
#include "wire/consumer_group_describe_request.h"
#include "wire/consumer_group_describe_response.h"

namespace mq::kafka {

namespace {

using Described = wire::ConsumerGroupDescribeResponse::DescribedGroup;

Co<Described> describeGroup(Request& request, std::string id, bool operations, bool history) {
  Described described;
  described.groupId = id;
  // Clients then send DescribeGroups. mq's commands still show the groups that are left.
  if (!request.server.hasConsumerProtocol() && !request.session.isOwnClient()) {
    described.errorCode = Error::unsupportedVersion;
    co_return described;
  }
  auto found = co_await admin::describeConsumerGroup(request.server, request.session.principal, id, history);
  if (found) {
    described = std::move(*found);
  } else {
    const bool isInvalid = id.empty() && found.failure().error == Error::notCoordinator;
    described.errorCode = isInvalid ? Error::invalidGroupId : found.failure().error;
    if (!found.failure().message.empty()) described.errorMessage = found.failure().message;
  }
  if (operations && found)
    described.authorizedOperations = authorizedOperations(request, security::Resource::group(id));
  co_return described;
}

}  // namespace

Co<wire::ConsumerGroupDescribeResponse> consumerGroupDescribe(Request& request,
                                                              wire::ConsumerGroupDescribeRequest asked) {
  std::vector<Co<Described>> groups;
  dropRepeats(asked.groupIds);
  for (auto& id : asked.groupIds)
    groups.push_back(describeGroup(request, std::move(id), asked.includeAuthorizedOperations, asked.includeHistory));
  wire::ConsumerGroupDescribeResponse response;
  for (auto& group : groups) response.groups.push_back(co_await group);
  co_return response;
}

}  // namespace mq::kafka
