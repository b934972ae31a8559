// RemoveRaftVoter (KIP-853): a voter goes on as an observer.
#include "admin/cluster.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/remove_raft_voter_request.h"
#include "wire/remove_raft_voter_response.h"

namespace mq::kafka {

Co<wire::RemoveRaftVoterResponse> removeRaftVoter(Request& request, wire::RemoveRaftVoterRequest asked) {
  auto changed =
      co_await admin::changeVoter(request.server, request.session.principal, std::move(asked.clusterId),
                                  {.id = NodeId(asked.voterId), .directory = asked.voterDirectoryId, .isVoter = false});
  wire::RemoveRaftVoterResponse response;
  response.errorCode = changed.errorCode();
  response.errorMessage = messageOf(changed);
  co_return response;
}

}  // namespace mq::kafka
