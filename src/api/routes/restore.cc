// Restores a deleted topic, or the deleted records of a live one.
#include <algorithm>
#include <functional>
#include <numeric>
#include <ranges>
#include <set>

#include <fmt/ranges.h>

#include "admin/changes.h"
#include "admin/deleted_topics.h"
#include "api/body_access.h"
#include "api/common_fields.h"
#include "api/event_search.h"
#include "api/kept_survey.h"
#include "api/metadata_change.h"
#include "api/previewed.h"
#include "api/records/leaders.h"
#include "api/routes/deleted.h"
#include "api/routes/tables.h"
#include "base/escape.h"
#include "base/wording.h"
#include "monitor/finding.h"
#include "planner/keeping.h"
#include "tier/restore/partition.h"
#include "tier/tiering.h"

namespace mq::api {
namespace {

constexpr size_t kLossesNamed = 5;
constexpr std::string_view kStillCommitting =
    "A transaction that the restore would abort may be still committing. Try again when all partitions have leaders.";

struct RestoredRow {
  int32_t partition = 0;
  std::optional<Offset> oldStart = std::nullopt, newStart = std::nullopt, end = std::nullopt;
  std::string missing = {};
  std::vector<int64_t> abortedProducers = {};
  std::optional<OffsetRange> expired = std::nullopt;  // retention has deleted these, as it would have anyway

