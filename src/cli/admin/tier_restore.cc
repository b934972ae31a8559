// `mq tier restore`: chooses the source, shows the plan, and has a broker restore the settings and each topic. It
// commits the group offsets itself, because each group has its own coordinator.
#include <algorithm>
#include <thread>

#include <fmt/ranges.h>

#include "cli/admin/tier_client.h"
#include "cli/client/confirmation.h"
#include "cli/client/group_admin.h"
#include "cli/client/offset_range.h"
#include "cli/client/share_starts.h"
#include "cli/output.h"
#include "tier/keys.h"
#include "tier/restore/restored_id.h"
#include "wire/metadata_request.h"

namespace mq::cli {
namespace {

using TierSource = wire::TierResponse::TierSource;

constexpr std::chrono::milliseconds kLeaderPollInterval{100};

struct RestoredTopic {
  std::string name;  // in this cluster
  TopicId source;
  wire::TierResponse result;
};

std::string describeSources(const std::vector<TierSource>& sources) {
  std::vector<std::string> texts;
  texts.reserve(sources.size());
  for (const TierSource& source : sources) {
    texts.push_back(fmt::format("{} ({}, last written {})", source.clusterId, counted(source.topics.size(), "topic"),
                                isoTime(source.written)));
  }
  return fmt::format("{}", fmt::join(texts, ", "));
}

class Restore {
 public:
  explicit Restore(const Arguments& arguments)
      : arguments_(arguments), isWholeCluster_(arguments.has("cluster")), tiers_(checked(arguments)) {}

  int run() {
    chooseSource();
    const std::vector<std::string> readers = warningsOfOtherReaders();
    for (const std::string& warning : readers) complain(warning);
    plan();
    if (arguments_.has("dry-run")) {
      complain("nothing was changed (--dry-run)");
      return report();
    }
    confirm(arguments_, question());
    if (!arguments_.has("yes")) refuseChanges(readers);
    if (isWholeCluster_) tiers_.require(tier::Action::restoreSettings, requestOf(false), "cannot restore the settings");
    restoreTopics(false);
    if (isWholeCluster_ || arguments_.has("group-offsets")) restoreGroupOffsets();
    awaitLeaders();
    if (!topics_.empty()) {
      complain("records from END on are lost; new records get those offsets again");
      if (!arguments_.has("adopt"))
        complain("the restored topics read the old objects but never delete them: keep those");
    }
    return report();
  }

 private:
  static const Arguments& checked(const Arguments& arguments) {
    if (arguments.has("cluster") != arguments.positionals().empty()) {
      fail(exitUsage, "name either a topic or --cluster; see: mq help tier restore");
    }
    if (arguments.has("as") && arguments.has("cluster")) fail(exitUsage, "--as cannot be combined with --cluster");
    if (arguments.has("from") && !Uuid::parse(arguments.text("from", ""))) {
      fail(exitUsage, "--from takes a cluster id of 22 characters, not {}", quoteShort(arguments.text("from", "")));
    }
    for (const std::string& name : arguments.positionals()) checkedTopicName(name);
    checkedTopicName(arguments.text("as", ""));
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the command owns the arguments
    return arguments;
  }

  wire::TierRequest requestOf(bool validateOnly) const {
    return {.sourceCluster = source_,
            .adopt = arguments_.has("adopt"),
            .skipMissing = arguments_.has("skip-missing"),
            .validateOnly = validateOnly,
            .keepAll = arguments_.has("keep-all"),
            .wholeCluster = isWholeCluster_};
  }

