#include "link/source_connection.h"

#include <algorithm>

#include "base/escape.h"
#include "runtime/send_progress.h"
#include "runtime/tasks.h"
#include "runtime/tls_stream.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/framing.h"
#include "wire/metadata_request.h"
#include "wire/sasl_authenticate_request.h"
#include "wire/sasl_authenticate_response.h"
#include "wire/sasl_handshake_request.h"
#include "wire/sasl_handshake_response.h"

namespace mq::link {
namespace {

constexpr Duration kOpeningStepTimeout = 5s;
constexpr Duration kConnectionIdleMax = 120s;  // a firewall may forget an idle connection without closing it
constexpr std::string_view kClosedByBroker = "the broker closed the connection";

}  // namespace

Failure SourceConnection::failed(Error error, std::string_view why) const {
  return {error, escapeText(fmt::format("{}: {}", address_.toString(), why.substr(0, 1000)))};
}

Failure SourceConnection::failed(const kj::Exception& exception) const {
  if (exception.getType() == kj::Exception::Type::OVERLOADED)
    return failed(Error::requestTimedOut, "no response in time");
  return failed(Error::networkException, describe(exception));
}

Failure SourceConnection::loginFailed(std::string_view why) const {
  return failed(Error::saslAuthenticationFailed, fmt::format("the login failed: {}", why));
}

template <class Request>
Co<Result<ResponseFrame>> SourceConnection::sendSmall(const Request& request, typename Request::Response& response) {
  return send({Request::kDescriptor, &request, Request::Response::kDescriptor, &response},
              {.timeout = kOpeningStepTimeout, .responseBytesMax = 1_MiB});
}

Co<Result<wire::MetadataResponse>> SourceConnection::open() {
  Result<void> done = co_await connect();
  if (done && settings_.usesTls) done = co_await startTls();
  if (done) done = co_await learnVersions();
  if (done && !settings_.mechanism.empty()) done = co_await logIn();
  if (!done) co_return done.failure();

  wire::MetadataRequest request;
  request.topics.emplace();
  wire::MetadataResponse response;
  const Result<ResponseFrame> received = co_await sendSmall(request, response);
  if (received.errorCode() == Error::networkException && settings_.mechanism.empty())
    co_return failure(Error::networkException, "{}; if it requires a login, set security.protocol",
                      received.failure().message);
  if (!received) co_return received.failure();
  if (!response.clusterId || response.clusterId->empty())
    co_return failed(Error::networkException, "the broker names no cluster id");
  co_return std::move(response);
}

Co<Result<void>> SourceConnection::connect() {
  std::vector<Address> candidates;
  Result<void> outcome;
  try {
    candidates = co_await shard_.within(30s, shard_.network().lookUp(address_));
  } catch (const kj::Exception& exception) {
    outcome = failed(exception);
  }
  for (const Address& candidate : candidates) {
    try {
      stream_ = co_await shard_.within(kOpeningStepTimeout, shard_.network().connect(candidate));
      co_return Result<void>();
    } catch (const kj::Exception& exception) {
      const bool namesAddress = candidate == address_ && isRefused(exception);
      outcome = namesAddress ? Failure(Error::networkException, describe(exception)) : failed(exception);
    }
  }
  co_return outcome;
}

Co<Result<void>> SourceConnection::startTls() {
  try {
    auto load = [settings = settings_, &files = shard_.files()] { return settings.loadTls(files); };
    const auto tls = co_await shard_.within(kOpeningStepTimeout, shard_.run(Pool::read, std::move(load)));
    if (!tls) co_return failed(Error::saslAuthenticationFailed, tls.failure().message);
    kj::Promise<kj::Own<Stream>> handshake = connectTls(
        shard_, Pool::login, kj::mv(stream_), std::make_shared<TlsPort>(tls->context), address_.host, tls->checksHost);
    stream_ = co_await shard_.within(kOpeningStepTimeout, kj::mv(handshake));
  } catch (const kj::Exception& exception) {
    if (exception.getType() != kj::Exception::Type::FAILED) co_return failed(exception);
    co_return failed(Error::saslAuthenticationFailed, "the TLS handshake failed: " + describe(exception));
  }
  co_return Result<void>();
}

Co<Result<void>> SourceConnection::learnVersions() {
  versions_[wire::ApiVersionsRequest::kApiKey] = {3, 3};  // since Kafka 2.4
  // Only a client of this name gets another mq's own requests, and its lz4 batches as they are stored.
  const wire::ApiVersionsRequest request{.clientSoftwareName = "mq", .clientSoftwareVersion = "link"};
  wire::ApiVersionsResponse response;
  const Result<ResponseFrame> received = co_await sendSmall(request, response);
  if (!received)
    co_return failure(Error::networkException,
                      "{}; check that this is a Kafka listener {} TLS, of version 2.4 or later",
                      received.failure().message, settings_.usesTls ? "with" : "without");
  if (response.errorCode != Error::none) co_return failed(Error::networkException, meaningOf(response.errorCode));
  for (const auto& api : response.apiKeys) versions_[api.apiKey] = {api.minVersion, api.maxVersion};
  co_return Result<void>();
}

Co<Result<void>> SourceConnection::logIn() {
  const auto token = std::make_shared<security::KeptToken>(token_);  // a copy, because another thread renews it
  auto begin = [settings = settings_, &files = shard_.files(), host = address_.host, token, now = shard_.wallNow()] {
    return settings.beginLogin(files, host, *token, now);
  };
  // It may wait for a token endpoint or a KDC. A silent KDC would occupy the few threads of tiered reads.
  auto begun = co_await shard_.run(settings_.kerberos.empty() ? Pool::download : Pool::plugin, std::move(begin));
  token_ = *token;
  if (begun.errorCode() == Error::networkException) co_return failed(Error::networkException, begun.failure().message);
  if (!begun) co_return loginFailed(begun.failure().message);
  const auto client = std::make_shared<security::SaslClient>(std::move(*begun));

  const wire::SaslHandshakeRequest handshake{.mechanism = settings_.mechanism};
  wire::SaslHandshakeResponse offer;
  Result<ResponseFrame> received = co_await sendSmall(handshake, offer);
  if (!received && received.errorCode() != Error::unsupportedVersion) co_return received.failure();
  if (!received || offer.errorCode != Error::none) {
    co_return loginFailed(offer.mechanisms.empty()
                              ? "the listener has no SASL"
                              : fmt::format("the listener offers only {}", fmt::join(offer.mechanisms, ", ")));
  }
  for (std::optional<std::string> message = client->first; message;) {
    const Instant sent = shard_.now();
    const wire::SaslAuthenticateRequest request{.authBytes = asBytes(*message)};
    wire::SaslAuthenticateResponse response;
    received = co_await sendSmall(request, response);
    if (!received) co_return received.failure();
    if (response.errorCode != Error::none) token_ = {};
    if (response.errorCode != Error::none && client->afterRefusal)
      co_await shard_.run(Pool::login, client->afterRefusal);
    if (response.errorCode != Error::none)
      co_return loginFailed(response.errorMessage.value_or(std::string(meaningOf(response.errorCode))));
    if (response.sessionLifetimeMs > 0)
      loginEnds_ = sent + std::chrono::milliseconds(std::min<int64_t>(response.sessionLifetimeMs, INT32_MAX) * 3 / 4);
    auto step = [client, challenge = std::string(asText(response.authBytes))] { return client->next(challenge); };
    auto next = co_await shard_.run(Pool::login, std::move(step));
    if (!next) co_return loginFailed(next.failure().message);
    message = std::move(*next);
  }
  co_return Result<void>();
}

int16_t commonVersion(const ServedVersions& served, const wire::Message& request, int16_t versionMax) {
  const auto range = served.find(request.number);
  if (range == served.end()) return -1;
  const int16_t version = std::min({versionMax, request.versions.last, range->second.last});
  return request.versions.contains(version) && range->second.contains(version) ? version : int16_t{-1};
}

bool SourceConnection::isReusable() {
  const Instant now = shard_.now();
  if (now - lastUsed_ > kConnectionIdleMax || (loginEnds_ && now >= *loginEnds_)) return false;
  uint8_t unexpected[1];
  bool isOpen = true;
  return stream_->readNow(unexpected, &isOpen) == 0 && isOpen;
}

Co<Result<ResponseFrame>> SourceConnection::send(Exchange exchange, CallOptions options) {
  const int16_t version = commonVersion(versions_, exchange.requestType, options.versionMax);
  if (version < 0)
    co_return failed(Error::unsupportedVersion,
                     fmt::format("the broker serves no usable version of {}", exchange.requestType.name));
  try {
    kj::Promise<Result<ResponseFrame>> pending = transfer(exchange, version, options.responseBytesMax);
    co_return co_await pending.exclusiveJoin(failWhenSilent(options.timeout));
  } catch (const kj::Exception& exception) {
    co_return failed(exception);
  }
}

Co<Result<ResponseFrame>> SourceConnection::failWhenSilent(Duration limit) {
  SendProgress request;
  for (lastUsed_ = shard_.now(); shard_.now() - lastUsed_ < limit;) {
    co_await shard_.after(std::min(lastUsed_ + limit - shard_.now(), limit / 4));
    if (request.hasAdvanced(*stream_)) lastUsed_ = shard_.now();
  }
  co_return failed(deadlinePassed());
}

Co<Result<ResponseFrame>> SourceConnection::transfer(Exchange exchange, int16_t version, size_t responseBytesMax) {
  correlation_ = correlation_ % INT32_MAX + 1;
  const wire::RequestHeader header{.requestApiKey = exchange.requestType.number,
                                   .requestApiVersion = version,
                                   .correlationId = correlation_,
                                   .clientId = settings_.clientId};
  Buffer request(4);
  Result<void> coded = wire::encodeRequestHeader(header, request);
  if (coded) coded = wire::encodeFrom(exchange.requestType, exchange.request, version, request, nullptr);
  if (!coded) co_return failed(Error::unsupportedVersion, coded.failure().message);
  ByteWriter(request).patchInt32(0, static_cast<int32_t>(request.size() - 4));
  co_await stream_->write(request.data(), request.size());

  uint8_t length[4];
  size_t count = co_await stream_->tryRead(length, sizeof length, sizeof length);
  if (count < sizeof length) co_return failed(Error::networkException, kClosedByBroker);
  const size_t size = loadBigEndian<uint32_t>(length);
  if (size > responseBytesMax)
    co_return failed(Error::messageTooLarge,
                     fmt::format("a response has {} bytes, and the limit is {}", size, responseBytesMax));
  ResponseFrame response{version, std::make_unique_for_overwrite<uint8_t[]>(size)};
  for (size_t done = 0; done < size; done += count) {
    lastUsed_ = shard_.now();
    count = co_await stream_->tryRead(response.frame.get() + done, 1, size - done);
    if (count == 0) co_return failed(Error::networkException, kClosedByBroker);
  }

  ByteReader reader(Bytes(response.frame.get(), size));
  if (wire::decodeResponseHeader(header.requestApiKey, version, reader).value_or(0) != correlation_)
    co_return failed(Error::networkException, "a response does not belong to its request");
  wire::DecodeCost cost{.bytesMax = 256_MiB};
  coded = wire::decodeInto(exchange.responseType, reader, version, exchange.response, &cost);
  if (!coded) co_return failed(Error::networkException, "a response is invalid: " + coded.failure().message);
  lastUsed_ = shard_.now();
  co_return std::move(response);
}

}  // namespace mq::link
