// Limits a command's wait for the KDC. MIT's library takes no timeout, and a call cannot be cancelled.
#pragma once
#include <chrono>

#include "cli/client/background.h"
#include "cli/client/security_errors.h"

namespace mq::cli {

// `call` must own what it uses: after the timeout, its thread goes on until the library gives up.
template <class Call>
auto waitForKdc(std::chrono::milliseconds timeout, Call call) {
  Background<decltype(call())> request(std::move(call));
  if (request.isDone(timeout)) return request.take();
  const std::string why =
      fmt::format("no Kerberos ticket within {} ms; check that the KDC of krb5.conf and DNS respond", timeout.count());
  failWithoutCredentials(Error::networkException, securityError(exitDenied, why));
}

}  // namespace mq::cli
