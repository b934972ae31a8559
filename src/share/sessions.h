// Sessions: the epochs and partition lists of the share sessions whose names hash to one shard. Pure.
#pragma once
#include <map>
#include <tuple>

#include "share/requests.h"

namespace mq::share {

inline int32_t epochAfter(int32_t epoch) { return epoch == INT32_MAX ? 1 : epoch + 1; }

class Sessions {
 public:
  Sessions(uint32_t shard, uint32_t shards) : nextId_(shard + 1), shards_(shards) {}
  static uint32_t shardOf(const Client& client, uint32_t shards);

  struct Limits {
    bool mayCreate = true;
    size_t partitionsMax = SIZE_MAX;
  };
  // Checks and advances the epoch, and changes the list. The closing epoch removes the session.
  Result<SessionUse> use(const SessionRequest& request, const Limits& limits);
  void setClosed(SessionId id) { closing_.erase(id); }
  // Removes the sessions that the connection has opened, or has begun to close.
  std::vector<SessionId> disconnect(uint64_t connection);

 private:
  struct Session {
    SessionUse last;
    uint64_t connection = 0;
    int32_t nextEpoch = 0;
  };
  std::map<std::tuple<std::string, std::string, std::string>, Session, std::less<>> sessions_;
  std::map<SessionId, uint64_t> closing_;  // with the connection; their last acknowledgements are under way
  SessionId nextId_;
  const uint32_t shards_;
};

}  // namespace mq::share
