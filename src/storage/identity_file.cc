#include "storage/identity_file.h"

#include "storage/catalog.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr int64_t kPlainFormat = 1;
constexpr int64_t kJournalFormat = 2;
constexpr int64_t kDisksFormat = 3;

std::string encodeValues(const DirectoryIdentity& identity) {
  auto unlessZero = [](std::string_view key, const Uuid& id) {
    return id.isZero() ? "" : fmt::format("{}={}\n", key, id);
  };
  const std::string format = identity.role == DiskRole::only
                                 ? std::to_string(identity.format)
                                 : fmt::format("{}\nlog.format={}\ndisk.role={}", kDisksFormat, identity.format,
                                               identity.role == DiskRole::home ? "home" : "other");
  return fmt::format("format={}\n{}node.id={}\ndirectory.id={}\n{}", format,
                     unlessZero("cluster.id", identity.clusterId), identity.node, identity.directoryId,
                     unlessZero("journal.id", identity.journalId));
}

// The checksum comes first, so that a shortened file still has it. An older release skips it, and writes none.
std::string encodeIdentity(const DirectoryIdentity& identity) {
  const std::string values = encodeValues(identity);
  return fmt::format("# The identity of this mq data directory. Not to be edited.\ncrc={}\n{}", crc32c(asBytes(values)),
                     values);
}

}  // namespace

DirectoryIdentity IdentityFile::read() const {
  const std::string content = files_.readFile(path(), 64_KiB);
  std::optional<int64_t> format, logFormat, node, crc;
  DiskRole role = DiskRole::only;
  std::optional<Uuid> cluster = Uuid(), journal = Uuid(), directory;
  for (std::string_view text = content; auto line = takeLine(text);) {
    const size_t equals = line->find('=');
    if (line->starts_with('#') || equals == std::string_view::npos) continue;
    const std::string_view key = line->substr(0, equals), value = line->substr(equals + 1);
    if (key == "crc") crc = parseNumber(value, UINT32_MAX);
    if (key == "format") format = parseNumber(value, INT64_MAX);
    if (key == "log.format") logFormat = parseNumber(value, kJournalFormat);
    if (key == "disk.role") role = value == "home" ? DiskRole::home : DiskRole::other;
    if (key == "cluster.id") cluster = Uuid::parse(value);
    if (key == "node.id") node = parseNumber(value, INT32_MAX);
    if (key == "directory.id") directory = Uuid::parse(value);
    if (key == "journal.id") journal = Uuid::parse(value);
  }
  if (format && *format > kDisksFormat) {
    refuseDirectory(
        "{} has format {}, written by a newer mq. This version supports formats up to {}. Nothing was changed", path(),
        *format, kDisksFormat);
  }
  if (format == kDisksFormat) format = role == DiskRole::only ? std::nullopt : logFormat;
  if (!format || *format < kPlainFormat || !cluster || !node || !directory || !journal) {
    refuseDirectory("{} is damaged", path());
  }
  const DirectoryIdentity found{.format = *format,
                                .clusterId = *cluster,
                                .node = static_cast<int32_t>(*node),
                                .directoryId = *directory,
                                .journalId = *format == kJournalFormat ? *journal : Uuid(),
                                .role = role};
  if (crc && *crc != crc32c(asBytes(encodeValues(found))))
    refuseDirectory(
        "{} is damaged: its values do not match its line crc. Copy the ids from a backup of this file, and remove that "
        "line",
        path());
  return found;
}

std::unique_ptr<FileLock> IdentityFile::lockDirectory() const {
  int64_t holder = 0;
  auto locked = files_.lock(directory_ + "/.lock", &holder);
  if (locked) return std::move(*locked);
  if (holder > 0) refuseDirectory("{} is in use by process {}", directory_, holder);
  refuseDirectory("{} is in use by another process", directory_);
}

void IdentityFile::create(const DirectoryIdentity& identity) { files_.replaceFile(path(), encodeIdentity(identity)); }

void IdentityFile::change(const std::function<void(DirectoryIdentity&)>& how) {
  const std::scoped_lock lock(mutex_);
  DirectoryIdentity identity = read();
  const std::string before = encodeIdentity(identity);
  how(identity);
  // The sync orders earlier changes in the directory before this one. It also completes an interrupted change.
  files_.syncDirectory(directory_);
  if (encodeIdentity(identity) != before) create(identity);
}

void IdentityFile::setCluster(const Uuid& cluster) {
  change([&](DirectoryIdentity& identity) { identity.clusterId = cluster; });
}

void IdentityFile::setRole(DiskRole role) {
  change([&](DirectoryIdentity& identity) { identity.role = role; });
}

void IdentityFile::beginCatalogJournal() {
  change([](DirectoryIdentity& identity) { identity.format = kJournalFormat; });
}

void IdentityFile::beginJournal(const Uuid& id) {
  change([&](DirectoryIdentity& identity) {
    identity.format = kJournalFormat;
    identity.journalId = id;
  });
}

void IdentityFile::endJournals() {
  change([this](DirectoryIdentity& identity) {
    identity.journalId = Uuid();
    if (!files_.exists(directory_ + "/" + std::string(kCatalogJournalFile))) identity.format = kPlainFormat;
  });
}

}  // namespace mq::storage
