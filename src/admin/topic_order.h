// The order of lists that may be shortened: users' topics must not be hidden behind internal ones.
#pragma once
#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>
#include <vector>

namespace mq::admin {

// Keeps the order within both parts. std::stable_partition would, but clang warns inside libstdc++ 12's version of it.
template <class T, class IsInternal>
void moveInternalLast(std::vector<T>& items, IsInternal isInternal) {
  std::vector<T> users, internal;
  for (T& item : items) (std::invoke(isInternal, item) ? internal : users).push_back(std::move(item));
  std::ranges::move(internal, std::back_inserter(users));
  items = std::move(users);
}

}  // namespace mq::admin
