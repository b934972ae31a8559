// Runtime: one state machine on one partition that this node leads: reads the log into it, then performs its steps.
//
//   loading ──▶ active ──▶ (an append failed) ──▶ loading again after a pause
//
// A step's records are one batch, appended with acks=all; its answers leave when the batch is committed, those of a
// step without records when what they tell is. Only committed records are read at the start: a new leader waits until
// its high watermark has reached where its log ended when it became leader.
//
// Each step is told whether the log accepts writes and how large a batch may be, so the machine refuses what would
// fail. If an append fails anyway, or a step throws, the machine no longer matches the log. It is discarded and loaded
// again, and waiting requests get NOT_COORDINATOR. A response whose batch is not committed within `commitWithin` times
// out, but the state stays: the batch may still be committed, and then the deeds are done. Destroying the runtime, when
// leadership is lost, answers all waiting requests.
//
// Belongs to the shard of its partition, and is touched only there.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "coordinator/load_queue.h"
#include "coordinator/state_machine.h"
#include "record/compression.h"
#include "replica/partitions.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "storage/steady_wall.h"

namespace mq::coordinator {

class Runtime {
 public:
  struct Options {
    TopicIdPartition partition;
    TopicPartition name;
    Duration commitWithin = 5s;
    GroupListener onGroupEvent = nullptr;
  };
  using Make = std::function<std::unique_ptr<StateMachine>()>;

  Runtime(Shard& shard, replica::Partitions& partitions, controller::MetadataFeed& feed, LoadQueue& loads,
          Options options, Make make);
  ~Runtime();
  KJ_DISALLOW_COPY(Runtime);

  bool isActive() const { return isActive_; }
  bool isCutOff() const;  // as its partition
  Instant loadingSince() const { return loadingSince_; }
  // Why the partition is not served, if that takes longer than an ordinary load.
  std::optional<std::string> loadProblem() const;
  size_t waitingAnswers() const { return answers_.size(); }
  StateMachine* machine() { return isActive_ ? machine_.get() : nullptr; }  // null: loading

  // Decides and performs. Only while active; `decide` gets the machine as it was made.
  template <class Machine, class Decide>
  void step(Decide decide) {
    try {
      Effects effects = beginStep();
      decide(static_cast<Machine&>(*machine_), now(), effects);
      perform(std::move(effects));
    } catch (...) {
      stepFailed();
    }
  }

 private:
  struct Batch;
  struct Waiting {
    Revision after;
    Instant since;
    std::move_only_function<void()> call;
  };

  Now now();
  Co<void> serve();
  Co<Result<void>> load();
  Co<Result<void>> failWhenStalled();
  Co<void> awaitPartition();
  void noteProgress(std::string_view nextWait);
  Effects beginStep();
  void stepFailed();  // inside a catch block
  void appendRecords(const Effects& effects, Revision revision);
  void apply(Bytes batches);
  void perform(Effects effects);
  void append(Revision revision, Buffer batch, uint64_t guard);
  void committed(Revision revision);
  void release(std::deque<Waiting>& waiting);
  void fail(const Failure& why);
  void armTimer();
  void timeIsUp();

  Shard& shard_;
  replica::Partitions& partitions_;
  controller::MetadataFeed& feed_;
  LoadQueue& loads_;
  const Options options_;
  const Make make_;
  storage::SteadyWall wall_;
  record::Workspace workspace_;

  std::unique_ptr<StateMachine> machine_;
  uint64_t life_ = 0;  // of the machine: what began in an earlier one is not for this one
  bool isActive_ = false;
  Instant loadingSince_;       // when the partition was last served, or leadership began
  Instant progressAt_;         // of the present load
  std::string_view waitsFor_;  // what the present load is waiting for; a literal
  std::string failure_;        // of the last load or append; empty once a load has succeeded
  Duration stallLimit_ = 30s;  // doubles with each stalled load, so that a very slow disk gets there too
  int failuresInARow_ = 0;     // reloads without a committed batch between them
  Instant writesPausedUntil_;  // after repeated failures, so that reads are served between reloads
  Revision written_ = 0;
  Revision committed_ = 0;
  std::deque<Waiting> answers_;  // in the order of the steps
  std::deque<Waiting> deeds_;    // likewise
  std::optional<Instant> armed_;
  kj::Own<kj::PromiseFulfiller<void>> failed_;
  const std::shared_ptr<Runtime*> self_ = std::make_shared<Runtime*>(this);  // a batch may outlive this object
  Tasks tasks_;                                                              // last
};

}  // namespace mq::coordinator
