// A set of brokers, or of the names of records, in one byte.
#pragma once
#include <bit>
#include <cstdint>
#include <vector>

#include "base/types.h"

namespace mq::model {

using Node = uint8_t;
inline constexpr Node kBrokersMax = 4, kNobody = 7;

struct Set {
  uint8_t bits = 0;

  static Set of(int member) { return {static_cast<uint8_t>(1 << member)}; }
  static Set firstOnes(int count) { return {static_cast<uint8_t>((1 << count) - 1)}; }
  static Set of(const std::vector<NodeId>& nodes) {
    Set set;
    for (const NodeId node : nodes) set.put(node.value());
    return set;
  }

  bool has(int member) const { return (bits >> member & 1) != 0; }
  bool isEmpty() const { return bits == 0; }
  int size() const { return std::popcount(bits); }
  void put(int member, bool isIn = true) { *this = isIn ? *this | of(member) : *this - of(member); }
  void erase(int member) { put(member, false); }
  Set operator|(Set other) const { return {static_cast<uint8_t>(bits | other.bits)}; }
  Set operator&(Set other) const { return {static_cast<uint8_t>(bits & other.bits)}; }
  Set operator-(Set other) const { return {static_cast<uint8_t>(bits & ~other.bits)}; }
  bool operator==(const Set&) const = default;

  // A set is its own iterator: the members that are left.
  Set begin() const { return *this; }
  Set end() const { return {}; }
  Node operator*() const { return static_cast<Node>(std::countr_zero(bits)); }
  void operator++() { bits &= bits - 1; }

  Set where(auto matches) const {
    Set found;
    for (const Node member : *this) found.put(member, matches(member));
    return found;
  }
  std::vector<NodeId> nodes() const {
    std::vector<NodeId> list;
    for (const Node node : *this) list.emplace_back(node);
    return list;
  }
};

}  // namespace mq::model
