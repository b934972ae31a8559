#include "controller.h"

#include <deque>

#include <fmt/ranges.h>

#include "base/check.h"
#include "elections/outage.h"
#include "elections/unsynced_brokers.h"
#include "memo.h"
#include "options.h"
#include "planner/planner.h"

namespace mq::model {
namespace {

struct NumberedImage {
  metadata::ImageRef image;
  Metadata metadata;
};
std::deque<NumberedImage> numberedImages;

std::deque<Hiding> numberedHidings(1);

size_t digest = 0;

void addToDigest(Bytes bytes) { digest = std::hash<std::string>()(fmt::format("{} {}", digest, asText(bytes))); }

struct Call {
  Controller controller;
  Request request;
};

const planner::Planner& planner() {
  static const planner::Planner planner({.node = NodeId(9)});
  return planner;
}

// One image, and the entries that a request appends to it.
class Planning {
 public:
  explicit Planning(metadata::ImageRef image) : image_(std::move(image)) {}

  void createCluster() {
    append(planner().bootstrap(random_.uuid(), *image_));
    for (const Node node : options.brokers) {
      registerBroker({.kind = Request::Kind::registration, .node = node, .lastStop = LastStop::none});
      MQ_CHECK(commit(planner().heartbeat(now(), heartbeatOf(NodeId(node)))).has_value());
    }
    commit(planner().createTopics(now(), {{{"t", -1, -1, {{0, options.replicas.nodes()}}}}}));
    if (!options.isSynced) set("durability", "page-cache");
    if (options.minInSync > 0) set("min.insync.replicas", std::to_string(options.minInSync));
    if (options.isUncleanEnabled) set("unclean.leader.election.enable", "true");
  }

  Decision decide(const Call& call) {
    addToDigest(std::bit_cast<std::array<Bytes::value_type, sizeof call>>(call));
    const metadata::Partition was = partition();
    for (const elections::HandOver& each : handOversTo(call.request.prepared)) prepared_.insert(each);
    for (const Node node : options.brokers) {
      if (!options.reportsAreLost) addReport(NodeId(node), call.controller.reports[node]);
      vitals_[NodeId(node)] = vitalsOf(call.controller.troubles[node]);
    }
    const bool isGranted = perform(call.request);
    commit(planner().electUnclean(now()));  // as ActiveController::watch() does after each entry
    addToDigest(asBytes(isGranted ? "granted" : "refused"));
    return {number(), isGranted, partition().leaderEpoch != was.leaderEpoch,
            partition().partitionEpoch != was.partitionEpoch};
  }

  uint32_t number() const {
    static std::map<std::string, uint32_t> numbers;
    const metadata::Partition& p = partition();
    const Metadata shown = metadata();
    const auto bytes = std::bit_cast<std::array<char, sizeof shown>>(shown);
    std::string key = std::string(bytes.begin(), bytes.end()) +
                      fmt::format("{}{}{}{}{}{}{}", p.replicas, p.isr, p.lastKnownEligible, p.adding, p.removing,
                                  absentDirectories(), *image_->topicConfigs("t"));
    for (const auto& [node, broker] : image_->brokers())
      key += fmt::format("{}{}{}{}", broker->fenced, broker->stopping, broker->whyStalled, broker->directories);
    const auto [found, isNew] = numbers.try_emplace(key, numberedImages.size());
    if (isNew) numberedImages.push_back({image_, shown});
    return found->second;
  }

 private:
  TopicIdPartition id() const { return {image_->topic("t")->id, 0}; }
  const metadata::Partition& partition() const { return *image_->partition(id()); }
  int64_t epochOf(NodeId node) const { return image_->broker(node)->epoch; }
  planner::Now now() {
    return {.image = *image_, .random = random_, .logs = &logs_, .vitals = &vitals_, .prepared = &prepared_};
  }
  void append(const std::vector<metadata::Record>& records) {
    if (records.empty()) return;
    addToDigest(metadata::encodeRecords(records));
    image_ = metadata::apply(image_, records, image_->offset() + 1, 1).image;
  }
  template <class Response>
  Response commit(planner::Plan<Response> plan) {
    append(plan.records);
    return std::move(plan.response);
  }
  bool commitForPartition(auto plan) { return commit(std::move(plan)).partitions.at(0).result.has_value(); }

  // Without the incarnations, which are random.
  std::vector<std::pair<Uuid, int>> absentDirectories() const {
    std::vector<std::pair<Uuid, int>> shown;
    for (const metadata::AbsentDirectory& each : partition().absentDirectories)
      shown.emplace_back(each.id, std::to_underlying(each.trust));
    return shown;
  }

  Uuid lastIncarnationOn(NodeId node, const Uuid& directory) const {
    if (image_->broker(node)->directories.front() == directory) return image_->broker(node)->incarnation;
    for (const metadata::AbsentDirectory& each : partition().absentDirectories)
      if (each.id == directory && each.trust == metadata::Trust::verified) return each.lastIncarnation;
    return elections::kAlteredDirectory;
  }

