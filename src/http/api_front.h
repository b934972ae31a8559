// ApiFront: turns HTTP requests into calls of the api::Service, and serves /openapi.json and the console.
//
// A request passes these steps in order: Host and Origin, route, login, budgets, quotas, access, arguments, call. So no
// body is read for a client that may not use the route.
#pragma once
#include "http/logins.h"
#include "http/server.h"
#include "http/site_guard.h"

namespace mq::http {

class ApiFront {
 public:
  // The arguments outlive it, and `options.api` is set.
  ApiFront(Shard& shard, const Options& options, const Providers& providers);

  Co<void> answer(Exchange& exchange);

 private:
  // Each of these sends the response, or returns the problem that the client gets instead.
  using Outcome = Co<OrProblem<void>>;
  Outcome dispatch(Exchange& exchange);
  Outcome servePage(Exchange& exchange);
  Outcome serveRoute(Exchange& exchange, const api::Route& route);
  Outcome serveCall(Exchange& exchange, api::Service& service, const api::Route& route, Caller caller,
                    api::Json arguments);
  Outcome serveStream(Exchange& exchange, api::Service& service, const api::Route& route, Caller caller,
                      api::Json arguments);

  Shard& shard_;
  const Options& options_;
  const Providers& providers_;
  const SiteGuard guard_;
  const Logins logins_;
  api::Budget requestBytes_;
  api::Budget pageBytes_;  // of the pages that need no login
};

}  // namespace mq::http
