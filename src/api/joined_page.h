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

// For items that are sorted by a name that clients choose. JSON cannot carry every name, so the key of a page is
// distinctUtf8() of it, and the items must show that. This function puts them into the order of that key.
template <class Item, class NameOf>
std::vector<Item> inKeyOrder(std::vector<Item> items, NameOf nameOf) {
  const auto isUtf8 = [](std::string_view name) { return validUtf8Length(name) == name.size(); };
  if (!std::ranges::all_of(items, isUtf8, nameOf))
    std::ranges::sort(items, {}, [&](const Item& item) { return distinctUtf8(nameOf(item)); });
  return items;
}

// As pageOf(), for the result of inKeyOrder().
template <class Item, class NameOf>
std::span<const Item> pageByName(const Call& call, const std::vector<Item>& items, NameOf nameOf, Json& result) {
  return pageOf(call, items, [&](const Item& item) { return distinctUtf8(nameOf(item)); }, result);
}

}  // namespace mq::api
