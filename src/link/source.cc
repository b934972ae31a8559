#include "link/source.h"

#include <algorithm>
#include <set>

#include "base/escape.h"
#include "link/source_connection.h"
#include "runtime/tasks.h"
#include "wire/find_coordinator_request.h"
#include "wire/find_coordinator_response.h"
#include "wire/metadata_request.h"

namespace mq::link {
namespace {

constexpr CallOptions kMetadataOfOneBroker{.timeout = 5s};
constexpr Duration kBriefWait = 1s;  // for a broker that the link can do without

wire::MetadataRequest metadataRequestFor(std::optional<std::vector<std::string>> topics) {
  wire::MetadataRequest request{.topics = std::nullopt, .allowAutoTopicCreation = false};
  if (topics) {
    request.topics.emplace();
    for (std::string& name : *topics) request.topics->emplace_back().name = std::move(name);
  }
  return request;
}

Result<wire::MetadataResponse> unlessRefused(wire::MetadataResponse response) {
  if (response.errorCode == Error::none) return response;
  return failure(response.errorCode, "the source responds to Metadata with {}", response.errorCode);
}

}  // namespace

struct Source::State {
  static constexpr size_t kIdlePerAddressMax = 4;

  State(Result<SourceSettings> given, Logger& log) : settings(std::move(given)), probes(log, "link-failed") {}

  // All that are known, rotated by `first`.
  std::vector<Address> addresses(size_t first) const {
    std::vector<Address> all = settings->bootstrap;
    for (const auto& entry : brokers)
      if (std::ranges::count(all, entry.second) == 0) all.push_back(entry.second);
    if (!all.empty()) std::ranges::rotate(all, all.begin() + static_cast<ptrdiff_t>(first % all.size()));
    return all;
  }
  void chooseAnother() {
    chosen.reset();
    ++preferred;
  }

  const Result<SourceSettings> settings;
  security::KeptToken token;
  std::map<int32_t, Address> brokers;
  std::multimap<Address, Connection> idle;
  std::optional<Address> chosen;  // for kAnyBroker
  std::set<Address> silent;       // in the last survey, and since
  size_t preferred = 0;           // among brokers with equally new metadata
  size_t turn = 0;
  std::set<Address> probed;  // at present
  Tasks probes;
};

// One round of Metadata requests to all addresses at once.
class Source::Survey {
 public:
  Survey(Source& source, std::vector<std::string> topics) : source_(source), topics_(std::move(topics)) {}

  Co<Result<SourceView>> run() {
    for (const Address& address : source_.state_->addresses(source_.state_->preferred)) ask(address);
    while (answers_.empty() && !pending_.empty()) co_await nextOutcome();
    if (answers_.empty()) co_return reason_;
    const Instant briefUntil = source_.shard_.now() + kBriefWait;
    for (;;) {
      for (const BrokerAnswer& answer : answers_)
        for (const auto& broker : answer.metadata.brokers) ask(*listed_.insert(addressOf(broker)).first);
      // Comparing takes long with many partitions, so it is not repeated for each answer.
      if (const Duration left = briefUntil - source_.shard_.now(); left > 0s && waitsBriefly()) {
        co_await nextOutcome().exclusiveJoin(source_.shard_.after(left));
        continue;
      }
      std::ranges::sort(answers_, {}, [this](const BrokerAnswer& answer) { return order_.at(answer.address); });
      SourceView view = newestOf(answers_);
      if (!waitsForMore(view)) co_return std::move(view);
      co_await nextOutcome();
    }
  }

  const std::set<Address>& pending() const { return pending_; }

 private:
  void ask(const Address& address) {
    if (!order_.emplace(address, order_.size()).second) return;
    pending_.insert(address);
    auto take = [this, address](Result<wire::MetadataResponse>&& response) {
      pending_.erase(address);
      if (response)
        answers_.push_back({address, std::move(*response)});
      else if (problemOf(reason_.error) == Problem::unreachable)  // any other reason says more
        reason_ = response.failure();
      if (waiter_.get() != nullptr) waiter_->fulfill();
    };
    auto failed = [](kj::Exception&& why) {
      return Result<wire::MetadataResponse>(Failure(Error::networkException, describe(why)));
    };
    calls_.push_back(
        source_.metadataAt(address, topics_).catch_(kj::mv(failed)).then(kj::mv(take)).eagerlyEvaluate(nullptr));
  }

  kj::Promise<void> nextOutcome() {
    auto next = kj::newPromiseAndFulfiller<void>();
    waiter_ = kj::mv(next.fulfiller);
    return kj::mv(next.promise);
  }

  // An address that no answer lists may lead to brokers with newer metadata, so it counts until it has been silent.
  bool waitsBriefly() const {
    return std::ranges::any_of(pending_, [&](const Address& address) {
      return listed_.contains(address) || !source_.state_->silent.contains(address);
    });
  }

  // A live broker gets the whole time of its request, unless it was silent before and a majority has responded.
  bool waitsForMore(const SourceView& view) const {
    return std::ranges::any_of(view.silent, [&](const Address& address) {
      return pending_.contains(address) && (!source_.state_->silent.contains(address) || !view.checkMajority());
    });
  }

