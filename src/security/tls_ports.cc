#include "security/tls_ports.h"

#include <algorithm>

#include "base/escape.h"
#include "runtime/certificates.h"
#include "runtime/key_store.h"
#include "runtime/tasks.h"
#include "runtime/tls_stream.h"
#include "security/login/principal_rules.h"
#include "security/tls_trial.h"

namespace mq::security {
namespace {

constexpr size_t kKeyStoreBytesMax = 4 << 20;

struct PortSettings {
  std::string name;
  config::TlsSettings tls;
  std::string host;
  std::vector<std::string> rules;  // lists of mapping rules, one of which must accept a certificate; none: no check
  bool needsUser = false;          // a certificate is the login
  bool followsListeners = false;   // the HTTP port without a truststore of its own
  bool isOpen = true;              // false: a listener in the settings of a node that is no broker

  bool isPeer() const { return name == kPeerPort; }
  bool isListener() const { return name != kPeerPort && name != kHttpPort; }
  bool checksCertificates() const { return tls.clientAuth != config::ClientAuth::none; }
};

PortSettings httpPortOf(const config::BrokerSettings& settings, const std::vector<PortSettings>& listeners) {
  auto hasOwn = [&](const char* name) { return settings.security.prefixed.contains(fmt::format("http.ssl.{}", name)); };
  PortSettings port{std::string(kHttpPort), settings.security.http(), settings.httpListen.front().address.host};
  port.rules = {port.tls.principalMappingRules};
  for (const PortSettings& listener : listeners) {
    if (listener.isOpen && listener.checksCertificates() && !hasOwn("principal.mapping.rules"))
      port.rules.push_back(listener.tls.principalMappingRules);
  }
  port.followsListeners = settings.roles.broker && port.checksCertificates() && !hasOwn("truststore.location") &&
                          !hasOwn("truststore.certificates");
  return port;
}

std::vector<PortSettings> tlsPortsOf(const config::BrokerSettings& settings) {
  const config::SecuritySettings& security = settings.security;
  std::vector<PortSettings> ports;
  for (const config::Endpoint& endpoint : settings.listeners) {
    const config::ListenerSecurity listener = security.listener(endpoint.listenerName());
    if (!listener.usesTls()) continue;
    const auto advertised = std::ranges::find(settings.advertised, listener.name, &config::Endpoint::listenerName);
    ports.push_back({.name = listener.name,
                     .tls = listener.tls,
                     .host = (advertised == settings.advertised.end() ? endpoint : *advertised).address.host,
                     .rules = {listener.tls.principalMappingRules},
                     .needsUser = !listener.usesSasl(),
                     .isOpen = settings.roles.broker});
  }
  if (!settings.httpListen.empty() && security.httpTls) ports.push_back(httpPortOf(settings, ports));
  if (!settings.controllers.empty() && security.peerTls != config::PeerTls::off) {
    ports.push_back({std::string(kPeerPort), security.peer()});
    if (!settings.peerListen.empty()) ports.back().host = settings.peerAddress().host;
  }
  return ports;
}

// Both throw if a file cannot be read.
void readKeystore(const config::TlsSettings& tls, FileSystem& files, TlsPorts::Files& into) {
  auto read = [&](const std::string& path) {
    return KeyStore{files.readFile(path, kKeyStoreBytesMax), path, tls.keystorePassword.text};
  };
  if (tls.keystoreLocation.empty()) {
    into.chain = {rewrappedPem(tls.keystoreChain.text), "ssl.keystore.certificate.chain"};
    into.key = {rewrappedPem(tls.keystoreKey.text), "ssl.keystore.key"};
  } else {
    into.chain = read(tls.keystoreLocation);
    into.key = tls.keyLocation.empty() ? into.chain : read(tls.keyLocation);
  }
}

KeyStore readTruststore(const config::TlsSettings& tls, FileSystem& files) {
  const std::string& path = tls.truststoreLocation;
  if (path.empty()) return {rewrappedPem(tls.truststoreCertificates.text), "ssl.truststore.certificates"};
  return {files.readFile(path, kKeyStoreBytesMax), path, tls.truststorePassword.text};
}

Result<std::shared_ptr<TlsContext>> makeTlsContext(const PortSettings& port, const TlsPorts::Files& stores) {
  const config::TlsSettings& tls = port.tls;
  auto allows = [&](config::TlsVersion version) { return std::ranges::count(tls.versions, version) > 0; };
  TlsOptions options{.key = stores.key,
                     .chain = stores.chain,
                     .keyPassword = tls.keyPassword.text,
                     .verify = tls.clientAuth == config::ClientAuth::none        ? TlsOptions::Verify::never
                               : tls.clientAuth == config::ClientAuth::requested ? TlsOptions::Verify::ifPresented
                                                                                 : TlsOptions::Verify::always,
                     .allowsTls12 = allows(config::TlsVersion::tls12),
                     .allowsTls13 = allows(config::TlsVersion::tls13),
                     .cipherSuites = tls.cipherSuites.items};
  (port.isPeer() ? options.excluded : options.authorities) = stores.ofClients;
  if (!stores.authorities.origin.empty()) options.authorities.push_back(stores.authorities);

  std::vector<PrincipalRules> lists;
  for (const std::string& text : port.rules) {
    Result<PrincipalRules> rules = PrincipalRules::parse(text);
    if (!rules) return rules.failure();
    lists.push_back(std::move(*rules));
  }
  if (!lists.empty()) {
    options.userOf = [lists, needsUser = port.needsUser](const TlsName& subject) -> std::optional<TlsName> {
      for (const PrincipalRules& rules : lists) {
        if (std::optional<TlsName> user = rules.namesOf(subject)) return user;
        if (!needsUser && subject.name.empty() && rules.hasDefault()) return subject;
      }
      return std::nullopt;
    };
  }
  return TlsContext::make(std::move(options));
}

// Which of a port's stores are read. The others stay as they are in use.
struct Reread {
  bool keystore = true, truststore = true;
};

struct Reloaded {
  TlsPorts::Files stores;
  std::shared_ptr<TlsContext> context;  // null: the files are unchanged
};

// Builds and checks the next context of one port. It blocks, and has copies of all that it needs, for a pool.
struct PortLoader {
  PortSettings port;
  std::vector<PortSettings> all;
  std::vector<TlsPorts::Entry> entries;
  FileSystem* files;
  TlsPorts::Stage stage;
  WallMs now{0};

