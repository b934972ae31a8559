// AuditTrail: one structured log line for each failed login, denial and administrative change. One per shard.
//
//   audit-denied: principal=User:bob address=10.0.0.7 action=Write resource=Topic:orders outcome=denied detail="..."
//
// A change that may have taken effect always has its line. The other lines are rate-limited for each source and kind,
// so a flood from one client does not hide another client. An audit-suppressed line counts what was left out.
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "base/error.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "security/incident_log.h"
#include "security/principal.h"

namespace mq::security {

inline constexpr size_t kAuditValueBytesMax = 500;  // a line has so much of a name

class AuditTrail {
 public:
  explicit AuditTrail(Shard& shard);

  // `claimed`: the name that the client gave, if any. `mechanism`: "SCRAM-SHA-256", "TLS", ...
  void loginFailed(const Principal& claimed, std::string_view listener, std::string_view mechanism,
                   std::string_view reason);
  void denied(const Principal& principal, std::string_view operation, std::string_view resource,
              std::string_view reason);
  void deniedInLogOnly(const Principal& principal, std::string_view operation, std::string_view resource,
                       std::string_view reason);  // no incident
  // A change that was authorized, whether or not it succeeded. `action`: "CreateTopics". `resource`: "Topic:orders".
  // `detail` must hold no secret.
  void changed(const Principal& principal, std::string_view action, std::string_view resource, Error outcome,
               std::string_view detail = {});
  // A quota has delayed a request or a connection. Only the incident log records that.
  void throttled(const Principal& principal, std::string_view quota, IncidentTally occurrence);

  IncidentLog& incidents() { return incidents_; }  // it also counts the failed logins and the denials

  // Whether this second has had more denials than any correct client causes.
  bool isFloodedWithDenials() const { return denials_.suppressed >= kDenialFloodLines; }

 private:
  static constexpr uint64_t kDenialFloodLines = 1000;

  struct Line;
  // The lines of one kind within the current second.
  struct Budget {
    const std::string_view event;
    const LogLevel level;
    const uint32_t linesPerSource;
    const uint32_t linesInAll;
    std::map<std::string, uint32_t> bySource = {};
    uint32_t written = 0;
    uint64_t suppressed = 0;
  };

  void write(Budget& budget, std::string source, const Line& line);
  void print(const Budget& budget, const Line& line);
  void endSecond(Budget& budget);

  Shard& shard_;
  Budget logins_, denials_, changes_;
  IncidentLog incidents_;
  Tasks tasks_;
};

}  // namespace mq::security