  void chooseSource() {
    source_ = Uuid::parse(arguments_.text("from", "")).value_or(kZeroUuid);
    progress_.show("listing the store");
    const wire::TierResponse survey = tiers_.require(tier::Action::survey, requestOf(true), "cannot list the store");
    progress_.clear();
    for (const std::string& note : survey.notes) complain(note);
    url_ = survey.url;
    const std::optional<std::string> wanted = arguments_.positional(0);
    const auto isWanted = [&](const auto& topic) { return !wanted || topic.name == *wanted; };
    std::vector<TierSource> sources = survey.sources;
    if (wanted || sources.size() > 1) {
      std::erase_if(sources, [&](const TierSource& source) { return std::ranges::none_of(source.topics, isWanted); });
    }
    const size_t nameless = sources.size() > 1 ? 0 : reportNameless(survey, sources);
    if (survey.sources.empty()) {
      fail(exitNotFound, "{} has nothing to restore from {}; check remote.log.storage.url", url_,
           source_.isZero() ? "another cluster" : "cluster " + source_.toString());
    }
    if (sources.empty()) {
      fail(exitNotFound, "no other cluster in {} has {}; the clusters are {}", url_,
           wanted ? "a topic " + quoteShort(*wanted) : "a topic", describeSources(survey.sources));
    }
    if (sources.size() > 1) {
      fail(exitUsage, "{} has several clusters; choose one with --from: {}", url_, describeSources(sources));
    }
    if (nameless > 0 && isWholeCluster_ && !arguments_.has("skip-missing"))
      fail(exitFailed, "nothing was restored. To restore the other topics, add --skip-missing");
    source_ = sources[0].clusterId;
    printNote("the source is cluster {} in {}", describeSources(sources), url_);
    for (const auto& topic : sources[0].topics) {
      if (isWanted(topic)) topics_.push_back({arguments_.text("as", topic.name), topic.topicId, {}});
    }
  }

  // Only those of the source, if there is one: a cluster whose objects were adopted keeps records without manifests.
  static size_t reportNameless(const wire::TierResponse& survey, const std::vector<TierSource>& sources) {
    size_t count = 0;
    for (const auto& topic : survey.objects) {
      if (!sources.empty() && !topic.key.starts_with(tier::clusterPrefix(sources[0].clusterId))) continue;
      complain(topic.problem);
      ++count;
    }
    return count;
  }

  std::vector<std::string> warningsOfOtherReaders() {
    std::vector<std::string> warnings;
    if (!arguments_.has("adopt")) return warnings;
    const wire::TierResponse survey = tiers_.require(tier::Action::survey, {}, "cannot list the store");
    for (const TierSource& other : survey.sources) {
      for (const auto& theirs : other.topics) {
        const auto isShared = [&](const RestoredTopic& own) {
          return tier::isRestoredFrom(theirs.topicId, own.source);
        };
        if (std::ranges::none_of(topics_, isShared)) continue;
        warnings.push_back(fmt::format(
            "warning: topic {} of cluster {} was restored from the same objects, and loses those that this cluster "
            "deletes",
            theirs.name, other.clusterId));
      }
    }
    return warnings;
  }

  // Nothing changes unless every topic can be restored.
  void checkTopics() {
    restoreTopics(true);
    if (outcome_.exitCode() != exitDone) fail(outcome_.exitCode(), "nothing was restored");
  }

  void plan() {
    if (isWholeCluster_) {
      const auto settings =
          tiers_.require(tier::Action::restoreSettings, requestOf(true), "cannot restore the cluster");
      for (const std::string& note : settings.notes) complain(note);
    }
    checkTopics();
    for (const RestoredTopic& topic : topics_) {
      if (topic.result.existed) printNote("topic {} exists already, and keeps its records and settings", topic.name);
      for (const std::string& note : topic.result.notes) printNote("topic {}: {}", topic.name, note);
    }
  }

  // The requests name the source and its topics by id. Offsets are not compared, because they expire all the time.
  void refuseChanges(const std::vector<std::string>& shownReaders) {
    if (warningsOfOtherReaders() != shownReaders) failChanged("the clusters that read these objects");
    const std::vector<RestoredTopic> shown = topics_;
    checkTopics();
    const auto existed = [](const RestoredTopic& topic) { return topic.result.existed; };
    if (!std::ranges::equal(shown, topics_, {}, existed, existed)) failChanged("the topics of this cluster");
  }

  std::string question() const {
    std::string text = isWholeCluster_ ? fmt::format("restore the settings, the group offsets and {}",
                                                     counted(topics_.size(), "topic"))
                                       : "restore topic " + quoteShort(topics_.at(0).name);
    if (arguments_.has("adopt")) text += ", and take over the objects? The old cluster must never run again";
    return arguments_.has("adopt") ? text + "." : text + "?";
  }

