// The formats of Strimzi and topicctl. A field that mq does not use gets a notice. It is an error in an ACL and in the
// spec of a KafkaTopic, where a misspelling could grant too much or have the real topic pruned.
#include "admin/declarations/schemas.h"
#include "base/escape.h"
#include "config/names.h"
#include "config/text.h"
#include "security/login/scram.h"
#include "security/principal.h"

namespace mq::admin::declarations {
namespace {

void readStrimziTopic(const std::string& name, const std::string& origin, Fields annotations, Fields& spec) {
  DeclaredTopic topic{origin, spec.positiveNumber("partitions", INT32_MAX), spec.positiveNumber("replicas", INT16_MAX)};
  spec.readSettings("config", topic);
  topic.isWhole = true;
  topic.isManaged = annotations.text("strimzi.io/managed") != "false" &&
                    annotations.text("strimzi.io/pause-reconciliation") != "true";
  if (!topic.isManaged) spec.reader().notice(origin, "the topic is left alone, because it is unmanaged or paused");
  annotations.noticeOthers();
  spec.reader().addTopic(spec.text("topicName").value_or(name), std::move(topic));
  spec.refuseOthers();
}

// The name of an object or a key in Kubernetes.
std::optional<std::string> kubernetesName(Fields& fields, std::string_view key) {
  constexpr size_t kBytesMax = 253;
  auto name = fields.requiredText(key);
  if (!name || (name->size() <= kBytesMax && !name->contains('/') && name != "..")) return name;
  fields.refuse(key, "is not a valid name in Kubernetes");
  return std::nullopt;
}

// Returns the file SECRET/KEY, as a mounted Secret has it. Without it, a Secret in the declarations counts.
std::string readStrimziPassword(const std::string& user, Fields password) {
  Fields source = password.table("valueFrom");
  Fields secret = source.table("secretKeyRef");
  const auto name = kubernetesName(secret, "name"), key = kubernetesName(secret, "key");
  for (Fields* fields : {&password, &source, &secret}) fields->noticeOthers();
  if (!name || !key) return "";
  password.reader().addSecretReference(user, *name, *key);
  return password.besideFile(*name + "/" + *key);
}

// Returns the user's name in ACLs and quotas.
std::string readStrimziLogin(const std::string& name, Fields login) {
  const auto type = login.requiredText("type");
  if (type == "scram-sha-512") {
    login.reader().addSecretReference(name, name, "password");  // the Secret that Strimzi generates
    login.reader().addUser(name, {login.origin(),
                                  {security::kScramSha512.id},
                                  login.has("password") ? readStrimziPassword(name, login.table("password")) : ""});
  } else if (type == "tls") {
    login.reader().notice(login.origin("type"), "the type tls issues no certificate; see: mq help security add-client");
  } else if (type && type != "tls-external") {
    login.refuse("type", "must be scram-sha-512, tls or tls-external");
  }
  login.noticeOthers();
  return type == "scram-sha-512" ? name : "CN=" + name;
}

void readStrimziAcl(const std::string& user, Fields rule) {
  metadata::Acl acl{.principal = std::string(security::kUserPrefix) + user};
  Fields resource = rule.table("resource");
  if (!resource.has("type")) resource.refuse("type", "is missing");
  acl.resource = resource.aclName("type", acl.resource);
  if (acl.resource == metadata::AclResource::cluster) {
    acl.name = metadata::kClusterResourceName;
    resource.noticeOthers();
  } else {
    acl.name = resource.requiredText("name").value_or("");
    const std::string pattern = resource.text("patternType").value_or("literal");
    if (pattern == "prefix")
      acl.pattern = metadata::AclPattern::prefixed;
    else if (pattern != "literal")
      resource.refuse("patternType", "must be literal or prefix");
    resource.refuseOthers();
  }
  acl.permission = rule.aclName("type", acl.permission);
  rule.readAclOperations(acl);
  rule.refuseOthers();
}

void readStrimziQuotas(const std::string& user, Fields quotas) {
  constexpr std::pair<std::string_view, security::QuotaKind> kKinds[] = {
      {"producerByteRate", security::QuotaKind::produce},
      {"consumerByteRate", security::QuotaKind::fetch},
      {"requestPercentage", security::QuotaKind::requestTime},
      {"controllerMutationRate", security::QuotaKind::mutations}};
  std::map<std::string, std::string> values;
  for (const auto& [field, kind] : kKinds)
    if (const auto value = quotas.text(field)) values[security::keyOf(kind)] = *value;
  quotas.noticeOthers();
  if (!values.empty()) quotas.reader().addQuota({{security::kUserEntity, user}}, {quotas.origin(), values});
}

void readStrimziUser(const std::string& name, const std::string& origin, Fields& spec) {
  // Both, because a user that changes its type of login leaves its former principal behind.
  for (const std::string& user : {name, "CN=" + name}) spec.reader().declared().wholeUsers.emplace(user, origin);
  const std::string user = spec.has("authentication") ? readStrimziLogin(name, spec.table("authentication")) : name;
  Fields authorization = spec.table("authorization");
  if (authorization.text("type").value_or("simple") != "simple") authorization.refuse("type", "must be simple");
  authorization.forEachTable("acls", [&](Fields rule) { readStrimziAcl(user, std::move(rule)); });
  authorization.noticeOthers();
  readStrimziQuotas(user, spec.table("quotas"));
}

void readKubernetesObject(Fields object) {
  const auto kind = object.requiredText("kind");
  if (!kind) return;
  // A skipped topic could be pruned.
  for (const std::string known : {"KafkaTopic", "KafkaUser"})
    if (kind != known && config::editDistance(config::lowerCase(*kind), config::lowerCase(known)) <= 2)
      return object.refuse("kind", fmt::format("is unknown; did you mean {}?", known));
  if (kind == "Secret") {
    return object.reader().addSecret(object.table("metadata").text("name").value_or(""),
                                     {object.origin("kind"), object.unread("data"), object.unread("stringData")});
  }
  if (kind != "KafkaTopic" && kind != "KafkaUser") return object.reader().skipObject(object.origin("kind"), *kind);
  // Other operators use the same kinds with other fields.
  if (const auto version = object.requiredText("apiVersion"); version && !version->starts_with("kafka.strimzi.io/"))
    return object.refuse("apiVersion", "must begin with kafka.strimzi.io/");
  Fields meta = object.table("metadata"), spec = object.table("spec");
  const auto name = kubernetesName(meta, "name");
  if (!name) return;
  if (kind == "KafkaTopic")
    readStrimziTopic(*name, object.origin(), meta.table("annotations"), spec);
  else
    readStrimziUser(*name, object.origin(), spec);
  for (Fields* fields : {&object, &meta, &spec}) fields->noticeOthers();
}

void readTopicctlTopic(Fields document) {
  Fields meta = document.table("meta"), spec = document.table("spec");
  // topicctl's files of clusters and ACLs have the same outline.
  if (!spec.has("partitions"))
    return spec.refuse("partitions", "is missing; of topicctl's files, only topics can be applied");
  DeclaredTopic topic{document.origin(), spec.positiveNumber("partitions", INT32_MAX),
                      spec.positiveNumber("replicationFactor", INT16_MAX)};
  spec.readSettings("settings", topic);
  if (spec.text("retentionMinutes").value_or("0") != "0") {  // 0: not set
    if (const auto minutes = spec.positiveNumber("retentionMinutes", INT32_MAX))
      spec.reader().addSetting(topic, "retention.ms", {spec.origin("retentionMinutes"), fmt::format("{}m", *minutes)});
  }
  if (const auto name = meta.requiredText("name")) document.reader().addTopic(*name, std::move(topic));
  for (Fields* fields : {&document, &meta, &spec}) fields->noticeOthers();
}

}  // namespace

void readYamlSchemas(Fields document) {
  if (document.has("items")) return document.forEachTable("items", readKubernetesObject);
  if (document.has("kind")) return readKubernetesObject(document);
  if (document.has("meta")) return readTopicctlTopic(document);
  document.reader().refuse(
      document.origin(),
      "YAML must be a KafkaTopic or KafkaUser of Strimzi, or a topic of topicctl; see: mq help declarations");
}

}  // namespace mq::admin::declarations
