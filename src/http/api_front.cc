#include "http/api_front.h"

#include <algorithm>

#include <kj/debug.h>

#include "api/routes/session.h"
#include "base/escape.h"
#include "base/wording.h"
#include "http/bodies.h"
#include "http/console_pages.h"
#include "http/event_stream.h"
#include "http/openapi.h"
#include "http/routing.h"

namespace mq::http {
namespace {

using api::Json;

constexpr size_t kBodiesInMemory = 4;  // of the largest size
constexpr size_t kUnreadBytesMax = 64_MiB;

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

std::unexpected<Problem> busy(std::string_view what) {
  return std::unexpected(
      Problem(failure(Error::throttlingQuotaExceeded, "The broker has {}, which is the limit.", what)));
}

// Rejects when the client leaves, and that cancels `work`.
template <class T>
kj::Promise<T> whileConnected(Exchange& exchange, kj::Promise<T> work) {
  return work.exclusiveJoin(exchange.socket().whenPeerClosed().then(
      []() -> kj::Promise<T> { return KJ_EXCEPTION(DISCONNECTED, "the client has left"); }));
}

Co<Result<Json>> whenLoginExpires(Shard& shard, Duration lifetime) {
  co_await shard.after(lifetime);
  co_return Failure(Error::saslAuthenticationFailed, "The login has expired.");
}

}  // namespace

ApiFront::ApiFront(Shard& shard, const Options& options, const Providers& providers)
    : shard_(shard),
      options_(options),
      providers_(providers),
      settings_(options.api->security.httpApi),
      guard_(*options.api),
      logins_(*options.api),
      calls_(kCallsMax),
      streams_(kStreamsMax),
      requestBytes_(kBodiesInMemory * static_cast<size_t>(settings_.requestBytesMax)),
      responseBytes_(kUnreadBytesMax) {}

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
  if (responseBytes_.isUsedUp())
    return OrProblem<void>(busy(humanBytes(kUnreadBytesMax) + " of responses that their clients have not read"));
  if (request.path == "/openapi.json") return serveDocument(exchange);
  if (std::optional<Answer> page = consolePage(request)) {
    if (!request.isRead()) return OrProblem<void>(std::unexpect, noRoute(request, "GET, HEAD"));
    return exchange.send(std::move(*page)).then([] { return OrProblem<void>(); });
  }
  const Match match = matchRoute(request);
  if (match.route == nullptr) return OrProblem<void>(std::unexpect, noRoute(request, match.otherMethods));
  return serveRoute(exchange, *match.route);
}

ApiFront::Outcome ApiFront::serveDocument(Exchange& exchange) {
  if (!exchange.request().isRead()) co_return std::unexpected(noRoute(exchange.request(), "GET, HEAD"));
  Answer document{.type = kJsonType};
  document.body = co_await shard_.run(Pool::compute, [version = options_.version] { return openApiText(version); });
  co_await respond(exchange, std::move(document));
  co_return {};
}

ApiFront::Outcome ApiFront::serveRoute(Exchange& exchange, const api::Route& route) {
  api::Service* service = providers_.api();
  if (service == nullptr) {
    co_return std::unexpected(Problem(503, Failure(Error::brokerNotAvailable, "The broker is starting or stopping."),
                                      "GET /readyz?verbose shows its state."));
  }
  exchange.renewDeadline();
  OrProblem<Caller> caller = co_await logins_.identify(*service, exchange);
  if (!caller) co_return std::unexpected(caller.error());
  if (!caller->isAdmitted && route.name != api::kSessionRoute) co_return std::unexpected(logins_.missingLogin());

  const Budget::Share call(calls_, 1);
  if (call.isOverLimit()) co_return busy(fmt::format("{} requests in progress", kCallsMax));
  Budget::Share memory(requestBytes_);
  OrProblem<Json> arguments = co_await readArguments(shard_, exchange, route, settings_, memory);
  if (!arguments) co_return std::unexpected(arguments.error());

  const Request& request = exchange.request();
  if (!route.events.empty() && request.method == "GET" && acceptWeight(request.header("accept"), kEventStreamType) > 0)
    co_return co_await serveStream(exchange, *service, route, std::move(*caller), std::move(*arguments));
  co_return co_await serveCall(exchange, *service, route, std::move(*caller), std::move(*arguments));
}

ApiFront::Outcome ApiFront::serveCall(Exchange& exchange, api::Service& service, const api::Route& route, Caller caller,
                                      Json arguments) {
  const bool isDryRun = arguments.value("dry_run", Json()) == true;
  kj::Promise<Result<Json>> reply = service.call(route, std::move(caller.principal), std::move(arguments));
  // A change runs to its end, so it keeps its share of the budgets when its client leaves.
  if (route.method == api::Method::get) reply = whileConnected(exchange, kj::mv(reply));
  Result<Json> result = co_await reply;
  if (!result) co_return std::unexpected(Problem(result.failure()));

  Answer success{isDryRun ? 200 : route.status, kJsonType};
  if (std::string location = success.status == 201 ? locationOf(route, *result) : ""; !location.empty())
    success.headers.emplace_back("Location", std::move(location));
  success.body = co_await printJson(shard_, std::move(*result));
  success.body += '\n';
  co_await respond(exchange, std::move(success));
  co_return {};
}

ApiFront::Outcome ApiFront::serveStream(Exchange& exchange, api::Service& service, const api::Route& route,
                                        Caller caller, Json arguments) {
  const Budget::Share slot(streams_, 1);
  if (slot.isOverLimit()) co_return busy(fmt::format("{} open streams", kStreamsMax));
  // A browser reconnects with the first URL, so the header replaces the argument.
  const std::string_view lastEvent = exchange.request().header("last-event-id");
  if (!lastEvent.empty() && std::ranges::count(route.arguments, "cursor", &api::Field::name) > 0)
    arguments["cursor"] = lastEvent;

  Answer head{.type = kEventStreamType, .headers = {{"X-Accel-Buffering", "no"}}};  // for nginx
  addDataHeaders(head);
  EventStream stream(shard_, exchange, std::move(head));
  kj::Promise<Result<Json>> reply = service.call(route, std::move(caller.principal), std::move(arguments), &stream);
  reply = reply.exclusiveJoin(stream.keepAlive().then([] { return Result<Json>(); }));
  if (caller.lifetime) reply = reply.exclusiveJoin(whenLoginExpires(shard_, *caller.lifetime));
  Result<Json> result = co_await whileConnected(exchange, kj::mv(reply));

  if (!result && !stream.isOpen()) co_return std::unexpected(Problem(result.failure()));
  if (result)
    co_await stream.send("end", std::move(*result));
  else
    co_await stream.send("error", problemJson(result.failure()));
  co_return {};
}

Co<void> ApiFront::respond(Exchange& exchange, Answer answer) {
  addDataHeaders(answer);
  const Budget::Share unread(responseBytes_, answer.body.size());
  co_await exchange.send(std::move(answer));
}

}  // namespace mq::http
