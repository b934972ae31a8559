#include "admin/groups.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"

namespace mq::kafka {

Co<wire::OffsetCommitResponse> offsetCommit(Request& request, wire::OffsetCommitRequest asked) {
  // A consumer that assigns its own partitions also commits without a member id.
  const bool isReset = asked.memberId.empty() && request.session.isAdminTool();
  return admin::commitOffsets(request.server, request.session.principal, std::move(asked),
                              {.version = request.version,
                               .isReset = isReset,
                               .isFirstOfConnection = !std::exchange(request.session.hasCommitted, true)});
}

}  // namespace mq::kafka
