// The protocol versions that a link needs of its source, and what does not work without each. Pure.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "metadata/links.h"
#include "wire/descriptor.h"

namespace mq::link {

inline constexpr int16_t kFetchChecksEpoch = 12;
inline constexpr int16_t kListGroupsHasStates = 4;
inline constexpr int16_t kMetadataHasRights = 8;
inline constexpr int16_t kOffsetFetchIsStable = 7;

struct VersionFindings {
  std::vector<std::string> refusals;  // the link cannot work
  std::vector<std::string> limits;    // a later step needs another way
};
// `versionOf` gives the highest version that both sides have, or -1.
VersionFindings checkVersions(const metadata::Link& link,
                              const std::function<int16_t(const wire::Message&)>& versionOf);

}  // namespace mq::link
