// The requests of a login. They translate between the wire and kafka/login.h.
#pragma once
#include "kafka/request.h"
#include "wire/api_names.h"

namespace mq::kafka {

wire::SaslHandshakeResponse saslHandshake(Request& request, wire::SaslHandshakeRequest asked);
kj::Promise<Response> saslAuthenticate(Request& request, wire::SaslAuthenticateRequest asked);
// The whole frame is one SASL message, and so is the response. A failure can only close the connection.
kj::Promise<Response> bareSaslMessage(Request& request);

}  // namespace mq::kafka
