// Which topic settings a link copies, and how it reads the values of other products. Pure.
#pragma once
#include <string>
#include <string_view>

namespace mq::link {

// False for unknown settings, and for those that describe a cluster's replicas, disks and object store.
bool isCopiedSetting(std::string_view name);
// Whether a copy without the source's value might delete records that the source keeps.
bool decidesRetention(std::string_view name, bool isCompacted);
// Other products write a negative number for a limit that is off.
std::string valueForMq(std::string_view name, const std::string& value);

}  // namespace mq::link
