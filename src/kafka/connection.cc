#include "kafka/connection.h"

#include <kj/debug.h>

#include "base/check.h"
#include "base/escape.h"
#include "base/name_pattern.h"
#include "base/saturating.h"
#include "kafka/fetch_session.h"
#include "kafka/handlers/sasl.h"
#include "kafka/send_slices.h"
#include "kafka/server.h"
#include "runtime/tls_context.h"
#include "security/refusal.h"
#include "wire/sasl_authenticate_request.h"
#include "wire/sasl_handshake_request.h"

namespace mq::kafka {

namespace {

constexpr size_t kTurnBytesMax = 1 << 20;  // read from one client before others get a look
constexpr size_t kGatherAnswersMax = 64;
constexpr size_t kBlockingBytesMin = 16 << 10;         // of unsent responses, for a client to be blamed for the memory
constexpr uint64_t kSlowestBytesPerSecond = 64 << 10;  // a frame may take longer than its time-out at this pace
// While other clients wait for the memory that a response holds, its client has this long, plus a second per MiB.
constexpr Duration kReadUnderPressureWithin = 5s;
constexpr Duration kThrottleCheckEvery = 1s;   // a throttled client resumes this soon after its quota has changed
constexpr Duration kListingGivenUpAfter = 1s;  // a client that has only closed its side waits no longer
constexpr Duration kResumeCheckEvery = 100ms, kDiskCheckEvery = 100ms;

void nameApplication(Session& session) {
  session.application = patternHash(session.clientId, patternHash(session.principal.name));
}

size_t plainBytesOf(const Response& response) {
  size_t bytes = 0;
  for (const FileSlice& slice : response.slices) bytes += slice.plain ? slice.length : 0;
  return bytes;
}

void recordThrottling(const Request& request) {
  const Session& session = request.session;
  const auto quota = security::quotaOfClient(
      *request.server.image().security().quotas, request.throttledBy,
      security::quotaUserOf(*request.server.image().security().quotas, session.principal), session.clientId);
  request.server.audit().throttled(session.principal, keyOf(request.throttledBy),
                                   {.reason = quota ? quota->toString() : "",
                                    .longestDelay = request.throttle,
                                    .topics = {request.throttledTopics.begin(), request.throttledTopics.end()}});
}

}  // namespace

Connection::Connection(Server& server, kj::Own<Stream> stream, const ListenerOptions& listener)
    : server_(server),
      stream_(kj::mv(stream)),
      session_{.listener = listener,
               .peer = {plainHost(stream_->peer().host), stream_->peer().port},
               .local = {plainHost(stream_->local().host), stream_->local().port},
               .leaving =
                   [this] {
                     auto paf = kj::newPromiseAndFulfiller<void>();
                     leave_ = kj::mv(paf.fulfiller);
                     return paf.promise.fork();
                   }(),
               .login = &login_,
               .quotas = &quotas_,
               .connected = server.shard().wallNow()},
      login_(server, session_),
      reader_(server.pool(), {}),
      aborted_(nullptr),
      lastActive_(server.shard().now()) {
  auto paf = kj::newPromiseAndFulfiller<void>();
  abort_ = kj::mv(paf.fulfiller);
  aborted_ = kj::mv(paf.promise);
  const auto* tls = stream_->tls();
  if (tls != nullptr && login_.isOpen() && tls->peer != nullptr)
    session_.principal.setUser(tls->peer->user.name, tls->peer->user.alias);
  followLogin(tls != nullptr ? tls->began : lastActive_);
}

// Applies the limits of the login's present state. A login that has just begun gets its deadline from `began`.
bool Connection::followLogin(Instant began) {
  if (login_.hasFailed()) return false;
  isLoggingIn_ = !login_.isOpen();
  if (!isLoggingIn_) {
    loginDeadline_.reset();
    nameApplication(session_);
    reader_.setLimits(
        {.frameBytesMax = static_cast<size_t>(server_.settings().requestBytesMax), .served = hasKnownHeader});
    return true;
  }
  reader_.setLimits({.frameBytesMax = static_cast<size_t>(session_.listener.security.sasl.receiveBytesMax),
                     .served = hasKnownHeader,
                     .limitSource = "sasl.server.max.receive.size, because the client has not logged in",
                     .isBare = login_.expectsBareMessage(),
                     .mayBeTicket = login_.takesBareTicket()});
  if (loginDeadline_) return true;
  const int32_t limitMs = server_.settings().security.loginTimeoutMs;
  auto expire = [this, limitMs] {
    login_.fail(fmt::format("the login did not finish within {} ms (connection.authentication.timeout.ms)", limitMs));
    abort_->fulfill();
  };
  Shard& shard = server_.shard();
  loginDeadline_ =
      shard.after(began + durationOfMs(limitMs) - shard.now()).then(kj::mv(expire)).eagerlyEvaluate(nullptr);
  return true;
}

bool Connection::updateQuotas() {
  const auto& quotas = server_.image().security().quotas;
  if (quotas_.isCurrent(quotas) || server_.quotas() == nullptr) return false;
  return quotas_.update(*server_.quotas(), quotas, security::quotaUserOf(*quotas, session_.principal),
                        session_.clientId, server_.shard().now());
}

ClientState Connection::state() {
  return {.isLoggingIn = isLoggingIn_,
          .pending = pending_.size(),
          .unanswered = unanswered_,
          .isProducing = isProducing_,
          .unsentBytes = unsentBytes_,
          .isThrottled = throttledUntil_.has_value(),
          .unwritten = unwritten_->count,
          .isDiskBehind = session_.disk.transform([this](DiskIndex disk) { return server_.pool().isBehind(disk); }),
          .hasFetchList = session_.fetch != nullptr,
          .lacksMemory = lacksMemory_};
}

std::optional<Wait> Connection::tryAdmit() {
  const ClientState client = state();
  const std::optional<int16_t> key = isAdmitted_ ? std::nullopt : reader_.nextKey();
  if (!key) return kafka::nextWait(nullptr, client, {});
  const Api* api = findApi(*key);
  RequestHead& head = permit_.head;
  head.key = *key;
  head.kind = api != nullptr ? api->kind : RequestClass::small;
  head.bytes = reader_.nextBytes();
  BufferPool& pool = server_.pool();
  const ShardLoad load{.isResponseMemorySpent = pool.spent(),
                       .isResuming = server_.isResuming(),
                       .isTurnOver = !server_.admission().hasTime()};
  std::optional<Wait> reason = kafka::nextWait(&head, client, load);
  if (reason == Wait::disk) {
    permit_.backlog = pool.tryBacklog(head.bytes);
    // The disk of a new connection is not known, so it may go on without a loan.
    head.mayBeAhead = permit_.backlog || (client.unwritten == 0 && !session_.disk && !pool.isDataNearlySpent());
    reason = kafka::nextWait(&head, client, load);
  }
  isAdmitted_ = !reason;
  return reason;
}

Co<void> Connection::wait(Wait reason, Permit& permit) {
  const WaitRow& row = kWaits[std::to_underlying(reason)];
  if (row.watchesPeer) watchPeer();
  server_.metrics().requestMemoryPauses.add(row.isMemoryPause);
  const Instant began = server_.shard().now();
  ++waits_;
  KJ_DEFER({
    --waits_;
    lastActive_ = server_.shard().now();
    if (frameSince_) frameSince_ = lastActive_;
    server_.metrics(reason).time.add(static_cast<uint64_t>((lastActive_ - began).count()));
  });
  co_await whenOver(reason, permit);
}

// Or when tryAdmit() should be called again.
kj::Promise<void> Connection::whenOver(Wait reason, Permit& permit) {
  Admission& admission = server_.admission();
  auto takePlace = [&permit](Permit::QueueFront&& place) {
    permit.place = kj::mv(place);
    permit.head.hasPlace = true;
  };
  switch (reason) {
    case Wait::login:
    case Wait::earlierRequests:
    case Wait::unreadResponses: return progress_.next();
    case Wait::resuming: return server_.shard().after(kResumeCheckEvery);
    case Wait::quota: return whenUnthrottled();
    case Wait::disk:
      return whenNoLongerAhead().exclusiveJoin(
          server_.pool().awaitBacklog(permit.head.bytes).then([&permit](Loan&& loan) {
            permit.backlog = std::move(loan);
            permit.head.mayBeAhead = true;
          }));
    case Wait::largeRequest: return admission.nextLargeRequest(session_.application).then(kj::mv(takePlace));
    case Wait::listing: {
      kj::Promise<void> placed = admission.nextListing(permit.head.key, session_.application).then(kj::mv(takePlace));
      if (&permit == &permit_) return placed;  // only a decoded request holds memory while it waits
      auto givenUp =
          session_.leaving.addBranch().then([this] { return server_.shard().after(kListingGivenUpAfter); }).then([] {
            kj::throwFatalException(KJ_EXCEPTION(DISCONNECTED, "the client has gone while its request waited"));
          });
      return placed.exclusiveJoin(kj::mv(givenUp));
    }
    case Wait::turn: return admission.nextTurn(session_.application).then([&permit] { permit.head.hasTurn = true; });
    case Wait::memory: return reader_.room().then([this] { lacksMemory_ = false; });
  }
  MQ_CHECK(false, static_cast<int>(reason));
}

Co<void> admitListing(Request& request) {
  request.frame = {};
  return request.connection.wait(Wait::listing, request.permit);
}

Co<void> Connection::whenNoLongerAhead() {
  if (unwritten_->count > 0) co_await unwritten_->allWritten.next();
  while (isAheadOfDisk(permit_.head, state())) co_await server_.shard().after(kDiskCheckEvery);
}

Co<void> Connection::whenUnthrottled() {
  for (;;) {
    const Duration left = *throttledUntil_ - server_.shard().now();
    if (left <= 0s || session_.isLeaving || updateQuotas()) break;
    co_await server_.shard().after(std::min(left, kThrottleCheckEvery)).exclusiveJoin(session_.leaving.addBranch());
  }
  throttledUntil_.reset();
}

// Counts the time of work(), up to its first wait, against request_percentage.
template <class Work>
auto Connection::chargingTime(Work work) {
  const Instant began = server_.shard().now();
  auto promise = work();
  const Instant now = server_.shard().now();
  session_.activity.requestTime.add(now - began, now);
  if (quotas_.limitsRequestTime()) quotas_.chargeRequestTime(now - began, now);
  return promise;
}

void Connection::Pending::count(size_t bytes) {
  BufferPool& pool = request.server.pool();
  pool.count(bytes);
  pool.uncount(std::exchange(counted, bytes));
}

Connection::Pending::~Pending() noexcept(false) {
  cancel();
  count(0);
}

std::string Connection::describePeer() const {
  std::string text = session_.peer.toString();
  if (!session_.softwareName.empty())
    text += fmt::format(" ({} {})", session_.softwareName.substr(0, 100), session_.softwareVersion.substr(0, 100));
  else if (!session_.clientId.empty())
    text += fmt::format(" (client id {})", quoteShort(session_.clientId));
  return text;
}

kj::Promise<void> Connection::run() {
  transmitting_ = transmit().eagerlyEvaluate([this](kj::Exception&& e) { abort_->reject(kj::mv(e)); });
  return receive().exclusiveJoin(kj::mv(aborted_)).catch_([this](kj::Exception&& e) {
    // A peer that went away is daily life.
    auto level = e.getType() == kj::Exception::Type::DISCONNECTED ? LogLevel::debug : LogLevel::error;
    Logger& log = server_.shard().log();
    if (log.enabled(level)) {
      log.write(level, "connection-failed", fmt::format("{}: {}", describePeer(), describe(e)));
    }
  });
}

void Connection::endLongPolls() {
  if (std::exchange(session_.isLeaving, true)) return;
  lastActive_ = server_.shard().now();
  leave_->fulfill();
  if (session_.fetch != nullptr) session_.fetch->pollEnds.notify();
}

void Connection::leave() {
  // sarama reads no idle connection, and drops one only if its socket has an error. Otherwise it fails on it long after
  // the restart. A reset makes some systems discard unread responses, so the client must have had time for them.
  constexpr Duration kResponsesReadWithin = 250ms;
  if (idleFor(server_.shard().now()) >= kResponsesReadWithin) stream_->resetAfterClose();
  isStopping_ = true;
  endLongPolls();
  if (pending_.empty() && !writingSince_) abort_->fulfill();
}

void Connection::endIdleFetchSession(Instant now) {
  constexpr Duration kIdleMax = 2min;
  if (session_.fetch != nullptr && now - session_.activity.fetchingUntil.value_or(now) > kIdleMax)
    session_.fetch = nullptr;
}

Duration Connection::idleFor(Instant now) const {
  if (!pending_.empty() || writingSince_ || reader_.partial()) return 0s;
  return now - std::max(lastActive_, throttledUntil_.value_or(lastActive_));
}

void Connection::abort(std::string reason) {
  server_.shard().log().info("connection-closed", "{}: {}", describePeer(), reason);
  abort_->fulfill();
}

Connection::Overdue Connection::overdue(Instant now) const {
  const auto& settings = server_.settings();
  const Duration readWithin = durationOfMs(settings.requestReadTimeoutMs);
  if (frameSince_ && waits_ == 0) {
    auto limit = readWithin + std::chrono::seconds(reader_.partialBytes() / kSlowestBytesPerSecond);
    if (now - *frameSince_ > limit) return Overdue::stalled;
  }
  const Duration idle = durationOfMsOrForever(settings.connectionsIdleMaxMs);
  if (writingSince_) {
    const bool blocksOthers = unsentBytes_ >= kBlockingBytesMin && server_.pool().spent();
    const Duration limit = kReadUnderPressureWithin + std::chrono::seconds(unsentBytes_ >> 20);
    if (now - *writingSince_ > (blocksOthers ? std::min(idle, limit) : idle)) return Overdue::notReading;
  }
  if (session_.isLeaving && unanswered_ > 0 && now - lastActive_ > readWithin) return Overdue::abandoned;
  const Instant idleSince = std::max(lastActive_, throttledUntil_.value_or(lastActive_));
  if (pending_.empty() && waits_ == 0 && now - idleSince > idle) return Overdue::idle;
  return Overdue::no;
}

void Connection::reject(const std::string& mistake, bool isRecorded) {
  if (!isRecorded)
    security::recordRefusal(server_.audit().incidents(), session_.principal, security::kConnectionRequest,
                            "Listener:" + session_.listener.name, {Error::invalidRequest, "the client " + mistake},
                            server_.shard().wallNow());
  server_.shard().log().warning("bad-request", "{} {}; closing the connection (listener {}, {})", describePeer(),
                                mistake, session_.listener.name, session_.listener.listen.toString());
}

Co<void> Connection::receive() {
  for (size_t readThisTurn = 0;;) {
    const std::optional<Wait> reason = tryAdmit();
    if (isLoggingIn_ && reason != Wait::login && !followLogin(server_.shard().now())) break;
    if (reason) {
      co_await wait(*reason, permit_);
      continue;
    }
    Frame frame;
    const FrameReader::Next next = reader_.next(&frame);
    if (next == FrameReader::Next::mistake) co_return rejectGarbage();
    if (next == FrameReader::Next::frame) {
      if (isStopping_) break;
      if (!start(std::move(frame))) co_return;
      isLoggingIn_ |= !login_.isOpen();
      continue;
    }
    if (readThisTurn >= kTurnBytesMax) co_await yieldToOthers(server_.shard());
    const MutableBytes space = next == FrameReader::Next::more ? reader_.space() : MutableBytes();
    lacksMemory_ = space.empty();
    if (lacksMemory_) continue;
    bool open = true;
    size_t count = stream_->readNow(space, &open);
    readThisTurn = count == 0 || readThisTurn >= kTurnBytesMax ? count : readThisTurn + count;
    if (count == 0 && open) readThisTurn = count = co_await whenBytesArrive(space);
    if (count == 0) break;
    lastActive_ = server_.shard().now();
    server_.metrics().receivedBytes.add(count);
    reader_.received(count);
  }
  // The peer sends no more. What it asked before is answered.
  frameSince_.reset();
  permit_ = {};
  reader_.discard();
  endLongPolls();
  while (!pending_.empty() || writingSince_) co_await progress_.next();
}

kj::Promise<size_t> Connection::whenBytesArrive(MutableBytes space) {
  // Other clients wait for a slow sender only while many frames have begun.
  if (permit_.place && server_.pool().hasMuchReadAhead()) permit_.leaveQueue(0);
  if (reader_.partial() && !frameSince_) frameSince_ = server_.shard().now();
  return stream_->tryRead(space.data(), 1, space.size());
}

void Connection::rejectGarbage() {
  server_.metrics().connectionsGarbage.add();
  reject(reader_.mistake());
}

void Connection::watchPeer() {
  if (watchingPeer_) return;
  watchingPeer_.emplace(stream_->whenPeerClosed().then([this] { endLongPolls(); }).eagerlyEvaluate(nullptr));
}

bool Connection::start(Frame frame) {
  Permit permit = std::exchange(permit_, {});
  isAdmitted_ = false;
  frameSince_.reset();
  if (login_.takesBareTicket() && frame.bytes.front() == kTicketFirstByte &&
      login_.handshake(config::nameOf(config::SaslMechanism::gssapi), /*isBare=*/true) != Error::none)
    return true;
  if (login_.expectsBareMessage()) {
    startBareLoginStep(std::move(frame));
    return true;
  }
  ByteReader reader(frame.bytes);
  int16_t key = reader.int16();
  int16_t version = reader.int16();
  int32_t correlationId = reader.int32();
  const Api* api = findApi(key);
  MQ_CHECK(api != nullptr, key);  // the FrameReader asked hasKnownHeader()

  if (hasKnownHeader(key, version)) {  // else it is an ApiVersions from the future, and its header too may be
    int16_t length = reader.int16();
    std::string_view clientId = length < 0 ? std::string_view() : reader.text(static_cast<size_t>(length));
    if (api->request.flexible.contains(version)) {
      for (uint32_t tags = reader.unsignedVarint(); tags > 0 && reader.ok(); --tags) {
        reader.unsignedVarint();
        reader.skip(reader.unsignedVarint());
      }
    }
    if (!reader.ok()) {
      reject(fmt::format("sent a {} version {} with a malformed header", api->name, version));
      return false;
    }
    if (session_.clientId != clientId) {
      session_.clientId = clientId;
      session_.principal.clientId = clientId.substr(0, security::kIncidentNameBytesMax);
      quotas_.invalidate();
      nameApplication(session_);
    }
    if (version < api->versions.first) {
      reject(fmt::format(
          "sent {} version {}, but the oldest supported is {}. Upgrade the client, or raise its setting for the "
          "broker's version; see mq-kafka(7)",
          api->name, version, api->versions.first));
      return false;
    }
  }
  const Instant now = server_.shard().now();
  if (!login_.permits(*api, now)) {
    login_.refuse(*api);
    return true;
  }
  if (api->kind == RequestClass::produce) permit.countAmong(unwritten_);
  Request request{.server = server_,
                  .connection = *this,
                  .session = session_,
                  .api = *api,
                  .frame = std::move(frame),
                  .permit = std::move(permit),
                  .version = version,
                  .correlationId = correlationId,
                  .body = reader,
                  .received = now};
  updateQuotas();
  if (quotas_.any() && login_.isOpen() && key != wire::SaslHandshakeRequest::kApiKey) {
    request.throttleBy(security::QuotaKind::requestTime, quotas_.requestDelay(now));
    if (api->kind == RequestClass::produce)
      request.throttleBy(security::QuotaKind::produce, quotas_.chargeProduce(request.frame.bytes.size(), now));
    if (request.throttle > 0s) throttledUntil_ = now + request.throttle;
  }
  serve(std::move(request), api->serve);
  return true;
}

void Connection::startBareLoginStep(Frame frame) {
  const ByteReader body(frame.bytes);
  serve({.server = server_,
         .connection = *this,
         .session = session_,
         .api = *findApi(wire::SaslAuthenticateRequest::kApiKey),
         .frame = std::move(frame),
         .body = body,
         .received = server_.shard().now()},
        bareSaslMessage);
}

void Connection::serve(Request request, Serve handler) {
  const RequestClass kind = request.api.kind;
  Pending& pending = pending_.emplace_back(std::move(request));
  ++unanswered_;
  isProducing_ = kind == RequestClass::produce;
  pending.await(chargingTime([&] { return handler(pending.request); }));
  pending.count(pending.request.decodedBytes);
  if (kind != RequestClass::fetch) pending.request.permit.leaveQueue(pending.request.decodedBytes);
}

void Connection::finished(Pending& pending, Response&& response) {
  pending.response = std::move(response);
  pending.done = true;
  pending.request.frame = {};
  pending.count(pending.response.bytes.capacity() + plainBytesOf(pending.response));
  unsentBytes_ += pending.response.bytes.size() + plainBytesOf(pending.response);
  --unanswered_;
  pending.request.permit.leaveQueue(pending.response.bytes.size());
  pending.request.permit = {};
  if (const Request& request = pending.request; request.throttle > 0s) {  // the handler may have raised it
    throttledUntil_ = std::max(throttledUntil_.value_or(request.received), request.received + request.throttle);
    server_.metrics().quotaThrottled.add();
    server_.metrics().quotaThrottleTime.add(static_cast<uint64_t>(request.throttle.count()));
    recordThrottling(request);
  }
  if (pending.request.pause > pending.request.throttle)
    throttledUntil_ = pending.request.received + pending.request.pause;
  progress_.notify();
  if (&pending_.front() == &pending) oldestAnswered_.notifyLast();  // what else this turn answers goes out with it
}

Co<void> Connection::transmit() {
  std::list<Pending> answers;
  for (;;) {
    if (pending_.empty() || !pending_.front().done) {
      if (pending_.empty() && isStopping_) abort_->fulfill();
      co_await oldestAnswered_.next();
    }
    while (server_.isResuming()) co_await wait(Wait::resuming, permit_);
    size_t bytes = 0;
    while (!pending_.empty() && pending_.front().done && bytes < kGatherBytesMax &&
           answers.size() < kGatherAnswersMax) {
      const Response& response = pending_.front().response;
      if (!response.slices.empty() && !answers.empty()) break;
      answers.splice(answers.end(), pending_, pending_.begin());
      bytes += response.bytes.size();
      if (!response.slices.empty() || !response.closeBecause.empty()) break;
    }
    writingSince_ = server_.shard().now();
    co_await chargingTime([&] { return send(answers); });
    writingSince_.reset();
    if (!answers.back().response.closeBecause.empty()) {
      reject(answers.back().response.closeBecause, answers.back().response.isRefusalRecorded);
      abort_->fulfill();
      co_return;
    }
    lastActive_ = server_.shard().now();
    for (const auto& answer : answers) {
      metrics::ApiMetrics& metrics = server_.metrics(answer.request.api);
      metrics.requests.add();
      metrics.latency.observe(lastActive_ - answer.request.received);
      uint64_t sent = answer.response.bytes.size();
      for (const FileSlice& slice : answer.response.slices) sent += slice.length;
      server_.metrics().sentBytes.add(sent);
      unsentBytes_ -= answer.response.bytes.size() + plainBytesOf(answer.response);
    }
    answers.clear();
    progress_.notify();
  }
}

kj::Promise<void> Connection::send(std::list<Pending>& answers) {
  if (Response& only = answers.front().response; !only.slices.empty() && only.closeBecause.empty())
    return sendWithSlices(*stream_, server_.pool(), only);
  pieces_.clear();
  for (const Pending& answer : answers) {
    const Response& response = answer.response;
    if (response.closeBecause.empty() && !response.bytes.empty())
      pieces_.emplace_back(response.bytes.data(), response.bytes.size());
  }
  if (pieces_.empty()) return kj::READY_NOW;
  return stream_->write(kj::arrayPtr(pieces_.data(), pieces_.size()));
}

}  // namespace mq::kafka
