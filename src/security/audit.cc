#include "security/audit.h"

#include <array>

#include "security/onlooker.h"

namespace mq::security {

namespace {

// Clients choose names, and a name may have 32 KiB.
std::string auditValue(std::string_view text) {
  if (text.size() <= kAuditValueBytesMax) return std::string(text);
  return fmt::format("{}... ({} bytes)", text.substr(0, kAuditValueBytesMax), text.size());
}

}  // namespace

struct AuditTrail::Line {
  const Principal& principal;
  std::string_view action, resource, outcome, detail;
};

AuditTrail::AuditTrail(Shard& shard)
    : shard_(shard),
      logins_{.event = "audit-login-failed", .level = LogLevel::warning, .linesPerSource = 10, .linesInAll = 50},
      denials_{.event = "audit-denied", .level = LogLevel::warning, .linesPerSource = 10, .linesInAll = 50},
      changes_{.event = "audit-change", .level = LogLevel::info, .linesPerSource = 200, .linesInAll = 500},
      tasks_(shard.log(), "audit-task") {}

void AuditTrail::loginFailed(const Principal& claimed, std::string_view listener, std::string_view mechanism,
                             std::string_view reason) {
  const std::string action = fmt::format("Login:{}", mechanism);
  const std::string resource = fmt::format("Listener:{}", listener);
  // The source is the address alone, because a client can claim a new name with every attempt.
  write(logins_, claimed.host, {claimed, action, resource, "failed", reason});
  incidents_.record(Incident::Kind::loginFailed, claimed, action, resource, {.reason = std::string(reason)},
                    shard_.wallNow());
}

void AuditTrail::deniedInLogOnly(const Principal& principal, std::string_view operation, std::string_view resource,
                                 std::string_view reason) {
  write(denials_, principal.host + ' ' + principal.name, {principal, operation, resource, "denied", reason});
}

void AuditTrail::denied(const Principal& principal, std::string_view operation, std::string_view resource,
                        std::string_view reason) {
  deniedInLogOnly(principal, operation, resource, reason);
  if (principal.clientId == kOnlookerClientId) return;
  incidents_.record(Incident::Kind::denied, principal, operation, resource, {.reason = std::string(reason)},
                    shard_.wallNow());
}

void AuditTrail::throttled(const Principal& principal, std::string_view quota, IncidentTally occurrence) {
  incidents_.record(Incident::Kind::throttled, principal, quota, {}, std::move(occurrence), shard_.wallNow());
}

void AuditTrail::changed(const Principal& principal, std::string_view action, std::string_view resource, Error outcome,
                         std::string_view detail) {
  const Line line{principal, action, resource, outcome == Error::none ? "ok" : kafkaName(outcome), detail};
  if (outcome == Error::none || outcome == Error::requestTimedOut) return print(changes_, line);
  write(changes_, principal.host + ' ' + principal.name, line);
}

void AuditTrail::write(Budget& budget, std::string source, const Line& line) {
  if (budget.written == 0) tasks_.add(shard_.after(1s).then([this, &budget] { endSecond(budget); }));
  if (budget.written == budget.linesInAll || ++budget.bySource[std::move(source)] > budget.linesPerSource) {
    ++budget.suppressed;
    return;
  }
  ++budget.written;
  print(budget, line);
}

void AuditTrail::print(const Budget& budget, const Line& line) {
  if (&budget != &changes_ && !shard_.log().enabled(budget.level)) return;  // no log level hides a change
  const std::array<LogField, 6> fields = {{{"principal", auditValue(line.principal.name)},
                                           {"address", line.principal.host},
                                           {"action", auditValue(line.action)},
                                           {"resource", auditValue(line.resource)},
                                           {"outcome", std::string(line.outcome)},
                                           {"detail", auditValue(line.detail)}}};
  shard_.log().writeFields(budget.level, budget.event, std::span(fields).first(line.detail.empty() ? 5 : 6));
}

void AuditTrail::endSecond(Budget& budget) {
  if (budget.suppressed > 0 && shard_.log().enabled(LogLevel::warning)) {
    const std::array<LogField, 2> fields = {
        {{"kind", std::string(budget.event)}, {"lines", std::to_string(budget.suppressed)}}};
    shard_.log().writeFields(LogLevel::warning, "audit-suppressed", fields);
  }
  budget.bySource.clear();
  budget.written = 0;
  budget.suppressed = 0;
}

}  // namespace mq::security
