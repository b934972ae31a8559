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

// A path may be a directory. A topic that asks for more than `replicasMax` gets that number, with a notice.
LoadedDeclarations loadDeclarations(const std::vector<std::string>& paths, int32_t replicasMax,
                                    const std::string& topicList = "");
// Those of apply.files and apply.topics, checked against the node's settings.
LoadedDeclarations loadStartDeclarations(const config::BrokerSettings& settings, int32_t replicasMax);

}  // namespace mq::cli
