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
#include "base/escape.h"
#include "cli/client/failover.h"
#include "cli/client/kdc_wait.h"
#include "cli/client/known_cluster.h"
#include "cli/client/security_errors.h"
#include "cli/client/tls_properties.h"
#include "cli/output.h"
#include "runtime/keepalive.h"
#include "runtime/tls_session.h"
#include "security/client/sasl_client.h"
#include "version.h"
#include "wire/alter_replica_log_dirs_request.h"
#include "wire/api.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/find_coordinator_request.h"
#include "wire/framing.h"
#include "wire/metadata_request.h"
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
constexpr int16_t kNodeCheckVersion = 5;          // of ApiVersions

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

Buffer clusterCheckBody(int16_t version) {
  wire::MetadataRequest request;
  request.topics.emplace();
  return bodyOf(request, version);
}

wire::ApiVersionsRequest versionsRequest(const std::string& clusterId, int32_t node) {
  wire::ApiVersionsRequest request{.clientSoftwareName = "mq", .clientSoftwareVersion = MQ_VERSION};
  if (clusterId.empty() || node < 0) return request;
  request.clusterId = clusterId;
  request.nodeId = node;
  return request;
}

// Every version of the response to ApiVersions begins with it.
Error errorOfVersions(Bytes body) {
  return body.size() >= 2 ? static_cast<Error>(loadBigEndian<int16_t>(body.data())) : Error::none;
}

// A broker has refused a token that was kept. A new one may be signed with a newer key.
struct StaleToken : BrokenConnection {};

}  // namespace

bool onlyReads(int16_t apiKey) {
  const wire::Api* api = wire::findApi(apiKey);
  const std::string_view name = api != nullptr ? api->name : "";
  return name == "Metadata" || name == "FindCoordinator" || name == "OffsetFetch" || name.contains("Describe") ||
         name.starts_with("List");
}

struct Connection::Login {
  TokenSource::Token token;
  Result<security::SaslClient> client;
};

Connection::Connection(const std::string& address, ClientOptions options, int32_t node, Purpose purpose)
    : options_(std::move(options)), node_(node) {
  if (const std::string why = options_.security.whyNoLogin(); !why.empty())
    failSecurity(exitUsage, "{}; nothing was sent", why);
  const bool takesDetour = purpose == Purpose::requests && node >= 0 && options_.cluster && options_.takesDetour;
  const auto detour = takesDetour ? options_.cluster->detourTo(address) : std::nullopt;
  const bool isChecked = options_.cluster && options_.cluster->identity();
  const Clock::time_point began = Clock::now();
  try {
    establish(detour.value_or(address), purpose);
  } catch (const TransientError&) {
    if (!detour || Clock::now() - began >= options_.timeout) throw;
    // The given address may be that of a fenced broker, or of a load balancer that has failed.
    const std::exception_ptr first = std::current_exception();
    try {
      establish(address, purpose);
    } catch (const CommandError&) {
      std::rethrow_exception(first);
    }
  }
  establishedAt_ = Clock::now();
  if (isChecked && !isClusterCheckDue_) notePass(node_);
}

void Connection::notePass(int32_t node) const {
  sockaddr_storage storage{};
  auto* const peer = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  char ip[NI_MAXHOST];
  const bool isKnown = ::getpeername(socket_, peer, &size) == 0 &&
                       ::getnameinfo(peer, size, ip, sizeof ip, nullptr, 0, NI_NUMERICHOST) == 0;
  options_.cluster->notePass({address_, node}, {establishedAt_, isKnown ? ip : ""});
}

void Connection::check(const std::string& address, const ClientOptions& options, int32_t node) {
  const Connection checked(address, options, node, Purpose::check);
}

void Connection::establish(const std::string& address, Purpose purpose) {
  constexpr std::chrono::milliseconds kPauseMax{1000};
  address_ = address;
  const Clock::time_point deadline = Clock::now() + options_.timeout;
  for (std::chrono::milliseconds pause{100};; pause = std::min(2 * pause, kPauseMax)) {
    try {
      return establishOnce(purpose);
    } catch (const UncheckedLogin&) {
      ::poll(nullptr, 0, std::min(static_cast<int>(pause.count()), millisecondsLeft(deadline)));
      if (purpose == Purpose::check || Clock::now() >= deadline || Interrupts::any()) throw;
    }
  }
}

