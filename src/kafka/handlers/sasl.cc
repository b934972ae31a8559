#include "kafka/handlers/sasl.h"

#include "kafka/login.h"
#include "kafka/server.h"
#include "wire/sasl_authenticate_request.h"
#include "wire/sasl_authenticate_response.h"
#include "wire/sasl_handshake_request.h"
#include "wire/sasl_handshake_response.h"

namespace mq::kafka {

namespace {

// The request holds no frame while its message is checked.
Co<Login::Reply> loginStep(Request& request, Bytes message) {
  std::string copy(asText(message));
  request.frame = {};
  Login::Reply reply = co_await request.session.login->authenticate(std::move(copy));
  if (reply.error != Error::none) request.server.metrics(request.api).errors.add();
  co_return reply;
}

}  // namespace

wire::SaslHandshakeResponse saslHandshake(Request& request, wire::SaslHandshakeRequest asked) {
  wire::SaslHandshakeResponse response;
  response.errorCode = request.session.login->handshake(asked.mechanism, request.version == 0);
  if (const config::ListenerSecurity& listener = request.session.listener.security; listener.usesSasl()) {
    for (const auto mechanism : listener.sasl.mechanisms) response.mechanisms.emplace_back(config::nameOf(mechanism));
  }
  return response;
}

kj::Promise<Response> saslAuthenticate(Request& request, wire::SaslAuthenticateRequest asked) {
  return loginStep(request, asked.authBytes.view()).then([&request](Login::Reply&& reply) {
    if (reply.isWithheld) return Response();
    wire::SaslAuthenticateResponse response;
    response.errorCode = reply.error;
    if (reply.error == Error::none) {
      response.authBytes = asBytes(reply.text);
      response.sessionLifetimeMs = reply.lifetime / 1ms;
    } else {
      response.errorMessage = reply.text;
    }
    return respond(request, response);
  });
}

kj::Promise<Response> bareSaslMessage(Request& request) {
  return loginStep(request, request.frame.bytes).then([](Login::Reply&& reply) {
    Response response;
    if (reply.isWithheld || reply.isOmittedIfBare || reply.error != Error::none) return response;
    ByteWriter writer(response.bytes);
    writer.int32(static_cast<int32_t>(reply.text.size()));
    writer.text(reply.text);
    return response;
  });
}

}  // namespace mq::kafka
