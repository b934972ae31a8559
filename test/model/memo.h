// A search asks mq's code the same few questions millions of times, so each result is computed once.
#pragma once
#include <array>
#include <bit>
#include <string_view>
#include <unordered_map>

namespace mq::model {

template <auto compute, class Argument>
const auto& memoized(const Argument& argument) {
  static_assert(std::has_unique_object_representations_v<Argument>);
  using Key = std::array<char, sizeof(Argument)>;
  struct Hash {
    size_t operator()(const Key& key) const { return std::hash<std::string_view>()({key.data(), key.size()}); }
  };
  static std::unordered_map<Key, decltype(compute(argument)), Hash> results;
  const auto [found, isNew] = results.try_emplace(std::bit_cast<Key>(argument));
  if (isNew) found->second = compute(argument);
  return found->second;
}

}  // namespace mq::model
