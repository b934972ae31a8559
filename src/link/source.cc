#include "link/source.h"

#include <algorithm>

#include "base/escape.h"
#include "link/source_connection.h"
#include "wire/find_coordinator_request.h"
#include "wire/find_coordinator_response.h"
#include "wire/metadata_request.h"

namespace mq::link {

struct Source::State {
  static constexpr size_t kIdlePerAddressMax = 4;
  static constexpr Duration kSearchTime = 8s;  // after which no further address is tried

  explicit State(Result<SourceSettings> given) : settings(std::move(given)) {}

  const Result<SourceSettings> settings;
  security::KeptToken token;
  std::map<int32_t, Address> brokers;
  std::multimap<Address, Connection> idle;
  size_t candidate = 0;  // counts through the addresses; it stays at one that works
};

Problem problemOf(Error error) {
  switch (error) {
    case Error::none: return Problem::none;
    case Error::resourceNotFound: return Problem::notConfigured;
    case Error::networkException:
    case Error::requestTimedOut:
    case Error::brokerNotAvailable: return Problem::unreachable;
    case Error::saslAuthenticationFailed: return Problem::loginFailed;
    case Error::topicAuthorizationFailed:
    case Error::groupAuthorizationFailed:
    case Error::clusterAuthorizationFailed: return Problem::notAuthorized;
    default: return Problem::sourceError;
  }
}

Source::Source(Shard& shard, const config::BrokerConfig& config, std::string link, std::string clusterId)
    : shard_(shard),
      link_(std::move(link)),
      clusterId_(std::move(clusterId)),
      state_(kj::heap<State>(SourceSettings::of(config, link_))) {}

Source::~Source() noexcept(false) {}

Co<Result<ResponseFrame>> Source::send(Exchange exchange, int32_t broker, CallOptions options) {
  Result<Connection> connection = co_await connectTo(broker);
  if (!connection) co_return connection.failure();
  Result<ResponseFrame> response = co_await (*connection)->send(exchange, options);
  if (response) {
    keep(std::move(*connection));
  } else {
    state_->idle.erase((*connection)->address());  // each would take as long to fail
    if (broker == kAnyBroker) ++state_->candidate;
  }
  co_return response;
}

Co<Result<int16_t>> Source::versionOf(const wire::Message& request, int32_t broker) {
  Result<Connection> connection = co_await connectTo(broker);
  if (!connection) co_return connection.failure();
  const int16_t version = commonVersion((*connection)->versions(), request, INT16_MAX);
  keep(std::move(*connection));
  co_return version;
}

Co<Result<std::function<int16_t(const wire::Message&)>>> Source::versions() {
  Result<Connection> connection = co_await connectTo(kAnyBroker);
  if (!connection) co_return connection.failure();
  const std::function<int16_t(const wire::Message&)> lookUp =
      [served = (*connection)->versions()](const wire::Message& request) {
        return commonVersion(served, request, INT16_MAX);
      };
  keep(std::move(*connection));
  co_return lookUp;
}

Co<Result<wire::MetadataResponse>> Source::metadata(std::optional<std::vector<std::string>> topics) {
  wire::MetadataRequest request{.topics = std::nullopt, .allowAutoTopicCreation = false};
  if (topics) {
    request.topics.emplace();
    for (std::string& name : *topics) request.topics->emplace_back().name = std::move(name);
  }
  auto reply = co_await call(std::move(request));
  if (!reply) co_return reply.failure();
  if (reply->errorCode != Error::none)
    co_return failure(reply->errorCode, "the source responds to Metadata with {}", reply->errorCode);
  learnBrokers(*reply);
  wire::MetadataResponse& response = *reply;
  co_return std::move(response);
}

Co<Result<int32_t>> Source::coordinatorOf(std::string group) {
  wire::FindCoordinatorRequest request{.key = group};
  const auto found = co_await call(std::move(request), kAnyBroker, {.versionMax = 3});  // the last with a single key
  if (!found) co_return found.failure();
  if (found->errorCode != Error::none)
    co_return failure(found->errorCode, "the source names no coordinator of group {}: {}", quoteShort(group),
                      meaningOf(found->errorCode));
  state_->brokers[found->nodeId] = {found->host, static_cast<uint16_t>(found->port)};
  co_return found->nodeId;
}

Co<Result<Source::Connection>> Source::connectTo(int32_t broker) {
  if (!state_->settings) co_return state_->settings.failure();
  if (broker == kAnyBroker) co_return co_await connectToAny();
  if (!state_->brokers.contains(broker)) {
    const auto renewed = co_await metadata(std::vector<std::string>());
    if (!renewed) co_return renewed.failure();
  }
  if (!state_->brokers.contains(broker))
    co_return failure(Error::brokerNotAvailable, "broker {} of the source is down", broker);
  Result<Connection> connection = co_await connect(state_->brokers.at(broker));
  if (!connection) state_->brokers.erase(broker);  // it may return at another address
  co_return std::move(connection);
}

Co<Result<Source::Connection>> Source::connectToAny() {
  std::vector<Address> addresses = state_->settings->bootstrap;
  for (const auto& entry : state_->brokers)
    if (std::ranges::count(addresses, entry.second) == 0) addresses.push_back(entry.second);
  const Instant deadline = shard_.now() + State::kSearchTime;
  const size_t first = state_->candidate;
  Failure reason = Error::networkException;
  for (size_t i = first; i < first + addresses.size() && shard_.now() < deadline; ++i) {
    Result<Connection> connection = co_await connect(addresses[i % addresses.size()]);
    state_->candidate = connection ? i : i + 1;
    if (connection) co_return std::move(connection);
    if (problemOf(reason.error) == Problem::unreachable) reason = connection.failure();  // any other reason says more
  }
  co_return reason;
}

Co<Result<Source::Connection>> Source::connect(Address address) {
  while (auto idle = state_->idle.extract(address))
    if (idle.mapped()->isReusable()) co_return std::move(idle.mapped());
  std::erase_if(state_->idle, [](auto& entry) { return !entry.second->isReusable(); });

  Connection connection = std::make_unique<SourceConnection>(shard_, *state_->settings, state_->token, address);
  const Result<wire::MetadataResponse> cluster = co_await connection->open();
  if (!cluster) co_return cluster.failure();
  const std::string found = cluster->clusterId.value_or("");
  if (clusterId_.empty()) clusterId_ = found;
  if (found != clusterId_) {
    co_return failure(Error::inconsistentClusterId, "{} belongs to cluster {}, but the source of link {} is cluster {}",
                      escapeText(address.toString()), quoteShort(found), link_, quoteShort(clusterId_));
  }
  learnBrokers(*cluster);
  co_return std::move(connection);
}

// The next call takes the newest connection, because mq knows a fetch session only on the connection that created it.
void Source::keep(Connection connection) {
  const Address address = connection->address();
  if (state_->idle.count(address) < State::kIdlePerAddressMax)
    state_->idle.emplace_hint(state_->idle.lower_bound(address), address, std::move(connection));
}

void Source::learnBrokers(const wire::MetadataResponse& response) {
  state_->brokers.clear();
  for (const auto& broker : response.brokers)
    state_->brokers[broker.nodeId] = {broker.host, static_cast<uint16_t>(broker.port)};
}

}  // namespace mq::link
