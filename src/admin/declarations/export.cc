#include "admin/declarations/export.h"

#include <algorithm>

#include "admin/declarations/schemas.h"
#include "base/escape.h"
#include "config/topic_settings.h"
#include "planner/topic_limits.h"
#include "security/acl/acl_advice.h"
#include "security/login/scram.h"
#include "security/login/user_directory.h"
#include "security/principal.h"

namespace mq::admin::declarations {
namespace {

Result<void> checkWritable(std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names)
    if (name.size() > kTextBytesMax || validUtf8Length(name) < name.size())
      return failure(Error::invalidRequest, "a name is too long or is not UTF-8");
  return {};
}

// The reader removes one "User:".
std::string tomlUser(const std::string& name) {
  return tomlString(name.starts_with(security::kUserPrefix) ? std::string(security::kUserPrefix) + name : name);
}

// Records the omission if the check has failed.
bool isExported(Exported& out, std::string_view what, const Result<void>& checked) {
  if (!checked) out.omissions.push_back(fmt::format("{}: {}", what, checked.failure().message));
  return checked.has_value();
}

Result<void> checkExportedSetting(const std::string& name, const std::string& value) {
  const config::Setting* row = config::find(config::topicTable(), name);
  if (row == nullptr || row->hidden) return failure(Error::invalidConfig, "mq has no such setting");
  if (row->transient) return failure(Error::invalidConfig, "it belongs to a reassignment or a recall");
  if (auto writable = checkWritable({value}); !writable) return writable;
  config::TopicSettings scratch;
  return config::assign(*row, value, &scratch);
}

void exportTopic(Exported& out, const std::string& name, const ClusterContents::Topic& topic) {
  out.toml += fmt::format("\n[[topic]]\nname = {}\npartitions = {}\nreplicas = {}\n", tomlString(name),
                          topic.partitions, topic.replicas);
  std::string settings;
  for (const auto& [key, value] : topic.settings)
    if (isExported(out, fmt::format("{} of topic {}", key, name), checkExportedSetting(key, value)))
      settings += fmt::format("{} = {}\n", tomlString(key), tomlString(value));
  if (!settings.empty()) out.toml += "[topic.config]\n" + settings;
}

void exportUser(Exported& out, const std::string& name, const ClusterContents::User& user) {
  const std::string what = "user " + quoteShort(name);
  if (!isExported(out, what, checkWritable({name})) || !isExported(out, what, security::checkUserName(name))) return;
  std::vector<std::string> mechanisms;
  for (const security::ScramMechanism& mechanism : security::kScramMechanisms)
    if (user.iterations.contains(mechanism.id)) mechanisms.push_back(tomlString(mechanism.name));
  out.toml += fmt::format("\n[[user]]\nname = {}\nmechanisms = [{}]\n", tomlUser(name), fmt::join(mechanisms, ", "));
  out.omissions.push_back(fmt::format("the password of {}: add password_file or password_env", what));
}

void exportAcls(Exported& out, const std::set<metadata::Acl>& acls) {
  std::map<metadata::Acl, std::vector<std::string>> operations;
  for (metadata::Acl acl : acls) {
    const std::string what = "acl " + acl.toString();
    const bool isDeny = acl.permission == metadata::AclPermission::deny;
    if (!isExported(out, what, checkWritable({acl.name, acl.principal, acl.host})) ||
        !isExported(out, what, isDeny ? security::checkAclHasEffect(acl) : security::checkAcl(acl)))
      continue;
    const metadata::AclOperation operation = std::exchange(acl.operation, metadata::AclOperation::any);
    operations[acl].push_back(tomlString(metadata::nameOf(operation)));
  }
  for (const auto& [acl, names] : operations) {
    if (acl.permission == metadata::AclPermission::deny && acl.principal == metadata::kEveryUser &&
        acl.resource == metadata::AclResource::topic && names == std::vector{tomlString("Write")})
      out.toml += "\n# A promotion fences its source with such a rule. Remove it from a file for the new cluster.";
    out.toml += fmt::format("\n[[acl]]\nprincipal = {}\n", tomlString(acl.principal));
    if (acl.resource == metadata::AclResource::cluster) out.toml += "cluster = true\n";
    for (const auto& [key, type] : kResourceFields)
      if (type == acl.resource) out.toml += fmt::format("{} = {}\n", key, tomlString(acl.name));
    if (acl.pattern == metadata::AclPattern::prefixed) out.toml += "pattern = \"prefixed\"\n";
    if (acl.permission == metadata::AclPermission::deny) out.toml += "permission = \"deny\"\n";
    if (acl.host != metadata::kAclWildcard) out.toml += fmt::format("host = {}\n", tomlString(acl.host));
    out.toml += fmt::format("operations = [{}]\n", fmt::join(names, ", "));
  }
}

void exportQuota(Exported& out, const metadata::QuotaEntity& entity, const metadata::QuotaValues& values) {
  const std::string what = "quota " + security::entityName(entity);
  const auto valid = security::normalized(entity);
  if (!isExported(out, what, valid ? checkWritable({what}) : valid.failure())) return;
  std::string limits;
  for (const auto& [key, value] : values)
    if (isExported(out, what, security::checkQuota(entity, key, value))) limits += fmt::format("{} = {}\n", key, value);
  if (limits.empty()) return;
  out.toml += "\n[[quota]]\n";
  for (const auto& [type, named, byDefault] : kEntityFields)
    if (const auto part = entity.find(type); part != entity.end())
      out.toml += fmt::format("{} = {}\n", part->second ? named : byDefault,
                              !part->second     ? "true"
                              : named == "user" ? tomlUser(*part->second)
                                                : tomlString(*part->second));
  out.toml += limits;
}

void exportLimit(Exported& out, const std::string& prefix, const config::Overrides& rules) {
  std::string counts, settings;
  for (const auto& [key, text] : rules) {
    const Result<planner::LimitRule> rule = planner::parseLimitRule(key, text);
    if (!isExported(out, fmt::format("{} of limit {}", escapeText(key), planner::limitName(prefix)),
                    rule ? checkWritable({text}) : Result<void>(rule.failure())))
      continue;
    if (rule->row == nullptr)
      counts += fmt::format("{} = {}\n", key, text.contains('.') ? tomlString(text) : text);
    else
      settings += fmt::format("{} = {}\n", tomlString(key), tomlString(text));
  }
  if (counts.empty() && settings.empty()) return;
  out.toml += fmt::format("\n[[limit]]\nprefix = {}\n{}", tomlString(planner::writtenPrefix(prefix)), counts);
  if (!settings.empty()) out.toml += "[limit.config]\n" + settings;
}

}  // namespace

Exported exportToml(const ClusterContents& cluster) {
  Exported out{"# For mq apply. It has no records, offsets, passwords, or settings of brokers and groups.\n"};
  for (const auto& [name, topic] : cluster.topics) exportTopic(out, name, topic);
  for (const auto& [name, user] : cluster.users) exportUser(out, name, user);
  exportAcls(out, cluster.acls);
  for (const auto& [entity, values] : cluster.quotas) exportQuota(out, entity, values);
  for (const auto& [prefix, rules] : cluster.limits) exportLimit(out, prefix, rules);
  return out;
}

}  // namespace mq::admin::declarations
