// The rows of `mq link`.
#pragma once
#include "cli/client/client.h"

namespace mq::cli {

std::vector<Command> linkStatusCommands();
std::vector<Command> linkChangeCommands();
std::vector<Command> linkCutoverCommands();

std::vector<std::string> linkNames(Client& client);  // those that exist or are configured, for completion

}  // namespace mq::cli
