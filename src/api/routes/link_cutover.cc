// The routes that verify, promote and return linked topics. link/cutover/ has the steps.
#include <set>

#include "api/body_access.h"
#include "api/common_fields.h"
#include "api/metadata_change.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "api/typed_json.h"
#include "link/copier.h"
#include "link/cutover/cutover.h"

namespace mq::api {
namespace {

using link::CutoverPartition;
using link::CutoverReport;
using link::CutoverStatus;
using link::CutoverTransaction;
using link::FollowRequest;
using link::GroupPosition;
using link::GroupPositions;
using link::JobProgress;
using link::JobRequest;

}  // namespace

template <>
inline constexpr auto kMembers<CutoverTransaction> = std::array{
    member<&CutoverTransaction::producer>("producer", integer(), "The producer id."),
    member<&CutoverTransaction::first>("first", integer(), "The first offset of the transaction."),
};
template <>
inline constexpr auto kMembers<CutoverStatus> = std::array{
    member<&CutoverStatus::name, &TopicPartition::topic>(kTopicArgument),
    member<&CutoverStatus::name, &TopicPartition::partition>(kPartitionArgument),
    member<&CutoverStatus::leaderEpoch>("leader_epoch"),
    member<&CutoverStatus::highWatermark>("high_watermark"),
    member<&CutoverStatus::logEnd>("log_end"),
    member<&CutoverStatus::sourceEnd>("source_end"),
    member<&CutoverStatus::lagMs>("lag_ms"),
    member<&CutoverStatus::contactAgeMs>("contact_age_ms"),
    member<&CutoverStatus::detail>("detail"),
    member<&CutoverStatus::openTransactions>("open_transactions"),
    member<&CutoverStatus::logStart>("log_start"),
};
template <>
inline constexpr auto kMembers<JobRequest> = std::array{
    member<&JobRequest::topic>("topic"),
    member<&JobRequest::partition>("partition"),
    member<&JobRequest::leaderEpoch>("leader_epoch"),
    member<&JobRequest::sourceLeader>("source_leader"),
    member<&JobRequest::kind>("kind"),
    member<&JobRequest::from>("from"),
    member<&JobRequest::run>("run"),
    member<&JobRequest::mayResend>("may_resend"),
    member<&JobRequest::offsets>("offsets"),
};
template <>
inline constexpr auto kMembers<JobProgress> = std::array{
    member<&JobProgress::isDone>("done"),
    member<&JobProgress::error>("error"),
    member<&JobProgress::message>("message"),
    member<&JobProgress::reached>("reached"),
    member<&JobProgress::offsetsRead>("read"),
    member<&JobProgress::offsetsLeft>("left"),
    member<&JobProgress::offsetsDeleted>("deleted"),
    member<&JobProgress::translated>("translated"),
    member<&JobProgress::offsetsForeign>("foreign"),
};
template <>
inline constexpr auto kMembers<GroupPosition> = std::array{
    member<&GroupPosition::topic>("topic"),
    member<&GroupPosition::partition>("partition"),
    member<&GroupPosition::offset>("offset"),
    member<&GroupPosition::metadata>("metadata"),
};
template <>
inline constexpr auto kMembers<GroupPositions> = std::array{
    member<&GroupPositions::group>("group"),
    member<&GroupPositions::hasMembers>("has_members"),
    member<&GroupPositions::positions>("positions"),
};
template <>
inline constexpr auto kMembers<FollowRequest::Topic> = std::array{
    member<&FollowRequest::Topic::name>(kTopicArgument),
    member<&FollowRequest::Topic::id>("id", text(22, 22), "Its id in the returning cluster."),
    member<&FollowRequest::Topic::truncations>("truncations", listOf(integer(-1)),
                                               "By partition: the offset from which records are set aside, or -1."),
    member<&FollowRequest::Topic::verifiedEnds>("verified_ends", listOf(integer(0)),
                                                "By partition. Earlier records are not compared."),
};
template <>
inline constexpr auto kMembers<FollowRequest> = std::array{
    member<&FollowRequest::cluster>("cluster", text(1, 249), "The id of the returning cluster."),
    member<&FollowRequest::topics>("topics", listOf(object(kFieldsOf<FollowRequest::Topic>), 1), "The topics."),
    member<&FollowRequest::finishes>(
        optional("finish", boolean(), "Stop copying, and make the topics writable.", "false")),
    member<&FollowRequest::isDryRun>(kDryRunArgument),
};
template <>
inline constexpr auto kMembers<CutoverPartition> = std::array{
    member<&CutoverPartition::topic>(kTopicArgument),
    member<&CutoverPartition::partition>(kPartitionArgument),
    member<&CutoverPartition::state>("state", text(), "The state of the topic afterwards."),
    member<&CutoverPartition::end>("end", integer().orNull(),
                                   "The offset up to which it was verified, promoted or returned."),
    member<&CutoverPartition::sourceEnd>("source_end", integer().orNull(), "The source's last known end offset."),
    member<&CutoverPartition::difference>("difference", text().orNull(),
                                          "The first difference that a verification found."),
    member<&CutoverPartition::lost>("lost", integer().orNull(),
                                    "With `force`: the offsets that the copy is known to lack."),
    member<&CutoverPartition::contactAgeMs>("contact_age_ms", integer().orNull(),
                                            "With `force`: the age of `source_end`. Later writes are lost too."),
    member<&CutoverPartition::aborted>("aborted", listOf(object(kFieldsOf<link::CutoverTransaction>)),
                                       "With `force`: the open transactions, which are aborted."),
};
template <>
inline constexpr auto kMembers<CutoverReport> = std::array{
    member<&CutoverReport::link>("link", text().orNull(), "The name of the link."),
    member<&CutoverReport::isDryRun>(kDryRunResult),
    member<&CutoverReport::isDone>("done", boolean(), "If false, repeat the request with `cursor`."),
    member<&CutoverReport::step>("step", text().orNull(),
                                 "The step that waits: check, verify, fence, drain, copy, groups or switch."),
    member<&CutoverReport::waiting>("waiting", text().orNull(), "What it waits for."),
    member<&CutoverReport::cursor>("cursor", integer(), "For the next request."),
    member<&CutoverReport::progress>("progress", integer(), "A number that grows while a step reads records."),
    member<&CutoverReport::partitions>("partitions", listOf(object("CutoverPartition", kFieldsOf<CutoverPartition>)),
                                       "The outcome, once it is done."),
    member<&CutoverReport::groups>("groups", listOf(text()), "The groups whose offsets were returned."),
    member<&CutoverReport::warnings>("warnings", listOf(text()),
                                     "What the operator should know. Later responses may not repeat them."),
};

namespace {

// The callers of these three have checked the access.
constexpr std::string_view kCutoverStatusRoute = "cutover.status", kCutoverJobsRoute = "cutover.jobs",
                           kCutoverGroupsRoute = "cutover.groups";

template <class Item>
Json cutoverItems(const std::vector<Item>& items) {
  Json json = Json::object();
  json["items"] = encoded(items);
  return json;
}

Reply answerCutoverStatus(Call& call) {
  const auto topics = call.at("items").get<std::set<std::string>>();
  const std::vector<link::PartitionStatus> all = co_await link::statusOfBroker(call.context);
  std::vector<CutoverStatus> led;
  for (const link::PartitionStatus& status : all) {
    if (!topics.contains(status.name.topic)) continue;
    led.push_back({status.name, status.leaderEpoch, status.highWatermark, status.logEnd,
                   status.sourceEnd.value_or(Offset(-1)), status.lagTime.value_or(-1ms) / 1ms,
                   status.sinceContact.value_or(-1ms) / 1ms, status.detail});
    led.back().logStart = status.logStart;
    for (const link::OpenTransaction& open : status.openTransactions)
      led.back().openTransactions.push_back({open.producer, open.first});
  }
  co_return cutoverItems(led);
}

Reply answerCutoverJobs(Call& call) {
  std::vector<JobRequest> jobs;
  decodeInto(call.at("items"), jobs);
  const std::vector<JobProgress> progress = co_await call.service.cutoverJobs().poll(std::move(jobs));
  co_return cutoverItems(progress);
}

Reply answerCutoverGroups(Call& call) {
  co_await call.context.whenOpened();
  const auto groups =
      co_await link::groupsOfBroker(call.context, call.principal, call.at("items").get<std::vector<std::string>>());
  if (!groups) co_return groups.failure();
  co_return cutoverItems(*groups);
}

// A broker answers once it has the caller's metadata.
template <Reply (*answer)(Call&)>
Reply withCallersMetadata(Call& call) {
  co_await call.context.feed().reached(call.integer("metadata_offset"));
  co_return co_await answer(call);
}

class RoutePeers final : public link::CutoverPeers {
 public:
  explicit RoutePeers(Call& call) : call_(call) {}

