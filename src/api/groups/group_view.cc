#include "api/groups/group_view.h"

#include "admin/group_status.h"
#include "api/groups/group_watch.h"
#include "api/service.h"

namespace mq::api {

std::map<TopicPartition, const coordinator::MemberStatus*> GroupView::owners() const {
  std::map<TopicPartition, const coordinator::MemberStatus*> owners;
  for (const coordinator::MemberStatus& member : status.members)
    for (const auto& [topic, partitions] : member.assigned)
      for (const int32_t partition : partitions) owners[{topic, partition}] = &member;
  return owners;
}

std::map<TopicPartition, const coordinator::GroupPosition*> GroupView::positions() const {
  std::map<TopicPartition, const coordinator::GroupPosition*> all;
  for (const auto& [topic, positions] : status.offsets)
    for (const coordinator::GroupPosition& position : positions) all[{topic, position.partition}] = &position;
  return all;
}

Co<Result<GroupView>> viewGroup(Call& call, std::string group) {
  auto status = co_await admin::groupStatus(call.context, call.principal, std::move(group));
  if (!status) co_return status.failure();
  GroupView view;
  view.status = std::move(*status);
  std::vector<GroupLag> lags;
  lags.push_back(committedOf(view.status));
  for (const auto& owned : view.owners()) lags.front().lags.try_emplace(owned.first);
  view.reading = co_await call.service.groups().measure(std::move(lags));
  co_return std::move(view);
}

}  // namespace mq::api
