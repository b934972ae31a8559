#include "coordinator/namesakes.h"

#include <algorithm>

namespace mq::coordinator {

void Namesakes::follow(const metadata::Image& image, const metadata::Delta& delta) {
  // A controller can answer for a moment after its successor has begun.
  if (latest_.epoch != image.epoch()) latest_ = {};
  for (const metadata::TopicRef& topic : delta.deleted) {
    if (image.wasDeleted(topic->id)) continue;
    if (Deletion& deletion = deletions_[topic->id]; !deletion.isReused || deletion.isCertain())
      deletion = {image.offset(), latest_};
    formerOwners_[topic->name] = topic->id;
  }
  for (const metadata::TopicRef& topic : delta.created) noteOwner(*topic);
  // A snapshot can skip the whole life of a topic.
  for (const TopicId& id : delta.keptTopics)
    if (const metadata::KeptTopicRef kept = image.keptTopic(id)) noteOwner(*kept->topic);
}

void Namesakes::noteOwner(const metadata::Topic& topic) {
  const auto former = formerOwners_.find(topic.name);
  if (former == formerOwners_.end() || former->second == topic.id) return;
  Deletion& deletion = deletions_.at(former->second);
  deletion.isReused = true;
  hasDoubts_ |= !deletion.isCertain();
}

void Namesakes::addLoaded(const metadata::Image& image, const std::string& name, const TopicId& topic) {
  if (!deletions_.try_emplace(topic, Deletion{.offset = image.offset(), .confirmed = {}}).second) return;
  formerOwners_[name] = topic;
  if (const metadata::TopicRef live = image.topic(name)) noteOwner(*live);
  // A namesake that was deleted before this topic was created has none of its commits.
  const metadata::KeptTopicRef own = image.keptTopic(topic);
  for (const auto& [id, kept] : image.keptTopics())
    if (!own || kept->deleted > own->topic->created) noteOwner(*kept->topic);
}

void Namesakes::confirm(const MetadataConfirmation& confirmation, const metadata::Image& image) {
  if (confirmation.epoch != image.epoch() || confirmation.asked < latest_.asked) return;
  latest_ = confirmation;
  for (auto& [id, deletion] : deletions_)
    if (!deletion.isReused) deletion.confirmed = confirmation;
}

Namesakes::Verdict Namesakes::judge(const TopicId& topic, Instant lastCommit) const {
  const auto found = deletions_.find(topic);
  if (found == deletions_.end()) return Verdict::certain;
  const Deletion& deletion = found->second;
  if (deletion.isCertain() || lastCommit < deletion.confirmed.asked) return Verdict::certain;
  return deletion.isReused ? Verdict::doubtful : Verdict::undecided;
}

void Namesakes::forgetDecided() {
  std::erase_if(deletions_, [](const auto& row) { return row.second.isReused || row.second.isCertain(); });
  std::erase_if(formerOwners_, [this](const auto& row) { return !deletions_.contains(row.second); });
  hasDoubts_ = false;
}

}  // namespace mq::coordinator
