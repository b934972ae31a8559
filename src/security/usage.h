// UsageTable: the bytes that each principal has written to each topic and read from it, on one shard.
//
//   audit-usage: principal=User:bob resource=Topic:orders bytes_in=81920 bytes_out=0
//
// A line has the bytes since the previous line of its pair, so the lines add up to the total. A pair gets one at its
// first use, then at most one an hour, and one when it is evicted or the node stops. The totals by principal are
// metrics.
//
// Counting for a known pair allocates nothing. The timer runs only while some bytes are in no line yet.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "metrics/registry.h"
#include "runtime/later.h"
#include "security/principal.h"

namespace mq::security {

class UsageTable {
 public:
  struct Options {
    std::function<std::string(const TopicId&)> nameOfTopic;
    bool logsAnonymous = false;
    size_t pairsMax = 10'000;
    size_t principalsMax = 1'000;  // with metrics of their own; later ones share those of "other"
  };

  // Only a stop writes lines faster than this. A full table needs under an hour at this rate.
  static constexpr Duration kLineEvery = 100ms;
  static constexpr int kBurstLines = 100;
  static constexpr Duration kPairEvery = std::chrono::hours(1);

  UsageTable(Shard& shard, metrics::Registry& registry, Options options);
  KJ_DISALLOW_COPY(UsageTable);

  void countIn(const Principal& principal, const TopicId& topic, uint64_t bytes) { count(principal, topic, bytes, 0); }
  void countOut(const Principal& principal, const TopicId& topic, uint64_t bytes) { count(principal, topic, 0, bytes); }
  // Writes the lines that are not due yet, for a stop.
  Co<void> flush();

  size_t size() const { return rows_.size(); }  // at most pairsMax + principalsMax + 1

 private:
  struct Totals {
    metrics::PrincipalMetrics counters;
    metrics::Registration shown;
  };
  using TotalsByPrincipal = std::map<std::string, Totals, std::less<>>;

  // The topic comes first, so a search compares only the names of that topic's principals.
  using Key = std::pair<TopicId, std::string>;
  using KeyView = std::pair<TopicId, std::string_view>;
  struct KeyLess : std::less<> {
    bool operator()(const KeyView& a, const KeyView& b) const { return a < b; }
  };
  struct Row;
  using Queue = std::multimap<Instant, Row*>;  // by the earliest time of the row's next line
  struct Row {
    const Key* key = nullptr;
    std::string topic;
    metrics::PrincipalMetrics* totals = nullptr;
    uint64_t bytesIn = 0, bytesOut = 0;  // since its last line
    Queue::iterator place;               // in unwritten_ if it has bytes, and otherwise in written_
  };

  void count(const Principal& principal, const TopicId& topic, uint64_t bytesIn, uint64_t bytesOut);
  TotalsByPrincipal::value_type& totalsOf(std::string_view principal);
  Row& rowOf(const KeyView& key);
  Row& addRow(const KeyView& key, std::string topic, Totals& totals);
  bool makeRoom();
  bool mayWriteLine() const { return nextLineAt_ <= shard_.now(); }
  void writeFirstLine();
  void writeDueLines();
  void setAlarm();

  Shard& shard_;
  metrics::Registry& registry_;
  const Options options_;
  TotalsByPrincipal totals_;  // never shrinks, because a sum over shards must not fall
  std::map<Key, Row, KeyLess> rows_;
  Queue unwritten_, written_;
  Instant nextLineAt_ = Instant::min();
  Alarm alarm_{shard_, [this] { writeDueLines(); }};
};

}  // namespace mq::security
