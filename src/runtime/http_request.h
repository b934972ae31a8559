// One blocking HTTP request through libcurl, for a pool job or a command. libcurl is loaded by the first call, because
// linking it and its thirty libraries would slow the start of every command.
#pragma once
#include <atomic>
#include <memory>
#include <string>

#include "base/error.h"
#include "base/types.h"

namespace mq {

struct HttpRequest {
  std::string url;     // http or https; only a GET follows redirects, and never from https to http
  std::string caFile;  // empty: the system's authorities
  std::string form;    // if not empty, the body of a POST
  std::string user;    // if not empty, sent with the password by Basic authentication
  std::string password;
  bool isProbe = false;    // uses no proxy, and returns the body of status 503 too
  Duration timeout = 10s;  // except in a probe, the look-up of the name has its own limit
  size_t responseBytesMax = 1 << 20;
  std::shared_ptr<std::atomic<bool>> cancel;  // may be null; setting it ends the request within a second
};

// The body of a response with status 200. Fails with SASL_AUTHENTICATION_FAILED if the server refuses the request
// (400, 401 or 403), and otherwise with NETWORK_EXCEPTION.
Result<std::string> perform(const HttpRequest& request);

}  // namespace mq
