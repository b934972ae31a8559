// Tries the rules of <mq/plugin.h> on a plugin's extension points, for `mq plugin check`.
#pragma once
#include <functional>

#include "plugin/plugin_set.h"

namespace mq::plugin {

struct ContractOptions {
  Duration timeout = 10s;  // of each call
  // Receives each rule as soon as it is tried. An empty problem means that the plugin keeps the rule.
  std::function<void(std::string_view rule, const std::string& problem)> report;
};

// Writes only below `folder`, which must not exist, and removes what it has written.
void checkStoreContract(SegmentStore& store, const std::string& folder, const ContractOptions& options);
// Without an argument, a policy that requires one gets "1", which is both a number and a name.
void checkPolicyContract(RetentionPolicy& policy, const std::optional<std::string>& given,
                         const ContractOptions& options);
// `random` is text that no real user name, password or token equals.
void checkAuthenticatorContract(Authenticator& authenticator, const std::string& random,
                                const ContractOptions& options);
// The samples are values that must decode. `isJson` checks a text.
void checkDecoderContract(RecordDecoder& decoder, const std::vector<std::string>& samples,
                          bool (*isJson)(std::string_view), const ContractOptions& options);

}  // namespace mq::plugin
