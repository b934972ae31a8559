// Checks between the security settings. Incomplete security stops the start, so that a node is never more open than its
// operator intended.
#include <algorithm>

#include "base/escape.h"
#include "config/http_api.h"
#include "config/kafka_security.h"
#include "config/names.h"
#include "config/security_names.h"

namespace mq::config {
namespace {

// Kafka's files often have these without Kerberos. They ask for no protection.
bool isKerberosSetting(const Setting& row) { return row.name.starts_with("sasl.kerberos."); }

class SecurityChecks {
 public:
  explicit SecurityChecks(const BrokerSettings& settings) : settings_(settings), security_(settings.security) {
    if (!settings.roles.broker) return;
    for (const Endpoint& endpoint : settings.listeners)
      listeners_.push_back(security_.listener(endpoint.listenerName()));
  }

  SecurityReview run() && {
    for (const ListenerSecurity& listener : listeners_) checkListener(listener);
    checkPeers();
    if (security_.httpTls) checkTls("http.tls is true", kHttpPrefix, security_.http());
    if (security_.httpApi.isEnabled && settings_.roles.broker) checkHttpApi();
    if (security_.httpApi.metricsNeedLogin && !settings_.httpListen.empty()) checkMetricsLogin();
    checkAuthorizer();
    if (settings_.roles.broker) checkUnused();
    return std::move(review_);
  }

 private:
  template <class... Args>
  void refuse(fmt::format_string<Args...> format, Args&&... args) {
    review_.problems.push_back(fmt::format("{}. The settings are explained in: mq help security",
                                           fmt::format(format, std::forward<Args>(args)...)));
  }
  bool anyListener(bool (ListenerSecurity::*has)() const) const { return std::ranges::any_of(listeners_, has); }
  bool hasPeerPort() const { return !settings_.controllers.empty(); }
  bool hasSecureListener() const {
    return anyListener(&ListenerSecurity::usesTls) || anyListener(&ListenerSecurity::usesSasl);
  }

  bool restrictsClients() const {
    return security_.hasAuthorizer() || std::ranges::any_of(listeners_, [](const ListenerSecurity& listener) {
             return listener.usesSasl() || (listener.usesTls() && listener.tls.clientAuth != ClientAuth::none);
           });
  }

  void checkListener(const ListenerSecurity& listener) {
    const bool isListed = std::ranges::any_of(
        security_.protocols, [&](const auto& entry) { return lowerCase(entry.first) == lowerCase(listener.name); });
    const std::optional<SecurityProtocol> named = protocolNamed(listener.name);
    // A map that secures only listeners that do not exist has a wrong name in it.
    const bool isMapInVain = !hasSecureListener() && std::ranges::any_of(security_.protocols, [](const auto& entry) {
      return entry.second != SecurityProtocol::plaintext;
    });
    if (!isListed && (!named || isMapInVain) && !security_.protocols.empty()) {
      refuse(
          "listener {0} has no security protocol; add {0}:SASL_SSL, {0}:PLAINTEXT or another protocol to "
          "listener.security.protocol.map",
          listener.name);
    } else if (!isListed && named && *named != listener.protocol) {
      review_.notices.push_back(fmt::format(
          "listener {} is PLAINTEXT despite its name, because no security setting is given", listener.name));
    }
    const std::string why = fmt::format("listener {} uses {}", listener.name, nameOf(listener.protocol));
    const std::string prefix = fmt::format("{}{}.", kListenerPrefix, lowerCase(listener.name));
    if (listener.usesTls()) checkTls(why, prefix, listener.tls);
    if (listener.usesSasl()) checkSasl(why, listener.sasl);
    if (listener.usesTls() && listener.tls.clientAuth == ClientAuth::none &&
        security_.tls.clientAuth != ClientAuth::none && !security_.prefixed.contains(prefix + "ssl.client.auth")) {
      review_.notices.push_back(
          fmt::format("{}, so ssl.client.auth does not apply to it; set {}ssl.client.auth to check certificates there",
                      why, prefix));
    }
  }

  void checkTls(std::string_view why, std::string_view prefix, const TlsSettings& tls) {
    const bool hasKey = !tls.keystoreKey.text.empty(), hasChain = !tls.keystoreChain.text.empty();
    if (!tls.keystoreLocation.empty() && (hasKey || hasChain)) {
      refuse("{}, but has both ssl.keystore.location and an inline key or chain; remove one of them", why);
    } else if (hasKey != hasChain) {
      refuse("{}, but has only one of ssl.keystore.key and ssl.keystore.certificate.chain; set both", why);
    } else if (hasKey && !tls.keyLocation.empty()) {
      refuse("{}, but has both ssl.keystore.key and ssl.key.location; remove one of them", why);
    } else if (!tls.hasKeystore()) {
      refuse("{}, but has no certificate; set ssl.keystore.location or {}ssl.keystore.location", why, prefix);
    }
    if (!tls.truststoreLocation.empty() && !tls.truststoreCertificates.text.empty()) {
      refuse("{}, but has both ssl.truststore.location and ssl.truststore.certificates; remove one of them", why);
    } else if (tls.clientAuth != ClientAuth::none && !tls.hasTruststore()) {
      refuse("{} and checks certificates, but trusts no CA; set {}ssl.truststore.location", why, prefix);
    }
    if (tls.versions.empty()) refuse("{}, but ssl.enabled.protocols is empty", why);
  }

