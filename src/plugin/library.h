// Library: one loaded shared object. Loading checks the file, runs its constructors and copies its tables.
// A library is never unloaded, because its threads may still run, and Go's runtime does not support it.
#pragma once
#include <mq/plugin.h>

#include "base/error.h"
#include "plugin/plugin_set.h"

namespace mq::plugin {

// The tables have this version's size. What the plugin does not have is null, so an absent table has size 0.
struct Library {
  PluginInfo info;        // without stats
  bool mapsFile = false;  // the system has refused a private copy
  mq_plugin plugin = {};
  mq_segment_store store = {};
  mq_retention_policy policy = {};
  mq_authenticator authenticator = {};
  mq_record_decoder decoder = {};
};

// A failure's message names the path. If the library's constructors crash or exceed the timeout, this prints
// one line and ends the process with code 1.
Result<Library> loadLibrary(const std::string& path, Duration timeout);

}  // namespace mq::plugin
