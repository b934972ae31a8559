// A paged list that all brokers contribute to. Each broker returns its own page for the same arguments, and the first
// items of those pages are the cluster's page.
#pragma once
#include <string_view>

#include "api/common_fields.h"
#include "base/escape.h"

namespace mq::api {

// Asks each broker for `route` with the call's arguments. The route's result is a page, and has `complete`: whether it
// lacks nothing. `key` is the field by which the items are sorted. The result also has `unavailable_brokers`.
Reply joinedPage(Call& call, std::string_view route, std::string_view key);

// As pageOf(), for items that are sorted by a name that clients choose. JSON cannot carry every name, so the key is
// distinctUtf8() of it, and the items must show that.
template <class Item, class NameOf>
std::span<const Item> pageByName(const Call& call, std::vector<Item>& items, NameOf nameOf, Json& result) {
  const auto keyOf = [&](const Item& item) { return distinctUtf8(nameOf(item)); };
  const auto isUtf8 = [](std::string_view name) { return validUtf8Length(name) == name.size(); };
  if (!std::ranges::all_of(items, isUtf8, nameOf)) std::ranges::sort(items, {}, keyOf);
  return pageOf(call, items, keyOf, result);
}

}  // namespace mq::api
