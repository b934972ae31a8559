#include "link/proposer.h"

namespace mq::link {

void Proposer::add(Request::Kind kind, replica::Partition& replica, Request::Partition change,
                   metadata::StopReason reason, std::string detail) {
  constexpr size_t kDetailBytesMax = 1000;  // it may quote the source
  if (!replica.asLink().topic()) return;
  change.index = replica.id().partition;
  if (change.leaderEpoch == kNoLeaderEpoch) change.leaderEpoch = replica.leaderEpoch();
  Topic& topic = queued_[{replica.asLink().topic()->link, kind, reason}][replica.name().topic];
  if (topic.id != replica.id().topic) topic = {replica.id().topic, detail.substr(0, kDetailBytesMax), {}};
  topic.partitions[change.index] = change;
}

void Proposer::send() {
  if (!tasks_.isEmpty()) return;
  for (const auto& [key, topics] : std::exchange(queued_, {})) {
    const auto& [link, kind, reason] = key;
    Request request{.kind = kind, .link = {.name = link}, .broker = self_};
    for (const auto& [name, topic] : topics) {
      request.topics.push_back({.name = name, .id = topic.id, .reason = reason, .detail = topic.detail});
      for (const auto& [index, change] : topic.partitions) request.topics.back().partitions.push_back(change);
      if (kind == Request::Kind::stop) shard_.log().error("link-stopped", "{}", topic.detail);
    }
    tasks_.add(controller_.alterLink(std::move(request)).then([this](const Result<void>& done) {
      if (!done) shard_.log().warning("link-change-failed", "{}; it is tried again", done.failure().message);
    }));
  }
}

}  // namespace mq::link
