#include "metadata/security_records.h"

namespace mq::metadata {
namespace {

template <class Table>
Table& editableTable(std::shared_ptr<Table>& copy, std::shared_ptr<const Table>& published) {
  if (!copy) published = copy = std::make_shared<Table>(*published);
  return *copy;
}

// Sets or removes one value of a table of maps. An entry whose map becomes empty is removed.
template <class Key, class Inner>
void storeNested(SortedMap<Key, Inner>& table, const Key& key, const typename Inner::key_type& innerKey,
                 std::optional<typename Inner::mapped_type> value) {
  const Inner* present = table.find(key);
  Inner next = present ? *present : Inner();
  if (value)
    next[innerKey] = std::move(*value);
  else
    next.erase(innerKey);
  if (next.empty())
    table.erase(key);
  else
    table.set(key, std::move(next));
}

}  // namespace

Record recordOf(const Acl& acl, bool isRemoved) {
  return AclRecord{.resourceType = static_cast<int8_t>(acl.resource),
                   .patternType = static_cast<int8_t>(acl.pattern),
                   .resourceName = acl.name,
                   .principal = acl.principal,
                   .host = acl.host,
                   .operation = static_cast<int8_t>(acl.operation),
                   .permissionType = static_cast<int8_t>(acl.permission),
                   .isRemoved = isRemoved};
}

Record recordOf(const std::string& user, int8_t mechanism, const std::optional<ScramCredential>& credential) {
  const ScramCredential stored = credential.value_or(ScramCredential());
  return ScramCredentialRecord{.name = user,
                               .mechanism = mechanism,
                               .salt = stored.salt,
                               .storedKey = stored.storedKey,
                               .serverKey = stored.serverKey,
                               .iterations = stored.iterations,
                               .isRemoved = !credential};
}

Record recordOf(const QuotaEntity& entity, const std::string& key, std::optional<double> value) {
  QuotaRecord record{.key = key, .value = value.value_or(0), .isRemoved = !value};
  for (const auto& [type, name] : entity) record.entity.push_back({type, name, {}});
  return record;
}

std::vector<Record> recordsOf(const SecurityState& state) {
  std::vector<Record> records;
  for (const auto& [acl, nothing] : *state.acls) records.push_back(recordOf(acl, false));
  for (const auto& [user, credentials] : *state.users)
    for (const auto& [mechanism, credential] : credentials) records.push_back(recordOf(user, mechanism, credential));
  for (const auto& [entity, values] : *state.quotas)
    for (const auto& [key, value] : values) records.push_back(recordOf(entity, key, value));
  if (!state.firstAdmin.empty()) records.emplace_back(FirstAdminRecord{state.firstAdmin, {}});
  if (!state.loginSecret.empty()) records.emplace_back(LoginSecretRecord{state.loginSecret, {}});
  return records;
}

void SecurityApplier::operator()(const AclRecord& record) {
  Acl acl{.resource = static_cast<AclResource>(record.resourceType),
          .pattern = static_cast<AclPattern>(record.patternType),
          .name = record.resourceName,
          .principal = record.principal,
          .host = record.host,
          .operation = static_cast<AclOperation>(record.operation),
          .permission = static_cast<AclPermission>(record.permissionType)};
  Acls& acls = editableTable(acls_, state_.acls);
  if (record.isRemoved)
    acls.erase(acl);
  else
    acls.set(std::move(acl), {});
}

void SecurityApplier::operator()(const ScramCredentialRecord& record) {
  std::optional<ScramCredential> credential;
  if (!record.isRemoved) credential = {record.salt, record.storedKey, record.serverKey, record.iterations};
  storeNested(editableTable(users_, state_.users), record.name, record.mechanism, std::move(credential));
}

void SecurityApplier::operator()(const QuotaRecord& record) {
  QuotaEntity entity;
  for (const auto& part : record.entity) entity[part.entityType] = part.entityName;
  storeNested(editableTable(quotas_, state_.quotas), entity, record.key,
              record.isRemoved ? std::nullopt : std::optional(record.value));
}

void SecurityApplier::operator()(const FirstAdminRecord& record) {
  if (state_.firstAdmin.empty()) state_.firstAdmin = record.name;
}

void SecurityApplier::operator()(const LoginSecretRecord& record) {
  if (state_.loginSecret.empty()) state_.loginSecret = record.secret;
}

}  // namespace mq::metadata
