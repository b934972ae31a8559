// Reads files of declarations, and the passwords that they name. Problems are printed, and end the command with a usage
// error.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace mq::admin {
struct Declarations;
}
namespace mq::config {
struct BrokerSettings;
}

namespace mq::cli {

struct LoadedDeclarations {
  std::shared_ptr<const admin::Declarations> declared;
  std::vector<std::string> notices;
  std::string emptyFile;  // one that adds nothing, if there is one
};

// A user whose password is in the node's own settings.
struct GivenUser {
  std::string origin, name, password;
};

// A path may be a directory. A topic that asks for more than `replicasMax` gets that number, with a notice.
LoadedDeclarations loadDeclarations(const std::vector<std::string>& paths, int32_t replicasMax,
                                    const std::string& topicList = "", const std::vector<GivenUser>& users = {});
// Those of apply.files and apply.topics, and the users, checked against the node's settings.
LoadedDeclarations loadStartDeclarations(const config::BrokerSettings& settings, const std::vector<GivenUser>& users,
                                         int32_t replicasMax);

}  // namespace mq::cli
