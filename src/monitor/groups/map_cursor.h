// MapCursor: looks keys up in a std::map. The key that follows the previous one costs only one comparison.
#pragma once

namespace mq::monitor {

template <class Map>
class MapCursor {
 public:
  explicit MapCursor(Map& map) : map_(map), next_(map.begin()) {}

  auto* find(const typename Map::key_type& key) {  // null: the map lacks it
    if (next_ == map_.end() || next_->first != key) next_ = map_.find(key);
    return next_ == map_.end() ? nullptr : &(next_++)->second;
  }
  auto& at(const typename Map::key_type& key) {
    auto* value = find(key);
    return value != nullptr ? *value : map_.at(key);
  }

 private:
  Map& map_;
  decltype(map_.begin()) next_;
};

}  // namespace mq::monitor
