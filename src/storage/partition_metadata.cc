#include "storage/partition_metadata.h"

#include "runtime/shortage.h"
#include "storage/file_names.h"

namespace mq::storage {
namespace {
constexpr std::string_view kBegin = "version: 0\ntopic_id: ";
}

std::string encodePartitionMetadata(TopicId topic) { return std::string(kBegin) + topic.toString(); }

Result<TopicId> decodePartitionMetadata(std::string_view text) {
  if (!text.starts_with(kBegin)) {
    return failure(Error::corruptMessage, "does not begin with \"version: 0\" and \"topic_id: \"");
  }
  text.remove_prefix(kBegin.size());
  if (text.ends_with('\n')) text.remove_suffix(1);
  auto topic = Uuid::parse(text);
  if (!topic) return failure(Error::corruptMessage, "the topic id is not 22 characters of base64url");
  return *topic;
}

bool namesOtherTopic(std::string_view text, TopicId expected) {
  if (!decodePartitionMetadata(text)) return false;
  const std::string own = encodePartitionMetadata(expected);
  size_t differences = 0;
  for (size_t i = 0; i < own.size(); ++i) differences += i >= text.size() || text[i] != own[i];
  return differences > 1;
}

std::string readPartitionMetadata(FileSystem& files, const std::string& directory) {
  const std::string path = directory + "/" + std::string(kPartitionMetadataFile);
  if (!files.exists(path)) return {};
  try {
    return files.readFile(path, 64_KiB);
  } catch (const kj::Exception& reason) {
    if (isShortage(reason)) throw;
    return {};
  }
}

}  // namespace mq::storage
