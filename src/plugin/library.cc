#include "plugin/library.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstring>

#include <kj/io.h>

#include "base/escape.h"
#include "plugin/caller.h"
#include "plugin/crash_note.h"
#include "plugin/elf_note.h"
#include "plugin/file_state.h"
#include "plugin/names.h"
#include "plugin/private_copy.h"

namespace mq::plugin {
namespace {

// The sizes of the tables in the first release of ABI 1. A later field must not move these bounds.
constexpr size_t kPluginBytesMin = offsetof(mq_plugin, authenticator) + sizeof(void*);
constexpr size_t kStoreBytesMin = offsetof(mq_segment_store, list) + sizeof(void*);
constexpr size_t kPolicyBytesMin = offsetof(mq_retention_policy, decide) + sizeof(void*);
constexpr size_t kAuthenticatorBytesMin = offsetof(mq_authenticator, check_token) + sizeof(void*);
constexpr size_t kDecoderBytesMin = offsetof(mq_record_decoder, decode) + sizeof(void*);

Failure notLoadable(std::string reason) { return {Error::invalidConfig, std::move(reason)}; }

// Runs the library's constructors, unless this process has loaded the file before.
Result<void*> openHandle(const std::string& path, Bytes content, Library& library) {
  constexpr int kFlags = RTLD_NOW | RTLD_LOCAL;  // with lazy binding, a missing symbol would end the process later
  const std::string name = path.contains('/') ? path : "./" + path;
  if (void* handle = ::dlopen(name.c_str(), kFlags | RTLD_NOLOAD)) return handle;
  if (void* handle = openPrivateCopy(path, content, kFlags)) return handle;
  library.mapsFile = true;
  if (void* handle = ::dlopen(name.c_str(), kFlags)) return handle;
  std::string reason = lineFromPlugin(::dlerror());
  if (reason.starts_with(path + ": ")) reason.erase(0, path.size() + 2);
  return notLoadable(fmt::format("{}; install the libraries that it needs, or rebuild it", reason));
}

Result<void*> checkAndOpen(const std::string& path, Library& library) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);  // a FIFO must not block
  if (descriptor < 0) return notLoadable(std::strerror(errno));
  const kj::AutoCloseFd closer(descriptor);
  struct stat file = {};
  if (::fstat(descriptor, &file) != 0) return notLoadable(std::strerror(errno));
  if (!S_ISREG(file.st_mode)) return notLoadable("it is not a regular file, so it is not a plugin");
  if (file.st_size == 0) return notLoadable("the file is empty, so it is not a plugin");
  const auto size = static_cast<size_t>(file.st_size);
  void* mapped = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, descriptor, 0);
  if (mapped == MAP_FAILED) return notLoadable(std::strerror(errno));
  KJ_DEFER(::munmap(mapped, size));
  const Bytes content(static_cast<const uint8_t*>(mapped), size);
  const Result<uint32_t> abi = readPluginAbi(content);
  if (!abi) return abi.failure();
  noteLoadedFile(path, file);
  if (*abi == MQ_PLUGIN_ABI) return openHandle(path, content, library);
  return notLoadable(
      fmt::format("it is built for plugin ABI {}, but this mq needs ABI {}; rebuild it with this mq's "
                  "<mq/plugin.h>",
                  *abi, MQ_PLUGIN_ABI));
}

template <class Table>
Result<void> copyTable(const Table* from, Table& into, std::string_view type, size_t bytesMin) {
  if (from == nullptr) return {};
  if (from->size < bytesMin) {
    return notLoadable(fmt::format("its {0} has size {1}, but ABI {2} needs at least {3}; set .size = sizeof({0})",
                                   type, from->size, MQ_PLUGIN_ABI, bytesMin));
  }
  std::memcpy(&into, from, std::min<size_t>(from->size, sizeof into));
  return {};
}

