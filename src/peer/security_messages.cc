#include "peer/security_messages.h"

#include <kj/debug.h>

namespace mq::peer {
namespace security_fields {

constexpr unsigned kListMax = 1 << 20;

kj::StringPtr text(const std::string& value) { return {value.c_str(), value.size()}; }
capnp::Data::Reader data(const std::string& value) { return text(value).asBytes(); }

template <class Blob>
std::string copy(Blob blob) {
  return {blob.begin(), blob.end()};
}

template <class List>
unsigned lengthOf(const List& list) {
  KJ_REQUIRE(list.size() <= kListMax, "a list is too long for a message between nodes", list.size());
  return static_cast<unsigned>(list.size());
}

// A list of empty structs takes no bytes in a message, so its length is checked before it is read.
template <class List>
List checkedList(List list) {
  lengthOf(list);
  return list;
}

// `Rule` is an Acl or an AclFilter.
template <class Rule>
void writeRules(capnp::List<schema::Acl>::Builder list, const std::vector<Rule>& rules) {
  for (unsigned i = 0; i < list.size(); ++i) {
    schema::Acl::Builder into = list[i];
    const Rule& rule = rules[i];
    into.setResource(static_cast<int8_t>(rule.resource));
    into.setPattern(static_cast<int8_t>(rule.pattern));
    into.setOperation(static_cast<int8_t>(rule.operation));
    into.setPermission(static_cast<int8_t>(rule.permission));
    if (const std::optional<std::string> name = rule.name) into.setName(text(*name));
    if (const std::optional<std::string> principal = rule.principal) into.setPrincipal(text(*principal));
    if (const std::optional<std::string> host = rule.host) into.setHost(text(*host));
  }
}

template <class Rule>
std::vector<Rule> readRules(capnp::List<schema::Acl>::Reader list) {
  std::vector<Rule> rules;
  for (schema::Acl::Reader from : checkedList(list)) {
    Rule& rule = rules.emplace_back();
    rule.resource = static_cast<metadata::AclResource>(from.getResource());
    rule.pattern = static_cast<metadata::AclPattern>(from.getPattern());
    rule.operation = static_cast<metadata::AclOperation>(from.getOperation());
    rule.permission = static_cast<metadata::AclPermission>(from.getPermission());
    if (from.hasName()) rule.name = copy(from.getName());
    if (from.hasPrincipal()) rule.principal = copy(from.getPrincipal());
    if (from.hasHost()) rule.host = copy(from.getHost());
  }
  return rules;
}

void writeUser(schema::AlterSecurityRequest::User::Builder into, const controller::AlterSecurityRequest::User& user) {
  into.setName(text(user.name));
  into.setMechanism(user.mechanism);
  if (!user.credential) return;
  auto credential = into.initCredential();
  credential.setSalt(data(user.credential->salt));
  credential.setStoredKey(data(user.credential->storedKey));
  credential.setServerKey(data(user.credential->serverKey));
  credential.setIterations(user.credential->iterations);
}

controller::AlterSecurityRequest::User readUser(schema::AlterSecurityRequest::User::Reader from) {
  controller::AlterSecurityRequest::User user{copy(from.getName()), from.getMechanism(), std::nullopt};
  if (!from.hasCredential()) return user;
  const auto keys = from.getCredential();
  user.credential = {copy(keys.getSalt()), copy(keys.getStoredKey()), copy(keys.getServerKey()), keys.getIterations()};
  return user;
}

void writeQuota(schema::AlterSecurityRequest::Quota::Builder into,
                const controller::AlterSecurityRequest::Quota& quota) {
  auto entity = into.initEntity(lengthOf(quota.entity));
  unsigned at = 0;
  for (const auto& [type, name] : quota.entity) {
    auto part = entity[at++];
    part.setName(text(type));
    if (name) part.setValue(text(*name));
  }
  into.setKey(text(quota.key));
  into.setValue(quota.value.value_or(0));
  into.setIsRemoved(!quota.value);
}

controller::AlterSecurityRequest::Quota readQuota(schema::AlterSecurityRequest::Quota::Reader from) {
  controller::AlterSecurityRequest::Quota quota{{}, copy(from.getKey()), std::nullopt};
  for (const auto part : checkedList(from.getEntity()))
    quota.entity[copy(part.getName())] = part.hasValue() ? std::optional(copy(part.getValue())) : std::nullopt;
  if (!from.getIsRemoved()) quota.value = from.getValue();
  return quota;
}

}  // namespace security_fields

void writeSecurity(schema::AlterSecurityRequest::Builder into, const controller::AlterSecurityRequest& request) {
  namespace fields = security_fields;
  fields::writeRules(into.initDeleteAcls(fields::lengthOf(request.deleteAcls)), request.deleteAcls);
  fields::writeRules(into.initCreateAcls(fields::lengthOf(request.createAcls)), request.createAcls);
  auto users = into.initUsers(fields::lengthOf(request.users));
  for (unsigned i = 0; i < users.size(); ++i) fields::writeUser(users[i], request.users[i]);
  auto quotas = into.initQuotas(fields::lengthOf(request.quotas));
  for (unsigned i = 0; i < quotas.size(); ++i) fields::writeQuota(quotas[i], request.quotas[i]);
  into.setFirstAdmin(fields::text(request.firstAdmin));
  into.setLoginSecret(fields::data(request.loginSecret));
  into.setValidateOnly(request.validateOnly);
}

controller::AlterSecurityRequest readSecurity(schema::AlterSecurityRequest::Reader from) {
  namespace fields = security_fields;
  controller::AlterSecurityRequest request{.deleteAcls = fields::readRules<metadata::AclFilter>(from.getDeleteAcls()),
                                           .createAcls = fields::readRules<metadata::Acl>(from.getCreateAcls()),
                                           .firstAdmin = fields::copy(from.getFirstAdmin()),
                                           .loginSecret = fields::copy(from.getLoginSecret()),
                                           .validateOnly = from.getValidateOnly()};
  for (const auto user : fields::checkedList(from.getUsers())) request.users.push_back(fields::readUser(user));
  for (const auto quota : fields::checkedList(from.getQuotas())) request.quotas.push_back(fields::readQuota(quota));
  return request;
}

void writeSecurity(schema::AlterSecurityResponse::Builder into, const controller::AlterSecurityResponse& response) {
  namespace fields = security_fields;
  auto deleted = into.initDeletedAcls(fields::lengthOf(response.deletedAcls));
  for (unsigned i = 0; i < deleted.size(); ++i)
    fields::writeRules(deleted.init(i, fields::lengthOf(response.deletedAcls[i])), response.deletedAcls[i]);
  into.setHadFirstAdmin(response.hadFirstAdmin);
}

controller::AlterSecurityResponse readSecurity(schema::AlterSecurityResponse::Reader from) {
  controller::AlterSecurityResponse response{.hadFirstAdmin = from.getHadFirstAdmin()};
  for (const auto acls : security_fields::checkedList(from.getDeletedAcls()))
    response.deletedAcls.push_back(security_fields::readRules<metadata::Acl>(acls));
  return response;
}

}  // namespace mq::peer
