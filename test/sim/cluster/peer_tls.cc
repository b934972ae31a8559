#include "peer_tls.h"

#include <algorithm>

namespace mq::sim {
namespace {

constexpr int kLastPeerTlsStep = static_cast<int>(config::PeerTls::require);

security::KeyPair simulatedCertificate(security::CertificateRequest request, const security::KeyPair* authority) {
  constexpr int64_t kYear2200Ms = 7'258'118'400'000;
  request.validity = {WallMs(0), WallMs(kYear2200Ms)};
  request.keyType = security::CertificateRequest::KeyType::ed25519;
  return security::issueCertificate(request, authority).value();
}

}  // namespace

PeerTlsSteps::PeerTlsSteps(Prng random, Fleet& fleet)
    : random_(random),
      fleet_(fleet),
      authority_(simulatedCertificate({"peers", security::CertificateRequest::Purpose::authority}, nullptr)),
      steps_(fleet.brokers.size(), static_cast<int>(random_.between(0, kLastPeerTlsStep))) {
  fleet.configure = [this, earlier = fleet.configure](const Broker& broker, config::StartInput& input) {
    if (earlier) earlier(broker, input);
    configure(broker, input);
  };
}

config::PeerTls PeerTlsSteps::takeStep(size_t node) {
  const int wanted = std::clamp(steps_[node] + (random_.chance(3, 4) ? 1 : -1), 0, kLastPeerTlsStep);
  if (std::ranges::all_of(steps_, [&](int other) { return std::abs(other - wanted) <= 1; })) steps_[node] = wanted;
  const auto [lowest, highest] = std::ranges::minmax(steps_);
  fleet_.marks["peer-tls-steps-differ"] += lowest != highest ? 1 : 0;
  fleet_.marks["peer-tls-required"] += lowest == kLastPeerTlsStep ? 1 : 0;
  return static_cast<config::PeerTls>(steps_[node]);
}

void PeerTlsSteps::configure(const Broker& broker, config::StartInput& input) {
  const config::PeerTls step = takeStep(broker.node.id() - 1);
  fleet_.world.tell("node {} setting peer.tls={}", broker.node.id(), nameOf(step));
  if (step == config::PeerTls::off) return;
  const std::string host = broker.node.host();
  const security::KeyPair own =
      simulatedCertificate({host, security::CertificateRequest::Purpose::peer, {host}}, &authority_);
  input.flags.push_back({"peer.tls", std::string(nameOf(step)), "sim"});
  input.flags.push_back({"peer.ssl.keystore.key", pemOf(*own.key), "sim"});
  input.flags.push_back({"peer.ssl.keystore.certificate.chain", pemOf(*own.certificate), "sim"});
  input.flags.push_back({"peer.ssl.truststore.certificates", pemOf(*authority_.certificate), "sim"});
}

}  // namespace mq::sim
