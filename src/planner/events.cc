#include "planner/events.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "elections/elections.h"
#include "elections/leaderless.h"
#include "elections/outage.h"
#include "planner/kept_topics.h"

namespace mq::planner {
namespace {

using metadata::Broker;
using metadata::Partition;

constexpr size_t kNamedMax = 8;  // in one line
constexpr std::string_view kCancelled = "cancelled";

// A line, without what it is about.
struct Line {
  std::string_view kind;
  std::string how;
  NodeId broker = kNoNode;
  NodeId previous = kNoNode;
  std::string_view reason = {};
  friend auto operator<=>(const Line&, const Line&) = default;
};

// Lines of the form "HOW: NAME, NAME and N more", in the order in which they were begun.
class Lines {
 public:
  Event& add(const Line& line, const std::string& name = "") {
    auto [at, isNew] = places_.try_emplace(line, events_.size());
    if (isNew) {
      events_.push_back({.kind = std::string(line.kind),
                         .text = line.how,
                         .broker = line.broker,
                         .previous = line.previous,
                         .reason = std::string(line.reason)});
    }
    Event& event = events_[at->second];
    if (!name.empty() && ++event.count <= kNamedMax) event.text += (isNew ? ": " : ", ") + name;
    return event;
  }
  void addChanges(const Line& line, Changes changes, const std::string& name = "") {
    if (!changes.empty() || !name.empty()) std::ranges::move(changes, std::back_inserter(add(line, name).changes));
  }
  void addTopic(const Line& line, const std::string& topic, Changes changes) {
    addChanges(line, std::move(changes), topic);
    add(line).topics.try_emplace(topic);
  }
  void addPartition(const Line& line, const TopicPartition& name) {
    add(line, fmt::format("{}-{}", name.topic, name.partition)).topics[name.topic].push_back(name.partition);
  }

  std::vector<Event> take(int64_t offset, const Author& author, WallMs now) && {
    for (Event& event : events_) {
      event.offset = offset;
      event.time = now;
      event.author = author;
      if (event.count > kNamedMax) event.text += fmt::format(" and {} more", event.count - kNamedMax);
    }
    return std::move(events_);
  }

