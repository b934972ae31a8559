// The pages of man/reference/ that come from the tables of commands and routes. A test compares them with the files.
#pragma once
#include <map>
#include <string>

namespace mq::cli {

// File name ("mq-topic-create.1.md") to content: one for each command, group and help topic, and mq.1.md.
std::map<std::string, std::string> manualPages();

std::string apiRoutesPage();  // mq-api-routes(7)
std::string causesPage();     // mq-causes(7)

}  // namespace mq::cli