Result<void> checkRequiredFields(const Library& library) {
  const mq_segment_store& store = library.store;
  const bool hasNoStore = store.size == 0, hasNoPolicy = library.policy.size == 0;
  const std::pair<std::string_view, bool> fields[] = {
      {"mq_plugin.name", library.plugin.name != nullptr},
      {"mq_plugin.version", library.plugin.version != nullptr},
      {"mq_segment_store.schemes", hasNoStore || (store.schemes != nullptr && *store.schemes != nullptr)},
      {"mq_segment_store.open", hasNoStore || store.open != nullptr},
      {"mq_segment_store.put", hasNoStore || store.put != nullptr},
      {"mq_segment_store.get", hasNoStore || store.get != nullptr},
      {"mq_segment_store.remove", hasNoStore || store.remove != nullptr},
      {"mq_segment_store.list", hasNoStore || store.list != nullptr},
      {"mq_retention_policy.name", hasNoPolicy || library.policy.name != nullptr},
      {"mq_retention_policy.decide", hasNoPolicy || library.policy.decide != nullptr},
      {"mq_record_decoder.name", library.decoder.size == 0 || library.decoder.name != nullptr},
      {"mq_record_decoder.magic", library.decoder.magic_length == 0 || library.decoder.magic != nullptr},
      {"mq_record_decoder.decode", library.decoder.size == 0 || library.decoder.decode != nullptr},
  };
  for (const auto& [name, isSet] : fields)
    if (!isSet) return notLoadable(fmt::format("{} is required, but it is null", name));
  for (const char* name : {library.plugin.name, library.policy.name, library.decoder.name}) {
    if (name != nullptr && !isValidPluginName(name))
      return notLoadable(
          fmt::format("the name {} must have 1 to 64 lower-case letters, digits, '-' or '_'", quoteShort(name)));
  }
  return {};
}

PluginInfo infoOfLibrary(const Library& library, const std::string& path) {
  PluginInfo info{.name = library.plugin.name,
                  .version = lineFromPlugin(library.plugin.version),
                  .description = lineFromPlugin(library.plugin.description),
                  .path = path,
                  .retentionPolicy = lineFromPlugin(library.policy.name),
                  .recordDecoder = lineFromPlugin(library.decoder.name),
                  .checksPasswords = library.authenticator.check_password != nullptr,
                  .checksTokens = library.authenticator.check_token != nullptr};
  for (const char* const* scheme = library.store.schemes; scheme != nullptr && *scheme != nullptr; ++scheme)
    info.storeSchemes.push_back(lineFromPlugin(*scheme));
  for (const mq_setting* setting = library.plugin.settings; setting != nullptr && setting->name != nullptr; ++setting)
    info.settings.push_back({lineFromPlugin(setting->name), lineFromPlugin(setting->help)});
  return info;
}

// Runs the library's code.
Result<Library> openLibrary(const std::string& path) {
  Library library;
  const Result<void*> handle = checkAndOpen(path, library);
  if (!handle) return handle.failure();
  const auto entry = reinterpret_cast<decltype(&mq_plugin_entry)>(::dlsym(*handle, "mq_plugin_entry"));
  if (entry == nullptr)
    return notLoadable("the symbol mq_plugin_entry is missing; MQ_PLUGIN() of <mq/plugin.h> defines it");
  const mq_plugin* plugin = entry();
  if (plugin == nullptr) return notLoadable("mq_plugin_entry() returned null");

  Result<void> valid = copyTable(plugin, library.plugin, "mq_plugin", kPluginBytesMin);
  if (valid) valid = copyTable(library.plugin.segment_store, library.store, "mq_segment_store", kStoreBytesMin);
  if (valid) valid = copyTable(library.plugin.retention_policy, library.policy, "mq_retention_policy", kPolicyBytesMin);
  if (valid)
    valid = copyTable(library.plugin.authenticator, library.authenticator, "mq_authenticator", kAuthenticatorBytesMin);
  if (valid) valid = copyTable(library.plugin.record_decoder, library.decoder, "mq_record_decoder", kDecoderBytesMin);
  if (valid) valid = checkRequiredFields(library);
  if (!valid) return valid.failure();
  library.info = infoOfLibrary(library, path);
  return library;
}

}  // namespace

Result<Library> loadLibrary(const std::string& path, Duration timeout) {
  const std::string shownPath = escapeText(path);
  auto explained = [&](std::string_view reason) { return fmt::format("cannot load plugin {}: {}", shownPath, reason); };

  const auto library = std::make_shared<Result<Library>>();
  const auto caller = std::make_shared<Caller>(shownPath, nullptr);
  const Outcome outcome =
      caller->run({.name = "loading", .isAtStart = true}, "", {timeout}, [path, library](Invocation&) {
        *library = openLibrary(path);
        return MQ_OK;
      });
  // A constructor that hangs or throws leaves the dynamic linker locked, and exit() would wait for that lock.
  if (!outcome.ok()) exitWithLine(explained(outcome.message));
  if (!*library) return notLoadable(explained(library->failure().message));
  return *library;
}

}  // namespace mq::plugin