  // In a later adoption, each broker adopts for the partitions that it leads, and names the leaders of the others.
  wire::TierResponse sendToLeaders(const wire::TierRequest& request) {
    wire::TierResponse response = tiers_.send(tier::Action::restoreTopic, request);
    for (size_t left = response.partitions.size() * 3; left > 0; --left) {
      const auto next = std::ranges::find_if(response.partitions, [](const auto& row) { return row.leader >= 0; });
      if (response.errorCode != Error::notLeaderOrFollower || next == response.partitions.end()) break;
      response = tiers_.send(tier::Action::restoreTopic, request, next->leader);
    }
    return response;
  }

  void excuseReadOnlyStore(wire::TierResponse& result) {
    if (result.errorCode != Error::kafkaStorageError || result.partitions.empty()) return;
    result.errorCode = Error::none;
    if (std::exchange(hasWarnedOfStore_, true)) return;
    printNote("warning: without --dry-run the restore would fail, because it writes to the store: {}",
              result.errorMessage.value_or(""));
  }

  void restoreTopics(bool validateOnly) {
    size_t done = 0;
    for (RestoredTopic& topic : topics_) {
      progress_.show(fmt::format("{} topic {} of {}: {}", validateOnly ? "checking" : "restoring", ++done,
                                 topics_.size(), topic.name));
      wire::TierRequest request = requestOf(validateOnly);
      request.topic = topic.name;
      request.sourceTopic = topic.source;
      topic.result = sendToLeaders(request);
      progress_.clear();
      if (arguments_.has("dry-run")) excuseReadOnlyStore(topic.result);
      if (!validateOnly && !topic.result.existed && !topic.result.partitions.empty()) lastCreated_ = topic.name;
      outcome_.add("topic " + quoteShort(topic.name), topic.result.errorCode, topic.result.errorMessage);
    }
    std::erase_if(topics_, [](const RestoredTopic& topic) { return topic.result.errorCode != Error::none; });
  }

  // An offset beyond the restored records would make the group skip new ones.
  std::map<std::string, StoredOffsets> cappedOffsets(const std::vector<wire::TierResponse::TierGroupOffset>& copied) {
    std::map<std::pair<TopicId, int32_t>, const wire::TierResponse::TierPartition*> restored;
    for (const RestoredTopic& topic : topics_) {
      for (const auto& partition : topic.result.partitions) restored[{topic.source, partition.partition}] = &partition;
    }
    std::map<std::string, StoredOffsets> groups;
    size_t capped = 0;
    for (const auto& offset : copied) {
      const auto found = restored.find({offset.topicId, offset.partition});
      if (found == restored.end()) continue;
      const int64_t end = found->second->tieredEnd;
      capped += offset.offset > end ? 1 : 0;
      groups[offset.group][{found->second->topic, offset.partition}] = {
          std::min(offset.offset, end), offset.offset > end ? -1 : offset.leaderEpoch, offset.metadata};
    }
    if (capped > 0) printNote("lowered {} to the end of the restored records", counted(capped, "committed offset"));
    return groups;
  }

  // Adding a partition causes no new copy of the starts. Without a start, the group would skip its records.
  void startAddedPartitions(StoredOffsets& starts) const {
    for (const RestoredTopic& topic : topics_) {
      for (const auto& partition : topic.result.partitions) {
        const auto next = starts.lower_bound({partition.topic, partition.partition});
        const bool isBeyond = next == starts.end() || next->first.topic != partition.topic;
        if (isBeyond && next != starts.begin() && std::prev(next)->first.topic == partition.topic)
          starts[{partition.topic, partition.partition}].offset = 0;
      }
    }
  }

