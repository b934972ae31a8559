#include "coordinator/pending_offsets.h"

namespace mq::coordinator {

void PendingOffsets::add(ProducerId producer, const Place& place, Offset offset) {
  offset.order = ++lastOrder_;
  auto [at, isNew] = byProducer_[producer].try_emplace(place);
  count(place.group, bytesOf(offset.offset.metadata) - (isNew ? 0 : bytesOf(at->second.offset.metadata)));
  at->second = std::move(offset);
  if (isNew) ++size_;
  byPlace_[place].insert(producer);
}

void PendingOffsets::overtake(const Place& place, uint64_t order) {
  auto found = byPlace_.find(place);
  if (found == byPlace_.end()) return;
  for (ProducerId producer : found->second) {
    Offset& offset = byProducer_.at(producer).at(place);
    if (offset.order < order) offset.isOvertaken = true;
  }
}

void PendingOffsets::overtakeTopic(const Place& place, const TopicId& topicId, uint64_t order) {
  const auto end = byPlace_.upper_bound({place.group, place.topic, INT32_MAX});
  for (auto at = byPlace_.lower_bound({place.group, place.topic, INT32_MIN}); at != end; ++at) {
    for (ProducerId producer : at->second) {
      Offset& offset = byProducer_.at(producer).at(at->first);
      if (offset.order < order && !offset.topicId.isZero() && offset.topicId != topicId) offset.isOvertaken = true;
    }
  }
}

void PendingOffsets::remove(const Place& place) {
  auto found = byPlace_.find(place);
  if (found == byPlace_.end()) return;
  for (ProducerId producer : found->second) {
    auto of = byProducer_.find(producer);
    count(place.group, -bytesOf(of->second.at(place).offset.metadata));
    size_ -= of->second.erase(place);
    if (of->second.empty()) byProducer_.erase(of);
  }
  byPlace_.erase(found);
}

PendingOffsets::Offsets PendingOffsets::take(ProducerId producer) {
  auto found = byProducer_.find(producer);
  if (found == byProducer_.end()) return {};
  Offsets taken = std::move(found->second);
  byProducer_.erase(found);
  size_ -= taken.size();
  for (const auto& [place, offset] : taken) {
    count(place.group, -bytesOf(offset.offset.metadata));
    auto at = byPlace_.find(place);
    at->second.erase(producer);
    if (at->second.empty()) byPlace_.erase(at);
  }
  return taken;
}

PendingOffsets::Places::const_iterator PendingOffsets::firstOf(const std::string& group) const {
  return byPlace_.lower_bound(Place{group, "", INT32_MIN});
}

bool PendingOffsets::has(const std::string& group) const {
  auto first = firstOf(group);
  return first != byPlace_.end() && first->first.group == group;
}

uint64_t PendingOffsets::bytesOfGroup(const std::string& group) const {
  const auto found = bytesByGroup_.find(group);
  return found == bytesByGroup_.end() ? 0 : found->second;
}

void PendingOffsets::count(const std::string& group, int64_t bytes) {
  uint64_t& ofGroup = bytesByGroup_[group];
  ofGroup += static_cast<uint64_t>(bytes);
  if (ofGroup == 0) bytesByGroup_.erase(group);
}

std::vector<PendingOffsets::Place> PendingOffsets::placesOf(const std::string& group) const {
  std::vector<Place> places;
  for (auto at = firstOf(group); at != byPlace_.end() && at->first.group == group; ++at) places.push_back(at->first);
  return places;
}

std::set<TopicId> PendingOffsets::topicsAt(const Place& place) const {
  std::set<TopicId> topics;
  for (const ProducerId producer : byPlace_.at(place)) topics.insert(byProducer_.at(producer).at(place).topicId);
  return topics;
}

}  // namespace mq::coordinator
