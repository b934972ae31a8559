#include "api/joined_page.h"

#include <map>

namespace mq::api {

Reply joinedPage(Call& call, std::string_view route, std::string_view key) {
  // A broker may itself wait for another one that is down.
  std::vector<BrokerReply> replies = co_await call.askBrokers(route, call.arguments, 2 * kBrokerTimeout);
  std::map<std::string, Json> items;  // an item that moves between two brokers may come from both
  std::vector<NodeId> unavailable;
  int64_t total = 0;
  bool hasMore = false;
  for (BrokerReply& reply : replies) {
    if (!reply.result || !reply.result->value("complete", false)) unavailable.push_back(reply.broker);
    if (!reply.result) continue;
    total += reply.result->at("total").get<int64_t>();
    hasMore = hasMore || !reply.result->at("next").is_null();
    for (Json& item : reply.result->at("items")) {
      auto name = item.at(key).get<std::string>();
      items.try_emplace(std::move(name), std::move(item));
    }
  }
  const auto limit = static_cast<size_t>(call.integer("limit"));
  Json result = Json::object();
  Json& page = result["items"] = Json::array();
  for (auto item = items.begin(); item != items.end() && page.size() < limit; ++item)
    page.push_back(std::move(item->second));
  Json next = hasMore || items.size() > limit ? page.back().at(key) : Json();
  result["next"] = std::move(next);
  result["total"] = total;
  result["unavailable_brokers"] = nodeList(unavailable);
  co_return std::move(result);
}

}  // namespace mq::api
