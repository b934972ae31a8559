#include "cli/client/connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/address.h"
#include "cli/client/failover.h"
#include "cli/client/kdc_wait.h"
#include "cli/client/security_errors.h"
#include "cli/client/tls_properties.h"
#include "cli/output.h"
#include "runtime/keepalive.h"
#include "runtime/tls_session.h"
#include "security/client/sasl_client.h"
#include "version.h"
#include "wire/api.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/framing.h"
#include "wire/sasl_authenticate_request.h"
#include "wire/sasl_authenticate_response.h"
#include "wire/sasl_handshake_request.h"
#include "wire/sasl_handshake_response.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;
using Handshake = wire::SaslHandshakeRequest;
constexpr std::string_view kForeign = "the server does not speak Kafka's protocol";
constexpr uint8_t kTlsAlertByte = 0x15;           // Kafka answers plaintext on a TLS listener with an alert
constexpr uint32_t kAnswerBytesMax = 512u << 20;  // of metadata: a broken peer must not make us allocate more

int millisecondsLeft(Clock::time_point deadline) {
  auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Clock::now()).count();
  return left < 0 ? 0 : static_cast<int>(left) + 1;
}

template <class Request>
Buffer bodyOf(const Request& request, int16_t version) {
  Buffer body;
  if (auto encoded = wire::encode(request, version, body); !encoded) fail(exitFailed, "{}", encoded.failure().message);
  return body;
}
// A broker has refused a token that was kept. A new one may be signed with a newer key.
struct StaleToken : BrokenConnection {};

}  // namespace

Connection::Connection(std::string address, const ClientOptions& options)
    : address_(std::move(address)), options_(options) {
  if (const std::string why = options.security.whyNoLogin(); !why.empty())
    failSecurity(exitUsage, "{}; nothing was sent", why);
  open();
  try {
    if (options.security.logsIn()) logIn();
  } catch (const StaleToken&) {
    open();
    logIn();
  }
}

Connection::~Connection() = default;

void Connection::broken(std::string_view doing, std::string_view reason) const {
  std::string message =
      fmt::format("{}: {} (while {}); is the broker running at this address?", address_, reason, doing);
  throw BrokenConnection{{{exitFailed, std::move(message)}}};
}

void Connection::noteProgress() {
  if (!options_.limitsTransfers) deadline_ = std::max(deadline_, Clock::now() + options_.timeout);
}

void Connection::failIfSilent(std::string_view doing) {
  int unsent = 0;
  ::ioctl(socket_, TIOCOUTQ, &unsent);
  if (std::exchange(unsentBytes_, unsent) > unsent) noteProgress();
  if (Clock::now() >= deadline_) broken(doing, fmt::format("no response within {} ms", options_.timeout.count()));
}

void Connection::wait(short events, std::string_view doing) {
  constexpr int kLookEveryMs = 500;
  for (;; failIfSilent(doing)) {
    pollfd item{socket_, events, 0};
    int ready = ::poll(&item, 1, std::min(millisecondsLeft(deadline_), kLookEveryMs));
    if (ready > 0) return noteProgress();
    if (ready < 0 && errno != EINTR) broken(doing, strerror(errno));
  }
}

// The name look-up does not count against the timeout: the resolver has limits of its own.
void Connection::open() {
  Result<Address> parsed = Address::parse(address_);
  if (!parsed) fail(exitUsage, "--brokers: {}", parsed.failure().message);
  auto newSession = [&] {
    return options_.security.usesTls() ? makeTlsSession(options_.security, parsed->host) : nullptr;
  };
  tls_ = newSession();  // an unusable property is reported even if no broker is reachable
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (int error = getaddrinfo(parsed->host.c_str(), std::to_string(parsed->port).c_str(), &hints, &found))
    fail(exitFailed, "cannot connect to {}: {}", address_, gai_strerror(error));
  KJ_DEFER(freeaddrinfo(found));
  std::vector<const addrinfo*> candidates;
  for (const addrinfo* at = found; at; at = at->ai_next) candidates.push_back(at);

  // An address may accept the connection and then stay silent, as a proxy without a backend does.
  std::exception_ptr firstFailure;
  int error = 0;
  while (!candidates.empty() && (error = connectToAny(candidates)) == 0) {
    try {
      sent_.clear();
      received_ = 0;
      if (firstFailure) tls_ = newSession();
      if (tls_) shakeHands();
      return learnVersions();
    } catch (const CommandError&) {
      if (!firstFailure) firstFailure = std::current_exception();
    }
  }
  if (firstFailure) std::rethrow_exception(firstFailure);
  throw TransientError{{exitFailed, fmt::format("cannot connect to {}: {}", address_, strerror(error))}};
}

