// What a broker refuses while it stops, is stalled, or is cut off from its cluster. Pure.
#pragma once
#include <cstdint>

namespace mq::kafka {

struct ServerState {
  // A stalled broker may be unable to apply the entry that has moved its partitions.
  enum class Metadata : uint8_t { current, stale, staleAndFenced };

  bool isHandingOver = false;
  bool isDraining = false;
  Metadata metadata = Metadata::current;
  bool isCutOff = false;  // its leaders hear neither the controllers nor their followers
};

enum class Service : uint8_t {
  connection,
  metadata,
  replicatedLeaders,  // metadata about partitions that another broker may lead by now
  leaderOnlyAcks,     // otherwise acks=1 counts as acks=all, since any replica with all committed records may lead next
};

// Null if the broker offers the service.
constexpr const char* whyRefused(Service service, const ServerState& state) {
  using enum ServerState::Metadata;
  switch (service) {
    case Service::connection:
      if (state.isDraining) return "this broker is stopping";
      return state.metadata == staleAndFenced ? "this broker is stalled" : nullptr;
    case Service::metadata: return state.metadata != current ? "this broker's metadata is out of date" : nullptr;
    case Service::replicatedLeaders: return state.isCutOff ? "this broker is cut off from its cluster" : nullptr;
    case Service::leaderOnlyAcks: return state.isHandingOver ? "this broker is stopping" : nullptr;
  }
  return nullptr;
}

}  // namespace mq::kafka
