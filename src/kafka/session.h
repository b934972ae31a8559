// Session: what is known about the client at the other end of one connection.
#pragma once
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <kj/async.h>

#include "base/types.h"
#include "config/broker_settings.h"
#include "config/security_settings.h"
#include "kafka/batches_in_flight.h"
#include "kafka/recent_time.h"
#include "runtime/file.h"
#include "runtime/socket.h"
#include "security/principal.h"
#include "telemetry/pacing.h"

namespace mq::security {
class ClientQuotas;
}

namespace mq::kafka {

struct FetchSession;
class Login;
class ShareClient;

// One address clients connect to. Listeners and advertised addresses pair by name.
struct ListenerOptions {
  std::string name = "PLAINTEXT";
  Address listen;
  config::ListenerSecurity security;
};

// Numeric addresses as people know them: an IPv4 address that came through an IPv6 socket loses its prefix.
std::string plainHost(const std::string& host);

// What the client works on. `mq explain` tells from it whether a consumer or a transaction hangs.
struct SessionActivity {
  std::string group, transactionalId;    // the beginnings of those that the client named last
  std::optional<Instant> producedAt;     // in a transaction
  std::optional<Instant> fetchingUntil;  // when the wait of the last Fetch ends
  std::set<TopicId> fetchedTopics;
  RecentTime requestTime;  // as request_percentage counts it

  void setGroup(std::string_view id);
  void setTransactionalId(std::string_view id);
  void addFetched(const TopicId& topic);
};

// Whether a client can read the lz4 batches that compression.type=auto has made.
enum class Lz4Support : uint8_t {
  no,
  usually,  // Java, unless the application has left out the jar
  yes,
};

struct Session {
  const ListenerOptions& listener;
  Address peer;
  Address local;                                                   // the address that the client reached
  security::Principal principal = {.host = plainHost(peer.host)};  // every access check uses it
  std::string clientId;                                            // of the last request
  std::string softwareName;  // by ApiVersions; empty: an older client, or one that does not say
  std::string softwareVersion;
  // The connection is about to end: long polls answer with what there is.
  kj::ForkedPromise<void> leaving;
  bool isLeaving = false;
  BatchesInFlight inFlight;
  std::optional<DiskIndex> disk = {};  // of the last Produce; of several, one that was behind
  std::shared_ptr<ShareClient> share;  // from its first ShareFetch or ShareAcknowledge on
  Login* login = nullptr;              // the connection owns these two
  security::ClientQuotas* quotas = nullptr;
  WallMs connected{0};
  SessionActivity activity = {};
  telemetry::Pacing pacing = {};
  std::shared_ptr<FetchSession> fetch = nullptr;
  uint32_t application = 0;   // a hash of the user and of the pattern of the client id
  bool hasCommitted = false;  // it has sent an OffsetCommit

  Lz4Support lz4Support(const config::BrokerSettings& settings) const;
  // Whether the client is one of mq's commands or Kafka's admin client. They change groups and transactions with the
  // requests of consumers and producers, so only the client id tells such a change from ordinary work.
  bool isAdminTool() const;
  bool isOwnClient() const { return softwareName == "mq"; }
};

}  // namespace mq::kafka
