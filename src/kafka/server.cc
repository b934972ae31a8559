#include "kafka/server.h"

#include <kj/debug.h>

#include <algorithm>

#include "base/check.h"
#include "base/escape.h"
#include "base/saturating.h"
#include "kafka/connection.h"
#include "kafka/plain_batches.h"
#include "metadata/producer_ids.h"
#include "security/usage.h"
#include "telemetry/reports.h"

namespace mq::kafka {

namespace {

constexpr Duration kSweepEvery = 1s;

// Each API adds 4 kB to /metrics, and most clusters use neither telemetry, share groups nor streams groups.
bool isShownOnceUsed(const Api& api) {
  return api.name.contains("Telemetry") || api.name.contains("Share") || api.name.contains("Streams");
}
constexpr Duration kDrainAtMost = 2s;
constexpr size_t kDeletedTopicsMax = 100;

}  // namespace

ServerBudgets::ServerBudgets(const config::BrokerSettings& settings, std::shared_ptr<ClientMemory> memory)
    : requestMemory(RequestMemory::of(static_cast<uint64_t>(settings.requestMemoryBytes),
                                      static_cast<uint64_t>(settings.requestBytesMax))),
      fetchSessions(static_cast<uint64_t>(settings.fetchSessionsMax)),
      clientMemory(std::move(memory)),
      clientMetrics(telemetry::kReportBytesPerNodeMax) {}

Server::Server(Shard& shard, ServerOptions options, controller::MetadataFeed& feed,
               controller::ControllerClient controller, std::vector<coordinator::CoordinatorShard> shards,
               metrics::Registry& metrics)
    : Context(shard, options, feed, controller, std::move(shards), metrics),
      options_(std::move(options)),
      budgets_(options_.budgets ? options_.budgets : std::make_shared<ServerBudgets>(settings())),
      clientMetrics_(std::make_unique<telemetry::ShardState>(budgets_->clientMetrics)),
      registry_(metrics),
      metrics_(metrics.shard),
      apiMetrics_(apis().size()),
      pool_(budgets_->requestMemory, &shard),
      tasks_(shard.log(), "kafka-task") {
  if (options_.plainBatches == nullptr) options_.plainBatches = std::make_shared<PlainBatches>();
  for (const Api& api : apis()) {
    if (isShownOnceUsed(api)) continue;
    apiRegistrations_.push_back(metrics.add(apiMetrics_[indexOf(api)], {.value = std::string(api.name)}));
  }
  for (size_t i = 0; i < kWaits.size(); ++i)
    waitRegistrations_.push_back(metrics.add(waitMetrics_[i], {.value = std::string(kWaits[i].name)}));
  if (shard.index() == 0) metrics_.requestMemoryLimit.set(settings().requestMemoryBytes);
  subscription_ =
      feed.subscribe([this](const metadata::ImageRef&, const metadata::Delta& delta) { imageChanged(delta); });
  tasks_.add(sweep());
}

Server::~Server() noexcept(false) {}

void Server::imageChanged(const metadata::Delta& delta) {
  for (const metadata::TopicRef& topic : delta.created) restoredTopics_ += topic->wasRestored() ? 1 : 0;
  for (const metadata::TopicRef& topic : delta.deleted) {
    fetched_.erase(fetched_.lower_bound({topic->id, 0}), fetched_.upper_bound({topic->id, INT32_MAX}));
    registry_.forgetTopic(topic->name);
    deletedTopics_.emplace_front(topic->id, topic->name);
    if (deletedTopics_.size() > kDeletedTopicsMax) deletedTopics_.pop_back();
  }
}

std::optional<std::string> Server::nameOfTopic(const TopicId& id) const {
  if (const metadata::TopicRef topic = image().topic(id)) return topic->name;
  for (const auto& [deleted, name] : deletedTopics_)
    if (deleted == id) return name;
  return std::nullopt;
}

void Server::countFetched(const security::Principal& principal, const TopicIdPartition& id, uint64_t bytes) {
  usage().countOut(principal, id.topic, bytes);
  auto found = fetched_.find(id);
  if (found == fetched_.end()) {
    metadata::TopicRef topic = image().topic(id.topic);
    if (topic == nullptr) return;  // deleted meanwhile
    found = fetched_.try_emplace(id).first;
    found->second.shown = registry_.add(found->second.counters, {.value = topic->name, .partition = id.partition});
  }
  found->second.counters.fetchedBytes.add(bytes);
}

void Server::serve(kj::Own<Stream> stream, const ListenerOptions& listener, kj::Own<void> ticket) {
  if (!offers(Service::connection)) return;
  auto connection = kj::heap<Connection>(*this, kj::mv(stream), listener);
  uint64_t id = nextConnection_++;
  connections_.emplace(id, connection.get());
  metrics_.connectionsAccepted.add();
  metrics_.connectionsOpen.add();
  auto run = connection->run();
  tasks_.add(run.attach(kj::mv(connection), kj::defer([this, id] {
                          connections_.erase(id);
                          metrics_.connectionsOpen.subtract();
                          if (connections_.empty() && drained_) drained_->fulfill();
                        }),
                        kj::mv(ticket)));
}

std::vector<const Session*> Server::sessions() const {
  std::vector<const Session*> open;
  for (const auto& [id, connection] : connections_)
    if (connection->session().login->isOpen()) open.push_back(&connection->session());
  return open;
}

Server::Idlest Server::idlest(const std::string& host) {
  constexpr Duration kHeartbeatWithin = 45s;  // the default session of a group's member
  Idlest found;
  const Instant now = shard().now();
  for (const auto& [id, connection] : connections_) {
    const Session& session = connection->session();
    if (!session.activity.group.empty() && connection->idleFor(now) < kHeartbeatWithin) continue;
    // A share consumer would lose the records that it is working on.
    if (session.share == nullptr && connection->idleFor(now) > found.idleFor &&
        (host.empty() || session.peer.host == host))
      found = {id, connection->idleFor(now)};
  }
  return found;
}

bool Server::closeIfStillIdle(Idlest idlest) {
  const auto found = connections_.find(idlest.connection);
  if (found == connections_.end() || found->second->idleFor(shard().now()) < idlest.idleFor) return false;
  found->second->abort(
      fmt::format("the broker is at its limit of connections, and this one of client {} has been idle for longest",
                  quoteShort(found->second->session().clientId)));
  return true;
}

kj::Promise<void> Server::drain() {
  state_.isDraining = true;
  std::vector<Connection*> all;
  for (const auto& [id, connection] : connections_) all.push_back(connection);
  for (Connection* connection : all) connection->leave();
  if (connections_.empty()) return kj::READY_NOW;
  auto paf = kj::newPromiseAndFulfiller<void>();
  drained_ = kj::mv(paf.fulfiller);
  // Logs are still to be flushed and sealed: a client that does not take its answers must not use up the time for that.
  Duration atMost = std::min<Duration>(kDrainAtMost, durationOfMs(settings().shutdownTimeoutMs) / 2);
  tasks_.add(shard().after(atMost).then([this] {
    std::vector<Connection*> left;
    for (const auto& [id, connection] : connections_) left.push_back(connection);
    for (Connection* connection : left)
      connection->abort("the broker is stopping, and the client has not read its responses");
  }));
  return kj::mv(paf.promise);
}

void Server::setMetadataState(ServerState::Metadata metadata) {
  state_.metadata = metadata;
  if (offers(Service::metadata)) return;
  for (const auto& [id, connection] : connections_) connection->abort("this broker is stalled");
}

void Server::require(Service service) const {
  if (const char* why = whyRefused(service, state_))
    kj::throwFatalException(kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(why)));
}

