// The module "logins": what all listeners of a node share to check credentials and to count quotas.
#include <fmt/ranges.h>

#include "admin/plans/apply.h"
#include "base/escape.h"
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

  Co<void> serve() override {
    if (!node_.options.givenUsers.plain.empty()) warnOfStoredUsers();
    co_return;
  }

  Co<void> interrupt() override {
    firstAdmin_.stop();
    if (node_.credentials != nullptr) node_.credentials->stop();
    co_return;
  }

 private:
  // Nothing tells a user that release 0.5.0 took from JAAS settings from one that a command has added.
  void warnOfStoredUsers() const {
    constexpr size_t kNamesMax = 20;
    const metadata::ImageRef image = node_.controller->image();
    std::vector<std::string> names;
    for (const auto& [name, credentials] : *image->security().users) {
      const bool isDeclared = node_.options.declared && node_.options.declared->users.contains(name);
      if (!isDeclared && names.size() <= kNamesMax)
        names.push_back(names.size() < kNamesMax ? quoteShort(name) : "...");
    }
    if (names.empty()) return;
    node_.first.log().warning(
        "apply-differs",
        "the cluster stores users that can log in without an entry in the JAAS settings: {}. Release 0.5.0 stored its "
        "JAAS users too; find them with 'mq user list', and remove them with 'mq user delete NAME'",
        fmt::join(names, ", "));
  }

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
