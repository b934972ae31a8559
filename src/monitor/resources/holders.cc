#include "monitor/resources/holders.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/escape.h"

namespace mq::monitor {
namespace {

constexpr size_t kHolderNameBytesMax = 255;

}  // namespace

void HolderTally::add(std::string_view name, uint64_t amount, std::string_view origin) {
  name = name.substr(0, kHolderNameBytesMax);
  addEntry(namePattern(name), {std::string(name), std::string(origin.substr(0, kHolderNameBytesMax)), amount});
}

void HolderTally::merge(const HolderTally& other) {
  for (const auto& [pattern, entry] : other.entries_) addEntry(pattern, entry);
}

void HolderTally::addEntry(const std::string& pattern, Entry entry) {
  if (const auto known = entries_.find(pattern); known != entries_.end()) {
    known->second.amount += entry.amount;
    if (known->second.name != entry.name) known->second.name.clear();
    if (known->second.origin != entry.origin) known->second.origin.clear();
    return;
  }
  if (entries_.size() == kHoldersMax) {
    std::vector<uint64_t> amounts;
    amounts.reserve(entries_.size());
    for (const auto& row : entries_) amounts.push_back(row.second.amount);
    std::ranges::sort(amounts);
    std::erase_if(entries_, [&](const auto& row) { return row.second.amount <= amounts[kHoldersMax / 2]; });
  }
  entries_.emplace(pattern, std::move(entry));
}

std::vector<Holder> HolderTally::largest() const {
  std::vector<Holder> holders;
  for (const auto& [pattern, entry] : entries_) {
    if (holders.size() == kShown && entry.amount <= holders.back().amount) continue;
    Holder holder{.label = fmt::format("{} {}{}{}", noun_, quoteShort(entry.name.empty() ? pattern : entry.name),
                                       entry.origin.empty() ? "" : " from ", escapeText(entry.origin)),
                  .amount = entry.amount};
    if (kind_ && !entry.name.empty()) holder.subject = Subject{*kind_, entry.name};
    holders.push_back(std::move(holder));
    keepLargest(holders);
  }
  return holders;
}

void keepLargest(std::vector<Holder>& holders) {
  std::erase_if(holders, [](const Holder& holder) { return holder.amount == 0; });
  std::ranges::stable_sort(holders, std::greater(), &Holder::amount);
  holders.resize(std::min(holders.size(), HolderTally::kShown));
}

}  // namespace mq::monitor
