#include "api/link_survey.h"

#include "api/cluster_access.h"
#include "api/group_survey.h"
#include "api/routes/tables.h"
#include "base/escape.h"
#include "link/copier.h"
#include "link/sync.h"
#include "runtime/pace.h"

namespace mq::api {

template <>
inline constexpr auto kMembers<link::Concern> =
    std::array{Member<link::Concern>{{.name = "condition"},
                                     [](const link::Concern& concern) { return Json(admin::rowOf(concern.id).name); },
                                     [](const Json& name, link::Concern& concern) {
                                       concern.id = admin::conditionIdOf({.name = name.get<std::string>()});
                                     }},
               member<&link::Concern::reason>("reason"), member<&link::Concern::next>("next")};
template <>
inline constexpr auto kMembers<link::Progress> =
    std::array{member<&link::Progress::lagRecords>("lag"), member<&link::Progress::lagMs>("lag_ms"),
               member<&link::Progress::sinceContactMs>("contact_ms"), member<&link::Progress::bytesPerSecond>("rate"),
               member<&link::Progress::gainPerSecond>("gain")};
template <>
inline constexpr auto kMembers<LinkedPartitionView> = std::array{
    member<&LinkedPartitionView::topic>("topic"),       member<&LinkedPartitionView::index>("index"),
    member<&LinkedPartitionView::end>("end"),           member<&LinkedPartitionView::sourceEnd>("source_end"),
    member<&LinkedPartitionView::progress>("progress"), member<&LinkedPartitionView::concern>("concern")};
template <>
inline constexpr auto kMembers<LinkSyncView> =
    std::array{member<&LinkSyncView::concerns>("concerns"), member<&LinkSyncView::groups>("groups"),
               member<&LinkSyncView::omissions>("omissions")};

namespace {

constexpr std::string_view kLedLinkedRoute = "links.own-partitions", kOwnLinkSyncRoute = "links.own-sync";

// Of the topics from `first` to `last`.
Reply answerLedLinked(Call& call) {
  const std::vector<link::PartitionStatus> led = co_await link::statusOfBroker(call.context);
  Json result = {{"partitions", Json::array()}};
  Pace pace(call.context.shard());
  for (const link::PartitionStatus& status : led) {
    const metadata::LinkedTopicRef linked = call.context.image().links().topic(status.id.topic);
    if (!linked || status.name.topic < call.text("first") || status.name.topic > call.text("last")) continue;
    const LinkedPartitionView view{status.name.topic, status.name.partition,      status.highWatermark,
                                   status.sourceEnd,  link::Progress::of(status), link::concernOf(status, *linked)};
    result["partitions"].push_back(encoded(view));
    if (pace.isDue()) co_await pace.pause();
  }
  co_return std::move(result);
}

Reply answerOwnLinkSync(Call& call) {
  const link::Sync* sync = call.context.linkSync();
  if (sync == nullptr) co_return failure(Error::brokerNotAvailable, "Broker {} is not serving.", call.context.node());
  LinkSyncView view;
  for (const link::SyncStatus& status : sync->status()) {
    if (status.link != call.text("link")) continue;
    view.concerns = link::concernsOf(status, call.context.image().links());
    if (status.topics && !status.plan.sourceCluster.empty()) view.omissions = omissionsOf(status.plan);
    for (const link::LinkedGroup& group : status.groups)
      view.groups.push_back(
          {group.name, group.waitsFor.empty() ? "following" : "waiting", group.sourceState, group.waitsFor});
  }
  co_return encoded(view);
}

const std::string& linkedTopicName(const LinkedTopicView& view) { return view.topic->name; }

// A former leader's report does not count.
void placeLinkedPartition(LinkedPartitionView partition, NodeId reporter, std::span<LinkedTopicView> topics) {
  const auto view = std::ranges::lower_bound(topics, partition.topic, {}, linkedTopicName);
  if (view == topics.end() || view->topic->name != partition.topic) return;
  const auto index = static_cast<size_t>(partition.index);
  if (index < view->partitions.size() && view->topic->partitions[index]->leader == reporter)
    view->partitions[index] = std::move(partition);
}

constexpr Route kLinkSurveyRoutes[] = {{.name = kLedLinkedRoute, .handle = answerLedLinked},
                                       {.name = kOwnLinkSyncRoute, .handle = answerOwnLinkSync},
                                       {.name = kGroupReadersRoute, .handle = findReadersHere}};

}  // namespace

Result<metadata::Link> findLink(Call& call, admin::Operation operation) {
  if (auto allowed = authorizeOnCluster(call, operation); !allowed) return allowed.failure();
  if (const metadata::Link* found = call.context.image().links().byName.find(call.text("link"))) return *found;
  return failure(Error::resourceNotFound, "The link {} does not exist.", quoteShort(call.text("link")));
}

link::Progress LinkedTopicView::progress() const {
  link::Progress sum;
  for (const LinkedPartitionView& partition : partitions) sum.add(partition.progress);
  return sum;
}

std::optional<link::Concern> LinkedTopicView::concern() const {
  std::optional<link::Concern> worst = ownConcern;
  for (const LinkedPartitionView& partition : partitions) {
    if (!partition.concern || (worst && worst->id <= partition.concern->id)) continue;
    worst = partition.concern;
    worst->reason = fmt::format("partition {}: {}", partition.index, worst->reason);
  }
  return worst;
}

std::vector<LinkedTopicView> topicsOfLink(const metadata::Image& image, const std::string& link) {
  std::vector<LinkedTopicView> topics;
  for (const auto& [id, linked] : image.links().topics)
    if (metadata::TopicRef topic = image.topic(id); topic && linked->link == link) topics.push_back({topic, linked});
  std::ranges::sort(topics, {}, linkedTopicName);
  return topics;
}

Co<void> surveyLinkedTopics(Call& call, std::span<LinkedTopicView> topics, std::set<NodeId>& unavailable) {
  if (topics.empty()) co_return;
  for (LinkedTopicView& view : topics) {
    view.ownConcern = link::concernOf(view.topic->name, *view.linked, call.context.image().links());
    std::optional<link::Concern> silent;
    if (view.linked->isCopy())
      silent = link::Concern{admin::ConditionId::linkFailing, "no leader in this cluster has reported", "mq doctor"};
    for (int32_t index = 0; index < view.topic->partitionCount(); ++index)
      view.partitions.push_back({.topic = view.topic->name, .index = index, .concern = silent});
  }
  const Json range = {{"first", topics.front().topic->name}, {"last", topics.back().topic->name}};
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kLedLinkedRoute, range);
  Pace pace(call.context.shard());
  for (const BrokerReply& reply : replies) {
    if (auto led = decoded<std::vector<LinkedPartitionView>>(reply.result, "partitions"))
      for (LinkedPartitionView& partition : *led) placeLinkedPartition(std::move(partition), reply.broker, topics);
    else
      unavailable.insert(reply.broker);
    if (pace.isDue()) co_await pace.pause();
  }
}

LinkOmissions omissionsOf(const link::Plan& plan) {
  LinkOmissions omissions{plan.notCopied, {}, plan.missingUsers, link::differenceLines(plan)};
  for (const link::MissingRight& right : plan.missingRights) omissions.missingRights.push_back(right.toString());
  return omissions;
}

Co<LinkSyncView> surveyLinkSync(Call& call, std::string link, std::set<NodeId>& unavailable) {
  const Json arguments = {{"link", link}};
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kOwnLinkSyncRoute, arguments);
  LinkSyncView all;
  for (const BrokerReply& reply : replies) {
    auto part = decoded<LinkSyncView>(reply.result);
    if (!part) {
      unavailable.insert(reply.broker);
      continue;
    }
    std::ranges::move(part->concerns, std::back_inserter(all.concerns));
    std::ranges::move(part->groups, std::back_inserter(all.groups));
    if (!all.omissions) all.omissions = std::move(part->omissions);
  }
  co_return std::move(all);
}

std::span<const Route> linkSurveyRoutes() { return kLinkSurveyRoutes; }

}  // namespace mq::api
