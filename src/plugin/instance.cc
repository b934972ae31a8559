#include "plugin/instance.h"

#include <algorithm>

#include "base/escape.h"

namespace mq::plugin {
namespace {

Result<void> checkSettingNames(const Library& library, const Settings& settings) {
  if (library.plugin.settings == nullptr) return {};
  std::vector<std::string_view> known;
  known.reserve(library.info.settings.size());
  for (const SettingInfo& setting : library.info.settings) known.push_back(setting.name);
  for (const auto& [name, value] : settings) {
    if (std::ranges::find(known, name) != known.end()) continue;
    return failure(Error::invalidConfig, "[plugins.{}]: unknown setting {}; the plugin has {}{}", library.info.name,
                   quoteShort(name), known.empty() ? "no settings" : "these: ", fmt::join(known, ", "));
  }
  return {};
}

}  // namespace

Instance::Instance(Library library, Settings settings, const LogFunction& logFunction)
    : mq_host{.size = sizeof(mq_host), .version = MQ_HOST_VERSION},
      library_(std::move(library)),
      settings_(std::move(settings)),
      caller_(std::make_shared<Caller>(library_.info.name, logFunction)) {
  setting = [](const mq_host* host, const char* name) -> const char* {
    const Settings& all = static_cast<const Instance*>(host)->settings_;
    const auto found = name == nullptr ? all.end() : all.find(name);
    return found == all.end() ? nullptr : found->second.c_str();
  };
  log = [](const mq_host* host, mq_log_level level, const char* message) {
    const auto severity = static_cast<Severity>(std::clamp<mq_log_level>(level, MQ_LOG_DEBUG, MQ_LOG_ERROR));
    static_cast<const Instance*>(host)->caller_->log(severity, lineFromPlugin(message));
  };
}

Result<std::shared_ptr<Instance>> Instance::open(Library library, Settings settings, const LoadOptions& options) {
  if (Result<void> known = checkSettingNames(library, settings); !known) return known.failure();
  auto instance = std::make_shared<Instance>(std::move(library), std::move(settings), options.log);
  instance->self_ = instance;
  if (instance->library_.plugin.open == nullptr) return instance;

  const Outcome outcome =
      instance->caller_->run({.name = "open", .isAtStart = true}, "", {options.timeout}, [instance](Invocation& call) {
        return instance->library_.plugin.open(instance.get(), &call, &instance->state_);
      });
  if (outcome.ok()) return instance;
  instance->caller_->stop();
  instance->self_ = nullptr;
  const PluginInfo& info = instance->library_.info;
  return failure(Error::invalidConfig, "cannot open plugin {} ({}): {}", info.name, escapeText(info.path),
                 outcome.message);
}

void Instance::close() {
  caller_->stop();
  if (!caller_->drain()) return;
  caller_->runDetached({.name = "close"}, [self = shared_from_this()](Invocation&) {
    if (self->library_.plugin.close != nullptr) self->library_.plugin.close(self->state_);
    self->self_ = nullptr;
    return MQ_OK;
  });
  caller_->drain();
}

}  // namespace mq::plugin
