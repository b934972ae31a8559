// A paged list that all brokers contribute to. Each broker returns its own page for the same arguments, and the first
// items of those pages are the cluster's page.
#pragma once
#include <string_view>

#include "api/route.h"

namespace mq::api {

// Asks each broker for `route` with the call's arguments. The route's result is a page, and has `complete`: whether it
// lacks nothing. `key` is the field by which the items are sorted. The result also has `unavailable_brokers`.
Reply joinedPage(Call& call, std::string_view route, std::string_view key);

}  // namespace mq::api