void Server::requireCurrentLeaders(const Session& session, const metadata::Topic& topic) const {
  auto isReplicated = [](const metadata::PartitionRef& partition) { return partition->replicas.size() > 1; };
  if (offers(Service::replicatedLeaders) || session.isAdminTool()) return;
  if (std::ranges::any_of(topic.partitions, isReplicated)) require(Service::replicatedLeaders);
}

bool Server::isResuming() {
  constexpr Duration kLearnsWithin = 1s, kUnfencedWithin = 3s;
  const Instant now = shard().now();
  const Duration fencedAfter =
      durationOfMs(settings().brokerSessionTimeoutMs) - durationOfMs(settings().brokerHeartbeatMs);
  if (awakeAt_ && now - *awakeAt_ > std::max(fencedAfter, 2 * kSweepEvery)) awakeAt_ = resumedAt_ = now;
  if (!resumedAt_ || now - *resumedAt_ >= kUnfencedWithin || image().brokers().size() < 2) return false;
  const metadata::Broker* self = image().broker(options().node);
  return now - *resumedAt_ < kLearnsWithin || (self != nullptr && self->fenced);
}

Co<void> Server::sweep() {
  std::vector<const Api*> unused;
  for (const Api& api : apis())
    if (isShownOnceUsed(api)) unused.push_back(&api);
  for (;;) {
    isResuming();
    awakeAt_ = shard().now();
    co_await shard().after(kSweepEvery);
    std::erase_if(unused, [this](const Api* api) {
      if (metrics(*api).requests.value == 0) return false;
      apiRegistrations_.push_back(registry_.add(metrics(*api), {.value = std::string(api->name)}));
      return true;
    });
    pool_.trim();
    if (shard().index() == 0) options_.plainBatches->trim();
    Instant now = shard().now();
    produces_.expire(now);
    for (const auto& [id, connection] : connections_) {
      connection->endIdleFetchSession(now);
      switch (connection->overdue(now)) {
        case Connection::Overdue::no: break;
        case Connection::Overdue::stalled:
          metrics_.connectionsStalled.add();
          connection->abort("the rest of a request did not arrive within request.read.timeout.ms");
          break;
        case Connection::Overdue::notReading:
          metrics_.connectionsStalled.add();
          connection->abort("the client does not read its responses");
          break;
        case Connection::Overdue::abandoned:
          connection->abort("the client closed the connection while its request was still waiting");
          break;
        case Connection::Overdue::idle:
          metrics_.connectionsIdleClosed.add();
          connection->abort("idle for longer than connections.max.idle.ms");
          break;
      }
    }
    metrics_.requestMemory.set(static_cast<int64_t>(pool_.used()));
    metrics_.fetchSessions.set(static_cast<int64_t>(fetchSessionCount()));
  }
}

