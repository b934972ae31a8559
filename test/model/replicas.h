// What the brokers do. Each function names the code of src/replica/ that it stands for.
#pragma once
#include "state.h"

namespace mq::model {

// What mq's own Followers makes of a leader's state.
struct LeaderRules {
  bool mayCommit = false, hasEligibleToDrop = false, areAllAtLogStart = false, haveAllEchoed = false;
  int durableEnd = 0;
  Set wantedIsr;
};
LeaderRules rulesOfLeader(const State& state, Node leader);

void applyMetadata(State& state, Node node);              // Partition::setAssignment(), Partitions::drop()
void acknowledge(State& state, Node leader);              // LeaderRole::advanceHighWatermark(), Successors::release()
bool mayFetch(const State& state, Node follower);         // Partition::unservedToFollowers()
void fetch(State& state, Node follower);                  // LeaderRole::follow(), FollowerRole::replicate()
void propose(State& state, Node leader, Set lagging);     // InSync::look()
void prepare(State& state, Node leader, Set successors);  // LeaderRole::prepareHandOver()
Set readySuccessors(const State& state, Node leader);
void refill(State& state, Node node);  // Partitions::refill()

// The controller decides at once. The brokers apply its entry after the step.
const Decision& send(State& state, Request request);

}  // namespace mq::model
