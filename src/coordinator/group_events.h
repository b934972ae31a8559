// What happens to a group: its rebalances, and the members that leave it. `mq explain` reads these later.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "base/types.h"

namespace mq::coordinator {

// One rebalance as it is told to people.
struct Rebalance {
  WallMs began;
  WallMs ended = kNoTimestamp;  // not yet
  int32_t generation = 0;       // that it led to
  size_t members = 0;
  std::string reason;  // the first one; later ones fall into the same rebalance
};

// No record holds these times, so a coordinator knows only those since it loaded the group.
struct MemberActivity {
  WallMs joined = kNoTimestamp;
  WallMs committed = kNoTimestamp;
};

// A member of either protocol.
struct MemberProfile {
  std::string id;
  std::optional<std::string> instance;
  std::string clientId;
  std::string host;
  Duration sessionTimeout{};
  Duration rebalanceTimeout{};  // consumers send their max.poll.interval.ms
  MemberActivity activity;
};

struct Departure {
  enum class Cause : uint8_t { left, sessionTimeout, missedJoin, missedSync, missedRevocation, invalid };
  WallMs at;
  MemberProfile member;
  Cause cause = Cause::left;
  std::string reason = {};  // as the client gave it (KIP-800)
};

struct GroupEvent {
  std::string group;
  std::variant<Rebalance, Departure> what;  // a rebalance is reported when it ends
};
using GroupListener = std::function<void(GroupEvent)>;

}  // namespace mq::coordinator