void Connection::establishOnce(Purpose purpose) {
  versions_.clear();
  hasAsked_ = false;
  logInAgainAt_ = Clock::time_point::max();
  const auto known = options_.cluster ? options_.cluster->identity() : std::nullopt;
  // A given address that has passed before is checked with the first request, which saves a round trip after a login.
  const bool checksLater = known && purpose == Purpose::requests && node_ < 0 && options_.cluster->isGiven(address_) &&
                           options_.cluster->lastPass({address_, -1});
  const std::string expected = known && !checksLater ? known->id : "";
  const bool logsIn = options_.security.logsIn();
  const bool expectsLogin =
      logsIn && (purpose == Purpose::requests || (!expected.empty() && !(known->checksNodes && node_ >= 0)));
  const auto openAndLogIn = [&] {
    // First, because a broker gives a new connection only a few seconds for its login.
    std::future<Login> login = expectsLogin ? prepareLogin() : std::future<Login>();
    clusterId_ = expected;
    open();
    if (expectsLogin || (logsIn && !clusterId_.empty())) logIn(expectsLogin ? std::move(login) : prepareLogin());
  };
  try {
    openAndLogIn();
  } catch (const StaleToken&) {
    openAndLogIn();
  }
  isClusterCheckDue_ = checksLater && !known->id.empty();
  if (clusterId_.empty()) return;
  if (sent_.empty())
    sendCheck({wire::MetadataRequest::kApiKey, metadataVersion(), clusterCheckBody(metadataVersion())});
  awaitChecks();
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
  return sent_.empty() || (!isClusterCheckDue_ && bytes < kUnansweredBytesMax && Clock::now() < logInAgainAt_);
}

void Connection::send(int16_t key, int16_t version, Bytes body, int32_t waitMs) {
  // The response to Metadata shows the cluster by itself.
  const bool showsCluster = key == wire::MetadataRequest::kApiKey;
  const bool isSetup =
      key == wire::kApiVersionsKey || key == Handshake::kApiKey || key == wire::SaslAuthenticateRequest::kApiKey;
  if (isClusterCheckDue_ && sent_.empty() && !isSetup && !onlyReads(key)) {
    sendCheck({wire::MetadataRequest::kApiKey, metadataVersion(), clusterCheckBody(metadataVersion())});
    awaitChecks();
  }
  bool needsNodeCheck = std::exchange(isNodeCheckDue_, false);
  // Another broker would refuse or forward any other change, but apply this one to its own replicas.
  if (needsNodeCheck && sent_.empty() && key == wire::AlterReplicaLogDirsRequest::kApiKey) {
    sendCheck(nodeCheck());
    awaitChecks();
    needsNodeCheck = false;
  }
  if (sent_.empty()) {
    if (std::max(Clock::now(), throttledUntil_) >= logInAgainAt_) logIn(prepareLogin());
    deadline_ = std::max(Clock::now(), throttledUntil_) + options_.timeout + std::chrono::milliseconds(waitMs);
    mayLackLogin_ = key != wire::kApiVersionsKey && !std::exchange(hasAsked_, true) && key != Handshake::kApiKey;
  }
  Buffer frames;
  if (needsNodeCheck) appendFrame(frames, wire::kApiVersionsKey, kNodeCheckVersion, nodeCheck().body, true);
  // The response names a broker but not its cluster.
  const bool learnsCluster = key == wire::FindCoordinatorRequest::kApiKey && sent_.empty() && options_.cluster &&
                             !options_.cluster->identity();
  if (learnsCluster || (isClusterCheckDue_ && !isSetup && !showsCluster))
    appendFrame(frames, wire::MetadataRequest::kApiKey, metadataVersion(), clusterCheckBody(metadataVersion()), true);
  appendFrame(frames, key, version, body, false);
  sendAll(frames);
}

