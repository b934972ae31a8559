#include "kafka/connection.h"

#include <array>

#include <kj/debug.h>

#include "base/check.h"
#include "base/escape.h"
#include "base/name_pattern.h"
#include "base/saturating.h"
#include "kafka/handlers/sasl.h"
#include "kafka/plain_batches.h"
#include "kafka/server.h"
#include "runtime/tls_context.h"
#include "security/refusal.h"
#include "wire/fetch_request.h"
#include "wire/produce_request.h"
#include "wire/sasl_authenticate_request.h"
#include "wire/sasl_handshake_request.h"

namespace mq::kafka {

namespace {

constexpr size_t kTurnBytesMax = 1 << 20;      // read from one client before others get a look
constexpr size_t kGatherBytesMax = 256 << 10;  // written at a time
constexpr size_t kGatherAnswersMax = 64;
constexpr size_t kUnsentBytesMax = 256 << 10;      // of encoded answers; with more the client is not served further
constexpr size_t kCopiedSliceBytesMax = 32 << 10;  // less is cheaper to read and write with the head than to sendfile
constexpr size_t kBlockingBytesMin = 16 << 10;     // of unsent responses, for a client to be blamed for the memory
constexpr uint64_t kSlowestBytesPerSecond = 64 << 10;  // a frame may take longer than its time-out at this pace
// While other clients wait for the memory that a response holds, its client has this long, plus a second per MiB.
constexpr Duration kReadUnderPressureWithin = 5s;
constexpr Duration kThrottleCheckEvery = 1s;  // a throttled client resumes this soon after its quota has changed
constexpr size_t kLargeRequestBytes = 4_KiB;
constexpr Duration kResumeCheckEvery = 100ms;

void nameApplication(Session& session) {
  session.application = patternHash(session.clientId, patternHash(session.principal.name));
}

size_t plainBytesOf(const Response& response) {
  size_t bytes = 0;
  for (const FileSlice& slice : response.slices) bytes += slice.plain ? slice.length : 0;
  return bytes;
}

void appendSlice(const FileSlice& slice, Buffer& into) {
  if (slice.plain) {
    for (const Bytes piece : slice.plain->pieces) into.insert(into.end(), piece.begin(), piece.end());
    return;
  }
  into.resize(into.size() + slice.length);
  const size_t read = slice.file->read(slice.position, MutableBytes(into).last(slice.length));
  KJ_REQUIRE(read == slice.length, "a log file is shorter than its index says", slice.file->path().c_str(),
             slice.position, slice.length, read);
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
      unwritten_(kj::refcounted<UnwrittenFrames>(server.shard(), server.pool(), session_.disk)),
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
void Connection::followLogin(Instant began) {
  isLoggingIn_ = !login_.isOpen();
  if (!isLoggingIn_) {
    loginDeadline_.reset();
    nameApplication(session_);
    reader_.setLimits(
        {.frameBytesMax = static_cast<size_t>(server_.settings().requestBytesMax), .served = hasKnownHeader});
    return;
  }
  reader_.setLimits({.frameBytesMax = static_cast<size_t>(session_.listener.security.sasl.receiveBytesMax),
                     .served = hasKnownHeader,
                     .limitSource = "sasl.server.max.receive.size, because the client has not logged in",
                     .isBare = login_.expectsBareMessage()});
  if (loginDeadline_) return;
  const int32_t limitMs = server_.settings().security.loginTimeoutMs;
  auto expire = [this, limitMs] {
    login_.fail(fmt::format("the login did not finish within {} ms (connection.authentication.timeout.ms)", limitMs));
    abort_->fulfill();
  };
  Shard& shard = server_.shard();
  loginDeadline_ =
      shard.after(began + durationOfMs(limitMs) - shard.now()).then(kj::mv(expire)).eagerlyEvaluate(nullptr);
}

bool Connection::updateQuotas() {
  const auto& quotas = server_.image().security().quotas;
  if (quotas_.isCurrent(quotas) || server_.quotas() == nullptr) return false;
  return quotas_.update(*server_.quotas(), quotas, security::quotaUserOf(*quotas, session_.principal),
                        session_.clientId, server_.shard().now());
}

Co<void> Connection::whenBacklogHasRoom() {
  frameSince_.reset();
  server_.metrics().requestMemoryPauses.add();
  isWaitingForMemory_ = true;
  const size_t bytes = reader_.nextBytes();
  backlog_ = co_await server_.pool().awaitBacklog(bytes).exclusiveJoin(
      unwritten_->whenNoLongerAhead(bytes).then([] { return Loan(); }));
  isWaitingForMemory_ = false;
  lastActive_ = server_.shard().now();
}

Co<void> Connection::whenUnthrottled() {
  frameSince_.reset();
  watchPeer();
  for (;;) {
    const Duration left = *throttledUntil_ - server_.shard().now();
    if (left <= 0s || session_.isLeaving || updateQuotas()) break;
    co_await server_.shard().after(std::min(left, kThrottleCheckEvery)).exclusiveJoin(session_.leaving.addBranch());
    lastActive_ = server_.shard().now();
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

bool Connection::Pending::isProduce() const { return request.api.key == wire::ProduceRequest::kApiKey; }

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
  if (frameSince_) {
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
  if (pending_.empty() && !isWaitingForMemory_ && now - idleSince > idle) return Overdue::idle;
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
  size_t readThisTurn = 0;
  bool isAdmitted = false;  // the next frame may start as soon as it is whole
  // A turn is good for some time, or small requests would go only as fast as another application's large ones.
  constexpr Duration kOwnTurn = 1ms;
  Instant ownTurnEnd;
  for (;;) {
    if (isLoggingIn_) {  // the last step decides how the next frame is read
      while (!mayStart(wire::SaslAuthenticateRequest::kApiKey)) {
        co_await whenMayStart(wire::SaslAuthenticateRequest::kApiKey);
      }
      if (login_.hasFailed()) break;
      followLogin(server_.shard().now());
    }
    if (auto key = isAdmitted ? std::nullopt : reader_.nextKey()) {
      while (!mayStart(*key)) co_await whenMayStart(*key);
      while (server_.isResuming()) co_await server_.shard().after(kResumeCheckEvery);
      if (throttledUntil_) co_await whenUnthrottled();
      if (*key == wire::ProduceRequest::kApiKey && unwritten_->isAhead(reader_.nextBytes())) {
        backlog_ = server_.pool().tryBacklog(reader_.nextBytes());
        if (!backlog_ && unwritten_->needsLoan()) co_await whenBacklogHasRoom();
      }
      const bool isFetch = *key == wire::FetchRequest::kApiKey;
      const bool isDataPath = *key == wire::ProduceRequest::kApiKey || (isFetch && session_.fetch != nullptr);
      if (!isDataPath && reader_.nextBytes() > kLargeRequestBytes) {
        frameSince_.reset();
        // Most of the work for a new list of partitions follows on other shards, where no turn counts it.
        auto granted = isFetch ? server_.admission().nextListing(*key, session_.application)
                               : server_.admission().nextLargeRequest(session_.application);
        permit_ = co_await kj::mv(granted);
      }
      if (!server_.admission().hasTime() && server_.shard().now() >= ownTurnEnd) {
        frameSince_.reset();
        co_await server_.admission().nextTurn(session_.application);
        ownTurnEnd = server_.shard().now() + kOwnTurn;
      }
      isAdmitted = true;
    }
    Frame frame;
    auto next = reader_.next(&frame);
    if (next == FrameReader::Next::frame) {
      frameSince_.reset();
      isAdmitted = false;
      if (isStopping_) break;
      if (login_.expectsBareMessage()) {
        startBareLoginStep(std::move(frame));
      } else if (!start(std::move(frame))) {
        co_return;
      }
      permit_ = nullptr;
      isLoggingIn_ |= !login_.isOpen();
      continue;
    }
    if (next == FrameReader::Next::mistake) {
      server_.metrics().connectionsGarbage.add();
      reject(reader_.mistake());
      co_return;
    }
    MutableBytes space;
    if (next == FrameReader::Next::more) space = reader_.space();
    if (space.empty()) {
      frameSince_.reset();
      server_.metrics().requestMemoryPauses.add();
      isWaitingForMemory_ = true;
      co_await reader_.room();
      isWaitingForMemory_ = false;
      lastActive_ = server_.shard().now();
      continue;
    }
    bool open = true;
    size_t count = 0;
    if (readThisTurn < kTurnBytesMax) {
      count = stream_->readNow(space, &open);
    } else {
      co_await yieldToOthers(server_.shard());
      readThisTurn = 0;
      continue;
    }
    if (count == 0) {
      // Other clients wait for a slow sender only while many frames have begun.
      if (permit_ && server_.pool().hasMuchReadAhead()) permit_->fulfill(0);
      if (!open) break;
      if (reader_.partial() && !frameSince_) frameSince_ = server_.shard().now();
      count = co_await stream_->tryRead(space.data(), 1, space.size());
      readThisTurn = 0;
      if (count == 0) break;
      lastActive_ = server_.shard().now();
    }
    readThisTurn += count;
    server_.metrics().receivedBytes.add(count);
    reader_.received(count);
  }
  // The peer sends no more. What it asked before is answered.
  frameSince_.reset();
  reader_.discard();
  endLongPolls();
  if (!pending_.empty() || writingSince_) {
    auto paf = kj::newPromiseAndFulfiller<void>();
    wakeEmpty_ = kj::mv(paf.fulfiller);
    co_await kj::mv(paf.promise);
  }
}

bool Connection::mayStart(int16_t key) const {
  if (isLoggingIn_) return unanswered_ == 0 && unsentBytes_ == 0;
  const bool isBehind = pending_.size() >= kInFlightMax || unsentBytes_ >= kUnsentBytesMax ||
                        ((unsentBytes_ > 0 || !pending_.empty()) && server_.pool().spent());
  return !isBehind && (unanswered_ == 0 || (isProducing_ && key == wire::ProduceRequest::kApiKey));
}

void Connection::watchPeer() {
  if (watchingPeer_) return;
  watchingPeer_.emplace(stream_->whenPeerClosed().then([this] { endLongPolls(); }).eagerlyEvaluate(nullptr));
}

kj::Promise<void> Connection::whenMayStart(int16_t key) {
  frameSince_.reset();
  watchPeer();
  auto paf = kj::newPromiseAndFulfiller<void>();
  wakeReceive_ = kj::mv(paf.fulfiller);
  waitingKey_ = key;
  return kj::mv(paf.promise);
}

void Connection::wakeReceiveIfDue() {
  if (!wakeReceive_ || !mayStart(waitingKey_)) return;
  wakeReceive_->fulfill();
  wakeReceive_ = nullptr;
}

bool Connection::start(Frame frame) {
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
  if (key == wire::ProduceRequest::kApiKey) frame.unwritten = unwritten_->add(std::move(backlog_));
  Request request{.server = server_,
                  .session = session_,
                  .api = *api,
                  .frame = std::move(frame),
                  .version = version,
                  .correlationId = correlationId,
                  .body = reader,
                  .received = now};
  if (key == wire::FetchRequest::kApiKey) request.listing = kj::mv(permit_);
  updateQuotas();
  if (quotas_.any() && login_.isOpen() && key != wire::SaslHandshakeRequest::kApiKey) {
    request.throttleBy(security::QuotaKind::requestTime, quotas_.requestDelay(now));
    if (key == wire::ProduceRequest::kApiKey) {
      inheritedDelay_ += quotas_.inheritedDelay(now);
      request.throttleBy(security::QuotaKind::produce, quotas_.chargeProduce(request.frame.bytes.size(), now));
    }
    if (request.throttle > 0s) throttledUntil_ = now + request.throttle;
  }
  serve(std::move(request), api->serve);
  return true;
}

void Connection::startBareLoginStep(Frame frame) {
  const ByteReader body(frame.bytes);
  serve({.server = server_,
         .session = session_,
         .api = *findApi(wire::SaslAuthenticateRequest::kApiKey),
         .frame = std::move(frame),
         .body = body,
         .received = server_.shard().now()},
        bareSaslMessage);
}

void Connection::serve(Request request, Serve handler) {
  pending_.push_back(std::make_unique<Pending>(std::move(request)));
  Pending& pending = *pending_.back();
  ++unanswered_;
  isProducing_ = pending.isProduce();
  pending.work = chargingTime([&] {
                   return handler(pending.request);
                 }).then([this, &pending](Response&& response) {
                     finished(pending, std::move(response));
                   }).eagerlyEvaluate([this](kj::Exception&& e) { abort_->reject(kj::mv(e)); });
  pending.count(pending.request.decodedBytes);
  if (permit_) permit_->fulfill(size_t{pending.request.decodedBytes});
}

void Connection::finished(Pending& pending, Response&& response) {
  pending.response = std::move(response);
  pending.done = true;
  pending.request.frame = {};
  pending.count(pending.response.bytes.capacity() + plainBytesOf(pending.response));
  unsentBytes_ += pending.response.bytes.size() + plainBytesOf(pending.response);
  --unanswered_;
  if (pending.request.listing) pending.request.listing->fulfill(pending.response.bytes.size());
  if (const Request& request = pending.request; request.throttle > 0s) {  // the handler may have raised it
    throttledUntil_ = std::max(throttledUntil_.value_or(request.received), request.received + request.throttle);
    server_.metrics().quotaThrottled.add();
    server_.metrics().quotaThrottleTime.add(static_cast<uint64_t>(request.throttle.count()));
    recordThrottling(request);
  }
  if (pending.request.pause > pending.request.throttle)
    throttledUntil_ = pending.request.received + pending.request.pause;
  wakeReceiveIfDue();
  if (pending_.front().get() == &pending && wakeTransmit_) {
    wakeTransmit_->fulfill();
    wakeTransmit_ = nullptr;
  }
}

Co<void> Connection::transmit() {
  std::vector<std::unique_ptr<Pending>> answers;
  for (;;) {
    if (pending_.empty() || !pending_.front()->done) {
      if (pending_.empty() && wakeEmpty_) wakeEmpty_->fulfill();
      if (pending_.empty() && isStopping_) abort_->fulfill();
      auto paf = kj::newPromiseAndFulfiller<void>();
      wakeTransmit_ = kj::mv(paf.fulfiller);
      co_await kj::mv(paf.promise);
      co_await kj::evalLast([] {});  // what else becomes ready in this turn goes out with it
    }
    while (server_.isResuming()) co_await server_.shard().after(kResumeCheckEvery);
    if (inheritedDelay_ > 0s)
      co_await server_.shard().after(std::exchange(inheritedDelay_, 0s)).exclusiveJoin(session_.leaving.addBranch());
    size_t bytes = 0;
    while (!pending_.empty() && pending_.front()->done && bytes < kGatherBytesMax &&
           answers.size() < kGatherAnswersMax) {
      answers.push_back(std::move(pending_.front()));
      pending_.pop_front();
      const Response& response = answers.back()->response;
      bytes += response.bytes.size();
      if (!response.slices.empty() || !response.closeBecause.empty()) break;
    }
    writingSince_ = server_.shard().now();
    co_await chargingTime([&] { return send(answers); });
    writingSince_.reset();
    if (!answers.back()->response.closeBecause.empty()) {
      reject(answers.back()->response.closeBecause, answers.back()->response.isRefusalRecorded);
      abort_->fulfill();
      co_return;
    }
    lastActive_ = server_.shard().now();
    for (const auto& answer : answers) {
      metrics::ApiMetrics& metrics = server_.metrics(answer->request.api);
      metrics.requests.add();
      metrics.latency.observe(lastActive_ - answer->request.received);
      uint64_t sent = answer->response.bytes.size();
      for (const FileSlice& slice : answer->response.slices) sent += slice.length;
      server_.metrics().sentBytes.add(sent);
      unsentBytes_ -= answer->response.bytes.size() + plainBytesOf(answer->response);
    }
    answers.clear();
    wakeReceiveIfDue();
  }
}

Co<void> Connection::send(std::vector<std::unique_ptr<Pending>>& answers) {
  std::array<kj::ArrayPtr<const kj::byte>, kGatherAnswersMax> pieces;
  size_t count = 0;
  for (const auto& answer : answers) {
    const Response& response = answer->response;
    if (response.closeBecause.empty() && !response.bytes.empty() && response.slices.empty())
      pieces[count++] = kj::arrayPtr(response.bytes.data(), response.bytes.size());
  }
  if (count > 0) co_await stream_->write(kj::arrayPtr(pieces.data(), count));
  if (!answers.back()->response.slices.empty()) co_await sendWithSlices(answers.back()->response);
}

// Small slices are copied, and leave in one write with the headers around them.
Co<void> Connection::sendWithSlices(Response& response) {
  size_t smallBytes = response.bytes.size();
  bool hasLarge = false;
  for (const FileSlice& slice : response.slices) {
    hasLarge |= slice.length > kCopiedSliceBytesMax;
    if (slice.length <= kCopiedSliceBytesMax) smallBytes += slice.length;
  }
  BufferPool& pool = server_.pool();
  const size_t gatheredMax = std::min(smallBytes, pool.spent() ? kCopiedSliceBytesMax : kGatherBytesMax);
  pool.count(gatheredMax);
  KJ_DEFER(pool.uncount(gatheredMax));
  Buffer gathered;
  gathered.reserve(gatheredMax);
  if (hasLarge) stream_->cork(true);
  size_t from = 0;
  const auto gatherHeadUpTo = [&](size_t end) {
    gathered.insert(gathered.end(), response.bytes.data() + from, response.bytes.data() + end);
    from = end;
  };
  for (size_t i = 0; i < response.slices.size(); ++i) {
    gatherHeadUpTo(response.splices[i].at);
    FileSlice& slice = response.slices[i];
    const bool isSmall = slice.length <= kCopiedSliceBytesMax;
    if (!isSmall || gathered.size() + slice.length > gatheredMax) {
      std::vector<kj::ArrayPtr<const kj::byte>> pieces{kj::arrayPtr(gathered.data(), gathered.size())};
      if (!isSmall && slice.plain)
        for (const Bytes piece : slice.plain->pieces) pieces.emplace_back(piece.data(), piece.size());
      co_await stream_->write(kj::arrayPtr(pieces.data(), pieces.size()));
      gathered.clear();
    }
    if (isSmall)
      appendSlice(slice, gathered);
    else if (!slice.plain)
      co_await stream_->sendFile(*slice.file, slice.position, slice.length);
    slice.file.reset();
  }
  gatherHeadUpTo(response.bytes.size());
  if (!gathered.empty()) co_await stream_->write(gathered.data(), gathered.size());
  if (hasLarge) stream_->cork(false);
}

}  // namespace mq::kafka
