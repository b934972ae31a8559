// The client id of a person who looks at the cluster through the JSON API.
#pragma once
#include <string_view>

namespace mq::security {

// The console asks for all that a screen can show, and leaves out what is denied. So a denial of this client is a line
// of the audit log, but no incident: no application is failing. No application would choose this id.
inline constexpr std::string_view kOnlookerClientId = "mq-api (console)";

}  // namespace mq::security
