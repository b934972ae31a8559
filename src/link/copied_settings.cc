#include "link/copied_settings.h"

#include "config/topic_settings.h"

namespace mq::link {

bool isCopiedSetting(std::string_view name) {
  const config::Setting* row = config::find(config::topicTable(), name);
  return row != nullptr && !row->hidden && !row->transient && row->copied != config::Copied::no;
}

bool decidesRetention(std::string_view name, bool isCompacted) {
  using enum config::Deletes;
  const config::Setting* row = config::find(config::topicTable(), name);
  if (row == nullptr) return false;
  return row->deletes == byCompaction || row->deletes == byCompactingSooner ? isCompacted : row->deletes != nothing;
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
