#include "tier/keys.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include <fmt/ranges.h>

namespace mq::tier {
namespace {

constexpr std::array<std::string_view, 6> kMarkNames = {"identity", "claim",   "copied",
                                                        "adopted",  "running", "restored"};

std::string keyPart(const Uuid& id) { return fmt::format("{:02x}", fmt::join(id.bytes, "")); }
std::string keyPart(const Attempt& attempt) {
  return fmt::format("{:020}-{:010}-{:016x}", attempt.sequence, attempt.epoch.value(), attempt.random);
}

std::vector<std::string_view> splitKey(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (size_t at = text.find(separator); at != std::string_view::npos; at = text.find(separator)) {
    parts.push_back(text.substr(0, at));
    text.remove_prefix(at + 1);
  }
  parts.push_back(text);
  return parts;
}

// The parsers return zero for bad text. parseKey() finds that out by formatting the key again.
template <class T>
T keyNumber(std::string_view text, int base = 10) {
  T value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value, base);
  return value < 0 ? 0 : value;
}

Uuid keyUuid(std::string_view text) {
  if (text.size() != 32) return {};
  return Uuid::fromHalves(keyNumber<uint64_t>(text.substr(0, 16), 16), keyNumber<uint64_t>(text.substr(16), 16));
}

Attempt keyAttempt(std::string_view text) {
  const auto parts = splitKey(text, '-');
  if (parts.size() != 3) return {};
  return {keyNumber<int64_t>(parts[0]), LeaderEpoch(keyNumber<int32_t>(parts[1])), keyNumber<uint64_t>(parts[2], 16)};
}

std::string formatKey(const ParsedKey& key) {
  switch (key.kind) {
    case KeyKind::manifest: return manifestKey(key.folder, key.attempt);
    case KeyKind::page: return pageKey(key.folder, key.attempt, key.offset);
    case KeyKind::log: return logKey(key.folder, key.attempt, key.offset);
    case KeyKind::meta: return metaKey(key.folder, key.attempt, key.offset);
    case KeyKind::snapshot: return snapshotKey(key.folder, key.attempt, key.offset);
    case KeyKind::deleted: return deletedKey(key.folder.cluster, key.folder.topic);
    case KeyKind::clusterCopy: return clusterCopyKey(key.folder.cluster, key.attempt);
    case KeyKind::offsetsCopy: return offsetsCopyKey(key.folder.cluster, key.folder.partition, key.attempt);
  }
  return {};
}

}  // namespace

std::string clusterPrefix(const Uuid& cluster) { return keyPart(cluster) + "/"; }
std::string topicPrefix(const Uuid& cluster, const TopicId& topic) {
  return clusterPrefix(cluster) + keyPart(topic) + "/";
}
std::string folderPrefix(const Folder& folder) {
  return fmt::format("{}{}/", topicPrefix(folder.cluster, folder.topic), folder.partition);
}
std::string manifestPrefix(const Folder& folder) { return folderPrefix(folder) + "manifest/"; }
std::string clusterCopyPrefix(const Uuid& cluster) { return clusterPrefix(cluster) + "cluster/"; }
std::string defaultsCopyPrefix(const Uuid& cluster) { return clusterPrefix(cluster) + "defaults/"; }
std::string offsetsCopyPrefix(const Uuid& cluster) { return clusterPrefix(cluster) + "offsets/"; }
std::string offsetsCopyPrefix(const Uuid& cluster, int32_t partition) {
  return fmt::format("{}{}/", offsetsCopyPrefix(cluster), partition);
}

