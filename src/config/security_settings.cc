// The rows of the security settings, their value types, and the resolution of prefixes.
#include "config/security_settings.h"

#include <algorithm>

#include "base/escape.h"
#include "base/text_file.h"
#include "config/names.h"
#include "config/security_names.h"

namespace mq::config {

template <>
struct Names<SecurityProtocol> {
  static constexpr std::array<std::string_view, 4> names = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
};
template <>
struct Names<ClientAuth> {
  static constexpr std::array<std::string_view, 3> names = {"none", "requested", "required"};
};
template <>
struct Names<StoreType> {
  static constexpr std::array<std::string_view, 3> names = {"PEM", "PKCS12", "JKS"};
};
template <>
struct Names<TlsVersion> {
  static constexpr std::array<std::string_view, 2> names = {"TLSv1.2", "TLSv1.3"};
};
template <>
struct Names<SaslMechanism> {
  static constexpr auto names = [] {
    std::array<std::string_view, std::size(kSaslMechanisms)> all;
    std::ranges::transform(kSaslMechanisms, all.begin(), &MechanismRow::name);
    return all;
  }();
  static_assert(std::ranges::all_of(kSaslMechanisms,
                                    [](const MechanismRow& row) { return &mechanismRow(row.id) == &row; }));
};
template <>
struct Names<PeerTls> {
  static constexpr std::array<std::string_view, 4> names = {"off", "accept", "call", "require"};
};

namespace {

// Kafka reads the words of its security settings in any case.
template <class E>
Complaint parseInAnyCase(std::string_view text, E& into) {
  const auto& names = Names<E>::names;
  auto found = std::ranges::find(names, lowerCase(text), lowerCase);
  size_t index = 0;
  if (found == names.end()) return parseName(text, names, index);
  into = static_cast<E>(found - names.begin());
  return {};
}

template <class E>
struct WordCodec {
  static constexpr Type type = Type::string;
  static Complaint parse(const Setting&, std::string_view text, E& into) { return parseInAnyCase(text, into); }
  static std::string print(E value) { return std::string(Names<E>::names[static_cast<size_t>(value)]); }
  static std::string allowed(const Setting&) { return oneOf(Names<E>::names); }
};

template <class E>
struct WordListCodec {
  static constexpr Type type = Type::list;
  static Complaint parse(const Setting&, std::string_view text, std::vector<E>& into) {
    std::vector<E> values;
    for (const std::string& item : listItems(text)) {
      E value{};
      if (parseInAnyCase(item, value)) return fmt::format("has an item {} that mq does not support", quoteShort(item));
      if (std::ranges::find(values, value) == values.end()) values.push_back(value);
    }
    into = std::move(values);
    return {};
  }
  static std::string print(const std::vector<E>& values) {
    std::vector<std::string> words(values.size());
    std::ranges::transform(values, words.begin(), WordCodec<E>::print);
    return joinList(words);
  }
  static std::string allowed(const Setting&) { return fmt::format("a list of {}", fmt::join(Names<E>::names, ", ")); }
};

std::string upperCaseName(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return upper;
}

// As a part of an environment variable's name.
std::string variableSpelling(std::string_view name) {
  std::string upper = upperCaseName(name);
  std::ranges::replace_if(upper, [](char c) { return c == '.' || c == '-'; }, '_');
  return upper;
}

}  // namespace

template <>
struct Codec<ClientAuth> : WordCodec<ClientAuth> {};
template <>
struct Codec<PeerTls> : WordCodec<PeerTls> {};
template <>
struct Codec<StoreType> : WordCodec<StoreType> {};
template <>
struct Codec<std::vector<TlsVersion>> : WordListCodec<TlsVersion> {};
template <>
struct Codec<std::vector<SaslMechanism>> : WordListCodec<SaslMechanism> {};

template <>
struct Codec<Secret> {
  static constexpr Type type = Type::password;
  static Complaint parse(const Setting&, std::string_view text, Secret& into) {
    into.text = text;
    return {};
  }
  static std::string print(const Secret& value) { return value.text; }
  static std::string allowed(const Setting&) { return "text, which is never shown"; }
};

template <>
struct Codec<Principals> {
  static constexpr Type type = Type::string;
  static Complaint parse(const Setting&, std::string_view text, Principals& into) {
    std::vector<std::string> items;
    while (!text.empty()) {
      const size_t end = std::min(text.find(';'), text.size());
      const std::string_view item = trimBlanks(text.substr(0, end));
      text.remove_prefix(std::min(end + 1, text.size()));
      if (item.empty()) continue;
      const size_t colon = item.find(':');
      if (colon == 0 || colon == std::string_view::npos || colon + 1 == item.size())
        return fmt::format("has an item {} that is not TYPE:NAME", quoteShort(item));
      if (item.contains(",User:") || item.contains(", User:")) return "separates its items with a comma";
      items.emplace_back(item);
    }
    into.items = std::move(items);
    return {};
  }
  static std::string print(const Principals& value) { return fmt::format("{}", fmt::join(value.items, ";")); }
  static std::string allowed(const Setting&) { return "principals separated by semicolons, as in User:ann;User:bob"; }
};

template <>
struct Codec<ProtocolMap> {
  static constexpr Type type = Type::list;
  static Complaint parse(const Setting&, std::string_view text, ProtocolMap& into) {
    ProtocolMap protocols;
    for (std::string_view item : listItems(text)) {
      const size_t colon = item.rfind(':');
      SecurityProtocol protocol{};
      if (colon == 0 || colon == std::string_view::npos || parseInAnyCase(trimBlanks(item.substr(colon + 1)), protocol))
        return fmt::format("has an item {} that is not NAME:PROTOCOL", quoteShort(item));
      auto [entry, isNew] = protocols.emplace(upperCaseName(trimBlanks(item.substr(0, colon))), protocol);
      if (entry->second != protocol) return fmt::format("gives {} two protocols", quoteShort(entry->first));
    }
    into = std::move(protocols);
    return {};
  }
  static std::string print(const ProtocolMap& protocols) {
    std::vector<std::string> items;
    for (const auto& [name, protocol] : protocols) items.push_back(fmt::format("{}:{}", name, nameOf(protocol)));
    return joinList(items);
  }
  static std::string allowed(const Setting&) {
    return "a list of NAME:PROTOCOL, where PROTOCOL is " + oneOf(Names<SecurityProtocol>::names);
  }
};

namespace {

// As kField, for the member that `Path` leads to from BrokerSettings::security.
template <auto... Path>
struct SecurityField {
  template <class Settings>
  static auto& in(Settings& settings) {
    return (settings.security.*....*Path);
  }
  using Value = std::remove_cvref_t<decltype(in(std::declval<BrokerSettings&>()))>;
  static constexpr Field field = {
      Codec<Value>::type,
      [](const Setting& row, std::string_view text, void* object) {
        return Codec<Value>::parse(row, text, in(*static_cast<BrokerSettings*>(object)));
      },
      [](const void* object) { return Codec<Value>::print(in(*static_cast<const BrokerSettings*>(object))); },
      [](const Setting& row) { return Codec<Value>::allowed(row); },
      [](const Setting& row, std::string_view text) -> std::optional<std::string> {
        Value value{};
        if (Codec<Value>::parse(row, text, value)) return std::nullopt;
        return Codec<Value>::print(value);
      },
  };
};
template <auto Member>
constexpr const Field* kSecurityField = &SecurityField<Member>::field;
template <auto Member>
constexpr const Field* kTlsField = &SecurityField<&SecuritySettings::tls, Member>::field;
template <auto Member>
constexpr const Field* kSaslField = &SecurityField<&SecuritySettings::sasl, Member>::field;
template <auto Member>
constexpr const Field* kHttpApiField = &SecurityField<&SecuritySettings::httpApi, Member>::field;

constexpr Setting kHttpApiRows[] = {
    {.name = "http.api.enable",
     .field = kHttpApiField<&HttpApiSettings::isEnabled>,
     .doc = "Whether http.listen also serves the JSON API and the console. If any listener needs a login, so does the "
            "API."},
    {.name = "http.api.allow.insecure",
     .field = kHttpApiField<&HttpApiSettings::allowsInsecure>,
     .doc = "Whether the API may listen beyond loopback although it needs no login, or although http.tls is false. Set "
            "it only if a proxy or the network protects the port."},
    {.name = "http.metrics.login.required",
     .field = kHttpApiField<&HttpApiSettings::metricsNeedLogin>,
     .doc = "Whether /metrics and /readyz?verbose need a login as the API does, and Describe on the cluster. On a node "
            "that is only a controller, they need a client certificate. /livez and /readyz stay open."},
    {.name = "http.api.allowed.hosts",
     .field = kHttpApiField<&HttpApiSettings::hosts>,
     .doc = "Host names under which clients may reach the API, without ports. IP addresses, localhost and the hosts of "
            "http.listen, listeners and advertised.listeners are always allowed. Any other Host header gets 403."},
    {.name = "http.api.allowed.origins",
     .field = kHttpApiField<&HttpApiSettings::origins>,
     .doc = "Origins under which a proxy serves the console, as in https://mq.example.org. It is needed only if the "
            "proxy changes the Host header. Any other foreign Origin header gets 403."},
    {.name = "http.api.request.max.bytes",
     .field = kHttpApiField<&HttpApiSettings::requestBytesMax>,
     .min = 1024,
     .max = 134217728,
     .doc = "Maximum size of the body of an API request. All bodies together may take four times this size."},
    {.name = "http.api.request.read.timeout.ms",
     .field = kHttpApiField<&HttpApiSettings::requestTimeoutMs>,
     .min = 100,
     .doc = "Time in which the body of an API request must arrive completely. After it the client gets 408."},
};

constexpr Setting kPortRows[] = {
    {.name = "listener.security.protocol.map",
     .field = kSecurityField<&SecuritySettings::protocols>,
     .doc = "Security protocol of each client listener. Once any security setting is given, a listener that is named "
            "after a protocol uses that protocol unless it is listed here. To give a TLS or SASL setting for one "
            "listener, put listener.name.NAME. before it."},
    {.name = "peer.tls",
     .field = kSecurityField<&SecuritySettings::peerTls>,
     .doc = "Mutual TLS between nodes. require: TLS only. accept and call are the steps of a rolling migration: both "
            "accept plaintext and TLS, accept connects in plaintext, and call connects with TLS. To give a TLS setting "
            "for this port, put peer. before it, as in peer.ssl.truststore.location. Peers need a CA that "
            "issues no client certificates."},
    {.name = "http.tls",
     .field = kSecurityField<&SecuritySettings::httpTls>,
     .doc = "Whether http.listen serves HTTPS. To give a TLS setting for this port, put http. before it, as in "
            "http.ssl.keystore.location."},
    {.name = "ssl.reload.interval.ms",
     .field = kSecurityField<&SecuritySettings::tlsReloadMs>,
     .min = 100,
     .doc = "Interval at which key and certificate files are checked for changes. New connections use the new files."},
    {.name = "connection.authentication.timeout.ms",
     .field = kSecurityField<&SecuritySettings::loginTimeoutMs>,
     .min = 100,
     .doc = "Time in which a new connection must complete its TLS handshake and its SASL login."},
    {.name = "connection.failed.authentication.delay.ms",
     .field = kSecurityField<&SecuritySettings::failedLoginDelayMs>,
     .min = 0,
     .doc = "Time by which the response to a failed login is delayed."},
};

constexpr Setting kTlsRows[] = {
    {.name = "ssl.keystore.type",
     .field = kTlsField<&TlsSettings::keystoreType>,
     .doc = "The content of the keystore tells its format."},
    {.name = "ssl.keystore.location",
     .field = kTlsField<&TlsSettings::keystoreLocation>,
     .doc =
         "PEM, PKCS12 or JKS file with the private key and the certificate chain of this node. It is reloaded when it "
         "changes."},
    {.name = "ssl.keystore.password",
     .field = kTlsField<&TlsSettings::keystorePassword>,
     .secret = true,
     .doc = "Password of a PKCS12 or JKS keystore."},
    {.name = "ssl.key.location",
     .field = kTlsField<&TlsSettings::keyLocation>,
     .doc = "File with the private key, if ssl.keystore.location has only the certificates. It is reloaded when it "
            "changes."},
    {.name = "ssl.keystore.key",
     .field = kTlsField<&TlsSettings::keystoreKey>,
     .secret = true,
     .doc = "Private key as PEM text, instead of ssl.keystore.location."},
    {.name = "ssl.keystore.certificate.chain",
     .field = kTlsField<&TlsSettings::keystoreChain>,
     .secret = true,
     .doc = "Certificate chain for ssl.keystore.key as PEM text, with this node's certificate first."},
    {.name = "ssl.key.password",
     .field = kTlsField<&TlsSettings::keyPassword>,
     .secret = true,
     .doc = "Password of the private key, if it is encrypted."},
    {.name = "ssl.truststore.type",
     .field = kTlsField<&TlsSettings::truststoreType>,
     .doc = "The content of the truststore tells its format."},
    {.name = "ssl.truststore.location",
     .field = kTlsField<&TlsSettings::truststoreLocation>,
     .doc = "PEM, PKCS12 or JKS file with the CAs whose client certificates are accepted. It is reloaded when it "
            "changes."},
    {.name = "ssl.truststore.password",
     .field = kTlsField<&TlsSettings::truststorePassword>,
     .secret = true,
     .doc = "Password of a PKCS12 or JKS truststore."},
    {.name = "ssl.truststore.certificates",
     .field = kTlsField<&TlsSettings::truststoreCertificates>,
     .secret = true,
     .doc = "The CAs as PEM text, instead of ssl.truststore.location."},
    {.name = "ssl.enabled.protocols", .field = kTlsField<&TlsSettings::versions>, .doc = "Accepted versions of TLS."},
    {.name = "ssl.cipher.suites",
     .field = kTlsField<&TlsSettings::cipherSuites>,
     .doc = "Accepted cipher suites by their IANA names, the preferred one first. Empty: AES-GCM and ChaCha20-Poly1305 "
            "with forward secrecy."},
    {.name = "ssl.client.auth",
     .field = kTlsField<&TlsSettings::clientAuth>,
     .doc = "Whether clients must present a certificate. On a SASL_SSL listener and on http.listen, it applies only "
            "with that port's prefix."},
    {.name = "ssl.principal.mapping.rules",
     .field = kTlsField<&TlsSettings::principalMappingRules>,
     .doc =
         "Rules that turn the subject of a client certificate into a user name, as RULE:PATTERN/REPLACEMENT/[L|U] or "
         "DEFAULT (the whole subject), separated by commas. The first rule whose pattern matches the whole subject "
         "applies. If none matches, the client is refused."},
};

constexpr Setting kSaslRows[] = {
    {.name = "sasl.enabled.mechanisms",
     .field = kSaslField<&SaslSettings::mechanisms>,
     .doc =
         "Mechanisms with which clients can log in. PLAIN checks the password against the user's SCRAM credentials."},
    {.name = "sasl.server.max.receive.size",
     .field = kSaslField<&SaslSettings::receiveBytesMax>,
     .min = 1024,
     .doc = "Maximum size in bytes of a request before the login."},
    {.name = "connections.max.reauth.ms",
     .field = kSaslField<&SaslSettings::reauthMaxMs>,
     .min = 0,
     .doc = "Time after which a client must log in again on the same connection. 0: a login with a password does not "
            "expire. With the prefix listener.name.NAME.MECHANISM., it applies to one mechanism."},
    {.name = "sasl.authenticator.plugin",
     .field = kSaslField<&SaslSettings::plugin>,
     .doc = "Name of the plugin that checks PLAIN passwords and OAUTHBEARER tokens. Empty: the node checks them."},
    {.name = "sasl.oauthbearer.jwks.endpoint.url",
     .field = kSaslField<&SaslSettings::jwksUrl>,
     .doc = "URL (https, http or file) of the key set that verifies OAUTHBEARER tokens."},
    {.name = "sasl.oauthbearer.jwks.endpoint.ca.location",
     .field = kSaslField<&SaslSettings::jwksCaLocation>,
     .doc = "PEM file with the CAs that verify the host of the key set. Empty: the system's CAs."},
    {.name = "sasl.oauthbearer.jwks.endpoint.refresh.ms",
     .field = kSaslField<&SaslSettings::jwksRefreshMs>,
     .min = 100,
     .doc = "Interval at which the key set is fetched again."},
    {.name = "sasl.oauthbearer.expected.issuer",
     .field = kSaslField<&SaslSettings::expectedIssuer>,
     .doc = "Value that the iss claim of a token must have. Required for OAUTHBEARER."},
    {.name = "sasl.oauthbearer.expected.audience",
     .field = kSaslField<&SaslSettings::expectedAudience>,
     .doc = "The aud claim of a token must contain one of these values. Required for OAUTHBEARER."},
    {.name = "sasl.oauthbearer.allow.unverified.issuer",
     .field = kSaslField<&SaslSettings::allowsAnyIssuer>,
     .doc = "Whether sasl.oauthbearer.expected.issuer may be empty, so that the iss claim is not checked."},
    {.name = "sasl.oauthbearer.allow.unverified.audience",
     .field = kSaslField<&SaslSettings::allowsAnyAudience>,
     .doc = "Whether sasl.oauthbearer.expected.audience may be empty, so that the aud claim is not checked. Tokens "
            "that the provider issues for other services can then log in too."},
    {.name = "sasl.oauthbearer.sub.claim.name",
     .field = kSaslField<&SaslSettings::subjectClaim>,
     .min = 1,
     .doc = "Claim of a token that contains the user name."},
    {.name = "sasl.oauthbearer.clock.skew.seconds",
     .field = kSaslField<&SaslSettings::clockSkewSeconds>,
     .min = 0,
     .doc = "Allowed difference between the clocks of the token's issuer and of this node."},
    {.name = "sasl.kerberos.keytab",
     .field = kSaslField<&SaslSettings::kerberosKeytab>,
     .doc = "Keytab file with this broker's keys for GSSAPI. Each login reads it. Empty: keyTab of the listener's JAAS "
            "entry."},
    {.name = "sasl.kerberos.principal",
     .field = kSaslField<&SaslSettings::kerberosPrincipal>,
     .doc = "Principal of this broker, as in kafka/HOST@REALM. Empty: that of the JAAS entry, or else any principal of "
            "the service in the keytab."},
    {.name = "sasl.kerberos.service.name",
     .field = kSaslField<&SaslSettings::kerberosService>,
     .doc = "Service whose tickets are accepted if no principal is given. Empty: kafka."},
    {.name = "sasl.kerberos.principal.to.local.rules",
     .field = kSaslField<&SaslSettings::kerberosRules>,
     .doc = "Rules that turn a Kerberos principal into a user name, as RULE:[N:FORMAT](PATTERN)s/FROM/TO/[g][L|U] or "
            "DEFAULT (the first component, in the default realm only). The first rule that matches applies. If none "
            "matches, the client is refused."},
};

constexpr Setting kAccessRows[] = {
    {.name = "bootstrap.admin.file",
     .field = kSecurityField<&SecuritySettings::bootstrapAdminFile>,
     .doc = "File that contains USER:PASSWORD of the first user, who is created once per cluster. If the file does not "
            "exist, the active controller generates a password and writes the file. List the user in super.users."},
    {.name = "authorizer.class.name",
     .field = kSecurityField<&SecuritySettings::authorizer>,
     .doc = "StandardAuthorizer or AclAuthorizer, with or without its Java package, turns ACLs on. "
            "Empty: every client may do everything."},
    {.name = "super.users",
     .field = kSecurityField<&SecuritySettings::superUsers>,
     .doc = "Principals that may do everything, whatever the ACLs say. Use the same value on every node."},
    {.name = "allow.everyone.if.no.acl.found",
     .field = kSecurityField<&SecuritySettings::allowEveryoneIfNoAcl>,
     .doc = "Whether every client may use a resource that no ACL matches."},
    {.name = "quota.window.num",
     .field = kSecurityField<&SecuritySettings::quotaWindows>,
     .min = 1,
     .ceiling = 3600,
     .doc = "Number of samples over which the rates of client quotas are measured."},
    {.name = "quota.window.size.seconds",
     .field = kSecurityField<&SecuritySettings::quotaWindowSeconds>,
     .min = 1,
     .ceiling = 86400,
     .doc = "Length of one sample of a client quota."},
    {.name = "controller.quota.window.num",
     .field = kSecurityField<&SecuritySettings::controllerQuotaWindows>,
     .min = 1,
     .ceiling = 3600,
     .doc = "Number of samples whose controller_mutation_rate a client may use in one burst."},
    {.name = "controller.quota.window.size.seconds",
     .field = kSecurityField<&SecuritySettings::controllerQuotaWindowSeconds>,
     .min = 1,
     .ceiling = 86400,
     .doc = "Length of one sample of controller_mutation_rate."},
    {.name = "max.connection.creation.rate",
     .field = kSecurityField<&SecuritySettings::connectionRateMax>,
     .min = 0,
     .change = Change::live,
     .doc = "Maximum number of new client connections per second. Above it, the broker accepts them more slowly."},
};

// The settings of one port: those without a prefix, overridden by those whose prefix `isOwn` accepts. A port with a
// keystore or a truststore of its own inherits no part of the general one.
template <class IsOwn>
SecuritySettings withOwnSettings(const SecuritySettings& general, bool inheritsClientAuth, IsOwn isOwn) {
  std::vector<std::pair<const Setting*, std::string_view>> own;
  for (const auto& [name, value] : general.prefixed) {
    if (std::optional<PrefixedName> split = splitPrefix(name); split && isOwn(*split))
      own.emplace_back(split->row, value);
  }
  BrokerSettings settings;
  TlsSettings& tls = settings.security.tls = general.tls;
  settings.security.sasl = general.sasl;
  if (!inheritsClientAuth) tls.clientAuth = ClientAuth::none;
  for (const auto& [row, value] : own) {
    if (row->name == "ssl.keystore.location" || row->name == "ssl.keystore.key") {
      tls.keystoreLocation.clear();
      tls.keyLocation.clear();
      tls.keystoreKey = tls.keystoreChain = {};
    } else if (row->name == "ssl.truststore.location" || row->name == "ssl.truststore.certificates") {
      tls.truststoreLocation.clear();
      tls.truststoreCertificates = {};
    }
  }
  for (const auto& [row, value] : own) (void)assign(*row, value, &settings);  // checked when it was given
  return std::move(settings.security);
}

}  // namespace

std::span<const Setting> httpApiRows() { return kHttpApiRows; }
std::span<const Setting> portRows() { return kPortRows; }
std::span<const Setting> tlsRows() { return kTlsRows; }
std::span<const Setting> saslRows() { return kSaslRows; }
std::span<const Setting> accessRows() { return kAccessRows; }

std::string_view nameOf(SecurityProtocol protocol) {
  return Names<SecurityProtocol>::names[static_cast<size_t>(protocol)];
}
std::string_view nameOf(PeerTls step) { return Names<PeerTls>::names[static_cast<size_t>(step)]; }

std::string listMechanisms(std::optional<SaslCredential> credential, std::string_view MechanismRow::* column) {
  std::vector<std::string_view> words;
  for (const MechanismRow& row : kSaslMechanisms)
    if (credential.value_or(row.credential) == row.credential && std::ranges::count(words, row.*column) == 0)
      words.push_back(row.*column);
  return fmt::format("{}{}{}", fmt::join(words.begin(), words.end() - 1, ", "), words.size() > 1 ? " or " : "",
                     words.back());
}

std::optional<SecurityProtocol> protocolNamed(std::string_view name) {
  SecurityProtocol protocol{};
  return parseInAnyCase(name, protocol) ? std::nullopt : std::optional(protocol);
}

bool isBuiltInAuthorizer(std::string_view name) {
  return name == "StandardAuthorizer" || name == "org.apache.kafka.metadata.authorizer.StandardAuthorizer" ||
         name == "AclAuthorizer" || name == "kafka.security.authorizer.AclAuthorizer" ||
         name == "kafka.security.auth.SimpleAclAuthorizer";
}

bool isSameListener(std::string_view a, std::string_view b) { return variableSpelling(a) == variableSpelling(b); }

bool PrefixedName::isLive() const {
  return !listener.empty() && row->name.starts_with("ssl.") &&
         (row->name.ends_with(".location") || row->name.ends_with(".type"));
}

std::optional<SaslMechanism> PrefixedName::mechanismOn(std::string_view name) const {
  const auto& mechanisms = Names<SaslMechanism>::names;
  for (size_t i = 0; i < mechanisms.size() && row->name == "connections.max.reauth.ms"; ++i) {
    if (isSameListener(listener, fmt::format("{}.{}", name, mechanisms[i]))) return static_cast<SaslMechanism>(i);
  }
  return std::nullopt;
}

std::optional<PrefixedName> splitPrefix(std::string_view name) {
  for (std::span<const Setting> rows : {tlsRows(), saslRows()}) {
    for (const Setting& row : rows) {
      if (!name.ends_with(row.name)) continue;
      std::string prefix = lowerCase(name.substr(0, name.size() - row.name.size()));
      if ((prefix == kPeerPrefix || prefix == kHttpPrefix) && row.name.starts_with("ssl."))
        return PrefixedName{&row, std::move(prefix), ""};
      // Kafka's files name the mechanism too: listener.name.NAME.oauthbearer.sasl.oauthbearer.expected.issuer.
      for (const MechanismRow& mechanism : kSaslMechanisms) {
        const std::string part = fmt::format(".{}.", lowerCase(mechanism.name));
        if (!mechanism.settingsPrefix.empty() && row.name.starts_with(mechanism.settingsPrefix) &&
            prefix.ends_with(part) && prefix.size() > kListenerPrefix.size() + part.size())
          prefix.resize(prefix.size() - part.size() + 1);
      }
      if (prefix.starts_with(kListenerPrefix) && prefix.ends_with('.') && prefix.size() > kListenerPrefix.size() + 1)
        return PrefixedName{&row, prefix,
                            prefix.substr(kListenerPrefix.size(), prefix.size() - kListenerPrefix.size() - 1)};
    }
  }
  return std::nullopt;
}

std::optional<std::string> prefixedNameOfVariable(std::string_view variable) {
  std::string name = lowerCase(variable);
  std::ranges::replace(name, '_', '.');
  std::optional<PrefixedName> split = splitPrefix(name);
  if (!split) return std::nullopt;
  std::ranges::replace(split->listener, '.', '_');
  if (!split->listener.empty()) split->prefix = fmt::format("{}{}.", kListenerPrefix, split->listener);
  return split->whole();
}

bool SaslSettings::enables(SaslMechanism mechanism) const {
  return std::ranges::find(mechanisms, mechanism) != mechanisms.end();
}

bool SaslSettings::takes(SaslCredential credential) const {
  return std::ranges::any_of(mechanisms, [&](SaslMechanism id) { return mechanismRow(id).credential == credential; });
}

bool SaslSettings::receives(SaslCredential credential) const {
  return std::ranges::any_of(mechanisms, [&](SaslMechanism id) {
    return mechanismRow(id).credential == credential && mechanismRow(id).sendsCredential;
  });
}

int64_t SaslSettings::reauthMsOf(SaslMechanism mechanism) const {
  const auto found = reauthMsByMechanism.find(mechanism);
  return found == reauthMsByMechanism.end() ? reauthMaxMs : found->second;
}

ListenerSecurity SecuritySettings::listener(std::string_view name) const {
  ListenerSecurity listener{.name = std::string(name)};
  if (auto listed = protocols.find(upperCaseName(name)); listed != protocols.end()) {
    listener.protocol = listed->second;
  } else {
    // Without any security setting, a listener's name is only a name.
    const bool isSecured = !protocols.empty() || !prefixed.empty() || tls != TlsSettings() || sasl != SaslSettings() ||
                           peerTls != PeerTls::off || hasAuthorizer() || !superUsers.items.empty() ||
                           !bootstrapAdminFile.empty();
    if (isSecured) listener.protocol = protocolNamed(name).value_or(SecurityProtocol::plaintext);
  }
  SecuritySettings own = withOwnSettings(*this, !listener.usesSasl(), [&](const PrefixedName& split) {
    return !split.listener.empty() && isSameListener(split.listener, name);
  });
  listener.tls = std::move(own.tls);
  listener.sasl = std::move(own.sasl);
  for (const auto& [key, value] : prefixed) {
    const std::optional<PrefixedName> split = splitPrefix(key);
    if (const std::optional<SaslMechanism> mechanism = split ? split->mechanismOn(name) : std::nullopt)
      (void)Codec<int64_t>::parse(*split->row, value, listener.sasl.reauthMsByMechanism[*mechanism]);
  }
  return listener;
}

TlsSettings SecuritySettings::peer() const {
  TlsSettings own = withOwnSettings(*this, false, [](const auto& split) { return split.prefix == kPeerPrefix; }).tls;
  own.clientAuth = ClientAuth::required;
  return own;
}

TlsSettings SecuritySettings::http() const {
  return withOwnSettings(*this, false, [](const auto& split) { return split.prefix == kHttpPrefix; }).tls;
}

}  // namespace mq::config
