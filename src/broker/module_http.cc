// The module "http": liveness, readiness and metrics, and the JSON API with the console.
#include "base/wording.h"
#include "broker/in_sync.h"
#include "broker/module.h"
#include "http/server.h"
#include "security/login/credential_checker.h"
#include "security/tls_ports.h"

namespace mq::broker {
namespace {

class HttpModule final : public Module {
 public:
  explicit HttpModule(NodeParts& node) : Module(node) {
    http::Options options{.listen = node.settings.httpListen.front().address,
                          .version = node.options.version,
                          .seriesMax = static_cast<size_t>(node.settings.metricsSeriesMax)};
    if (node.settings.security.httpTls) options.tls = node.tlsPorts.at(std::string(security::kHttpPort));
    if (hasApi()) options.api = &node.settings;
    if (node.settings.security.httpApi.metricsNeedLogin) options.metricsLogin = &node.settings;
    http::Providers providers;
    providers.api = [this] { return node_.api; };
    providers.stuck = [this] { return node_.watchdog.stuckShard(); };
    providers.readiness = [this] { return readiness(); };
    providers.inSync = [this] { return inSyncChecks(node_); };
    providers.conditions = [this] { return node_.conditionTexts(node_.first); };
    providers.registries = [this] {
      std::vector<metrics::Registry*> registries;
      registries.reserve(node_.shards.size());
      for (ShardBase* base : node_.shards) registries.push_back(&base->metrics);
      return registries;
    };
    server_ = std::make_unique<http::Server>(node.first, std::move(options), std::move(providers));
  }

  Co<void> describe(Serving& serving) override {
    serving.http = server_->local().toString();
    serving.hasApi = hasApi();
    co_return;
  }

  Co<void> close() override {
    server_ = nullptr;
    co_return;
  }

 private:
  bool hasApi() const { return node_.settings.security.httpApi.isEnabled && node_.settings.roles.broker; }

  std::vector<http::Check> readiness() const {
    std::string reason;
    switch (node_.phase) {
      case Phase::starting: reason = "opening the metadata"; break;
      case Phase::joining: reason = "waiting for a controller of the cluster"; break;
      case Phase::recovering:
        reason = fmt::format("recovering: {} of {} open", node_.recovered.opened,
                             counted(node_.recovered.total, "partition is", "partitions are"));
        if (!node_.applying.empty()) reason = node_.applying;
        break;
      case Phase::serving:
        reason = node_.isRelieved ? "stalled: other brokers have taken over" : node_.watchdog.stuckShard();
        if (node_.isIsolated) reason = "cut off from the controllers and from its followers";
        if (reason.empty() && node_.credentials != nullptr && node_.credentials->awaitsFirstKeys())
          reason = "waiting for the keys of sasl.oauthbearer.jwks.endpoint.url";
        break;
      case Phase::stopping: reason = "stopping"; break;
    }
    const std::optional<std::string> offline = node_.disks ? node_.disks->offlineReason() : std::nullopt;
    return {{.name = "serving", .ready = reason.empty(), .reason = reason},
            {.name = "log directory", .ready = !offline, .reason = offline.value_or("")}};
  }

  std::unique_ptr<http::Server> server_;  // it handles no request before the node's constructor has ended
};

}  // namespace

std::unique_ptr<Module> makeHttpModule(NodeParts& node) { return std::make_unique<HttpModule>(node); }

}  // namespace mq::broker
