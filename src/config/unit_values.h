// Which unit a setting's name implies, and values that are written with another unit.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/error.h"

namespace mq::config {

// "ms", "seconds", "minutes", "hours" or "bytes". Empty if the setting is neither a duration nor a size.
std::string_view unitOfSetting(std::string_view name);

// `text` in that unit. Nullopt if the setting has no unit or `text` is not a number followed by letters.
std::optional<Result<int64_t>> parseWithUnit(std::string_view name, std::string_view text);

}  // namespace mq::config
