#include "api/service.h"

#include "admin/context.h"
#include "api/event_search.h"
#include "api/json_text.h"
#include "api/list_cache.h"
#include "api/partition_offsets.h"
#include "api/placement.h"
#include "api/quota_charge.h"
#include "api/record_times.h"
#include "api/records/timestamp_cache.h"
#include "api/sorted_page.h"
#include "base/escape.h"
#include "base/wording.h"
#include "coordinator/expiry_listener.h"
#include "link/cutover/jobs.h"
#include "monitor/groups/group_watch.h"
#include "security/onlooker.h"
#include "security/refusal.h"

namespace mq::api {
namespace {

constexpr Duration kFailoverWait = 3s;  // how long a call waits for a leader or coordinator
constexpr Duration kRetryPause = 50ms;
constexpr Duration kStreamTimeout = std::chrono::hours(24);
constexpr Duration kTransferTimeout = 30min;
constexpr size_t kCopiesInFlightMax = 64;  // to one broker
constexpr size_t kTextBytesOnLoopMax = 64_KiB;

Co<Result<Json>> parseOffLoop(Shard& shard, std::string text) {
  if (text.size() <= kTextBytesOnLoopMax) co_return parseJson(text);
  co_return co_await shard.run(Pool::compute, [text = std::move(text)] { return parseJson(text); });
}

kj::Promise<std::string> textOffLoop(Shard& shard, Json value) {
  return shard.run(Pool::compute, [value = std::move(value)] { return printedJson(value); });
}

Co<void> deliver(kj::Promise<Result<Json>> reply, kj::Own<kj::PromiseFulfiller<Result<Json>>> to) {
  to->fulfill(co_await reply);
}

std::string resourceOfCall(const Call& call) {
  const auto names = [&](std::string_view argument) { return call.has(argument) && call.at(argument).is_string(); };
  if (names("group")) return "Group:" + call.text("group");
  return names("topic") ? "Topic:" + call.text("topic") : "";
}

Duration totalLimit(const Route& route, Duration usual) { return route.awaitsTransfers ? kTransferTimeout : usual; }

Failure noSuchRoute(NodeId broker, std::string_view name) {
  return failure(Error::unsupportedVersion, "Broker {} does not know the route {}. It runs another version of mq.",
                 broker, quoteShort(name));
}

}  // namespace

Service::Service(admin::Context& context, ServiceOptions options)
    : context_(context),
      options_(std::move(options)),
      lists_(std::make_unique<ListCache>()),
      timestamps_(std::make_unique<TimestampCache>()),
      changes_(context.shard().log(), "api") {
  monitor::LeaderSource leaders{
      .offsets = [this](std::vector<TopicPartition> partitions) { return gatherOffsets(*this, std::move(partitions)); },
      .times = [this](std::vector<RecordPlace> places,
                      Duration budget) { return gatherRecordTimes(*this, std::move(places), budget); }};
  groups_ = std::make_unique<GroupWatch>(context, events(), std::move(leaders));
  cutoverJobs_ = std::make_unique<link::CutoverJobs>(context);
}

Service::~Service() noexcept(false) = default;

void Service::stop() {
  isStopped_ = true;
  groups_->stop();
  cutoverJobs_->stop();
  calls_.cancel("the broker is stopping");
}

void Service::countFindings() {
  if (isStopped_ || context_.shard().now() < nextCountAt_) return;
  nextCountAt_ = context_.shard().now() + kCallTimeout;
  changes_.add(callBroker(context_.node(), "explain.count", {}, Json::object(), kCallTimeout).ignoreResult());
}

void Service::copyToOtherBrokers(const monitor::Event& event) {
  // Thousands of groups can expire at once, which must leave room for what an operator does.
  const bool isExpiry = event.kind == coordinator::kOffsetsExpired || event.kind == coordinator::kTransactionExpired ||
                        event.kind == coordinator::kKeptOffsetsLost;
  const size_t inFlightMax = isExpiry ? kCopiesInFlightMax / 2 : kCopiesInFlightMax;
  for (const auto& [id, broker] : context_.image().brokers()) {
    if (id == context_.node() || broker->fenced || copiesInFlight_[id] >= inFlightMax) continue;
    ++copiesInFlight_[id];
    kj::Promise<Result<Json>> sent = callBroker(id, kCopyEventRoute, {}, {{"event", jsonOf(event)}}, kBrokerTimeout);
    changes_.add(sent.ignoreResult().then([this, to = id] { --copiesInFlight_[to]; }));
  }
}

Reply Service::call(const Route& route, security::Principal principal, Json arguments, Receiver receiver) {
  if (!route.isInternal()) {
    if (auto checked = checkFields(route.arguments, arguments); !checked) return Result<Json>(checked.failure());
    addFallbacks(route.arguments, arguments);
  }
  if (route.place == RunsAt::here)
    return runHere(route, std::move(principal), std::move(arguments), receiver,
                   receiver.events ? kStreamTimeout : totalLimit(route, kCallTimeout));
  return guarded(runAtPlace(route, std::move(principal), std::move(arguments)), route,
                 totalLimit(route, kFailoverWait + kCallTimeout));
}

Reply Service::callBroker(NodeId broker, std::string_view name, security::Principal principal, Json arguments,
                          Duration limit) {
  const Route* route = findRoute(name);
  if (route == nullptr) return Result<Json>(noSuchRoute(context_.node(), name));
  addFallbacks(route->arguments, arguments);
  return guarded(runOn(broker, *route, std::move(principal), std::move(arguments), limit), *route,
                 totalLimit(*route, limit + 1s));
}

Co<Result<std::string>> Service::answerPeer(peer::ApiCall call) {
  const Route* route = findRoute(call.route);
  if (route == nullptr) co_return noSuchRoute(context_.node(), call.route);
  Result<Json> arguments = co_await parseOffLoop(context_.shard(), std::move(call.arguments));
  if (!arguments) co_return arguments.failure();
  if (!route->isInternal()) {
    if (auto checked = checkFields(route->arguments, *arguments); !checked) co_return checked.failure();
  }
  security::Principal principal{
      .name = std::move(call.principal), .host = std::move(call.host), .alias = std::move(call.principalAlias)};
  if (call.isOnlooker) principal.clientId = security::kOnlookerClientId;
  Result<Json> result = co_await runHere(*route, std::move(principal), std::move(*arguments), {}, kCallTimeout);
  if (!result) co_return result.failure();
  co_return co_await textOffLoop(context_.shard(), std::move(*result));
}

Reply Service::runAtPlace(const Route& route, security::Principal principal, Json arguments) {
  Shard& shard = context_.shard();
  const Instant giveUpAt = shard.now() + kFailoverWait;
  for (bool wasSent = false;;) {
    const Result<NodeId> broker = co_await placeOf(context_, route, principal, arguments);
    Result<Json> result;
    if (broker)
      result = co_await runOn(*broker, route, principal, arguments, kCallTimeout);
    else
      result = Result<Json>(broker.failure());
    // The earlier attempt may itself be what has changed the state since the preview.
    if (wasSent && result.errorCode() == Error::operationNotAttempted)
      co_return failure(Error::requestTimedOut,
                        "A failover has interrupted the request, and the state has changed since the preview. It is "
                        "unknown whether the request did that.");
    if (!isMisplaced(route.place, result.errorCode()) || shard.now() >= giveUpAt) co_return std::move(result);
    wasSent |= broker.has_value();
    co_await shard.after(kRetryPause);
  }
}

Reply Service::runOn(NodeId broker, const Route& route, security::Principal principal, Json arguments, Duration limit) {
  if (broker == context_.node())
    co_return co_await runHere(route, std::move(principal), std::move(arguments), {}, limit);
  if (context_.image().broker(broker) == nullptr || !options_.forward)
    co_return failure(Error::brokerIdNotRegistered, "The cluster has no broker {}.", broker);
  peer::ApiCall call{.route = std::string(route.name),
                     .principal = principal.name,
                     .host = principal.host,
                     .principalAlias = principal.alias,
                     .isOnlooker = principal.clientId == security::kOnlookerClientId};
  // Only a change has large arguments.
  if (route.method == Method::get)
    call.arguments = printedJson(arguments);
  else
    call.arguments = co_await textOffLoop(context_.shard(), std::move(arguments));
  Result<std::string> text = co_await options_.forward(broker, std::move(call), limit);
  if (!text) co_return text.failure();
  co_return co_await parseOffLoop(context_.shard(), std::move(*text));
}

Reply Service::runHere(const Route& route, security::Principal principal, Json arguments, Receiver receiver,
                       Duration limit) {
  if (isStopped_) return Result<Json>(failure(Error::brokerNotAvailable, "Broker {} is stopping.", context_.node()));
  Reply reply = guarded(handle(route, std::move(principal), std::move(arguments), receiver), route, limit);
  if (route.method == Method::get) return reply;
  auto done = kj::newPromiseAndFulfiller<Result<Json>>();
  changes_.add(deliver(kj::mv(reply), kj::mv(done.fulfiller)));
  return kj::mv(done.promise);
}

Reply Service::handle(const Route& route, security::Principal principal, Json arguments, Receiver receiver) {
  if (principal.clientId.empty()) principal.clientId = kApiClientId;
  Budget::Share ownMemory(budgets_.responseBytes, principal);
  Call call{*this,
            context_,
            std::move(principal),
            std::move(arguments),
            receiver.events,
            receiver.memory != nullptr ? *receiver.memory : ownMemory};
  kj::Promise<Result<Json>> pending = call.has("sort") ? sortedPage(route, call) : route.handle(call);
  Result<Json> result = co_await pending;
  // A produce counts the errors of its partitions itself. Other messages may quote a secret argument.
  if (!result && route.method != Method::get && !route.isInternal() && !call.has("acks") && !call.isDryRun()) {
    security::recordRefusal(context_.audit().incidents(), call.principal, route.name, resourceOfCall(call),
                            result.errorCode(), context_.shard().wallNow());
  }
  if (!result || route.isInternal()) co_return std::move(result);
  // The client gets the result all the same. The tests fail on this line, which keeps /openapi.json true.
  if (auto checked = checkFields(route.result, *result); !checked)
    context_.shard().log().error("api-result-mismatch", "the result of {} does not match its schema: {}", route.name,
                                 checked.failure().message);
  co_return std::move(result);
}

Reply Service::guarded(kj::Promise<Result<Json>> reply, const Route& route, Duration limit) {
  Shard& shard = context_.shard();
  const Instant deadline = shard.now() + limit;
  try {
    co_return co_await calls_.wrap(shard.within(limit, kj::mv(reply)));
  } catch (...) {
    const kj::Exception exception = caughtException();
    const bool isChange = route.method != Method::get;
    const std::string_view outcome = isChange ? " The change may still take effect." : "";
    // BROKER_NOT_AVAILABLE makes the caller send the call again, which is safe only for a read.
    if (isStopped_)
      co_return failure(isChange ? Error::requestTimedOut : Error::brokerNotAvailable, "Broker {} is stopping.{}",
                        context_.node(), outcome);
    if (shard.now() >= deadline)
      co_return failure(Error::requestTimedOut, "The request did not finish within {}.{}",
                        humanDuration(static_cast<uint64_t>(limit / 1ms)), outcome);
    if (exception.getType() == kj::Exception::Type::DISCONNECTED)
      co_return Failure(Error::networkException, describe(exception));
    shard.log().error("api-failed", "the route {} failed: {}", route.name, describe(exception));
    co_return failure(Error::unknownServerError, "The request failed on broker {}: {}", context_.node(),
                      describe(exception));
  }
}

}  // namespace mq::api
