#include "kafka/share_client.h"

#include "kafka/handlers/lookup.h"

namespace mq::kafka {

ShareClient::~ShareClient() {
  for (const uint32_t shard : sessionShards_)
    postToShares(server_, shard, [id = id_](share::Service& service) { service.disconnect(id); });
}

kj::Promise<Result<share::SessionUse>> ShareClient::useSession(share::SessionRequest request) {
  request.connection = id_;
  lastSessionShard_ = share::Sessions::shardOf(request.client, server_.shard().count());
  sessionShards_.insert(lastSessionShard_);
  return atShares(server_, lastSessionShard_, [request = std::move(request)](share::Service& service) mutable {
    return service.useSession(std::move(request));
  });
}

kj::Promise<void> ShareClient::endSession(share::SessionId id) {
  return atShares(server_, lastSessionShard_, [id](share::Service& service) { return service.endSession(id); });
}

void ShareClient::subscribe(const Request& request, const share::SessionUse& use) {
  const bool isCurrent = use.partitions == subscribed_.partitions && use.fetch.number == subscribed_.fetch.number + 1 &&
                         imageOffset_ == server_.image().offset();
  subscribed_ = use;
  if (isCurrent) return;
  imageOffset_ = server_.image().offset();
  shards_.clear();
  refused_.clear();

  std::vector<std::vector<TopicIdPartition>> lists(server_.shard().count());
  std::optional<TopicId> lastId;
  Result<metadata::TopicRef> topic;
  for (const TopicIdPartition& id : *use.partitions) {
    if (std::exchange(lastId, id.topic) != id.topic) topic = findTopic(request, id.topic);
    if (const Error error = locate(topic, id.partition).error; error != Error::none) {
      refused_[id] = error;
    } else {
      lists[server_.shardOf(id)].push_back(id);
    }
  }
  inbox_ = std::make_shared<share::Inbox>(server_.shard().index(), server_.shard().now());
  for (uint32_t shard = 0; shard < lists.size(); ++shard) {
    if (!lists[shard].empty()) {
      shards_.push_back(shard);
      inbox_->setDue(shard, true);
    }
    if (shard == server_.shard().index()) {
      server_.sharesOf(shard).subscribe(use.fetch, lists[shard], inbox_);
    } else {
      postToShares(server_, shard,
                   [fetch = use.fetch, list = std::move(lists[shard]), inbox = inbox_](share::Service& service) {
                     service.subscribe(fetch, list, inbox);
                   });
    }
  }
}

}  // namespace mq::kafka
