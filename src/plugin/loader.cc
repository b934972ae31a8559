#include "plugin/loader.h"

#include <algorithm>

#include "base/escape.h"
#include "plugin/adapters.h"
#include "plugin/directory.h"

namespace mq::plugin {
namespace {

class LoadedPlugins final : public PluginSet, public std::enable_shared_from_this<LoadedPlugins> {
 public:
  explicit LoadedPlugins(std::string source) : source_(std::move(source)) {}
  ~LoadedPlugins() override {
    for (const auto& instance : instances_) instance->close();
  }

  Result<void> open(Library library, const LoadOptions& options) {
    if (library.mapsFile && options.log)
      options.log(Severity::warning, library.info.name,
                  "the system refuses to load a copy from memory, so overwriting the plugin's file would crash mq; "
                  "replace it only with install or mv");
    const auto table = options.settings.find(library.info.name);
    auto instance =
        Instance::open(std::move(library), table == options.settings.end() ? Settings() : table->second, options);
    if (!instance) return instance.failure();
    instances_.push_back(std::move(*instance));
    return {};
  }

  OpenedStore openStore(const Call& call, std::string_view url) override {
    const size_t end = url.find("://");
    if (end == std::string_view::npos || url.contains('\0'))
      return {{Status::refused, "the URL of a store has the form SCHEME://..., such as s3://BUCKET/PREFIX"}};
    const std::string_view scheme = url.substr(0, end);
    for (const auto& instance : instances_) {
      const std::vector<std::string>& schemes = instance->library().info.storeSchemes;
      if (std::ranges::find(schemes, scheme) != schemes.end())
        return openPluginStore({shared_from_this(), instance}, call, url);
    }
    return {{Status::refused, fmt::format("no plugin in {} serves the URL scheme {}; see mq help plugin",
                                          escapeText(source_), quoteShort(scheme))}};
  }

  std::shared_ptr<RetentionPolicy> retentionPolicy(std::string_view name) override {
    for (const auto& instance : instances_) {
      const PluginInfo& info = instance->library().info;
      if (!info.retentionPolicy.empty() && (info.retentionPolicy == name || info.name == name))
        return pluginPolicy({shared_from_this(), instance});
    }
    return nullptr;
  }

  std::shared_ptr<Authenticator> authenticator(std::string_view plugin) override {
    for (const auto& instance : instances_) {
      const PluginInfo& info = instance->library().info;
      if (info.name == plugin && (info.checksPasswords || info.checksTokens))
        return pluginAuthenticator({shared_from_this(), instance});
    }
    return nullptr;
  }

  std::vector<std::shared_ptr<RecordDecoder>> recordDecoders() override {
    std::vector<std::shared_ptr<RecordDecoder>> decoders;
    for (const auto& instance : instances_)
      if (instance->library().decoder.size > 0) decoders.push_back(pluginDecoder({shared_from_this(), instance}));
    return decoders;
  }

  std::vector<PluginInfo> describe() const override {
    std::vector<PluginInfo> infos;
    for (const auto& instance : instances_) {
      infos.push_back(instance->library().info);
      infos.back().stats = instance->caller().stats();
    }
    return infos;
  }

  void stop() override {
    for (const auto& instance : instances_) instance->caller().stop();
  }

 private:
  const std::string source_;                          // the directory or the file
  std::vector<std::shared_ptr<Instance>> instances_;  // by name; unchanged once the set is handed out
};

// No two plugins may claim one name, URL scheme, policy or decoder.
Result<void> checkForConflicts(const std::vector<Library>& libraries) {
  std::map<std::string, const Library*> owners;
  for (const Library& library : libraries) {
    const PluginInfo& info = library.info;
    std::vector<std::string> claims = {"the name " + info.name};
    for (const std::string& scheme : info.storeSchemes) claims.push_back("the URL scheme " + scheme);
    if (!info.retentionPolicy.empty()) {
      for (const std::string& name : {info.retentionPolicy, info.name})
        claims.push_back("the retention policy " + name);
    }
    if (!info.recordDecoder.empty()) claims.push_back("the record decoder " + info.recordDecoder);
    for (const std::string& claim : claims) {
      const Library* owner = owners.emplace(claim, &library).first->second;
      if (owner == &library) continue;
      return failure(Error::invalidConfig, "the plugins {} and {} both have {}; remove one of them",
                     escapeText(owner->info.path), escapeText(info.path), claim);
    }
  }
  return {};
}

Result<std::shared_ptr<PluginSet>> openLibraries(const std::string& source, std::vector<Library> libraries,
                                                 const LoadOptions& options) {
  auto set = std::make_shared<LoadedPlugins>(source);
  std::ranges::sort(libraries, {}, [](const Library& library) { return library.info.name; });
  for (Library& library : libraries)
    if (Result<void> opened = set->open(std::move(library), options); !opened) return opened.failure();
  return set;
}

}  // namespace

Result<std::shared_ptr<PluginSet>> loadPlugins(const LoadOptions& options) {
  const Result<PluginDirectory> directory = findPluginDirectory(options.directory);
  if (!directory) return directory.failure();
  std::vector<Library> libraries;
  for (const std::string& path : directory->files) {
    if (Result<void> safe = checkPermissions(path); !safe)
      return failure(Error::invalidConfig, "cannot load plugin {}: {}", escapeText(path), safe.failure().message);
    Result<Library> library = loadLibrary(path, options.timeout);
    if (!library) return library.failure();
    libraries.push_back(std::move(*library));
  }
  if (Result<void> distinct = checkForConflicts(libraries); !distinct) return distinct.failure();
  for (const auto& table : options.settings) {
    if (std::ranges::any_of(libraries, [&](const Library& library) { return library.info.name == table.first; }))
      continue;
    return failure(Error::invalidConfig,
                   "[plugins.{}] configures a plugin that is not in {}; install the plugin or remove its settings",
                   escapeText(table.first), escapeText(directory->path));
  }
  return openLibraries(directory->path, std::move(libraries), options);
}

Result<std::shared_ptr<PluginSet>> loadPluginFile(const std::string& path, const LoadOptions& options) {
  Result<Library> library = loadLibrary(path, options.timeout);
  if (!library) return library.failure();
  return openLibraries(path, {std::move(*library)}, options);
}

Result<PluginInfo> inspectPlugin(const std::string& path, Duration timeout) {
  Result<Library> library = loadLibrary(path, timeout);
  if (!library) return library.failure();
  return std::move(library->info);
}

uint32_t pluginAbi() { return MQ_PLUGIN_ABI; }

}  // namespace mq::plugin
