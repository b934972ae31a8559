// ApiFront: turns HTTP requests into calls of the api::Service, and serves /openapi.json and the console.
//
// A request passes these steps in order: Host and Origin, route, login, limits, arguments, call. So no body is read
// for a client that has not logged in.
#pragma once
#include "http/budget.h"
#include "http/logins.h"
#include "http/server.h"
#include "http/site_guard.h"

namespace mq::http {

class ApiFront {
 public:
  static constexpr size_t kCallsMax = 128;  // in progress, streams included
  static constexpr size_t kStreamsMax = 64;
  static constexpr size_t kConnectionsMax = kCallsMax + 64;  // beyond it, a connection closes after its response

  // The arguments outlive it, and `options.api` is set.
  ApiFront(Shard& shard, const Options& options, const Providers& providers);

  Co<void> answer(Exchange& exchange);

 private:
  // Each of these sends the response, or returns the problem that the client gets instead.
  using Outcome = Co<OrProblem<void>>;
  Outcome dispatch(Exchange& exchange);
  Outcome serveDocument(Exchange& exchange);
  Outcome serveRoute(Exchange& exchange, const api::Route& route);
  Outcome serveCall(Exchange& exchange, api::Service& service, const api::Route& route, Caller caller,
                    api::Json arguments);
  Outcome serveStream(Exchange& exchange, api::Service& service, const api::Route& route, Caller caller,
                      api::Json arguments);
  Co<void> respond(Exchange& exchange, Answer answer);

  Shard& shard_;
  const Options& options_;
  const Providers& providers_;
  const config::HttpApiSettings& settings_;
  const SiteGuard guard_;
  const Logins logins_;
  Budget calls_, streams_, requestBytes_, responseBytes_;
};

}  // namespace mq::http
