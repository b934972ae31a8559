#include "admin/reassign_plan.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <tuple>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/escape.h"
#include "base/text_file.h"
#include "base/wording.h"
#include "formats/json_error.h"
#include "formats/json_tree.h"

namespace mq::admin {
namespace {

using Json = nlohmann::json;

constexpr size_t kTopicNameBytesMax = 249;

template <class List>
bool has(const List& list, int32_t node) {
  return std::ranges::find(list, node) != list.end();
}

class Planning {
 public:
  Planning(const Racks& alive, const Racks& others, const Assignment& present, const PlanWish& wish) : wish_(wish) {
    std::map<std::optional<std::string>, int32_t> racks;
    for (const Racks* known : {&alive, &others})
      for (const auto& [id, rack] : *known) brokers_[id].rack = racks.emplace(rack, racks.size()).first->second;
    for (const auto& [id, rack] : alive)
      if (mayStay(id)) open_.push_back(id);
    chosen_.reserve(present.size());
    const std::string* topic = nullptr;
    for (const auto& [name, replicas] : present) {
      if (topic == nullptr || *topic != name.topic) ++topics_;
      topic = &name.topic;
      const Partition partition{name, topics_ - 1, replicas, replicas};
      count(partition, 1);
      if (wish.chosen && !wish.chosen->contains(name)) continue;
      chosen_.push_back(partition);
      for (int32_t node : replicas) brokers_[node].topics[partition.topic].chosen.push_back(&chosen_.back());
    }
  }

  Result<Assignment> run() {
    for (Partition& partition : chosen_)
      if (auto ok = repair(partition); !ok) return ok.failure();
    if (wish_.balance) {
      for (Partition& partition : chosen_) spreadOverRacks(partition);
      evenOut(&PlannedLoad::holds, &Planning::moveOne);
    }
    evenOut(&PlannedLoad::leads, &Planning::moveLeader);
    Assignment changed;
    for (const Partition& partition : chosen_)
      if (partition.next != partition.present) changed.emplace(partition.name, partition.next);
    return changed;
  }

 private:
  struct Partition {
    const TopicPartition& name;
    size_t topic;
    const Replicas& present;
    Replicas next;
  };
  struct Share : PlannedLoad {  // of one broker in one topic
    std::vector<Partition*> chosen;
  };
  struct Broker : PlannedLoad {
    std::optional<int32_t> rack;
    std::map<size_t, Share> topics;
  };

  bool mayStay(int32_t node) const { return !wish_.away.contains(node) && (!wish_.to || wish_.to->contains(node)); }
  bool isOpen(int32_t node) const { return std::ranges::binary_search(open_, node); }
  const Share& shareOf(int32_t node, size_t topic) const {
    const auto& shares = brokers_.at(node).topics;
    const auto found = shares.find(topic);
    return found == shares.end() ? noShare_ : found->second;
  }

  void count(const Partition& partition, int64_t by) {
    for (int32_t node : partition.next) {
      Broker& broker = brokers_[node];
      for (PlannedLoad* load : std::array<PlannedLoad*, 2>{&broker, &broker.topics[partition.topic]}) {
        load->holds += by;
        if (node == partition.next.front()) load->leads += by;
      }
    }
  }
  // A new replica is the first to move again, which copies nothing more. The partition's old ones are the last, so that
  // new brokers do not share all their partitions with each other.
  void set(Partition& partition, Replicas replicas) {
    if (!std::ranges::is_permutation(replicas, partition.next)) {
      for (int32_t node : partition.next) std::erase(brokers_[node].topics[partition.topic].chosen, &partition);
      for (int32_t node : replicas) {
        std::vector<Partition*>& chosen = brokers_[node].topics[partition.topic].chosen;
        chosen.insert(has(partition.present, node) ? chosen.end() : chosen.begin(), &partition);
      }
    }
    count(partition, -1);
    partition.next = std::move(replicas);
    count(partition, 1);
  }

  // A broker that is not registered has no known rack; it is taken for one of its own.
  int32_t rackOf(int32_t node) const { return brokers_.at(node).rack.value_or(-1 - node); }
  int64_t inRackOf(int32_t node, const Replicas& replicas) const {
    return std::ranges::count(replicas, rackOf(node), [&](int32_t other) { return rackOf(other); });
  }

