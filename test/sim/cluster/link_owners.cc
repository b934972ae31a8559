#include "link_owners.h"

#include <fmt/ranges.h>

#include <set>

#include "metadata/acl.h"
#include "twin_tables.h"
#include "wire/create_acls_request.h"
#include "wire/create_acls_response.h"
#include "wire/delete_acls_request.h"
#include "wire/delete_acls_response.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_acls_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"

namespace mq::sim {
namespace {

constexpr const char* kRolledBackGroup = "rolled-back";

// On a group that no client uses.
template <class Entry>
Entry teamAclOf(const std::string& user) {
  return {std::to_underlying(metadata::AclResource::group),
          "team",
          std::to_underlying(metadata::AclPattern::literal),
          "User:" + user,
          "*",
          std::to_underlying(metadata::AclOperation::read),
          std::to_underlying(metadata::AclPermission::allow)};
}

}  // namespace

Co<void> LinkOwners::prepare() {
  for (const char* user : {"kept", "removed", "revoked"}) co_await grant(source_, user);
  co_await commit(source_, kRolledBackGroup, {topic_, 0}, 1);
  co_await expect("User:kept User:removed User:revoked at 1");
  co_await commit(target_, kRolledBackGroup, {topic_, 0}, 2);
  co_await shard_.after(5s);
  co_await expect("User:kept User:removed User:revoked at 2");
}

Co<void> LinkOwners::change() {
  co_await grant(target_, "own");
  co_await revoke(target_, "removed");
  co_await revoke(source_, "revoked");
  co_await commit(source_, kRolledBackGroup, {topic_, 0}, 3);
}

Co<void> LinkOwners::check() {
  co_await shard_.after(5s);  // for rounds that could bring an ACL back
  co_await expect("User:kept User:own at 3");
}

Co<void> LinkOwners::commit(ClusterClient& client, std::string group, TopicPartition partition, int64_t offset) {
  wire::OffsetCommitRequest request{.groupId = std::move(group)};
  request.topics.push_back({.name = partition.topic});
  request.topics.back().partitions.push_back({.partitionIndex = partition.partition, .committedOffset = offset});
  co_await insist(shard_, client, std::move(request), 7);
}

Co<void> LinkOwners::grant(ClusterClient& client, std::string user) {
  const wire::CreateAclsRequest request{.creations = {teamAclOf<wire::CreateAclsRequest::AclCreation>(user)}};
  co_await untilDone(shard_, "CreateAcls", [&] {
    return client.call(request, 3, kPatience).then([](auto&& reply) { return reply.message.results.at(0).errorCode; });
  });
}

Co<void> LinkOwners::revoke(ClusterClient& client, std::string user) {
  const wire::DeleteAclsRequest request{.filters = {teamAclOf<wire::DeleteAclsRequest::DeleteAclsFilter>(user)}};
  co_await untilDone(shard_, "DeleteAcls", [&] {
    return client.call(request, 3, kPatience).then([](auto&& reply) {
      return reply.message.filterResults.at(0).errorCode;
    });
  });
}

Co<std::string> LinkOwners::describeTarget() {
  constexpr auto kAny = std::to_underlying(metadata::AclResource::any);
  const wire::DescribeAclsRequest describe{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
  const auto acls = co_await insist(shard_, target_, describe, 3);
  std::set<std::string> users;
  for (const auto& resource : acls.message.resources)
    for (const auto& acl : resource.acls) users.insert(acl.principal);
  wire::OffsetFetchRequest fetch{.groupId = kRolledBackGroup};
  fetch.topics.emplace().push_back({.name = topic_, .partitionIndexes = {0}});
  const auto offsets = co_await insist(shard_, target_, std::move(fetch), 5);
  co_return fmt::format("{} at {}", fmt::join(users, " "),
                        offsets.message.topics.at(0).partitions.at(0).committedOffset);
}

Co<void> LinkOwners::expect(std::string wanted) {
  for (const Instant limit = shard_.now() + kAnsweredWithin;; co_await shard_.after(500ms)) {
    const std::string found = co_await describeTarget();
    if (found == wanted) co_return;
    if (shard_.now() > limit) violated("link-owner: the copy has {} instead of {}", found, wanted);
  }
}

}  // namespace mq::sim
