// ConnectionRates: the limits on new connections (KIP-612). The Acceptor asks it, on its shard.
#pragma once
#include <optional>
#include <string>

#include "admin/connection_quota.h"
#include "security/quota/quota_ledger.h"

namespace mq::kafka {

class Server;

class ConnectionRates {
 public:
  explicit ConnectionRates(Server& server) : server_(server) {}

  // Counts a connection against max.connection.creation.rate. Returns how long to pause before the next accept.
  Duration accepted();

  using Admission = admin::ConnectionAdmission;
  // Counts a connection against the connection_creation_rate of its address.
  Admission admit(const std::string& host);

 private:
  Server& server_;
  std::optional<security::QuotaMeter> broker_;
};

}  // namespace mq::kafka
