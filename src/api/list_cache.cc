#include "api/list_cache.h"

#include <algorithm>

#include "admin/context.h"
#include "api/service.h"

namespace mq::api {
namespace {

constexpr size_t kCachedItemsMin = 500;
constexpr size_t kCachedListsMax = 8;
constexpr Duration kCachedListLifetime = 5s;

}  // namespace

ListCache::Key::Key(Call& call, std::string_view name, size_t stamp) : version(call.context.image().offset(), stamp) {
  Json filters = call.arguments;
  for (const char* paging : {"after", "limit"}) filters.erase(paging);
  list = jsonText(Json::array({name, std::move(filters)})) +
         fmt::format("{}\n{}\n{}", call.principal.host, call.principal.name, call.principal.alias);
}

std::shared_ptr<const void> ListCache::find(Call& call, const Key& key) {
  std::list<Entry>& entries = call.service.lists().entries_;
  entries.remove_if([&](const Entry& entry) { return entry.key.list == key.list && !call.has("after"); });
  const auto found = std::ranges::find(entries, key, &Entry::key);
  return found == entries.end() ? nullptr : found->list;
}

void ListCache::store(Call& call, const Key& key, std::shared_ptr<const void> list, size_t itemCount) {
  std::list<Entry>& entries = call.service.lists().entries_;
  entries.remove_if([&](const Entry& entry) { return entry.key.list == key.list; });
  if (itemCount < kCachedItemsMin) return;
  if (entries.size() == kCachedListsMax) entries.pop_front();
  Entry& entry = entries.emplace_back(key, std::move(list));
  entry.expiry =
      call.context.shard().after(kCachedListLifetime).then([&entry] { entry.list.reset(); }).eagerlyEvaluate(nullptr);
}

}  // namespace mq::api
