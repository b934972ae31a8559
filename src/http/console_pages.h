// Serves the console's files at /console/. They hold no data, so they need no login.
#pragma once
#include <optional>

#include "http/exchange.h"

namespace mq::http {

// The file or the redirect that the request's path means; none if the path is not the console's.
std::optional<Answer> consolePage(const Request& request);

}  // namespace mq::http