void Connection::appendFrame(Buffer& frames, int16_t key, int16_t version, Bytes body, bool isCheck) {
  wire::RequestHeader header;
  header.requestApiKey = key;
  header.requestApiVersion = version;
  correlation_ = correlation_ % INT32_MAX + 1;
  header.correlationId = correlation_;
  header.clientId = options_.clientId;
  if (options_.showsRequests)
    complain(fmt::format("{}: {} v{}, {}", address_, wire::findApi(key)->name, version, counted(body.size(), "byte")));
  const size_t start = frames.size();
  frames.resize(start + 4);
  auto encoded = wire::encodeRequestHeader(header, frames);
  if (!encoded) fail(exitFailed, "{}", encoded.failure().message);
  ByteWriter(frames).bytes(body);
  ByteWriter(frames).patchInt32(start, static_cast<int32_t>(frames.size() - start - 4));
  sent_.push_back({key, version, correlation_, frames.size() - start, isCheck});
}

std::optional<Bytes> Connection::receive(bool waits) {
  for (;;) {
    const Sent request = sent_.front();
    const std::optional<Bytes> body = receiveNext(waits);
    if (!body || !request.isCheck) return body;
    receiveCheck(*body, request.key, request.version);
  }
}

std::optional<Bytes> Connection::receiveNext(bool waits) {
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
      if (sent_.front().key == wire::SaslAuthenticateRequest::kApiKey)
        throw UncheckedLogin{
            {{exitFailed, address_ + ": the broker could not check the login; its log has the cause"}}};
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
  constexpr int16_t kUsualVersion = 3;
  const KnownCluster::Identity known = clusterId_.empty() ? KnownCluster::Identity() : *options_.cluster->identity();
  const wire::ApiVersionsRequest request = versionsRequest(clusterId_, node_);
  int16_t version = known.checksNodes && node_ >= 0 ? kNodeCheckVersion : kUsualVersion;
  send(wire::kApiVersionsKey, version, bodyOf(request, version));
  if (!clusterId_.empty() && version != kNodeCheckVersion && !options_.security.logsIn())
    sendCheck({wire::MetadataRequest::kApiKey, known.metadataVersion, clusterCheckBody(known.metadataVersion)});
  Bytes raw = *receive(true);
  // A broker that does not know our version says so in the shape of version 0.
  while (errorOfVersions(raw) == Error::unsupportedVersion && version > 0) {
    version = version > kUsualVersion ? kUsualVersion : 0;
    raw = exchange(wire::kApiVersionsKey, version, bodyOf(request, version));
  }
  ByteReader reader(raw);
  const auto response = wire::decode<wire::ApiVersionsResponse>(reader, version);
  if (!response) broken("requesting API versions", kForeign);
  if (version == kNodeCheckVersion) receiveCheck(raw, wire::kApiVersionsKey, version);
  for (const auto& api : response->apiKeys) versions_[api.apiKey] = {api.minVersion, api.maxVersion};
}

bool Connection::checksNodes() const {
  const auto served = versions_.find(wire::kApiVersionsKey);
  return served != versions_.end() && served->second.contains(kNodeCheckVersion);
}

// The version that the most releases of Kafka serve.
int16_t Connection::metadataVersion() const {
  constexpr int16_t kCommon = 4;
  const auto served = versions_.find(wire::MetadataRequest::kApiKey);
  return served == versions_.end() ? kCommon : std::min(std::max(kCommon, served->second.first), served->second.last);
}

Connection::Check Connection::nodeCheck() const {
  const std::string clusterId = options_.cluster->identity().value_or(KnownCluster::Identity()).id;
  return {wire::kApiVersionsKey, kNodeCheckVersion, bodyOf(versionsRequest(clusterId, node_), kNodeCheckVersion)};
}

void Connection::expectNode(int32_t node) {
  if (std::exchange(node_, node) != node) isNodeCheckDue_ = checksNodes();
}

void Connection::sendCheck(const Check& check) {
  send(check.key, check.version, check.body);
  sent_.back().isCheck = true;
}

void Connection::awaitChecks() {
  while (!sent_.empty()) {
    const Sent request = sent_.front();
    receiveCheck(*receiveNext(true), request.key, request.version);
  }
}

