#include "admin/quotas.h"

#include <algorithm>
#include <set>

#include "base/escape.h"
#include "security/quota/quota_rules.h"

namespace mq::admin {

namespace {

// The filter's parts as an entity, which has no name where any name or the default matches.
Result<metadata::QuotaEntity> entityOfFilter(const QuotaFilter& filter) {
  using Match = QuotaFilter::Match;
  metadata::QuotaEntity entity;
  for (const auto& [type, match, name] : filter.parts) {
    if (match < Match::name || match > Match::any || (match == Match::name) != name.has_value()) {
      return failure(Error::invalidRequest, "the filter for {} must have a name exactly if its match type is 0",
                     quoteShort(type));
    }
    if (const auto known = security::normalized({{type, std::nullopt}}); !known)
      return Failure(Error::unsupportedVersion, known.failure().message);  // Kafka's code for an unknown type
    if (!entity.emplace(type, name).second) {
      return failure(Error::invalidRequest, "the filter names the entity type {} twice", quoteShort(type));
    }
  }
  if (entity.size() > 1 && entity.contains(security::kIpEntity)) {
    return Failure(Error::invalidRequest,
                   "Invalid entity filter component combination: an IP quota has no user or client id");
  }
  return entity.empty() ? entity : security::normalized(entity);
}

Result<metadata::QuotaEntity> checkQuotaChange(const QuotaChange& change) {
  auto entity = security::normalized({change.entity.begin(), change.entity.end()});
  if (!entity) return entity;
  if (entity->size() < change.entity.size()) return failure(Error::invalidRequest, "an entity type is named twice");
  std::set<std::string_view> keys;
  for (const auto& [key, value] : change.values) {
    if (auto valid = security::checkQuota(*entity, key, value); !valid) return valid.failure();
    if (!keys.insert(key).second) return failure(Error::invalidRequest, "{} is named twice", key);
  }
  return entity;
}

void auditQuotaChange(Context& context, const security::Principal& principal, const QuotaChange& change,
                      Error outcome) {
  std::string detail;
  for (const auto& [key, value] : change.values) {
    detail += fmt::format("{}{}={}", detail.empty() ? "" : " ", key, value ? fmt::to_string(*value) : "(removed)");
  }
  context.audit().changed(principal, "AlterClientQuotas",
                          "Quota:" + security::entityName({change.entity.begin(), change.entity.end()}), outcome,
                          detail);
}

}  // namespace

Result<std::vector<QuotaEntry>> describeQuotas(Context& context, const security::Principal& principal,
                                               const QuotaFilter& filter) {
  const auto allowed = context.authorize(principal, security::onCluster(security::Operation::describeConfigs));
  if (!allowed) return allowed.failure();
  const auto wanted = entityOfFilter(filter);
  if (!wanted) return wanted.failure();

  std::vector<QuotaEntry> entries;
  for (const QuotaEntry& entry : *context.image().security().quotas) {
    const metadata::QuotaEntity& entity = entry.first;
    auto matches = [&](const QuotaFilter::Part& part) {
      const auto found = entity.find(part.type);
      return found != entity.end() && (part.match == QuotaFilter::Match::any || found->second == wanted->at(part.type));
    };
    if (filter.isStrict && entity.size() != filter.parts.size()) continue;
    if (std::ranges::all_of(filter.parts, matches)) entries.push_back(entry);
  }
  return entries;
}

Co<std::vector<Result<void>>> alterQuotas(Context& context, security::Principal principal,
                                          std::vector<QuotaChange> changes, bool validateOnly) {
  const Result<void> allowed = context.authorize(principal, security::onCluster(security::Operation::alterConfigs));
  std::vector<Result<void>> outcomes(changes.size(), allowed);
  if (!allowed) co_return outcomes;

  planner::AlterSecurityRequest request{.validateOnly = validateOnly};
  std::set<metadata::QuotaEntity> named;
  for (size_t i = 0; i < changes.size(); ++i) {
    const auto entity = checkQuotaChange(changes[i]);
    if (!entity) {
      outcomes[i] = entity.failure();
    } else if (!named.insert(*entity).second) {
      outcomes[i] = failure(Error::invalidRequest, "the request changes this entity twice");
    } else {
      for (const auto& [key, value] : changes[i].values) request.quotas.push_back({*entity, key, value});
    }
  }
  Result<planner::AlterSecurityResponse> done;
  if (!request.quotas.empty()) done = co_await context.controllerFor(principal).alterSecurity(std::move(request));

  for (size_t i = 0; i < changes.size(); ++i) {
    if (outcomes[i] && !done) outcomes[i] = done.failure();
    if (!validateOnly) auditQuotaChange(context, principal, changes[i], outcomes[i].errorCode());
  }
  co_return outcomes;
}

}  // namespace mq::admin
