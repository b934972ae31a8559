// LinkOwners: an operator who changes ACLs and groups in both clusters of a link. links.h lists the check.
#pragma once
#include "cluster_client.h"

namespace mq::sim {

class LinkOwners {
 public:
  // The offsets are those of the first partition of `topic`, which has several records.
  LinkOwners(Shard& shard, ClusterClient& source, ClusterClient& target, std::string topic)
      : shard_(shard), source_(source), target_(target), topic_(std::move(topic)) {}

  Co<void> prepare();  // while all is healed: ACLs are copied, and a group moves
  Co<void> change();   // at any time: each side removes an ACL, and the group is rolled back
  Co<void> check();    // while all is healed

  Co<void> commit(ClusterClient& client, std::string group, TopicPartition partition, int64_t offset);

 private:
  Co<void> grant(ClusterClient& client, std::string user);
  Co<void> revoke(ClusterClient& client, std::string user);
  Co<std::string> describeTarget();
  Co<void> expect(std::string wanted);

  Shard& shard_;
  ClusterClient& source_;
  ClusterClient& target_;
  const std::string topic_;
};

}  // namespace mq::sim
