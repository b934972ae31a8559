// Why a request waits before it starts: one table and one pure rule. Connection::wait() performs each wait, and the
// README says what ends it.
#pragma once
#include <array>
#include <optional>
#include <string_view>

#include "base/types.h"

namespace mq::kafka {

enum class RequestClass : uint8_t {
  small,
  produce,
  fetch,
  listing,  // its response may be far larger than itself
};

// In the order in which they apply.
enum class Wait : uint8_t {
  login,
  earlierRequests,
  unreadResponses,
  resuming,
  quota,
  disk,
  largeRequest,
  listing,
  turn,
  memory,
};

struct WaitRow {
  std::string_view name;       // in mq_request_wait_seconds
  bool watchesPeer = false;    // a close ends the client's long polls and its throttling, though the socket is not read
  bool isMemoryPause = false;  // it counts in mq_request_memory_pauses
};

inline constexpr auto kWaits = std::to_array<WaitRow>({
    {.name = "login", .watchesPeer = true},
    {.name = "earlier_requests", .watchesPeer = true},
    {.name = "unread_responses", .watchesPeer = true},
    {.name = "resuming"},
    {.name = "quota", .watchesPeer = true},
    {.name = "disk", .isMemoryPause = true},
    {.name = "large_request"},
    {.name = "listing"},
    {.name = "turn"},
    {.name = "memory", .isMemoryPause = true},
});

inline constexpr size_t kInFlightMax = 1024;        // a slow disk needs several batches of each partition for a sync
inline constexpr size_t kUnsentBytesMax = 256_KiB;  // of encoded responses
inline constexpr size_t kSmallProduceBytes = 32_KiB;
inline constexpr size_t kLargeRequestBytes = 4_KiB;
inline constexpr Duration kTurnMax = 2ms;  // heartbeats, Raft and replication share the loop

// What the first six bytes of a frame tell, and what it has been given since.
struct RequestHead {
  int16_t key = 0;
  RequestClass kind = RequestClass::small;
  size_t bytes = 0;
  bool mayBeAhead = false;  // of its disk
  bool hasPlace = false;    // among the large requests or the listings
  bool hasTurn = false;
};

struct ClientState {
  bool isLoggingIn = false;
  size_t pending = 0;        // requests that have started, and whose responses are not being sent
  size_t unanswered = 0;     // of those, without a response
  bool isProducing = false;  // the unanswered ones are Produce requests
  size_t unsentBytes = 0;
  bool isThrottled = false;
  size_t unwritten = 0;                             // Produce requests that still hold their frames
  std::optional<bool> isDiskBehind = std::nullopt;  // that of its last Produce
  bool hasFetchList = false;
  bool lacksMemory = false;  // for the frame that is being read
};

struct ShardLoad {
  bool isResponseMemorySpent = false;
  bool isResuming = false;
  bool isTurnOver = false;  // by kTurnMax
};

// Such a client borrows from the node's backlog, so that a slow disk leaves memory to the producers of other disks.
constexpr bool isAheadOfDisk(const RequestHead& head, const ClientState& client) {
  return client.unwritten > 0 || (head.bytes > kSmallProduceBytes && client.isDiskBehind.value_or(true));
}

// `head` is null before a frame's head has arrived, and after this has found no reason for it to wait.
constexpr std::optional<Wait> nextWait(const RequestHead* head, const ClientState& client, const ShardLoad& load) {
  // The last step of a login decides how the next frame is read.
  if (client.isLoggingIn && (client.unanswered > 0 || client.unsentBytes > 0)) return Wait::login;
  if (head == nullptr) return client.lacksMemory ? std::optional(Wait::memory) : std::nullopt;
  // A request that has been given something goes back to no earlier wait, where it would keep that from others.
  if (head->hasTurn) return std::nullopt;
  const std::optional<Wait> forTurn = load.isTurnOver ? std::optional(Wait::turn) : std::nullopt;
  if (head->mayBeAhead || head->hasPlace) return forTurn;
  const bool isProduce = head->kind == RequestClass::produce;
  // Appends keep their order anyway, so Produce requests run side by side.
  if (client.unanswered > 0 && !(isProduce && client.isProducing)) return Wait::earlierRequests;
  if (client.pending >= (load.isResponseMemorySpent ? 1 : kInFlightMax)) return Wait::earlierRequests;
  if (client.unsentBytes >= (load.isResponseMemorySpent ? 1 : kUnsentBytesMax)) return Wait::unreadResponses;
  if (load.isResuming) return Wait::resuming;
  if (client.isThrottled) return Wait::quota;
  if (isProduce && isAheadOfDisk(*head, client)) return Wait::disk;
  if (!isProduce && head->bytes > kLargeRequestBytes) {
    if (head->kind != RequestClass::fetch) return Wait::largeRequest;
    // Most of the work for a new list of partitions follows on other shards, where no turn counts it.
    if (!client.hasFetchList) return Wait::listing;
  }
  return forTurn;
}

}  // namespace mq::kafka
