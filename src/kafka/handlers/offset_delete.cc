#include "admin/groups.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/offset_delete_request.h"
#include "wire/offset_delete_response.h"

namespace mq::kafka {

Co<wire::OffsetDeleteResponse> offsetDelete(Request& request, wire::OffsetDeleteRequest asked) {
  return admin::deleteOffsets(request.server, request.session.principal, std::move(asked));
}

}  // namespace mq::kafka
