#include "api/sorted_page.h"

#include <map>
#include <set>

#include "admin/context.h"
#include "runtime/pace.h"

namespace mq::api {
namespace {

constexpr int64_t kItemsPerSortStep = 2000;

struct SortKey {
  Json value;
  int64_t position = 0;  // in the route's own order, which decides between equal values
};

struct SortOrder {
  bool isDescending;

  bool operator()(const SortKey& a, const SortKey& b) const {
    if (a.value == b.value) return a.position < b.position;
    if (a.value.is_null() || b.value.is_null()) return b.value.is_null();
    return isDescending ? b.value < a.value : a.value < b.value;
  }
};

std::string sortCursorOf(const SortKey& key) { return jsonText(Json::array({key.value, key.position})); }

std::optional<SortKey> parseSortCursor(const std::string& cursor) {
  const Result<Json> pair = parseJson(cursor);
  if (!pair || !pair->is_array() || pair->size() != 2 || !pair->at(1).is_number_integer()) return std::nullopt;
  return SortKey{pair->at(0), pair->at(1).get<int64_t>()};
}

Json unsortedArguments(const Call& call) {
  Json arguments = call.arguments;
  for (const char* name : {"sort", "descending", "after"}) arguments.erase(name);
  arguments["sorted_by"] = call.text("sort");
  arguments["limit"] = kItemsPerSortStep;
  return arguments;
}

}  // namespace

Reply sortedPage(const Route& route, Call& call) {
  const std::optional<SortKey> after = call.has("after") ? parseSortCursor(call.text("after")) : std::nullopt;
  if (call.has("after") && !after)
    co_return Failure(Error::invalidRequest, "The field 'after' must be 'next' of a page with the same 'sort'.");
  const SortOrder precedes{call.flag("descending")};
  const auto limit = static_cast<size_t>(call.integer("limit"));
  std::map<SortKey, Json, SortOrder> page(precedes);
  std::set<int32_t> unavailable;
  int64_t total = 0;
  bool hasMore = false;
  Json arguments = unsortedArguments(call), result;
  Pace pace(call.context.shard());
  do {
    Call step{call.service, call.context, call.principal, arguments, nullptr, call.memory};
    Result<Json> part = co_await route.handle(step);
    if (!part) co_return part.failure();
    result = std::move(*part);
    unavailable.merge(result.value("unavailable_brokers", std::set<int32_t>()));
    for (Json& item : result.at("items")) {
      SortKey key{item.value(call.text("sort"), Json()), total++};
      if (!after || precedes(*after, key)) page.emplace(std::move(key), std::move(item));
      if (page.size() > limit) {
        page.erase(std::prev(page.end()));
        hasMore = true;
      }
      if (pace.isDue()) co_await pace.pause();
    }
    arguments["after"] = result.at("next");
  } while (!result.at("next").is_null());

  result["items"] = Json::array();
  for (auto& entry : page) result["items"].push_back(std::move(entry.second));
  result["total"] = total;
  if (hasMore) result["next"] = sortCursorOf(page.rbegin()->first);
  if (!unavailable.empty()) result["unavailable_brokers"] = unavailable;
  co_return std::move(result);
}

}  // namespace mq::api
