#include "safety_settings.h"

#include "answers.h"
#include "group_members.h"
#include "operator.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"

namespace mq::sim {
namespace {

constexpr const char* kMinInSync = "min.insync.replicas";
constexpr const char* kDurability = "durability";
constexpr const char* kUnclean = "unclean.leader.election.enable";
constexpr Duration kShownWithin = 30s;

const char* durabilityName(bool fsync) { return fsync ? "fsync" : "page-cache"; }

// Empty: the broker did not answer.
Co<std::map<std::string, std::string>> describeTopic(KafkaClient& broker, std::string topic) {
  wire::DescribeConfigsRequest request;
  request.resources = {{.resourceType = 2, .resourceName = std::move(topic), .configurationKeys = std::nullopt}};
  std::map<std::string, std::string> values;
  co_await attempted(broker.call(std::move(request), 4, kPatience).then([&values](auto&& response) {
    for (const auto& row : response.message.results.at(0).configs) values[row.name] = row.value.value_or("");
  }));
  co_return values;
}

}  // namespace

SafetySettings::SafetySettings(Prng random, size_t nodes, Needs needs, Marks& marks)
    : random_(random),
      needs_(needs),
      marks_(marks),
      twoCopiesNode_(random_.below(nodes)),
      fsyncNode_(random_.below(nodes)),
      cleanNode_(random_.below(nodes)),
      files_(nodes) {}

SafetySettings::File SafetySettings::draw(size_t node) {
  static constexpr uint64_t kValues[] = {0, 1, 1, 1, 2, 3};
  File file{.minInSync = kValues[random_.below(std::size(kValues))],
            .fsync = random_.chance(1, 3),
            .unclean = random_.chance(2, 3)};
  // A controller that follows its own file loses records only if several of its values are unsafe.
  if (random_.chance(1, 2)) file = {.minInSync = 1, .fsync = false, .unclean = true};
  if (needs_.twoCopies && node == twoCopiesNode_ && file.minInSync == 1) file.minInSync = 2;
  if (needs_.fsync && node == fsyncNode_) file.fsync = true;
  if (node == cleanNode_) file.unclean = false;
  return file;
}

void SafetySettings::configure(size_t node, config::StartInput& input) {
  std::optional<File>& last = files_.at(node);
  const File file = last && random_.chance(1, 2) ? *last : draw(node);
  marks_["settings-changed"] += last && *last != file;
  last = file;
  marks_["settings-differ"] += std::ranges::any_of(files_, [&](const auto& other) { return other && *other != file; });
  if (file.minInSync > 0) input.flags.push_back({kMinInSync, std::to_string(file.minInSync), "sim"});
  input.flags.push_back({kDurability, durabilityName(file.fsync), "sim"});
  input.flags.push_back({kUnclean, file.unclean ? "true" : "false", "sim"});
}

std::string SafetySettings::safest(size_t replicas) const {
  uint64_t minInSync = 1;
  bool fsync = false;
  for (const std::optional<File>& file : files_) {
    if (!file) continue;
    const uint64_t byDefault = replicas >= 3 ? 2 : 1;
    minInSync = std::max(minInSync, file->minInSync > 0 ? file->minInSync : byDefault);
    fsync |= file->fsync;
  }
  return fmt::format("{} {} false true", std::min<uint64_t>(minInSync, replicas), durabilityName(fsync));
}

Co<void> SafetySettings::check(Workload& workload) const {
  const auto replicas = static_cast<size_t>(workload.replicas);
  const std::string expected = safest(replicas);
  const Instant limit = workload.shard.now() + kShownWithin;
  for (const Address& address : workload.brokers) {
    KafkaClient broker(workload.shard, address);
    for (;;) {
      auto plain = co_await describeTopic(broker, kGroupTopic);
      auto loose = co_await describeTopic(broker, std::string(kLooseTopic));
      // A value above the number of replicas enforces the same as that number.
      const std::string minInSync = std::min(plain[kMinInSync], std::to_string(replicas));
      const std::string shown =
          fmt::format("{} {} {} {}", minInSync, plain[kDurability], plain[kUnclean], loose[kUnclean]);
      if (shown == expected) break;
      if (workload.shard.now() > limit)
        violated("one-truth: {} shows '{}' instead of '{}' for {}, {}, {} and a topic's own value of the last",
                 address.toString(), shown, expected, kMinInSync, kDurability, kUnclean);
      co_await workload.shard.after(500ms);
    }
  }
}

}  // namespace mq::sim