  const TlsPorts::Entry* entryOf(const std::string& name) const {
    const auto found = std::ranges::find(entries, name, &TlsPorts::Entry::name);
    return found == entries.end() ? nullptr : &*found;
  }

  // No origin: the port checks no certificates, or this node does not have its truststore.
  KeyStore truststoreOf(const PortSettings& other) const {
    if (const TlsPorts::Entry* entry = entryOf(other.name)) return entry->inUse.authorities;
    KeyStore store;
    if (other.isOpen || !other.checksCertificates()) return store;
    (void)kj::runCatchingExceptions([&] { store = readTruststore(other.tls, *files); });
    return readAuthorities(store) ? store : KeyStore();
  }

  std::vector<KeyStore> storesOfClients(const KeyStore& own) const {
    std::vector<KeyStore> stores;
    if (!port.isPeer() && (!port.followsListeners || stage == TlsPorts::Stage::starting)) return stores;
    for (const PortSettings& other : all) {
      if (other.name == port.name) break;
      KeyStore store = truststoreOf(other);
      if (!store.origin.empty() && store != own) stores.push_back(std::move(store));
    }
    return stores;
  }

  // Whoever has a certificate that the peer port accepts is a node, and no ACL applies to a node.
  Result<void> keepsPeersApart(const TlsContext& context) const {
    for (const PortSettings& other : all) {
      if (port.isPeer() == other.isPeer()) continue;
      std::shared_ptr<const TlsContext> others;
      if (const TlsPorts::Entry* entry = entryOf(other.name)) {
        others = entry->port->context();
      } else if (const KeyStore store = truststoreOf(other); !store.origin.empty()) {
        others = TlsContext::make({.authorities = {store}}).value_or(nullptr);
      }
      if (others == nullptr) continue;
      const std::string shared = port.isPeer() ? sharedAuthority(context, *others) : sharedAuthority(*others, context);
      if (shared.empty()) continue;
      return failure(Error::invalidConfig,
                     "{} accepts client certificates of the CA {}, and peer.listen would accept them too; give "
                     "the peers a CA of their own in peer.ssl.truststore.location",
                     portTitle(port.isPeer() ? other.name : port.name), quoteShort(shared));
    }
    return {};
  }

