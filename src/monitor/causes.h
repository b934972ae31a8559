// The table of causes. The ranking reads it, and mq-causes(7) is printed from it. Pure.
#pragma once
#include <algorithm>
#include <ranges>
#include <string_view>

namespace mq::monitor {

// Blanks separate the words of a list.
struct Cause {
  enum class Role : unsigned char {
    plain,
    risk,    // does no harm until something else fails
    hidden,  // its rule cannot see the harm, so it takes the severity of its symptoms
    global,  // explains its symptoms whatever their subject is
    effect,  // a measurement that does not tell why
  };
  std::string_view names, severities;
  std::string_view section = {};  // that begins with this row
  Role role = Role::plain;
  std::string_view basis = {};     // of all of its findings; see Finding::basis
  std::string_view explains = {};  // causes, and errors of clients
  std::string_view meaning = {};
};

inline constexpr Cause kCauseTable[] = {
#include "monitor/causes.def"
};

inline bool hasWord(std::string_view list, std::string_view word) {
  return list.contains(word) &&
         std::ranges::any_of(std::views::split(list, ' '), [&](auto one) { return std::string_view(one) == word; });
}

// Most conditions, and the causes of a newer broker, get an empty row.
inline Cause causeNamed(std::string_view name) {
  const auto* const row = std::ranges::find_if(kCauseTable, [&](const Cause& one) { return hasWord(one.names, name); });
  return row == std::end(kCauseTable) ? Cause() : *row;
}

}  // namespace mq::monitor
