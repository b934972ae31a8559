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
  const config::Setting* row = config::find(config::topicTable(), name);
  return row != nullptr && !row->off.empty() && value.starts_with('-') ? std::string(row->off) : value;
}

}  // namespace mq::link
