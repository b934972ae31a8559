// IncidentLog: counts the errors, denials, failed logins and throttling of one shard by client, for `mq explain`.
//
// It holds only what has happened since the last take(). A request that passes never reaches it.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/types.h"
#include "security/principal.h"

namespace mq::security {

// Clients choose the names, so an incident keeps this much of each.
inline constexpr size_t kIncidentNameBytesMax = 255;
inline constexpr size_t kIncidentTopicsMax = 8;

struct Incident {
  // The last two are responses with an error. Clients usually recover from a `retried` one, so it has its own budget.
  enum class Kind : uint8_t { denied, loginFailed, throttled, refused, retried };

  Kind kind = Kind::denied;
  std::string principal, host, clientId;
  std::string action;    // the operation, "Login:MECHANISM", the request, or the key of the quota
  std::string resource;  // "Topic:orders" or "Listener:NAME"; empty for a quota
  Error error = Error::none;

  friend auto operator<=>(const Incident&, const Incident&) = default;
};

// The occurrences of one incident.
struct IncidentTally {
  uint64_t count = 1;
  WallMs first{0}, last{0};
  std::string reason = {};            // of the last one
  Duration longestDelay{0};           // of a throttled request
  std::set<std::string> topics = {};  // that throttled Produce requests wrote to

  void add(const IncidentTally& other);
};

struct Incidents {
  std::map<Incident, IncidentTally> tallies;
  uint64_t dropped = 0;  // occurrences beyond the bounds
};

class IncidentLog {
 public:
  // Without a listener nothing is recorded. It is called for the first incident after each take().
  void listen(std::function<void()> listener) { listener_ = std::move(listener); }

  // The log sets the times of the occurrence to `now`.
  void record(Incident::Kind kind, const Principal& client, std::string_view action, std::string_view resource,
              IncidentTally occurrence, WallMs now, Error error = Error::none);
  Incidents take();

 private:
  bool admits(const Incident& incident);

  std::function<void()> listener_;
  Incidents pending_;
  // The numbers of pending incidents.
  std::map<Incident::Kind, uint32_t> byKind_;
  std::map<std::pair<Incident::Kind, std::string>, uint32_t> bySource_;
};

}  // namespace mq::security
