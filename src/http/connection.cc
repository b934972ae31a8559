#include "http/connection.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <kj/compat/http.h>
#include <kj/compat/url.h>

#include "config/text.h"
#include "http/problem.h"
#include "runtime/tasks.h"

namespace mq::http {
namespace {

// A client that is still sending a refused request would lose the response if the connection closed at once.
constexpr size_t kDiscardedBytesMax = 64_MiB;
constexpr Duration kDiscardTime = 2s;
// A client that needs longer for one piece of a response has stopped reading.
constexpr size_t kPieceBytes = 64_KiB;
constexpr Duration kStallTime = 5s;
constexpr Duration kSlowReadTime = 15s;  // how long a client that does read may keep others waiting for its memory

kj::Duration kjDuration(Duration duration) { return duration.count() * kj::NANOSECONDS; }
std::string fromKj(kj::StringPtr text) { return {text.cStr(), text.size()}; }

// KJ reuses the memory of the head for a chunked body, so the request is a copy.
Request copyRequest(kj::HttpMethod method, kj::StringPtr target, const kj::HttpHeaders& headers) {
  std::string path = fromKj(target), authority;
  if (!path.starts_with('/')) {  // the absolute form (RFC 9112, 3.2.2)
    auto parsed = kj::Url::tryParse(target, kj::Url::HTTP_PROXY_REQUEST, {.percentDecode = false, .allowEmpty = true});
    KJ_IF_MAYBE (url, parsed) {
      path = fromKj(url->toString(kj::Url::HTTP_REQUEST));
      authority = fromKj(url->host);
    }
  }
  Request request(fromKj(kj::str(method)), path);
  headers.forEach([&](kj::StringPtr name, kj::StringPtr value) {
    std::string& values = request.headers[config::lowerCase(fromKj(name))];
    values.append(values.empty() ? "" : ", ").append(value.cStr(), value.size());
  });
  if (!authority.empty()) request.headers["host"] = authority;
  return request;
}

// KJ does not report the version. It parses a head in place, so the version lies between the target and the headers.
bool isHttp10(kj::StringPtr target, const kj::HttpHeaders& headers) {
  constexpr uintptr_t kHeadBytesMax = 128_KiB;
  const kj::StringPtr host = headers.get(kj::HttpHeaderId::HOST).orDefault(kj::StringPtr());
  const uintptr_t between = reinterpret_cast<uintptr_t>(host.begin()) - reinterpret_cast<uintptr_t>(target.end());
  if (host.size() == 0 || between == 0 || between > kHeadBytesMax) return false;
  return std::string_view(target.end(), between).substr(1).starts_with("HTTP/1.0");
}

// KJ's server holds no more than one connection here, so that draining the server ends this connection.
class Connection final : private kj::HttpService,
                         private kj::HttpServerErrorHandler,
                         private kj::HttpServerCallbacks,
                         private Exchange {
 public:
  Connection(Shard& shard, const Options& options, Stream& stream, ConnectionTable::Entry& entry,
             RequestHandler handler)
      : shard_(shard),
        options_(options),
        stream_(stream),
        entry_(entry),
        handler_(std::move(handler)),
        retireAt_(shard.now() + options.connectionTimeout / 2),
        cutAt_(shard.now() + options.connectionTimeout),
        server_(shard.timer(), headerTable_, *this, settings()) {}

  Co<void> run() {
    kj::Promise<void> ended = expire().exclusiveJoin(kj::mv(finished_.promise));
    co_await server_.listenHttpCleanDrain(stream_).ignoreResult().exclusiveJoin(kj::mv(ended));
    if (!isClosing_ || options_.api == nullptr) co_return;
    stream_.shutdownWrite();
    kj::Promise<void> discarding = discardInput();
    co_await shard_.within(kDiscardTime, kj::mv(discarding));
  }

 private:
  kj::HttpServerSettings settings() {
    kj::HttpServerSettings settings;
    settings.headerTimeout = kjDuration(options_.headTimeout);
    settings.pipelineTimeout = kjDuration(options_.idleTimeout);
    settings.errorHandler = static_cast<kj::HttpServerErrorHandler&>(*this);
    settings.callbacks = static_cast<kj::HttpServerCallbacks&>(*this);
    if (options_.api != nullptr) {
      settings.canceledUploadGraceBytes = kDiscardedBytesMax;
      settings.canceledUploadGracePeriod = kjDuration(kDiscardTime);
    }
    return settings;
  }

  Co<void> discardInput() {
    char block[16_KiB];
    for (size_t left = kDiscardedBytesMax; left > 0; left -= sizeof block)
      if (co_await stream_.tryRead(block, sizeof block, sizeof block) < sizeof block) break;
  }

  Co<void> expire() {
    while (shard_.now() < cutAt_) co_await shard_.after(cutAt_ - shard_.now());
    kj::throwFatalException(deadlinePassed());
  }

  // Ends the connection after its last response. A draining KJ server would go on with the bytes that it has read.
  kj::Promise<void> finish() {
    finished_.fulfiller->fulfill();
    return kj::NEVER_DONE;
  }

  kj::Promise<void> request(kj::HttpMethod method, kj::StringPtr url, const kj::HttpHeaders& headers,
                            kj::AsyncInputStream& requestBody, Response& response) override {
    if (isClosing_) return finish();
    entry_.renew();
    request_ = copyRequest(method, url, headers);
    takesChunks_ = !isHttp10(url, headers);
    body_ = &requestBody;
    response_ = &response;
    // KJ ignores the Connection header, and it would take the trailer of a chunked body for the next request.
    if (config::lowerCase(request_->header("connection")) == "close" ||
        !request_->header("transfer-encoding").empty() || !takesChunks_ || shard_.now() >= retireAt_)
      closeAfterResponse();
    return answer();
  }

  Co<void> answer() {
    KJ_DEFER({
      memory_.reset();
      output_ = nullptr;
    });
    const kj::Promise<void> watching = displaceIfSlow();
    co_await handler_(*this);
    request_.reset();
    if (output_.get() == nullptr) co_await finish();  // the response went directly to the socket
  }

  kj::Promise<void> handleClientProtocolError(kj::HttpHeaders::ProtocolError error, Response&) override {
    // KJ answers an unknown method with 501, but it is the client's mistake.
    const bool isUnknownMethod = error.statusCode == 501 && options_.api != nullptr;
    return refuseHead(isUnknownMethod ? 400 : error.statusCode, fromKj(error.description));
  }

  kj::Promise<void> handleApplicationError(kj::Exception exception, kj::Maybe<Response&> response) override {
    if (exception.getType() == kj::Exception::Type::DISCONNECTED) return kj::READY_NOW;
    if (!request_) {
      return refuseHead(
          400,
          "The head of the request is larger than 64 KiB, or its Content-Length or Transfer-Encoding is not valid.");
    }
    shard_.log().warning("http-failed", "an HTTP request failed: {}", describe(exception));
    if (response == nullptr) return kj::READY_NOW;
    return send({500, kPlainType, "the request failed; see the node's log\n"}).attach(kj::defer([this] {
      output_ = nullptr;
    }));
  }

  // KJ offers no response for a head that is too large, so this writes to the socket.
  Co<void> refuseHead(unsigned status, std::string why) {
    if (!std::exchange(isClosing_, true)) {
      Answer refusal{status, kPlainType, why + "\n"};
      if (options_.api != nullptr) refusal = problemAnswer({status, {Error::invalidRequest, why}});
      refusal.headers.emplace_back("Content-Length", std::to_string(refusal.body.size()));
      co_await sendToSocket(refusal);
    }
    co_await finish();
  }

  bool shouldClose() override { return isClosing_; }

  const Request& request() const override { return *request_; }
  kj::AsyncInputStream& body() override { return *body_; }
  Stream& socket() override { return stream_; }

  kj::Promise<void> send(Answer answer) override { return sendWhole(std::move(answer)); }
  kj::Promise<void> write(std::string_view text) override { return writePieces(text); }

  kj::Promise<void> sendHead(const Answer& answer) override {
    if (!takesChunks_) return sendToSocket(answer);
    output_ = response_->send(answer.status, reasonOf(answer.status), headersOf(answer));
    return kj::READY_NOW;
  }

  api::Budget::Share& countMemory(api::Budget& budget, const security::Principal& client) override {
    return memory_.emplace(budget, client);
  }
  void protect(bool isProtected) override { entry_.renew(isProtected); }
  bool isFirstCall() override { return !std::exchange(hasCalled_, true); }

  void closeAfterResponse() override {
    if (!std::exchange(isClosing_, true)) drained_ = server_.drain();
  }
  void renewDeadline(Duration extra) override {
    cutAt_ = std::max(cutAt_, shard_.now() + options_.connectionTimeout + extra);
  }

  Co<void> sendWhole(Answer answer) {
    if (memory_) memory_->resize(answer.body.size());
    output_ = response_->send(answer.status, reasonOf(answer.status), headersOf(answer), answer.body.size());
    co_await writePieces(answer.body);
  }

  // Begins a response that ends with the connection.
  Co<void> sendToSocket(Answer answer) {
    answer.headers.emplace_back("Connection", "close");
    const std::string text =
        fromKj(headersOf(answer).serializeResponse(answer.status, reasonOf(answer.status))) + answer.body;
    co_await stream_.write(text.data(), text.size());
  }

  Co<void> writePieces(std::string_view text) {
    kj::AsyncOutputStream& output = output_.get() != nullptr ? *output_ : stream_;
    const Instant slowFrom = shard_.now() + options_.connectionTimeout / 3;  // the first pieces only fill buffers
    for (size_t at = 0; at < text.size(); at += kPieceBytes) {
      const std::string_view piece = text.substr(at, kPieceBytes);
      writingSince_ = shard_.now();
      co_await output.write(piece.data(), piece.size());
      if (shard_.now() >= slowFrom) renewDeadline({});
    }
    writingSince_.reset();
  }

  Co<void> displaceIfSlow() {
    for (Instant wantedSince = shard_.now();;) {
      co_await shard_.after(1s);
      const Instant now = shard_.now();
      if (!writingSince_ || !memory_ || !memory_->isWanted())
        wantedSince = now;
      else if (now - *writingSince_ >= kStallTime || now - wantedSince >= kSlowReadTime)
        break;
    }
    entry_.displace();
  }

  kj::HttpHeaders headersOf(const Answer& answer) const {
    kj::HttpHeaders headers(headerTable_);
    headers.set(kj::HttpHeaderId::CONTENT_TYPE, kj::heapString(answer.type.data(), answer.type.size()));
    for (const auto& [name, value] : answer.headers) headers.add(name, kj::StringPtr(value.c_str()));
    return headers;
  }

  Shard& shard_;
  const Options& options_;
  Stream& stream_;
  ConnectionTable::Entry& entry_;
  const RequestHandler handler_;
  const Instant retireAt_;
  Instant cutAt_;
  bool isClosing_ = false;
  bool hasCalled_ = false;
  kj::PromiseFulfillerPair<void> finished_ = kj::newPromiseAndFulfiller<void>();

  // Of the request that is being answered.
  std::optional<Request> request_;
  bool takesChunks_ = true;
  kj::AsyncInputStream* body_ = nullptr;
  Response* response_ = nullptr;
  kj::Own<kj::AsyncOutputStream> output_;  // it must not outlive the promise that KJ has for the request
  std::optional<api::Budget::Share> memory_;
  std::optional<Instant> writingSince_;  // of the piece that the client has not taken yet

  const kj::HttpHeaderTable headerTable_;
  kj::HttpServer server_;
  kj::Promise<void> drained_ = nullptr;
};

}  // namespace

Co<void> serveConnection(Shard& shard, const Options& options, kj::Own<Stream> stream, ConnectionTable::Entry& entry,
                         RequestHandler handler) {
  Connection connection(shard, options, *stream, entry, std::move(handler));
  co_await connection.run();
}

}  // namespace mq::http
