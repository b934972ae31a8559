#include "cli/client/known_cluster.h"

#include <algorithm>
#include <ranges>

#include "base/address.h"

namespace mq::cli {

std::shared_ptr<KnownCluster> KnownCluster::at(const std::vector<std::string>& given) {
  static std::mutex mutex;
  static std::map<std::vector<std::string>, std::shared_ptr<KnownCluster>> clusters;
  const std::scoped_lock lock(mutex);
  std::shared_ptr<KnownCluster>& cluster = clusters[given];
  if (!cluster) cluster = std::make_shared<KnownCluster>(given);
  return cluster;
}

std::optional<KnownCluster::Identity> KnownCluster::identity() const {
  const std::scoped_lock lock(mutex_);
  return identity_;
}

bool KnownCluster::learn(const std::string& address, const Identity& sender, const wire::MetadataResponse& metadata) {
  const std::scoped_lock lock(mutex_);
  if (!identity_ || identity_->id.empty()) identity_ = sender;
  if (sender.id != identity_->id) return false;
  std::string advertised;
  for (const auto& broker : metadata.brokers) {
    advertised = Address{broker.host, static_cast<uint16_t>(broker.port)}.toString();
    nodes_[advertised] = broker.nodeId;
  }
  // An address that another broker advertises leads to that one, which is fenced.
  const bool isDetour = metadata.brokers.size() == 1 && isGiven(address) && !isGiven(advertised) &&
                        (!nodes_.contains(address) || nodes_[address] == nodes_[advertised]);
  onlyAddress_ = isDetour ? advertised : "";
  detour_ = isDetour ? address : "";
  return true;
}

void KnownCluster::noteBroker(int32_t node, const std::string& advertised) {
  const std::scoped_lock lock(mutex_);
  nodes_[advertised] = node;
}

void KnownCluster::notePass(const Target& target, const Pass& pass) {
  const std::scoped_lock lock(mutex_);
  for (const int32_t node : {target.second, -1})
    if (Pass& last = passes_[{target.first, node}]; last.at <= pass.at) last = pass;
}

bool KnownCluster::isGiven(const std::string& address) const { return std::ranges::count(given_, address) > 0; }

std::vector<std::string> KnownCluster::advertised() const {
  const std::scoped_lock lock(mutex_);
  return {std::views::keys(nodes_).begin(), std::views::keys(nodes_).end()};
}

int32_t KnownCluster::nodeAt(const std::string& advertised) const {
  const std::scoped_lock lock(mutex_);
  const auto found = nodes_.find(advertised);
  return found == nodes_.end() ? -1 : found->second;
}

std::optional<std::string> KnownCluster::detourTo(const std::string& advertised) const {
  const std::scoped_lock lock(mutex_);
  return advertised == onlyAddress_ ? std::optional(detour_) : std::nullopt;
}

std::optional<KnownCluster::Pass> KnownCluster::lastPass(const Target& target) const {
  const std::scoped_lock lock(mutex_);
  const auto found = passes_.find(target);
  return found == passes_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace mq::cli
