// controller::AlterSecurityRequest and its response as Cap'n Proto messages.
#pragma once
#include "peer/controller_messages.h"

namespace mq::peer {

void writeSecurity(schema::AlterSecurityRequest::Builder into, const controller::AlterSecurityRequest& request);
void writeSecurity(schema::AlterSecurityResponse::Builder into, const controller::AlterSecurityResponse& response);
controller::AlterSecurityRequest readSecurity(schema::AlterSecurityRequest::Reader from);
controller::AlterSecurityResponse readSecurity(schema::AlterSecurityResponse::Reader from);

}  // namespace mq::peer
