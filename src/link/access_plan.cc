#include "link/access_plan.h"

#include <algorithm>

#include "link/concerns.h"
#include "metadata/link_records.h"
#include "security/acl/acl_advice.h"
#include "security/acl/acl_checks.h"
#include "security/quota/quota_rules.h"

namespace mq::link {
namespace {

using metadata::Acl;
using metadata::AclOperation;
using metadata::AclPermission;
using metadata::AclResource;
using metadata::LinkItemState;
using ItemKind = metadata::LinkItem::Kind;
using Names = std::set<std::string>;

bool namesOneTopic(const Acl& acl) {
  return acl.resource == AclResource::topic && acl.pattern == metadata::AclPattern::literal &&
         acl.name != metadata::kAclWildcard;
}

bool coversAnyOf(const Acl& acl, const Names& names) {
  const bool isWildcard = acl.pattern == metadata::AclPattern::literal && acl.name == metadata::kAclWildcard;
  const auto first = isWildcard ? names.begin() : names.lower_bound(acl.name);
  return first != names.end() && acl.coversName(*first);
}

Acl fenceOf(const std::string& topic) {
  return {.name = topic,
          .principal = std::string(metadata::kEveryUser),
          .operation = AclOperation::write,
          .permission = AclPermission::deny};
}

bool isPartOfFence(const Acl& acl, const std::set<Acl>& all) {
  const Acl fence = fenceOf(acl.name);
  const Acl opening{.name = acl.name, .principal = fence.principal, .operation = AclOperation::all};
  return namesOneTopic(acl) && (acl == fence || (acl == opening && all.contains(fence)));
}

// The names of items are stored, so they must not change with the wording of a message.
constexpr size_t kItemNameBytesMax = 32767;

std::string itemNameOf(const Acl& acl) {
  return fmt::format("{} {} {} {} {} {}:{} {}", std::to_underlying(acl.permission), std::to_underlying(acl.operation),
                     std::to_underlying(acl.resource), std::to_underlying(acl.pattern), acl.host, acl.principal.size(),
                     acl.principal, acl.name)
      .substr(0, kItemNameBytesMax);
}

std::string itemNameOf(const metadata::QuotaEntity& entity, std::string key) {
  for (const auto& [type, name] : entity)
    key += name ? fmt::format(" {}={}:{}", type, name->size(), *name) : " " + type;
  return key.substr(0, kItemNameBytesMax);
}

class AccessPlanner : AccessInputs {
 public:
  AccessPlanner(const AccessInputs& inputs, Plan& plan) : AccessInputs(inputs), plan_(plan) {
    for (const metadata::Image* at : {&before, &image}) {
      for (const auto& [id, linked] : at->links().topics)
        if (linked->link == link.name)
          (linked->isTakenOver() || linked->fence != metadata::SourceFence::none ? taken_ : copies_)
              .insert(at->topic(id)->name);
    }
    for (const PlannedTopic& topic : plan.topics) copies_.insert(topic.name);
    for (const metadata::LinkItemChange& each : metadata::itemsOf(image.links(), link.name)) {
      if (each.item.kind == ItemKind::topic) taken_.insert(each.item.name);
      unvisited_.insert(each.item);
    }
    for (const std::string& name : taken_) copies_.erase(name);
    for (const auto& entry : image.topics()) topicsHere_.insert(entry.first);
    for (const auto& entry : image.links().movedGroups)
      if (entry.first.first == link.name) movedGroups_.insert(entry.first.second);
  }

  void run() {
    if (source.acls) {
      compareFences();
      comparePolicies();
      for (const Acl& acl : *source.acls) planSourceAcl(acl);
      if (source.hasAuthorizer) planOwnAcls();
    } else {
      differ(false, "the source does not show its ACLs, so neither access nor fences are compared");
    }
    if (source.quotas) planQuotas();
    std::ranges::move(harmless_, std::back_inserter(plan_.differences));
  }

 private:
  static constexpr size_t kRemovalsMax = 500;  // the controller compares each with all ACLs

  bool isCutOver() const { return !taken_.empty() && copies_.empty(); }
  // Quotas, and the ACLs of other resources than topics.
  bool copiesOthers() const { return taken_.empty() || !copies_.empty(); }

  void differ(bool givesMore, std::string text) {
    const bool isRisk = givesMore && link.copiesAcls && !isCutOver();
    (isRisk ? plan_.differences : harmless_).push_back({std::move(text), isRisk});
  }
  void refuse(std::string_view why) {
    const std::string text = fmt::format("{}, or create the link with --no-acls", why);
    if (std::ranges::count(plan_.refusals, text) == 0) plan_.refusals.push_back(text);
  }

