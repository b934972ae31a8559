#include <stdexcept>

#include "plugin/adapters.h"

namespace mq::plugin {
namespace {

struct GroupsContext {
  Invocation& call;
  std::vector<std::string>* names;

  static void add(void* context, const char* name) {
    constexpr size_t kGroupsMax = 1000, kNameBytesMax = INT16_MAX;
    const auto& groups = *static_cast<GroupsContext*>(context);
    groups.call.callBack([&] {
      if (name == nullptr || std::string_view(name).size() > kNameBytesMax)
        throw std::invalid_argument("the plugin named a group whose name is null or too long");
      if (groups.names->size() == kGroupsMax)
        throw std::length_error(fmt::format("the plugin named more than {} groups", kGroupsMax));
      groups.names->emplace_back(name);
      return MQ_OK;
    });
  }
};

mq_status callDecide(const Instance& instance, Invocation& call, const PartitionInfo& info, mq_retention& retention) {
  std::vector<mq_segment> segments;
  segments.reserve(info.segments.size());
  for (const SegmentInfo& segment : info.segments)
    segments.push_back(
        {segment.offsets.first.value(), segment.offsets.end.value(), segment.bytes, segment.maxTimestamp.value()});
  std::vector<mq_group_offset> groups;
  groups.reserve(info.groups.size());
  for (const GroupOffset& group : info.groups) groups.push_back({group.group.c_str(), group.offset.value()});
  const mq_partition partition{.size = sizeof(mq_partition),
                               .partition = info.name.partition,
                               .topic = info.name.topic.c_str(),
                               .argument = info.argument.c_str(),
                               .now_ms = info.now.value(),
                               .start_offset = info.offsets.first.value(),
                               .end_offset = info.offsets.end.value(),
                               .segments = segments.data(),
                               .segment_count = segments.size(),
                               .groups = groups.data(),
                               .group_count = groups.size()};
  return instance.library().policy.decide(instance.state(), &call, &partition, &retention);
}

mq_status decideAndCheck(const Instance& instance, Invocation& call, const PartitionInfo& info,
                         mq_retention& retention) {
  const mq_status status = callDecide(instance, call, info, retention);
  if (status != MQ_OK || (retention.delete_before >= -1 && retention.keep_from >= -1)) return status;
  // Taken as "no opinion", a keep_from that has underflowed would release everything.
  return call.reject(MQ_REFUSED,
                     fmt::format("the plugin returned delete_before {} and keep_from {}; neither may be below -1",
                                 retention.delete_before, retention.keep_from));
}

mq_status tryEmptyPartition(const Instance& instance, Invocation& call, PartitionInfo info) {
  std::vector<std::string> names;
  if (const auto groups = instance.library().policy.groups) {
    GroupsContext context{call, &names};
    const mq_status status =
        groups(instance.state(), &call, info.name.topic.c_str(), info.argument.c_str(), GroupsContext::add, &context);
    if (status != MQ_OK) return status;
  }
  for (std::string& name : names) info.groups.push_back({std::move(name)});
  info.segments.push_back({info.offsets});
  mq_retention ignored{sizeof(mq_retention), -1, -1};
  return callDecide(instance, call, info, ignored);
}

class PluginPolicy final : public RetentionPolicy {
 public:
  explicit PluginPolicy(InstanceRef plugin) : plugin_(std::move(plugin)) {}

  GroupNames groups(const Call& call, std::string_view topic, std::string_view argument) override {
    if (plugin_.instance->library().policy.groups == nullptr) return {};
    std::vector<std::string> names;
    Outcome outcome = plugin_.instance->caller().run(
        {.name = "groups", .scope = fmt::format("{}:{}", topic, argument)}, topic, call,
        [instance = plugin_.instance, topic = std::string(topic), argument = std::string(argument),
         names = &names](Invocation& running) {
          GroupsContext context{running, names};
          return instance->library().policy.groups(instance->state(), &running, topic.c_str(), argument.c_str(),
                                                   GroupsContext::add, &context);
        });
    return {std::move(outcome), std::move(names)};
  }

  Retention decide(const Call& call, PartitionInfo partition) override {
    const auto decided = std::make_shared<mq_retention>(mq_retention{sizeof(mq_retention), -1, -1});
    const std::string name = fmt::format("{}", partition.name);
    const Operation operation{.name = "decide", .scope = name + ":" + partition.argument};
    Retention retention{plugin_.instance->caller().run(
        operation, name, call,
        [instance = plugin_.instance, partition = std::move(partition), decided](Invocation& running) {
          return decideAndCheck(*instance, running, partition, *decided);
        })};
    if (!retention.ok()) return retention;
    if (decided->delete_before >= 0) retention.deleteBefore = Offset(decided->delete_before);
    if (decided->keep_from >= 0) retention.keepFrom = Offset(decided->keep_from);
    return retention;
  }

  Outcome tryArgument(const Call& call, std::string_view topic, std::string_view argument, WallMs now) override {
    const PartitionInfo info{{std::string(topic), 0}, std::string(argument), now, {Offset(0), Offset(0)}};
    Outcome outcome = plugin_.instance->caller().run(
        {.name = "trial of an argument", .isTrial = true}, topic, call,
        [instance = plugin_.instance, info](Invocation& running) -> mq_status {
          return tryEmptyPartition(*instance, running, info) == MQ_REFUSED ? MQ_REFUSED : MQ_OK;
        });
    // A policy that takes no argument refuses for another reason. The sample shows whether it needs one.
    if (outcome.status == Status::refused && argument.empty() && !tryArgument(call, topic, kSampleArgument, now).ok())
      return {};
    return outcome;
  }

 private:
  const InstanceRef plugin_;
};

}  // namespace

std::shared_ptr<RetentionPolicy> pluginPolicy(InstanceRef plugin) {
  return std::make_shared<PluginPolicy>(std::move(plugin));
}

}  // namespace mq::plugin
