#include "http/server.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <kj/compat/http.h>

#include "config/text.h"
#include "http/api_front.h"
#include "http/probes.h"
#include "http/problem.h"
#include "runtime/tasks.h"
#include "runtime/tls_stream.h"

namespace mq::http {
namespace {

// A client that is still sending a refused request would lose the response if the connection closed at once.
constexpr size_t kDiscardedBytesMax = 64_MiB;
constexpr Duration kDiscardTime = 2s;

kj::Duration kjDuration(Duration duration) { return duration.count() * kj::NANOSECONDS; }
std::string fromKj(kj::StringPtr text) { return {text.cStr(), text.size()}; }

// What all connections share.
struct Site {
  Shard& shard;
  const Options options;
  const Providers providers;
  const kj::HttpHeaderTable headerTable = {};
  std::optional<ApiFront> api = {};
  size_t open = 0;

  // The API has connections of its own, so that its clients leave room for the probes.
  size_t connectionsMax() const { return options.connectionsMax + (api ? ApiFront::kConnectionsMax : 0); }
};

// One connection. KJ's server holds no more than one here, so that draining the server ends this connection.
class Connection final : private kj::HttpService,
                         private kj::HttpServerErrorHandler,
                         private kj::HttpServerCallbacks,
                         private Exchange {
 public:
  Connection(Site& site, kj::Own<Stream> stream)
      : site_(site),
        stream_(kj::mv(stream)),
        retireAt_(site.shard.now() + site.options.connectionTimeout / 2),
        cutAt_(site.shard.now() + site.options.connectionTimeout),
        server_(site.shard.timer(), site.headerTable, *this, settings()) {}

  Co<void> run() {
    co_await server_.listenHttpCleanDrain(*stream_).ignoreResult().exclusiveJoin(expire());
    if (!isHeadRefused_ || !site_.api) co_return;
    stream_->shutdownWrite();
    kj::Promise<void> discarding = discardInput();
    co_await site_.shard.within(kDiscardTime, kj::mv(discarding));
  }

 private:
  kj::HttpServerSettings settings() {
    kj::HttpServerSettings settings;
    settings.headerTimeout = kjDuration(site_.options.headTimeout);
    settings.pipelineTimeout = kjDuration(site_.options.idleTimeout);
    settings.errorHandler = static_cast<kj::HttpServerErrorHandler&>(*this);
    settings.callbacks = static_cast<kj::HttpServerCallbacks&>(*this);
    if (site_.api) {
      settings.canceledUploadGraceBytes = kDiscardedBytesMax;
      settings.canceledUploadGracePeriod = kjDuration(kDiscardTime);
    }
    return settings;
  }

  Co<void> discardInput() {
    char block[16_KiB];
    for (size_t left = kDiscardedBytesMax; left > 0; left -= sizeof block)
      if (co_await stream_->tryRead(block, sizeof block, sizeof block) < sizeof block) break;
  }

  Co<void> expire() {
    while (site_.shard.now() < cutAt_) co_await site_.shard.after(cutAt_ - site_.shard.now());
    kj::throwFatalException(deadlinePassed());
  }

  kj::Promise<void> request(kj::HttpMethod method, kj::StringPtr url, const kj::HttpHeaders& headers,
                            kj::AsyncInputStream& requestBody, Response& response) override {
    // KJ reuses the memory of the head for a chunked body, so the request is a copy.
    request_.emplace(fromKj(kj::str(method)), fromKj(url));
    headers.forEach([this](kj::StringPtr name, kj::StringPtr value) {
      std::string& values = request_->headers[config::lowerCase(fromKj(name))];
      values.append(values.empty() ? "" : ", ").append(value.cStr(), value.size());
    });
    body_ = &requestBody;
    response_ = &response;
    // KJ does not look at the header: a client that reads to the end would wait for the idle timeout.
    if (config::lowerCase(request_->header("connection")) == "close" || site_.shard.now() >= retireAt_ ||
        (site_.api && site_.open > ApiFront::kConnectionsMax))
      closeAfterResponse();
    return answer();
  }

  Co<void> answer() {
    if (isProbe(*request_)) {
      Answer page = co_await answerProbe(site_.shard, site_.options, site_.providers, *request_);
      co_await send(std::move(page));
    } else if (site_.api) {
      co_await site_.api->answer(*this);
    } else {
      co_await send({404, kPlainType, "not found; try /livez, /readyz?verbose, /metrics\n"});
    }
    request_.reset();
  }

  kj::Promise<void> handleClientProtocolError(kj::HttpHeaders::ProtocolError error, Response& response) override {
    response_ = &response;
    isHeadRefused_ = true;
    if (!site_.api) return send({error.statusCode, kPlainType, fromKj(error.description) + "\n"});
    // KJ answers an unknown method with 501, but it is the client's mistake.
    const unsigned status = error.statusCode == 501 ? 400 : error.statusCode;
    return send(problemAnswer({status, {Error::invalidRequest, fromKj(error.description)}}));
  }

  kj::Promise<void> handleApplicationError(kj::Exception exception, kj::Maybe<Response&> response) override {
    if (exception.getType() == kj::Exception::Type::DISCONNECTED) return kj::READY_NOW;
    if (!request_) return refuseHead();
    site_.shard.log().warning("http-failed", "an HTTP request failed: {}", describe(exception));
    if (response == nullptr) return kj::READY_NOW;
    return send({500, kPlainType, "the request failed; see the node's log\n"});
  }

  // KJ has thrown while it read a head. It offers no response for a head that is too large, so this writes to the
  // socket.
  Co<void> refuseHead() {
    isHeadRefused_ = true;
    const Answer problem = problemAnswer(Failure(
        Error::invalidRequest,
        "The head of the request is larger than 64 KiB, or its Content-Length or Transfer-Encoding is not valid."));
    const std::string text =
        fmt::format("HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: {}\r\nContent-Length: {}\r\n\r\n{}",
                    problem.type, problem.body.size(), problem.body);
    co_await stream_->write(text.data(), text.size());
  }

  bool shouldClose() override { return isClosing_; }

  const Request& request() const override { return *request_; }
  kj::AsyncInputStream& body() override { return *body_; }
  Stream& socket() override { return *stream_; }

  kj::Promise<void> send(Answer answer) override { return sendWhole(std::move(answer)); }
  kj::Own<kj::AsyncOutputStream> sendHead(const Answer& answer) override { return begin(answer, nullptr); }

  void closeAfterResponse() override {
    if (!std::exchange(isClosing_, true)) drained_ = server_.drain();
  }
  void renewDeadline(Duration extra) override {
    cutAt_ = std::max(cutAt_, site_.shard.now() + site_.options.connectionTimeout + extra);
  }

  Co<void> sendWhole(Answer answer) {
    kj::Own<kj::AsyncOutputStream> output = begin(answer, answer.body.size());
    if (!answer.body.empty()) co_await output->write(answer.body.data(), answer.body.size());
  }

  kj::Own<kj::AsyncOutputStream> begin(const Answer& answer, kj::Maybe<uint64_t> length) {
    kj::HttpHeaders headers(site_.headerTable);
    headers.set(kj::HttpHeaderId::CONTENT_TYPE, kj::heapString(answer.type.data(), answer.type.size()));
    for (const auto& [name, value] : answer.headers) headers.add(name, kj::StringPtr(value.c_str()));
    return response_->send(answer.status, reasonOf(answer.status), headers, length);
  }

  Site& site_;
  kj::Own<Stream> stream_;
  const Instant retireAt_;
  Instant cutAt_;
  bool isClosing_ = false;
  bool isHeadRefused_ = false;
  std::optional<Request> request_;  // while it is being answered
  kj::AsyncInputStream* body_ = nullptr;
  Response* response_ = nullptr;
  kj::HttpServer server_;
  kj::Promise<void> drained_ = nullptr;
};

}  // namespace

class Server::Impl {
 public:
  Impl(Shard& shard, Options options, Providers providers)
      : shard_(shard),
        site_{shard, std::move(options), std::move(providers)},
        listener_(shard.network().listen(site_.options.listen)),
        tasks_(shard.log(), "http") {
    if (site_.options.api != nullptr) site_.api.emplace(shard, site_.options, site_.providers);
    tasks_.add(acceptAll());
  }

