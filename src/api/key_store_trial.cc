#include "api/key_store_trial.h"

#include "admin/context.h"
#include "api/service.h"
#include "security/tls_ports.h"

namespace mq::api {
namespace {

constexpr Duration kKeyStoreTrialWithin = 5s;

}  // namespace

// The broker that received the change has checked the access.
Reply tryKeyStoresHere(Call& call) {
  admin::Context& context = call.context;
  if (context.tlsPorts() == nullptr) co_return Json::object();
  auto overrides = [&](const char* layer) { return call.arguments.at(layer).get<config::Overrides>(); };
  const config::BrokerConfig next = context.startConfig().withDynamic(overrides("cluster"), overrides("own"));
  const Result<void> tried =
      co_await context.tlsPorts()->tryChange(context.shard(), context.settings(), next.settings());
  if (!tried) co_return tried.failure();
  co_return Json::object();
}

Co<Result<void>> tryKeyStores(Service& service, security::Principal principal, metadata::ConfigResource resource,
                              metadata::Configs next) {
  const metadata::ImageRef image = service.context().feed().image();
  auto settingsOf = [&](const std::string& name) {
    return name == resource.name ? next : *image->configs({resource.type, name});
  };
  std::vector<std::pair<NodeId, kj::Promise<Result<Json>>>> replies;
  for (const auto& [id, broker] : image->brokers()) {
    const std::string name = std::to_string(id.value());
    if (!resource.name.empty() && resource.name != name) continue;
    Json arguments = Json::object();
    arguments["cluster"] = settingsOf("");
    arguments["own"] = settingsOf(name);
    replies.emplace_back(
        id, service.callBroker(id, kTryKeyStoresRoute, principal, std::move(arguments), kKeyStoreTrialWithin));
  }
  for (auto& reply : replies) {
    const Result<Json> tried = co_await reply.second;
    if (tried.errorCode() == Error::invalidConfig) co_return tried.failure();
    if (tried) continue;
    service.context().shard().log().warning("tls-change-untried", "broker {} could not try its new key files: {}",
                                            reply.first, tried.failure().message);
  }
  co_return {};
}

}  // namespace mq::api
