#include "api/joined_page.h"

#include <map>

namespace mq::api {

Reply joinedPage(Call& call, std::string_view route, std::string_view key) {
  // A broker may itself wait for another one that is down.
  std::vector<BrokerReply> replies = co_await call.askBrokers(route, call.arguments, 2 * kBrokerTimeout);
  std::map<std::string, Json> items;  // an item that moves between two brokers may come from both
  std::vector<NodeId> unavailable;
  int64_t total = 0;
  Json next;  // where the shortest part ends; a part lacks the items that were deleted while it was read
  for (BrokerReply& reply : replies) {
    if (!reply.result || !reply.result->value("complete", false)) unavailable.push_back(reply.broker);
    if (!reply.result) continue;
    total += reply.result->at("total").get<int64_t>();
    if (const Json& end = reply.result->at("next"); !end.is_null() && (next.is_null() || end < next)) next = end;
    for (Json& item : reply.result->at("items")) {
      auto name = item.at(key).get<std::string>();
      items.try_emplace(std::move(name), std::move(item));
    }
  }
  if (!next.is_null()) items.erase(items.upper_bound(next.get<std::string>()), items.end());
  const auto limit = static_cast<size_t>(call.integer("limit"));
  Json result = Json::object();
  Json& page = result["items"] = Json::array();
  for (auto item = items.begin(); item != items.end() && page.size() < limit; ++item)
    page.push_back(std::move(item->second));
  if (items.size() > limit) next = page.back().at(key);
  result["next"] = std::move(next);
  result["total"] = total;
  result["unavailable_brokers"] = nodeList(unavailable);
  co_return std::move(result);
}

}  // namespace mq::api
