// The rows of `mq link`.
#pragma once
#include "cli/client/client.h"

namespace mq::cli {

std::vector<Command> linkStatusCommands();
std::vector<Command> linkChangeCommands();
std::vector<Command> linkCutoverCommands();

std::vector<std::string> linkNames(Client& client);  // those that exist or are configured, for completion

// These warn if the topic is a copy, so that its link undoes the change.
void warnIfLinkOverwrites(Client& client, const std::string& topic, std::vector<std::string> settings);
void warnIfLinkCopiesAgain(Client& client, const std::string& topic);

}  // namespace mq::cli