  Source& source_;
  const std::vector<std::string> topics_;
  std::map<Address, size_t> order_;  // in which they were asked
  std::set<Address> listed_, pending_;
  std::vector<BrokerAnswer> answers_;
  Failure reason_ = Error::networkException;
  kj::Own<kj::PromiseFulfiller<void>> waiter_;
  std::vector<kj::Promise<void>> calls_;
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
      state_(kj::heap<State>(SourceSettings::of(config, link_), shard.log())) {}

Source::~Source() noexcept(false) {}

Co<Result<ResponseFrame>> Source::send(Exchange exchange, int32_t broker, CallOptions options) {
  Result<Connection> connection = co_await connectTo(broker);
  if (!connection) co_return connection.failure();
  Result<ResponseFrame> response = co_await sendOn(std::move(*connection), exchange, options);
  if (!response && broker == kAnyBroker) state_->chooseAnother();
  co_return response;
}

Co<Result<ResponseFrame>> Source::sendOn(Connection connection, Exchange exchange, CallOptions options) {
  Result<ResponseFrame> response = co_await connection->send(exchange, options);
  if (response)
    keep(std::move(connection));
  else
    state_->idle.erase(connection->address());  // each would take as long to fail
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
  auto reply = co_await call(metadataRequestFor(std::move(topics)));
  if (!reply) co_return reply.failure();
  learnBrokers(*reply);
  co_return unlessRefused(std::move(*reply));
}

Co<Result<wire::MetadataResponse>> Source::metadataAt(Address address, std::vector<std::string> topics) {
  Result<Connection> connection = co_await connect(std::move(address));
  if (!connection) co_return connection.failure();
  const wire::MetadataRequest request = metadataRequestFor(std::move(topics));
  wire::MetadataResponse response;
  const Exchange exchange{wire::MetadataRequest::kDescriptor, &request, wire::MetadataResponse::kDescriptor, &response};
  const Result<ResponseFrame> received = co_await sendOn(std::move(*connection), exchange, kMetadataOfOneBroker);
  if (!received) co_return received.failure();
  learnBrokers(response);
  co_return unlessRefused(std::move(response));
}

Co<Result<wire::MetadataResponse>> Source::metadataInTurn(std::vector<std::string> topics) {
  if (!state_->settings) co_return state_->settings.failure();
  kj::Promise<Result<wire::MetadataResponse>> asking =
      metadataAt(state_->addresses(state_->turn++).at(0), std::move(topics));
  auto late = shard_.after(kBriefWait).then([] { return Result<wire::MetadataResponse>(Error::requestTimedOut); });
  co_return co_await asking.exclusiveJoin(kj::mv(late));
}

Co<Result<SourceView>> Source::survey(std::vector<std::string> topics) {
  if (!state_->settings) co_return state_->settings.failure();
  Survey round(*this, std::move(topics));
  Result<SourceView> view = co_await round.run();
  if (!view) co_return std::move(view);
  if (view->isDisputed) state_->chooseAnother();
  state_->chosen = view->address;
  state_->silent = round.pending();
  state_->silent.insert(view->silent.begin(), view->silent.end());
  for (const Address& address : round.pending())
    if (state_->probed.insert(address).second) state_->probes.add(probe(address));
  if (view->checkMajority()) state_->brokers.clear();
  learnBrokers(view->metadata);
  co_return std::move(view);
}

// Gives a broker the time that the survey did not, as for a slow login. A response ends its silence.
kj::Promise<void> Source::probe(const Address& address) {
  auto failed = [](kj::Exception&&) {};  // the next survey reports it
  return metadataAt(address, {}).ignoreResult().catch_(kj::mv(failed)).then([this, address] {
    state_->probed.erase(address);
  });
}

void Source::forgetChoice() { state_->chosen.reset(); }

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
  if (!state_->brokers.contains(broker)) (void)co_await metadataInTurn({});  // the survey reports a failure
  if (!state_->brokers.contains(broker)) {
    const Result<SourceView> renewed = co_await survey({});
    if (!renewed) co_return renewed.failure();
  }
  if (!state_->brokers.contains(broker))
    co_return failure(Error::brokerNotAvailable, "broker {} of the source is down", broker);
  Result<Connection> connection = co_await connect(state_->brokers.at(broker));
  if (!connection) state_->brokers.erase(broker);  // it may return at another address
  co_return std::move(connection);
}

Co<Result<Source::Connection>> Source::connectToAny() {
  if (state_->chosen) {
    Result<Connection> connection = co_await connect(*state_->chosen);
    if (connection) co_return std::move(connection);
    state_->chooseAnother();
  }
  const Result<SourceView> view = co_await survey({});
  if (!view) co_return view.failure();
  co_return co_await connect(view->address);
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
  state_->silent.erase(address);
  if (state_->idle.count(address) < State::kIdlePerAddressMax)
    state_->idle.emplace_hint(state_->idle.lower_bound(address), address, std::move(connection));
}

// One broker's list may be old, so only a survey removes an address.
void Source::learnBrokers(const wire::MetadataResponse& response) {
  for (const auto& broker : response.brokers) state_->brokers[broker.nodeId] = addressOf(broker);
}

}  // namespace mq::link
