// Precompiled for api/, where nearly every file builds JSON. No file may rely on it for its includes.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <kj/async.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/types.h"
#include "runtime/shard.h"