  void checkSasl(std::string_view why, const SaslSettings& sasl) {
    if (sasl.mechanisms.empty()) refuse("{}, but sasl.enabled.mechanisms is empty", why);
    if (!sasl.takes(SaslCredential::token) || (sasl.jwksUrl.empty() && !sasl.plugin.empty())) return;
    for (auto [isMissing, name] :
         {std::pair{sasl.jwksUrl.empty(), "jwks.endpoint.url"},
          {sasl.checksIssuer() && sasl.expectedIssuer.empty(), "expected.issuer"},
          {sasl.checksAudience() && sasl.expectedAudience.items.empty(),
           "expected.audience, or sasl.oauthbearer.allow.unverified.audience=true for tokens without one"}}) {
      if (isMissing) refuse("{} with OAUTHBEARER, but cannot verify tokens; set sasl.oauthbearer.{}", why, name);
    }
    auto hasScheme = [&](const char* scheme) { return sasl.jwksUrl.starts_with(scheme); };
    if (!sasl.jwksUrl.empty() && !hasScheme("https://") && !hasScheme("http://") && !hasScheme("file:"))
      refuse("sasl.oauthbearer.jwks.endpoint.url must begin with https://, http:// or file:");
  }

  void checkPeers() {
    if (security_.peerTls != PeerTls::off) {
      checkTls(fmt::format("peer.tls is {}", nameOf(security_.peerTls)), kPeerPrefix, security_.peer());
    } else if (hasPeerPort() && (hasSecureListener() || hasPrefix(kPeerPrefix))) {
      const bool isAlone = settings_.controllers.size() == 1 && settings_.roles.controller && settings_.roles.broker;
      refuse(
          "security is configured, but peer.tls is off, so anyone who reaches peer.listen could read and change "
          "all data; {}{}. A running cluster begins with peer.tls=accept",
          isAlone ? "remove the setting controllers if this node stays alone, or " : "", kPeerTlsAdvice);
    }
  }

  void checkHttpApi() {
    if (settings_.httpListen.empty()) {
      review_.notices.emplace_back("http.api.enable is true, but http.listen is empty, so the API is off");
      return;
    }
    auto refuseApi = [&](std::string_view why) {
      review_.problems.push_back(fmt::format("http.api.enable is true, but {}. See: mq help api", why));
    };
    const Address& address = settings_.httpListen.front().address;
    const bool isExposed = !isLoopback(address.host) && !security_.httpApi.allowsInsecure;
    const ApiLogins logins = apiLoginsOf(settings_);
    const bool lacksLogin = logins.isRequired() && !logins.passwords && !logins.tokens && !logins.acceptsCertificates;
    const auto withCertificates = std::ranges::find_if(listeners_, [](const ListenerSecurity& listener) {
      return listener.requiresCertificate() && (!listener.usesSasl() || listener.sasl.takes(SaslCredential::password) ||
                                                listener.sasl.takes(SaslCredential::token));
    });
    if (lacksLogin && withCertificates == listeners_.end()) {
      refuseApi(
          "the API and the console take no Kerberos login; add SCRAM-SHA-512 to sasl.enabled.mechanisms, or set "
          "http.api.enable=false");
    } else if (lacksLogin) {
      refuseApi(
          fmt::format("listener {} needs a client certificate, and http.listen asks for none; set http.tls=true and "
                      "http.ssl.client.auth=required",
                      withCertificates->name));
    } else if (isExposed && !logins.isRequired() &&
               !(security_.httpTls && security_.http().clientAuth == ClientAuth::required)) {
      refuseApi(
          fmt::format("no listener needs a login, so anyone who reaches {} could read and change all data; listen on "
                      "127.0.0.1, set up logins, or set http.api.allow.insecure=true",
                      address.toString()));
    } else if (isExposed && !security_.httpTls) {
      refuseApi(
          fmt::format("passwords and tokens would reach {} unencrypted; listen on 127.0.0.1, set http.tls=true, or set "
                      "http.api.allow.insecure=true",
                      address.toString()));
    }
    for (const std::string& host : security_.httpApi.hosts.items) {
      if (host.find_first_of(":/*") != std::string::npos)
        refuseApi(
            fmt::format("{} in http.api.allowed.hosts is no host name; write it as mq.example.org", quoteShort(host)));
    }
    for (const std::string& origin : security_.httpApi.origins.items) {
      if ((!origin.starts_with("http://") && !origin.starts_with("https://")) || std::ranges::count(origin, '/') > 2) {
        refuseApi(fmt::format("{} in http.api.allowed.origins is no origin; write it as https://mq.example.org",
                              quoteShort(origin)));
      }
    }
  }

