// Copier: copies records from the sources into the linked partitions that one shard leads. One per shard.
// It has no timer while the cluster has no linked topic.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "admin/context.h"
#include "link/readers.h"
#include "link/status.h"
#include "runtime/budget.h"

namespace mq::link {

struct CopierOptions {
  NodeId node;
  const config::BrokerConfig& config;
  controller::ControllerClient controller;
  std::map<std::string, std::shared_ptr<replica::Throttle>> throttles;  // by link; the same for all shards
  // readersOfBroker() of all coordinators. Called on the copier's shard.
  std::function<kj::Promise<Result<GroupReaders>>(std::vector<std::string> topics)> findReaders;
  std::shared_ptr<Budget> fetchers;  // counts those of all links and shards
};

class Copier {
 public:
  Copier(Shard& shard, CopierOptions options, controller::MetadataFeed& feed, replica::Partitions& partitions);
  ~Copier() noexcept(false);
  KJ_DISALLOW_COPY(Copier);

  void stop();

  // Of the partitions that this shard leads, in every state but `detached`. It does no I/O.
  std::vector<PartitionStatus> status() const;
  uint64_t copiedBytes() const;  // since the start

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

// Copier::status() of all shards of this broker.
Co<std::vector<PartitionStatus>> statusOfBroker(admin::Context& context);

}  // namespace mq::link
