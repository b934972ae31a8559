// The files of `mq apply`: any text gives declarations or problems. A cluster that has what they declare needs no
// change, and neither does it for its own export.
#include <algorithm>

#include "admin/declarations/export.h"
#include "admin/declarations/reader.h"
#include "base/check.h"
#include "fuzz.h"

namespace mq::fuzz {
namespace {

admin::ClusterContents contentsAfter(const admin::ApplyPlan& plan) {
  admin::ClusterContents cluster;
  for (const auto& topic : plan.newTopics) {
    cluster.topics[topic.name] = {std::abs(topic.partitions), std::abs(topic.replicas)};
    for (const auto& [key, value] : topic.settings) cluster.topics[topic.name].settings[key] = *value;
  }
  for (const auto& user : plan.users) cluster.users[user.name] = {user.stored};
  for (const auto& change : plan.newAcls) cluster.acls.insert(change.acl);
  for (const auto& quota : plan.quotas)
    for (const auto& [key, value] : quota.values) cluster.quotas[quota.entity][key] = *value;
  for (const auto& limit : plan.limits)
    for (const auto& [key, rule] : limit.rules) cluster.limits[limit.prefix][key] = *rule;
  return cluster;
}

void checkNoDifference(const admin::Declarations& declared, const admin::ClusterContents& cluster,
                       const admin::NamePatterns& pruned) {
  const admin::ApplyPlan plan = admin::planApply(declared, cluster, {{pruned, pruned, pruned, pruned, pruned, pruned}});
  MQ_CHECK(plan.refusals.empty(), plan.refusals.front());
  MQ_CHECK(plan.differences().empty(), plan.differences().front()->toString());
}

}  // namespace

void fuzzOne(Bytes input) {
  const std::string_view text = asText(input);
  admin::declarations::Reader reader, again;
  if (text.starts_with(','))
    reader.readTopicList("list", text);
  else
    reader.readFile("stdin", text);
  reader.readSecrets();
  if (!reader.problems().empty()) return;
  for (auto& [name, user] : reader.declared().users) user.password = "secret";
  const admin::ClusterContents cluster = contentsAfter(admin::planApply(reader.declared(), {}, {}));
  checkNoDifference(reader.declared(), cluster, {"*"});

  const auto [toml, omissions] = admin::declarations::exportToml(cluster);
  again.readFile("export.toml", toml);
  MQ_CHECK(again.problems().empty() || std::ranges::count(toml, '.') > 100, again.problems().front());
  if (again.problems().empty())
    checkNoDifference(again.declared(), cluster, omissions.empty() ? admin::NamePatterns{"*"} : admin::NamePatterns());
}

std::vector<Buffer> fuzzSeeds() {
  std::vector<Buffer> seeds;
  for (const std::string_view text :
       {",a:1:1,b:2:3:compact,delete",
        "[[topic]]\nname='a'\npartitions=2\n[topic.config]\nretention.ms='1d'\n'cleanup.policy'=['compact']\n",
        "[[user]]\nname='u'\npassword_env='P'\nmechanisms=['scram-sha-512']\n",
        "[[acl]]\nprincipal='CN=\"é\\'\ngroup=\"g\\u0001\\n\\U0001F600\"\npermission='deny'\noperations=['read']\n",
        "[[quota]]\ndefault_user=true\nclient_id='c'\nproducer_byte_rate='1M'\nrequest_percentage=0.5\n",
        ("[[limit]]\nprefix='a'\npartitions='1..48'\nreplicas=3\ntotal_partitions=500\n[limit.config]\n"
         "retention.ms='1h..-1'\nretention.bytes='..1.5G'\n[[topic]]\nname='ab'\npartitions=2\n"),
        ("[[limit]]\nprefix='*'\nconfig={'cleanup.policy'=['compact,delete',''],durability='..',retention.policy='a|b'}"
         "\n"),
        ("items:\n- {kind: Secret, metadata: {name: u}, data: {password: cHc=}}\n- {apiVersion: kafka.strimzi.io/v1, "
         "kind: KafkaUser, metadata: {name: u}, spec: {authentication: {type: scram-sha-512}}}"),
        "meta: &m {name: t}\nspec:\n  <<: [*m]\n  partitions: 1\n  retentionMinutes: 5\n---\n",
        "items:\n- {apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: t}, spec: {config: {a: 1e3}}}",
        ("apiVersion: kafka.strimzi.io/v1\nkind: KafkaUser\nmetadata: {name: u}\nspec:\n authentication: {type: tls}\n"
         " quotas: {producerByteRate: 1}\n authorization: {acls: [{resource: {type: cluster}, operation: All}]}\n")})
    seeds.emplace_back(text.begin(), text.end());
  return seeds;
}

}  // namespace mq::fuzz
