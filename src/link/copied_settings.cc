#include "link/copied_settings.h"

#include <algorithm>

#include "admin/plans/apply.h"
#include "config/topic_settings.h"

namespace mq::link {

bool isCopiedSetting(std::string_view name) {
  const config::Setting* row = config::find(config::topicTable(), name);
  return row != nullptr && !row->hidden && !admin::isTransientSetting(name) && !name.starts_with("remote.") &&
         !name.starts_with("local.retention.") && name != "min.insync.replicas" &&
         name != "unclean.leader.election.enable" && name != "durability";
}

bool isAlwaysSetOnCopy(std::string_view name) {
  return name == "cleanup.policy" || name == "retention.ms" || name == "retention.bytes";
}

bool decidesRetention(std::string_view name, bool isCompacted) {
  if (name == "delete.retention.ms" || name.ends_with(".compaction.lag.ms")) return isCompacted;
  return std::ranges::count(admin::kRetentionSettings, name) > 0;
}

std::string valueForMq(std::string_view name, const std::string& value) {
  constexpr std::string_view kNever = "9223372036854775807";
  constexpr std::pair<std::string_view, std::string_view> kWhenOff[] = {
      {"delete.retention.ms", kNever}, {"max.compaction.lag.ms", kNever},
      {"min.compaction.lag.ms", "0"},  {"retention.bytes", "-1"},
      {"retention.ms", "-1"},          {"segment.ms", kNever}};
  for (const auto& [setting, off] : kWhenOff)
    if (setting == name && value.starts_with('-')) return std::string(off);
  return value;
}

}  // namespace mq::link
