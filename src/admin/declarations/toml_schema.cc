// mq's own format. An unknown field is an error.
#include <algorithm>

#include "admin/declarations/schemas.h"
#include "planner/topic_limits.h"
#include "security/acl/acl_advice.h"
#include "security/login/scram.h"
#include "security/principal.h"

namespace mq::admin::declarations {
namespace {

void readTopicTable(Fields fields) {
  const auto name = fields.requiredText("name");
  DeclaredTopic topic{fields.origin(), fields.positiveNumber("partitions", INT32_MAX),
                      fields.positiveNumber("replicas", INT16_MAX)};
  fields.readSettings("config", topic);
  fields.refuseOthers();
  if (name) fields.reader().addTopic(*name, std::move(topic));
}

void readUserTable(Fields fields) {
  const auto name = fields.requiredText("name");
  const auto file = fields.text("password_file"), variable = fields.text("password_env");
  if (file && variable) fields.refuse("password_env", "cannot be given together with password_file");
  if (file == "" || variable == "") fields.refuse(file ? "password_file" : "password_env", "is empty");
  DeclaredUser user{.origin = fields.origin(),
                    .passwordFile = file ? fields.besideFile(*file) : "",
                    .passwordVariable = variable.value_or("")};
  for (std::string word : fields.texts("mechanisms")) {
    std::ranges::transform(word, word.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    const security::ScramMechanism* mechanism = security::findScramMechanism(word);
    if (mechanism == nullptr) return fields.refuse("mechanisms", "takes SCRAM-SHA-256 and SCRAM-SHA-512");
    user.mechanisms.insert(mechanism->id);
  }
  fields.refuseOthers();
  if (name) fields.reader().addUser(std::string(security::withoutUserPrefix(*name)), std::move(user));
}

void readAclTable(Fields fields) {
  metadata::Acl acl{.resource = metadata::AclResource::cluster,
                    .name = std::string(metadata::kClusterResourceName),
                    .principal = security::withPrincipalType(fields.requiredText("principal").value_or(""))};
  int resources = fields.isTrue("cluster") ? 1 : 0;
  for (const auto& [key, type] : kResourceFields) {
    const auto name = fields.text(key);
    if (!name) continue;
    if (name->empty()) fields.refuse(key, "is empty");
    acl.resource = type;
    acl.name = *name;
    ++resources;
  }
  if (resources != 1)
    fields.reader().refuse(fields.origin(),
                           "an ACL needs exactly one of topic, group, transactional_id and cluster = true");
  acl.pattern = fields.aclName("pattern", acl.pattern);
  acl.permission = fields.aclName("permission", acl.permission);
  fields.readAclOperations(acl);
  fields.refuseOthers();
}

void readQuotaTable(Fields fields) {
  metadata::QuotaEntity entity;
  for (const auto& [type, named, byDefault] : kEntityFields) {
    if (const auto name = fields.text(named))
      entity[type] = named == "user" ? security::withoutUserPrefix(*name) : *name;
    if (fields.isTrue(byDefault) && !entity.emplace(type, std::nullopt).second)
      fields.refuse(byDefault, fmt::format("cannot be given together with {}", named));
  }
  std::map<std::string, std::string> values;
  for (const char* key : security::kQuotaKeys)
    if (const auto value = fields.text(key)) values[key] = *value;
  fields.refuseOthers();
  if (values.empty()) fields.reader().refuse(fields.origin(), "a quota needs a limit, such as producer_byte_rate");
  fields.reader().addQuota(entity, {fields.origin(), values});
}

void readLimitTable(Fields fields) {
  Reader& reader = fields.reader();
  const auto prefix = fields.requiredText("prefix");
  config::Overrides rules;
  for (const std::string_view key : planner::kLimitCounts)
    if (const auto rule = fields.text(key)) reader.addLimitRule(rules, std::string(key), {fields.origin(key), *rule});
  fields.forEachSetting("config", [&](const std::string& name, const Declared<std::vector<std::string>>& given) {
    if (std::ranges::count(planner::kLimitCounts, std::string_view(name)) > 0)
      reader.refuse(given.origin, name + " is not a topic setting; write it beside prefix");
    else if (given.value.empty())
      reader.refuse(given.origin, config::quoted(name) + ": an empty list allows nothing");
    else
      reader.addLimitRule(rules, name, {given.origin, fmt::to_string(fmt::join(given.value, "|"))});
  });
  fields.refuseOthers();
  if (rules.empty()) reader.refuse(fields.origin(), "a limit needs a rule, such as partitions = \"1..48\"");
  if (prefix)
    reader.addLimit(*prefix == planner::writtenPrefix("") ? "" : *prefix, {fields.origin(), std::move(rules)});
}

}  // namespace

void readTomlSchema(Fields file) {
  file.forEachTable("topic", readTopicTable);
  file.forEachTable("user", readUserTable);
  file.forEachTable("acl", readAclTable);
  file.forEachTable("quota", readQuotaTable);
  file.forEachTable("limit", readLimitTable);
  file.refuseOthers();
}

}  // namespace mq::admin::declarations