Co<Result<ProducerId>> Server::nextProducerId() {
  if (metadata::isOutdatedProducerId(nextProducerId_, image().nextProducerId())) nextProducerId_ = producerIdEnd_;
  while (nextProducerId_ == producerIdEnd_) {
    KJ_IF_MAYBE (fetching, producerIdBlock_) {
      co_await fetching->addBranch();
      continue;
    }
    auto paf = kj::newPromiseAndFulfiller<void>();
    producerIdBlock_ = paf.promise.fork();
    KJ_DEFER({
      producerIdBlock_ = nullptr;
      paf.fulfiller->fulfill();
    });
    auto block = co_await controller().allocateProducerIds();
    // Clients know that one here, and try again; on others, of the controller, older ones give up.
    if (!block && isRetriable(block.failure().error))
      co_return Failure(Error::coordinatorLoadInProgress, block.failure().message);
    if (!block) co_return block.failure();
    nextProducerId_ = block->first;
    producerIdEnd_ = block->first + block->count;
  }
  co_return ProducerId(nextProducerId_++);
}

std::optional<Server::Endpoint> Server::endpoint(const metadata::Broker& broker, const Session& session) const {
  const metadata::Listener* listener = broker.listener(session.listener.name);
  if (listener == nullptr) return std::nullopt;
  Endpoint endpoint{.node = broker.id, .host = listener->host, .port = listener->port, .rack = broker.rack};
  if (endpoint.host.empty()) endpoint.host = session.local.host;
  if (endpoint.port == 0) endpoint.port = session.local.port;
  return endpoint;
}

// Java's admin client waits a minute for a listed broker that then goes for good.
bool Server::isListed(const metadata::Broker& broker) const {
  return !broker.fenced && !(broker.stopping && image().replicaCount(broker.id) == 0);
}

NodeId Server::brokerForAdmins(const std::vector<Endpoint>& listed) const {
  const auto working =
      std::ranges::find_if(listed, [this](const Endpoint& each) { return image().broker(each.node)->mayHold(); });
  return working != listed.end() ? working->node : listed.empty() ? kNoNode : listed.front().node;
}

std::vector<Server::Endpoint> Server::endpoints(const Session& session) const {
  std::vector<Endpoint> all;
  for (const auto& [id, broker] : image().brokers()) {
    if (!isListed(*broker)) continue;
    if (auto found = endpoint(*broker, session)) all.push_back(std::move(*found));
  }
  return all;
}

}  // namespace mq::kafka
