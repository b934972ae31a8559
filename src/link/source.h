// Source: the Kafka client with which one shard calls the source cluster of a link.
//
// Each call has a connection to itself, so calls may overlap, and dropping a promise cancels only that call. Idle
// connections are kept. A new one completes TLS, asks for the API versions, logs in and checks the cluster id.
//
// No promise rejects, and no request is sent twice. The error codes inside a response are left to the caller.
//   resourceNotFound          this broker has no [link.NAME]
//   networkException          the source is unreachable, has closed the connection, or sent an invalid response
//   requestTimedOut           the deadline has passed
//   saslAuthenticationFailed  TLS or the login failed
//   inconsistentClusterId     the address leads to another cluster
//   brokerNotAvailable        the source has no live broker with this id
//   unsupportedVersion        the source has no version of the request that can carry its fields
//   messageTooLarge           the response exceeds responseBytesMax
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/broker_settings.h"
#include "link/source_view.h"
#include "link/status.h"
#include "runtime/shard.h"
#include "wire/descriptor.h"
#include "wire/metadata_response.h"

namespace mq::link {

class SourceConnection;

inline constexpr int32_t kAnyBroker = -1;  // the one with the newest metadata in the last survey()

struct CallOptions {
  int16_t versionMax = INT16_MAX;
  Duration timeout = 10s;  // without a byte of the response; connecting has a limit of its own
  size_t responseBytesMax = 128 << 20;
};

// The bytes of a response. Its `bytes` and `records` fields are views of them.
struct ResponseFrame {
  int16_t apiVersion = -1;
  std::shared_ptr<uint8_t[]> frame = nullptr;

  MutableBytes writable(Bytes field) const {
    return field.empty() ? MutableBytes() : MutableBytes(frame.get() + (field.data() - frame.get()), field.size());
  }
};

template <class Response>
struct Reply : Response, ResponseFrame {};

// A request and the place for its response, without their types.
struct Exchange {
  const wire::Message& requestType;
  const void* request;
  const wire::Message& responseType;
  void* response;
};

Problem problemOf(Error error);  // of a failed call, or of an error code in a response

class Source {
 public:
  // Does no I/O. An empty `clusterId` accepts the cluster that responds first. It must outlive its promises.
  Source(Shard& shard, const config::BrokerConfig& config, std::string link, std::string clusterId);
  ~Source() noexcept(false);
  KJ_DISALLOW_COPY(Source);

  const std::string& clusterId() const { return clusterId_; }

  // Uses the highest version that both sides have.
  template <class Request>
  Co<Result<Reply<typename Request::Response>>> call(Request request, int32_t broker = kAnyBroker,
                                                     CallOptions options = {}) {
    using Response = typename Request::Response;
    Reply<Response> reply;
    const Exchange exchange{Request::kDescriptor, &request, Response::kDescriptor, static_cast<Response*>(&reply)};
    Result<ResponseFrame> received = co_await send(exchange, broker, options);
    if (!received) co_return received.failure();
    static_cast<ResponseFrame&>(reply) = std::move(*received);
    co_return std::move(reply);
  }
  // The version that call() would use for Request::kDescriptor; -1: the broker does not serve the request.
  Co<Result<int16_t>> versionOf(const wire::Message& request, int32_t broker = kAnyBroker);

  // Likewise for every request. The function stays valid.
  Co<Result<std::function<int16_t(const wire::Message&)>>> versions();

  // Of these topics, or of all. These three create none, and they renew the brokers' addresses.
  Co<Result<wire::MetadataResponse>> metadata(std::optional<std::vector<std::string>> topics);
  // Each call asks the next broker, and waits for it only briefly. Its metadata may be old.
  Co<Result<wire::MetadataResponse>> metadataInTurn(std::vector<std::string> topics);
  // Asks all brokers, also those that only the answers name. It fails only if none responds.
  Co<Result<SourceView>> survey(std::vector<std::string> topics);
  void forgetChoice();  // the next call to kAnyBroker begins with a survey

  Co<Result<int32_t>> coordinatorOf(std::string group);  // also fails with the error code of FindCoordinator

 private:
  using Connection = std::unique_ptr<SourceConnection>;
  Co<Result<ResponseFrame>> send(Exchange exchange, int32_t broker, CallOptions options);
  Co<Result<ResponseFrame>> sendOn(Connection connection, Exchange exchange, CallOptions options);
  Co<Result<wire::MetadataResponse>> metadataAt(Address address, std::vector<std::string> topics);
  kj::Promise<void> probe(const Address& address);
  Co<Result<Connection>> connectTo(int32_t broker);
  Co<Result<Connection>> connectToAny();
  Co<Result<Connection>> connect(Address address);
  void keep(Connection connection);
  void learnBrokers(const wire::MetadataResponse& response);

  struct State;
  class Survey;
  Shard& shard_;
  const std::string link_;
  std::string clusterId_;
  kj::Own<State> state_;
};

}  // namespace mq::link
