// The table of routes as an OpenAPI 3.1 document.
#pragma once
#include <string>
#include <string_view>

namespace mq::http {

std::string openApiText(std::string_view version);  // any thread may call it

}  // namespace mq::http
