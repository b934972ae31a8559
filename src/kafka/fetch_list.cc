#include "kafka/fetch_list.h"

#include <algorithm>

#include "kafka/plain_batches.h"

namespace mq::kafka {

size_t FetchEntry::bytes() const { return plain ? plain->bytes : found.length; }

void FetchEntry::leaveOut() {
  found.length = 0;
  found.growth = 0;
  found.file.reset();
  found.aborted.clear();
  found.hasMore = true;
  plain = nullptr;
}

void FetchEntry::fail(Error error) {
  found = {.error = error};
  isCurrent = false;
  isNamed = true;
}

void FetchList::begin(FetchTerms terms) {
  numberAtBegin_ = lastNumber_;
  hasAdvanced_ = false;
  if (std::exchange(isEnded_, false) && terms == terms_) return;
  terms_ = std::move(terms);
  for (auto& [tag, entry] : entries_) {
    entry.leaveOut();
    entry.isCurrent = false;
    entry.isNamed = true;
    activate(entry);
  }
}

void FetchList::activate(FetchEntry& entry) {
  if (!std::exchange(entry.isActive, true)) active_.push_back(&entry);
}

void FetchList::name(FetchWish wish, bool isWholeList) {
  const auto known = byTarget_.find({wish.topic, wish.id, wish.partition});
  FetchEntry* entry = known == byTarget_.end() ? nullptr : known->second;
  if (entry == nullptr) {
    const uint64_t number = ++lastNumber_;
    entry = &entries_.emplace_hint(entries_.end(), number, FetchEntry{std::move(wish), number, number, number})->second;
    byTarget_.emplace(FetchTarget{entry->wish.topic, entry->wish.id, entry->wish.partition}, entry);
  } else {
    FetchWish& kept = entry->wish;
    // Only the partition can judge an epoch, or an offset outside of what it has shown.
    const bool isInRange = wish.from >= entry->found.logStart && wish.from <= readableEnd(*entry);
    entry->isCurrent &= wish.currentLeaderEpoch == kept.currentLeaderEpoch &&
                        wish.lastFetchedEpoch == kept.lastFetchedEpoch &&
                        (wish.from == kept.from || (isInRange && wish.lastFetchedEpoch == kNoLeaderEpoch));
    hasAdvanced_ |= wish.from > kept.from;
    kept.from = wish.from;
    kept.bytesMax = wish.bytesMax;
    kept.currentLeaderEpoch = wish.currentLeaderEpoch;
    kept.lastFetchedEpoch = wish.lastFetchedEpoch;
    if (isWholeList && entry->position <= numberAtBegin_) entry->position = ++lastNumber_;
  }
  entry->isNamed = true;
  activate(*entry);
}

void FetchList::forget(const FetchTarget& target) {
  const auto known = byTarget_.find(target);
  if (known == byTarget_.end()) return;
  forgotten_.push_back(known->second->tag);
  byTarget_.erase(known);
}

void FetchList::forgetUnnamed() {
  // The client's order counts, unless it reads on after a response that had no room for some partition.
  if (!wasCutShort_ || !hasAdvanced_)
    for (FetchEntry* entry : active_) entry->rank = entry->position;
  if (lastNumber_ - numberAtBegin_ == size()) return;
  for (const auto& [tag, entry] : entries_)
    if (entry.position <= numberAtBegin_) forget({entry.wish.topic, entry.wish.id, entry.wish.partition});
}

void FetchList::removeForgotten() {
  if (forgotten_.empty()) return;
  for (const uint64_t tag : forgotten_) entries_.at(tag).isActive = false;
  std::erase_if(active_, [](const FetchEntry* entry) { return !entry->isActive; });
  for (const uint64_t tag : std::exchange(forgotten_, {})) entries_.erase(tag);
}

std::vector<FetchEntry*>& FetchList::active() {
  removeForgotten();
  return active_;
}

Offset FetchList::readableEnd(const FetchEntry& entry) const {
  const bool isCommitted = terms_.isolation == replica::Isolation::readCommitted;
  return isCommitted ? entry.found.lastStableOffset : entry.found.highWatermark;
}

void FetchList::followAcls(uint64_t version) {
  if (std::exchange(aclVersion_, version) == version) return;
  for (auto& [tag, entry] : entries_) {
    entry.isNamed = true;
    activate(entry);
  }
}

void FetchList::takeNews(replica::NewsList delivered) {
  for (replica::PartitionNews& news : subscription_.takeNews(std::move(delivered))) {
    const auto listed = entries_.find(news.partition->tag);
    if (listed == entries_.end() || listed->second.partition != news.partition) continue;
    FetchEntry& entry = listed->second;
    activate(entry);
    const bool hadAll = entry.found.length > 0 ? !entry.found.hasMore : entry.wish.from >= readableEnd(entry);
    entry.newBytes = entry.isCurrent && hadAll ? std::optional(entry.found.length + news.bytes) : std::nullopt;
    entry.isCurrent = false;
    if (news.fetched) take(entry, std::move(*news.fetched));
  }
}

void FetchList::take(FetchEntry& entry, replica::Fetched fetched) {
  entry.found = std::move(fetched);
  entry.isCurrent = !entry.found.isUrgent() && !entry.found.isPending();
  entry.isNamed |= entry.found.error != Error::none;
  entry.newBytes.reset();
}

void FetchList::dropRecords() {
  if (isEnded_) return;
  for (FetchEntry* entry : active()) entry->leaveOut();
}

void FetchList::end() {
  isEnded_ = true;
  wasCutShort_ = std::ranges::any_of(active(), [](auto* entry) { return entry->bytes() == 0 && entry->found.hasMore; });
  std::erase_if(active(), [this](FetchEntry* entry) {
    if (entry->bytes() > 0) entry->rank = ++lastNumber_;
    entry->leaveOut();
    entry->found.hasMore = false;
    entry->measured = {};
    entry->isActive = entry->isNamed || !entry->isCurrent || entry->wish.from < readableEnd(*entry);
    return !entry->isActive;
  });
}

}  // namespace mq::kafka
