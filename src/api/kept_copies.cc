#include "api/kept_copies.h"

#include <algorithm>
#include <map>

#include "api/cluster_access.h"
#include "api/routes/tables.h"
#include "api/typed_json.h"
#include "base/wording.h"
#include "elections/elections.h"
#include "storage/disks.h"

namespace mq::api {
namespace {

struct OwnCopy {
  std::string topicId;
  int32_t partition = 0;
  uint64_t bytes = 0;
  std::string path;  // of its disk
  bool isCordoned = false;
};

}  // namespace

template <>
inline constexpr auto kMembers<OwnCopy> = std::array{
    member<&OwnCopy::topicId>("id"), member<&OwnCopy::partition>("partition"), member<&OwnCopy::bytes>("bytes"),
    member<&OwnCopy::path>("path"), member<&OwnCopy::isCordoned>("cordoned")};

namespace {

constexpr std::string_view kOwnCopiesRoute = "deleted.own-copies";

Reply answerOwnCopies(Call& call) {
  std::map<DiskIndex, storage::DiskStatus> disks;
  for (const storage::DiskStatus& disk : call.context.disks().status()) disks[disk.index] = disk;
  std::vector<OwnCopy> copies;
  for (const storage::KeptLogInfo& log : call.context.disks().keptLogs())
    if (!log.isLeaving)
      copies.push_back(
          {log.id.topic.toString(), log.id.partition, log.bytes, disks[log.disk].path, disks[log.disk].isCordoned});
  co_return Json{{"items", encoded(copies)}};
}

constexpr Route kKeptCopyRoutes[] = {{.name = kOwnCopiesRoute, .handle = answerOwnCopies}};

// A broker that does not answer may have the copies that it had, but none counts as a remaining one.
class CopySurvey {
 public:
  enum class Loss : uint8_t { none, spare, last };

  CopySurvey(const std::vector<BrokerReply>& replies, std::set<NodeId> leaving, std::string path)
      : leaving_(std::move(leaving)), path_(std::move(path)) {
    for (const BrokerReply& reply : replies) {
      auto copies = decoded<std::vector<OwnCopy>>(reply.result, "items");
      if (!copies) continue;
      Copies& own = byBroker_[reply.broker];
      for (OwnCopy& copy : *copies) own[{Uuid::parse(copy.topicId).value_or(TopicId()), copy.partition}] = copy;
    }
  }

  Loss lossOf(const metadata::Image& image, const metadata::Topic& deleted) const {
    Loss loss = Loss::none;
    for (int32_t index = 0; index < deleted.partitionCount(); ++index) {
      const TopicIdPartition id{deleted.id, index};
      const auto leaves = [&](NodeId node) {
        if (!leaving_.contains(node) || image.broker(node) == nullptr) return false;
        const OwnCopy* copy = find(node, id);
        return copy != nullptr ? copy->bytes > 0 && (path_.empty() || copy->path == path_) : !byBroker_.contains(node);
      };
      const auto stays = [&](NodeId node) {
        const bool isDecommissioned = elections::isDrained(image, node) && image.replicaCount(node) == 0;
        return !leaving_.contains(node) && !isDecommissioned && find(node, id) != nullptr &&
               !find(node, id)->isCordoned;
      };
      const metadata::Partition& partition = *deleted.partition(index);
      if (std::ranges::none_of(partition.replicas, leaves)) continue;
      if (std::ranges::none_of(metadata::candidatesOf(partition), stays)) return Loss::last;
      loss = Loss::spare;
    }
    return loss;
  }

 private:
  using Copies = std::map<TopicIdPartition, OwnCopy>;

  const OwnCopy* find(NodeId node, const TopicIdPartition& id) const {
    return byBroker_.contains(node) && byBroker_.at(node).contains(id) ? &byBroker_.at(node).at(id) : nullptr;
  }

  const std::set<NodeId> leaving_;
  const std::string path_;
  std::map<NodeId, Copies> byBroker_;
};

}  // namespace

Co<LostCopies> findLostCopies(Call& call, std::set<NodeId> leaving, std::string path) {
  LostCopies lost;
  if (call.context.image().keptTopics().empty()) co_return lost;
  std::vector<std::string> ids;
  ids.reserve(leaving.size());
  for (const NodeId node : leaving) ids.push_back(fmt::to_string(node));
  const std::string where =
      !path.empty() ? path : (ids.size() == 1 ? "broker " : "the brokers ") + monitor::someOf(ids);
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kOwnCopiesRoute, {});
  const CopySurvey survey(replies, std::move(leaving), std::move(path));
  std::map<CopySurvey::Loss, std::vector<std::string>> names;
  for (const auto& [id, kept] : call.context.image().keptTopics())
    names[survey.lossOf(call.context.image(), *kept->topic)].push_back(kept->topic->name);
  const auto topics = [&](std::vector<std::string> named) {
    std::ranges::sort(named);
    const std::string count = counted(named.size(), "deleted topic");
    return isAllowedOnCluster(call, admin::Operation::alter) ? fmt::format("{} ({})", count, monitor::someOf(named))
                                                             : count;
  };
  if (const auto& spare = names[CopySurvey::Loss::spare]; !spare.empty())
    lost.warnings.push_back(
        fmt::format("The copies of {} stay on {}, where a later erasure will not reach them.", topics(spare), where));
  if (const auto& last = names[CopySurvey::Loss::last]; !last.empty()) {
    lost.refusal = fmt::format(
        "The last copies of {} are on {}. First run 'mq topic restore' or 'mq topic erase-deleted', or wait until they "
        "expire.",
        topics(last), where);
  }
  co_return lost;
}

std::span<const Route> keptCopyRoutes() { return kKeptCopyRoutes; }

}  // namespace mq::api
