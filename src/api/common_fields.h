// The arguments and result fields that many routes share, and the paging of lists.
#pragma once
#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include <fmt/ranges.h>

#include "api/route.h"
#include "base/bytes.h"

namespace mq::api {

inline constexpr int64_t kNameBytesMax = 32767;  // the longest string of Kafka's protocol

inline constexpr Field kTopicArgument = field("topic", text(1, 249), "The name of the topic.");
inline constexpr Field kPartitionArgument = field("partition", integer(0, INT32_MAX), "The number of the partition.");
inline constexpr Field kGroupArgument = field("group", text(1, kNameBytesMax), "The id of the group.");
inline constexpr Field kTransactionArgument = field("transaction", text(1, kNameBytesMax), "The transactional id.");
inline constexpr Field kBrokerArgument = field("broker", integer(0, INT32_MAX), "The node id of the broker.");

// Every route that changes something has these two.
inline constexpr Field kDryRunArgument =
    optional("dry_run", boolean(), "Check the request and show its effect, but change nothing.", "false");
inline constexpr Field kDryRunResult = field("dry_run", boolean(), "Whether nothing was changed.");

inline constexpr Field kInputWarningsResult =
    optional("warnings", listOf(text()), "Present if the request is valid, but probably not what was meant.");

// A list has the arguments `limit` and `after`, and its result has `items`, `total` and `next`.
inline constexpr Field kLimitArgument = optional("limit", integer(1, 1000), "The most items on a page.", "100");
inline constexpr Field kAfterArgument = optional("after", text(), "The value of `next` from the previous page.");
inline constexpr Field kContainsArgument =
    optional("contains", text(0, kNameBytesMax), "List only the items whose name contains this text.");
inline constexpr Field kTotalResult = field("total", integer(0), "The number of items on all pages.");
inline constexpr Field kNextResult = field("next", text().orNull(), "Pass it as `after` for the next page, if any.");
// A result that several brokers contribute to is incomplete without some of them, and says so.
inline constexpr Field kUnavailableResult =
    field("unavailable_brokers", listOf(integer()), "The brokers that did not answer. Their part is missing.");

// The value of `unavailable_brokers` for the replies of Call::askBrokers().
inline Json failedBrokers(const std::vector<BrokerReply>& replies) {
  Json brokers = Json::array();
  for (const BrokerReply& reply : replies)
    if (!reply.result) brokers.push_back(reply.broker.value());
  return brokers;
}

// Whether the name passes the argument `contains`.
inline bool isListed(const Call& call, std::string_view name) {
  return !call.has("contains") || name.find(call.text("contains")) != std::string_view::npos;
}

// A key for pageOf() that sorts as the number does. The number must not be negative.
inline std::string numberKey(int64_t number) { return fmt::format("{:019}", number); }
// A key for pageOf() that sorts as the bytes do, and that JSON and URLs carry unchanged.
inline std::string bytesKey(std::string_view bytes) { return fmt::format("{:02x}", fmt::join(asBytes(bytes), "")); }

// A key that sorts by topic and then by partition. The space sorts before every character of a topic's name.
inline std::string partitionKey(const std::string& topic, int32_t partition) {
  return topic + ' ' + numberKey(std::max(partition, 0));
}

// Returns the page that the call asks for. Sets `total` and `next` of `result`, and makes `items` an empty list.
// `items` are sorted by keyOf(item), a unique string. So a page stays right when items come and go between requests.
template <class Item, class KeyOf>
std::span<const Item> pageOf(const Call& call, const std::vector<Item>& items, KeyOf keyOf, Json& result) {
  auto first = items.begin();
  if (call.has("after")) {
    const std::string_view after = call.text("after");
    first = std::ranges::partition_point(items, [&](const Item& item) { return keyOf(item) <= after; });
  }
  const auto last = first + std::min<int64_t>(items.end() - first, call.integer("limit"));
  result["items"] = Json::array();
  result["total"] = items.size();
  result["next"] = last == items.end() ? Json() : Json(keyOf(*(last - 1)));
  return {first, last};
}

}  // namespace mq::api