  // The best of the open brokers for one more replica beside these; none: all of them have one.
  std::optional<int32_t> best(const Partition& partition, const Replicas& beside) const {
    std::optional<int32_t> best;
    std::tuple<int64_t, int64_t, int64_t> rankOfBest;
    for (int32_t node : open_) {
      if (has(beside, node)) continue;
      std::tuple rank(inRackOf(node, beside), shareOf(node, partition.topic).holds, brokers_.at(node).holds);
      if (best && rank >= rankOfBest) continue;
      best = node;
      rankOfBest = rank;
    }
    return best;
  }

  Result<void> repair(Partition& partition) {
    const Replicas& present = partition.present;
    const size_t wanted = wish_.replicas.value_or(present.size());
    Replicas kept;
    for (int32_t node : present)
      if (mayStay(node)) kept.push_back(node);
    // Of too many, one in the fullest rack goes, there the one that holds most; the preferred leader is the last to go.
    while (kept.size() > wanted) {
      kept.erase(std::ranges::max_element(kept.begin() + 1, kept.end(), {}, [&](int32_t node) {
        return std::tuple(inRackOf(node, kept), !isOpen(node), brokers_.at(node).holds);
      }));
    }
    Replicas replicas;
    for (int32_t node : present) {
      if (has(kept, node)) {
        replicas.push_back(node);
        continue;
      }
      if (kept.size() >= wanted) continue;
      auto added = best(partition, kept);
      if (!added) break;
      kept.push_back(*added);
      replicas.push_back(*added);
    }
    while (replicas.size() < wanted) {
      auto added = best(partition, replicas);
      if (!added)
        return failure(Error::invalidReplicationFactor, "{} needs {}, but the number of available brokers is {} ({})",
                       fmt::to_string(partition.name), counted(wanted, "replica"), mayHold(present).size(),
                       fmt::join(mayHold(present), ", "));
      replicas.push_back(*added);
    }
    if (replicas != present) set(partition, std::move(replicas));
    if (wanted < present.size() && racksOf(partition.next) < std::min(racksOf(present), wanted))
      spreadOverRacks(partition);
    return {};
  }
  size_t racksOf(const Replicas& replicas) const {
    std::set<int32_t> racks;
    for (int32_t node : replicas) racks.insert(rackOf(node));
    return racks.size();
  }
  std::set<int32_t> mayHold(const Replicas& present) const {
    std::set<int32_t> all(open_.begin(), open_.end());
    for (int32_t node : present)
      if (mayStay(node)) all.insert(node);
    return all;
  }

  void spreadOverRacks(Partition& partition) {
    for (;;) {
      const Replicas& now = partition.next;
      auto crowded = std::ranges::max_element(now, {}, [&](int32_t node) {
        return std::tuple(inRackOf(node, now), !isOpen(node), shareOf(node, partition.topic).holds,
                          brokers_.at(node).holds);
      });
      if (crowded == now.end() || inRackOf(*crowded, now) == 1) return;
      Replicas others = now;
      others.erase(others.begin() + (crowded - now.begin()));
      auto better = best(partition, others);
      if (!better || inRackOf(*better, others) >= inRackOf(*crowded, others)) return;
      Replicas replicas = now;
      replicas[static_cast<size_t>(crowded - now.begin())] = *better;
      set(partition, std::move(replicas));
    }
  }

  // Each move brings down the squares of a topic's loads, or leaves those and brings down the squares of the totals. So
  // it ends, and no move is left for a second plan.
  void evenOut(int64_t PlannedLoad::* load, bool (Planning::*move)(size_t topic, int32_t from, int32_t to)) {
    const auto total = [&](int32_t node) { return brokers_.at(node).*load; };
    const auto moveOfAnyTopic = [&](int32_t from, int32_t to) {
      return std::ranges::any_of(brokers_.at(from).topics, [&](const auto& share) {
        return share.second.*load > shareOf(to, share.first).*load && (this->*move)(share.first, from, to);
      });
    };
    for (bool hasMoved = true; hasMoved;) {
      hasMoved = false;
      for (size_t topic = 0; topic < topics_; ++topic)
        hasMoved |= moveWhileUneven([&](int32_t node) { return shareOf(node, topic).*load; }, total,
                                    [&](int32_t from, int32_t to) { return (this->*move)(topic, from, to); });
      hasMoved |= moveWhileUneven(total, total, moveOfAnyTopic);
    }
  }
  // From the broker with most to the one with least. A pair without a move is not tried again.
  bool moveWhileUneven(const auto& loadOf, const auto& totalOf, const auto& move) {
    std::set<std::pair<int32_t, int32_t>> tried;
    const auto moveNext = [&] {
      std::vector<std::tuple<int64_t, int64_t, int32_t>> byLoad;
      for (int32_t node : open_) byLoad.emplace_back(loadOf(node), totalOf(node), node);
      std::ranges::sort(byLoad);
      for (const auto& [most, fromTotal, from] : byLoad | std::views::reverse) {
        for (const auto& [least, toTotal, to] : byLoad) {
          if (most - least < 2) break;
          if (!tried.contains({from, to}) && move(from, to)) return true;
          tried.emplace(from, to);
        }
      }
      return false;
    };
    bool hasMoved = false;
    while (moveNext()) hasMoved = true;
    return hasMoved;
  }

