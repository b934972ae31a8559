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

// The shortest window of these topics, or that of the brokers' defaults if there are none.
admin::RestoreWindow askRestoreWindow(Client& client, const std::vector<std::string>& topics, bool isTrim = false);
// Says in each effect whether it can be undone. `topic` is empty for the brokers' defaults.
void addWayBack(Client& client, const std::string& topic, std::vector<admin::Effect>& effects);

// A question would stop a script on a terminal, which nothing tells from a typed command.
void warnOf(const std::vector<admin::Effect>& effects);
inline constexpr Flag kUnneededYes = {.name = "yes", .shortNames = "y", .help = "not needed: the command does not ask"};

}  // namespace mq::cli