  const Address& local() const { return listener_->local(); }

 private:
  Co<void> acceptAll() {
    while (true) {
      const int descriptor = co_await listener_->acceptDescriptor();
      kj::Own<Stream> stream = shard_.network().adopt(descriptor);
      const bool isReserved = shard_.network().isReserved(descriptor, Port::http);
      if (isReserved || site_.open >= site_.connectionsMax()) {
        shard_.log().warning("http-connections", "refused an HTTP connection from {}: {}", stream->peer().toString(),
                             isReserved ? "the remaining file descriptors are reserved for logs and peers"
                                        : fmt::format("{} are open, which is the limit", site_.open));
        continue;
      }
      tasks_.add(serve(kj::mv(stream)));
    }
  }

  Co<void> serve(kj::Own<Stream> stream) {
    ++site_.open;
    KJ_DEFER(--site_.open);
    std::string peer = stream->peer().toString();
    try {
      if (site_.options.tls != nullptr) {
        kj::Promise<kj::Own<Stream>> secured = acceptTls(shard_, Pool::compute, kj::mv(stream), site_.options.tls);
        stream = co_await shard_.within(site_.options.headTimeout, kj::mv(secured));
      }
    } catch (const kj::Exception& exception) {
      if (exception.getType() != kj::Exception::Type::DISCONNECTED)
        shard_.log().warning("http-tls-failed", "TLS handshake with {}: {}", peer, describe(exception));
      co_return;
    }
    try {
      Connection connection(site_, kj::mv(stream));
      co_await connection.run();
    } catch (const kj::Exception& exception) {
      // A peer that left, sent noise or fell asleep is its own trouble.
      shard_.log().debug("http-closed", "connection from {}: {}", peer, describe(exception));
    }
  }

  Shard& shard_;
  Site site_;
  kj::Own<Listener> listener_;
  Tasks tasks_;
};

Server::Server(Shard& shard, Options options, Providers providers)
    : impl_(std::make_unique<Impl>(shard, std::move(options), std::move(providers))) {}
Server::~Server() noexcept(false) = default;

const Address& Server::local() const { return impl_->local(); }

}  // namespace mq::http
