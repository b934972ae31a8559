#include "api/controller_survey.h"

#include "api/broker_survey.h"
#include "api/cluster_access.h"
#include "api/routes/tables.h"
#include "api/service.h"

namespace mq::api {

using admin::NodeFacts;
template <>
inline constexpr auto kMembers<NodeFacts::Directory> = std::array{
    member<&NodeFacts::Directory::path>("path"), member<&NodeFacts::Directory::totalBytes>("total"),
    member<&NodeFacts::Directory::usableBytes>("free"), member<&NodeFacts::Directory::isBelowFloor>("below_floor")};
template <>
inline constexpr auto kMembers<NodeFacts> = std::array{member<&NodeFacts::id>("id"),
                                                       member<&NodeFacts::unreachable>("unreachable"),
                                                       member<&NodeFacts::version>("version"),
                                                       member<&NodeFacts::rack>("rack"),
                                                       member<&NodeFacts::conditions>("conditions"),
                                                       member<&NodeFacts::directories>("directories")};

namespace {

Co<NodeFacts> surveyController(Call& call, NodeId id) {
  const peer::ApiCall question{.route = std::string(kOwnSurveyRoute), .arguments = "{}"};
  const Result<std::string> text = co_await call.service.options().forward(id, question, kBrokerTimeout);
  Result<NodeFacts> answer = text ? decoded<NodeFacts>(parseJson(*text)) : text.failure();
  if (!answer) co_return NodeFacts{.id = id.value(), .unreachable = answer.failure().message};
  if (answer->version == call.service.options().version) answer->version.clear();
  co_return std::move(*answer);
}

Reply answerControllerSurvey(Call& call) {
  const std::vector<NodeFacts> controllers = co_await surveyControllers(call);
  co_return Json{{"items", encoded(controllers)}};
}

constexpr Route kControllerSurveyRoutes[] = {
    {.name = kControllerSurveyRoute, .isOnKafkaPort = true, .handle = answerControllerSurvey}};

}  // namespace

Co<std::vector<NodeFacts>> surveyControllers(Call& call) {
  std::vector<NodeFacts> controllers;
  if (!call.service.options().forward || !isAllowedOnCluster(call, admin::Operation::describe)) co_return controllers;
  const metadata::ImageRef image = call.context.feed().image();
  std::map<NodeId, kj::Promise<NodeFacts>> pending;
  for (const auto* members : {&image->voters(), &image->observers()})
    for (const metadata::Voter& member : *members)
      if (image->broker(member.id) == nullptr) pending.emplace(member.id, surveyController(call, member.id));
  for (auto& asked : pending) {
    NodeFacts node = co_await asked.second;
    // An observer without an answer may be a broker that has not registered yet, or that was just removed.
    if (!node.directories.empty() || std::ranges::count(image->voters(), asked.first, &metadata::Voter::id) > 0)
      controllers.push_back(std::move(node));
  }
  co_return controllers;
}

std::string controllerAnswer(const NodeFacts& own) { return jsonText(encoded(own)); }

std::vector<NodeFacts> controllersIn(std::string_view answerOfBroker) {
  return decoded<std::vector<NodeFacts>>(parseJson(answerOfBroker), "items").value_or(std::vector<NodeFacts>());
}

std::span<const Route> controllerSurveyRoutes() { return kControllerSurveyRoutes; }

}  // namespace mq::api
