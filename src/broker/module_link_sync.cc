// The module "link-sync": copies the topics, settings, ACLs, quotas and group offsets of the links.
#include "broker/link_status.h"
#include "broker/module.h"
#include "kafka/server.h"
#include "link/sync.h"

namespace mq::broker {
namespace {

class LinkSyncModule final : public Module {
 public:
  using Module::Module;

  Co<void> serve() override {
    auto sync = std::make_unique<link::Sync>(*node_.servers[0]);
    node_.linkSync = sync.get();
    showLinkSync(*sync, *node_.shards[0]);
    node_.first.atEnd([sync = std::move(sync)] {});
    co_return;
  }

  Co<void> interrupt() override {
    if (node_.linkSync != nullptr) std::exchange(node_.linkSync, nullptr)->stop();
    co_return;
  }
};

}  // namespace

std::unique_ptr<Module> makeLinkSyncModule(NodeParts& node) { return std::make_unique<LinkSyncModule>(node); }

}  // namespace mq::broker