  bool perform(const Request& request) {
    using enum Request::Kind;
    const NodeId node(request.node);
    switch (request.kind) {
      case registration: registerBroker(request); break;
      case heartbeat: return commit(planner().heartbeat(now(), heartbeatOf(node))).has_value();
      case stop: return beginStop(request);
      case goodMinute: passMinute(node); break;
      case fence: fenceAll(request.set); break;
      case proposal: return propose(request);
      case withdrawAway: return withdraw(node, {.id = id(), .isAway = true});
      case withdrawDamaged: return withdraw(node, {.id = id(), .isDamaged = true});
      case withdrawForgotten: return withdraw(node, {.id = id(), .isDamaged = true, .isForgotten = true});
      case withdrawFull: return withdraw(node, {.id = id()});
      case setFsync: set("durability", request.flag ? "fsync" : "page-cache"); break;
      case setMinimum: set("min.insync.replicas", std::to_string(request.number)); break;
      case preferredElection:
      case uncleanElection: return elect(request.kind == uncleanElection);
      case drain: drainOnce(node); break;
      case reassignment: return reassign(request.set);
      case hide: return proposeHidden(request);
      case restoreHidden:
        return commit(planner().restoreRecords(now(), {id().topic, {{0, Offset(request.number)}}})).has_value();
      case eraseHidden: return commit(planner().eraseRecords(now(), {id().topic})).has_value();
    }
    return true;
  }

  void registerBroker(const Request& request) {
    const NodeId node(request.node);
    elections::BrokerRegistration broker{
        .id = node, .incarnation = random_.uuid(), .listeners = {{"PLAINTEXT", "", 9092, 0}}};
    broker.directories = {Uuid::fromHalves(request.node + 1, request.number)};
    broker.mayLack = request.lastStop == LastStop::crashed;
    if (request.lastStop == LastStop::clean)
      broker.stoppedIncarnation = lastIncarnationOn(node, broker.directories.front());
    if (request.lastStop == LastStop::outdated) broker.stoppedIncarnation = elections::kAlteredDirectory;
    if (request.flag) broker.away = {id()};
    MQ_CHECK(commit(planner().registerBroker(now(), broker)).has_value(), node);
  }

  elections::BrokerHeartbeat heartbeatOf(NodeId node) {
    elections::BrokerHeartbeat beat{.id = node, .epoch = epochOf(node), .offset = image_->offset()};
    beat.vitals = vitals_[node];
    if (logs_.contains(node)) beat.logs = {logs_[node][id()]};
    return beat;
  }

  bool beginStop(const Request& request) {
    elections::BrokerHeartbeat beat = heartbeatOf(NodeId(request.node));
    beat.wantsStop = true;
    if (request.flag) beat.prepared = handOversTo(request.set);
    return commit(planner().heartbeat(now(), beat))->mayStop;
  }

  void passMinute(NodeId node) {
    elections::UnsyncedBrokers marks;
    marks.heard(*image_, heartbeatOf(node), Instant());
    append(marks.heard(*image_, heartbeatOf(node), Instant() + elections::UnsyncedBrokers::kSyncedAfter));
  }

  void fenceAll(Set brokers) {
    planner::FenceReasons reasons;
    for (const NodeId node : brokers.nodes())
      reasons[node] = {metadata::Fencing::processEnded, "its process has ended"};
    commit(planner().fence(now(), reasons));
  }

  bool propose(const Request& request) {
    const NodeId leader(request.node);
    planner::AlterPartitionsRequest::Partition proposal{id(), partition().leaderEpoch,
                                                        partition().partitionEpoch - request.flag};
    for (const NodeId node : request.set.nodes())
      proposal.isr.push_back({node, epochOf(node) - request.restarted.has(node.value())});
    return commitForPartition(planner().alterPartitions(now(), {leader, epochOf(leader), {proposal}}));
  }

  bool proposeHidden(const Request& request) {
    planner::AlterHiddenRequest::Partition proposal{.id = id(),
                                                    .leaderEpoch = partition().leaderEpoch,
                                                    .partitionEpoch = partition().partitionEpoch - request.flag,
                                                    .epochEnd = Offset(request.trim.epochEnd),
                                                    .from = Offset(request.trim.from),
                                                    .to = Offset(request.number)};
    for (const Trim::Epoch each : request.trim.epochs)
      if (each.epoch != 0) proposal.epochs.push_back({LeaderEpoch(each.epoch), Offset(each.to)});
    return commitForPartition(planner().alterHidden(now(), {.broker = NodeId(request.node), .partitions = {proposal}}));
  }

  bool withdraw(NodeId node, const planner::WithdrawReplicasRequest::Partition& replica) {
    return commitForPartition(planner().withdrawReplicas(now(), {node, epochOf(node), {replica}}));
  }

  bool elect(bool isUnclean) {
    return commitForPartition(planner().electLeaders(now(), {.partitions = {{"t", 0}}, .unclean = isUnclean}));
  }

  bool reassign(Set target) {
    const auto replicas = target.isEmpty() ? std::nullopt : std::optional(target.nodes());
    return commitForPartition(planner().alterReassignments(now(), {{{{"t", 0}, replicas}}}));
  }

