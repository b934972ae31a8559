#include "controller/events.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "controller/elections.h"

namespace mq::controller {
namespace {

using metadata::Broker;
using metadata::Partition;

constexpr size_t kNamedMax = 8;  // in one line

// Lines of the form "HOW: NAME, NAME and N more", in the order in which they were begun.
class Lines {
 public:
  void add(std::string_view kind, std::string how, const std::string& name = "") {
    auto [at, isNew] = places_.try_emplace({kind, how}, events_.size());
    if (isNew) events_.push_back({.kind = std::string(kind), .text = std::move(how)});
    Event& event = events_[at->second];
    if (!name.empty() && ++event.count <= kNamedMax) event.text += (isNew ? ": " : ", ") + name;
  }

  std::vector<Event> take(int64_t offset, WallMs now) && {
    for (Event& event : events_) {
      event.offset = offset;
      event.time = now;
      if (event.count > kNamedMax) event.text += fmt::format(" and {} more", event.count - kNamedMax);
    }
    return std::move(events_);
  }

 private:
  std::vector<Event> events_;
  std::map<std::pair<std::string_view, std::string>, size_t> places_;
};

void tell(Lines& lines, NodeId id, const Broker* was, const Broker* is) {
  auto say = [&](std::string_view kind, std::string_view what) {
    lines.add(kind, fmt::format("broker {} {}", id, what));
  };
  if (!is) return say("broker-removed", "was removed from the cluster");
  if (!was) return say("broker-started", "registered for the first time");
  if (was->directories != is->directories) return say("broker-started", "restarted with a new or empty data directory");
  if (was->incarnation != is->incarnation) return say("broker-started", "restarted");
  if (is->stopping && !was->stopping) say("broker-stopping", "is shutting down and transfers its leaderships");
  if (is->fenced && !was->fenced) say("broker-fenced", "was fenced: " + is->whyFenced);
  if (!is->fenced && was->fenced) say("broker-ready", "is online");
}

void tell(Lines& lines, const metadata::Image& image, const std::string& name, const Partition& was,
          const Partition& is) {
  auto lacks = [](const std::vector<NodeId>& nodes, NodeId node) { return std::ranges::count(nodes, node) == 0; };
  if (is.replicas != was.replicas || is.adding != was.adding || is.removing != was.removing) {
    std::vector<NodeId> target = is.replicas;
    std::erase_if(target, [&](NodeId node) { return !lacks(is.removing, node); });
    const bool isOver = is.adding.empty() && is.removing.empty();
    lines.add(isOver ? "reassignment-ended" : "reassignment-began", fmt::format("replicas {}", fmt::join(target, ",")),
              name);
  }
  if (is.leader == kNoNode) {
    if (was.leader != kNoNode || (is.isr.empty() && !was.isr.empty()))
      lines.add("leader-lost", whyLeaderless(image, is), name);
  } else if (lacks(was.isr, is.leader) && lacks(was.eligibleLeaders, is.leader) &&
             (was.leader == kNoNode || is.replicas == was.replicas)) {
    lines.add(kUncleanElection, fmt::format("broker {} was elected and may lack acknowledged records", is.leader),
              name);
  } else if (is.leader != was.leader) {
    lines.add("leader-moved", fmt::format("to broker {}", is.leader), name);
  }
  for (NodeId node : is.replicas) {
    if (lacks(was.isr, node) == lacks(is.isr, node)) continue;
    const bool isOut = lacks(is.isr, node);
    lines.add(isOut ? "isr-shrunk" : "isr-expanded",
              fmt::format("broker {} {}", node, isOut ? "left the ISR" : "joined the ISR"), name);
  }
}

}  // namespace

std::vector<Event> eventsOf(const metadata::Image& before, const metadata::Applied& entry, WallMs now) {
  const metadata::Image& after = *entry.image;
  const metadata::Delta& delta = *entry.delta;
  Lines lines;
  if (after.epoch() != before.epoch())
    lines.add("controller-elected", fmt::format("a controller was elected in term {}", after.epoch()));
  if (after.voters() != before.voters())
    for (const metadata::Voter& voter : after.voters()) lines.add("voters-changed", "voters", fmt::to_string(voter.id));
  for (NodeId id : delta.brokers) tell(lines, id, before.broker(id), after.broker(id));
  for (const auto& topic : delta.deleted) lines.add("topic-deleted", "deleted", topic->name);
  for (const auto& topic : delta.created) lines.add("topic-created", "created", topic->name);
  for (const metadata::ConfigResource& resource : delta.configs) {
    using enum metadata::ResourceType;
    if (resource.type == topic && before.topic(resource.name) && after.topic(resource.name))
      lines.add("config-changed", "of topic", resource.name);
    if (resource.type == broker)
      lines.add("config-changed", "of broker", resource.name.empty() ? "all" : resource.name);
  }
  // A line names only a few partitions, so users' topics come before the internal ones.
  std::vector<const metadata::Delta::ChangedTopic*> topics;
  for (const auto& changed : delta.changed) topics.push_back(&changed);
  std::ranges::stable_partition(topics, [](const auto* topic) { return !topic->after->name.starts_with("__"); });
  for (const auto* topic : topics) {
    const metadata::Delta::ChangedTopic& changed = *topic;
    for (int32_t index : changed.partitions) {
      const std::string name = fmt::format("{}-{}", changed.after->name, index);
      if (const Partition* was = changed.before->partition(index))
        tell(lines, after, name, *was, *changed.after->partition(index));
      else
        lines.add("partitions-added", "added", name);
    }
  }
  return std::move(lines).take(after.offset(), now);
}

}  // namespace mq::controller
