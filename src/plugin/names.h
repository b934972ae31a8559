// The names that users see and type for plugins and their extension points.
#pragma once
#include "plugin/plugin_set.h"

namespace mq::plugin {

// The extension points as words, such as "segment-store:s3".
std::vector<std::string> providedBy(const PluginInfo& info);
// The state of a plugin's calls, as one word.
inline std::string_view stateName(bool hasHungCalls, bool isFailing) {
  if (hasHungCalls) return "hung";
  return isFailing ? "failing" : "ok";
}
bool isValidPluginName(std::string_view name);

struct PolicyChoice {
  std::string name;
  std::string argument;
};
PolicyChoice parsePolicyChoice(std::string_view setting);  // of retention.policy=NAME[:ARGUMENT]

}  // namespace mq::plugin
