// The actions of the Tier request. A long command is a series of short requests, so that it can show its progress and
// needs no state on the broker.
#pragma once
#include <cstdint>
#include <string_view>

namespace mq::tier {

enum class Action : int8_t {
  // request fields -> response fields
  status,           // topic (empty: all) -> partitions that the broker leads, and those without a leader
  list,             // topic, partition -> objects
  verify,           // topic, partition, offset (-1 at first) -> objects that were checked, nextOffset
  collectGarbage,   // validateOnly, offset (most deletions; at least 1,000) -> objects to delete, notes
  survey,           // sourceCluster (zero: all) -> sources, objects (the prefixes of topics without a name)
  restoreSettings,  // sourceCluster, validateOnly -> notes
  restoreTopic,     // sourceCluster, sourceTopic, topic, adopt, skipMissing, validateOnly -> partitions, notes, existed
                    // also keepAll, wholeCluster -> keptAll
                    // with validateOnly, kafkaStorageError together with partitions: the broker may not write
  groupOffsets,     // sourceCluster -> offsets, notes
  claim,            // validateOnly -> notes
  discard,          // topic, partition, which must be discardable; validateOnly
};

// The values of TierObject::state.
inline constexpr std::string_view kObjectOk = "ok";
inline constexpr std::string_view kObjectMissing = "missing";
inline constexpr std::string_view kObjectDamaged = "damaged";

}  // namespace mq::tier
