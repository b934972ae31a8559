#include "storage/identity_file.h"

#include <bit>

#include "runtime/cause.h"
#include "runtime/shortage.h"
#include "runtime/tasks.h"
#include "storage/catalog.h"
#include "storage/journal/format.h"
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

[[noreturn]] void throwDamaged(const std::string& message) {
  throw withCause(kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(message.c_str())),
                  Cause::damaged);
}

DirectoryIdentity readIdentity(FileSystem& files, const std::string& path) {
  if (!files.exists(path)) throwDamaged(path + " is missing");
  const std::string content = files.readFile(path, 64_KiB);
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
        "{} has format {}, written by a newer mq. This version supports formats up to {}. Nothing was changed", path,
        *format, kDisksFormat);
  }
  if (format == kDisksFormat) format = role == DiskRole::only ? std::nullopt : logFormat;
  if (!format || *format < kPlainFormat || !cluster || !node || !directory || !journal)
    throwDamaged(path + " is damaged; see: mq help recovery");
  const DirectoryIdentity found{.format = *format,
                                .clusterId = *cluster,
                                .node = static_cast<int32_t>(*node),
                                .directoryId = *directory,
                                .journalId = *format == kJournalFormat ? *journal : Uuid(),
                                .role = role};
  if (crc && *crc != crc32c(asBytes(encodeValues(found))))
    throwDamaged(path +
                 " is damaged: its values do not match its line crc. Copy the ids from a backup of this file, and "
                 "remove that line");
  return found;
}

// nullopt: the copy is damaged. An older release leaves the copy as it is, so one that denies a journal is not
// believed.
std::optional<DirectoryIdentity> readCopy(FileSystem& files, const std::string& path,
                                          const std::string& directory) try {
  const DirectoryIdentity copy = readIdentity(files, path);
  const bool deniesJournal =
      (copy.journalId.isZero() &&
       files.exists(fmt::format("{}/{}/{}", directory, kJournalDirectory, kJournalHeadFile))) ||
      (!copy.mayHaveJournals() && files.exists(fmt::format("{}/{}", directory, kCatalogJournalFile)));
  return deniesJournal ? std::nullopt : std::optional(copy);
} catch (const kj::Exception& reason) {
  if (isShortage(reason)) throw;
  return std::nullopt;
}

// A flipped bit can make the format a newer one. A newer release would have changed the checksum too.
bool differsByOneBit(std::string_view one, std::string_view other) {
  if (one.size() != other.size()) return false;
  int bits = 0;
  for (size_t at = 0; at < one.size(); ++at) bits += std::popcount(static_cast<uint8_t>(one[at] ^ other[at]));
  return bits == 1;
}

}  // namespace

IdentityFile::Found IdentityFile::readEither() const {
  try {
    return {readIdentity(files_, path()), std::nullopt};
  } catch (const kj::Exception& reason) {
    const std::optional<DirectoryIdentity> copy = readCopy(files_, copyPath(), directory_);
    if (!copy) throw;
    if (causeOf(reason) != Cause::damaged && !differsByOneBit(files_.readFile(path(), 64_KiB), encodeIdentity(*copy)))
      throw;
    return {*copy, describe(reason)};
  }
}

std::unique_ptr<FileLock> IdentityFile::lockDirectory() const {
  int64_t holder = 0;
  auto locked = files_.lock(directory_ + "/.lock", &holder);
  if (locked) return std::move(*locked);
  if (holder > 0) refuseDirectory("{} is in use by process {}", directory_, holder);
  refuseDirectory("{} is in use by another process", directory_);
}

void IdentityFile::create(const DirectoryIdentity& identity) {
  files_.replaceFile(path(), encodeIdentity(identity));
  writeCopy(encodeIdentity(identity));
}

// A full disk does without the copy.
void IdentityFile::writeCopy(const std::string& text) {
  try {
    files_.replaceFile(copyPath(), text);
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) throw;
    if (files_.exists(copyPath())) files_.remove(copyPath());
  }
}

std::optional<std::string> IdentityFile::repair() {
  const std::scoped_lock lock(mutex_);
  const Found found = readEither();
  const std::string text = encodeIdentity(found.identity);
  if (found.damage) {
    files_.replaceFile(path(), text);
  } else if (const auto copy = readCopy(files_, copyPath(), directory_); !copy || encodeIdentity(*copy) != text) {
    writeCopy(text);
  }
  return found.damage;
}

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
