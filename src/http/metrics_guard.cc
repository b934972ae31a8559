#include "http/metrics_guard.h"

#include "admin/context.h"

namespace mq::http {

Co<std::optional<Answer>> MetricsGuard::refusal(Exchange& exchange) const {
  const OrProblem<void> checked = co_await check(exchange);
  if (checked) co_return std::nullopt;
  Answer answer = problemAnswer(checked.error());
  if (answer.status == 401) answer.headers.emplace_back("WWW-Authenticate", logins_.challenge(exchange.request()));
  co_return std::move(answer);
}

Co<OrProblem<void>> MetricsGuard::check(Exchange& exchange) const {
  const Failure noLogin(Error::saslAuthenticationFailed,
                        "This page needs a login, because http.metrics.login.required is true.");
  if (!isBroker_) {
    const TlsFacts* tls = exchange.socket().tls();
    if (tls != nullptr && tls->peer != nullptr && !tls->peer->user.name.empty()) co_return {};
    co_return std::unexpected(Problem(403, noLogin, "Send a client certificate (curl --cert FILE)."));
  }
  api::Service* service = providers_.api();
  if (service == nullptr) {
    co_return std::unexpected(
        Problem(503, Failure(Error::brokerNotAvailable, "The broker checks no login while it starts or stops."),
                "Its log shows its state."));
  }
  const OrProblem<Caller> caller = co_await logins_.identify(*service, exchange);
  if (!caller) co_return std::unexpected(caller.error());
  if (!caller->isAdmitted || caller->principal.name == security::kAnonymous)
    co_return std::unexpected(Problem(401, noLogin, logins_.missingLogin().hint));
  const Result<void> allowed =
      service->context().authorize(caller->principal, security::onCluster(admin::Operation::describe));
  if (!allowed) co_return std::unexpected(Problem(allowed.failure()));
  co_return {};
}

}  // namespace mq::http