// As in RFC 8305: while one attempt is pending, the next starts after a short delay, and the first to connect wins.
int Connection::connectToAny(std::vector<const addrinfo*>& candidates) {
  constexpr std::chrono::milliseconds kAttemptDelay{250};
  std::vector<kj::AutoCloseFd> sockets;  // by candidate
  std::vector<pollfd> attempts;          // by candidate; fd is -1 once it has failed
  size_t pending = 0;
  int error = ETIMEDOUT;
  Clock::time_point started;
  for (;;) {
    const bool hasMore = attempts.size() < candidates.size();
    if (hasMore && (pending == 0 || Clock::now() >= started + kAttemptDelay)) {
      const addrinfo& next = *candidates[attempts.size()];
      const int fd = sockets.emplace_back(::socket(next.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
      const bool isPending = fd >= 0 && (::connect(fd, next.ai_addr, next.ai_addrlen) == 0 || errno == EINPROGRESS);
      if (!isPending) error = errno;
      attempts.push_back({isPending ? fd : -1, POLLOUT, 0});
      pending += isPending;
      started = Clock::now();
      continue;
    }
    if (pending == 0) return error;
    const int ready = ::poll(attempts.data(), attempts.size(),
                             millisecondsLeft(started + (hasMore ? kAttemptDelay : options_.timeout)));
    if (ready < 0 && errno == EINTR) continue;
    if (ready < 0) return errno;
    if (ready == 0 && !hasMore) return ETIMEDOUT;
    for (size_t i = 0; i < attempts.size(); ++i) {
      if (attempts[i].revents == 0) continue;
      socklen_t size = sizeof error;
      getsockopt(attempts[i].fd, SOL_SOCKET, SO_ERROR, &error, &size);
      if (error != 0) {
        attempts[i].fd = -1;
        --pending;
        continue;
      }
      const int on = 1;
      setsockopt(attempts[i].fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
      enableKeepalive(attempts[i].fd);
      socket_ = kj::mv(sockets[i]);
      candidates.erase(candidates.begin() + static_cast<ptrdiff_t>(i));
      return 0;
    }
  }
}

void Connection::sendRaw(Bytes bytes) {
  while (!bytes.empty()) {
    ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent > 0)
      bytes = bytes.subspan(static_cast<size_t>(sent));
    else if (sent < 0 && errno == EAGAIN)
      wait(POLLOUT, "sending a request");
    else if (sent < 0 && tls_ && (errno == EPIPE || errno == ECONNRESET))
      return;  // the next read finds the broker's TLS alert, if it sent one
    else if (sent < 0 && errno != EINTR)
      broken("sending a request", strerror(errno));
  }
}

std::optional<size_t> Connection::receiveRaw(MutableBytes into, bool waits) {
  for (;;) {
    ssize_t got = ::recv(socket_, into.data(), into.size(), 0);
    if (got > 0) noteProgress();
    if (got >= 0) return static_cast<size_t>(got);
    if (errno == ECONNRESET) return 0;
    if (errno == EAGAIN && !waits) {
      failIfSilent("reading");
      return std::nullopt;
    }
    if (errno == EAGAIN)
      wait(POLLIN, "reading");
    else if (errno != EINTR)
      broken("reading", strerror(errno));
  }
}

void Connection::refusedByTls(std::string_view reason) const {
  throw TlsRefusal{securityError(exitDenied, fmt::format("{}: the TLS handshake failed: {}", address_, reason)),
                   tls_->hasSeenCertificate(), tls_->hasSeenCertificate() && tls_->peer() == nullptr};
}

void Connection::shakeHands() {
  deadline_ = Clock::now() + options_.timeout;
  for (;;) {
    const Result<bool> isComplete = tls_->handshake();
    sendRaw(tls_->takeOutput().bytes());
    if (!isComplete) refusedByTls(isComplete.failure().message);
    if (*isComplete) return;
    const MutableBytes space = tls_->inputSpace(0);
    const size_t count = *receiveRaw(space, true);
    if (count == 0) {
      fail(
          exitFailed,
          "{} closed the connection during the TLS handshake; check that this listener uses TLS (security.protocol={})",
          address_, options_.security.protocol);
    }
    tls_->received(space.first(count));
  }
}

void Connection::sendAll(Bytes bytes) {
  if (!tls_) return sendRaw(bytes);
  if (Result<void> written = tls_->write({&bytes, 1}); !written) broken("sending a request", written.failure().message);
  sendRaw(tls_->takeOutput().bytes());
}

std::optional<size_t> Connection::receiveSome(MutableBytes into, bool waits) {
  if (!tls_) return receiveRaw(into, waits);
  for (;;) {
    const Result<size_t> count = tls_->read(into);
    // In TLS 1.3, a client learns from its first read that its certificate was refused.
    if (!count && versions_.empty()) refusedByTls(count.failure().message);
    if (!count) broken("reading", count.failure().message);
    if (*count > 0 || tls_->isClosed()) return *count;
    const MutableBytes space = tls_->inputSpace(into.size());
    const std::optional<size_t> received = receiveRaw(space, waits);
    if (received.value_or(0) == 0) return received;
    tls_->received(space.first(*received));
  }
}

void Connection::throttled(std::chrono::milliseconds time) {
  throttledUntil_ = Clock::now() + time;
  deadline_ += time;
  if (options_.showsRequests) complain(fmt::format("{}: throttled by a quota for {} ms", address_, time.count()));
}

Bytes Connection::exchange(int16_t key, int16_t version, Bytes body) {
  send(key, version, body);
  return *receive(true);
}

// A broker that cannot send its responses stops reading.
bool Connection::maySend() const {
  constexpr size_t kUnansweredBytesMax = 64 << 10;
  size_t bytes = 0;
  for (const Sent& request : sent_) bytes += request.bytes;
  return sent_.empty() || (bytes < kUnansweredBytesMax && Clock::now() < logInAgainAt_);
}

void Connection::send(int16_t key, int16_t version, Bytes body, int32_t waitMs) {
  if (sent_.empty()) {
    if (std::max(Clock::now(), throttledUntil_) >= logInAgainAt_) logIn();
    deadline_ = std::max(Clock::now(), throttledUntil_) + options_.timeout + std::chrono::milliseconds(waitMs);
    mayLackLogin_ = key != wire::kApiVersionsKey && !std::exchange(hasAsked_, true) && key != Handshake::kApiKey;
  }
  wire::RequestHeader header;
  header.requestApiKey = key;
  header.requestApiVersion = version;
  correlation_ = correlation_ % INT32_MAX + 1;
  header.correlationId = correlation_;
  header.clientId = options_.clientId;
  if (options_.showsRequests)
    complain(fmt::format("{}: {} v{}, {}", address_, wire::findApi(key)->name, version, counted(body.size(), "byte")));
  Buffer frame(4);
  auto encoded = wire::encodeRequestHeader(header, frame);
  if (!encoded) fail(exitFailed, "{}", encoded.failure().message);
  ByteWriter(frame).bytes(body);
  ByteWriter(frame).patchInt32(0, static_cast<int32_t>(frame.size() - 4));
  sendAll(frame);
  sent_.push_back({key, version, correlation_, frame.size()});
}

std::optional<Bytes> Connection::receive(bool waits) {
  for (;;) {
    MutableBytes into = MutableBytes(length_).subspan(std::min(received_, sizeof length_));
    if (into.empty()) {
      const size_t size = loadBigEndian<uint32_t>(length_), done = received_ - sizeof length_;
      if (done == 0 && length_[0] == kTlsAlertByte) failIfTlsIsWanted();
      if (size < 4 || size > kAnswerBytesMax) broken("reading the response", kForeign);
      if (done == size) break;
      if (done == 0 && size > (1 << 20) && size > answer_.capacity()) {  // untouched pages cost nothing
        answer_ = Buffer();
        answer_.reserve(9 << 20);
      }
      // Grown as bytes arrive: the length alone is only a claim.
      if (done == 0 || done == answer_.size()) answer_.resize(std::min<size_t>(size, done + (1 << 20)));
      into = MutableBytes(answer_).subspan(done);
    }
    const std::optional<size_t> count = receiveSome(into, waits);
    if (!count) return std::nullopt;
    if (*count == 0) {
      failIfTlsIsWanted();
      failIfLoginIsWanted();
      broken("reading", "the connection was closed by the broker");
    }
    received_ += *count;
  }
  received_ = 0;
  const Sent request = sent_.front();
  sent_.pop_front();
  ByteReader reader(answer_);
  Result<int32_t> id = wire::decodeResponseHeader(request.key, request.version, reader);
  if (!id || *id != request.correlation) broken("reading the response", kForeign);
  answeredAt_ = Clock::now();
  deadline_ = answeredAt_ + options_.timeout;
  return reader.rest();
}

void Connection::learnVersions() {
  wire::ApiVersionsRequest request;
  request.clientSoftwareName = "mq";
  request.clientSoftwareVersion = MQ_VERSION;
  for (int16_t version = 3;;) {
    Bytes raw = exchange(wire::kApiVersionsKey, version, bodyOf(request, version));
    // A broker that does not know our version says so in the shape of version 0.
    bool refused =
        raw.size() >= 2 && loadBigEndian<int16_t>(raw.data()) == static_cast<int16_t>(Error::unsupportedVersion);
    if (refused && version > 0) {
      version = 0;
      continue;
    }
    ByteReader answerReader(raw);
    auto response = wire::decode<wire::ApiVersionsResponse>(answerReader, version);
    if (!response) broken("requesting API versions", kForeign);
    for (const auto& api : response->apiKeys) versions_[api.apiKey] = {api.minVersion, api.maxVersion};
    return;
  }
}

template <class Request>
typename Request::Response Connection::call(const Request& request, int16_t version) {
  ByteReader reader(exchange(Request::kApiKey, version, bodyOf(request, version)));
  auto response = wire::decode<typename Request::Response>(reader, version);
  if (!response) broken("logging in", kForeign);
  return std::move(*response);
}

void Connection::logIn() {
  const Security& security = options_.security;
  logInAgainAt_ = Clock::time_point::max();
  TokenSource::Token token;
  auto refuse = [&](Error error, const std::optional<std::string>& why) {
    if (token.wasKept) {
      security.token.forgetToken();
      throw StaleToken{{{{exitFailed, fmt::format("{} refused the token: {}", address_, describeError(error, why))}}}};
    }
    warnOfInvisibleEdge("the user name", security.user);
    warnOfInvisibleEdge("the password", security.password.value_or(""));
    failSecurity(exitDenied, "{} refused the login{}: {}", address_,
                 security.user.empty() ? "" : fmt::format(" of '{}'", security.user), describeError(error, why));
  };
  security::ClientCredentials credentials{.user = security.user,
                                          .password = security.password.value_or(""),
                                          .kerberos = security.kerberos,
                                          .brokerHost = Address::parse(address_)->host};
  if (security.takes(config::SaslCredential::token)) {
    token = security.token.token();
    credentials.token = token.text;
    credentials.extensions = security.token.extensions();
  }
  wire::SaslHandshakeResponse offer{.errorCode = Error::illegalSaslState};
  if (versions_.contains(Handshake::kApiKey)) offer = call(Handshake{.mechanism = security.mechanism}, 1);
  if (offer.errorCode != Error::none)
    refuse(offer.errorCode, offer.mechanisms.empty()
                                ? "this listener does not support SASL"
                                : fmt::format("it supports only {}", fmt::join(offer.mechanisms, ", ")));

  const auto begin = [mechanism = config::findMechanism(security.mechanism)->id, credentials] {
    return security::SaslClient::begin(mechanism, credentials);
  };
  const auto client =
      security.takes(config::SaslCredential::kerberosTicket) ? waitForKdc(options_.timeout, begin) : begin();
  if (!client)
    failWithoutCredentials(
        client.errorCode(),
        securityError(exitDenied, fmt::format("{}: the login failed: {}", address_, client.failure().message)));
  hasHadCredentials = true;
  using Authenticate = wire::SaslAuthenticateRequest;
  const auto served = versions_.find(Authenticate::kApiKey);
  const int16_t version = served != versions_.end() && served->second.contains(1) ? 1 : 0;
  for (std::optional<std::string> message = client->first; message;) {
    const auto reply = call(Authenticate{.authBytes = asBytes(*message)}, version);
    if (reply.errorCode != Error::none) refuse(reply.errorCode, reply.errorMessage);
    auto next = client->next(asText(reply.authBytes));
    if (!next) failSecurity(exitDenied, "{}: the login failed: {}", address_, next.failure().message);
    message = std::move(*next);
    if (message || reply.sessionLifetimeMs <= 0) continue;
    logInAgainAt_ =
        Clock::now() + std::chrono::milliseconds(std::min<int64_t>(reply.sessionLifetimeMs, INT32_MAX)) * 3 / 4;
  }
}

// A TLS listener closes a plaintext connection without a readable reason. So this tries a TLS handshake: if it
// succeeds or gets as far as a certificate, the listener speaks TLS.
void Connection::failIfTlsIsWanted() const {
  if (tls_ || !versions_.empty()) return;
  ClientOptions probe{.timeout = std::min<std::chrono::milliseconds>(options_.timeout, std::chrono::seconds(2))};
  probe.security.take("security.protocol", "ssl");
  probe.security.take(kVerifyProperty, "false");  // it sends no secret
  try {
    const Connection accepted(address_, probe);
  } catch (const TlsRefusal& refusal) {
    if (!refusal.hasSeenCertificate) return;
  } catch (const CommandError&) {
    return;
  }
  failSecurity(exitDenied, "{} requires TLS; set security.protocol to ssl or sasl_ssl", address_);
}

// Kafka hangs up without a word on who has not logged in. Only a listener that wants it names mechanisms.
void Connection::failIfLoginIsWanted() const {
  if (!mayLackLogin_ || !versions_.contains(Handshake::kApiKey)) return;
  const auto offer = Connection(address_, options_).call(Handshake{.mechanism = "PLAIN"}, 1);
  if (!offer.mechanisms.empty())
    failSecurity(exitDenied, "{} requires a login (SASL {})", address_, fmt::join(offer.mechanisms, ", "));
}

}  // namespace mq::cli
