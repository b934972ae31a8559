// The security part of BrokerSettings, and the values that apply to one port.
//
// A TLS or SASL setting applies to every port unless it has a prefix: listener.name.NAME. for one client listener,
// peer. for peer.listen and http. for http.listen. The last two take TLS settings only.
#pragma once
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/sasl_mechanisms.h"
#include "config/setting.h"

namespace mq::config {

enum class SecurityProtocol : uint8_t { plaintext, ssl, saslPlaintext, saslSsl };
enum class ClientAuth : uint8_t { none, requested, required };
enum class StoreType : uint8_t { pem, pkcs12, jks };
enum class TlsVersion : uint8_t { tls12, tls13 };
// The steps from a plaintext peer port to mutual TLS. Nodes on neighbouring steps can talk to each other.
enum class PeerTls : uint8_t {
  off,
  accept,   // connects in plaintext, accepts both
  call,     // connects with TLS, accepts both
  require,  // TLS only
};
std::string_view nameOf(SecurityProtocol protocol);  // "SASL_SSL"
std::string_view nameOf(PeerTls step);
// For messages, as "A, B or C": a column of all mechanisms, or of those that take the credential.
std::string listMechanisms(std::optional<SaslCredential> credential = {},
                           std::string_view MechanismRow::* column = &MechanismRow::name);

// Whether authorizer.class.name names one of Kafka's own authorizers, which all have the same rules.
bool isBuiltInAuthorizer(std::string_view name);

// A password or PEM text. It may span lines.
struct Secret {
  std::string text;
  friend bool operator==(const Secret&, const Secret&) = default;
};

// A comma-separated list of any words.
struct Words {
  std::vector<std::string> items;
  friend bool operator==(const Words&, const Words&) = default;
};

// A semicolon-separated list of TYPE:NAME. A name may contain commas and spaces, as a certificate's subject does.
struct Principals {
  std::vector<std::string> items;
  friend bool operator==(const Principals&, const Principals&) = default;
};

using ProtocolMap = std::map<std::string, SecurityProtocol, std::less<>>;  // by listener name in upper case

struct TlsSettings {
  StoreType keystoreType = StoreType::pem;
  std::string keystoreLocation;  // the certificate chain, and the private key unless keyLocation has it
  Secret keystorePassword;
  std::string keyLocation;
  Secret keystoreKey;
  Secret keystoreChain;
  Secret keyPassword;
  StoreType truststoreType = StoreType::pem;
  std::string truststoreLocation;
  Secret truststorePassword;
  Secret truststoreCertificates;
  std::vector<TlsVersion> versions = {TlsVersion::tls12, TlsVersion::tls13};
  Words cipherSuites;  // IANA names; none: AEAD suites with forward secrecy
  ClientAuth clientAuth = ClientAuth::none;
  std::string principalMappingRules = "DEFAULT";

  bool hasKeystore() const { return !keystoreLocation.empty() || !keystoreKey.text.empty(); }
  bool hasTruststore() const { return !truststoreLocation.empty() || !truststoreCertificates.text.empty(); }
  friend bool operator==(const TlsSettings&, const TlsSettings&) = default;
};

struct SaslSettings {
  std::vector<SaslMechanism> mechanisms = {SaslMechanism::scramSha256, SaslMechanism::scramSha512};
  int32_t receiveBytesMax = 65536;                       // of one request before the login
  int64_t reauthMaxMs = 0;                               // 0: a login lasts as long as its connection
  std::map<SaslMechanism, int64_t> reauthMsByMechanism;  // overrides reauthMaxMs
  std::string plugin;  // checks PLAIN passwords and OAUTHBEARER tokens; empty: mq checks them
  std::string jwksUrl;
  std::string jwksCaLocation;  // empty: the system's authorities
  int64_t jwksRefreshMs = 3600000;
  std::string expectedIssuer;
  Words expectedAudience;
  bool allowsAnyIssuer = false;
  bool allowsAnyAudience = false;
  std::string subjectClaim = "sub";
  int32_t clockSkewSeconds = 30;
  std::string kerberosKeytab;
  std::string kerberosPrincipal;  // empty: any principal of the service in the keytab
  std::string kerberosService;    // empty: kafka
  Words kerberosRules = {{"DEFAULT"}};

  bool enables(SaslMechanism mechanism) const;
  bool takes(SaslCredential credential) const;
  bool receives(SaslCredential credential) const;  // by a mechanism that sends the credential itself
  int64_t reauthMsOf(SaslMechanism mechanism) const;
  bool checksIssuer() const { return !expectedIssuer.empty() || !allowsAnyIssuer; }
  bool checksAudience() const { return !expectedAudience.items.empty() || !allowsAnyAudience; }
  friend bool operator==(const SaslSettings&, const SaslSettings&) = default;
};

// Everything that applies to one client listener.
struct ListenerSecurity {
  std::string name;  // Endpoint::listenerName()
  SecurityProtocol protocol = SecurityProtocol::plaintext;
  TlsSettings tls;
  SaslSettings sasl;

  bool usesTls() const { return protocol == SecurityProtocol::ssl || protocol == SecurityProtocol::saslSsl; }
  bool requiresCertificate() const { return usesTls() && tls.clientAuth == ClientAuth::required; }
  bool usesSasl() const { return protocol == SecurityProtocol::saslPlaintext || protocol == SecurityProtocol::saslSsl; }
};

struct HttpApiSettings {
  bool isEnabled = false;
  bool allowsInsecure = false;
  bool metricsNeedLogin = false;
  Words hosts;
  Words origins;
  int32_t requestBytesMax = 8388608;
  int32_t requestTimeoutMs = 10000;
  friend bool operator==(const HttpApiSettings&, const HttpApiSettings&) = default;
};

struct SecuritySettings {
  ProtocolMap protocols;
  TlsSettings tls;     // as given without a prefix; read it through listener(), peer() or http()
  SaslSettings sasl;   // likewise
  Overrides prefixed;  // the settings with a prefix, by their whole name in lower case
  PeerTls peerTls = PeerTls::off;
  bool httpTls = false;
  HttpApiSettings httpApi;
  int32_t tlsReloadMs = 2000;

  // Logins.
  int32_t loginTimeoutMs = 10000;  // for the TLS handshake and the SASL login together
  int32_t failedLoginDelayMs = 100;
  std::string bootstrapAdminFile;

  // Authorization.
  std::string authorizer;
  Principals superUsers;
  bool allowEveryoneIfNoAcl = false;

  // Quotas.
  int32_t quotaWindows = 11;
  int32_t quotaWindowSeconds = 1;
  int32_t controllerQuotaWindows = 11;
  int32_t controllerQuotaWindowSeconds = 1;
  int32_t connectionRateMax = std::numeric_limits<int32_t>::max();  // per second, of the whole broker

  bool hasAuthorizer() const { return !authorizer.empty(); }
  // These resolve the prefixes on each call, so callers keep the result.
  ListenerSecurity listener(std::string_view name) const;
  TlsSettings peer() const;
  TlsSettings http() const;
  friend bool operator==(const SecuritySettings&, const SecuritySettings&) = default;
};

}  // namespace mq::config