  void drainOnce(NodeId node) {
    const metadata::ConfigResource broker{metadata::ResourceType::broker, fmt::to_string(node)};
    set("broker.drained", "true", broker);
    commit(planner().drain(now()));
    set("broker.drained", "false", broker);
  }

  void set(const std::string& name, const std::string& value,
           const metadata::ConfigResource& of = {metadata::ResourceType::topic, "t"}) {
    config::Alteration change;
    change.op = config::AlterOp::set;
    change.name = name;
    change.value = value;
    MQ_CHECK(commit(planner().alterConfigs(now(), {{{of, {change}}}})).resources[0].result.has_value(), name);
  }

  std::vector<elections::HandOver> handOversTo(Set successors) const {
    std::vector<elections::HandOver> handOvers;
    for (const NodeId node : successors.nodes()) handOvers.push_back({id(), partition().leaderEpoch, node});
    return handOvers;
  }

  void addReport(NodeId node, const Report& report) {
    if (report.kind == Report::Kind::damaged) logs_[node][id()] = {id(), partition().leaderEpoch};
    if (report.kind != Report::Kind::readable) return;
    logs_[node][id()] = {.id = id(),
                         .leaderEpoch = partition().leaderEpoch,
                         .lastEpoch = LeaderEpoch(report.lastEpoch - 1),
                         .lastEpochStart = Offset(report.lastEpochStart),
                         .start = Offset(report.start),
                         .highWatermark = Offset(report.highWatermark),
                         .end = Offset(report.end)};
  }

  elections::Vitals vitalsOf(Trouble trouble) const {
    using elections::Pace;
    switch (trouble) {
      case Trouble::none: break;
      case Trouble::stalled: return {.pace = Pace::stalled, .cause = "its disk"};
      case Trouble::slowNode: return {.pace = Pace::slow, .cause = "its disk", .hasSlowDisk = true};
      case Trouble::slowDisk: return {.disks = {{.pace = Pace::slow, .replicas = {id()}}}};
      case Trouble::fullDisk: return {.shortage = DiskShortage::belowFloor};
    }
    return {};
  }

  uint16_t numberOfHiding() const {
    static std::map<std::string, uint16_t> numbers{{"", 0}};
    Hiding hiding{.record = image_->hidden(id()), .cuts = partition().cutHidden};
    std::string key;
    for (const auto& [from, records] : hiding.cuts)
      key += fmt::format("cut {} {} {} ", from, records.epoch, records.to);
    if (const metadata::HiddenRef& record = hiding.record) {
      hiding.isOfThisEpoch = record->epoch == partition().leaderEpoch;
      key += fmt::format("{} {} {}", record->start, record->removeBelow, hiding.isOfThisEpoch);
      for (const metadata::HidingStep& step : record->steps) key += fmt::format(" step {}", step.from);
      for (const auto& [epoch, to] : record->epochs) key += fmt::format(" epoch {} {}", epoch, to);
    }
    MQ_CHECK(numberedHidings.size() <= UINT16_MAX);
    const auto [found, isNew] = numbers.try_emplace(key, numberedHidings.size());
    if (isNew) numberedHidings.push_back(std::move(hiding));
    return found->second;
  }

  Metadata metadata() const {
    const metadata::Partition& p = partition();
    const auto rules = elections::Elections(*image_, planner().effective(*image_).settings())
                           .rulesOf(*image_->topic("t"), p.replicationFactor());
    Metadata shown{.hiding = numberOfHiding(),
                   .leader = p.leader == kNoNode ? kNobody : static_cast<Node>(p.leader.value()),
                   .replicas = Set::of(p.replicas),
                   .isr = Set::of(p.isr),
                   .eligible = Set::of(p.eligibleLeaders),
                   .unverified = Set::of(p.unverified.nodes()),
                   .diverged = Set::of(p.diverged),
                   .away = Set::of(p.away),
                   .minInSync = static_cast<uint8_t>(rules.minInSync),
                   .isSynced = rules.isSynced};
    for (const auto& [node, broker] : image_->brokers()) {
      shown.alive.put(node.value(), broker->mayHold());
      shown.withSession.put(node.value(), elections::hasSession(*broker));
      shown.unsynced.put(node.value(), elections::isUnsynced(*image_, node));
    }
    return shown;
  }

  static inline Prng random_{1};
  metadata::ImageRef image_;
  elections::ReplicaLogs logs_;
  planner::BrokerVitals vitals_;
  std::set<elections::HandOver> prepared_;
};

Decision plan(const Call& call) { return Planning(numberedImages[call.controller.image].image).decide(call); }

}  // namespace

uint32_t firstImage() {
  Planning planning(metadata::emptyImage());
  planning.createCluster();
  return planning.number();
}

const Metadata& metadataOf(uint32_t image) { return numberedImages[image].metadata; }

const Hiding& hidingOf(uint16_t number) { return numberedHidings[number]; }

size_t digestOfDecisions() { return digest; }

const Decision& decide(const Controller& controller, const Request& request) {
  return memoized<plan>(Call{controller, request});
}

}  // namespace mq::model
