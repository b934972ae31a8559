#include "admin/changes.h"
#include "admin/group_members.h"
#include "base/escape.h"
#include "kafka/handlers/group.h"
#include "kafka/handlers/handlers.h"
#include "wire/leave_group_request.h"
#include "wire/leave_group_response.h"

namespace mq::kafka {

namespace {
constexpr int16_t kManyMembersFrom = 3;
}

Co<wire::LeaveGroupResponse> leaveGroup(Request& request, wire::LeaveGroupRequest asked) {
  wire::LeaveGroupResponse response;
  response.errorCode = authorizeGroup(request, asked.groupId).errorCode();
  if (response.errorCode != Error::none) co_return response;
  if (asked.groupId.empty()) {
    response.errorCode = Error::invalidGroupId;
    co_return response;
  }
  bool isOne = request.version < kManyMembersFrom;
  if (isOne) asked.members.push_back({.memberId = std::move(asked.memberId)});
  std::string group = asked.groupId;
  // `mq consume` leaves with the client id of mq's other commands, but gives another reason.
  const bool isRemoval =
      !asked.members.empty() && (asked.members.front().reason == admin::kKickReason ||
                                 (request.session.isAdminTool() && request.session.clientId != "mq"));
  auto left = co_await atCoordinator<wire::LeaveGroupResponse>(
      request.server, group, [asked = std::move(asked)](auto& groups, const auto& now, auto answer, auto& effects) {
        groups.leave(asked.groupId, asked.members, now, std::move(answer), effects);
      });
  if (!left) {
    response.errorCode = left.failure().error;
  } else if (isOne) {
    response.errorCode = left->members.front().errorCode;
  } else {
    response.members = std::move(left->members);
  }
  if (!isRemoval) co_return response;
  for (const auto& member : response.members) {
    request.server.audit().changed(request.session.principal, "LeaveGroup", security::Resource::group(group).toString(),
                                   member.errorCode,
                                   "member " + quoteShort(member.groupInstanceId.value_or(member.memberId)));
    if (member.errorCode == Error::none)
      admin::recordMemberRemoval(request.server, request.session.principal, group,
                                 member.groupInstanceId.value_or(member.memberId));
  }
  co_return response;
}

}  // namespace mq::kafka