  const LinkItemState* visit(const metadata::LinkItem& item) {
    unvisited_.erase(item);
    return image.links().item(link.name, item.kind, item.name);
  }
  void store(const metadata::LinkItem& item, const std::optional<LinkItemState>& state) {
    const LinkItemState* stored = visit(item);
    if (stored != nullptr ? state != *stored : state.has_value())
      plan_.items.push_back({item, state, stored == nullptr});
  }
  // Neither cluster has these any more.
  void forgetUnvisited(ItemKind kind) {
    for (const metadata::LinkItem& item : unvisited_)
      if (item.kind == kind) plan_.items.push_back({item});
  }

  // --- fences and the default policy

  void compareFences() {
    for (const auto& [id, linked] : image.links().topics) {
      const metadata::LinkedTopicRef earlier = before.links().topic(id);
      const std::string& name = image.topic(id)->name;
      if (linked->link != link.name || linked->state != metadata::LinkedState::promoted || !earlier ||
          earlier->state != linked->state || linked->fence == metadata::SourceFence::none ||
          !source.topics.contains(name))
        continue;
      if (!source.acls->contains(fenceOf(name)))
        plan_.differences.push_back({fmt::format("the fence of {} is gone, so both clusters take writes", name), true,
                                     commandOnTopic("link promote", name)});
      else if (source.writableTopics.contains(name))
        differ(false, fmt::format("the fence of {} is unproven, because it does not stop the link's own login", name));
    }
  }

  void comparePolicies() {
    const auto describe = [](bool hasAuthorizer, std::optional<bool> allowsEveryone) {
      if (!hasAuthorizer) return std::string("no authorizer");
      if (!allowsEveryone) return fmt::format("a hidden value of {}", kAllowEveryone);
      return fmt::format("{}={}", kAllowEveryone, *allowsEveryone);
    };
    const bool isOpenHere = !policy.isOn || policy.allowEveryoneIfNoAcl;
    const std::optional<bool> isOpenThere = source.hasAuthorizer ? source.allowsEveryone : true;
    const bool ignoresAcls = !policy.isOn && !std::ranges::all_of(*source.acls, [&](const Acl& acl) {
      return isPartOfFence(acl, *source.acls);
    });
    if (isOpenThere == isOpenHere && !ignoresAcls) return;
    differ(isOpenHere && isOpenThere == false, fmt::format("the source has {}, and this cluster has {}",
                                                           describe(source.hasAuthorizer, source.allowsEveryone),
                                                           describe(policy.isOn, policy.allowEveryoneIfNoAcl)));
  }

  // --- ACLs

  bool isOfLink(const Acl& acl) const {
    if (!namesOneTopic(acl) || copies_.contains(acl.name) || taken_.contains(acl.name)) return true;
    return !topicsHere_.contains(acl.name) && selection.hasTopic(acl.name);
  }

  bool mayCreate(const Acl& acl) const {
    if (!link.copiesAcls || !isOfLink(acl)) return false;
    if (acl.resource != AclResource::topic) return copiesOthers();
    return taken_.empty() || (!coversAnyOf(acl, taken_) && coversAnyOf(acl, copies_));
  }

  // Whoever tidies up the source after a move must not lock out the clients that run here.
  bool mayRemove(const Acl& acl) const {
    if (!mayCreate(acl)) return false;
    if (acl.resource == AclResource::topic) return !wouldOpenCopy(acl);
    return acl.resource == AclResource::group ? !coversAnyOf(acl, movedGroups_) : taken_.empty();
  }

  // A copy without an ACL may be open to everyone here, although its source is closed or deleted.
  bool wouldOpenCopy(const Acl& removed) const {
    if (!policy.allowEveryoneIfNoAcl) return false;
    return std::ranges::any_of(copies_, [&](const std::string& topic) {
      if (!removed.coversName(topic) || (source.topics.contains(topic) && source.allowsEveryone != false)) return false;
      return std::ranges::none_of(*source.acls, [&](const Acl& acl) {
        return acl.resource == AclResource::topic && acl.coversName(topic) && image.security().acls->find(acl);
      });
    });
  }

  void planSourceAcl(const Acl& acl) {
    const metadata::LinkItem item{ItemKind::acl, itemNameOf(acl)};
    const LinkItemState* known = visit(item);
    const bool isHere = image.security().acls->find(acl) != nullptr, isDeny = acl.permission == AclPermission::deny;
    if (isPartOfFence(acl, *source.acls)) {
      // A rehearsal or another cluster has left it. A copy would lock the producers out here too.
      if (!isHere && mayCreate(acl))
        plan_.notCopied.push_back({"acl", acl.toString(), "a promotion uses this rule to fence the source"});
      if (isDeny && copies_.contains(acl.name))
        differ(false,
               fmt::format("both clusters refuse writes to {}: the source has a fence that this link does not hold",
                           acl.name));
      return;
    }
    if (!policy.isOn && link.copiesAcls && !isCutOver() && !(namesOneTopic(acl) && taken_.contains(acl.name)))
      refuse("the source has ACLs, but this cluster has no authorizer; set authorizer.class.name");
    if (!isOfLink(acl) && !(isDeny && topicsHere_.contains(acl.name))) return;

    const bool isCopied = !isHere && known == nullptr && mayCreate(acl);
    if (isCopied && !copy(acl, item)) return;
    // This cluster had it first, has removed the link's copy, or had finished its cut-over.
    const bool isOwn =
        isHere ? known == nullptr : known != nullptr || (acl.resource != AclResource::topic && !copiesOthers());
    if (isOwn && link.copiesAcls) store(item, LinkItemState{.isOwn = true});
    if (!policy.isOn) return;
    if (isHere || isCopied) {
      for (const std::string& warning : security::aclWarnings({&acl, 1}))
        differ(isDeny && !acl.principal.starts_with("User:"), fmt::format("{}: {}", acl.toString(), warning));
      return;
    }
    const bool coversRecords = acl.resource != AclResource::topic || coversAnyOf(acl, topicsHere_);
    differ(isDeny && known == nullptr && coversRecords, "only the source has the ACL " + acl.toString());
  }

