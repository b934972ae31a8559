#include "admin/reassign_plan.h"

#include <algorithm>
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
  Planning(const Racks& alive, const Assignment& present, const PlanWish& wish)
      : alive_(alive), wish_(wish), present_(present), next_(present) {
    for (const auto& [id, rack] : alive)
      if (mayStay(id)) open_.push_back(id);
    for (const auto& [partition, replicas] : present) count(partition, replicas, 1);
    for (const auto& [partition, replicas] : present)
      if (!wish.chosen || wish.chosen->contains(partition)) chosen_.push_back(partition);
  }

  Result<Assignment> run() {
    for (const TopicPartition& partition : chosen_)
      if (auto ok = repair(partition); !ok) return ok.failure();
    if (wish_.balance) {
      for (const TopicPartition& partition : chosen_) spreadOverRacks(partition);
      evenOut();
    }
    evenLeaders();
    Assignment changed;
    for (const TopicPartition& partition : chosen_)
      if (next_.at(partition) != present_.at(partition)) changed.emplace(partition, next_.at(partition));
    return changed;
  }

 private:
  bool mayStay(int32_t node) const { return !wish_.away.contains(node) && (!wish_.to || wish_.to->contains(node)); }

  void count(const TopicPartition& partition, const Replicas& replicas, int64_t by) {
    if (!replicas.empty()) leads_[replicas.front()] += by;
    for (int32_t node : replicas) {
      holds_[node] += by;
      ofTopic_[{partition.topic, node}] += by;
    }
  }
  void set(const TopicPartition& partition, Replicas replicas) {
    Replicas& now = next_.at(partition);
    count(partition, now, -1);
    count(partition, replicas, 1);
    now = std::move(replicas);
  }

  // A broker that is not alive has told nobody its rack; it is taken for one of its own.
  std::pair<int32_t, std::optional<std::string>> rackOf(int32_t node) const {
    auto found = alive_.find(node);
    return found == alive_.end() ? std::pair(node, std::optional<std::string>()) : std::pair(-1, found->second);
  }
  int64_t inRackOf(int32_t node, const Replicas& replicas) const {
    return std::ranges::count_if(replicas, [&](int32_t other) { return rackOf(other) == rackOf(node); });
  }

  // The best of the open brokers for one more replica beside these; none: all of them have one.
  std::optional<int32_t> best(const TopicPartition& partition, const Replicas& beside) {
    std::optional<int32_t> best;
    std::tuple<int64_t, int64_t, int64_t> rankOfBest;
    for (int32_t node : open_) {
      if (has(beside, node)) continue;
      std::tuple rank(inRackOf(node, beside), ofTopic_[{partition.topic, node}], holds_[node]);
      if (best && rank >= rankOfBest) continue;
      best = node;
      rankOfBest = rank;
    }
    return best;
  }

  Result<void> repair(const TopicPartition& partition) {
    const Replicas& present = next_.at(partition);
    const size_t wanted = wish_.replicas.value_or(present.size());
    Replicas kept;
    for (int32_t node : present)
      if (mayStay(node)) kept.push_back(node);
    // Of too many, one in the fullest rack goes, there the one that holds most; the preferred leader is the last to go.
    while (kept.size() > wanted) {
      auto worst = std::max_element(kept.begin() + 1, kept.end(), [&](int32_t a, int32_t b) {
        return std::tuple(inRackOf(a, kept), holds_[a]) < std::tuple(inRackOf(b, kept), holds_[b]);
      });
      kept.erase(worst);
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
                       fmt::to_string(partition), counted(wanted, "replica"), mayHold(present).size(),
                       fmt::join(mayHold(present), ", "));
      replicas.push_back(*added);
    }
    if (replicas != present) set(partition, std::move(replicas));
    return {};
  }
  std::set<int32_t> mayHold(const Replicas& present) const {
    std::set<int32_t> all(open_.begin(), open_.end());
    for (int32_t node : present)
      if (mayStay(node)) all.insert(node);
    return all;
  }

  void spreadOverRacks(const TopicPartition& partition) {
    for (;;) {
      const Replicas& now = next_.at(partition);
      auto crowded = std::ranges::max_element(now, {}, [&](int32_t node) {
        return std::tuple(alive_.contains(node) ? inRackOf(node, now) : 0, holds_[node]);
      });
      if (crowded == now.end() || !alive_.contains(*crowded)) return;
      Replicas others = now;
      others.erase(others.begin() + (crowded - now.begin()));
      auto better = best(partition, others);
      if (!better || inRackOf(*better, others) >= inRackOf(*crowded, others)) return;
      Replicas replicas = now;
      replicas[static_cast<size_t>(crowded - now.begin())] = *better;
      set(partition, std::move(replicas));
    }
  }

  // One replica after the other from a broker that holds more to one that holds less. Each move brings the squares of
  // the loads down, so it ends.
  void evenOut() {
    std::map<int32_t, std::set<TopicPartition>> held;  // of those that may change
    for (const TopicPartition& partition : chosen_)
      for (int32_t node : next_.at(partition)) held[node].insert(partition);
    while (moveOne(held)) {
    }
  }
  bool moveOne(std::map<int32_t, std::set<TopicPartition>>& held) {
    Replicas byLoad = open_;
    std::ranges::sort(byLoad, {}, [&](int32_t node) { return std::pair(holds_[node], node); });
    for (auto from = byLoad.rbegin(); from != byLoad.rend(); ++from) {
      for (int32_t to : byLoad) {
        if (holds_[*from] - holds_[to] < 2) break;
        const TopicPartition* best = nullptr;
        int64_t gainOfBest = 0;
        for (const TopicPartition& partition : held[*from]) {
          if (!mayMove(next_.at(partition), *from, to)) continue;
          int64_t gain = ofTopic_[{partition.topic, *from}] - ofTopic_[{partition.topic, to}];
          if (best && gain <= gainOfBest) continue;
          best = &partition;
          gainOfBest = gain;
        }
        if (!best) continue;
        const TopicPartition moved = *best;
        Replicas replicas = next_.at(moved);
        std::ranges::replace(replicas, *from, to);
        set(moved, std::move(replicas));
        held[*from].erase(moved);
        held[to].insert(moved);
        return true;
      }
    }
    return false;
  }
  bool mayMove(const Replicas& replicas, int32_t from, int32_t to) const {
    if (has(replicas, to)) return false;
    Replicas others = replicas;
    std::erase(others, from);
    return inRackOf(to, others) <= inRackOf(from, others);
  }

  void evenLeaders() {
    std::map<int32_t, std::set<TopicPartition>> led;
    for (const TopicPartition& partition : chosen_)
      if (wish_.balance || next_.at(partition) != present_.at(partition))
        led[next_.at(partition).front()].insert(partition);
    while (moveLeader(led)) {
    }
  }
  bool moveLeader(std::map<int32_t, std::set<TopicPartition>>& led) {
    Replicas byLoad = open_;
    std::ranges::sort(byLoad, {}, [&](int32_t node) { return std::pair(leads_[node], node); });
    for (auto from = byLoad.rbegin(); from != byLoad.rend(); ++from) {
      for (int32_t to : byLoad) {
        if (leads_[*from] - leads_[to] < 2) break;
        auto found = std::ranges::find_if(
            led[*from], [&](const TopicPartition& partition) { return has(next_.at(partition), to); });
        if (found == led[*from].end()) continue;
        const TopicPartition moved = *found;
        Replicas replicas = next_.at(moved);
        std::iter_swap(replicas.begin(), std::ranges::find(replicas, to));
        set(moved, std::move(replicas));
        led[*from].erase(moved);
        led[to].insert(moved);
        return true;
      }
    }
    return false;
  }

  const Racks& alive_;
  const PlanWish& wish_;
  const Assignment& present_;
  Assignment next_;
  std::vector<TopicPartition> chosen_;
  Replicas open_;  // alive, and may get replicas
  std::map<int32_t, int64_t> holds_, leads_;
  std::map<std::pair<std::string, int32_t>, int64_t> ofTopic_;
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

Result<Assignment> planReassignment(const Racks& alive, const Assignment& present, const PlanWish& wish) {
  return Planning(alive, present, wish).run();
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
