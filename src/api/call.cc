#include "admin/context.h"
#include "api/route.h"
#include "api/service.h"

namespace mq::api {

bool Call::has(std::string_view name) const {
  const auto found = arguments.find(name);
  return found != arguments.end() && !found->is_null();
}

const Json& Call::at(std::string_view name) const { return arguments.at(name); }
const std::string& Call::text(std::string_view name) const { return at(name).get_ref<const std::string&>(); }
int64_t Call::integer(std::string_view name) const { return at(name).get<int64_t>(); }
bool Call::flag(std::string_view name) const { return has(name) && at(name).get<bool>(); }

Reply Call::ask(std::string_view route, Json routeArguments) {
  const Route* found = findRoute(route);
  if (found == nullptr) return Result<Json>(failure(Error::unknownServerError, "There is no route {}.", route));
  if (routeArguments.is_null()) routeArguments = Json::object();
  return service.call(*found, principal, std::move(routeArguments));
}

Reply Call::askBroker(NodeId broker, std::string_view route, Json routeArguments, Duration limit) {
  if (routeArguments.is_null()) routeArguments = Json::object();
  return service.callBroker(broker, route, principal, std::move(routeArguments), limit);
}

Co<std::vector<BrokerReply>> Call::askBrokers(std::string_view route, Json routeArguments, Duration limit,
                                              std::set<NodeId> silent) {
  std::vector<std::pair<NodeId, kj::Promise<Result<Json>>>> pending;
  for (const auto& [id, broker] : context.image().brokers()) {
    if (broker->fenced && id != context.node())
      pending.emplace_back(id, Result<Json>(failure(Error::brokerNotAvailable, "Broker {} is fenced.", id)));
    else if (silent.contains(id) && id != context.node())
      pending.emplace_back(id, Result<Json>(failure(Error::brokerNotAvailable, "Broker {} does not answer.", id)));
    else
      pending.emplace_back(id, askBroker(id, route, routeArguments, limit));
  }
  std::vector<BrokerReply> replies;
  for (auto& asked : pending) {
    Result<Json> result = co_await asked.second;
    replies.push_back({asked.first, std::move(result)});
  }
  co_return std::move(replies);
}

}  // namespace mq::api