  bool copy(const Acl& acl, const metadata::LinkItem& item) {
    const Result<void> valid = security::checkAcl(acl);
    if (valid) {
      plan_.acls.push_back(acl);
      store(item, LinkItemState());
    } else if (acl.permission == AclPermission::allow) {
      plan_.notCopied.push_back({"acl", acl.toString(), valid.failure().message});
    } else {
      refuse(fmt::format("mq cannot enforce the ACL {} ({}); replace it", quoteShort(acl.toString()),
                         valid.failure().message));
    }
    return valid.has_value();
  }

  // The ACLs that only this cluster has. No Deny goes while an Allow stays that it may have limited.
  void planOwnAcls() {
    bool keepsRevoked = false;
    for (const AclPermission permission : {AclPermission::allow, AclPermission::deny}) {
      const bool isAllow = permission == AclPermission::allow;
      for (const auto& [acl, nothing] : *image.security().acls) {
        if (acl.permission != permission || source.acls->contains(acl)) continue;
        const metadata::LinkItem item{ItemKind::acl, itemNameOf(acl)};
        const LinkItemState* known = visit(item);
        if (known != nullptr && !known->isOwn && (isAllow || !keepsRevoked) &&
            plan_.removedAcls.size() < kRemovalsMax && mayRemove(acl)) {
          plan_.removedAcls.push_back(acl);
          store(item, std::nullopt);
        } else if (known != nullptr) {
          const bool isRevoked = isAllow && !(namesOneTopic(acl) && taken_.contains(acl.name));
          keepsRevoked = keepsRevoked || isRevoked;
          differ(isRevoked, fmt::format("the source has removed the ACL {}, but it stays here", acl.toString()));
        } else if (policy.isOn && isOfLink(acl)) {
          differ(false, "only this cluster has the ACL " + acl.toString());
        }
      }
    }
    forgetUnvisited(ItemKind::acl);
  }

  // --- quotas

  static std::optional<double> valueIn(const metadata::QuotaValues* values, const std::string& key) {
    return values != nullptr && values->contains(key) ? std::optional(values->at(key)) : std::nullopt;
  }

  void planQuotas() {
    for (const auto& [entity, values] : *source.quotas)
      for (const auto& [key, value] : values) planQuota(entity, key, value);
    for (const auto& [entity, values] : *image.security().quotas) {
      for (const auto& [key, value] : values) {
        const metadata::LinkItem item{ItemKind::quota, itemNameOf(entity, key)};
        if (!unvisited_.contains(item)) continue;
        if (*visit(item) != LinkItemState{.quota = value} || !taken_.empty()) continue;
        plan_.quotas.push_back({entity, key, std::nullopt});
        store(item, std::nullopt);
      }
    }
    forgetUnvisited(ItemKind::quota);
  }

  // The link follows a quota while it has the value that the link gave it, or the source's.
  void planQuota(const metadata::QuotaEntity& entity, const std::string& key, double value) {
    const metadata::LinkItem item{ItemKind::quota, itemNameOf(entity, key)};
    const LinkItemState* known = visit(item);
    const std::optional<double> here = valueIn(image.security().quotas->find(entity), key);
    const bool isUntouched = known != nullptr ? !known->isOwn && here == known->quota : !here;
    if (copiesOthers() && (here == value || isUntouched)) {
      if (here != value) plan_.quotas.push_back({entity, key, value});
      return store(item, LinkItemState{.quota = value});
    }
    store(item, LinkItemState{.isOwn = true});
    if (here != value)
      plan_.notCopied.push_back(
          {"quota", fmt::format("{} of {}", key, security::entityName(entity)), "this cluster has taken it over"});
  }

  Plan& plan_;
  Names copies_;  // with those that the plan creates
  Names taken_;   // promoted, or fenced for a promotion
  Names topicsHere_, movedGroups_;
  std::set<metadata::LinkItem> unvisited_;
  std::vector<AccessDifference> harmless_;
};

}  // namespace

void planAccess(const AccessInputs& inputs, Plan& plan) { AccessPlanner(inputs, plan).run(); }

}  // namespace mq::link