  bool moveOne(size_t topic, int32_t from, int32_t to) {
    const bool isSameRack = rackOf(from) == rackOf(to);
    for (Partition* partition : shareOf(from, topic).chosen) {
      const Replicas& now = partition->next;
      if (has(now, to) || (!isSameRack && inRackOf(to, now) >= inRackOf(from, now))) continue;
      Replicas replicas = now;
      std::ranges::replace(replicas, from, to);
      set(*partition, std::move(replicas));
      return true;
    }
    return false;
  }

  // If `to` follows none of the partitions of `from`, brokers in between each take one partition and give another.
  bool moveLeader(size_t topic, int32_t from, int32_t to) {
    if (shareOf(to, topic).chosen.empty()) return false;
    std::map<int32_t, Partition*> taken = {{from, nullptr}};
    Replicas reached = {from};
    for (size_t i = 0; i < reached.size() && !taken.contains(to); ++i) {
      for (Partition* partition : shareOf(reached[i], topic).chosen) {
        if (partition->next.front() != reached[i] || (!wish_.balance && partition->next == partition->present))
          continue;
        for (int32_t node : partition->next)
          if (isOpen(node) && taken.emplace(node, partition).second) reached.push_back(node);
        if (has(partition->next, to)) break;
      }
    }
    if (!taken.contains(to)) return false;
    for (int32_t node = to; node != from;) {
      Partition& partition = *taken.at(node);
      Replicas replicas = partition.next;
      std::iter_swap(replicas.begin(), std::ranges::find(replicas, node));
      node = partition.next.front();
      set(partition, std::move(replicas));
    }
    return true;
  }

