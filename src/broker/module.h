// A module is a part of a node that its roles select. modules.cc has the table of all of them.
//
// The node takes all of its modules through one step before it begins the next. Every step is called on shard 0.
#pragma once
#include <memory>
#include <string_view>
#include <vector>

#include "broker/node_parts.h"

namespace mq::broker {

class Module {
 public:
  // A constructor only reserves addresses and checks settings. The data directory is not open yet.
  explicit Module(NodeParts& node) : node_(node) {}
  virtual ~Module() noexcept(false) {}
  KJ_DISALLOW_COPY(Module);

  // The start, in the order of the table.
  virtual Co<void> build() { co_return; }    // constructs its objects; there is no controller yet
  virtual Co<void> join() { co_return; }     // the metadata is current, but no shard has seen it
  virtual Co<void> recover() { co_return; }  // every shard has the metadata
  virtual Co<void> serve() { co_return; }    // the logs are open
  virtual Co<void> describe(Serving& serving) { co_return; }

  // The stop. It also follows a start that ended at any point, so a module must expect its objects to be missing.
  virtual Co<void> leave() { co_return; }      // in order: hands its work over to other nodes
  virtual Co<void> interrupt() { co_return; }  // in order: ends the waits of pending requests
  virtual Co<void> drain() { co_return; }      // in reverse: finishes pending work
  virtual Co<void> close() { co_return; }      // in reverse: flushes and closes

 protected:
  NodeParts& node_;
};

struct ModuleRow {
  std::string_view name;
  bool (*isSelected)(const config::BrokerSettings&);
  std::vector<std::string_view> needs;  // earlier rows, besides "controller" or "metadata", of which every node has one
  std::unique_ptr<Module> (*make)(NodeParts&);
};

// The modules of a node with these settings, in the order of their construction.
std::vector<ModuleRow> modulesFor(const config::BrokerSettings& settings);

bool needsTlsModule(const config::BrokerSettings& settings);
std::unique_ptr<Module> makeTlsModule(NodeParts& node);
std::unique_ptr<Module> makeHttpModule(NodeParts& node);
std::unique_ptr<Module> makeMetadataModule(NodeParts& node);
std::unique_ptr<Module> makeLoginsModule(NodeParts& node);
std::unique_ptr<Module> makeStorageModule(NodeParts& node);
std::unique_ptr<Module> makeReplicationModule(NodeParts& node);
std::unique_ptr<Module> makeCoordinatorModule(NodeParts& node);
std::unique_ptr<Module> makeShareModule(NodeParts& node);
std::unique_ptr<Module> makeTierModule(NodeParts& node);
std::unique_ptr<Module> makeLinkModule(NodeParts& node);
std::unique_ptr<Module> makeKafkaModule(NodeParts& node);
std::unique_ptr<Module> makeApiModule(NodeParts& node);
std::unique_ptr<Module> makeSurveyModule(NodeParts& node);
std::unique_ptr<Module> makeLinkSyncModule(NodeParts& node);
std::unique_ptr<Module> makeApplyModule(NodeParts& node);

}  // namespace mq::broker
