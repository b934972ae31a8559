// Gathers the state of a link from all brokers. The callers of the surveys check access.
#pragma once
#include <map>
#include <set>

#include "api/typed_json.h"
#include "link/concerns.h"
#include "link/plan.h"
#include "link/progress.h"

namespace mq::api {

inline constexpr Field kLinkArgument = field("link", text(1, 249), "The name of the link, as in [link.NAME].");

// The link that the call names, if the principal may perform the operation on the cluster.
Result<metadata::Link> findLink(Call& call, admin::Operation operation);

// The defaults stand for a partition whose leader has not responded.
struct LinkedPartitionView {
  std::string topic = {};
  int32_t index = 0;
  std::optional<Offset> end = {}, sourceEnd = {};
  link::Progress progress = {.partitions = 1};
  std::optional<link::Concern> concern = {};
};

struct LinkedTopicView {
  metadata::TopicRef topic;
  metadata::LinkedTopicRef linked;
  // surveyLinkedTopics() fills these.
  std::optional<link::Concern> ownConcern = {};
  std::vector<LinkedPartitionView> partitions = {};

  link::Progress progress() const;
  std::optional<link::Concern> concern() const;  // the most serious one
};

std::vector<LinkedTopicView> topicsOfLink(const metadata::Image& image, const std::string& link);  // by name
// `topics` are sorted by name. Adds the brokers that did not answer to `unavailable`.
Co<void> surveyLinkedTopics(Call& call, std::span<LinkedTopicView> topics, std::set<NodeId>& unavailable);

struct LinkedGroupView {
  std::string group, state, sourceState, waitsFor;
};

struct LinkOmissions {
  std::vector<link::NotCopied> notCopied;
  std::vector<std::string> missingRights, missingUsers, accessDifferences;
};
LinkOmissions omissionsOf(const link::Plan& plan);

struct LinkSyncView {
  std::vector<link::Concern> concerns;
  std::vector<LinkedGroupView> groups;     // that have not moved
  std::optional<LinkOmissions> omissions;  // nullopt: no broker has read the source
};
Co<LinkSyncView> surveyLinkSync(Call& call, std::string link, std::set<NodeId>& unavailable);

template <>
inline constexpr auto kMembers<link::NotCopied> =
    std::array{member<&link::NotCopied::kind>("kind", text(), "One of topic, setting, acl, quota, user and group."),
               member<&link::NotCopied::name>("name", text(), "Its name at the source."),
               member<&link::NotCopied::reason>("reason", text(), "Why it is not copied.")};
template <>
inline constexpr auto kMembers<LinkOmissions> = std::array{
    member<&LinkOmissions::notCopied>("not_copied", listOf(object("NotCopied", kFieldsOf<link::NotCopied>)).orNull(),
                                      "What the link leaves out; null until a broker has read the source."),
    member<&LinkOmissions::missingRights>("missing_rights", listOf(text()).orNull(),
                                          "The permissions that the link's login lacks at the source."),
    member<&LinkOmissions::missingUsers>("missing_users", listOf(text()).orNull(),
                                         "The SCRAM users that only the source has. Passwords cannot be copied."),
    member<&LinkOmissions::accessDifferences>(
        optional("access_differences", listOf(text()).orNull(),
                 "How the ACLs, default policies and fences of the clusters differ."))};
template <>
inline constexpr auto kMembers<LinkedGroupView> = std::array{
    member<&LinkedGroupView::group>("group", text(), "The id of the group."),
    member<&LinkedGroupView::state>("state", oneOf("following|waiting|moved"),
                                    "Its offsets are copied, its members also wait to join here, or it runs here."),
    member<&LinkedGroupView::sourceState>("source_state", text().orNull(), "Its state at the source, if known."),
    member<&LinkedGroupView::waitsFor>("waits_for", text().orNull(), "Why its members cannot join here yet.")};

}  // namespace mq::api
