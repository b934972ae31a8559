#include "cli/pipes/late_spans.h"

#include <algorithm>

#include "cli/client/trouble.h"
#include "cli/formats/record.h"

namespace mq::cli {
namespace {

Spans resolveEach(Client& client, const PartitionsByTopic& partitions, const LateSpans::Resolve& resolve) {
  Spans spans;
  client.forEach(partitions, [&](const auto& topic) { spans.merge(resolve(client, topic.first, topic.second)); });
  return spans;
}

}  // namespace

Spans LateSpans::start(Client& client, const PartitionsByTopic& wanted, Resolve resolve, bool needsAll) {
  Leaders leaders = reachLeaders(client, wanted);
  const bool waits = needsAll || leaders.reachable.empty();
  for (const auto& [topic, partitions] : leaders.unreachable)
    for (const int32_t index : partitions)
      waits ? leaders.reachable[topic].push_back(index) : void(missing_.insert({topic, index}));
  resolve_ = std::move(resolve);
  problem_ = leaders.problem;
  if (!missing_.empty()) client_ = std::make_shared<Client>(client.options());
  return resolveEach(client, leaders.reachable, resolve_);
}

Spans LateSpans::takeResolved() {
  Spans spans;
  if (attempt_ && attempt_->isDone()) {
    try {
      std::tie(spans, problem_) = attempt_->take();
    } catch (const CommandError& error) {
      if (isFinal(error)) throw;
      problem_ = error.message;
      client_->disconnect();
    }
    attempt_.reset();
    for (const auto& entry : spans) missing_.erase(entry.first);
    if (missing_.empty()) client_.reset();
  }
  if (attempt_ || missing_.empty()) return spans;
  PartitionsByTopic wanted;
  for (const TopicPartition& at : missing_) wanted[at.topic].push_back(at.partition);
  attempt_.emplace([client = client_, wanted, resolve = resolve_] {
    client->pause(kShortWait);
    const Leaders leaders = reachLeaders(*client, wanted);
    return std::pair(resolveEach(*client, leaders.reachable, resolve), leaders.problem);
  });
  return spans;
}

}  // namespace mq::cli
