// The route that tells a client who it is. It is the only one that answers without a login.
#pragma once
#include <string_view>

namespace mq::api {

inline constexpr std::string_view kSessionRoute = "session.get";

}  // namespace mq::api
