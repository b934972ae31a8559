#include "security/tls_trial.h"

#include <openssl/x509v3.h>

#include <algorithm>

#include "base/escape.h"
#include "runtime/certificates.h"
#include "runtime/tls_session.h"

namespace mq::security {
namespace {

using ContextRef = std::shared_ptr<const TlsContext>;

X509& leafOf(const ContextRef& context) { return *context->certificates().chain.front(); }
std::string leafTitle(const ContextRef& context) { return quoteShort(context->chain().front().subject); }

// Gives `to` what `from` has to send.
Result<void> passHandshake(TlsSession& from, TlsSession& to) {
  const IoBuffer output = from.takeOutput();
  Bytes left = output.bytes();
  for (Result<bool> done = to.handshake();; done = to.handshake()) {
    if (!done) return done.failure();
    if (*done || left.empty()) return {};
    const MutableBytes space = to.inputSpace(left.size());
    const size_t count = std::min(space.size(), left.size());
    std::ranges::copy(left.first(count), space.begin());
    to.received(space.first(count));
    left = left.subspan(count);
  }
}

std::string failedHandshake(const ContextRef& calling, const ContextRef& called, WallMs now, bool checksCertificate) {
  constexpr int kRoundTrips = 3;
  TlsSession client(calling, {.role = TlsSession::Role::client,
                              .host = "trial",
                              .checksHost = false,
                              .checksCertificate = checksCertificate,
                              .now = now});
  TlsSession server(called, {.checksCertificate = checksCertificate, .now = now});
  for (int i = 0; i < kRoundTrips; ++i) {
    Result<void> passed = passHandshake(server, client);
    if (passed) passed = passHandshake(client, server);
    if (!passed) return passed.failure().message;
  }
  return "";
}

std::string outOfDate(const TlsTrial& trial, std::span<const TlsContext::CertificateFacts> certificates) {
  for (const auto& [subject, from, until] : certificates) {
    if (trial.now >= from && trial.now <= until) continue;
    return fmt::format("the certificate {} {} {}", quoteShort(subject),
                       trial.now < from ? "is not valid before" : "expired at",
                       certificateTime(trial.now < from ? from : until));
  }
  return "";
}

std::string datesFlaw(const TlsTrial& trial, const ContextRef& context) {
  return outOfDate(trial, std::span(context->chain()).first(1));
}

std::string issuerDatesFlaw(const TlsTrial& trial, const ContextRef& context) {
  return outOfDate(trial, std::span(context->chain()).subspan(1));
}

std::string authoritiesFlaw(const TlsTrial& trial, const ContextRef& context) {
  const bool hasValid = std::ranges::any_of(context->authorities(), [&](const TlsContext::CertificateFacts& facts) {
    return trial.now >= facts.validFrom && trial.now <= facts.validUntil;
  });
  return hasValid ? "" : "every CA of the truststore has expired or is not valid yet";
}

std::string usageFlaw(const TlsTrial& trial, const ContextRef& context) {
  auto lacks = [&](int purpose) { return X509_check_purpose(&leafOf(context), purpose, 0) != 1; };
  if (lacks(X509_PURPOSE_SSL_SERVER))
    return fmt::format("the certificate {} lacks the usage serverAuth", leafTitle(context));
  if (trial.isPeerPort && lacks(X509_PURPOSE_SSL_CLIENT))
    return fmt::format("the certificate {} lacks the usage clientAuth, which a peer needs", leafTitle(context));
  return "";
}

std::string hostFlaw(const TlsTrial& trial, const ContextRef& context) {
  auto covers = [](const ContextRef& of, const std::string& host) { return isForHost(leafOf(of), host); };
  if (covers(context, trial.host)) return "";
  // A port on a wildcard address does not know which of its names the clients use.
  const auto hosts = covers(trial.present, trial.host) ? std::vector{trial.host} : hostsOf(leafOf(trial.present));
  if (hosts.empty() || std::ranges::any_of(hosts, [&](const std::string& host) { return covers(context, host); }))
    return "";
  return fmt::format("the certificate {} is not for the host {}", leafTitle(context), escapeText(hosts.front()));
}

std::string chainFlaw(const TlsTrial& trial, const ContextRef& context) {
  if (trial.isPeerPort) return "";  // peersFlaw() knows which authorities the other side has
  const std::vector<Certificate>& chain = context->certificates().chain;
  for (const Certificate& known : trial.present->certificates().chain) {
    auto isKnown = [&](const Certificate& each) { return haveSameKey(*each, *known); };
    auto needsKnown = [&](const Certificate& each) { return hasIssued(*known, *each); };
    if (hasIssued(*known, *known) || std::ranges::any_of(chain, isKnown) || std::ranges::none_of(chain, needsKnown))
      continue;
    return fmt::format("the chain of the certificate {} lacks the intermediate CA {}", leafTitle(context),
                       quoteShort(titleOf(*known)));
  }
  return "";
}

// A truststore that has the authority of the port's own certificate stands for those of the clients.
std::string issuerFlaw(const TlsTrial& trial, const ContextRef& context) {
  if (trial.isPeerPort) return "";
  for (const ContextRef& trusting : {trial.present, context}) {
    for (const Certificate& authority : trusting->certificates().authorities) {
      auto isIssued = [&](const Certificate& each) { return hasIssued(*authority, *each); };
      if (std::ranges::any_of(context->certificates().chain, isIssued)) return "";
    }
  }
  return fmt::format(
      "the certificate {} is from a new CA; once the clients trust that CA, restart the node with "
      "this certificate",
      leafTitle(context));
}

std::string suitesFlaw(const TlsTrial& trial, const ContextRef& context) { return whyKeyIsUnusable(context); }

// The context in use stands for the nodes whose files have not changed yet.
std::string peersFlaw(const TlsTrial& trial, const ContextRef& context) {
  if (!trial.isPeerPort) return "";
  for (const auto& [calling, called] :
       {std::pair{context, context}, {context, trial.present}, {trial.present, context}}) {
    const std::string why = failedHandshake(calling, called, trial.now, /*checksCertificate=*/true);
    if (why.empty()) continue;
    return fmt::format(
        "a trial handshake between two nodes failed: {}; while a CA is replaced, every truststore needs both "
        "the old and the new one",
        why);
  }
  return "";
}

}  // namespace

std::string whyKeyIsUnusable(const ContextRef& context) {
  const std::string why =
      failedHandshake(context, context, context->chain().front().validFrom, /*checksCertificate=*/false);
  if (why.empty()) return "";
  const char* type = EVP_PKEY_get0_type_name(X509_get0_pubkey(&leafOf(context)));
  return fmt::format("the {} key of the certificate {} does not work with ssl.cipher.suites ({})",
                     type != nullptr ? type : "private", leafTitle(context), why);
}

std::string whyLockedOut(const TlsTrial& trial) {
  for (const auto flawOf : {datesFlaw, issuerDatesFlaw, authoritiesFlaw, usageFlaw, hostFlaw, chainFlaw, issuerFlaw,
                            suitesFlaw, peersFlaw}) {
    std::string flaw = flawOf(trial, trial.next);
    if (!flaw.empty() && flawOf(trial, trial.present).empty()) return flaw;
  }
  return "";
}

std::string sharedAuthority(const TlsContext& peers, const TlsContext& clients) {
  const TlsCertificates &ours = peers.certificates(), &theirs = clients.certificates();
  std::vector<X509*> accepted, left;
  accepted.reserve(ours.authorities.size());
  for (const Certificate& each : ours.authorities) accepted.push_back(each.get());
  for (const auto* list : {&ours.chain, &theirs.chain, &theirs.authorities})
    for (const Certificate& each : *list) left.push_back(each.get());
  while (!accepted.empty()) {
    X509& issuer = *accepted.back();
    accepted.pop_back();
    for (const Certificate& authority : theirs.authorities)
      if (haveSameKey(issuer, *authority)) return titleOf(*authority);
    const auto issued = std::ranges::partition(left, [&](X509* each) { return !hasIssued(issuer, *each); });
    accepted.insert(accepted.end(), issued.begin(), issued.end());
    left.erase(issued.begin(), issued.end());
  }
  return "";
}

}  // namespace mq::security
