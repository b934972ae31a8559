// Every command's row. Adding a command: write its file, declare its row here, list it in commands.cc.
#pragma once
#include "cli/command.h"

namespace mq::cli {

Command clusterHealthCommand();
Command completionCommand();
Command consumeCommand();
Command doctorCommand();
Command eventsCommand();
Command helpCommand();
Command kcatCommand();
Command produceCommand();
Command recoverCommand();
std::vector<Command> readyCommands();
Command serveCommand();
Command shareRedriveCommand();
Command verifyCommand();
Command versionCommand();
std::vector<Command> aclCommands();
Command aclCheckCommand();
std::vector<Command> benchCommands();
std::vector<Command> brokerCommands();
std::vector<Command> clientCommands();
std::vector<Command> clusterCommands();
std::vector<Command> configCommands();
std::vector<Command> debugCommands();
std::vector<Command> diskCommands();
std::vector<Command> diskAdminCommands();
std::vector<Command> explainCommands();
std::vector<Command> featureCommands();
std::vector<Command> groupChangeCommands();
std::vector<Command> groupCommands();
std::vector<Command> leaderCommands();
std::vector<Command> logCommands();
std::vector<Command> quarantineCommands();
std::vector<Command> pluginCommands();
std::vector<Command> profileCommands();
std::vector<Command> quotaCommands();
std::vector<Command> reassignCommands();
std::vector<Command> restoreCommands();
std::vector<Command> securityCommands();
std::vector<Command> tierCommands();
std::vector<Command> topicRecordCommands();
std::vector<Command> topicCommands();
std::vector<Command> trimCommands();
std::vector<Command> txnChangeCommands();
std::vector<Command> txnCommands();
std::vector<Command> userCommands();

}  // namespace mq::cli
