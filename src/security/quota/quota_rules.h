// The names of quotas and their entities, what may be stored, and which stored quota applies to a client.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "metadata/security_state.h"

namespace mq::security {

struct Principal;

inline constexpr const char* kUserEntity = "user";
inline constexpr const char* kClientIdEntity = "client-id";
inline constexpr const char* kIpEntity = "ip";

enum class QuotaKind : uint8_t { produce, fetch, requestTime, mutations, connections };
inline constexpr const char* kQuotaKeys[] = {"producer_byte_rate", "consumer_byte_rate", "request_percentage",
                                             "controller_mutation_rate", "connection_creation_rate"};
constexpr const char* keyOf(QuotaKind kind) { return kQuotaKeys[static_cast<size_t>(kind)]; }

// Refuses an entity that cannot have quotas. Writes an IP address as connections report it.
Result<metadata::QuotaEntity> normalized(metadata::QuotaEntity entity);
// No value: the quota is being removed.
Result<void> checkQuota(const metadata::QuotaEntity& entity, std::string_view key, std::optional<double> value);
std::string entityName(const metadata::QuotaEntity& entity);  // "user=alice, client-id=(default)"

struct AppliedQuota {
  metadata::QuotaEntity entity;  // where it is stored
  double value = 0;

  std::string toString() const;  // "1000 for user=alice"
};
// The user name under which the principal has its quotas: its alias, if only that has any.
std::string_view quotaUserOf(const metadata::Quotas& quotas, const Principal& principal);
// The most specific entry wins: the user, the default user, no user; within each, the client id, the default client
// id, no client id.
std::optional<AppliedQuota> quotaOfClient(const metadata::Quotas& quotas, QuotaKind kind, std::string_view user,
                                          std::string_view clientId);
std::optional<AppliedQuota> quotaOfAddress(const metadata::Quotas& quotas, const std::string& host);
// The quotas of a user and a client id, or those of an IP address, by key. `client` names no default.
std::vector<std::pair<std::string, AppliedQuota>> quotasOf(const metadata::Quotas& quotas,
                                                           const metadata::QuotaEntity& client);

}  // namespace mq::security
