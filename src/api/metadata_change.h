// What the routes that change the metadata share.
#pragma once
#include <vector>

#include "api/route.h"
#include "config/setting.h"
#include "metadata/image.h"

namespace mq::api {

// Waits until the other brokers have this broker's metadata and have opened its partitions, for kBrokerTimeout at most.
// So a client's next request sees its change at any broker. A dry run does not wait.
Co<void> whenBrokersCaughtUp(Call& call);

// Changes settings, all or none, and then waits as above. A dry run only checks them.
Co<Result<void>> changeSettings(Call& call, metadata::ConfigResource resource, std::vector<config::Alteration> changes);

// Sets the value, or unsets the setting if there is none.
inline config::Alteration alterationOf(std::string key, std::optional<std::string> value) {
  const config::AlterOp op = value ? config::AlterOp::set : config::AlterOp::remove;
  return {.name = std::move(key), .op = op, .value = std::move(value)};
}

}  // namespace mq::api
