// Finds topics and groups by a part of their names, for a box that completes what a user types.
#include <algorithm>
#include <tuple>

#include "admin/group_status.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/routes/tables.h"
#include "base/escape.h"
#include "config/text.h"

namespace mq::api {
namespace {

constexpr std::string_view kGroupNamesRoute = "names.groups";
constexpr size_t kFoundNamesMax = 8;

constexpr Field kFindNamesArguments[] = {
    field("contains", text(1, kNameBytesMax), "A part of the name. The case of ASCII letters does not matter."),
};
constexpr Field kFindNamesResult[] = {
    field("topics", listOf(text()), "Up to 8: the name itself, then those that begin with it, the shortest first."),
    field("groups", listOf(text()), "Likewise."),
    kUnavailableResult,
};

// `mayList` is asked only about the names that match.
template <class MayList>
std::vector<std::string> closestNames(const Call& call, std::vector<std::string> names, MayList mayList) {
  const std::string& given = call.text("contains");
  const std::string wanted = config::lowerCase(given);
  std::vector<std::tuple<bool, bool, size_t, std::string>> ranked;
  for (std::string& name : names) {
    const size_t place = config::lowerCase(name).find(wanted);
    if (place == std::string::npos || !mayList(name)) continue;
    const bool isOther = name != given;
    const size_t size = name.size();
    ranked.emplace_back(isOther, place > 0, size, std::move(name));
  }
  const size_t kept = std::min(ranked.size(), kFoundNamesMax);
  std::ranges::partial_sort(ranked, ranked.begin() + static_cast<ptrdiff_t>(kept));
  std::vector<std::string> closest;
  closest.reserve(kept);
  for (size_t i = 0; i < kept; ++i) closest.push_back(distinctUtf8(std::get<std::string>(ranked[i])));
  return closest;
}

Reply findOwnGroupNames(Call& call) {
  admin::GroupSizes all = co_await admin::groupSizes(call.context);
  std::vector<std::string> names;
  names.reserve(all.groups.size());
  for (auto& group : all.groups) names.push_back(std::move(group.id));
  const bool seesAll = isAllowedOnCluster(call, admin::Operation::describe);
  Json result = Json::object();
  result["groups"] = closestNames(call, std::move(names), [&](const std::string& name) {
    return seesAll || call.context.allows(call.principal, security::onGroup(admin::Operation::describe, name));
  });
  co_return std::move(result);
}

Reply findNames(Call& call) {
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kGroupNamesRoute, call.arguments);
  std::vector<std::string> topics, groups;
  for (const BrokerReply& reply : replies) {
    if (!reply.result) continue;
    for (const Json& name : reply.result->at("groups")) groups.push_back(name.get<std::string>());
  }
  for (const auto& [name, topic] : call.context.image().topics()) topics.push_back(name);
  Json result = Json::object();
  result["topics"] = closestNames(call, std::move(topics), [&](const std::string& name) {
    return call.context.allows(call.principal, security::onTopic(admin::Operation::describe, name));
  });
  result["groups"] = closestNames(call, std::move(groups), [](const std::string&) { return true; });
  result["unavailable_brokers"] = failedBrokers(replies);
  co_return std::move(result);
}

constexpr Route kNameRoutes[] = {
    {.name = "cluster.names",
     .path = "/cluster/names",
     .summary = "Find the topics and groups whose names are closest to a text.",
     .needs = "Describe on each topic and group that it lists",
     .arguments = kFindNamesArguments,
     .result = kFindNamesResult,
     .handle = findNames},
    {.name = kGroupNamesRoute, .handle = findOwnGroupNames},
};

}  // namespace

std::span<const Route> nameRoutes() { return kNameRoutes; }

}  // namespace mq::api
