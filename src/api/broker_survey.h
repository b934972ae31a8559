// Asks brokers for what only they know about themselves. A part that the principal may not see is left out.
#pragma once
#include <optional>
#include <vector>

#include "admin/cluster.h"
#include "admin/diagnosis.h"
#include "api/route.h"
#include "api/typed_json.h"

namespace mq::api {

template <>
inline constexpr auto kMembers<metrics::Condition> =
    std::array{member<&metrics::Condition::name>("name"), member<&metrics::Condition::isProblem>("is_problem"),
               member<&metrics::Condition::summary>("summary"), member<&metrics::Condition::items>("items")};

// The version and the supported features always come.
struct SurveyParts {
  bool conditions = false;
  bool disk = false;
  bool settings = false;   // those that `mq doctor` compares
  bool addresses = false;  // the conditions also cover advertised addresses that may work only from outside
};

struct SurveyedBroker {
  admin::NodeFacts facts;  // with what the metadata says, also if the broker did not answer
  std::optional<admin::DiskSummary> disk;
  bool hasAnswered = false;
};

// The broker must be registered. A fenced one is not asked.
Co<SurveyedBroker> surveyBroker(Call& call, NodeId id, SurveyParts parts);
// All registered brokers at once, by id.
Co<std::vector<SurveyedBroker>> surveyBrokers(Call& call, SurveyParts parts);

Json silentBrokers(std::span<const SurveyedBroker> brokers);  // for `unavailable_brokers`

}  // namespace mq::api
