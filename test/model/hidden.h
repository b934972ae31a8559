// What a replica makes of the hidden records in its metadata. Each function stands for its namesake in
// src/replica/hidden_records.cc, unless it names another.
#pragma once
#include "state.h"

namespace mq::model {

uint8_t committedEnd(const State& state, Node node);
uint8_t deletedEnd(const State& state, Node node);
uint8_t visibleStart(const State& state, Node node);   // Partition::logStart()
uint8_t removalGoal(const State& state, Node leader);  // with unkeptEnd()

// HiddenRecords::proposal(). With `to` at 0 it only limits the hidden offsets to this leader's log.
Request hidingProposal(const State& state, Node leader, uint8_t to);
bool mustCorrectHidden(const State& state, Node leader);

}  // namespace mq::model
