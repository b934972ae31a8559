#include "storage/partition_directories.h"

#include <charconv>

#include "storage/directory_files.h"

namespace mq::storage {
namespace {

constexpr std::string_view kDeleteSuffix = "-delete", kFutureSuffix = "-future";

template <class T>
std::optional<T> number(std::string_view text) {
  T value{};
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

bool isNamedById(std::string_view name, std::string_view suffix) {
  if (!name.ends_with(suffix)) return false;
  name.remove_suffix(suffix.size());
  return looksLikePartition(name) && Uuid::parse(name.substr(0, name.rfind('-'))).has_value();
}

}  // namespace

std::string directoryName(const TopicPartition& name) { return fmt::format("{}", name); }

bool looksLikePartition(std::string_view name) {
  size_t dash = name.rfind('-');
  return dash != std::string_view::npos && dash > 0 && number<int32_t>(name.substr(dash + 1)).has_value();
}

TopicPartition partitionNamed(const std::string& directory) {
  const size_t dash = directory.rfind('-');
  return {directory.substr(0, dash), number<int32_t>(directory.substr(dash + 1)).value_or(-1)};
}

std::string deletedName(const TopicId& topic, std::string_view partition) {
  return fmt::format("{}-{}{}", topic, partition, kDeleteSuffix);
}

bool isDeletedName(std::string_view name) { return isNamedById(name, kDeleteSuffix); }

std::string futureName(const TopicIdPartition& id) {
  return fmt::format("{}-{}{}", id.topic, id.partition, kFutureSuffix);
}

bool isFutureName(std::string_view name) { return isNamedById(name, kFutureSuffix); }

// With the names of all that had to be made.
void makeDurably(FileSystem& files, const std::string& path) {
  if (files.exists(path)) return;
  size_t slash = path.find_last_of('/');
  std::string parent = slash == std::string::npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
  makeDurably(files, parent);
  files.makeDirectory(path);
  files.syncDirectory(parent);
}

void unlinkPartition(FileSystem& files, Logger& log, const std::string& root, const std::string& name) {
  const std::string path = root + "/" + name;
  if (!files.exists(path) || removeOwnDirectory(files, path, isPartitionFile)) return;
  const std::string kept = moveToQuarantine(files, root, name);
  log.warning("quarantine", "a deleted partition is a link or holds files that mq did not make: moved to {}", kept);
}

}  // namespace mq::storage
