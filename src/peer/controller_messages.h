// What is asked of the controller (controller/requests.h) as Cap'n Proto, both ways. Only for this folder: includes
// Cap'n Proto.
//
// Writing throws kj::Exception for lists of more than a million items. Reading throws kj::Exception for what is no
// message: ids of another length, enumerators and ranges that are none, kinds that a newer node has. What a client may
// get wrong (names, counts, node ids that do not exist) passes: the controller answers that.
#pragma once
#include "balance/requests.h"
#include "controller/requests.h"
#include "elections/hand_overs.h"
#include "peer/controller.capnp.h"
#include "peer/fields.h"
#include "planner/requests.h"
#include "quorum/requests.h"

namespace mq::peer {

void members(Fields& field, TopicIdPartition& id);
void members(Fields& field, elections::HandOver& handOver);
void members(Fields& field, planner::KeptReport& report);
void members(Fields& field, balance::SpaceReport& report);
void members(Fields& field, controller::Request& request);
void members(Fields& field, Result<controller::Answered>& answer);
void members(Fields& field, quorum::NodeStatus& status);
void members(Fields& field, quorum::JoinRequest& request);
void members(Fields& field, Result<void>& status);

// Copies the failure of `result`, if it has one, to or from the Status `name`.
template <class T>
void copyFailure(Fields& field, const char* name, Result<T>& result) {
  Result<void> status = result ? Result<void>() : result.failure();
  if (field.isPresent(name, !result)) field(name, status);
  if (field.isReading() && !status) result = status.failure();
}

}  // namespace mq::peer