  Result<Reloaded> load(Reread reread) const {
    const TlsPorts::Entry* entry = entryOf(port.name);
    // Such a listener has served nobody yet, and what it has in use may be older than the stored settings.
    const bool isOpening = port.isListener() && stage == TlsPorts::Stage::opening;
    TlsPorts::Files stores = entry != nullptr ? entry->inUse : TlsPorts::Files();
    if (isOpening && stores.authorities.origin != port.tls.truststoreLocation) stores.authorities = {};
    try {
      if (reread.keystore) readKeystore(port.tls, *files, stores);
      if (reread.truststore && port.checksCertificates()) stores.authorities = readTruststore(port.tls, *files);
    } catch (...) {
      return Failure(Error::invalidConfig, describe(caughtException()));
    }
    stores.ofClients = storesOfClients(stores.authorities);
    if (entry != nullptr && stores == entry->inUse) return Reloaded();

    Result<std::shared_ptr<TlsContext>> context = makeTlsContext(port, stores);
    if (!context) return context.failure();
    if (Result<void> apart = keepsPeersApart(**context); !apart) return apart.failure();
    if (entry != nullptr && !isOpening) {
      std::string why = whyLockedOut({entry->port->context(), *context, port.host, port.isPeer(), now});
      if (!why.empty()) return Failure(Error::invalidConfig, std::move(why));
    }
    return Reloaded{std::move(stores), std::move(*context)};
  }
};

void logRemovedAuthorities(Logger& log, const TlsPorts::Entry& entry, const TlsContext& next) {
  const std::shared_ptr<const TlsContext> present = entry.port->context();
  for (const Certificate& authority : present->certificates().authorities) {
    auto isSame = [&](const Certificate& each) { return haveSameKey(*each, *authority); };
    if (std::ranges::any_of(next.certificates().authorities, isSame)) continue;
    log.warning("tls-authority-removed", "{} no longer trusts the CA {}", portTitle(entry.name),
                quoteShort(titleOf(*authority)));
  }
}

// Only the other nodes know how far they are in the replacement of an authority.
Co<Result<Reloaded>> loadAndAskPeers(Shard& shard, PortLoader loader, Reread reread, std::vector<Address> peers) {
  auto job = [loader, reread] { return loader.load(reread); };
  Result<Reloaded> loaded = co_await shard.run(Pool::read, std::move(job));
  if (!loaded || loaded->context == nullptr || !loader.port.isPeer()) co_return std::move(loaded);
  const std::shared_ptr<const TlsContext> present = loader.entryOf(loader.port.name)->port->context();
  if (present->authorities().size() == 1) co_return std::move(loaded);
  for (const Address& peer : peers) {
    const std::string why = co_await whyHandshakeFails(shard, loaded->context, peer);
    if (why.empty()) continue;
    const std::string whyAlready = co_await whyHandshakeFails(shard, present, peer);
    if (whyAlready.empty())
      co_return failure(Error::invalidConfig, "a trial handshake with the node at {} failed: {}", peer.toString(), why);
  }
  co_return std::move(loaded);
}

}  // namespace

std::string portTitle(const std::string& name) {
  return name == kPeerPort || name == kHttpPort ? name : "listener " + name;
}

bool hasTlsPort(const config::BrokerSettings& settings) {
  return std::ranges::any_of(tlsPortsOf(settings), &PortSettings::isOpen);
}

std::shared_ptr<const TlsContext> TlsPorts::contextOf(std::string_view name) const {
  const auto found = std::ranges::find(entries_, name, &Entry::name);
  return found == entries_.end() ? nullptr : found->port->context();
}

Result<TlsPorts> TlsPorts::load(const config::BrokerSettings& settings, FileSystem& files) {
  TlsPorts ports;
  const std::vector<PortSettings> all = tlsPortsOf(settings);
  for (const PortSettings& port : all) {
    if (!port.isOpen) continue;
    Result<Reloaded> loaded = PortLoader{port, all, ports.entries_, &files, Stage::starting}.load({});
    if (!loaded)
      return failure(Error::invalidConfig, "cannot set up TLS for {}: {}", portTitle(port.name),
                     loaded.failure().message);
    ports.entries_.push_back(
        {port.name, std::make_shared<TlsPort>(std::move(loaded->context)), std::move(loaded->stores)});
  }
  return ports;
}

Co<void> TlsPorts::reload(Shard& shard, config::BrokerSettings settings, Stage stage, std::vector<Address> peers) {
  // An unusable keystore must not keep a removed authority trusted, so each store is also tried alone.
  static constexpr Reread kAttempts[] = {{true, true}, {false, true}, {true, false}, {false, false}};
  const std::vector<PortSettings> all = tlsPortsOf(settings);
  for (const PortSettings& port : all) {
    const auto entry = std::ranges::find(entries_, port.name, &Entry::name);
    if (entry == entries_.end()) continue;
    const PortLoader loader{port, all, entries_, &shard.files(), stage, shard.wallNow()};
    std::string problem;
    for (const Reread reread : kAttempts) {
      Result<Reloaded> loaded = co_await loadAndAskPeers(shard, loader, reread, peers);
      if (!loaded && problem.empty()) problem = loaded.failure().message;
      if (problem.empty() && loaded->context == nullptr) break;
      if (!loaded || loaded->context == nullptr) continue;
      const TlsContext::CertificateFacts& own = loaded->context->chain().front();
      shard.log().info("tls-reloaded", "{} uses the certificate {}, valid until {}, for new connections",
                       portTitle(port.name), quoteShort(own.subject), certificateTime(own.validUntil));
      if (stage == Stage::serving) logRemovedAuthorities(shard.log(), *entry, *loaded->context);
      entry->port->replace(std::move(loaded->context));
      entry->inUse = std::move(loaded->stores);
      break;
    }
    if (port.checksCertificates() && entry->inUse.authorities.origin.empty())
      problem += "; every client certificate is refused until the truststore can be used";
    if (!problem.empty() && problem != entry->reloadFailure)
      shard.log().error("tls-reload-failed", "{} does not use a new file: {}", portTitle(port.name), problem);
    entry->reloadFailure = problem;
  }
}

Co<Result<void>> TlsPorts::tryChange(Shard& shard, config::BrokerSettings present, config::BrokerSettings next) const {
  const std::vector<PortSettings> all = tlsPortsOf(next);
  for (const PortSettings& port : all) {
    if (!port.isListener() || contextOf(port.name) == nullptr) continue;
    const config::TlsSettings before = present.security.listener(port.name).tls;
    const Reread reread{
        .keystore = before.keystoreLocation != port.tls.keystoreLocation || before.keyLocation != port.tls.keyLocation,
        .truststore = before.truststoreLocation != port.tls.truststoreLocation};
    const PortLoader loader{port, all, entries_, &shard.files(), Stage::serving, shard.wallNow()};
    const Result<Reloaded> loaded = co_await loadAndAskPeers(shard, loader, reread, {});
    if (!loaded) {
      co_return failure(Error::invalidConfig, "Broker {} cannot use the new files for {}: {}", next.nodeId,
                        portTitle(port.name), loaded.failure().message);
    }
  }
  co_return {};
}

}  // namespace mq::security