std::string manifestKey(const Folder& folder, const Attempt& attempt) {
  return manifestPrefix(folder) + keyPart(attempt);
}
std::string pageKey(const Folder& folder, const Attempt& attempt, Offset base) {
  return fmt::format("{}page/{}/{:020}", folderPrefix(folder), keyPart(attempt), base.value());
}
std::string logKey(const Folder& folder, const Attempt& attempt, Offset base) {
  return fmt::format("{}data/{}/{:020}.log", folderPrefix(folder), keyPart(attempt), base.value());
}
std::string metaKey(const Folder& folder, const Attempt& attempt, Offset base) {
  return fmt::format("{}data/{}/{:020}.meta", folderPrefix(folder), keyPart(attempt), base.value());
}
std::string snapshotKey(const Folder& folder, const Attempt& attempt, Offset end) {
  return fmt::format("{}data/{}/{:020}.snapshot", folderPrefix(folder), keyPart(attempt), end.value());
}
std::string deletedKey(const Uuid& cluster, const TopicId& topic) { return topicPrefix(cluster, topic) + "deleted"; }
std::string clusterCopyKey(const Uuid& cluster, const Attempt& attempt) {
  return clusterCopyPrefix(cluster) + keyPart(attempt);
}
std::string defaultsCopyKey(const Uuid& cluster, int32_t node, const Attempt& attempt) {
  return fmt::format("{}{}/{}", defaultsCopyPrefix(cluster), node, keyPart(attempt));
}
std::string offsetsCopyKey(const Uuid& cluster, int32_t partition, const Attempt& attempt) {
  return offsetsCopyPrefix(cluster, partition) + keyPart(attempt);
}

std::optional<ParsedKey> parseKey(std::string_view key) {
  const auto parts = splitKey(key, '/');
  if (parts.size() < 3) return std::nullopt;
  ParsedKey parsed;
  parsed.folder.cluster = keyUuid(parts[0]);
  parsed.folder.topic = keyUuid(parts[1]);
  if (parts[1] == "cluster") {
    parsed.kind = KeyKind::clusterCopy;
    parsed.attempt = keyAttempt(parts[2]);
  } else if (parts[1] == "defaults" && parts.size() == 4) {
    parsed.kind = KeyKind::clusterCopy;
    parsed.attempt = keyAttempt(parts[3]);
    if (defaultsCopyKey(parsed.folder.cluster, keyNumber<int32_t>(parts[2]), parsed.attempt) == key) return parsed;
  } else if (parts[1] == "offsets" && parts.size() == 4) {
    parsed.kind = KeyKind::offsetsCopy;
    parsed.folder.partition = keyNumber<int32_t>(parts[2]);
    parsed.attempt = keyAttempt(parts[3]);
  } else if (parts.size() < 5) {
    parsed.kind = KeyKind::deleted;
  } else {
    parsed.folder.partition = keyNumber<int32_t>(parts[2]);
    parsed.attempt = keyAttempt(parts[4]);
    if (parts.size() > 5) {
      parsed.offset = Offset(keyNumber<int64_t>(parts[5]));
      parsed.kind = key.ends_with(".log")        ? KeyKind::log
                    : key.ends_with(".meta")     ? KeyKind::meta
                    : key.ends_with(".snapshot") ? KeyKind::snapshot
                                                 : KeyKind::page;
    }
  }
  if (formatKey(parsed) != key) return std::nullopt;
  return parsed;
}

std::string markPrefix(const Uuid& cluster) { return clusterPrefix(cluster) + "store/"; }
std::string adoptionPrefix(const Folder& folder) {
  return fmt::format("{}adopted/{}/{}/", markPrefix(folder.cluster), keyPart(folder.topic), folder.partition);
}

std::string markKey(const Mark& mark) {
  std::string key = fmt::format("{}{}", markPrefix(mark.folder.cluster), kMarkNames.at(static_cast<size_t>(mark.kind)));
  switch (mark.kind) {
    case MarkKind::identity: return fmt::format("{}/{}", key, keyPart(mark.id));
    case MarkKind::claim: return fmt::format("{}/{:020}/{}", key, mark.number, keyPart(mark.id));
    case MarkKind::adopted:
      return fmt::format("{}{:020}/{}", adoptionPrefix(mark.folder), mark.number, keyPart(mark.id));
    default: return key;
  }
}

std::optional<Mark> parseMark(std::string_view key) {
  const auto parts = splitKey(key, '/');
  if (parts.size() < 3 || std::ranges::count(kMarkNames, parts[2]) == 0) return std::nullopt;
  Mark mark{.kind = static_cast<MarkKind>(std::ranges::find(kMarkNames, parts[2]) - kMarkNames.begin()),
            .folder = {.cluster = keyUuid(parts[0])},
            .id = keyUuid(parts.back()),
            .number = std::min(keyNumber<int64_t>(parts[parts.size() - 2]), INT64_MAX / 2)};
  if (parts.size() > 5) mark.folder = {mark.folder.cluster, keyUuid(parts[3]), keyNumber<int32_t>(parts[4])};
  if (markKey(mark) != key) return std::nullopt;
  return mark;
}

}  // namespace mq::tier
