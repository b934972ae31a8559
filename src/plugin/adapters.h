// The host's interfaces on top of a plugin's C tables. The adapters check what the plugin returns.
#pragma once
#include "plugin/instance.h"

namespace mq::plugin {

// An instance, and the set that would close it when it is destroyed.
struct InstanceRef {
  std::shared_ptr<PluginSet> set;
  std::shared_ptr<Instance> instance;
};

OpenedStore openPluginStore(const InstanceRef& plugin, const Call& call, std::string_view url);
std::shared_ptr<RetentionPolicy> pluginPolicy(InstanceRef plugin);
std::shared_ptr<Authenticator> pluginAuthenticator(InstanceRef plugin);
std::shared_ptr<RecordDecoder> pluginDecoder(InstanceRef plugin);

}  // namespace mq::plugin
