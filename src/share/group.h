// Group: the settings and the counters of one share group on one shard.
#pragma once
#include <map>

#include "config/group_settings.h"
#include "share/environment.h"
#include "share/view.h"

namespace mq::share {

class SharePartition;

config::ShareGroupSettings settingsOf(const Environment& environment, const std::string& group);

struct Group {
  std::string name;
  config::ShareGroupSettings settings;
  GroupHistory history = {};
  std::map<TopicIdPartition, SharePartition*> partitions = {};
  Instant lastUsed = {};
  std::optional<metrics::Registration> shown = std::nullopt;  // from the first load on, so only for groups that exist

  Rules rules() const;
  void show(Environment& environment);
  void count(const TopicIdPartition& partition, const Event& event, std::string_view member, Shard& shard);
  void refreshGauges(Instant now);
};

}  // namespace mq::share