  const PlanWish& wish_;
  const Share noShare_ = {};
  std::vector<Partition> chosen_;
  size_t topics_ = 0;
  std::map<int32_t, Broker> brokers_;
  Replicas open_;  // alive, and may get replicas; sorted
};

Failure noPlan(std::string_view what) { return failure(Error::invalidRequest, "not a reassignment plan: {}", what); }

// A number in [0, INT32_MAX].
std::optional<int32_t> number(const Json& json) {
  if (!json.is_number_integer() || json < 0 || json > INT32_MAX) return std::nullopt;
  return json.get<int32_t>();
}

Result<Replicas> replicasOf(const Json& row, const std::string& name) {
  auto list = row.find("replicas");
  if (list == row.end() || !list->is_array() || list->empty())
    return noPlan(fmt::format("{}: \"replicas\" must be a list of broker ids", name));
  Replicas replicas;
  for (const Json& item : *list) {
    auto node = number(item);
    if (!node) return noPlan(fmt::format("{}: \"replicas\" must be a list of broker ids", name));
    if (has(replicas, *node)) return noPlan(fmt::format("{}: broker {} is listed twice", name, *node));
    replicas.push_back(*node);
  }
  return replicas;
}

Result<void> addDirectories(const Json& row, const TopicPartition& name, const Replicas& replicas,
                            DirectoryPlan* into) {
  const auto paths = row.find("log_dirs");
  if (paths == row.end() || paths->is_null()) return {};
  const auto invalid = [&] {
    return noPlan(fmt::format(R"({}: "log_dirs" must have "any" or an absolute path for each replica)", name));
  };
  if (!paths->is_array()) return invalid();
  for (size_t i = 0; i < paths->size(); ++i) {
    const std::string path = paths->at(i).is_string() ? paths->at(i).get<std::string>() : "";
    if (path == "any") continue;
    if (!path.starts_with('/') || paths->size() != replicas.size()) return invalid();
    if (into != nullptr) (*into)[replicas[i]][path].insert(name);
  }
  return {};
}

}  // namespace

Result<Assignment> planReassignment(const Racks& alive, const Assignment& present, const PlanWish& wish,
                                    const Racks& others) {
  return Planning(alive, others, present, wish).run();
}

PlanCost costOf(const Assignment& present, const Assignment& plan) {
  PlanCost cost;
  for (const auto& [partition, replicas] : plan) {
    auto found = present.find(partition);
    if (found == present.end()) continue;
    const Replicas& now = found->second;
    auto added = static_cast<size_t>(std::ranges::count_if(replicas, [&](int32_t node) { return !has(now, node); }));
    auto removed = static_cast<size_t>(std::ranges::count_if(now, [&](int32_t node) { return !has(replicas, node); }));
    cost.copied += added;
    cost.removed += removed;
    cost.reordered += added + removed == 0 && now != replicas;
  }
  return cost;
}

std::map<int32_t, PlannedLoad> loadsAfter(const Assignment& present, const Assignment& plan) {
  std::map<int32_t, PlannedLoad> loads;
  for (const auto& [partition, now] : present) {
    const auto planned = plan.find(partition);
    const Replicas& replicas = planned == plan.end() ? now : planned->second;
    if (!replicas.empty()) ++loads[replicas.front()].leads;
    for (int32_t node : replicas) ++loads[node].holds;
  }
  return loads;
}

void appendPlan(std::string& into, const Assignment& plan) {
  into += R"({"version":1,"partitions":[)";  // with one partition in each line, for editing
  for (const char* separator = "\n"; const auto& [partition, replicas] : plan) {
    const nlohmann::ordered_json row = {
        {"topic", partition.topic}, {"partition", partition.partition}, {"replicas", replicas}};
    into += std::exchange(separator, ",\n") + row.dump(-1, ' ', false, Json::error_handler_t::replace);
  }
  into += "\n]}\n";
}

Result<Assignment> parsePlan(std::string_view text, DirectoryPlan* directories) {
  if (text.contains("Proposed partition reassignment"))
    return noPlan(
        "this is the whole output of kafka-reassign-partitions --generate, which contains the current and the proposed "
        "assignment; pass a file with only the JSON line after \"Proposed partition reassignment configuration\"");
  if (text.contains("Current partition replica assignment"))
    return noPlan(
        "this is the output of kafka-reassign-partitions with the assignment to roll back to; pass a file with only "
        "its JSON line");
  if (trimBlanks(text).empty()) return noPlan("the input is empty");
  const Json json = formats::parseOrDiscard(text);
  if (json.is_discarded()) return noPlan(whyNotJson(text));
  if (!json.is_object()) return noPlan("not a JSON object");
  if (json.contains("topics") && !json.contains("partitions"))
    return noPlan(
        "this is a --topics-to-move-json-file of kafka-reassign-partitions, which lists topics but no replicas; pass "
        "the topic names to mq reassign plan and apply its output; see: mq help reassign plan");
  auto version = json.find("version");
  if (version != json.end() && *version != 1) return noPlan("\"version\" must be 1");
  auto rows = json.find("partitions");
  if (rows == json.end() || !rows->is_array()) return noPlan("\"partitions\" must be a list");
  Assignment plan;
  for (const Json& row : *rows) {
    const std::string place = fmt::format("entry {} of \"partitions\"", plan.size() + 1);
    if (!row.is_object()) return noPlan(place + " must be an object");
    auto topic = row.find("topic");
    auto index = row.find("partition");
    if (topic == row.end() || !topic->is_string()) return noPlan(place + ": \"topic\" must be a string");
    auto partition = index == row.end() ? std::nullopt : number(*index);
    if (!partition) return noPlan(place + ": \"partition\" must be a partition number");
    TopicPartition name{topic->get<std::string>(), *partition};
    if (name.topic.size() > kTopicNameBytesMax)
      return noPlan(fmt::format("{}: topic name {} is too long", place, quoteShort(name.topic)));
    auto replicas = replicasOf(row, fmt::to_string(name));
    if (!replicas) return replicas.failure();
    if (auto added = addDirectories(row, name, *replicas, directories); !added) return added.failure();
    if (!plan.emplace(name, std::move(*replicas)).second) return noPlan(fmt::to_string(name) + " is listed twice");
  }
  return plan;
}

}  // namespace mq::admin