  bool moves() const { return newStart < oldStart; }
  void addMissing(const std::string& text) { missing += missing.empty() || text.empty() ? text : "; " + text; }
};
using RestoredRows = std::vector<RestoredRow>;

bool needsDeletedTopic(const Call& call) {
  return call.has("as") || call.flag("keep_all") || call.flag("replace") || call.flag("whole_topic");
}

bool lacksRecords(const RestoredRow& row) { return !row.missing.empty(); }

Json restoreResult(const Call& call, const std::string& name, const TopicId& id, bool isTopic,
                   const RestoredRows& rows) {
  const auto number = [](const std::optional<Offset>& offset) { return offset ? Json(offset->value()) : Json(); };
  Json result = {{"topic", name},
                 {"id", id.toString()},
                 {"kind", isTopic ? "topic" : "records"},
                 {"complete", std::ranges::none_of(rows, lacksRecords)},
                 {"partitions", Json::array()},
                 {"dry_run", call.isDryRun()}};
  for (const RestoredRow& row : rows)
    result["partitions"].push_back({{"partition", row.partition},
                                    {"old_start", number(row.oldStart)},
                                    {"new_start", number(row.newStart)},
                                    {"end", number(row.end)},
                                    {"missing", nullIfEmpty(row.missing)},
                                    {"aborted_producers", row.abortedProducers}});
  return result;
}

// The old starts are left out, because retention may move them during a question.
Result<void> checkRestoreSeen(const Call& call, Json& result) {
  Json shown = result;
  shown.erase("dry_run");
  shown.erase("warnings");
  for (Json& row : shown["partitions"]) row.erase("old_start");
  return checkSeen(call, jsonText(shown), "What can be restored, or who may read it, has changed", result);
}

// --- the records of a live topic

std::string whyRemoved(metadata::HiddenRemoval removal) {
  switch (removal) {
    case metadata::HiddenRemoval::expired: return "the restore window has ended for them";
    case metadata::HiddenRemoval::erased: return "they were erased";
    case metadata::HiddenRemoval::space: return "a broker needed their disk space";
    case metadata::HiddenRemoval::laterTrims:
      return fmt::format("a partition keeps only its last {} trims", metadata::kTrimsKept);
    case metadata::HiddenRemoval::unordered: return "they were not kept, or retention has passed them";
    default: return "they were not kept";
  }
}

RestoredRow plannedRow(const metadata::Image& image, const TopicIdPartition& id, WallMs since,
                       const Result<LeaderStarts>& starts) {
  const int32_t index = id.partition;
  const metadata::Hidden* hidden = image.hidden(id).get();
  if (!starts) return {.partition = index, .missing = "no leader reported its records: " + messageOf(starts.failure())};
  const planner::RecordsRestore plan = planner::planRecordsRestore(hidden, since, metadata::StoredStart(starts->stored),
                                                                   starts->visible, starts->retained);
  std::vector<std::string> losses;
  OffsetRange expired{plan.wanted, plan.start};
  if (starts->hasUnreported && (plan.wanted < plan.available || starts->stored == starts->visible)) {
    losses.push_back(fmt::format("records below offset {} are gone, because they were not kept", starts->stored));
    expired.first = plan.available;
  } else if (plan.wanted < plan.available &&
             (plan.removal != metadata::HiddenRemoval::unordered || !starts->isStartByRetention.value_or(false))) {
    losses.push_back(fmt::format("the offsets {} to {} are gone, because {}", plan.wanted, plan.available - 1,
                                 whyRemoved(plan.removal)));
    expired.first = plan.available;
  }
  if (hidden != nullptr) {
    const std::vector<metadata::CutHidden>& cuts = image.partition(id)->cutHidden;
    const auto isLost = [&](const auto& cut) { return planner::isCutFromRestore(*hidden, cut, plan.wanted); };
    if (const auto cut = std::ranges::find_if(cuts, isLost); cut != cuts.end())
      losses.push_back(fmt::format("an unclean election has cut off the deleted records from offset {} on", cut->from));
  }
  if (plan.available < plan.start && starts->isRetentionLowered.value_or(true)) {
    expired.end = plan.available;
    losses.push_back(
        fmt::format("the topic's settings would delete the offsets {} to {} again, so raise its retention "
                    "or unset its retention.policy first",
                    plan.available, plan.start - 1));
  }
  return {.partition = index,
          .oldStart = starts->visible,
          .newStart = plan.start,
          .missing = fmt::to_string(fmt::join(losses, "; ")),
          .expired = expired.first < expired.end ? std::optional(expired) : std::nullopt};
}

// The leaders trust the heads. It erases the rows that it has checked from `unchecked`.
Co<void> addLostHiddenObjects(tier::StoreClient& store, metadata::ImageRef image, TopicId topic,
                              std::vector<RestoredRow*>& unchecked) {
  tier::TopicListings listings(store);
  for (; !unchecked.empty(); unchecked.pop_back()) {
    RestoredRow& row = *unchecked.back();
    const std::string lost = co_await tier::describeLostObjects(
        store, listings, *image->tierHead({topic, row.partition}), {*row.newStart, *row.oldStart});
    row.addMissing(lost);
  }
}

Co<void> checkHiddenObjects(Call& call, metadata::ImageRef image, TopicId topic, RestoredRows& rows) {
  constexpr Duration kCheckedWithin = 10s;
  std::vector<RestoredRow*> unchecked;
  for (RestoredRow& row : rows) {
    const metadata::TierHeadRef head = image->tierHead({topic, row.partition});
    if (row.moves() && !head->isEmpty() && *row.newStart < head->end) unchecked.push_back(&row);
  }
  Shard& shard = call.context.shard();
  if (tier::Tiering* tiering = call.context.tieringOf(shard.index()); tiering != nullptr && !unchecked.empty()) {
    kj::Promise<void> checking = addLostHiddenObjects(tiering->store(), image, topic, unchecked);
    co_await checking.exclusiveJoin(shard.after(kCheckedWithin));
  }
  for (RestoredRow* row : unchecked) row->addMissing("its tiered records could not be checked");
}

// Of the partitions whose start has moved since that time, or may have. Only its leader knows whether the metadata has
// all trims of a partition. So the metadata is read after the leaders have answered.
Co<Result<RestoredRows>> surveyRecords(Call& call, metadata::TopicRef topic, WallMs since) {
  if (restoreWindowOf(call.context, topic.get()).ms == 0 && call.context.image().allHidden().empty())
    co_return RestoredRows();
  std::vector<int32_t> indexes(static_cast<size_t>(topic->partitionCount()));
  std::iota(indexes.begin(), indexes.end(), 0);
  const std::vector<Result<LeaderStarts>> starts = co_await askLeaderStarts(call, topic, indexes);
  if (const Result<void> read = co_await readCurrentMetadata(call); !read) co_return read.failure();
  const metadata::ImageRef image = call.context.feed().image();
  RestoredRows rows;
  for (const int32_t index : indexes) {
    RestoredRow row = plannedRow(*image, {topic->id, index}, since, starts[index]);
    if (row.moves() || lacksRecords(row) || row.expired) rows.push_back(std::move(row));
  }
  co_await checkHiddenObjects(call, image, topic->id, rows);
  co_return std::move(rows);
}

std::string lossesText(const metadata::Topic& topic, const RestoredRows& rows) {
  std::vector<std::string> losses;
  for (const RestoredRow& row : rows)
    if (lacksRecords(row)) losses.push_back(fmt::format("In {}:{}, {}.", topic.name, row.partition, row.missing));
  if (const size_t count = losses.size(); count > kLossesNamed) {
    losses.resize(kLossesNamed);
    losses.push_back(
        fmt::format("{} records too.", counted(count - kLossesNamed, "more partition lacks", "more partitions lack")));
  }
  return fmt::to_string(fmt::join(losses, " "));
}

std::string expiredText(const RestoredRows& rows) {
  std::vector<std::string> ranges;
  for (const RestoredRow& row : rows)
    if (row.expired)
      ranges.push_back(
          fmt::format("{} to {} of partition {}", row.expired->first, row.expired->end - 1, row.partition));
  if (ranges.empty()) return "";
  return fmt::format("The topic's retention has meanwhile passed the offsets {}.", monitor::someOf(std::move(ranges)));
}

// Why the metadata may not know of a deletion since that time. Empty: it would.
std::string whyDeletionsAreUnknown(Call& call, const metadata::Topic& topic, WallMs since) {
  admin::Context& context = call.context;
  const admin::RestoreWindow window = restoreWindowOf(context, &topic);
  if (window.ms == 0) return fmt::format("Deleted records are not kept, because {}.", window.whyNone);
  const int64_t windowMs = context.settings().restoreWindowMs;
  if (context.shard().wallNow() - since <= windowMs) return "";
  return fmt::format("Records that were deleted more than {} ago are gone.", monitor::spanText(windowMs));
}

// A leader that is nearly full and cannot reach the controller removes hidden records by itself. Retention may also
// have gone on, which is no failure.
bool servesFrom(const LeaderStarts& starts, Offset restored) {
  return starts.visible <= restored ||
         (starts.visible == starts.stored && !starts.hasUnreported && starts.isStartByRetention.value_or(false));
}

Co<Result<void>> confirmStarts(Call& call, metadata::TopicRef topic, RestoredRows rows) {
  std::erase_if(rows, std::not_fn(&RestoredRow::moves));
  std::vector<int32_t> indexes;
  std::ranges::transform(rows, std::back_inserter(indexes), &RestoredRow::partition);
  const std::vector<Result<LeaderStarts>> starts = co_await askLeaderStarts(call, topic, std::move(indexes));
  for (size_t i = 0; i < rows.size(); ++i)
    if (!starts[i] || !servesFrom(*starts[i], *rows[i].newStart))
      co_return failure(Error::offsetOutOfRange,
                        "The restore is committed, but no leader confirms that {}:{} starts at {}.", topic->name,
                        rows[i].partition, *rows[i].newStart);
  co_return Result<void>();
}

Co<Result<void>> lowerStarts(Call& call, metadata::TopicRef topic, const RestoredRows& rows) {
  planner::RestoreRecordsRequest request{.topic = topic->id};
  std::vector<planner::Change::Value> values;
  for (const RestoredRow& row : rows) {
    if (!row.moves()) continue;
    request.partitions.push_back({row.partition, *row.newStart});
    values.push_back({fmt::format("{}:{}", topic->name, row.partition), fmt::to_string(*row.oldStart),
                      fmt::to_string(*row.newStart)});
  }
  const auto done = co_await call.context.controllerFor(call.principal).ask(std::move(request));
  call.context.audit().changed(call.principal, "RestoreRecords", security::Resource::topic(topic->name).toString(),
                               done.errorCode(), counted(values.size(), "partition"));
  if (!done) co_return done.failure();
  admin::recordRecordsRestore(call.context, call.principal, topic->name, std::move(values));
  co_return Result<void>();
}

Failure nothingToRestore(const KeptSelection& selected, const std::string& whyUnknown) {
  std::string text =
      fmt::format("No records of {} that were deleted since that time are kept. {}", quoteShort(selected.live->name),
                  whyUnknown.empty() ? "What ordinary retention or compaction deletes is gone." : whyUnknown);
  if (!selected.topics.empty())
    text += fmt::format(" A deleted topic of that name is kept, with the id {}.", selected.topics.back().id);
  if (selected.topics.size() > 1) text += ' ' + olderNamesakesText(selected.topics);
  return {Error::resourceNotFound, std::move(text)};
}

Reply restoreRecords(Call& call, const KeptSelection& selected) {
  const metadata::TopicRef topic = selected.live;
  if (needsDeletedTopic(call))
    co_return failure(
        Error::invalidRequest,
        "The topic {} exists. Only a deleted topic can replace it, get another name or lose its retention.",
        quoteShort(topic->name));
  if (!call.has("since_ms"))
    co_return failure(Error::invalidRequest, "The topic {} exists. Say since when its deletions are taken back.",
                      quoteShort(topic->name));
  const WallMs since(call.integer("since_ms"));
  const std::string whyUnknown = whyDeletionsAreUnknown(call, *topic, since);
  Result<RestoredRows> planned = co_await surveyRecords(call, topic, since);
  if (!planned) co_return planned.failure();
  RestoredRows& rows = *planned;
  const std::string expired = expiredText(rows);
  std::erase_if(rows, [](const RestoredRow& row) { return !row.moves() && !lacksRecords(row); });
  if (rows.empty() && (!call.flag("if_deleted") || !whyUnknown.empty()))
    co_return nothingToRestore(selected, whyUnknown);

  Json result = restoreResult(call, topic->name, topic->id, /*isTopic=*/false, rows);
  for (const std::string& warning : {whyUnknown, expired})
    if (!warning.empty()) result["warnings"].push_back(warning);
  if (auto same = checkRestoreSeen(call, result); !same) co_return same.failure();
  if (call.isDryRun() || rows.empty()) co_return std::move(result);
  if (std::ranges::none_of(rows, &RestoredRow::moves))
    co_return failure(Error::offsetOutOfRange, "Nothing can be restored. {}", lossesText(*topic, rows));
  if (std::ranges::any_of(rows, lacksRecords) && !call.flag("partial"))
    co_return failure(Error::policyViolation, "Records are missing. {}", lossesText(*topic, rows));
  if (const Result<void> lowered = co_await lowerStarts(call, topic, rows); !lowered) co_return lowered.failure();
  co_await whenBrokersCaughtUp(call);
  if (const Result<void> served = co_await confirmStarts(call, topic, rows); !served) co_return served.failure();
  co_return std::move(result);
}

// --- a deleted topic

// The principals whom an ACL allows to read a topic of this name. Null: everyone may.
Json readersOf(admin::Context& context, const std::string& name) {
  const security::AccessPolicy& policy = context.authorizer().policy();
  std::set<std::string> readers;
  bool hasAcl = false;
  for (const auto& entry : *context.image().security().acls) {
    const metadata::Acl& acl = entry.first;
    if (acl.resource != metadata::AclResource::topic || !acl.coversName(name)) continue;
    hasAcl = true;
    if (acl.permission == metadata::AclPermission::allow &&
        (security::operationsGovernedBy(acl) & security::bitOf(Operation::read)) != 0)
      readers.insert(acl.principal);
  }
  return !policy.isOn || (!hasAcl && policy.allowEveryoneIfNoAcl) ? Json() : Json(readers);
}

Json topicRestoreResult(Call& call, const TopicId& id, const planner::RestorePlan& plan,
                        const std::set<std::string>& lostGroups) {
  RestoredRows rows;
  for (const planner::RestoredPartition& one : plan.partitions) {
    rows.push_back({static_cast<int32_t>(rows.size()), std::nullopt, one.start, one.end, one.missing});
    for (const auto& open : one.aborted) rows.back().abortedProducers.push_back(open.producer.value());
  }
  Json result = restoreResult(call, plan.name, id, /*isTopic=*/true, rows);
  result["readers"] = readersOf(call.context, plan.name);
  result["groups_without_offsets"] = lostGroups;
  if (!lostGroups.empty()) result["complete"] = false;
  if (plan.replaced) result["replaced_id"] = plan.replaced->id.toString();
  if (plan.formerRetention) {
    result["warnings"].push_back(
        fmt::format("The retention of {} is shorter than it was before, and hides the records that it no longer "
                    "covers. To get them "
                    "back, raise it and restore with --since.",
                    plan.name));
  }
  if (const int64_t leftMs = plan.idRefusedUntil - call.context.shard().wallNow(); leftMs > 0) {
    result["warnings"].push_back(fmt::format(
        "For {}, {} refuses producers that name it by its id, as Java's does, because they may mean its former name.",
        monitor::spanText(leftMs), plan.name));
  }
  return result;
}

// A coordinator whose metadata is behind takes a commit for a namesake for one of the deleted topic.
Co<std::string> doubtAboutOffsets(Call& call, metadata::KeptTopicRef kept) {
  const metadata::Image& image = call.context.image();
  const auto isLaterNamesake = [&](const auto& row) {
    return row.second->topic->name == kept->topic->name && row.second->deleted > kept->deleted;
  };
  const bool wasReused = image.topic(kept->topic->name) || std::ranges::any_of(image.keptTopics(), isLaterNamesake);
  if (!wasReused || image.brokers().size() == 1) co_return "";
  std::vector<std::string> groups = co_await findGroupsWithKeptOffsets(call, kept->topic->id);
  if (groups.empty()) co_return "";
  co_return fmt::format(
      "The name {} was used again. A broker that is cut off may keep the later topic's offsets, or go on serving it. "
      "If one was, check the offsets of these groups: {}.",
      kept->topic->name, monitor::someOf(std::move(groups)));
}

// The plan that is compared with the preview is the one that is committed, so no later loss is accepted unseen.
Reply restoreKeptTopic(Call& call, TopicId id) {
  std::set<std::string> lostGroups;
  std::string doubt;
  AwaitedCommits commits;
  if (const metadata::KeptTopicRef kept = call.context.image().keptTopic(id)) {
    lostGroups = co_await findGroupsWithLostOffsets(call, kept);
    doubt = co_await doubtAboutOffsets(call, kept);
    commits = co_await awaitCommits(call, id);
  }
  Json result;
  const auto approve = [&](const planner::RestorePlan& plan) -> Result<void> {
    result = topicRestoreResult(call, id, plan, lostGroups);
    if (!doubt.empty()) result["warnings"].push_back(doubt);
    const bool aborts = std::ranges::any_of(plan.partitions, [](const auto& one) { return !one.aborted.empty(); });
    const bool hasCommits =
        std::ranges::any_of(plan.partitions, [](const auto& one) { return !one.state.commits.empty(); });
    const bool isEarly = aborts && !commits.areDone;
    if (isEarly) result["warnings"].push_back(kStillCommitting);
    if (hasCommits && !commits.older.empty()) {
      result["warnings"].push_back(
          fmt::format("These brokers run 0.10.0, and as leaders abort the transactions that have committed since the "
                      "deletion: {}.",
                      fmt::join(commits.older, ", ")));
    }
    if (Result<void> same = checkRestoreSeen(call, result); !same) return same;
    if (call.isDryRun() || call.flag("partial")) return {};
    if (isEarly) return failure(Error::policyViolation, "{}", kStillCommitting);
    if (lostGroups.empty()) return {};
    const Result<void> records = planner::checkComplete(plan);
    return failure(Error::policyViolation, "{}The offsets of {} were not kept: {}.",
                   records ? "" : records.failure().message + ". ", counted(lostGroups.size(), "group"),
                   monitor::someOf({lostGroups.begin(), lostGroups.end()}));
  };
  const admin::TopicRestore wanted{.id = id,
                                   .name = call.has("as") ? call.text("as") : "",
                                   .keepsAll = call.flag("keep_all"),
                                   .acceptsLoss = call.flag("partial"),
                                   .replaces = call.flag("replace"),
                                   .isDryRun = call.isDryRun(),
                                   .approve = approve};
  const auto plan = co_await admin::restoreDeletedTopic(call.context, call.principal, wanted);
  if (!plan) co_return plan.failure();
  co_await whenBrokersCaughtUp(call);
  const metadata::Image& image = call.context.image();
  const metadata::TopicRef topic = image.topic(id);
  if (const auto hidden = topic ? keptRecordsOf(image, *topic, call.context.settings().restoreWindowMs) : std::nullopt)
    result["warnings"].push_back(
        "Records that were deleted before the topic are still hidden. To restore them too, run: " +
        hidden->restoreCommand());
  co_return std::move(result);
}

Failure ambiguousName(const Call& call, const std::vector<Kept>& topics) {
  std::vector<std::string> choices;
  for (const Kept& kept : topics | std::views::reverse)
    choices.push_back(
        fmt::format("{} (deleted {} ago)", kept.id, monitor::spanText(call.context.shard().wallNow() - kept.last)));
  return failure(Error::duplicateResource, "{} deleted topics had the name {}. Choose one by its id: {}.",
                 topics.size(), quoteShort(call.text("topic")), monitor::someOf(std::move(choices)));
}

// With a time, the topic that had the name then returns, or else the oldest. If that one is back already, a repeated
// request must not exchange it for its namesake again.
Reply restoreChosenTopic(Call& call, std::vector<Kept> topics) {
  if (!call.has("since_ms")) {
    if (topics.size() > 1) co_return ambiguousName(call, topics);
    co_return co_await restoreKeptTopic(call, topics.front().id);
  }
  const WallMs since(call.integer("since_ms"));
  std::erase_if(topics, [since](const Kept& kept) { return kept.last < since; });
  if (topics.empty())
    co_return failure(Error::resourceNotFound, "The topic {} was deleted before that time.",
                      quoteShort(call.text("topic")));
  const metadata::Image& image = call.context.image();
  const auto rankOf = [&](const metadata::Topic& topic) {
    return std::pair(std::max(topic.created, topic.restored) > since, topic.created);
  };
  const auto rankOfKept = [&](const Kept& kept) { return rankOf(*image.keptTopic(kept.id)->topic); };
  const auto first = std::ranges::min_element(topics, {}, rankOfKept);
  const metadata::TopicRef live = image.topic(first->name);
  const bool wasNamedLater = rankOfKept(*first).first;
  if (live && !call.has("as") && (rankOf(*live) < rankOfKept(*first) || (wasNamedLater && live->restored > since)))
    co_return failure(Error::resourceNotFound,
                      "The topic {} has its name back already. To choose another one, pass its id.",
                      quoteShort(live->name));
  co_return co_await restoreKeptTopic(call, first->id);
}

Reply postRestore(Call& call) {
  const Result<KeptSelection> selected = co_await selectKept(call);
  if (!selected) co_return selected.failure();
  if (!selected->live && selected->topics.empty()) co_return nothingIsKept(call);
  // If both exist, a time means the records of the live topic, unless another argument needs a deleted one.
  const bool meansRecords = call.has("since_ms") && !needsDeletedTopic(call);
  if (selected->live && (selected->topics.empty() || meansRecords)) co_return co_await restoreRecords(call, *selected);
  co_return co_await restoreChosenTopic(call, selected->topics);
}

// --- the table

constexpr Field kRestoreArguments[] = {
    kTopicArgument,
    optional("since_ms", integer(0), "Take back the deletions from this time on. A topic that exists needs it."),
    kKeptIdArgument,
    optional("as", text(1, 249), "Give a deleted topic this name."),
    optional("replace", boolean(), "Delete the topic that has the name now, in the same step. That one is kept.",
             "false"),
    optional("whole_topic", boolean(), "Restore a deleted topic, never the records of a present one.", "false"),
    optional("keep_all", boolean(), "Turn the retention of a deleted topic off.", "false"),
    optional("partial", boolean(), "Restore what is left, although records or offsets are missing.", "false"),
    optional("if_deleted", boolean(), "Succeed if no records were deleted since `since_ms`.", "false"),
    kSeenArgument,
    kDryRunArgument,
};
constexpr Field kRestoredPartitionRow[] = {
    kPartitionArgument,
    field("old_start", integer().orNull(), "The start before the restore; null for a deleted topic."),
    field("new_start", integer().orNull(), "The start after it. Both are null if no leader reported them."),
    field("end", integer().orNull(), "The end, for a deleted topic."),
    field("missing", text().orNull(), "Which records do not come back, and why."),
    field("aborted_producers", listOf(integer()),
          "Their transactions were open in a deleted topic, and are aborted. They may have committed in other topics."),
};
constexpr Field kRestoreResult[] = {
    field("topic", text(), "The name that the topic has after the restore."),
    field("id", text(), "The id of the topic. A restore does not change it."),
    kKeptKindResult,
    field("complete", boolean(), "Whether nothing is missing. If not, a request without `partial` is refused."),
    field("partitions", listOf(object("RestoredPartition", kRestoredPartitionRow)),
          "The affected partitions, by number."),
    optional("readers", listOf(text()).orNull(),
             "For a deleted topic, the principals that an ACL allows to read its name; null if everyone may."),
    optional("groups_without_offsets", listOf(text()), "For a deleted topic, the groups whose offsets were not kept."),
    optional("replaced_id", text(),
             "The id of the topic that has lost the name. A restore of that takes this one back."),
    kSeenResult,
    optional("warnings", listOf(text()), "Present if something needs attention."),
    kDryRunResult,
};

constexpr Route kRestoreRoutes[] = {
    {.name = "deleted.restore",
     .method = Method::post,
     .path = "/deleted/{topic}/restore",
     .summary = "Bring back a deleted topic, or the records that a trim or a lowered retention has deleted.",
     .needs = "Alter on the cluster, and with `replace` Delete on the topic",
     .admit = needsAccess<Operation::alter>,
     .arguments = kRestoreArguments,
     .result = kRestoreResult,
     .awaitsTransfers = true,
     .isOnKafkaPort = true,
     .handle = postRestore},
};

}  // namespace

std::span<const Route> restoreRoutes() { return kRestoreRoutes; }

}  // namespace mq::api
