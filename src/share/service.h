// Service: the leader side of share groups on one shard. Only tasks of that shard may call it.
#pragma once
#include <map>

#include "config/group_settings.h"
#include "share/environment.h"
#include "share/member.h"
#include "share/sessions.h"

namespace mq::share {

struct Commons;
struct Group;

class Service {
 public:
  explicit Service(Environment environment);
  ~Service() noexcept(false);
  KJ_DISALLOW_COPY(Service);

  void connect(std::vector<Service*> shards) { shards_ = std::move(shards); }
  void stop();  // ends all waits; from then on this node leads nothing

  // On the shard that Sessions::shardOf() names. After the closing epoch, the caller must call endSession().
  Co<Result<SessionUse>> useSession(SessionRequest request);
  Co<void> endSession(SessionId id);
  void disconnect(uint64_t connection);

  // On the shard of the partitions.
  // Replaces the session's list and inbox. The caller has marked this shard as due if the list is not empty.
  void subscribe(FetchId fetch, const std::vector<TopicIdPartition>& sorted, std::shared_ptr<Inbox> inbox);
  Looked look(const Look& look);
  void wakeIfDue(FetchId fetch, Inbox& inbox);  // the fetch waits, and this shard was due when it began to
  void passWakeOn(FetchId fetch);               // this shard has woken the fetch, which does not look here
  // Resolves when the outcome is stored. The caller must not drop the promise.
  kj::Promise<Result<void>> acknowledge(SessionId session, const TopicIdPartition& id,
                                        std::vector<Acknowledgement> list);
  void retract(SessionId session, const TopicIdPartition& id, std::span<const Acquired> unsent);

  // `runsMax` limits PartitionView::records. None: the group has not fetched from this shard lately.
  std::optional<GroupView> view(const std::string& group, size_t runsMax);
  std::vector<std::string> groups() const;
  size_t sessionCount() const { return members_.size(); }  // of the whole node
  size_t partitionCount() const { return partitions_.size(); }

 private:
  template <class Work>
  kj::Promise<void> onAllShards(Work work);
  void addMember(FetchId fetch, std::shared_ptr<const Client> client);
  void removeMember(SessionId id);
  Member* memberOf(FetchId fetch);  // null: the fetch is superseded
  SharePartition& partitionOf(const std::string& group, const TopicIdPartition& id);
  void remove(SharePartition& partition);
  void followMetadata(const metadata::Delta& delta);
  Co<void> forgetIdleGroups();

  const config::BrokerConfig startConfig_;
  Environment environment_;
  std::vector<Service*> shards_;
  Sessions sessions_;
  std::map<std::string, config::ShareGroupSettings> settings_;  // by group: a cache for the responses
  std::map<SessionId, Member> members_;                         // every shard knows every session
  std::map<std::string, std::shared_ptr<Group>> groups_;
  std::map<std::pair<TopicIdPartition, std::string_view>, std::shared_ptr<SharePartition>> partitions_;
  kj::Own<Commons> commons_;
  kj::Own<void> subscription_;
};

}  // namespace mq::share
