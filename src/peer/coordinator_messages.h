// What coordinators ask of other nodes (coordinator/remote.h) as Cap'n Proto. Only for this folder: includes Cap'n
// Proto. Reading throws kj::Exception for a partition or an epoch of a coordinator that is none. Whether a producer is
// one is for the other side to say: a client may have named it.
#pragma once
#include "coordinator/remote.h"
#include "peer/coordinator.capnp.h"

namespace mq::peer {

void write(schema::MarkerRequest::Builder into, const coordinator::MarkerRequest& request);
coordinator::MarkerRequest read(schema::MarkerRequest::Reader request);

void write(schema::LettersRequest::Builder into, const coordinator::LettersRequest& request);
coordinator::LettersRequest read(schema::LettersRequest::Reader request);

void write(schema::EntryRequest::Builder into, const coordinator::EntryRequest& request);
coordinator::EntryRequest read(schema::EntryRequest::Reader request);

void write(schema::GroupOffsetsRequest::Builder into, const coordinator::GroupOffsetsRequest& request);
coordinator::GroupOffsetsRequest read(schema::GroupOffsetsRequest::Reader request);
void write(schema::ShareStateCall::Builder into, const coordinator::ShareStateCall& call);
coordinator::ShareStateCall read(schema::ShareStateCall::Reader call);
void write(schema::ShareStateResult::Builder into, const coordinator::ShareStateResult& result);
coordinator::ShareStateResult read(schema::ShareStateResult::Reader result);

}  // namespace mq::peer