 private:
  std::vector<Event> events_;
  std::map<Line, size_t> places_;
};

void tell(Lines& lines, NodeId id, const Broker* was, const Broker* is) {
  auto say = [&](std::string_view kind, std::string_view what, std::string_view reason = {}) {
    lines.add({kind, fmt::format("broker {} {}", id, what), id, kNoNode, reason});
  };
  if (!is)
    return lines.addChanges({"broker-removed", fmt::format("broker {} was removed from the cluster", id), id},
                            {changeOfRemovedBroker(id)});
  if (!was) return say("broker-started", "registered for the first time");
  if (was->directories != is->directories) return say("broker-started", "restarted with a new or empty data directory");
  // A single node announces no shutdown.
  const bool isUnannounced = !was->stopping && !was->peer.host.empty() && !elections::isStarting(*was);
  if (was->incarnation != is->incarnation) return say("broker-started", "restarted", isUnannounced ? "died" : "");
  if (is->stopping && !was->stopping) say("broker-stopping", "is shutting down and transfers its leaderships");
  if (is->fenced && !was->fenced)
    say("broker-fenced", is->stopping ? "was fenced after its shutdown" : "was fenced: " + is->whyFenced);
  if (!is->fenced && was->fenced) say("broker-ready", "is online");
}

bool lacks(const std::vector<NodeId>& nodes, NodeId node) { return std::ranges::count(nodes, node) == 0; }

struct PartitionChange {
  const metadata::Image& before;
  const metadata::Image& after;
  const Partition& was;
  const Partition& is;
};

// Why the broker cannot go on with the partition; empty if the metadata shows no reason.
std::string_view whyGone(const PartitionChange& change, NodeId node) {
  const Broker* was = change.before.broker(node);
  const Broker* is = change.after.broker(node);
  if (is == nullptr || lacks(change.is.replicas, node)) return "reassigned";
  if (was != nullptr && was->incarnation != is->incarnation) return "restarted";
  if (!is->mayHold()) return elections::eventReasonOf(elections::outageOf(*is));
  if (change.is.isAway(node)) return "withdrawn";
  return change.was.unverified.contains(node) ? "restarted" : "";
}

std::string_view whyLeftInSync(const PartitionChange& change, NodeId node) {
  if (const std::string_view why = whyGone(change, node); !why.empty()) return why;
  if (node == change.was.leader) return "withdrawn";
  return change.is.leader == change.was.leader ? "lagging" : "election";
}

std::string_view whyLeaderChanged(const PartitionChange& change) {
  const NodeId previous = change.was.leader;
  if (previous == kNoNode) return "was-offline";
  if (const std::string_view why = whyGone(change, previous); !why.empty()) return why;
  if (lacks(change.is.isr, previous)) return "withdrawn";
  if (elections::isDrained(change.after, previous)) return "drained";
  return change.is.leader == change.is.replicas.front() ? "preferred" : "moved";
}

// Whether a reassignment has ended with the replicas that it began with.
bool isCancelled(const Partition& was, const Partition& is) {
  std::vector<NodeId> former = was.replicas;
  std::erase_if(former, [&](NodeId node) { return !lacks(was.adding, node); });
  return (!was.adding.empty() || !was.removing.empty()) && std::ranges::is_permutation(former, is.replicas);
}

void tell(Lines& lines, const TopicPartition& name, const PartitionChange& change,
          elections::WhyLeaderless& whyLeaderless) {
  const Partition& was = change.was;
  const Partition& is = change.is;
  if (is.replicas != was.replicas || is.adding != was.adding || is.removing != was.removing) {
    std::vector<NodeId> target = is.replicas;
    std::erase_if(target, [&](NodeId node) { return !lacks(is.removing, node); });
    const bool isOver = is.adding.empty() && is.removing.empty();
    Line line{isOver ? "reassignment-ended" : "reassignment-began", fmt::format("replicas {}", fmt::join(target, ","))};
    if (is.moveGoal != metadata::MoveGoal::none) {
      line.how += fmt::format(" ({}: from broker {} to broker {})", nameOf(is.moveGoal), fmt::join(is.removing, ","),
                              fmt::join(is.adding, ","));
      line.reason = nameOf(is.moveGoal);
    }
    if (isOver && isCancelled(was, is)) {
      line.how = "cancelled, back to " + line.how;
      line.reason = kCancelled;
    }
    lines.addPartition(line, name);
  }
  auto sayOfLeader = [&](std::string_view kind, std::string how) {
    lines.addPartition({kind, std::move(how), is.leader, was.leader, whyLeaderChanged(change)}, name);
  };
  if (is.leader == kNoNode) {
    if (was.leader != kNoNode || (is.isr.empty() && !was.isr.empty()))
      sayOfLeader("leader-lost", whyLeaderless(*change.after.topic(name.topic), is));
  } else if (lacks(was.isr, is.leader) && lacks(was.eligibleLeaders, is.leader) &&
             (was.leader == kNoNode || is.replicas == was.replicas)) {
    sayOfLeader(kUncleanElection, fmt::format("broker {} was elected and may lack acknowledged records", is.leader));
  } else if (is.leader != was.leader) {
    sayOfLeader("leader-moved", fmt::format("to broker {}", is.leader));
  }
  for (NodeId node : is.replicas) {
    if (lacks(was.isr, node) == lacks(is.isr, node)) continue;
    if (lacks(is.isr, node)) {
      lines.addPartition(
          {"isr-shrunk", fmt::format("broker {} left the ISR", node), node, kNoNode, whyLeftInSync(change, node)},
          name);
    } else {
      const std::string_view reason = lacks(was.adding, node) ? "" : "reassigned";
      lines.addPartition({"isr-expanded", fmt::format("broker {} joined the ISR", node), node, kNoNode, reason}, name);
    }
  }
}

// Of an event that names partitions.
Changes changesOfPartitions(const Event& event, const metadata::Topic& before, const metadata::Topic& after,
                            std::span<const int32_t> indexes) {
  if (event.kind == "partitions-added") return changesOfPartitionCount(before, after);
  if (event.kind.starts_with("reassignment-")) {
    if (after.partition(indexes.front())->moveGoal != metadata::MoveGoal::none) return {};  // nobody has asked for it
    Changes changes = changesOfReplicas(before, after, indexes);
    for (Change& change : changes)
      if (event.reason == kCancelled)
        change.summary =
            summaryOfValues(fmt::format("the reassignment of topic {} was cancelled", after.name), change.values);
    return changes;
  }
  const bool isUnclean = event.kind == kUncleanElection;
  if (event.author.principal.empty() || (!isUnclean && event.kind != "leader-moved")) return {};
  return changesOfLeaders(before, after, indexes, isUnclean);
}

// Set if the entry has lowered the retention of this topic, and what that deletes is kept.
std::optional<WallMs> retentionLoweredAt(const metadata::Image& before, const metadata::Image& after,
                                         const TopicId& id) {
  const metadata::FormerRetention* was = before.formerRetention(id);
  const metadata::FormerRetention* is = after.formerRetention(id);
  if (is == nullptr || (was != nullptr && was->loweredAt == is->loweredAt)) return std::nullopt;
  return is->loweredAt;
}

void tellOfSettings(Lines& lines, const metadata::Image& before, const metadata::Applied& entry) {
  const metadata::Image& after = *entry.image;
  std::optional<WallMs> anyLowered;
  for (const TopicId& id : entry.delta->formerRetentions)
    if (!anyLowered) anyLowered = retentionLoweredAt(before, after, id);
  for (const metadata::ConfigResource& resource : entry.delta->configs) {
    if (resource.type == metadata::ResourceType::broker)
      lines.addChanges({"config-changed", "of broker"}, changesOfSettings(before, after, resource, anyLowered),
                       resource.name.empty() ? "all" : resource.name);
    if (resource.type != metadata::ResourceType::topic || !before.topic(resource.name)) continue;
    if (const metadata::TopicRef topic = after.topic(resource.name); topic && before.topic(topic->id))
      lines.addTopic({"config-changed", "of topic"}, resource.name,
                     changesOfSettings(before, after, resource, retentionLoweredAt(before, after, topic->id)));
  }
}

// What has ended early. An expiry is no event.
void tellOfKept(Lines& lines, const metadata::Image& before, const metadata::Applied& entry, const Author& author) {
  const metadata::Image& after = *entry.image;
  std::optional<bool> wereTooMany;
  for (const TopicId& id : entry.delta->keptTopics) {
    const auto kept = before.keptTopic(id);
    if (!kept || after.keptTopic(id) || after.topic(id)) continue;
    if (!author.principal.empty()) {
      lines.addTopic({"kept-erased", "erased"}, kept->topic->name,
                     {changeOfErasure(*kept->topic, /*isWholeTopic=*/true)});
      continue;
    }
    if (!wereTooMany) wereTooMany = keptPartitionCount(before) > kKeptPartitionsMax;
    if (*wereTooMany)
      lines.addTopic(
          {"kept-evicted", fmt::format("erased, because at most {} deleted partitions are kept", kKeptPartitionsMax)},
          kept->topic->name, {});
  }
  TopicId erased;
  for (const TopicIdPartition& id : entry.delta->hidden) {
    const metadata::HiddenRef was = before.hidden(id), is = after.hidden(id);
    const metadata::TopicRef topic = after.topic(id.topic);
    if (!topic || !was || !is || is->removeBelow <= was->removeBelow) continue;
    if (is->removal == metadata::HiddenRemoval::space)
      lines.addPartition({"kept-evicted", "a broker needed the disk space of deleted records"},
                         {topic->name, id.partition});
    if (is->removal == metadata::HiddenRemoval::erased && std::exchange(erased, id.topic) != id.topic)
      lines.addTopic({"kept-erased", "erased"}, topic->name, {changeOfErasure(*topic, /*isWholeTopic=*/false)});
  }
}

// Readers join the events of all brokers by their position in the entry, and older brokers lack these. So they are
// last.
void tellOfAccessAndFeatures(Lines& lines, const metadata::Image& before, const metadata::Applied& entry) {
  const metadata::Image& after = *entry.image;
  for (const metadata::ConfigResource& resource : entry.delta->configs) {
    if (resource.type == metadata::ResourceType::group)
      lines.addChanges({"config-changed", "of a group"}, changesOfSettings(before, after, resource));
    if (resource.type == metadata::ResourceType::clientMetrics)
      lines.addChanges({"config-changed", "of a subscription"}, changesOfSettings(before, after, resource));
    if (resource.type == metadata::ResourceType::limit)
      lines.addChanges({"config-changed", "of a limit"}, changesOfSettings(before, after, resource));
  }
  const metadata::SecurityState& was = before.security();
  const metadata::SecurityState& is = after.security();
  if (was.acls != is.acls) lines.addChanges({"acl-changed", "of ACLs"}, changesOfAcls(was, is));
  if (was.quotas != is.quotas) lines.addChanges({"quota-changed", "of quotas"}, changesOfQuotas(was, is));
  if (was.users != is.users) lines.addChanges({"user-changed", "of users"}, changesOfUsers(was, is));
  if (entry.delta->features && !before.clusterId().isZero())
    lines.addChanges({"feature-changed", "of feature levels"}, changesOfFeatures(before, after));
}

}  // namespace

std::vector<Event> eventsOf(const metadata::Image& before, const metadata::Applied& entry, const Author& author,
                            WallMs now) {
  const metadata::Image& after = *entry.image;
  const metadata::Delta& delta = *entry.delta;
  Lines lines;
  if (after.epoch() != before.epoch())
    lines.add({"controller-elected", fmt::format("a controller was elected in term {}", after.epoch())});
  if (after.voters() != before.voters())
    for (const metadata::Voter& voter : after.voters())
      lines.add({"voters-changed", "voters"}, fmt::to_string(voter.id));
  for (NodeId id : delta.brokers) tell(lines, id, before.broker(id), after.broker(id));
  for (const auto& topic : delta.deleted)
    lines.addTopic({"topic-deleted", "deleted"}, topic->name, changesOfDeletedTopic(before, after, *topic));
  for (const auto& topic : delta.created) {
    if (const auto kept = before.keptTopic(topic->id))
      lines.addTopic({"topic-restored", "restored"}, topic->name,
                     changesOfRestoredTopic(after, *topic, kept->topic->name));
    else
      lines.addTopic({"topic-created", "created"}, topic->name, changesOfNewTopic(after, *topic));
  }
  tellOfSettings(lines, before, entry);
  // A line names only a few partitions, so users' topics come before the internal ones.
  std::vector<const metadata::Delta::ChangedTopic*> topics;
  for (const auto& changed : delta.changed) topics.push_back(&changed);
  std::ranges::stable_partition(topics, [](const auto* topic) { return !topic->after->name.starts_with("__"); });
  elections::WhyLeaderless whyLeaderless(after);
  for (const auto* topic : topics) {
    const metadata::Delta::ChangedTopic& changed = *topic;
    for (int32_t index : changed.partitions) {
      const TopicPartition name{changed.after->name, index};
      if (const Partition* was = changed.before->partition(index))
        tell(lines, name, {before, after, *was, *changed.after->partition(index)}, whyLeaderless);
      else
        lines.addPartition({"partitions-added", "added"}, name);
    }
  }
  tellOfAccessAndFeatures(lines, before, entry);
  tellOfKept(lines, before, entry, author);
  std::vector<Event> events = std::move(lines).take(after.offset(), author, now);
  for (Event& event : events)
    for (const auto& [name, indexes] : event.topics)
      if (const metadata::TopicRef was = before.topic(name); was != nullptr && !indexes.empty())
        std::ranges::move(changesOfPartitions(event, *was, *after.topic(name), indexes),
                          std::back_inserter(event.changes));
  return events;
}

}  // namespace mq::planner
