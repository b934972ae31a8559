// The module "tls": the certificates of the node's ports, and the conditions that report gaps in its security.
#include "base/escape.h"
#include "base/saturating.h"
#include "broker/module.h"
#include "planner/dynamic_config.h"
#include "runtime/certificates.h"
#include "security/tls_ports.h"

namespace mq::broker {
namespace {

constexpr int64_t kExpiryWarningMs = int64_t{30} * 24 * 3600 * 1000;

// What the settings leave open on a node that has some security. A rolling migration passes through these states.
ConditionReport securityGaps(const config::BrokerSettings& settings) {
  const config::SecuritySettings& security = settings.security;
  ConditionReport gaps;
  if (!settings.controllers.empty() &&
      (security.peerTls == config::PeerTls::accept || security.peerTls == config::PeerTls::call)) {
    gaps.add(ConditionId::peerPortOpen, "peer.tls={}; the next step is peer.tls={}", nameOf(security.peerTls),
             security.peerTls == config::PeerTls::accept ? "call" : "require");
  }
  if (!settings.roles.broker) return gaps;
  std::vector<std::string> plaintext;
  bool hasUsers = false;
  for (const config::Endpoint& endpoint : settings.listeners) {
    const config::ListenerSecurity listener = security.listener(endpoint.listenerName());
    if (listener.protocol == config::SecurityProtocol::plaintext) plaintext.push_back(listener.name);
    hasUsers |= listener.usesSasl() || (listener.usesTls() && listener.tls.clientAuth != config::ClientAuth::none);
  }
  if (plaintext.size() < settings.listeners.size()) {
    for (const std::string& name : plaintext)
      gaps.add(ConditionId::securityIncomplete, "listener {} has neither TLS nor a login", name);
  }
  if (!security.hasAuthorizer()) {
    if (hasUsers)
      gaps.add(ConditionId::securityIncomplete, "authorizer.class.name is not set, so every user may do everything");
    return gaps;
  }
  if (std::ranges::count(security.superUsers.items, "User:ANONYMOUS") > 0)
    gaps.add(ConditionId::securityIncomplete,
             "User:ANONYMOUS is a super user, so no ACL applies to a client without a login");
  if (security.allowEveryoneIfNoAcl)
    gaps.add(ConditionId::securityIncomplete,
             "allow.everyone.if.no.acl.found is true, so resources without an ACL are open");
  return gaps;
}

// Where this broker is less secure than its cluster, or another broker is less secure than this one.
void reportSecurityDifferences(const config::BrokerSettings& settings, const metadata::Image& image,
                               ConditionReport& into) {
  if (!settings.roles.broker) return;
  if (!settings.security.hasAuthorizer() && image.security().acls->size() > 0) {
    into.add(ConditionId::securityIncomplete,
             "the cluster has ACLs, but this broker ignores them; set authorizer.class.name");
  }
  for (const config::Endpoint& endpoint : settings.listeners) {
    const config::ListenerSecurity listener = settings.security.listener(endpoint.listenerName());
    if (listener.protocol == config::SecurityProtocol::plaintext) continue;
    for (const auto& [id, broker] : image.brokers()) {
      if (broker->fenced || broker->listener(listener.name) != nullptr) continue;
      into.add(ConditionId::securityIncomplete,
               "broker {} has no listener {}, so clients of that listener cannot reach it; check its security settings",
               id, listener.name);
    }
  }
}

std::vector<Address> otherNodes(const config::BrokerSettings& settings, const metadata::Image& image) {
  std::vector<Address> addresses;
  auto add = [&](int32_t id, const Address& address) {
    if (id != settings.nodeId && std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  };
  for (const config::Voter& voter : settings.controllers) add(voter.id, voter.address);
  for (const auto& [id, broker] : image.brokers())
    if (!broker->fenced && !broker->peer.host.empty()) add(id.value(), broker->peer);
  return addresses;
}

class TlsModule final : public Module {
 public:
  explicit TlsModule(NodeParts& node)
      : Module(node), gaps_(securityGaps(node.settings)), tasks_(node.first.log(), "tls-reload-failed") {
    Result<security::TlsPorts> loaded = security::TlsPorts::load(node.settings, node.first.files());
    if (!loaded)
      throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(loaded.failure().message.c_str()));
    ports_ = std::move(*loaded);
    node.tls = &ports_;
    for (const security::TlsPorts::Entry& entry : ports_.entries()) node.tlsPorts.emplace(entry.name, entry.port);

    ConditionReport atStart;
    report(atStart);
    for (const auto& [id, items] : atStart.items) {
      for (const ConditionItem& item : items) node.first.log().warning("security-notice", "{}", item.reason);
    }
  }

  Co<void> build() override {
    ShardBase& base = *node_.shards[0];
    base.conditions.add([this](ConditionReport& into) { report(into); });
    base.conditions.add(
        [this, &base](ConditionReport& into) { reportSecurityDifferences(node_.settings, *base.feed.image(), into); });
    for (const security::TlsPorts::Entry& entry : ports_.entries()) {
      auto shown = std::make_unique<ShownPort>();
      shown->registration = base.metrics.add(shown->metrics, {.value = entry.name},
                                             [&entry, &set = shown->metrics] { measure(entry, set); });
      node_.first.atEnd([shown = std::move(shown)] {});
    }
    if (!ports_.entries().empty()) tasks_.add(watchFiles(Stage::starting));
    co_return;
  }

  // The listeners open after this step, so their first connection already meets the stored settings.
  Co<void> serve() override {
    if (ports_.entries().empty()) co_return;
    tasks_.cancelAll();
    node_.followMetadata([this](const auto&, const metadata::Delta& delta) {
      if (planner::changesConfigOf(node_.id, delta)) changed_.fulfiller->fulfill();
    });
    co_await reload(Stage::opening);
    tasks_.add(watchFiles(Stage::serving));
  }

  Co<void> close() override {
    tasks_.cancelAll();
    co_return;
  }

 private:
  using Stage = security::TlsPorts::Stage;

  struct ShownPort {
    metrics::TlsMetrics metrics;
    metrics::Registration registration;
  };

  static void measure(const security::TlsPorts::Entry& entry, metrics::TlsMetrics& set) {
    const std::shared_ptr<const TlsContext> context = entry.port->context();
    constexpr auto kExpiry = &TlsContext::CertificateFacts::validUntil;
    WallMs first = std::ranges::min(context->chain(), {}, kExpiry).validUntil;
    // Only the last CA counts, because the others may be retired.
    if (!context->authorities().empty())
      first = std::min(first, std::ranges::max(context->authorities(), {}, kExpiry).validUntil);
    constexpr int64_t kNanosecondsPerMs = 1'000'000;
    set.certificateExpiry.set(std::min(first.value(), INT64_MAX / kNanosecondsPerMs) * kNanosecondsPerMs);
    set.reloadFailing.set(entry.reloadFailure.empty() ? 0 : 1);
    set.handshakes.value = entry.port->handshakes;
    set.failedHandshakes.value = entry.port->failedHandshakes;
  }

  // It runs from the beginning of the start: a node may need a renewed certificate to reach its cluster.
  Co<void> watchFiles(Stage stage) {
    for (;;) {
      co_await node_.first.after(durationOfMs(node_.settings.security.tlsReloadMs))
          .exclusiveJoin(kj::mv(changed_.promise));
      co_await reload(stage);
    }
  }

  Co<void> reload(Stage stage) {
    changed_ = kj::newPromiseAndFulfiller<void>();
    const metadata::Image& image = *node_.shards[0]->feed.image();
    return ports_.reload(node_.first, planner::configOf(node_.id, node_.options.config, image).settings(), stage,
                         otherNodes(node_.settings, image));
  }

  void report(ConditionReport& into) const {
    for (const auto& [id, items] : gaps_.items) std::ranges::copy(items, std::back_inserter(into.items[id]));
    const WallMs now = node_.first.wallNow();
    for (const security::TlsPorts::Entry& entry : ports_.entries()) {
      const std::string port = security::portTitle(entry.name);
      if (!entry.reloadFailure.empty())
        into.add(ConditionId::certificateReloadFailed, "{}: {}", port, entry.reloadFailure);
      auto check = [&](const TlsContext::CertificateFacts& facts, std::string_view kind, ConditionId ifInvalid) {
        auto add = [&](ConditionId id, std::string_view verb, WallMs time) {
          into.add(id, "{}: the {} {} {} {}", port, kind, quoteShort(facts.subject), verb, certificateTime(time));
        };
        if (now > facts.validUntil) {
          add(ifInvalid, "expired at", facts.validUntil);
        } else if (now < facts.validFrom) {
          add(ifInvalid, "is not valid before", facts.validFrom);
        } else if (facts.validUntil.value() - now.value() < kExpiryWarningMs) {
          add(ConditionId::certificateExpiring, "expires at", facts.validUntil);
        }
      };
      const std::shared_ptr<const TlsContext> context = entry.port->context();
      for (const auto& facts : context->chain()) check(facts, "certificate", ConditionId::certificateExpired);
      // An expired authority may be one that nobody uses any more.
      for (const auto& facts : context->authorities()) check(facts, "CA", ConditionId::certificateExpiring);
    }
  }

  const ConditionReport gaps_;
  security::TlsPorts ports_;
  kj::PromiseFulfillerPair<void> changed_ = kj::newPromiseAndFulfiller<void>();  // the settings, since the last reload
  Tasks tasks_;
};

}  // namespace

bool needsTlsModule(const config::BrokerSettings& settings) {
  return security::hasTlsPort(settings) || !securityGaps(settings).items.empty();
}

std::unique_ptr<Module> makeTlsModule(NodeParts& node) { return std::make_unique<TlsModule>(node); }

}  // namespace mq::broker
