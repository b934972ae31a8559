#include "storage/kept_folder.h"

#include <charconv>

#include "storage/partition_directories.h"

namespace mq::storage {

std::string KeptFolder::name() const {
  return fmt::format("{}-{}.{}.{}.{}.{}.{}.{}", id.topic, id.partition, start, mark, highWatermark, compactedEverywhere,
                     cleanedTo, acknowledged);
}

std::optional<KeptFolder> KeptFolder::parse(std::string_view name) {
  const std::string stem(name.substr(0, name.find('.')));
  if (!looksLikePartition(stem)) return std::nullopt;
  const TopicPartition named = partitionNamed(stem);
  const auto topic = Uuid::parse(named.topic);
  if (!topic) return std::nullopt;
  KeptFolder folder{.id = {*topic, named.partition}};
  const char *at = name.data() + stem.size(), *const end = name.data() + name.size();
  for (Offset* offset : {&folder.start, &folder.mark, &folder.highWatermark, &folder.compactedEverywhere,
                         &folder.cleanedTo, &folder.acknowledged}) {
    if (at == end) return std::nullopt;
    int64_t value = 0;
    at = std::from_chars(at + 1, end, value).ptr;
    *offset = Offset(value);
  }
  return folder.name() == name ? std::optional(folder) : std::nullopt;
}

}  // namespace mq::storage
