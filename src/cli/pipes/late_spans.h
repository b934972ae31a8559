// LateSpans: resolves where a command begins and ends in each partition. Partitions whose leader is missing or does not
// respond are resolved later, in the background, so that the command can read the others meanwhile.
#pragma once
#include <functional>
#include <set>

#include "cli/client/background.h"
#include "cli/client/leaders.h"
#include "cli/client/offset_range.h"

namespace mq::cli {

using Spans = std::map<TopicPartition, PartitionBounds>;

class LateSpans {
 public:
  // It must own all that it uses.
  using Resolve = std::function<Spans(Client&, const std::string& topic, const std::vector<int32_t>& partitions)>;

  // Returns the spans that are known now; `wanted` is as for reachLeaders(). If no partition is reachable, or with
  // `needsAll`, it waits for all within the request timeout, and otherwise ends the command.
  Spans start(Client& client, const PartitionsByTopic& wanted, Resolve resolve, bool needsAll = false);
  Spans takeResolved();  // since the last call; it never waits

  const std::set<TopicPartition>& missing() const { return missing_; }
  const std::string& problem() const { return problem_; }  // of a missing partition

 private:
  Resolve resolve_;
  std::set<TopicPartition> missing_;
  std::string problem_;
  std::shared_ptr<Client> client_;  // only the attempts use it
  std::optional<Background<std::pair<Spans, std::string>>> attempt_;
};

}  // namespace mq::cli
