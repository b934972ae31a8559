#include "plugin/directory.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include "base/escape.h"

namespace mq::plugin {
namespace {

using FilePath = std::filesystem::path;

// Empty if /proc is not mounted.
FilePath ownExecutable() {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/exe", ignored);
}

// Whether the file's group is its owner's private group. Such systems use a umask of 002.
bool hasPrivateGroup(const struct stat& file) {
  const group* entry = ::getgrgid(file.st_gid);
  if (entry == nullptr) return file.st_gid == file.st_uid;  // a container without an entry for its user
  const passwd* owner = ::getpwuid(file.st_uid);
  if (owner == nullptr || std::strcmp(entry->gr_name, owner->pw_name) != 0) return false;
  for (char** member = entry->gr_mem; *member != nullptr; ++member)
    if (std::strcmp(*member, owner->pw_name) != 0) return false;
  return true;
}

// Who may write the file although they are not trusted. Empty: nobody.
std::string untrustedWriters(const FilePath& path, const struct stat& file, const struct stat& executable) {
  if ((file.st_mode & S_IWOTH) != 0) return "all users";
  if ((file.st_mode & S_IWGRP) == 0) return "";
  if (::getxattr(path.c_str(), "system.posix_acl_access", nullptr, 0) > 0)
    return "the users in its access control list";
  const bool groupWritesMq = (executable.st_mode & S_IWGRP) != 0 && executable.st_gid == file.st_gid;
  return groupWritesMq || hasPrivateGroup(file) ? "" : fmt::format("the members of group {}", file.st_gid);
}

Failure pathFailure(const FilePath& path, std::string_view problem) {
  return failure(Error::invalidConfig, "{}: {}", escapeText(path.native()), problem);
}

FilePath defaultPluginDirectory() {
  const FilePath bin = ownExecutable().parent_path();
  if (bin.empty()) return "/usr/lib/mq/plugins";
  std::error_code ignored;
  return std::filesystem::is_directory(bin / "plugins", ignored) ? bin / "plugins"
                                                                 : bin.parent_path() / "lib/mq/plugins";
}

std::vector<std::string> pluginFilesIn(const FilePath& directory, std::error_code& error) {
  std::vector<std::string> files;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const FilePath& file = entry->path();
    if (file.extension() == ".so" && !file.filename().native().starts_with('.')) files.push_back(file);
  }
  std::ranges::sort(files);
  return files;
}

// A file of the same name in the plugin directory counts as a copy.
std::string noteOnUnloaded(const FilePath& other, const std::string& configured, std::string_view otherRemedy) {
  const FilePath used = configured.empty() ? defaultPluginDirectory() : FilePath(configured);
  std::error_code ignored;
  std::string names;
  for (const std::string& file : pluginFilesIn(other, ignored))
    if (const FilePath name = FilePath(file).filename(); !std::filesystem::exists(used / name, ignored))
      names += (names.empty() ? "" : ", ") + escapeText(name.native());
  if (names.empty()) return "";
  return fmt::format("not loaded from {}: {}. A node loads only the plugins in {}; copy or link the files there{}",
                     escapeText(other.native()), names, escapeText(used.native()), otherRemedy);
}

}  // namespace

std::string noteOnLocalPlugins(const std::string& configured) {
  if (std::error_code ignored; std::filesystem::equivalent("./plugins", defaultPluginDirectory(), ignored)) return "";
  return noteOnUnloaded("./plugins", configured, ", or replace that directory with --set plugin.dir=./plugins");
}

std::string noteOnShippedPlugins(const std::string& configured) {
  return noteOnUnloaded(defaultPluginDirectory(), configured, " if you need them");
}

Result<void> checkPermissions(const std::string& path) {
  std::error_code error;
  const FilePath real = std::filesystem::canonical(path, error);
  if (error) return pathFailure(path, error.message());
  struct stat executable = {};
  (void)::stat("/proc/self/exe", &executable);  // if it fails, only root and this user are trusted
  const std::string executablePath = ownExecutable();

  for (FilePath at = real; at == real || at != at.root_path(); at = at.parent_path()) {
    struct stat file = {};
    if (::stat(at.c_str(), &file) != 0) return pathFailure(at, std::strerror(errno));
    if (at == real && file.st_uid != 0 && file.st_uid != ::geteuid() && file.st_uid != executable.st_uid) {
      return pathFailure(at, fmt::format("it belongs to user {}, who could run code in mq; give it to root or to the "
                                         "user that runs mq (chown)",
                                         file.st_uid));
    }
    // In a sticky directory such as /tmp, other users cannot replace an entry.
    const bool isHarmless =
        at != real && ((file.st_mode & S_ISVTX) != 0 || executablePath.starts_with(at.native() + "/"));
    if (const std::string writers = untrustedWriters(at, file, executable); !writers.empty() && !isHarmless) {
      return pathFailure(at, fmt::format("it is writable by {}, who could run code in mq; remove that permission "
                                         "(chmod go-w)",
                                         writers));
    }
    if (at == at.root_path()) break;
  }
  return {};
}

Result<PluginDirectory> findPluginDirectory(const std::string& configured) {
  const bool isDefault = configured.empty();
  const FilePath given = isDefault ? defaultPluginDirectory() : FilePath(configured);
  if (given.is_relative() && *given.begin() != "." && *given.begin() != "..") {
    return failure(Error::invalidConfig,
                   "the plugin directory {} would depend on the working directory; give an absolute path, or begin it "
                   "with ./ if that is intended",
                   quoteShort(configured));
  }
  std::error_code error;
  PluginDirectory directory{.path = std::filesystem::weakly_canonical(given, error)};
  if (error) directory.path = given;
  directory.files = pluginFilesIn(directory.path, error);
  if (error && !(isDefault && (error == std::errc::no_such_file_or_directory || error == std::errc::not_a_directory))) {
    return failure(Error::invalidConfig, "plugin directory {}: {}; check plugin.dir", escapeText(directory.path),
                   error.message());
  }
  if (isDefault && directory.files.empty()) return directory;
  if (Result<void> safe = checkPermissions(directory.path); !safe)
    return failure(Error::invalidConfig, "the plugin directory is not safe: {}", safe.failure().message);
  return directory;
}

}  // namespace mq::plugin
