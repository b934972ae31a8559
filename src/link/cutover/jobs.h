// CutoverJobs: the long reads of the cut-over, which run on shard 0 of a partition's leader.
//
// A job runs only while it is polled. It stores nothing, so another leader simply starts it again.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "admin/context.h"
#include "runtime/tasks.h"

namespace mq::link {

class Source;

// Brokers exchange these numbers.
enum class JobKind : uint8_t {
  verify,       // compares both clusters from `from` on
  checkReturn,  // checks that the source has no records of its own from `from` on
  sendBack,     // produces the committed records from `from` on to the source
};

struct JobRequest {
  std::string topic;
  int32_t partition = 0;
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;
  int32_t sourceLeader = -1;
  JobKind kind = JobKind::verify;
  Offset from{0};
  int64_t run = 0;                   // a finished job is repeated for another run
  bool mayResend = false;            // all records, if it is unknown which of them were sent; also accepts late writes
  std::vector<Offset> offsets = {};  // to translate, ascending
};

struct JobProgress {
  bool isDone = false;
  Error error = Error::none;
  std::string message = {};
  Offset reached{-1};  // verify: the clusters are equal up to here. Otherwise the source's end
  int64_t offsetsRead = 0, offsetsLeft = 0;
  int64_t offsetsDeleted = 0;                  // before they could be sent back
  std::vector<Offset> translated = {};         // JobRequest::offsets at the source
  std::optional<int64_t> offsetsForeign = {};  // that other producers have written at the source
};

struct CutoverJob {
  admin::Context& context;
  std::shared_ptr<Source> source;
  JobRequest request;
  TopicId topicId;
  Instant expiresAt = {};
  JobProgress progress = {};

  TopicPartition name() const { return {request.topic, request.partition}; }
};

Co<Result<void>> verifyPartition(CutoverJob& job);
Co<Result<void>> returnPartition(CutoverJob& job);

config::TopicSettings effectiveSettings(const admin::Context& context, const std::string& topic);

class CutoverJobs {
 public:
  explicit CutoverJobs(admin::Context& context) : context_(context), tasks_(context.shard().log(), "link-cutover") {}

  // Starts the jobs that are new, and waits briefly for all. Checks no access. A pending job starts again.
  Co<std::vector<JobProgress>> poll(std::vector<JobRequest> requests);
  // The jobs and the calls of a command share it, so that they need not find out again which brokers are silent.
  std::shared_ptr<Source> sourceOf(const std::string& link, const std::string& clusterId);
  void stop();

 private:
  using JobRef = std::shared_ptr<CutoverJob>;
  JobRef findOrQueue(JobRequest request);  // null: this broker's metadata differs from the caller's
  Co<void> work();
  Co<void> dropExpired();

  admin::Context& context_;
  std::map<TopicIdPartition, JobRef> jobs_;
  std::deque<JobRef> queue_;
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Source>> sources_;  // by link and cluster id
  bool wasSourceUsed_ = false;                                                      // since dropExpired() last looked
  size_t workers_ = 0;
  Tasks tasks_;
};

}  // namespace mq::link
