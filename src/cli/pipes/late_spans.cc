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

Spans LateSpans::start(Client& client, const PartitionsByTopic& wanted, Resolve resolve, Needs needs,
                       Resolve resolveLate) {
  Leaders leaders = reachLeaders(client, wanted);
  const bool waits = needs == Needs::all || (needs == Needs::any && leaders.reachable.empty());
  for (const auto& [topic, partitions] : leaders.unreachable)
    for (const int32_t index : partitions)
      waits ? leaders.reachable[topic].push_back(index) : void(missing_.insert({topic, index}));
  resolve_ = resolveLate ? std::move(resolveLate) : resolve;
  problem_->text = leaders.problem;
  if (!missing_.empty()) client_ = std::make_shared<Client>(client.options());
  return resolveEach(client, leaders.reachable, resolve);
}

std::string LateSpans::problem() const {
  const std::scoped_lock lock(problem_->mutex);
  return problem_->text;
}

// It repeats by itself, because the command may be busy with records for a long time. It ends with the LateSpans.
Spans LateSpans::awaitAny(Client& client, const PartitionsByTopic& wanted, const Resolve& resolve,
                          const std::weak_ptr<Problem>& latest) {
  Spans spans;
  while (spans.empty() && !latest.expired()) {
    std::string text;
    client.pause(kShortWait);
    try {
      const Leaders leaders = reachLeaders(client, wanted);
      text = leaders.problem;
      spans = resolveEach(client, leaders.reachable, resolve);
    } catch (const CommandError& error) {
      if (isFinal(error)) throw;
      text = error.message;
      client.disconnect();
    }
    if (const auto problem = latest.lock(); problem && !text.empty()) {
      const std::scoped_lock lock(problem->mutex);
      problem->text = std::move(text);
    }
  }
  return spans;
}

Spans LateSpans::takeResolved() {
  Spans spans;
  if (attempt_ && attempt_->isDone()) {
    spans = attempt_->take();
    attempt_.reset();
    for (const auto& entry : spans) missing_.erase(entry.first);
    if (missing_.empty()) client_.reset();
  }
  if (attempt_ || missing_.empty()) return spans;
  PartitionsByTopic wanted;
  for (const TopicPartition& at : missing_) wanted[at.topic].push_back(at.partition);
  attempt_.emplace([client = client_, wanted, resolve = resolve_, latest = std::weak_ptr(problem_)] {
    return awaitAny(*client, wanted, resolve, latest);
  });
  return spans;
}

}  // namespace mq::cli
