// Manual pages out of the command table, as scdoc source: man/*.1.scd, compared with this by the tidy test.
#pragma once
#include <map>
#include <string>
#include <string_view>

namespace mq::cli {

// File name ("mq-topic-create.1.scd") to content: one for each command, group and help topic, and mq.1.scd.
std::map<std::string, std::string> manualPages();

// mq-api(7) with a fresh list of the routes. What stands before the heading ROUTES is written by hand, and is kept.
std::string withApiRoutes(std::string_view page);

std::string scdocText(std::string_view text);  // escapes what scdoc takes for markup

}  // namespace mq::cli
