// The rows, one line a command; each lives in the file of its command.
#include "cli/commands.h"

#include <algorithm>

#include "cli/admin/group_restore.h"
#include "cli/admin/share_locks.h"
#include "cli/apply/apply_commands.h"
#include "cli/link/link_commands.h"

namespace mq::cli {

const std::vector<Command>& allCommands() {
  static const std::vector<Command> rows = [] {
    std::vector<Command> all = {
        completionCommand(), consumeCommand(), doctorCommand(),  helpCommand(),
        kcatCommand(),       produceCommand(), serveCommand(),   versionCommand(),
        eventsCommand(),     verifyCommand(),  recoverCommand(), shareRedriveCommand(),
    };
    for (auto group :
         {aclCommands(),        benchCommands(), brokerCommands(),      clusterCommands(),   configCommands(),
          featureCommands(),    groupCommands(), groupChangeCommands(), leaderCommands(),    logCommands(),
          reassignCommands(),   topicCommands(), topicRecordCommands(), txnChangeCommands(), txnCommands(),
          debugCommands(),      diskCommands(),  pluginCommands(),      profileCommands(),   trimCommands(),
          quotaCommands(),      userCommands(),  securityCommands(),    tierCommands(),      explainCommands(),
          quarantineCommands(), readyCommands(), clientCommands(),      diskAdminCommands(), restoreCommands()})
      all.insert(all.end(), group.begin(), group.end());
    all.push_back({.path = "share", .summary = "Work with the records of share groups"});
    all.insert(all.end(), {shareLocksCommand(), groupRestoreCommand()});
    all.insert(all.end(), {applyCommand(), exportCommand()});
    for (const auto& group : {linkStatusCommands(), linkChangeCommands(), linkCutoverCommands()})
      all.insert(all.end(), group.begin(), group.end());
    std::sort(all.begin(), all.end(), [](const Command& a, const Command& b) { return a.path < b.path; });
    return all;
  }();
  return rows;
}

}  // namespace mq::cli
