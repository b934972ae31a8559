#include "security/tls_ports.h"

#include <algorithm>

#include "base/escape.h"
#include "base/text_file.h"
#include "runtime/certificates.h"
#include "runtime/tasks.h"
#include "security/principal_rules.h"

namespace mq::security {
namespace {

constexpr size_t kPemFileBytesMax = 4 << 20;

struct PortSettings {
  std::string name;
  config::TlsSettings tls;
};

std::vector<PortSettings> tlsPortsOf(const config::BrokerSettings& settings) {
  const config::SecuritySettings& security = settings.security;
  std::vector<PortSettings> ports;
  for (const config::Endpoint& endpoint : settings.listeners) {
    config::ListenerSecurity listener = security.listener(endpoint.listenerName());
    if (settings.roles.broker && listener.usesTls()) ports.push_back({listener.name, std::move(listener.tls)});
  }
  if (!settings.httpListen.empty() && security.httpTls) ports.push_back({std::string(kHttpPort), security.http()});
  if (!settings.controllers.empty() && security.peerTls != config::PeerTls::off) {
    ports.push_back({std::string(kPeerPort), security.peer()});
    ports.back().tls.principalMappingRules = "DEFAULT";  // a peer is no user
  }
  return ports;
}

Result<TlsPorts::Files> readTlsFiles(const config::TlsSettings& tls, FileSystem& files) {
  auto read = [&](const std::string& path, const config::Secret& inlineText, const char* inlineName) {
    if (path.empty()) return Pem{rewrappedPem(inlineText.text), inlineName};
    const std::string bytes = files.readFile(path, kPemFileBytesMax);
    // TlsContext says what is wrong with a file that is not text.
    return Pem{decodeTextFile(bytes, InvalidUtf8::keep).value_or(bytes), path};
  };
  try {
    TlsPorts::Files pems{.key = read(tls.keystoreLocation, tls.keystoreKey, "ssl.keystore.key")};
    pems.chain =
        tls.keystoreLocation.empty() ? read("", tls.keystoreChain, "ssl.keystore.certificate.chain") : pems.key;
    if (tls.clientAuth != config::ClientAuth::none)
      pems.authorities = read(tls.truststoreLocation, tls.truststoreCertificates, "ssl.truststore.certificates");
    return pems;
  } catch (...) {
    return Failure(Error::invalidConfig, describe(caughtException()));
  }
}

Result<std::shared_ptr<TlsContext>> makeTlsContext(const config::TlsSettings& tls, const TlsPorts::Files& pems) {
  Result<PrincipalRules> rules = PrincipalRules::parse(tls.principalMappingRules);
  if (!rules) return rules.failure();
  auto allows = [&](config::TlsVersion version) { return std::ranges::count(tls.versions, version) > 0; };
  return TlsContext::make(
      {.key = pems.key,
       .chain = pems.chain,
       .keyPassword = tls.keyPassword.text,
       .authorities = pems.authorities,
       .verify = tls.clientAuth == config::ClientAuth::none        ? TlsOptions::Verify::never
                 : tls.clientAuth == config::ClientAuth::requested ? TlsOptions::Verify::ifPresented
                                                                   : TlsOptions::Verify::always,
       .allowsTls12 = allows(config::TlsVersion::tls12),
       .allowsTls13 = allows(config::TlsVersion::tls13),
       .cipherSuites = tls.cipherSuites.items,
       .nameOf = [rules = std::move(*rules)](const std::string& subject) { return rules.userOf(subject); }});
}

// Why clients would refuse the chain at this time; empty: they would not.
std::string outOfDate(const TlsContext& context, WallMs now) {
  for (const TlsContext::CertificateFacts& certificate : context.chain()) {
    if (now < certificate.validFrom || now > certificate.validUntil) {
      return fmt::format("the certificate {} {} {}", quoteShort(certificate.subject),
                         now < certificate.validFrom ? "is not valid before" : "expired at",
                         certificateTime(now < certificate.validFrom ? certificate.validFrom : certificate.validUntil));
    }
  }
  return "";
}

struct Reloaded {
  TlsPorts::Files pems;
  std::shared_ptr<TlsContext> context;  // null: the files are unchanged
};

Result<Reloaded> loadIfChanged(const config::TlsSettings& tls, const TlsPorts::Files& inUse, FileSystem& files) {
  Result<TlsPorts::Files> pems = readTlsFiles(tls, files);
  if (!pems) return pems.failure();
  if (*pems == inUse) return Reloaded();
  Result<std::shared_ptr<TlsContext>> context = makeTlsContext(tls, *pems);
  if (!context) return context.failure();
  return Reloaded{std::move(*pems), std::move(*context)};
}

}  // namespace

std::string portTitle(const std::string& name) {
  return name == kPeerPort || name == kHttpPort ? name : "listener " + name;
}

bool hasTlsPort(const config::BrokerSettings& settings) { return !tlsPortsOf(settings).empty(); }

Result<TlsPorts> TlsPorts::load(const config::BrokerSettings& settings, FileSystem& files) {
  TlsPorts ports;
  for (const auto& [name, tls] : tlsPortsOf(settings)) {
    Entry entry{.name = name, .checksCertificates = tls.clientAuth != config::ClientAuth::none};
    Result<Reloaded> loaded = loadIfChanged(tls, {}, files);
    const Result<void> usable = loaded ? ports.keepsPeersApart(entry, *loaded->context) : loaded.failure();
    if (!usable)
      return failure(Error::invalidConfig, "cannot set up TLS for {}: {}", portTitle(name), usable.failure().message);
    entry.port = std::make_shared<TlsPort>(std::move(loaded->context));
    entry.inUse = std::move(loaded->pems);
    ports.entries_.push_back(std::move(entry));
  }
  return ports;
}

// Whoever has a certificate that the peer port accepts is a node, and no ACL applies to a node.
Result<void> TlsPorts::keepsPeersApart(const Entry& entry, const TlsContext& context) const {
  const bool isPeer = entry.name == kPeerPort;
  for (const Entry& other : entries_) {
    if (isPeer == (other.name == kPeerPort) || !entry.checksCertificates || !other.checksCertificates) continue;
    const std::shared_ptr<const TlsContext> others = other.port->context();
    if (auto shared = isPeer ? context.sharedAuthority(*others) : others->sharedAuthority(context)) {
      return failure(Error::invalidConfig,
                     "{} accepts client certificates of the authority {}, and peer.listen would accept them too; give "
                     "the peers an authority of their own in peer.ssl.truststore.location",
                     portTitle(isPeer ? other.name : entry.name), quoteShort(*shared));
    }
  }
  return {};
}

Co<void> TlsPorts::reload(Shard& shard, config::BrokerSettings settings) {
  for (PortSettings& wanted : tlsPortsOf(settings)) {
    const auto entry = std::ranges::find(entries_, wanted.name, &Entry::name);
    if (entry == entries_.end()) continue;
    auto job = [tls = std::move(wanted.tls), inUse = entry->inUse, &files = shard.files()] {
      return loadIfChanged(tls, inUse, files);
    };
    Result<Reloaded> loaded = co_await shard.run(Pool::read, std::move(job));
    std::string problem = loaded ? "" : loaded.failure().message;
    if (loaded && loaded->context != nullptr) {
      if (Result<void> apart = keepsPeersApart(*entry, *loaded->context); !apart) {
        problem = apart.failure().message;
      } else if (outOfDate(*entry->port->context(), shard.wallNow()).empty()) {
        problem = outOfDate(*loaded->context, shard.wallNow());
      }
    }
    if (!problem.empty() && problem != entry->reloadFailure) {
      shard.log().error("tls-reload-failed", "{} keeps its previous certificate and authorities: {}",
                        portTitle(entry->name), problem);
    }
    entry->reloadFailure = problem;
    if (!problem.empty() || loaded->context == nullptr) continue;
    const TlsContext::CertificateFacts& own = loaded->context->chain().front();
    shard.log().info("tls-reloaded", "{} uses the certificate {}, valid until {}, for new connections",
                     portTitle(entry->name), quoteShort(own.subject), certificateTime(own.validUntil));
    entry->port->replace(std::move(loaded->context));
    entry->inUse = std::move(loaded->pems);
  }
}

}  // namespace mq::security
