// ClientActivity: the consumers that fetch and the transactional producers that are connected, on all brokers.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace mq::monitor {

// Client ids and transactional ids are cut as in an incident.
struct ClientActivity {
  std::map<std::string, std::set<std::string>> fetchers;  // by topic: the client ids that have fetched just now
  std::map<std::string, int64_t> producerSilenceMs;       // by transactional id; INT64_MAX: no write on its connections
  bool isComplete = true;  // false: a broker in service did not answer, so any client may be active there
};

}  // namespace mq::monitor
