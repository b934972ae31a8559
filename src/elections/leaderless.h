// What a partition without a leader waits for. The election acts on that, and the message prints it. Pure.
#pragma once
#include "elections/elections.h"

namespace mq::elections {

// What a replica has reported, from least to most. A replica that is down, away or overdue has an unknown log.
enum class KnownLog : uint8_t { unknown, damaged, neverWritten, written };
using KnownLogs = std::function<KnownLog(NodeId)>;

struct NextElection {
  // The first case that applies counts. README.md has them as a table, with the search that needs each.
  enum class Case : uint8_t { noCandidate, tooFewLogs, allDamaged, soleInDoubt, onlyOlderCopies, bestCandidate };
  Case kind;
  std::vector<NodeId> awaited = {};  // the election waits for the log of one of these brokers, or of several
};
NextElection nextElection(const metadata::Partition& partition, bool isSynced, const KnownLogs& logOf);

// Says why a partition has no leader, and what ends that, in one sentence. The image outlives this object.
class WhyLeaderless {
 public:
  explicit WhyLeaderless(const metadata::Image& image) : image_(image) {}
  std::string operator()(const metadata::Topic& topic, const metadata::Partition& partition);

 private:
  bool isSynced(const metadata::Topic& topic, const metadata::Partition& partition);

  const metadata::Image& image_;
  std::map<TopicId, bool> hasFsync_;  // resolving a topic's settings is too slow for each partition
};

}  // namespace mq::elections