void Connection::receiveCheck(Bytes body, int16_t key, int16_t version) {
  if (key == wire::kApiVersionsKey) {
    const Error error = errorOfVersions(body);
    if (error == Error::rebootstrapRequired) failAsWrongBroker("another broker");
    if (error != Error::none) broken("checking the broker", describeError(error, std::nullopt));
  } else {
    ByteReader reader(body);
    const auto metadata = wire::decode<wire::MetadataResponse>(reader, version);
    if (!metadata) broken("checking the broker", kForeign);
    learnCluster(*metadata);
  }
  clusterId_.clear();
}

void Connection::learnCluster(const wire::MetadataResponse& metadata) {
  KnownCluster& cluster = *options_.cluster;
  // A node that has not joined its cluster yet sends the zero id.
  const std::string id = metadata.clusterId == Uuid().toString() ? "" : metadata.clusterId.value_or("");
  if (cluster.learn(address_, {id, checksNodes(), metadataVersion()}, metadata)) {
    isClusterCheckDue_ = false;
    return notePass(-1);
  }
  if (id.empty()) failAsWrongBroker("a node without a cluster");
  if (!clusterId_.empty()) failAsWrongBroker("another cluster, " + quoteShort(id));
  throw CommandError{exitFailed,
                     fmt::format("{} now leads to another cluster, {}; the command began on cluster {}", address_,
                                 quoteShort(id), quoteShort(cluster.identity()->id)),
                     /*endsRetries=*/true};
}

void Connection::failAsWrongBroker(std::string_view found) const {
  const KnownCluster& cluster = *options_.cluster;
  throw WrongBroker{{{exitFailed, fmt::format("{}: the address leads to {}; expected {} of cluster {}, so check "
                                              "advertised.listeners and any forwarded ports",
                                              address_, found, node_ < 0 ? "a broker" : fmt::format("broker {}", node_),
                                              quoteShort(cluster.identity()->id))}}};
}

template <class Request>
typename Request::Response Connection::call(const Request& request, int16_t version) {
  ByteReader reader(exchange(Request::kApiKey, version, bodyOf(request, version)));
  auto response = wire::decode<typename Request::Response>(reader, version);
  if (!response) broken("logging in", kForeign);
  return std::move(*response);
}

std::future<Connection::Login> Connection::prepareLogin() const {
  std::packaged_task<Login()> prepare([&security = options_.security, this] {
    TokenSource::Token token;
    security::ClientCredentials credentials{.user = security.user,
                                            .password = security.password.value_or(""),
                                            .kerberos = security.kerberos,
                                            .brokerHost = Address::parse(address_).value_or(Address()).host};
    if (security.takes(config::SaslCredential::token)) {
      token = security.token.token();
      credentials.token = token.text;
      credentials.extensions = security.token.extensions();
    }
    const auto begin = [mechanism = config::findMechanism(security.mechanism)->id, credentials] {
      return security::SaslClient::begin(mechanism, credentials);
    };
    return Login{
        token, security.takes(config::SaslCredential::kerberosTicket) ? waitForKdc(options_.timeout, begin) : begin()};
  });
  prepare();
  return prepare.get_future();
}

void Connection::logIn(std::future<Login> prepared) {
  const Security& security = options_.security;
  logInAgainAt_ = Clock::time_point::max();
  const auto [token, client] = prepared.get();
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
  wire::SaslHandshakeResponse offer{.errorCode = Error::illegalSaslState};
  if (versions_.contains(Handshake::kApiKey)) offer = call(Handshake{.mechanism = security.mechanism}, 1);
  if (offer.errorCode != Error::none)
    refuse(offer.errorCode, offer.mechanisms.empty()
                                ? "this listener does not support SASL"
                                : fmt::format("it supports only {}", fmt::join(offer.mechanisms, ", ")));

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
  ClientOptions unchecked = options_;
  unchecked.cluster = nullptr;
  const auto offer = Connection(address_, unchecked).call(Handshake{.mechanism = "PLAIN"}, 1);
  if (!offer.mechanisms.empty())
    failSecurity(exitDenied, "{} requires a login (SASL {})", address_, fmt::join(offer.mechanisms, ", "));
}

}  // namespace mq::cli
