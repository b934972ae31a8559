// The module "survey": tells the brokers what `mq doctor` needs to know of a dedicated controller.
#include "api/controller_survey.h"
#include "broker/module.h"

namespace mq::broker {
namespace {

class SurveyModule final : public Module {
 public:
  using Module::Module;

  Co<void> build() override {
    node_.peerHandlers.on(peer::kCallApi, [this](const peer::ApiCall& call) { return answer(call.route); });
    co_return;
  }

 private:
  Co<Result<std::string>> answer(std::string route) {
    if (route != api::kOwnSurveyRoute)
      co_return failure(Error::brokerNotAvailable, "Node {} does not have the role broker.", node_.id);
    admin::NodeFacts own{.id = node_.id.value(), .version = node_.options.version};
    if (!node_.settings.rack.empty()) own.rack = node_.settings.rack;
    own.conditions = co_await node_.conditionTexts(node_.first);
    const storage::DirectoryUsage usage = node_.directory().usage();
    own.directories.push_back({.path = node_.options.dataDirectory,
                               .totalBytes = static_cast<int64_t>(usage.totalBytes),
                               .usableBytes = static_cast<int64_t>(usage.availableBytes),
                               .isBelowFloor = node_.directory().shortage() != DiskShortage::none});
    co_return api::controllerAnswer(own);
  }
};

}  // namespace

std::unique_ptr<Module> makeSurveyModule(NodeParts& node) { return std::make_unique<SurveyModule>(node); }

}  // namespace mq::broker
