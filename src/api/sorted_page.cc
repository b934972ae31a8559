#include "api/sorted_page.h"

#include <map>
#include <set>

#include "admin/context.h"
#include "api/json_text.h"
#include "api/list_cache.h"
#include "runtime/pace.h"

namespace mq::api {
namespace {

constexpr int64_t kItemsPerSortStep = 2000;
constexpr size_t kSortedAheadBytesMax = 8_MiB;  // of the items that are kept for later pages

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

// The items of a list that follow a cursor, as far as they fit.
struct SortedItems {
  std::optional<SortKey> after;
  std::map<SortKey, std::string, SortOrder> texts;
  std::optional<SortKey> firstLeftOut = std::nullopt;
  Json result = {};  // its other fields

  size_t size() const { return texts.size(); }
  bool hasPage(const SortKey& cursor, size_t limit) const {
    if (after && texts.key_comp()(cursor, *after)) return false;
    auto item = texts.upper_bound(cursor);
    return !firstLeftOut || std::ranges::advance(item, static_cast<ptrdiff_t>(limit), texts.end()) == 0;
  }
};

Co<Result<SortedItems>> sortItems(const Route& route, Call& call, std::optional<SortKey> after) {
  const SortOrder precedes{call.flag("descending")};
  const auto limit = static_cast<size_t>(call.integer("limit"));
  const size_t bytesMax = after ? kSortedAheadBytesMax : 0;
  SortedItems sorted{after, std::map<SortKey, std::string, SortOrder>(precedes)};
  std::set<int32_t> unavailable;
  int64_t total = 0;
  size_t bytes = 0;
  Json arguments = unsortedArguments(call);
  Json& result = sorted.result;
  Pace pace(call.context.shard());
  do {
    Call step{call.service, call.context, call.principal, arguments, nullptr, call.memory};
    Result<Json> part = co_await route.handle(step);
    if (!part) co_return part.failure();
    result = std::move(*part);
    unavailable.merge(result.value("unavailable_brokers", std::set<int32_t>()));
    for (const Json& item : result.at("items")) {
      SortKey key{item.value(call.text("sort"), Json()), total++};
      if ((!after || precedes(*after, key)) && (!sorted.firstLeftOut || precedes(key, *sorted.firstLeftOut)))
        bytes += sorted.texts.emplace(std::move(key), printedJson(item)).first->second.capacity();
      while (sorted.size() > limit && bytes > bytesMax) {
        const auto last = sorted.texts.extract(std::prev(sorted.texts.end()));
        bytes -= last.mapped().capacity();
        sorted.firstLeftOut = last.key();
      }
      if (pace.isDue()) co_await pace.pause();
    }
    arguments["after"] = result.at("next");
  } while (!result.at("next").is_null());

  result["items"] = Json::array();
  result["total"] = total;
  if (!unavailable.empty()) result["unavailable_brokers"] = unavailable;
  co_return std::move(sorted);
}

}  // namespace

Reply sortedPage(const Route& route, Call& call) {
  const std::optional<SortKey> after = call.has("after") ? parseSortCursor(call.text("after")) : std::nullopt;
  if (call.has("after") && !after)
    co_return Failure(Error::invalidRequest, "The field 'after' must be 'next' of a page with the same 'sort'.");
  const auto limit = static_cast<size_t>(call.integer("limit"));
  CachedList<SortedItems> sorted(call, route.name);
  if (!sorted || !after || !sorted->hasPage(*after, limit)) {
    Result<SortedItems> found = co_await sortItems(route, call, after);
    if (!found) co_return found.failure();
    const bool isComplete = found->result.value("unavailable_brokers", Json::array()).empty();
    sorted.set(std::move(*found), isComplete);
  }
  Json result = sorted->result;
  Json& page = result.at("items");
  auto item = after ? sorted->texts.upper_bound(*after) : sorted->texts.begin();
  for (; item != sorted->texts.end() && page.size() < limit; ++item) page.push_back(finishedJson(item->second));
  if (item != sorted->texts.end() || sorted->firstLeftOut) result["next"] = sortCursorOf(std::prev(item)->first);
  co_return std::move(result);
}

}  // namespace mq::api
