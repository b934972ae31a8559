// The value of a dynamic setting, as events and dry runs show it.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "metadata/image.h"

namespace mq::planner {

// `value` is null if it is not set. A secret gets a placeholder.
std::optional<std::string> shownSetting(metadata::ResourceType type, std::string_view name, const std::string* value);

}  // namespace mq::planner