  Co<Result<std::vector<link::CutoverStatus>>> status(NodeId broker, std::vector<std::string> topics) override {
    return ask<link::CutoverStatus>(broker, kCutoverStatusRoute, cutoverItems(topics));
  }
  Co<Result<std::vector<JobProgress>>> poll(NodeId broker, std::vector<JobRequest> jobs) override {
    return ask<JobProgress>(broker, kCutoverJobsRoute, cutoverItems(jobs));
  }
  Co<Result<std::vector<GroupPositions>>> groups(NodeId broker, std::vector<std::string> topics) override {
    return ask<GroupPositions>(broker, kCutoverGroupsRoute, cutoverItems(topics));
  }

 private:
  template <class Item>
  Co<Result<std::vector<Item>>> ask(NodeId broker, std::string_view route, Json arguments) {
    arguments["metadata_offset"] = call_.context.image().offset();
    const Result<Json> response = co_await call_.askBroker(broker, route, std::move(arguments), 5s);
    co_return decoded<std::vector<Item>>(response, "items");
  }

  Call& call_;
};

template <class Request>
Reply runCutover(Call& call, Co<Result<CutoverReport>> (*operation)(link::CutoverCaller, Request), Request request) {
  RoutePeers peers(call);
  const link::CutoverCaller caller{call.context, call.principal, peers, call.service.cutoverJobs()};
  const Result<CutoverReport> report = co_await operation(caller, std::move(request));
  if (!report) co_return report.failure();
  if (report->isDone) co_await whenBrokersCaughtUp(call);
  co_return encoded(*report);
}

template <auto operation>
Reply cutoverHandler(Call& call) {
  if (call.has("topics") == call.flag("all"))
    return Result<Json>(failure(Error::invalidRequest, "Pass either `topics` or `all`."));
  link::CutoverRequest request{.cursor = call.integer("cursor"),
                               .isDryRun = call.isDryRun(),
                               .isForced = call.flag("force"),
                               .isFull = call.flag("full"),
                               .isUnfenced = call.flag("unfenced"),
                               .asProducer = call.flag("as_producer"),
                               .givesUp = call.flag("give_up"),
                               .cancels = call.flag("cancel")};
  if (call.has("link")) request.link = call.text("link");
  if (call.has("topics")) decodeInto(call.at("topics"), request.topics);
  if (call.has("allow_everyone")) request.allowsEveryone = call.flag("allow_everyone");
  return runCutover(call, operation, std::move(request));
}

Reply followReturning(Call& call) {
  FollowRequest request;
  decodeInto(call.arguments, request);
  return runCutover(call, link::followReturningTopics, std::move(request));
}

constexpr Field kCutoverTopics = optional("topics", listOf(text(1, 249), 1), "Topics of one link.");
constexpr Field kCutoverAll = optional("all", boolean(), "Take all topics of the link.", "false");
constexpr Field kCutoverLink = optional("link", text(1, 249), "The link for `all`, if the cluster has several.");
constexpr Field kCutoverCursor = optional("cursor", integer(0, int64_t{1} << 52), "From the previous response.", "0");
constexpr Field kCutoverGiveUp = optional(
    "give_up", boolean(), "Undo what earlier requests have begun, so that one of the clusters takes writes.", "false");

constexpr Field kLinkVerifyArguments[] = {
    kCutoverTopics, kCutoverAll,
    kCutoverLink,   optional("full", boolean(), "Also compare the records that were verified before.", "false"),
    kCutoverCursor, kDryRunArgument,
};
constexpr Field kLinkPromoteArguments[] = {
    kCutoverTopics,
    kCutoverAll,
    kCutoverLink,
    optional("unfenced", boolean(), "Do not deny writes at the source. Its producers must be stopped.", "false"),
    optional("force", boolean(), "Do not contact the source. What was not copied is lost.", "false"),
    optional("allow_everyone", boolean(), "The source's allow.everyone.if.no.acl.found, if it hides that setting."),
    kCutoverGiveUp,
    kCutoverCursor,
    kDryRunArgument,
};
constexpr Field kLinkReturnArguments[] = {
    kCutoverTopics,
    kCutoverAll,
    kCutoverLink,
    optional("as_producer", boolean(), "Produce the records even if the source could copy them.", "false"),
    optional("force", boolean(),
             "Accept missing tombstones, records that are sent twice, and late writes. With `cancel`: do not fence the "
             "source.",
             "false"),
    optional("cancel", boolean(), "End an unfinished return, and make the topics writable again.", "false"),
    kCutoverGiveUp,
    kCutoverCursor,
    kDryRunArgument,
};

constexpr Route cutoverRoute(Route route) {
  route.method = Method::post;
  if (route.needs.empty()) route.needs = "Alter on the cluster, and Read on the topics";
  route.admit = needsAccess<Operation::alter>;
  route.result = kFieldsOf<CutoverReport>;
  route.isOnKafkaPort = true;
  return route;
}

constexpr Route kLinkCutoverRoutes[] = {
    cutoverRoute({.name = "links.verify",
                  .path = "/cutover/verify",
                  .summary = "Compare linked topics with their source.",
                  .arguments = kLinkVerifyArguments,
                  .handle = cutoverHandler<link::verifyTopics>}),
    cutoverRoute({.name = "links.promote",
                  .path = "/cutover/promote",
                  .summary = "Deny writes at the source, and make linked topics writable once they are equal to it.",
                  .arguments = kLinkPromoteArguments,
                  .handle = cutoverHandler<link::promoteTopics>}),
    cutoverRoute({.name = "links.return",
                  .path = "/cutover/return",
                  .summary = "Give promoted topics back to their source, with their new records and group offsets.",
                  .needs = "Alter on the cluster, Read on the topics, and Describe on all groups",
                  .arguments = kLinkReturnArguments,
                  .handle = cutoverHandler<link::returnTopics>}),
    cutoverRoute({.name = "links.follow",
                  .path = "/cutover/follow",
                  .summary = "Copy the topics that another cluster returns; that cluster sends this request.",
                  .needs = "Alter on the cluster, and Read and Delete on the topics",
                  .arguments = kFieldsOf<FollowRequest>,
                  .handle = followReturning}),
    {.name = kCutoverStatusRoute, .handle = withCallersMetadata<answerCutoverStatus>},
    {.name = kCutoverJobsRoute, .handle = withCallersMetadata<answerCutoverJobs>},
    {.name = kCutoverGroupsRoute, .handle = withCallersMetadata<answerCutoverGroups>},
};

}  // namespace

std::span<const Route> linkCutoverRoutes() { return kLinkCutoverRoutes; }

}  // namespace mq::api
