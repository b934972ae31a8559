#include "http/bodies.h"

#include <algorithm>

#include "admin/context.h"
#include "api/json_text.h"
#include "api/large_text.h"
#include "base/escape.h"
#include "base/saturating.h"
#include "base/text_file.h"
#include "config/text.h"
#include "http/routing.h"

namespace mq::http {
namespace {

using api::Budget;
using api::Json;

constexpr size_t kSmallBytes = 32_KiB;  // up to here, JSON stays on the loop and a body needs no budget
constexpr size_t kBlockBytes = 16_KiB;
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

// Subtracts the value's approximate size as text from `room`, and stops once that is used up.
bool fitsInto(const Json& value, int64_t& room) {
  constexpr int64_t kValueBytes = 24;
  room -= kValueBytes + (value.is_string() ? std::ssize(value.get_ref<const std::string&>()) : 0);
  if (value.is_binary()) room -= std::ssize(value.get_binary());
  if (!value.is_structured()) return room >= 0;
  return room >= 0 && std::all_of(value.begin(), value.end(), [&](const Json& item) { return fitsInto(item, room); });
}

// Avoids the copies of a growing string.
std::string printLarge(const Json& value) {
  int64_t room = api::kLargeTextBytes;
  return api::printedJson(value, api::textWithRoom(fitsInto(value, room) ? 0 : api::kLargeTextBytes));
}

std::unexpected<Problem> tooLarge(const config::HttpApiSettings& settings) {
  return std::unexpected(Problem(
      413,
      failure(Error::messageTooLarge, "The body has more than {} bytes, which is the limit.", settings.requestBytesMax),
      "Split the request, or raise http.api.request.max.bytes."));
}

OrProblem<void> checkBodyHead(const Request& request, const api::Route& route) {
  // Ignoring the body could ignore a dry_run in it.
  if (!takesBody(route)) {
    return std::unexpected(Problem(failure(
        Error::invalidRequest, "A {} request takes no body. Its arguments belong in the query.", request.method)));
  }
  const std::string_view type = request.header("content-type");
  if (config::lowerCase(trimBlanks(type.substr(0, type.find(';')))) == kJsonType) return {};
  return std::unexpected(Problem(
      415, failure(Error::invalidRequest, "The body must be JSON, but its Content-Type is {}.", quoteShort(type)),
      "Send the header Content-Type: application/json (curl --json)."));
}

Co<OrProblem<std::string>> receiveBody(Exchange& exchange, const api::Route& route,
                                       const config::HttpApiSettings& settings, Budget::Share& memory) {
  // KJ has no interim responses. It has sent all earlier responses, so the socket is free.
  if (config::lowerCase(exchange.request().header("expect")) == "100-continue")
    co_await exchange.socket().write(kContinue.data(), kContinue.size());
  std::string body;
  char block[kBlockBytes];
  while (true) {
    const size_t count = co_await exchange.body().tryRead(block, 1, sizeof block);
    if (count == 0) co_return std::move(body);
    if (body.empty())  // only now is it known that a chunked body is not empty
      if (auto usable = checkBodyHead(exchange.request(), route); !usable) co_return std::unexpected(usable.error());
    body.append(block, count);
    if (body.size() > static_cast<size_t>(settings.requestBytesMax)) co_return tooLarge(settings);
    if (body.size() <= kSmallBytes)
      memory.resize(body.size());
    else if (const Result<void> taken = memory.take(count); !taken)
      co_return std::unexpected(Problem(taken.failure()));
  }
}

Co<OrProblem<std::string>> readBody(Shard& shard, Exchange& exchange, const api::Route& route,
                                    const config::HttpApiSettings& settings, Budget::Share& memory) {
  if (exchange.body().tryGetLength().orDefault(0) > static_cast<uint64_t>(settings.requestBytesMax))
    co_return tooLarge(settings);
  const Duration limit = durationOfMs(settings.requestTimeoutMs);
  exchange.renewDeadline(limit);
  try {
    kj::Promise<OrProblem<std::string>> receiving = receiveBody(exchange, route, settings, memory);
    co_return co_await shard.within(limit, kj::mv(receiving));
  } catch (const kj::Exception& exception) {
    if (exception.getType() != kj::Exception::Type::OVERLOADED)
      co_return std::unexpected(Problem(
          Failure(Error::invalidRequest,
                  "The body ends early, or a chunk is malformed or has an extension. Send it with a Content-Length.")));
    co_return std::unexpected(Problem(
        408, failure(Error::requestTimedOut, "The body did not arrive within {} ms.", settings.requestTimeoutMs),
        "Send it faster, or raise http.api.request.read.timeout.ms."));
  }
}

kj::Promise<Result<Json>> parseBody(const api::RequestTime& account, const api::Route& route, Json arguments,
                                    std::string body) {
  if (body.size() <= kSmallBytes) return withBody(route, arguments, body);
  return account.run(Pool::compute, [&route, arguments = std::move(arguments), body = std::move(body)] {
    return withBody(route, arguments, body);
  });
}

}  // namespace

Co<OrProblem<Json>> readArguments(admin::Context& context, const security::Principal& principal, Exchange& exchange,
                                  const api::Route& route, Budget::Share& memory) {
  Result<Json> arguments = targetArguments(route, exchange.request());
  constexpr uint64_t kChunked = UINT64_MAX;
  const uint64_t length = exchange.body().tryGetLength().orDefault(kChunked);
  if (arguments && length > 0) {
    if (route.admit != nullptr) {
      const Result<void> admitted = route.admit({context, principal, *arguments, length <= kSmallBytes});
      if (!admitted) co_return std::unexpected(Problem(admitted.failure()));
    }
    if (auto usable = checkBodyHead(exchange.request(), route); !usable && length != kChunked)
      co_return std::unexpected(usable.error());
    const config::HttpApiSettings& settings = context.startConfig().settings().security.httpApi;
    OrProblem<std::string> body = co_await readBody(context.shard(), exchange, route, settings, memory);
    if (!body) {
      exchange.closeAfterResponse();
      co_return std::unexpected(body.error());
    }
    const api::RequestTime account(context, principal);
    if (!body->empty()) arguments = co_await parseBody(account, route, std::move(*arguments), std::move(*body));
  }
  if (!arguments) co_return std::unexpected(Problem(arguments.failure()));
  co_return OrProblem<Json>(std::in_place, std::move(*arguments));
}

kj::Promise<std::string> printJson(const api::RequestTime& account, Json value) {
  int64_t room = kSmallBytes;
  if (fitsInto(value, room)) return api::printedJson(value);
  // The job also frees the value, which takes about as long as printing it.
  return account.run(Pool::compute,
                     [value = std::move(value)]() mutable { return printLarge(std::exchange(value, {})); });
}

}  // namespace mq::http
