// The guard of the commands whose change can delete or reorder records (admin/plans/effects.h).
#pragma once
#include <string>
#include <vector>

#include "admin/plans/effects.h"
#include "cli/client/config_admin.h"
#include "wire/describe_configs_response.h"

namespace mq::cli {

config::Entry entryOf(const wire::DescribeConfigsResponse::DescribeConfigsResourceResult& described);

// Reads the present settings only if the changes can have an effect. What cannot be read counts as unknown.
std::vector<admin::Effect> effectsOfSettings(Client& client, const Resource& resource, const SettingChanges& changes);

void warnOf(const std::vector<admin::Effect>& effects);
// An interactive shell makes each command the leader of a process group, and a script does not.
bool isTypedAtTerminal();
// Whether guard() will ask: in a typed command, without --yes and --dry-run.
bool asksAbout(const Arguments& arguments, const std::vector<admin::Effect>& effects);
// Warns of each effect, and ends the command if it asks and the answer is no. So a script keeps its exit code.
void guard(const Arguments& arguments, const std::vector<admin::Effect>& effects);

}  // namespace mq::cli
