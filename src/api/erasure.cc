// An erasure has two phases. The first is polled until the brokers have deleted their segments, folders and objects.
// In the second, each broker empties its journals and its cache of tiered records, and looks for other copies.
#include "api/erasure.h"

#include <algorithm>
#include <map>
#include <ranges>

#include <fmt/ranges.h>

#include "admin/lookup.h"
#include "api/kept_survey.h"
#include "api/records/leaders.h"
#include "api/routes/tables.h"
#include "api/typed_json.h"
#include "base/wording.h"
#include "storage/disks.h"
#include "tier/tiering.h"

namespace mq::api {
namespace {

// The segments and objects of a partition that have both erased records and later ones.
struct MixedFiles {
  int32_t partition = 0;
  Offset first, erasedEnd, end;
};

struct Remains {
  std::vector<std::string> ending;   // these need only time, or the return of a broker or a disk
  std::vector<std::string> lasting;  // these need a person
  std::vector<MixedFiles> mixed;
};

}  // namespace

template <>
inline constexpr auto kMembers<MixedFiles> =
    std::array{member<&MixedFiles::partition>("partition"), member<&MixedFiles::first>("first"),
               member<&MixedFiles::erasedEnd>("erased_end"), member<&MixedFiles::end>("end")};
template <>
inline constexpr auto kMembers<Remains> = std::array{
    member<&Remains::ending>("ending"), member<&Remains::lasting>("lasting"), member<&Remains::mixed>("mixed")};

namespace {

constexpr std::string_view kRemovalRoute = "deleted.own-erasure", kRemainsRoute = "deleted.own-remains";
constexpr Duration kRemovedWithin = 15s, kRemovalPollTimeout = 5s, kRemovalPollPause = 100ms;
constexpr Duration kJournalsEmptiedWithin = 15s;
constexpr size_t kRemainsNamed = 5;

using ErasedEnds = std::map<int32_t, int64_t>;  // by partition

std::string objectsRemain(std::string_view owner) {
  return fmt::format("the tiered store may still have objects of {} (mq tier status)", owner);
}

// --- one broker

struct ErasedReplica {
  int32_t partition = 0;
  bool isOnline = false, isLeader = false;
  Offset below{0};
  bool hasFiles = false, hasObjects = false;  // with only erased records
  std::vector<OffsetRange> mixed = {};
};

// `tiered` may be null. A follower removes no objects.
ErasedReplica eraseReplica(replica::Partition& replica, const tier::TieredPartition* tiered, Offset below) {
  ErasedReplica erased{
      .partition = replica.id().partition, .isOnline = true, .isLeader = replica.isLeader(), .below = below};
  erased.hasFiles = !replica.hidden().eraseBelow(below);
  const auto note = [&](OffsetRange offsets, uint64_t bytes) {
    if (bytes > 0 && offsets.first < below && below < offsets.end) erased.mixed.push_back(offsets);
  };
  for (const storage::SegmentInfo& segment : replica.segments()) note({segment.base, segment.end}, segment.bytes);
  if (!erased.isLeader || below == Offset(0) || !replica.settings().remoteStorage) return erased;
  erased.hasObjects = tiered == nullptr || !tiered->hasRemovedBelow(below);
  if (tiered == nullptr) return erased;
  for (const tier::ObjectEntry& object : tiered->objects()) note(object.offsets, object.bytes);
  return erased;
}

// Of the topic that the argument `topic_id` names. The argument `ends` has the offsets of an earlier request.
Co<std::vector<ErasedReplica>> eraseOwnReplicas(Call& call) {
  admin::Context& context = call.context;
  const metadata::ImageRef image = context.feed().image();
  const metadata::TopicRef live = image->topic(topicIdArgument(call));
  std::vector<ErasedReplica> all;
  for (uint32_t shard = 0; live != nullptr && shard < context.shard().count(); ++shard) {
    auto erase = [&partitions = context.partitionsOf(shard), tiering = context.tieringOf(shard), image, live,
                  ends = call.at("ends").get<ErasedEnds>()] {
      std::vector<ErasedReplica> found;
      for (int32_t index = 0; index < live->partitionCount(); ++index) {
        replica::Partition* replica = partitions.find({live->id, index});
        if (replica == nullptr) continue;
        if (replica->offlineReason()) {
          found.push_back({.partition = index});
          continue;
        }
        const metadata::HiddenRef hidden = image->hidden(replica->id());
        const Offset ordered = hidden ? std::min(hidden->removeBelow, replica->logStart()) : Offset(0);
        const Offset below =
            ends.contains(index) ? Offset(ends.at(index)) : std::max<Offset>(ordered, replica->storedStart());
        found.push_back(eraseReplica(*replica, tiering != nullptr ? tiering->find(replica->id()) : nullptr, below));
      }
      return found;
    };
    std::vector<ErasedReplica> part = co_await context.shard().call(shard, std::move(erase));
    std::ranges::move(part, std::back_inserter(all));
  }
  co_return all;
}

// `is_busy`: files that are erased still exist. `unknown` names what this broker cannot look at. `ends` tells how far
// the partitions that it leads are erased. Later requests carry those, so that nobody waits for later deletions.
Reply answerRemoval(Call& call) {
  co_await reachAskingBroker(call);
  const std::vector<ErasedReplica> replicas = co_await eraseOwnReplicas(call);
  admin::Context& context = call.context;
  bool isBusy = std::ranges::any_of(context.disks().keptLogs(), [&](const storage::KeptLogInfo& log) {
    return !context.image().keptTopic(log.id.topic) && !context.image().topic(log.id.topic);
  });
  for (const TopicId& topic : context.disks().openTopics()) isBusy |= context.image().wasDeleted(topic);
  std::vector<std::string> unknown;
  ErasedEnds led;
  for (const ErasedReplica& one : replicas) {
    if (!one.isOnline)
      unknown.push_back(fmt::format("partition {} is offline on broker {}", one.partition, context.node()));
    isBusy |= one.hasFiles || one.hasObjects;
    if (one.isLeader) led[one.partition] = one.below.value();
  }
  for (const storage::DiskStatus& disk : context.disks().status())
    if (disk.state != storage::DiskState::online && disk.state != storage::DiskState::forgotten)
      unknown.push_back(fmt::format("the disk {} of broker {} is not online", disk.path, context.node()));
  co_return Json{{"is_busy", isBusy}, {"unknown", unknown}, {"ends", led}};
}

void addLeftover(Remains& remains, const storage::Leftover& leftover, NodeId broker) {
  const std::string place = fmt::format("{} on broker {}", leftover.path, broker);
  switch (leftover.kind) {
    case storage::Leftover::Kind::journal: return remains.ending.push_back(place + " is not emptied yet");
    case storage::Leftover::Kind::deletedFolder: return remains.ending.push_back(place + " is not deleted yet");
    case storage::Leftover::Kind::cutFile:
      return remains.lasting.push_back(place + " stays until you delete that file");
    case storage::Leftover::Kind::quarantine:
      return remains.lasting.push_back(place + " stays until you delete it; see: mq help quarantine");
  }
}

Reply answerRemains(Call& call) {
  admin::Context& context = call.context;
  const std::vector<ErasedReplica> replicas = co_await eraseOwnReplicas(call);
  storage::ErasedTopic topic{call.text("topic"),
                             call.at("former_names").get<std::set<std::string>>(),
                             {},
                             call.at("deleted_names").get<std::set<std::string>>()};
  Remains remains;
  for (const ErasedReplica& one : replicas) {
    if (one.below > Offset(0)) topic.ends[one.partition] = one.below;
    for (const auto& [first, end] : one.mixed) remains.mixed.push_back({one.partition, first, one.below, end});
    if (one.hasObjects) remains.ending.push_back(objectsRemain(fmt::format("partition {}", one.partition)));
  }
  for (const storage::MoveStatus& move : context.disks().moves())
    if (!move.failure && move.id.topic == topicIdArgument(call) && topic.ends.contains(move.id.partition))
      remains.ending.push_back(fmt::format("{} is moving between two disks of broker {}", move.name, context.node()));
  for (uint32_t shard = 0; shard < context.shard().count(); ++shard)
    if (tier::Tiering* tiering = context.tieringOf(shard))
      co_await context.shard().call(shard, [tiering] { return tiering->reader().clearCache(); });
  const std::vector<storage::Leftover> leftovers =
      co_await context.disks().finishErasure(topic, kJournalsEmptiedWithin);
  for (const storage::Leftover& leftover : leftovers) addLeftover(remains, leftover, context.node());
  co_return encoded(remains);
}

constexpr Route kErasureRoutes[] = {{.name = kRemovalRoute, .handle = answerRemoval},
                                    {.name = kRemainsRoute, .handle = answerRemains}};

// --- the cluster

bool hasTieredObjects(const metadata::Image& image, const std::string& deletedTopic) {
  return std::ranges::any_of(image.tierPurges(), [&](const auto& row) { return row.second.name == deletedTopic; });
}

// Adds the leaders' `ends` to the arguments. `silent` gets the brokers that do not answer.
Co<std::vector<std::string>> awaitRemovals(Call& call, Json& arguments, std::set<NodeId>& silent) {
  Shard& shard = call.context.shard();
  const Instant giveUpAt = shard.now() + kRemovedWithin;
  for (bool isFirst = true;; isFirst = false) {
    const std::vector<BrokerReply> replies = co_await call.askBrokers(kRemovalRoute, arguments, kRemovalPollTimeout);
    const bool awaitsStore = hasTieredObjects(call.context.image(), arguments.at("topic").get<std::string>());
    std::vector<std::string> gaps;
    if (awaitsStore) gaps.push_back(objectsRemain("the deleted topic"));
    bool isBusy = awaitsStore;
    ErasedEnds ends;
    silent.clear();
    for (const auto& [broker, result] : replies) {
      if (!result) {
        silent.insert(broker);
        gaps.push_back(fmt::format("broker {} does not answer", broker));
        continue;
      }
      ends.merge(result->at("ends").get<ErasedEnds>());
      decodeInto(result->at("unknown"), gaps);
      if (result->at("is_busy") == false) continue;
      isBusy = true;
      gaps.push_back(fmt::format("broker {} has not removed its files yet", broker));
    }
    if (isFirst) arguments["ends"] = ends;  // a follower has judged by its own start so far
    if (isFirst && !ends.empty()) continue;
    if (!isBusy || shard.now() >= giveUpAt) co_return gaps;
    co_await shard.after(kRemovalPollPause);
  }
}

std::vector<std::string> describeMixed(const std::string& topic, const std::vector<MixedFiles>& all) {
  std::map<int32_t, MixedFiles> joined;
  for (const MixedFiles& files : all) {
    MixedFiles& widest = joined.try_emplace(files.partition, files).first->second;
    widest.first = std::min(widest.first, files.first);
    widest.end = std::max(widest.end, files.end);
  }
  std::vector<std::string> texts;
  texts.reserve(joined.size());
  for (const auto& [partition, files] : joined) {
    texts.push_back(
        fmt::format("in partition {0}, the offsets {1} to {2} share a file with later ones, and stay until those up to "
                    "{3} are deleted too "
                    "(mq topic trim --before {4} {5})",
                    partition, files.first, files.erasedEnd - 1, files.end - 1, files.end,
                    monitor::operandWords({fmt::format("{}:{}", topic, partition)})));
  }
  return texts;
}

}  // namespace

Co<Result<void>> awaitErasure(Call& call, Erasure erasure) {
  const auto& [name, live, deletedNames] = erasure;
  Json arguments = {{"offset", call.context.image().offset()},
                    {"topic", name},
                    {"former_names", live ? live->formerNames : std::vector<std::string>()},
                    {"deleted_names", deletedNames},
                    {"topic_id", live ? live->id.toString() : ""},
                    {"ends", ErasedEnds()}};
  std::set<NodeId> silent;
  Remains remains;
  remains.ending = co_await awaitRemovals(call, arguments, silent);
  const std::vector<BrokerReply> replies =
      co_await call.askBrokers(kRemainsRoute, arguments, kJournalsEmptiedWithin + kRemovalPollTimeout, silent);
  for (const auto& [broker, result] : replies) {
    if (result)
      decodeInto(*result, remains);
    else if (!silent.contains(broker))
      remains.ending.push_back(
          fmt::format("broker {} has not checked its disks ({})", broker, messageOf(result.failure())));
  }
  std::vector<std::string> places = describeMixed(name, remains.mixed);
  std::ranges::copy(remains.lasting, std::back_inserter(places));
  const bool needsPerson = !places.empty();
  std::ranges::copy(remains.ending, std::back_inserter(places));
  if (places.empty()) co_return Result<void>();
  const size_t unnamed = places.size() - std::min(places.size(), kRemainsNamed);
  co_return failure(
      needsPerson ? Error::policyViolation : Error::brokerNotAvailable,
      "Nothing of it can be restored any more, but copies may remain: {}{}. Repeat the request {}.",
      fmt::join(places | std::views::take(kRemainsNamed), "; "),
      unnamed > 0 ? fmt::format("; and {}", counted(unnamed, "more place")) : "",
      needsPerson ? "once you have removed them" : "later, because each broker removes its copies as soon as it can");
}

std::span<const Route> erasureRoutes() { return kErasureRoutes; }

}  // namespace mq::api
