// The calls between brokers. Link::call() sends one, and Handlers::on() serves one.
#pragma once
#include <functional>
#include <optional>

#include "balance/requests.h"
#include "coordinator/remote.h"
#include "elections/hand_overs.h"
#include "peer/api_call.h"
#include "peer/identity.h"
#include "planner/requests.h"
#include "replica/replication.h"

namespace mq::peer {

class Fields;
using CopyFields = std::function<void(Fields&)>;

template <class Request, class Response>
struct Method {
  const char* name;  // in the interface Services of peer.capnp
  Channel channel;
  // The error of a call without a response. If it is not set, the error tells the cause: brokerNotAvailable (the call
  // was not sent), unsupportedVersion (the node does not serve it) or requestTimedOut.
  std::optional<Error> lost;
  void (*parameters)(Fields&, Request&);
  void (*results)(Fields&, Result<Response>&);
};

extern const Method<coordinator::MarkerRequest, void> kWriteMarker;
extern const Method<coordinator::EntryRequest, void> kMayEnter;
extern const Method<coordinator::MarkerRequests, std::vector<Error>> kWriteMarkers;
extern const Method<coordinator::EntryRequests, void> kMayAllEnter;
extern const Method<coordinator::LettersRequest, void> kAppendLetters;
extern const Method<coordinator::GroupOffsetsRequest, coordinator::GroupOffsets> kGroupOffsets;
extern const Method<coordinator::ShareStateCalls, coordinator::ShareStateResults> kShareStates;
extern const Method<replica::CopyRequest, Buffer> kCopy;
// About how many bytes each log has from that offset on; -1 if the node does not serve it.
extern const Method<std::vector<replica::CopyRequest>, std::vector<int64_t>> kLogSizes;
using ReadyHandOvers = std::optional<std::vector<elections::HandOver>>;  // none: all are ready
extern const Method<std::vector<elections::HandOver>, ReadyHandOvers> kPrepareHandOvers;
extern const Method<ApiCall, std::string> kCallApi;
struct KeptInspection {
  TopicId topic;
  bool spares = false;  // as in storage::Disks::inspectKept()
};
extern const Method<KeptInspection, planner::KeptReport> kInspectKept;
extern const Method<std::monostate, balance::SpaceReport> kMeasure;

}  // namespace mq::peer
