// These tests link a broker without api/ and http/, which the process tests and the simulation cover.
#include "api/explain/question.h"
#include "api/group_survey.h"
#include "api/key_store_trial.h"
#include "broker/module.h"

namespace mq::broker {

std::unique_ptr<Module> makeApiModule(NodeParts& node) { return std::make_unique<Module>(node); }
std::unique_ptr<Module> makeHttpModule(NodeParts& node) { return std::make_unique<Module>(node); }
std::unique_ptr<Module> makeSurveyModule(NodeParts& node) { return std::make_unique<Module>(node); }

}  // namespace mq::broker

namespace mq::api {

Co<Result<std::string>> answerQuestion(Service&, security::Principal, wire::ExplainRequest) {
  co_return Error::unsupportedVersion;
}

Co<std::vector<int64_t>> highWatermarksOf(Service&, std::vector<TopicPartition>) { co_return {}; }

Co<Result<void>> checkNoGroups(Service&, security::Principal, std::string) { co_return Error::unsupportedVersion; }

Co<Result<link::GroupReaders>> findReaders(Service&, std::vector<std::string>) { co_return Error::unsupportedVersion; }

Co<Result<void>> tryKeyStores(Service&, security::Principal, metadata::ConfigResource, metadata::Configs) {
  co_return Error::unsupportedVersion;
}

}  // namespace mq::api
