#include "admin/reassign_plan.h"

#include <algorithm>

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
