// Where `mq consume --tail` begins.
#include <algorithm>
#include <deque>
#include <set>

#include "cli/pipes/fetcher.h"

namespace mq::cli {

Spans lastRecords(FetchOptions options, Spans spans, size_t count, const std::function<bool(const Record&)>& matches) {
  struct Seen {
    int64_t time, offset;
  };
  std::map<TopicPartition, std::deque<Seen>> tails;
  options.byTime = false;
  // Offsets say little about how many records lie between them: look back in growing steps until there are enough.
  Spans unseen = spans;
  for (auto step = static_cast<int64_t>(count); !unseen.empty(); step = std::min(step, INT64_MAX / 8) * 8) {
    Spans windows;
    for (auto& [at, bounds] : unseen) {
      windows[at] = {std::max(bounds.from, *bounds.to - step), bounds.to};
      bounds.to = windows[at].from;
    }
    std::map<TopicPartition, std::deque<Seen>> found;
    for (Fetcher fetcher(options, windows); const Record* record = fetcher.nextOrEnd();) {
      if (!matches(*record)) continue;
      auto& seen = found[{std::string(record->topic), record->partition}];
      seen.push_back({*record->timestamp, record->offset});
      if (seen.size() > count) seen.pop_front();
    }
    for (const auto& [at, seen] : found) tails[at].insert(tails[at].begin(), seen.begin(), seen.end());
    std::erase_if(unseen, [&](auto& entry) {
      return entry.second.to <= entry.second.from || tails[entry.first].size() >= count;
    });
  }
  std::set<std::pair<int64_t, TopicPartition>> newest;
  for (auto& [at, bounds] : spans) {
    bounds.from = *bounds.to;
    if (!tails[at].empty()) newest.emplace(tails[at].back().time, at);
  }
  for (; count > 0 && !newest.empty(); --count) {
    TopicPartition at = newest.extract(std::prev(newest.end())).value().second;
    auto& seen = tails[at];
    spans[at].from = seen.back().offset;
    seen.pop_back();
    if (!seen.empty()) newest.emplace(seen.back().time, at);
  }
  return spans;
}

}  // namespace mq::cli
