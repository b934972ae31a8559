// The cut-over of linked topics: verify, promote and return. See README.md.
//
// A call does what it can within seconds, and reports what it waits for. The caller repeats it, on any broker, until
// it is done. Each needs Alter on the cluster and Read on the topics, and runs on shard 0.
#pragma once
#include "link/cutover/jobs.h"
#include "link/cutover/source_requests.h"

namespace mq::link {

struct CutoverTransaction {
  ProducerId producer = kNoProducer;
  Offset first{-1};
};

// The part of a PartitionStatus that a leader sends. -1: unknown.
struct CutoverStatus {
  TopicPartition name;
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;
  Offset highWatermark{-1}, logEnd{-1}, sourceEnd{-1};
  int64_t lagMs = -1, contactAgeMs = -1;
  std::string detail = {};
  std::vector<CutoverTransaction> openTransactions = {};
  std::optional<Offset> logStart = {};  // 0.10.0 does not tell it
};

// The way to the other brokers. No promise is rejected.
class CutoverPeers {
 public:
  virtual ~CutoverPeers() = default;
  virtual Co<Result<std::vector<CutoverStatus>>> status(NodeId broker, std::vector<std::string> topics) = 0;
  virtual Co<Result<std::vector<JobProgress>>> poll(NodeId broker, std::vector<JobRequest> jobs) = 0;
  virtual Co<Result<std::vector<GroupPositions>>> groups(NodeId broker, std::vector<std::string> topics) = 0;
};

struct CutoverCaller {
  admin::Context& context;
  const security::Principal& principal;
  CutoverPeers& peers;
  CutoverJobs& localJobs;
};

struct CutoverRequest {
  std::string link = {};                 // empty: that of the topics, or the only one
  std::vector<std::string> topics = {};  // empty: all of the link
  int64_t cursor = 0;                    // of the previous report; it only saves work
  bool isDryRun = false;
  bool isForced = false;
  bool isFull = false;                      // verify
  bool isUnfenced = false;                  // promote
  std::optional<bool> allowsEveryone = {};  // promote: see planFences()
  bool asProducer = false;                  // return
  bool givesUp = false;                     // promote and return: only undoes what refuses producers
  bool cancels = false;                     // return
};

struct CutoverPartition {
  std::string topic;
  int32_t partition = 0;
  std::string state = {};
  Offset end{-1}, sourceEnd{-1};
  std::string difference = {};
  // Of a forced promotion.
  int64_t lost = -1, contactAgeMs = -1;
  std::vector<CutoverTransaction> aborted = {};
};

struct CutoverReport {
  std::string link = {};
  bool isDryRun = false, isDone = false;
  std::string step = {}, waiting = {};
  int64_t cursor = 0, progress = 0;
  std::vector<CutoverPartition> partitions = {};  // when it is done
  std::vector<std::string> groups = {}, warnings = {};
};

Co<Result<CutoverReport>> verifyTopics(CutoverCaller caller, CutoverRequest request);
Co<Result<CutoverReport>> promoteTopics(CutoverCaller caller, CutoverRequest request);
Co<Result<CutoverReport>> returnTopics(CutoverCaller caller, CutoverRequest request);

// What a cluster that returns topics asks of a source that is mq.
struct FollowRequest {
  struct Topic {
    std::string name;
    std::string id;                                 // in the returning cluster
    std::vector<Offset> truncations, verifiedEnds;  // by partition
  };
  std::string cluster;  // the returning one
  std::vector<Topic> topics;
  bool finishes = false;  // makes the copies writable, and reports only the topics that were copied
  bool isDryRun = false;  // reports only the topics that are copies already
};
// Makes the topics copies of the returning cluster's, and is done when they are equal. Also needs Delete on them.
Co<Result<CutoverReport>> followReturningTopics(CutoverCaller caller, FollowRequest request);

// The groups that this broker coordinates, with their offsets on these topics.
Co<Result<std::vector<GroupPositions>>> groupsOfBroker(admin::Context& context, const security::Principal& principal,
                                                       std::vector<std::string> topics);

}  // namespace mq::link