  // What the group has committed in this cluster is newer. But a member that came before the offsets may have started
  // at the end, and only the operator can tell.
  static void keepPresentOffsets(const std::string& group, const StoredOffsets& present, StoredOffsets& copied) {
    std::vector<std::string> passed;
    for (const auto& [at, own] : present) {
      const auto old = copied.extract(at);
      if (old && old.mapped().offset < own.offset)
        passed.push_back(fmt::format("{}:{}={}", at.topic, at.partition, old.mapped().offset));
    }
    if (passed.empty()) return;
    printNote(
        "warning: group {} keeps the later offsets that it has in this cluster. If it ran before its offsets were "
        "restored, it may have skipped records. The store has: {}",
        quoteShort(group), fmt::join(passed, " "));
  }

  void restoreGroupOffsets() {
    const auto copied = tiers_.require(tier::Action::groupOffsets, requestOf(false), "cannot read the group offsets");
    for (const std::string& note : copied.notes) complain(note);
    std::map<std::string, StoredOffsets> groups = cappedOffsets(copied.offsets);
    size_t done = 0, stored = 0;
    for (auto& [group, offsets] : groups) {
      progress_.show(fmt::format("restoring the offsets of group {} of {}", ++done, groups.size()));
      const StoredOffsets present = storedOffsets(tiers_.client(), group);
      progress_.clear();
      keepPresentOffsets(group, present, offsets);
      awaitTopics(group, offsets);
      stored += storeOffsets(tiers_.client(), group, offsets, outcome_).size();
    }
    printNote("restored {} of {}", counted(stored, "committed offset"), counted(groups.size(), "group"));

    groups = cappedOffsets(copied.shareStarts);
    stored = 0;
    for (auto& [group, starts] : groups) {
      startAddedPartitions(starts);
      awaitTopics(group, starts);
      const GroupView view{.name = group, .type = "share"};
      keepPresentOffsets(group, positionsOf(tiers_.client(), view), starts);
      stored += storePositions(tiers_.client(), view, starts, outcome_).size();
    }
    if (!groups.empty())
      printNote("restored {} of {}", counted(stored, "start offset"), counted(groups.size(), "share group"));
    if (stored > 0 && !isWholeCluster_)
      complain(
          "only --cluster restores the settings of share groups; check their dead-letter topics and isolation levels");
  }

  // A coordinator refuses offsets until its metadata has the new topics.
  void awaitTopics(const std::string& group, const StoredOffsets& offsets) {
    if (offsets.empty()) return;
    Client& client = tiers_.client();
    const int32_t coordinator = client.coordinatorOf(group);
    wire::MetadataRequest request;
    request.allowAutoTopicCreation = false;
    request.topics.emplace().emplace_back().name = lastCreated_.empty() ? offsets.begin()->first.topic : lastCreated_;
    const auto deadline = std::chrono::steady_clock::now() + client.timeout();
    while (std::chrono::steady_clock::now() < deadline) {
      const wire::MetadataResponse known = client.call(request, coordinator);
      if (known.topics.empty() || known.topics[0].errorCode != Error::unknownTopicOrPartition) break;
      std::this_thread::sleep_for(kLeaderPollInterval);
    }
  }

  // Empty if every leader serves. A leader does so once it has read the partition's producers from the store.
  std::string whyUnreadable(const RestoredTopic& topic) {
    if (topic.result.partitions.empty()) return "";
    std::vector<int32_t> partitions;
    partitions.reserve(topic.result.partitions.size());
    for (const auto& partition : topic.result.partitions) partitions.push_back(partition.partition);
    try {
      listOffsetsOnce(tiers_.client(), topic.result.partitions[0].topic, partitions, -1, Read::uncommitted);
      return "";
    } catch (const CommandError& error) {
      return error.message;
    }
  }

  void awaitLeaders() {
    size_t done = 0;
    for (const RestoredTopic& topic : topics_) {
      progress_.show(fmt::format("waiting for the leaders of topic {} of {}", ++done, topics_.size()));
      const auto deadline = std::chrono::steady_clock::now() + tiers_.client().timeout();
      for (std::string reason; !(reason = whyUnreadable(topic)).empty();) {
        if (std::chrono::steady_clock::now() >= deadline) {
          progress_.clear();
          return printNote("topic {} is restored but not readable yet: {}", topic.name, reason);
        }
        std::this_thread::sleep_for(kLeaderPollInterval);
      }
    }
    progress_.clear();
  }

