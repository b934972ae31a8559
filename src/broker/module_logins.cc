// The module "logins": what all listeners of a node share to check credentials and to count quotas.
#include "base/saturating.h"
#include "broker/first_admin.h"
#include "broker/module.h"
#include "security/login/credential_checker.h"
#include "security/quota/quota_ledger.h"

namespace mq::broker {
namespace {

class LoginsModule final : public Module {
 public:
  explicit LoginsModule(NodeParts& node) : Module(node), quotas_(node.settings.security), firstAdmin_(node) {
    if (!node.settings.roles.broker) return;
    for (const config::Endpoint& endpoint : node.settings.listeners) {
      config::ListenerSecurity listener = node.settings.security.listener(endpoint.listenerName());
      if (!listener.usesSasl()) continue;
      checkPlugin(listener);
      listeners_.push_back(std::move(listener));
    }
  }

  Co<void> build() override {
    security::CredentialChecker::Options options{.image = [this] { return node_.controller->image(); },
                                                 .plugins = node_.options.plugins,
                                                 .pluginTimeout = durationOfMs(node_.settings.pluginCallTimeoutMs),
                                                 .givenUsers = node_.options.givenUsers};
    auto checker =
        std::make_unique<security::CredentialChecker>(node_.first, std::move(options), node_.shards[0]->metrics.shard);
    for (const config::ListenerSecurity& listener : listeners_) checker->prepare(listener.sasl);
    node_.credentials = checker.get();
    node_.quotas = &quotas_;
    node_.shards[0]->conditions.add([&checker = *checker](ConditionReport& report) {
      for (std::string& reason : checker.missingKeys())
        report.add(ConditionId::jwksMissing, ConditionItem{std::move(reason)});
    });
    node_.first.atEnd([checker = std::move(checker)] {});
    co_return;
  }

  Co<void> recover() override { return firstAdmin_.start(); }

  Co<void> interrupt() override {
    firstAdmin_.stop();
    if (node_.credentials != nullptr) node_.credentials->stop();
    co_return;
  }

 private:
  void checkPlugin(const config::ListenerSecurity& listener) const {
    const config::SaslSettings& sasl = listener.sasl;
    if (sasl.plugin.empty()) return;
    auto refuse = [&](std::string_view problem) {
      const std::string text =
          fmt::format("sasl.authenticator.plugin of listener {} is {}, but {}", listener.name, sasl.plugin, problem);
      throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::heapString(text.c_str()));
    };
    const auto plugin = node_.options.plugins->authenticator(sasl.plugin);
    if (!plugin) refuse("no loaded plugin of that name checks logins; see: mq plugin list");
    if (sasl.takes(config::SaslCredential::token) && sasl.jwksUrl.empty() &&
        !plugin->checks(plugin::Credential::token)) {
      refuse("it does not check tokens, and sasl.oauthbearer.jwks.endpoint.url is not set");
    }
  }

  std::vector<config::ListenerSecurity> listeners_;  // those with SASL
  security::QuotaLedger quotas_;
  FirstAdmin firstAdmin_;
};

}  // namespace

std::unique_ptr<Module> makeLoginsModule(NodeParts& node) { return std::make_unique<LoginsModule>(node); }

}  // namespace mq::broker
