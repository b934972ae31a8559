// LateSpans: resolves where a command begins and ends in each partition. Partitions whose leader is missing or does not
// respond are resolved later, in the background, so that the command can read the others meanwhile.
#pragma once
#include <functional>
#include <mutex>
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

  enum class Needs : uint8_t { none, any, all };  // of the partitions, at the start

  // Returns the spans that are known now; `wanted` is as for reachLeaders(). If too few partitions are reachable, it
  // waits for all within the request timeout, and otherwise ends the command. `resolveLate` replaces `resolve` for the
  // missing partitions.
  Spans start(Client& client, const PartitionsByTopic& wanted, Resolve resolve, Needs needs = Needs::any,
              Resolve resolveLate = {});
  Spans takeResolved();  // since the last call; it never waits

  const std::set<TopicPartition>& missing() const { return missing_; }
  std::string problem() const;  // of a missing partition

 private:
  struct Problem {
    std::mutex mutex;
    std::string text;
  };
  static Spans awaitAny(Client& client, const PartitionsByTopic& wanted, const Resolve& resolve,
                        const std::weak_ptr<Problem>& latest);

  Resolve resolve_;
  std::set<TopicPartition> missing_;
  std::shared_ptr<Problem> problem_ = std::make_shared<Problem>();  // the attempts update it
  std::shared_ptr<Client> client_;                                  // only the attempts use it
  std::optional<Background<Spans>> attempt_;
};

}  // namespace mq::cli