  int report() {
    const bool isJson = arguments_.has("json");  // the other formats have only the notes on stderr
    std::vector<std::string> head{"TOPIC", "PARTITION", "START", "END", "BYTES", "MAX TIME"};
    if (isJson) head.emplace_back("LEFT OUT");
    Table table(std::move(head), {false, true, true, true, true});
    for (const RestoredTopic& topic : topics_) {
      for (const auto& row : topic.result.partitions) {
        const auto bytes = static_cast<uint64_t>(row.tieredBytes);
        std::vector cells{row.topic,
                          std::to_string(row.partition),
                          std::to_string(row.start),
                          std::to_string(row.tieredEnd),
                          bytesCell(arguments_, bytes),
                          isoTime(row.maxTimestamp)};
        if (isJson) cells.push_back(row.problem.empty() ? "-" : row.problem);
        table.row(std::move(cells));
      }
    }
    printTable(table, arguments_);
    return outcome_.exitCode();
  }

  const Arguments& arguments_;
  const bool isWholeCluster_;
  TierClient tiers_;
  StepProgress progress_;
  Outcome outcome_;
  std::string url_;
  std::string lastCreated_;
  bool hasWarnedOfStore_ = false;
  Uuid source_;
  std::vector<RestoredTopic> topics_;
};

int runTierRestore(const Arguments& arguments) { return Restore(arguments).run(); }

}  // namespace

Command tierRestoreCommand() {
  return {
      .path = "tier restore",
      .summary = "Restore a topic or a whole cluster from the store",
      .details =
          "Start a new cluster with the remote.log.storage.url of the lost one, and run this command against it. No "
          "record is copied: the restored topics read the old objects, at the same offsets. Records that were not "
          "uploaded are lost, and topics that were not tiered come back empty.\n\n"
          "--cluster restores all topics, the dynamic settings, ACLs, quotas and group offsets. The store has no "
          "passwords and no secret settings, so create the users again. If the old cluster enforced ACLs or required a "
          "login, the new one must do so too; otherwise the command refuses.\n\n"
          "The command fails if an object is missing, or if no manifest lists one, as after an upload that the loss "
          "interrupted. With --skip-missing it names what it leaves out; -J has that in leftOut. "
          "--adopt deletes the objects that are left out. A restore writes small "
          "objects below the new cluster's id; --dry-run also works if the store is read-only.\n\n"
          "Without --adopt the old objects are never changed or deleted, which is safe for a rehearsal. With --adopt, "
          "retention and the deletion of a topic remove them. Adopt only if the old cluster will never run again. A "
          "restore can be repeated: it adds what is missing, and a later --adopt takes over the objects.\n\n"
          "A topic gets the settings that were in effect, including the old brokers' defaults. If the store lacks "
          "those, the topic keeps its records until you set its retention. Records that have expired since the loss "
          "are deleted, unless you add --keep-all. START shows the first offset that stays.",
      .positionals = {{.name = "TOPIC", .help = "the topic to restore, with its settings and ACLs", .required = false}},
      .flags = withBrokerFlags(withTableFlags(
          {{.name = "cluster", .help = "restore everything instead of one topic", .aliases = "all"},
           {.name = "from", .value = "CLUSTER-ID", .help = "the source, if the store has several clusters"},
           {.name = "as", .value = "NAME", .help = "give the restored topic another name"},
           {.name = "group-offsets", .help = "with one topic: also restore the offsets that groups committed for it"},
           {.name = "adopt", .help = "take over the old objects, so that retention deletes them"},
           {.name = "skip-missing", .help = "go on without missing objects and manifests instead of failing"},
           {.name = "keep-all", .help = "turn off retention for the restored records, so that expired ones stay"},
           kYes,
           kDryRun})),
      .examples = {{"mq tier restore --cluster --dry-run", "show what would come back"},
                   {"mq tier restore --cluster --adopt --yes", "recover from the loss of all disks"},
                   {"mq tier restore orders --as orders-old", "read a topic of another cluster"}},
      .run = runTierRestore};
}

}  // namespace mq::cli