  void checkMetricsLogin() {
    const ApiLogins logins = apiLoginsOf(settings_);
    const Address& address = settings_.httpListen.front().address;
    const bool asksForCertificates = security_.httpTls && security_.http().clientAuth != ClientAuth::none;
    const bool hasLogin = logins.passwords || logins.tokens || logins.acceptsCertificates;
    if (settings_.roles.broker ? !hasLogin : !asksForCertificates) {
      refuse(
          "http.metrics.login.required is true, but http.listen has no way to log in; {}set http.tls=true and "
          "http.ssl.client.auth=requested",
          settings_.roles.broker ? "add a SASL listener with passwords or tokens, or " : "");
    } else if (!security_.httpTls && !isLoopback(address.host) && !security_.httpApi.allowsInsecure) {
      refuse(
          "http.metrics.login.required is true, but passwords and tokens would reach {} unencrypted; set "
          "http.tls=true or http.api.allow.insecure=true",
          address.toString());
    }
  }

  void checkAuthorizer() {
    const std::string& name = security_.authorizer;
    if (!name.empty() && !isBuiltInAuthorizer(name))
      refuse("authorizer.class.name: mq does not have {}; use StandardAuthorizer", quoted(name));
  }

  bool hasPrefix(std::string_view prefix) const {
    return std::ranges::any_of(security_.prefixed, [&](const auto& entry) { return entry.first.starts_with(prefix); });
  }

  // A setting that protects nothing is an error if every listener is open, and a notice otherwise. Encryption alone
  // leaves a listener open.
  void reportUnused(std::string text) {
    (hasSecureListener() && restrictsClients() ? review_.notices : review_.problems).push_back(std::move(text));
  }

  void checkUnused() {
    const bool usesTls = anyListener(&ListenerSecurity::usesTls), usesSasl = anyListener(&ListenerSecurity::usesSasl);
    const bool isOtherPortTls =
        (security_.httpTls && !settings_.httpListen.empty()) || (security_.peerTls != PeerTls::off && hasPeerPort());
    const BrokerSettings defaults;
    auto reportGiven = [&](std::span<const Setting> rows, std::string_view protocols) {
      for (const Setting& row : rows) {
        // A size, a time, a format or a waiver alone asks for no protection.
        const bool isNumber = row.field->type == Type::int32 || row.field->type == Type::int64;
        if (!isNumber && !isKerberosSetting(row) && !row.name.ends_with(".type") && !row.name.contains(".allow.") &&
            row.field->print(&settings_) != row.field->print(&defaults))
          reportUnused(
              fmt::format("{} is set, but no listener uses {}; remove it, or secure a listener in "
                          "listener.security.protocol.map",
                          row.name, protocols));
      }
    };
    if (!usesTls && !isOtherPortTls) reportGiven(tlsRows(), "SSL or SASL_SSL");
    if (!usesSasl) reportGiven(saslRows(), "SASL_SSL or SASL_PLAINTEXT");
    if (!usesTls && isOtherPortTls && security_.tls.clientAuth != ClientAuth::none)
      reportUnused("ssl.client.auth is set, but no listener uses SSL or SASL_SSL");
    if (!usesSasl && !security_.bootstrapAdminFile.empty())
      reportUnused("bootstrap.admin.file is set, but no listener uses SASL_SSL or SASL_PLAINTEXT");
    if (!security_.hasAuthorizer() && !security_.superUsers.items.empty())
      reportUnused("super.users is set, but ACLs are off; set authorizer.class.name=StandardAuthorizer");
    if (!security_.httpTls && hasPrefix(kHttpPrefix) && !settings_.httpListen.empty())
      refuse("http.ssl settings are given, but http.tls is false; set http.tls=true");
    for (const auto& [name, protocol] : security_.protocols) {
      if (!hasSecureListener() && securesAnotherName(name, nameOf(protocol)))
        review_.notices.push_back(
            fmt::format("listener.security.protocol.map secures {}, but no listener has that name", name));
    }
    for (const auto& [name, value] : security_.prefixed) {
      const PrefixedName split = *splitPrefix(name);
      if (split.listener.empty() || isKerberosSetting(*split.row) || value == split.row->field->print(&defaults))
        continue;
      auto listener = std::ranges::find_if(listeners_, [&](const ListenerSecurity& each) {
        return isSameListener(each.name, split.listener) || split.mechanismOn(each.name);
      });
      if (listener == listeners_.end()) {
        refuse("{} is set, but there is no listener with the name {}; correct or remove it", quoted(name),
               quoted(split.listener));
      } else if (split.row->name.starts_with("ssl.") ? !listener->usesTls() : !listener->usesSasl()) {
        refuse("{} is set, but listener {} uses {}; remove it, or change listener.security.protocol.map", quoted(name),
               listener->name, nameOf(listener->protocol));
      }
    }
  }

  const BrokerSettings& settings_;
  const SecuritySettings& security_;
  std::vector<ListenerSecurity> listeners_;
  SecurityReview review_;
};

}  // namespace

SecurityReview reviewSecurity(const BrokerSettings& settings) { return SecurityChecks(settings).run(); }

}  // namespace mq::config
