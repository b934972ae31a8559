#include "share/service.h"

#include <algorithm>

#include "base/check.h"
#include "planner/dynamic_config.h"
#include "replica/partitions.h"
#include "share/share_partition.h"

namespace mq::share {
namespace {

constexpr size_t kUnknownPartitionsMax = 1000;  // in a session
constexpr uint64_t kLookBytesMax = 4_MiB;       // scanned in one turn
constexpr Duration kGroupKeptFor = 1h;

void wakeNextWaiter(Member& member) {
  const std::optional<TopicIdPartition> id = std::exchange(member.wokenFor, std::nullopt);
  const auto found = id ? member.subscriptions.find(*id) : member.subscriptions.end();
  if (found != member.subscriptions.end()) found->second.partition.wakeLongestWaiter();
}

}  // namespace

Service::Service(Environment environment)
    : startConfig_(environment.config),
      environment_(std::move(environment)),
      sessions_(environment_.shard.index(), environment_.shard.count()),
      commons_(kj::heap<Commons>(environment_)) {
  commons_->remove = [this](SharePartition& partition) { remove(partition); };
  commons_->tasks.add(forgetIdleGroups());
  environment_.partitions().onNews([this](const TopicIdPartition& id) {
    for (auto at = partitions_.lower_bound({id, {}}); at != partitions_.end() && at->first.first == id; ++at) {
      at->second->markMembersDue();
      at->second->reviewSoon();
    }
  });
  subscription_ = environment_.feed.subscribe([this](const auto&, const auto& delta) { followMetadata(delta); });
}

Service::~Service() noexcept(false) { environment_.partitions().onNews(nullptr); }

void Service::stop() {
  commons_->isStopped = true;
  for (const auto& [key, partition] : partitions_) partition->reviewSoon();
}

void Service::followMetadata(const metadata::Delta& delta) {
  if (delta.configs.empty() && !delta.features) return;
  if (const NodeId self = environment_.node.id; planner::changesConfigOf(self, delta))
    environment_.config = planner::configOf(self, startConfig_, *environment_.feed.image());
  settings_.clear();
  for (const auto& [name, group] : groups_) {
    config::ShareGroupSettings settings = settingsOf(environment_, name);
    if (settings == group->settings) continue;
    group->settings = std::move(settings);
    for (const auto& [id, partition] : group->partitions) partition->reviewSoon();
  }
}

template <class Work>
kj::Promise<void> Service::onAllShards(Work work) {
  auto calls = kj::heapArrayBuilder<kj::Promise<void>>(shards_.size() - 1);
  for (uint32_t i = 0; i < shards_.size(); ++i)
    if (shards_[i] != this) calls.add(environment_.shard.call(i, [there = shards_[i], work] { work(*there); }));
  work(*this);
  return kj::joinPromises(calls.finish());
}

Co<Result<SessionUse>> Service::useSession(SessionRequest request) {
  const auto partitions = static_cast<size_t>(environment_.feed.image()->partitionCount());
  Result<SessionUse> use =
      sessions_.use(request, {.mayCreate = std::ssize(members_) < environment_.config.settings().shareSessionsMax,
                              .partitionsMax = partitions + kUnknownPartitionsMax});
  if (!use) co_return use;
  if (settings_.size() > members_.size()) settings_.clear();
  const auto [cached, isNew] = settings_.try_emplace(request.client.group);
  if (isNew) cached->second = settingsOf(environment_, request.client.group);
  use->lockMs = cached->second.lockMs;
  use->deliveryLimit = cached->second.deliveryLimit;
  use->deadLetterTopic = cached->second.deadLetterTopic;
  if (request.epoch == kOpeningEpoch) {
    auto adding = onAllShards([fetch = use->fetch, client = std::make_shared<const Client>(std::move(request.client))](
                                  Service& there) { there.addMember(fetch, client); });
    co_await adding;
  }
  co_return use;
}

Co<void> Service::endSession(SessionId id) {
  sessions_.setClosed(id);
  return onAllShards([id](Service& there) { there.removeMember(id); });
}

void Service::disconnect(uint64_t connection) {
  const std::vector<SessionId> ended = sessions_.disconnect(connection);
  for (const SessionId id : ended) commons_->tasks.add(endSession(id));
}

void Service::addMember(FetchId fetch, std::shared_ptr<const Client> client) {
  Member& member = members_[fetch.session];
  member.client = std::move(client);
  member.shard = &environment_.shard;
  // A session that is opened again keeps only its locks.
  subscribe(fetch, {}, std::make_shared<Inbox>(environment_.shard.index(), environment_.shard.now()));
}

void Service::removeMember(SessionId id) {
  const auto found = members_.find(id);
  if (found == members_.end()) return;
  if (found->second.inbox != nullptr) found->second.wake();
  for (auto& [partition, subscription] : found->second.subscriptions) subscription.partition.endSession(subscription);
  members_.erase(found);
}

Member* Service::memberOf(FetchId fetch) {
  const auto found = members_.find(fetch.session);
  if (found == members_.end() || fetch.number < found->second.fetch.number) return nullptr;
  found->second.fetch = fetch;
  return &found->second;
}

SharePartition& Service::partitionOf(const std::string& name, const TopicIdPartition& id) {
  std::shared_ptr<Group>& group = groups_[name];
  if (group == nullptr) group = std::make_shared<Group>(Group{name, settingsOf(environment_, name)});
  SharePartition*& partition = group->partitions[id];
  if (partition == nullptr) {
    auto made = std::make_shared<SharePartition>(environment_, *commons_, group, id);
    partition = made.get();
    partitions_[{id, group->name}] = std::move(made);
  }
  return *partition;
}

void Service::remove(SharePartition& partition) {
  Group& group = partition.group();
  const size_t erased = group.partitions.erase(partition.id());
  MQ_CHECK(erased == 1, group.name, partition.id().partition);
  group.lastUsed = environment_.shard.now();
  if (group.partitions.empty() && !group.shown) groups_.erase(group.name);
  partitions_.erase({partition.id(), group.name});
}

Co<void> Service::forgetIdleGroups() {
  for (;;) {
    co_await environment_.shard.after(kGroupKeptFor / 4);
    const metadata::Image& image = *environment_.feed.image();
    for (const auto& [name, group] : groups_) {
      std::erase_if(group->history.beforeStart, [&](const auto& entry) { return image.wasDeleted(entry.first.topic); });
      std::erase_if(group->history.topics, [&](const auto& entry) { return image.wasDeleted(entry.first); });
    }
    std::erase_if(groups_, [now = environment_.shard.now()](const auto& entry) {
      return entry.second->partitions.empty() && now - entry.second->lastUsed > kGroupKeptFor;
    });
  }
}

void Service::subscribe(FetchId fetch, const std::vector<TopicIdPartition>& sorted, std::shared_ptr<Inbox> inbox) {
  Member* member = memberOf(fetch);
  if (member == nullptr) return;
  if (member->inbox != nullptr) member->wake();  // a fetch that still waits is superseded
  member->inbox = std::move(inbox);
  member->isMarkedDue = !sorted.empty();
  wakeNextWaiter(*member);
  for (auto& [id, subscription] : member->subscriptions)
    if (!std::ranges::binary_search(sorted, id)) subscription.partition.forget(subscription);
  for (const TopicIdPartition& id : sorted) partitionOf(member->client->group, id).subscribe(*member);
}

Looked Service::look(const Look& look) {
  Member* member = memberOf(look.fetch);
  Looked looked{.rest = look, .isEnded = member == nullptr};
  if (member == nullptr) return looked;
  // A partition that is served moves to the end of the list.
  auto next = member->due.begin();
  for (size_t left = member->due.size(); left > 0 && !looked.isFull(); --left) {
    Subscription& subscription = **next++;
    if (looked.scannedBytes >= kLookBytesMax) {
      member->tell(subscription, News::urgent);
      looked.isPending = true;
      break;
    }
    subscription.partition.look(subscription, looked);
  }
  member->markDue(!member->due.empty());
  wakeNextWaiter(*member);
  return looked;
}

void Service::wakeIfDue(FetchId fetch, Inbox& inbox) {
  Member* member = memberOf(fetch);
  const auto hasNews = [](const Subscription* each) { return each->partition.hasNewsFor(*each); };
  if (member == nullptr || std::ranges::any_of(member->due, hasNews)) inbox.wake(environment_.shard);
}

void Service::passWakeOn(FetchId fetch) {
  if (const auto member = members_.find(fetch.session); member != members_.end()) wakeNextWaiter(member->second);
}

kj::Promise<Result<void>> Service::acknowledge(SessionId session, const TopicIdPartition& id,
                                               std::vector<Acknowledgement> list) {
  const auto member = members_.find(session);
  if (member == members_.end()) return Result<void>(Failure(Error::invalidRecordState, "The session has ended."));
  return partitionOf(member->second.client->group, id).acknowledge(session, std::move(list));
}

void Service::retract(SessionId session, const TopicIdPartition& id, std::span<const Acquired> unsent) {
  const auto member = members_.find(session);
  if (member == members_.end()) return;
  const auto found = member->second.subscriptions.find(id);
  if (found != member->second.subscriptions.end()) found->second.partition.retract(session, unsent);
}

std::optional<GroupView> Service::view(const std::string& name, size_t runsMax) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return std::nullopt;
  Group& group = *found->second;
  group.refreshGauges(environment_.shard.now());
  GroupView view{group.rules(), group.settings.deadLetterTopic, group.history};
  for (const auto& [id, partition] : group.partitions)
    if (auto led = partition->view(runsMax)) view.partitions.push_back(std::move(*led));
  return view;
}

std::vector<std::string> Service::groups() const {
  std::vector<std::string> names;
  names.reserve(groups_.size());
  for (const auto& [name, group] : groups_) names.push_back(name);
  return names;
}

}  // namespace mq::share
