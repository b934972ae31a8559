// The module "link": copies the records of linked topics from their sources.
#include "api/group_survey.h"
#include "broker/link_status.h"
#include "broker/module.h"
#include "link/copier.h"

namespace mq::broker {
namespace {

class LinkModule final : public Module {
 public:
  using Module::Module;

  Co<void> serve() override {
    std::map<std::string, std::shared_ptr<replica::Throttle>> throttles;
    for (const auto& [name, table] : node_.options.config.linkTables())
      throttles[name] = std::make_shared<replica::Throttle>();
    auto make = [this, throttles, fetchers = std::make_shared<Budget>(UINT64_MAX)](Shard& shard, ShardBase& base) {
      auto findReaders = [this, &shard](std::vector<std::string> topics) {
        return shard.call(0, [this, topics = std::move(topics)]() -> kj::Promise<Result<link::GroupReaders>> {
          if (node_.api != nullptr) return api::findReaders(*node_.api, topics);
          return Result<link::GroupReaders>(Failure(Error::brokerNotAvailable, "this broker is starting or stopping"));
        });
      };
      link::CopierOptions options{node_.id,  node_.options.config, {shard, *node_.controller},
                                  throttles, findReaders,          fetchers};
      auto copier =
          std::make_unique<link::Copier>(shard, std::move(options), base.feed, *node_.partitions[shard.index()]);
      showCopier(shard, node_.id, *copier, base);
      return copier;
    };
    co_await node_.buildOnShards(node_.copiers, std::move(make));
  }

  Co<void> interrupt() override {
    co_await node_.onShards(node_.copiers, [](link::Copier& copier) { copier.stop(); });
  }
};

}  // namespace

std::unique_ptr<Module> makeLinkModule(NodeParts& node) { return std::make_unique<LinkModule>(node); }

}  // namespace mq::broker
