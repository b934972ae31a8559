// PluginSet: the plugins of one process. Any thread may use it. The base class is the empty set; loadPlugins() in
// plugin/loader.h returns the real one, and a simulation overrides what it needs.
//
// Pool jobs capture the shared pointers, which keep their plugin open.
#pragma once
#include <memory>
#include <string_view>
#include <vector>

#include "plugin/authenticator.h"
#include "plugin/retention_policy.h"
#include "plugin/segment_store.h"

namespace mq::plugin {

class RecordDecoder;

struct OpenedStore : Outcome {
  std::shared_ptr<SegmentStore> store;
};

struct CallStats {
  uint64_t calls = 0;
  uint64_t failures = 0;  // includes the hung calls; excludes cancelled calls, missing keys and rejected logins
  uint64_t hung = 0;      // calls that are past their deadline and have not returned
  bool failing = false;   // the latest call of some operation failed, within the last minute
  std::string lastError;
};

struct SettingInfo {
  std::string name;
  std::string help;
};

struct PluginInfo {
  std::string name;
  std::string version;
  std::string description;
  std::string path;
  std::vector<std::string> storeSchemes;
  std::string retentionPolicy;  // its name; empty if the plugin has none
  std::string recordDecoder;    // likewise
  bool checksPasswords = false;
  bool checksTokens = false;
  std::vector<SettingInfo> settings;
  CallStats stats;
};

class PluginSet {
 public:
  virtual ~PluginSet() = default;

  // Opens the store with the plugin that serves the URL's scheme. It blocks like any call, but needs no network.
  virtual OpenedStore openStore(const Call& call, std::string_view url) {
    return {{Status::refused, "no plugin is loaded; see mq help plugin"}};
  }

  // The remaining functions do not block.

  // The policy with this name, or of the plugin with this name. Null if there is none.
  virtual std::shared_ptr<RetentionPolicy> retentionPolicy(std::string_view name) { return nullptr; }
  // The login check of the plugin with this name. Null if there is none.
  virtual std::shared_ptr<Authenticator> authenticator(std::string_view plugin) { return nullptr; }
  virtual std::vector<std::shared_ptr<RecordDecoder>> recordDecoders() { return {}; }  // by the name of the plugin
  virtual std::vector<PluginInfo> describe() const { return {}; }
  // Makes running and later calls return `tryAgain` at once, so that the pools can end.
  virtual void stop() {}
};

}  // namespace mq::plugin
