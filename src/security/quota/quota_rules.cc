#include "security/quota/quota_rules.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "base/escape.h"
#include "security/principal.h"

namespace mq::security {

namespace {

std::optional<std::string> canonicalAddress(const std::string& text) {
  in6_addr address{};
  char printed[INET6_ADDRSTRLEN];
  if (text.contains('\0')) return std::nullopt;
  if (inet_pton(AF_INET, text.c_str(), &address) == 1) return text;
  if (inet_pton(AF_INET6, text.c_str(), &address) != 1) return std::nullopt;
  if (IN6_IS_ADDR_V4MAPPED(&address)) return inet_ntop(AF_INET, &address.s6_addr[12], printed, sizeof printed);
  return inet_ntop(AF_INET6, &address, printed, sizeof printed);
}

std::optional<AppliedQuota> storedQuota(const metadata::Quotas& quotas, const metadata::QuotaEntity& entity,
                                        QuotaKind kind) {
  const metadata::QuotaValues* values = quotas.find(entity);
  if (values == nullptr || !values->contains(keyOf(kind))) return std::nullopt;
  return AppliedQuota{entity, values->at(keyOf(kind))};
}

// The entities that cover a name, the most specific first.
std::vector<metadata::QuotaEntity> coveringEntities(const char* type, std::string_view name) {
  return {{{type, std::string(name)}}, {{type, std::nullopt}}, {}};
}

}  // namespace

Result<metadata::QuotaEntity> normalized(metadata::QuotaEntity entity) {
  if (entity.empty()) return failure(Error::invalidRequest, "a quota needs a user, a client id or an IP address");
  for (auto& [type, name] : entity) {
    if (type != kUserEntity && type != kClientIdEntity && type != kIpEntity) {
      return failure(Error::invalidRequest, "the entity type {} is not user, client-id or ip", quoteShort(type));
    }
    if (name == "") return failure(Error::invalidRequest, "the name of the {} is empty", type);
    if (type != kIpEntity) continue;
    if (entity.size() > 1)
      return failure(Error::invalidRequest,
                     "Invalid quota entity combination: an IP quota cannot name a user or a client id");
    if (!name) continue;
    const auto address = canonicalAddress(*name);
    if (!address) return failure(Error::invalidRequest, "{} is not an IP address", quoteShort(*name));
    name = address;
  }
  return entity;
}

Result<void> checkQuota(const metadata::QuotaEntity& entity, std::string_view key, std::optional<double> value) {
  const auto* known = std::ranges::find(kQuotaKeys, key);
  if (known == std::end(kQuotaKeys)) {
    return failure(Error::invalidRequest, "the quota {} is not one of {}", quoteShort(key),
                   fmt::join(kQuotaKeys, ", "));
  }
  const auto kind = static_cast<QuotaKind>(known - std::begin(kQuotaKeys));
  if (const bool isOfAddress = kind == QuotaKind::connections; isOfAddress != entity.contains(kIpEntity)) {
    return failure(Error::invalidRequest, "{} applies only to {}", key,
                   isOfAddress ? "IP addresses" : "users and client ids");
  }
  if (!value) return {};
  if (!std::isfinite(*value) || *value <= 0) {
    return failure(Error::invalidRequest, "{} is {}, but it must be a number above 0", key, *value);
  }
  const bool isWhole = kind != QuotaKind::requestTime && kind != QuotaKind::mutations;
  const double most = kind == QuotaKind::connections ? INT32_MAX : 0x1p63;
  if (isWhole && (std::trunc(*value) != *value || *value > most)) {
    return failure(Error::invalidRequest, "{} is {}, but it must be a whole number up to {:.0f}", key, *value, most);
  }
  return {};
}

std::string entityName(const metadata::QuotaEntity& entity) {
  std::string text;
  for (auto part = entity.rbegin(); part != entity.rend(); ++part) {
    text += fmt::format("{}{}={}", text.empty() ? "" : ", ", part->first, part->second.value_or("(default)"));
  }
  return text;
}

std::string AppliedQuota::toString() const { return fmt::format("{} for {}", value, entityName(entity)); }

std::string_view quotaUserOf(const metadata::Quotas& quotas, const Principal& principal) {
  auto hasQuota = [&](std::string_view user) {
    return std::ranges::any_of(quotas, [&](const auto& entry) {
      const auto part = entry.first.find(kUserEntity);
      return part != entry.first.end() && part->second == user;
    });
  };
  const std::string_view alias = withoutUserPrefix(principal.alias);
  return !alias.empty() && hasQuota(alias) && !hasQuota(principal.user()) ? alias : principal.user();
}

std::optional<AppliedQuota> quotaOfClient(const metadata::Quotas& quotas, QuotaKind kind, std::string_view user,
                                          std::string_view clientId) {
  for (const metadata::QuotaEntity& ofUser : coveringEntities(kUserEntity, user)) {
    for (metadata::QuotaEntity& entity : coveringEntities(kClientIdEntity, clientId)) {
      entity.insert(ofUser.begin(), ofUser.end());
      if (auto quota = storedQuota(quotas, entity, kind)) return quota;
    }
  }
  return std::nullopt;
}

std::optional<AppliedQuota> quotaOfAddress(const metadata::Quotas& quotas, const std::string& host) {
  for (const metadata::QuotaEntity& entity : coveringEntities(kIpEntity, host)) {
    if (auto quota = storedQuota(quotas, entity, QuotaKind::connections)) return quota;
  }
  return std::nullopt;
}

std::vector<std::pair<std::string, AppliedQuota>> quotasOf(const metadata::Quotas& quotas,
                                                           const metadata::QuotaEntity& client) {
  auto nameOf = [&](const char* type, const char* otherwise) {
    const auto part = client.find(type);
    return part == client.end() ? otherwise : part->second.value_or(otherwise);
  };
  std::vector<std::pair<std::string, AppliedQuota>> applied;
  for (size_t i = 0; i < std::size(kQuotaKeys); ++i) {
    const auto kind = static_cast<QuotaKind>(i);
    const bool isOfAddress = kind == QuotaKind::connections;
    if (isOfAddress != client.contains(kIpEntity)) continue;
    const auto quota = isOfAddress
                           ? quotaOfAddress(quotas, nameOf(kIpEntity, ""))
                           : quotaOfClient(quotas, kind, nameOf(kUserEntity, "ANONYMOUS"), nameOf(kClientIdEntity, ""));
    if (quota) applied.emplace_back(keyOf(kind), *quota);
  }
  return applied;
}

}  // namespace mq::security
