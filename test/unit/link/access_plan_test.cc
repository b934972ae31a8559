#include "link/access_plan.h"

#include <doctest/doctest.h>

#include "metadata/link_records.h"
#include "metadata/security_records.h"

namespace mq::link {
namespace {

using metadata::Acl;
using metadata::LinkedState;

// A link that matches every name. Each change goes through the log's encoding.
struct LinkedPair {
  LinkedPair() { commit({metadata::recordOf(link)}); }

  void commit(const std::vector<metadata::Record>& records) {
    const auto decoded = metadata::decodeRecords(metadata::encodeRecords(records));
    REQUIRE(decoded);
    image = metadata::apply(image, *decoded, image->offset() + 1, 1).image;
  }
  void setTopic(const std::string& name, LinkedState state, metadata::SourceFence fence = {}) {
    TopicId id;
    std::ranges::copy(name, id.bytes.begin());
    if (!image->topic(name)) commit({metadata::TopicRecord{.topicId = id, .name = name}});
    commit({metadata::recordOf(id, {.link = link.name, .state = state, .fence = fence})});
    source.topics.insert(name);
  }
  // Carries a round out, and restarts from a snapshot.
  Plan round() {
    Plan plan;
    planAccess({link, *Selection::of(link), *image, *image, policy, source}, plan);
    std::vector<metadata::Record> records = {metadata::recordOf(link, plan.items)};
    for (const Acl& acl : plan.acls) records.push_back(metadata::recordOf(acl, false));
    for (const Acl& acl : plan.removedAcls) records.push_back(metadata::recordOf(acl, true));
    for (const auto& quota : plan.quotas) records.push_back(metadata::recordOf(quota.entity, quota.key, quota.value));
    commit(records);
    records = metadata::recordsOf(*std::exchange(image, metadata::emptyImage()));
    commit(records);
    return plan;
  }
  bool has(const Acl& acl) const { return image->security().acls->find(acl) != nullptr; }
  // Of the next round; a risk begins with "!".
  std::string differences() {
    std::string text;
    for (const AccessDifference& each : round().differences) text += (each.isRisk ? "!" : "") + each.text + ";";
    return text;
  }

  metadata::Link link{.name = "old", .topics = {".*"}};
  metadata::ImageRef image = metadata::emptyImage();
  security::AccessPolicy policy{.isOn = true};
  SourceAccess source{.acls = std::set<Acl>(), .allowsEveryone = false};
};

Acl allowed(const std::string& user, std::string topic) {
  return {.name = std::move(topic), .principal = "User:" + user};
}
Acl denied(const std::string& user, std::string topic) {
  return {.name = std::move(topic), .principal = "User:" + user, .permission = metadata::AclPermission::deny};
}

}  // namespace

TEST_CASE("access: the link removes only the ACLs that it made, and restores none") {
  LinkedPair pair;
  pair.setTopic("t", LinkedState::following);
  const Acl revoked = allowed("revoked", "t"), removed = allowed("removed", "t"), both = allowed("both", "t");
  pair.commit({metadata::recordOf(both, false)});
  pair.source.acls = {revoked, removed, both};
  CHECK(pair.differences().empty());
  CHECK(pair.has(revoked));
  CHECK(pair.round().items.empty());

  pair.commit({metadata::recordOf(removed, true)});
  pair.source.acls = {removed};
  CHECK(pair.differences() ==
        "!the source has removed the ACL Allow User:both Read on Topic:t, but it stays here;"
        "only the source has the ACL Allow User:removed Read on Topic:t;");
  pair.round();
  CHECK((!pair.has(revoked) && !pair.has(removed) && pair.has(both)));

  pair.commit({metadata::recordOf(both, true)});
  pair.source.acls->clear();
  pair.round();
  CHECK(pair.image->links().items.empty());
}

TEST_CASE("access: a source that hides its ACLs, or has no authorizer, removes none") {
  LinkedPair pair;
  pair.source.acls = {denied("ann", "t")};
  pair.round();
  pair.source = {};
  CHECK(pair.differences().contains("does not show"));
  pair.source = {.hasAuthorizer = false, .acls = std::set<Acl>()};
  CHECK(pair.differences().contains("no authorizer"));
  CHECK(pair.has(denied("ann", "t")));
}

TEST_CASE("access: what covers a promoted topic belongs to this cluster") {
  LinkedPair pair;
  pair.setTopic("copy", LinkedState::following);
  pair.source.acls = {allowed("old", "*"), denied("old", "copy")};
  pair.round();
  pair.setTopic("moved", LinkedState::promoted);
  pair.source.acls = {allowed("new", "*"), denied("new", "moved"), allowed("new", "copy")};
  CHECK(pair.differences().contains("!only the source has the ACL Deny User:new Read on Topic:moved"));
  CHECK((pair.has(allowed("old", "*")) && pair.has(denied("old", "copy")) && pair.has(allowed("new", "copy"))));
  CHECK_FALSE(pair.has(allowed("new", "*")));
  CHECK_FALSE(pair.image->links().items.empty());
}

TEST_CASE("access: a removal opens no copy whose source is closed") {
  LinkedPair pair;
  pair.policy.allowEveryoneIfNoAcl = true;
  pair.setTopic("t", LinkedState::following);
  pair.source.acls = {allowed("ann", "t")};
  CHECK(pair.differences().starts_with("!the source has allow.everyone.if.no.acl.found=false"));
  pair.source.acls->clear();
  CHECK(pair.round().removedAcls.empty());
  pair.source.allowsEveryone = true;
  CHECK(pair.round().removedAcls.size() == 1);
}

TEST_CASE("access: a lost fence and a principal without effect are risks") {
  LinkedPair pair;
  pair.setTopic("copy", LinkedState::following);
  pair.setTopic("t", LinkedState::promoted, metadata::SourceFence::deny);
  CHECK(pair.round().differences.at(0).next == "mq link promote t");
  Acl fence = denied("*", "t"), ofGroup = denied("", "copy");
  fence.operation = metadata::AclOperation::write;
  pair.source.acls = {fence};
  CHECK(pair.differences().empty());
  pair.source.writableTopics = {"t"};
  CHECK(pair.differences().starts_with("the fence of t is unproven"));
  ofGroup.principal = "Group:interns";
  pair.source.acls->insert(ofGroup);
  CHECK(pair.differences().starts_with("!Deny Group:interns"));
}

TEST_CASE("access: a quota follows its source until this cluster changes it") {
  LinkedPair pair;
  const metadata::QuotaEntity ann = {{"user", "ann"}};
  const auto here = [&] { return *pair.image->security().quotas->find(ann); };
  pair.source.quotas = {{ann, {{"a", 1}, {"b", 1}, {"c", 1}, {"d", 1}}}};
  pair.round();
  pair.commit({metadata::recordOf(ann, "b", 5), metadata::recordOf(ann, "c", std::nullopt)});
  pair.source.quotas = {{ann, {{"a", 2}, {"b", 2}, {"c", 2}}}};
  pair.round();
  CHECK(pair.round().notCopied.size() == 2);
  CHECK(here() == metadata::QuotaValues{{"a", 2}, {"b", 5}});

  pair.setTopic("t", LinkedState::promoted);
  pair.round();
  pair.setTopic("stray", LinkedState::following);
  pair.source.quotas = {{ann, {{"a", 3}}}};
  CHECK(pair.round().quotas.empty());
}

}  // namespace mq::link
