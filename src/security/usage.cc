#include "security/usage.h"

#include <algorithm>
#include <array>

#include "base/escape.h"
#include "security/audit.h"

namespace mq::security {

namespace {

// No principal and no topic can have these names.
constexpr std::string_view kOtherPrincipals = "other";
constexpr std::string_view kOtherTopics = "*";

constexpr Duration kFlushPause = 10ms;  // after each burst, so that the log's reader can keep up

}  // namespace

UsageTable::UsageTable(Shard& shard, metrics::Registry& registry, Options options)
    : shard_(shard), registry_(registry), options_(std::move(options)) {}

void UsageTable::count(const Principal& principal, const TopicId& topic, uint64_t bytesIn, uint64_t bytesOut) {
  if (bytesIn + bytesOut == 0) return;
  const std::string_view name = std::string_view(principal.name).substr(0, kAuditValueBytesMax);
  const bool isLogged = (options_.logsAnonymous || name != kAnonymous) && shard_.log().enabled(LogLevel::info);
  Row* const row = isLogged ? &rowOf({topic, name}) : nullptr;
  metrics::PrincipalMetrics& totals = row != nullptr ? *row->totals : totalsOf(name).second.counters;
  totals.bytesIn.add(bytesIn);
  totals.bytesOut.add(bytesOut);
  if (row == nullptr) return;
  if (row->bytesIn + row->bytesOut == 0) {
    row->place = unwritten_.insert(written_.extract(row->place));
    setAlarm();
  }
  row->bytesIn += bytesIn;
  row->bytesOut += bytesOut;
}

UsageTable::TotalsByPrincipal::value_type& UsageTable::totalsOf(std::string_view principal) {
  if (const auto known = totals_.find(principal); known != totals_.end()) return *known;
  const auto [added, isNew] =
      totals_.try_emplace(std::string(totals_.size() < options_.principalsMax ? principal : kOtherPrincipals));
  if (isNew) added->second.shown = registry_.add(added->second.counters, {.value = distinctUtf8(added->first)});
  return *added;
}

// A pair without room counts in a row for its principal's other topics. There are as few of those as there are totals.
UsageTable::Row& UsageTable::rowOf(const KeyView& key) {
  if (const auto known = rows_.find(key); known != rows_.end()) return known->second;
  auto& [principal, totals] = totalsOf(key.second);
  if (makeRoom()) return addRow(key, options_.nameOfTopic(key.first), totals);
  const KeyView otherTopics(kZeroUuid, principal);
  const auto known = rows_.find(otherTopics);
  return known != rows_.end() ? known->second : addRow(otherTopics, std::string(kOtherTopics), totals);
}

UsageTable::Row& UsageTable::addRow(const KeyView& key, std::string topic, Totals& totals) {
  auto& [storedKey, row] = *rows_.try_emplace(Key(key.first, key.second)).first;
  row = {.key = &storedKey,
         .topic = std::move(topic),
         .totals = &totals.counters,
         .place = written_.emplace(shard_.now(), &row)};
  return row;
}

// Rows without bytes go first, because they need no line.
bool UsageTable::makeRoom() {
  while (rows_.size() >= options_.pairsMax) {
    if (written_.empty()) {
      if (!mayWriteLine()) return false;
      writeFirstLine();
    }
    rows_.erase(rows_.find(*written_.begin()->second->key));
    written_.erase(written_.begin());
  }
  return true;
}

void UsageTable::writeFirstLine() {
  Queue::node_type first = unwritten_.extract(unwritten_.begin());
  Row& row = *first.mapped();
  const std::array<LogField, 4> fields = {{{"principal", row.key->second},
                                           {"resource", "Topic:" + row.topic},
                                           {"bytes_in", std::to_string(std::exchange(row.bytesIn, 0))},
                                           {"bytes_out", std::to_string(std::exchange(row.bytesOut, 0))}}};
  shard_.log().writeFields(LogLevel::info, "audit-usage", fields);
  const Instant now = shard_.now();
  first.key() = now + kPairEvery;
  row.place = written_.insert(std::move(first));
  nextLineAt_ = std::max(nextLineAt_, now - (kBurstLines - 1) * kLineEvery) + kLineEvery;
}

void UsageTable::writeDueLines() {
  while (!unwritten_.empty() && unwritten_.begin()->first <= shard_.now() && mayWriteLine()) writeFirstLine();
  if (!unwritten_.empty()) setAlarm();
}

void UsageTable::setAlarm() { alarm_.set(std::max({unwritten_.begin()->first, nextLineAt_, shard_.now()})); }

Co<void> UsageTable::flush() {
  for (int lines = 1; !unwritten_.empty(); ++lines) {
    writeFirstLine();
    if (lines % kBurstLines == 0) co_await shard_.after(kFlushPause);
  }
  alarm_.stop();
}

}  // namespace mq::security
