#include "link/cutover/follow.h"

#include <algorithm>
#include <set>

#include "base/escape.h"
#include "formats/json_tree.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"

namespace mq::link {
namespace {

using formats::Json;

constexpr CallOptions kFollowCall{.timeout = 20s};

std::string followArguments(const Cutover& cutover, FollowStage stage, const OffsetMap& sourceEnds) {
  Json arguments = {{"cluster", cutover.context.image().clusterId().toString()},
                    {"finish", stage == FollowStage::finish},
                    {"dry_run", stage == FollowStage::check}};
  for (const CutoverTopic& topic : cutover.topics) {
    const bool isCompacted = effectiveSettings(cutover.context, topic.name()).cleanup.compacts;
    Json entry = {{"topic", topic.name()}, {"id", topic.topic->id.toString()}};
    for (int32_t index = 0; index < topic.topic->partitionCount(); ++index) {
      const Offset promoted = topic.promotedEnd(index), end = sourceEnds.at({topic.name(), index});
      entry["truncations"].push_back(end > promoted ? promoted.value() : -1);
      // A compacted partition that is truncated is copied anew.
      entry["verified_ends"].push_back(end > promoted && isCompacted ? 0
                                                                     : std::min(end, topic.verifiedEnd(index)).value());
    }
    arguments["topics"].push_back(std::move(entry));
  }
  return formats::jsonText(arguments);
}

Result<void> readFollowReport(Cutover& cutover, FollowStage stage, std::string_view text) try {
  const Result<Json> report = formats::parseJson(text);
  if (!report) return report.failure();
  cutover.report.progress += report->at("progress").get<int64_t>();
  if (!report->at("done").get<bool>())
    return failure(kPending, "The other cluster waits: {}", report->at("waiting").get<std::string>());
  std::set<std::string> copied;
  for (const Json& partition : report->at("partitions")) copied.insert(partition.at("topic").get<std::string>());
  if (stage == FollowStage::check)
    std::erase_if(cutover.uncopiedEnds, [&](const auto& end) { return copied.contains(end.first.topic); });
  if (stage == FollowStage::finish)
    std::erase_if(cutover.topics, [&](const CutoverTopic& topic) { return !copied.contains(topic.name()); });
  return {};
} catch (const Json::exception& error) {
  return failure(kRefused, "The source's response is not valid: {}", quoteShort(error.what(), 200));
}

// The rest runs in the cluster that takes its topics back.

// Null unless the topic is, or last was, a copy of the returning one.
metadata::LinkedTopicRef copyOfReturning(const metadata::Image& image, const FollowRequest::Topic& returning) {
  const metadata::TopicRef topic = image.topic(returning.name);
  const metadata::LinkedTopicRef linked = topic ? image.links().topic(topic->id) : nullptr;
  return linked && linked->sourceId.toString() == returning.id ? linked : nullptr;
}

Result<void> checkFollowRequest(const CutoverCaller& caller, const FollowRequest& request) {
  admin::Context& context = caller.context;
  if (auto allowed = context.authorize(caller.principal, security::onCluster(admin::Operation::alter)); !allowed)
    return allowed;
  for (const FollowRequest::Topic& returning : request.topics) {
    for (const admin::Operation operation : {admin::Operation::read, admin::Operation::delete_})
      if (auto allowed = context.authorize(caller.principal, security::onTopic(operation, returning.name)); !allowed)
        return allowed;
    if (request.finishes) continue;
    const metadata::TopicRef topic = context.image().topic(returning.name);
    if (!topic || !Uuid::parse(returning.id) || topic->partitions.size() != returning.truncations.size() ||
        topic->partitions.size() != returning.verifiedEnds.size())
      return failure(kRefused, "The topic {} does not match the request.", quoteShort(returning.name));
  }
  return {};
}

// The name of the link to that cluster. A new link has no patterns, so it copies only the topics that it is given.
Co<Result<std::string>> linkBackTo(admin::Context& context, const FollowRequest& request) {
  for (const auto& [name, link] : context.image().links().byName)
    if (link.sourceCluster == request.cluster) co_return std::string(name);
  std::string reasons;
  for (const auto& table : context.startConfig().linkTables()) {
    if (context.image().links().byName.find(table.first) != nullptr) continue;
    Source source(context.shard(), context.startConfig(), table.first, request.cluster);
    if (const Result<bool> reached = co_await isSourceMq(source); !reached) {
      reasons += " " + reached.failure().message;
      continue;
    }
    LinkChange create{.link = {.name = table.first, .sourceCluster = request.cluster, .copiesAcls = false},
                      .validateOnly = request.isDryRun};
    if (auto created = co_await context.controller().alterLink(std::move(create)); !created)
      co_return created.failure();
    co_return std::string(table.first);
  }
  co_return failure(kRefused, "No table [link.NAME] of broker {} leads to the cluster {}.{}", context.node(),
                    quoteShort(request.cluster), reasons);
}

StepResult makeCopies(Cutover& cutover, const FollowRequest& request) {
  std::map<std::string, TopicId> ids;
  for (const FollowRequest::Topic& topic : request.topics) ids[topic.name] = Uuid::parse(topic.id).value_or(kZeroUuid);
  const std::shared_ptr<Source> source = cutover.localJobs.sourceOf(cutover.request.link, request.cluster);
  Result<SourceLeaders> leaders = co_await findSourceLeaders(*source, ids);
  if (!leaders) co_return leaders.failure();
  LinkChange follow = cutover.change(LinkChange::Kind::follow),
             verified = cutover.change(LinkChange::Kind::setVerified);
  for (const FollowRequest::Topic& topic : request.topics) {
    if (const auto linked = copyOfReturning(cutover.context.image(), topic); linked && linked->isCopy()) {
      if (request.isDryRun) cutover.rows.try_emplace({topic.name, 0});
      continue;
    }
    follow.topics.push_back({.name = topic.name, .sourceId = ids.at(topic.name)});
    verified.topics.push_back({.name = topic.name});
    for (int32_t index = 0; index < std::ssize(topic.truncations); ++index) {
      follow.topics.back().partitions.push_back(
          {.index = index, .sourceEpoch = (*leaders)[{topic.name, index}].epoch, .offset = topic.truncations[index]});
      verified.topics.back().partitions.push_back({.index = index, .offset = topic.verifiedEnds[index]});
    }
  }
  follow.validateOnly = request.isDryRun;
  if (request.isDryRun) co_return co_await cutover.context.controller().alterLink(std::move(follow));
  if (auto follows = co_await cutover.commit(std::move(follow), "FollowReturningTopic"); !follows) co_return follows;
  co_return co_await cutover.commit(std::move(verified));
}

// The returning cluster has deleted everything that this one has, and more.
StepResult skipGaps(Cutover& cutover) {
  LinkChange change{.kind = LinkChange::Kind::copyAnew, .link = {.name = cutover.request.link}};
  for (const CutoverTopic& topic : cutover.topics)
    if (topic.linked->reason == metadata::StopReason::gap) change.topics.push_back({.name = topic.name()});
  return cutover.commit(std::move(change));
}

constexpr CutoverStep kFollowSteps[] = {{"check", skipGaps},
                                        {"check", requireFollowing},
                                        {"check", locateAtSource},
                                        {"drain", drain},
                                        {"verify", verifyTail}};

StepResult copyReturning(Cutover& cutover, const FollowRequest& request) {
  const Result<std::string> name = co_await linkBackTo(cutover.context, request);
  if (!name) co_return name.failure();
  cutover.request.link = *name;
  if (auto made = co_await makeCopies(cutover, request); !made || request.isDryRun) co_return made;
  for (const FollowRequest::Topic& topic : request.topics) cutover.request.topics.push_back(topic.name);
  if (auto opened = cutover.open(); !opened) co_return opened;
  const Result<void> outcome = co_await cutover.run(kCopyStates, kFollowSteps);
  for (const auto& status : cutover.status)
    cutover.report.progress += std::max<int64_t>(0, status.second.logEnd.value());
  co_return outcome;
}

StepResult detachReturned(Cutover& cutover, const FollowRequest& request) {
  admin::Context& context = cutover.context;
  LinkChange detach{.kind = LinkChange::Kind::detach};
  for (const FollowRequest::Topic& topic : request.topics) {
    const metadata::LinkedTopicRef linked = copyOfReturning(context.image(), topic);
    if (!linked) continue;
    for (int32_t index = 0; index < std::ssize(linked->partitions); ++index)
      cutover.rows.try_emplace({topic.name, index});
    if (!linked->isCopy()) continue;
    detach.link.name = linked->link;
    detach.topics.push_back({.name = topic.name});
  }
  if (auto detached = co_await cutover.commit(detach, "PromoteLinkedTopic"); !detached) co_return detached;
  const metadata::Link* link = context.image().links().byName.find(detach.link.name);
  if (link == nullptr || !link->topics.empty()) co_return Result<void>();
  for (const auto& [id, linked] : context.image().links().topics)
    if (linked->link == link->name) co_return Result<void>();
  LinkChange remove{.kind = LinkChange::Kind::remove, .link = {.name = link->name}};
  co_return co_await context.controller().alterLink(std::move(remove));
}

}  // namespace

Co<Result<bool>> isSourceMq(Source& source) {
  const Result<int16_t> version = co_await source.versionOf(wire::ExplainRequest::kDescriptor);
  if (!version) co_return version.failure();
  co_return *version >= 0;
}

StepResult askSourceToFollow(Cutover& cutover, FollowStage stage) {
  const auto ends = co_await listSourceOffsets(*cutover.source, cutover.leaders, LogEdge::end);
  if (!ends) co_return ends.failure();
  if (stage == FollowStage::check) cutover.uncopiedEnds = *ends;
  if (stage == FollowStage::copy) {
    // The source must not truncate a partition in which the check saw nothing to set aside.
    for (const CutoverTopic& topic : cutover.topics) {
      for (int32_t index = 0; index < topic.topic->partitionCount(); ++index) {
        const auto checked = cutover.uncopiedEnds.find({topic.name(), index});
        if (checked != cutover.uncopiedEnds.end() && checked->second <= topic.promotedEnd(index) &&
            ends->at(checked->first) > topic.promotedEnd(index))
          co_return failure(kPending, "{} has grown at the source.", checked->first);
      }
    }
    // This broker's metadata may be old, and the source must never truncate after the return has finished.
    LinkChange check = cutover.change(LinkChange::Kind::beginReturn);
    check.validateOnly = true;
    if (auto isReturning = co_await cutover.commit(std::move(check)); !isReturning) co_return isReturning;
  }
  wire::ExplainRequest request{.subject = "links.follow"};
  request.arguments = wire::Blob::copyOf(std::string_view(followArguments(cutover, stage, *ends)));
  const auto response = co_await cutover.source->call(std::move(request), kAnyBroker, kFollowCall);
  if (!response) co_return response.failure();
  if (response->errorCode == Error::none) co_return readFollowReport(cutover, stage, asText(response->json.view()));
  Failure refusal = sourceFailure("follow this cluster", response->errorCode, response->errorMessage);
  if (stage == FollowStage::check) refusal.message += " Correct that, or return with --as-producer.";
  co_return std::move(refusal);
}

Co<Result<CutoverReport>> followReturningTopics(CutoverCaller caller, FollowRequest request) {
  if (auto valid = checkFollowRequest(caller, request); !valid) co_return valid.failure();
  Cutover cutover(caller, {.isDryRun = request.isDryRun});
  cutover.report.isDryRun = request.isDryRun;
  StepResult running = request.finishes ? detachReturned(cutover, request) : copyReturning(cutover, request);
  const Result<void> outcome = co_await running;
  co_return cutover.finish(outcome);
}

}  // namespace mq::link
