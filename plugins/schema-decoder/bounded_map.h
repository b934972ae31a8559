// BoundedMap: a cache that drops its oldest entries when their weights exceed a limit.
#pragma once
#include <stddef.h>

#include <deque>
#include <map>

namespace mq::schemas {

template <class Key, class Value>
class BoundedMap {
 public:
  explicit BoundedMap(size_t weightMax) : weightMax_(weightMax) {}

  const Value* find(const Key& key) const {
    const auto found = values_.find(key);
    return found == values_.end() ? nullptr : &found->second;
  }

  // An entry that is replaced keeps its age and its weight.
  void put(const Key& key, Value value, size_t weight) {
    if (!values_.insert_or_assign(key, std::move(value)).second) return;
    for (weight_ += weight; weight_ > weightMax_ && !order_.empty(); order_.pop_front()) {
      values_.erase(order_.front().first);
      weight_ -= order_.front().second;
    }
    order_.emplace_back(key, weight);
  }

 private:
  const size_t weightMax_;
  size_t weight_ = 0;
  std::map<Key, Value> values_;
  std::deque<std::pair<Key, size_t>> order_;
};

}  // namespace mq::schemas
