// The routes of client quotas. Their arguments follow the flags of `mq quota`.
#include "admin/quotas.h"

#include <array>

#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/list_cache.h"
#include "api/metadata_change.h"
#include "api/previewed.h"
#include "api/routes/tables.h"
#include "base/escape.h"
#include "security/quota/quota_rules.h"

namespace mq::api {
namespace {

using QuotaRow = std::pair<std::string, security::AppliedQuota>;  // with the quota's key

struct QuotaEntityPart {
  const char* type;
  const char* argument;
  const char* defaultArgument;
};
constexpr std::array<QuotaEntityPart, 3> kQuotaEntityParts = {{
    {security::kUserEntity, "user", "default_user"},
    {security::kClientIdEntity, "client_id", "default_client_id"},
    {security::kIpEntity, "ip", "default_ip"},
}};

constexpr Type kQuotaKeyType =
    oneOf("producer_byte_rate|consumer_byte_rate|request_percentage|controller_mutation_rate|connection_creation_rate");

constexpr Field kQuotaUser =
    optional("user", text(1, kNameBytesMax), "This user. ANONYMOUS is a client without a login.");
constexpr Field kQuotaClient = optional("client_id", text(1, kNameBytesMax), "This client id, alone or with a user.");
constexpr Field kQuotaAddress = optional("ip", text(1, 64), "This IP address.");
constexpr Field kQuotaDefaultUser = optional("default_user", boolean(), "Each user that has no quota of its own.");
constexpr Field kQuotaDefaultClient =
    optional("default_client_id", boolean(), "Each client id that has no quota of its own.");
constexpr Field kQuotaDefaultAddress =
    optional("default_ip", boolean(), "Each IP address that has no quota of its own.");

constexpr Field kQuotaEntityFields[] = {
    optional("user", text().orNull(), "Null stands for the default user."),
    optional("client_id", text().orNull(), "Null stands for the default client id."),
    optional("ip", text().orNull(), "Null stands for the default address."),
};
constexpr Field kQuotaFields[] = {
    field("entity", object("QuotaEntity", kQuotaEntityFields), "Whose quota it is. It has only the parts that apply."),
    field("quota", kQuotaKeyType, "The name of the quota."),
    field("value", number(), "The limit on each broker."),
};
constexpr Type kQuotaListType = listOf(object("Quota", kQuotaFields));
constexpr Field kQuotaValueFields[] = {
    optional("producer_byte_rate", number().orNull(), "Bytes per second, a whole number."),
    optional("consumer_byte_rate", number().orNull(), "Bytes per second, a whole number."),
    optional("request_percentage", number().orNull(), "The time for requests. 100 is one thread."),
    optional("controller_mutation_rate", number().orNull(), "Partitions that are created or deleted per second."),
    optional("connection_creation_rate", number().orNull(),
             "Connections per second. It is the only quota of an IP address."),
};

constexpr Field kListQuotasArguments[] = {kQuotaUser,          kQuotaClient,         kQuotaAddress,  kQuotaDefaultUser,
                                          kQuotaDefaultClient, kQuotaDefaultAddress, kLimitArgument, kAfterArgument};
constexpr Field kListQuotasResult[] = {field("items", kQuotaListType, "The quotas, by entity."), kTotalResult,
                                       kNextResult};
constexpr Field kSetQuotasArguments[] = {
    kQuotaUser,
    kQuotaClient,
    kQuotaAddress,
    kQuotaDefaultUser,
    kQuotaDefaultClient,
    kQuotaDefaultAddress,
    field("values", object(kQuotaValueFields),
          "The quotas to set; null deletes one. The entity keeps its other quotas."),
    kSeenArgument,
    kDryRunArgument,
};
constexpr Field kDeleteQuotasArguments[] = {
    kQuotaUser,
    kQuotaClient,
    kQuotaAddress,
    kQuotaDefaultUser,
    kQuotaDefaultClient,
    kQuotaDefaultAddress,
    optional("quotas", listOf(kQuotaKeyType, 1, 5), "The quotas to delete. The default is all."),
    kSeenArgument,
    kDryRunArgument,
};
constexpr Field kChangedQuotasResult[] = {
    field("quotas", kQuotaListType, "The quotas that were set, and with DescribeConfigs those that were deleted."),
    optional("before", mapOf(number().orNull()), "In a dry run: the present values of these quotas."),
    kSeenResult,
    kInputWarningsResult,
    kDryRunResult,
};
constexpr Field kCheckQuotasArguments[] = {kQuotaUser, kQuotaClient, kQuotaAddress};
constexpr Field kCheckQuotasResult[] = {field("quotas", kQuotaListType, "The most specific entry of each quota.")};

Json quotasJson(std::span<const QuotaRow> rows) {
  Json list = Json::array();
  for (const auto& [key, quota] : rows) {
    Json entity = Json::object();
    for (const QuotaEntityPart& part : kQuotaEntityParts)
      if (quota.entity.contains(part.type)) entity[part.argument] = orNull(quota.entity.at(part.type));
    list.push_back({{"entity", std::move(entity)}, {"quota", key}, {"value", quota.value}});
  }
  return list;
}

// Sorts by entity, as the image does, and then by quota.
std::string quotaRowKey(const QuotaRow& row) {
  std::string key;
  for (const auto& [type, name] : row.second.entity) key += fmt::format("{}.{}.", type, bytesKey(name.value_or("")));
  return key + '-' + row.first;
}

// Empty if the call names none.
Result<metadata::QuotaEntity> namedQuotaEntity(const Call& call) {
  metadata::QuotaEntity entity;
  for (const QuotaEntityPart& part : kQuotaEntityParts) {
    if (call.has(part.argument) && call.flag(part.defaultArgument))
      return failure(Error::invalidRequest, "Set only one of {} and {}.", part.argument, part.defaultArgument);
    if (call.flag(part.defaultArgument)) entity[part.type] = std::nullopt;
    if (call.has(part.argument)) entity[part.type] = call.text(part.argument);
  }
  if (call.has("user")) entity[security::kUserEntity] = security::withoutUserPrefix(call.text("user"));
  return entity.empty() ? entity : security::normalized(entity);
}

Result<metadata::QuotaEntity> requiredQuotaEntity(Call& call, security::Operation operation) {
  if (auto allowed = authorizeOnCluster(call, operation); !allowed) return allowed.failure();
  auto entity = namedQuotaEntity(call);
  if (entity && entity->empty()) return failure(Error::invalidRequest, "Set user, client_id or ip.");
  return entity;
}

Result<std::vector<QuotaRow>> findQuotaRows(Call& call) {
  using Match = admin::QuotaFilter::Match;
  const auto entity = namedQuotaEntity(call);
  if (!entity) return entity.failure();
  admin::QuotaFilter filter;
  for (const auto& [type, name] : *entity) filter.parts.push_back({type, name ? Match::name : Match::theDefault, name});
  const auto entries = admin::describeQuotas(call.context, call.principal, filter);
  if (!entries) return entries.failure();
  std::vector<QuotaRow> rows;
  for (const auto& [owner, values] : *entries)
    for (const auto& [key, value] : values) rows.push_back({key, {owner, value}});
  return rows;
}

Reply listQuotas(Call& call) {
  CachedList<std::vector<QuotaRow>> rows(call, "quotas");
  if (const Result<void> found = rows.orFind(findQuotaRows); !found) co_return found.failure();
  Json result;
  const std::span<const QuotaRow> page = pageOf(call, *rows, quotaRowKey, result);
  result["items"] = quotasJson(page);
  co_return result;
}

// No value deletes the quota, and the result then has its former value if the principal may read that.
using NewQuotas = std::map<std::string, std::optional<double>>;

Reply changeQuotas(Call& call, metadata::QuotaEntity entity, NewQuotas values) {
  std::vector<admin::QuotaChange> changes = {{.entity = {entity.begin(), entity.end()}}};
  std::vector<QuotaRow> rows;
  const metadata::QuotaValues* stored = call.context.image().security().quotas->find(entity);
  const security::Access toRead = security::onCluster(security::Operation::describeConfigs);
  const bool mayRead = call.context.allows(call.principal, toRead);
  Json before = Json::object();
  for (const auto& [key, value] : values) {
    changes.front().values.emplace_back(key, value);
    const auto present = stored != nullptr && stored->contains(key) ? std::optional(stored->at(key)) : std::nullopt;
    before[key] = orNull(present);
    if (const std::optional<double> shown = value || !mayRead ? value : present)
      rows.push_back({key, {entity, *shown}});
  }
  Json result = {{"quotas", quotasJson(rows)}, {"dry_run", call.isDryRun()}};
  if (auto same = checkValuesSeen(call, toRead, std::move(before), "The quotas have changed", result); !same)
    co_return same.failure();
  const auto outcomes = co_await admin::alterQuotas(call.context, call.principal, std::move(changes), call.isDryRun());
  if (!outcomes.at(0)) co_return outcomes.at(0).failure();
  co_await whenBrokersCaughtUp(call);
  for (const auto& [type, name] : entity)
    if (const std::string edge = name ? invisibleEdge(*name) : ""; !edge.empty())
      result["warnings"].push_back(fmt::format("the {} {} {}", type, quoteShort(*name), edge));
  co_return result;
}

Reply setQuotas(Call& call) {
  const auto entity = requiredQuotaEntity(call, security::Operation::alterConfigs);
  if (!entity) co_return entity.failure();
  if (call.at("values").empty()) co_return failure(Error::invalidRequest, "The field 'values' names no quota.");
  NewQuotas values;
  for (const auto& [key, value] : call.at("values").get_ref<const Json::object_t&>())
    values[key] = value.is_null() ? std::nullopt : std::optional(value.get<double>());
  co_return co_await changeQuotas(call, *entity, std::move(values));
}

Reply deleteQuotas(Call& call) {
  const auto entity = requiredQuotaEntity(call, security::Operation::alterConfigs);
  if (!entity) co_return entity.failure();
  const auto missing = [&](std::string_view what) {
    return failure(Error::resourceNotFound, "{} has no {}.", quoteShort(security::entityName(*entity)), what);
  };
  const metadata::QuotaValues* stored = call.context.image().security().quotas->find(*entity);
  if (stored == nullptr) co_return missing("quota");
  NewQuotas values;
  for (const std::string& key : call.arguments.value("quotas", std::vector<std::string>())) {
    if (!stored->contains(key)) co_return missing(key);
    values[key] = std::nullopt;
  }
  if (values.empty())
    for (const auto& [key, value] : *stored) values[key] = std::nullopt;
  co_return co_await changeQuotas(call, *entity, std::move(values));
}

Reply checkQuotas(Call& call) {
  const auto client = requiredQuotaEntity(call, security::Operation::describeConfigs);
  if (!client) co_return client.failure();
  const Json result = {{"quotas", quotasJson(security::quotasOf(*call.context.image().security().quotas, *client))}};
  co_return result;
}

constexpr Route kQuotaRoutes[] = {
    {.name = "quotas.list",
     .path = "/quotas",
     .summary = "List the quotas, or those whose entity has the given parts.",
     .needs = "DescribeConfigs on the cluster",
     .arguments = kListQuotasArguments,
     .result = kListQuotasResult,
     .handle = listQuotas},
    {.name = "quotas.set",
     .method = Method::patch,
     .path = "/quotas",
     .summary = "Set quotas of a user, a client id or an IP address.",
     .needs = "AlterConfigs on the cluster",
     .admit = needsAccess<Operation::alterConfigs>,
     .arguments = kSetQuotasArguments,
     .result = kChangedQuotasResult,
     .handle = setQuotas},
    {.name = "quotas.delete",
     .method = Method::remove,
     .path = "/quotas",
     .summary = "Delete quotas of a user, a client id or an IP address.",
     .needs = "AlterConfigs on the cluster",
     .arguments = kDeleteQuotasArguments,
     .result = kChangedQuotasResult,
     .handle = deleteQuotas},
    {.name = "quotas.check",
     .path = "/quotas/check",
     .summary = "Show which quotas apply to a client.",
     .needs = "DescribeConfigs on the cluster",
     .arguments = kCheckQuotasArguments,
     .result = kCheckQuotasResult,
     .handle = checkQuotas},
};

}  // namespace

std::span<const Route> quotaRoutes() { return kQuotaRoutes; }

}  // namespace mq::api
