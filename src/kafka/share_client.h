// ShareClient: what a connection remembers of the share sessions that it uses. The sessions that it has opened end
// with it.
#pragma once
#include <map>
#include <set>

#include "kafka/request.h"
#include "kafka/server.h"
#include "share/service.h"

namespace mq::kafka {

// Runs work(service) on that shard: at once if it is this one. Calls to one shard run in their order.
template <class Work, class T = ResultOf<std::invoke_result_t<Work&, share::Service&>>>
kj::Promise<T> atShares(Server& server, uint32_t shard, Work work) {
  auto bound = [&service = server.sharesOf(shard), work = std::move(work)]() mutable { return work(service); };
  if (shard == server.shard().index()) return bound();
  return server.shard().call(shard, std::move(bound));
}

// Runs work(service) in a later turn of that shard.
template <class Work>
void postToShares(Server& server, uint32_t shard, Work work) {
  server.shard().post(shard, [&service = server.sharesOf(shard), work = std::move(work)] { work(service); });
}

class ShareClient {
 public:
  explicit ShareClient(Server& server) : server_(server), id_(server.nextUniqueId()) {}
  ~ShareClient();
  KJ_DISALLOW_COPY(ShareClient);

  kj::Promise<Result<share::SessionUse>> useSession(share::SessionRequest request);
  kj::Promise<void> endSession(share::SessionId id);  // the one that was used last

  // Finds and authorizes the session's partitions, and tells their shards. It has nothing to do while the list and the
  // metadata, which includes the ACLs, are those of the previous fetch.
  void subscribe(const Request& request, const share::SessionUse& use);
  const std::vector<uint32_t>& shards() const { return shards_; }  // that have partitions of the session
  share::Inbox& inbox() const { return *inbox_; }
  const std::map<TopicIdPartition, Error>& refused() const { return refused_; }

 private:
  Server& server_;
  const uint64_t id_;
  std::set<uint32_t> sessionShards_;
  uint32_t lastSessionShard_ = 0;

  share::SessionUse subscribed_;
  int64_t imageOffset_ = -1;
  std::vector<uint32_t> shards_;
  std::shared_ptr<share::Inbox> inbox_;
  std::map<TopicIdPartition, Error> refused_;
};

}  // namespace mq::kafka
