// Asks the dedicated controllers about themselves. They have no Kafka port, so a broker asks on their peer port.
#pragma once
#include <string>
#include <vector>

#include "admin/diagnosis.h"
#include "api/route.h"

namespace mq::api {

// On a broker this route has the answers of all controllers, as `items`. It is the only route of a controller.
inline constexpr std::string_view kControllerSurveyRoute = "controllers.survey";
inline constexpr std::string_view kOwnSurveyRoute = "controllers.describe";  // only a dedicated controller answers it

// None if the principal may not describe the cluster.
Co<std::vector<admin::NodeFacts>> surveyControllers(Call& call);

std::string controllerAnswer(const admin::NodeFacts& own);
std::vector<admin::NodeFacts> controllersIn(std::string_view answerOfBroker);  // none if it has another form

}  // namespace mq::api
