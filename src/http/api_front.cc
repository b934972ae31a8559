#include "http/api_front.h"

#include <algorithm>

#include <kj/debug.h>

#include "admin/connection_quota.h"
#include "api/routes/session.h"
#include "base/escape.h"
#include "http/bodies.h"
#include "http/console_pages.h"
#include "http/event_stream.h"
#include "http/openapi.h"
#include "http/routing.h"
#include "security/onlooker.h"

namespace mq::http {
namespace {

using api::Budget;
using api::Json;

constexpr size_t kBodiesInMemory = 8;  // of the largest size
constexpr size_t kPagesInMemory = 16;
constexpr size_t kPageBytes = 1_MiB;           // reserved for a page until its size is known
constexpr size_t kSmallResultBytes = 128_KiB;  // up to here, a result does not wait for the budget
// A client that has closed its side may have left, or may still read the response.
constexpr Duration kHalfClosedTime = 2s;

// No browser may keep the data, run it, or hand it to a foreign page.
void addDataHeaders(Answer& answer) {
  answer.headers.insert(answer.headers.end(),
                        {{"Cache-Control", "no-store"},
                         {"X-Content-Type-Options", "nosniff"},
                         {"Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"},
                         {"Cross-Origin-Resource-Policy", "same-origin"}});
}

Problem noRoute(const Request& request, std::string_view otherMethods) {
  if (otherMethods.empty()) {
    return {404, failure(Error::resourceNotFound, "There is no route {}.", quoteShort(request.path)),
            "/openapi.json lists the routes. The console is at /console/."};
  }
  Problem problem(405, failure(Error::invalidRequest, "{} does not take {}.", quoteShort(request.path), request.method),
                  fmt::format("Its methods are {}.", otherMethods));
  problem.allowedMethods = otherMethods;
  return problem;
}

kj::Promise<void> respond(Exchange& exchange, Answer answer) {
  addDataHeaders(answer);
  return exchange.send(std::move(answer));
}

// Probes do not count against the quota, so a connection counts with its first call of the API.
Co<Result<void>> awaitConnectionQuota(admin::Context& context, Exchange& exchange) {
  if (!exchange.isFirstCall()) co_return Result<void>();
  const std::string& host = exchange.socket().peer().host;
  const admin::ConnectionAdmission admission = admin::admitConnection(context, host);
  if (admission.hold > 0s) co_await context.shard().after(admission.hold);
  if (!admission.isRefused) co_return Result<void>();
  exchange.closeAfterResponse();
  co_return failure(Error::throttlingQuotaExceeded, "{} has exceeded its connection_creation_rate.", host);
}

Co<Result<Json>> whenHalfClosed(Shard& shard, Exchange& exchange) {
  co_await exchange.socket().whenPeerClosed();
  co_await shard.after(kHalfClosedTime);
  co_return Failure(Error::invalidRequest,
                    "The request was cancelled, because its client has closed its side of the connection.");
}

// Never resolves. The call has a time limit of its own, and the client is not to blame for the wait.
Co<Result<Json>> keepConnection(Shard& shard, Exchange& exchange) {
  while (true) {
    co_await shard.after(api::kCallTimeout / 3);
    exchange.renewDeadline();
  }
}

// Calls a route that sends no events, and prints its result.
Co<Result<Answer>> callAndPrint(Exchange& exchange, api::Service& service, const api::Route& route,
                                const security::Principal& principal, Json arguments, Budget::Share& memory) {
  const api::RequestTime account(service.context(), principal);
  const bool isDryRun = arguments.value("dry_run", Json()) == true;
  const bool isRead = route.method == api::Method::get;  // a change runs to its end when its client leaves
  const Instant began = account.shard().now();
  kj::Promise<Result<Json>> reply =
      service.call(route, principal, std::move(arguments), {.memory = isRead ? &memory : nullptr});
  account.charge(account.shard().now() - began);
  if (isRead) reply = reply.exclusiveJoin(whenHalfClosed(account.shard(), exchange));
  if (route.awaitsTransfers) reply = reply.exclusiveJoin(keepConnection(account.shard(), exchange));
  Result<Json> result = co_await reply;
  if (!result) co_return result.failure();

  Answer success{isDryRun ? 200 : route.status, kJsonType};
  if (std::string location = success.status == 201 ? locationOf(route, *result) : ""; !location.empty())
    success.headers.emplace_back("Location", std::move(location));
  success.body = co_await printJson(account, std::move(*result));
  success.body += '\n';
  co_return std::move(success);
}

// Rejects when the client leaves, and that cancels `work`.
template <class T>
kj::Promise<T> whileConnected(Exchange& exchange, kj::Promise<T> work) {
  return work.exclusiveJoin(exchange.socket().whenPeerClosed().then(
      []() -> kj::Promise<T> { return KJ_EXCEPTION(DISCONNECTED, "the client has left"); }));
}

}  // namespace

ApiFront::ApiFront(Shard& shard, const Options& options, const Providers& providers)
    : shard_(shard),
      options_(options),
      providers_(providers),
      guard_(*options.api),
      logins_(*options.api),
      requestBytes_(kBodiesInMemory * static_cast<size_t>(options.api->security.httpApi.requestBytesMax),
                    "bytes of request bodies"),
      pageBytes_(kPagesInMemory * kPageBytes, "bytes of unsent pages") {}

Co<void> ApiFront::answer(Exchange& exchange) {
  const OrProblem<void> served = co_await dispatch(exchange);
  if (served) co_return;
  Answer refusal = problemAnswer(served.error());
  if (refusal.status == 401) refusal.headers.emplace_back("WWW-Authenticate", logins_.challenge(exchange.request()));
  // Such a client may or may not send its body now, so the next request could not be told from it.
  if (!exchange.request().header("expect").empty()) exchange.closeAfterResponse();
  co_await respond(exchange, std::move(refusal));
}

ApiFront::Outcome ApiFront::dispatch(Exchange& exchange) {
  const Request& request = exchange.request();
  if (OrProblem<void> checked = guard_.check(request); !checked) return checked;
  const Match match = matchRoute(request);
  if (match.route != nullptr) return serveRoute(exchange, *match.route);
  if (!match.otherMethods.empty()) return OrProblem<void>(std::unexpect, noRoute(request, match.otherMethods));
  return servePage(exchange);
}

ApiFront::Outcome ApiFront::servePage(Exchange& exchange) {
  const Request& request = exchange.request();
  const security::Principal visitor{.host = exchange.socket().peer().host};
  co_await exchange.countMemory(pageBytes_, visitor).reserve(kPageBytes);
  std::optional<Answer> page = consolePage(request);
  if (!page && request.path != "/openapi.json") co_return std::unexpected(noRoute(request, ""));
  if (!request.isRead()) co_return std::unexpected(noRoute(request, "GET, HEAD"));
  if (!page) {
    page = Answer{.type = kJsonType};
    page->body = co_await shard_.run(Pool::compute, [version = options_.version] { return openApiText(version); });
    addDataHeaders(*page);
  }
  co_await exchange.send(std::move(*page));
  co_return {};
}

ApiFront::Outcome ApiFront::serveRoute(Exchange& exchange, const api::Route& route) {
  api::Service* service = providers_.api();
  if (service == nullptr) {
    Problem unready(503, Failure(Error::brokerNotAvailable, "The broker is starting or stopping."),
                    "Its log shows its state.");
    if (options_.metricsLogin == nullptr) unready.see = "GET /readyz?verbose";
    co_return std::unexpected(std::move(unready));
  }
  exchange.renewDeadline();
  const Result<void> connected = co_await awaitConnectionQuota(service->context(), exchange);
  if (!connected) co_return std::unexpected(Problem(connected.failure()));
  OrProblem<Caller> caller = co_await logins_.identify(*service, exchange);
  if (!caller) co_return std::unexpected(caller.error());
  if (!caller->isAdmitted && route.name != api::kSessionRoute) co_return std::unexpected(logins_.missingLogin());

  const bool isConsole = exchange.request().header("x-requested-with") == "mq-console";
  caller->principal.clientId = isConsole ? security::kOnlookerClientId : api::kApiClientId;
  Budget::Share slot(service->budgets().calls, caller->principal);
  if (caller->isAdmitted) {
    if (const Result<void> taken = slot.take(1); !taken) co_return std::unexpected(Problem(taken.failure()));
    exchange.protect(true);
  }
  KJ_DEFER(exchange.protect(false));
  co_await api::RequestTime(service->context(), caller->principal).pause();
  Budget::Share memory(requestBytes_, caller->principal);
  OrProblem<Json> arguments = co_await readArguments(service->context(), caller->principal, exchange, route, memory);
  if (!arguments) co_return std::unexpected(arguments.error());
  // The service checks them too, but its Failure cannot name the field.
  if (auto wrong = api::findMismatch(route.arguments, *arguments))
    co_return std::unexpected(Problem(std::move(*wrong)));

  const Request& request = exchange.request();
  if (!route.events.empty() && request.method == "GET" && acceptWeight(request.header("accept"), kEventStreamType) > 0)
    co_return co_await serveStream(exchange, *service, route, std::move(*caller), std::move(*arguments));
  co_return co_await serveCall(exchange, *service, route, std::move(*caller), std::move(*arguments));
}

ApiFront::Outcome ApiFront::serveCall(Exchange& exchange, api::Service& service, const api::Route& route, Caller caller,
                                      Json arguments) {
  Budget::Share& memory = exchange.countMemory(service.budgets().responseBytes, caller.principal);
  Json again = route.method == api::Method::get ? arguments : Json();
  Result<Answer> success =
      co_await callAndPrint(exchange, service, route, caller.principal, std::move(arguments), memory);
  // Only readers of records reserve their memory. Another large result is dropped, and read again when there is room.
  const size_t bytes = success ? success->body.size() : 0;
  if (bytes > kSmallResultBytes && !again.is_null() && memory.amount() == 0 && !memory.hasRoom()) {
    std::string().swap(success->body);
    co_await whileConnected(exchange, memory.reserve(bytes));
    success = co_await callAndPrint(exchange, service, route, caller.principal, std::move(again), memory);
  }
  if (!success) co_return std::unexpected(Problem(success.failure()));
  co_await respond(exchange, std::move(*success));
  co_return {};
}

ApiFront::Outcome ApiFront::serveStream(Exchange& exchange, api::Service& service, const api::Route& route,
                                        Caller caller, Json arguments) {
  Budget::Share slot(service.budgets().streams, caller.principal);
  if (const Result<void> taken = slot.take(1); !taken) co_return std::unexpected(Problem(taken.failure()));
  Budget::Share& memory = exchange.countMemory(service.budgets().responseBytes, caller.principal);
  // A browser reconnects with the first URL, so the header replaces the argument.
  const std::string_view lastEvent = exchange.request().header("last-event-id");
  if (!lastEvent.empty() && std::ranges::count(route.arguments, "cursor", &api::Field::name) > 0)
    arguments["cursor"] = lastEvent;

  Answer head{.type = kEventStreamType, .headers = {{"X-Accel-Buffering", "no"}}};  // for nginx
  addDataHeaders(head);
  EventStream stream({service.context(), caller.principal}, exchange, std::move(head));
  kj::Promise<Result<Json>> reply = service.call(route, caller.principal, std::move(arguments), {&stream, &memory});
  reply = reply.exclusiveJoin(stream.keepAlive().then([] { return Result<Json>(); }));
  reply = reply.exclusiveJoin(whenLoginEnds(service, caller));
  Result<Json> result = co_await whileConnected(exchange, kj::mv(reply));

  if (!result && !stream.isOpen()) co_return std::unexpected(Problem(result.failure()));
  if (result)
    co_await stream.send("end", std::move(*result));
  else
    co_await stream.send("error", problemJson(result.failure()));
  co_return {};
}

}  // namespace mq::http
