// The headers that nearly every file reads, precompiled. No file may rely on it for its includes.
#pragma once
#include <charconv>
#include <cmath>
#include <deque>
#include <mutex>
#include <ranges>
#include <variant>

#include <fmt/ranges.h>

#include "base/check.h"
#include "base/precompiled.h"
#include "runtime/coro.h"
#include "runtime/precompiled.h"
#include "runtime/tasks.h"
