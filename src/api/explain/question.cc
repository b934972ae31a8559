#include "api/explain/question.h"

#include "api/json_text.h"
#include "base/escape.h"

namespace mq::api {

namespace {

// `key` is the cause, `name` the subject as "group:billing" or "cluster", and `offset` the duration.
Json silenceArguments(const wire::ExplainRequest& question) {
  const size_t colon = question.name.find(':');
  return {{"cause", question.key.value_or("")},
          {"kind", question.name.substr(0, colon)},
          {"name", colon == std::string::npos ? "" : question.name.substr(colon + 1)},
          {"for_ms", question.offset}};
}

Co<Result<std::string>> runAskedRoute(Service& service, const Route& route, security::Principal principal,
                                      Json arguments) {
  Budget::Share slot(service.budgets().calls, principal);
  if (const Result<void> taken = slot.take(1); !taken) co_return taken.failure();
  const Result<Json> result = co_await service.call(route, std::move(principal), std::move(arguments));
  if (!result) co_return result.failure();
  co_return printedJson(*result);
}

Result<Json> askedRouteArguments(const wire::ExplainRequest& question) {
  constexpr size_t kBytesMax = 1_MiB;
  if (question.arguments.size() > kBytesMax)
    return failure(Error::invalidRequest, "The arguments exceed {} bytes.", kBytesMax);
  Result<Json> arguments = parseJson(asText(question.arguments.view()));
  if (arguments && !arguments->is_object()) return failure(Error::invalidRequest, "The arguments are no JSON object.");
  return arguments;
}

}  // namespace

Co<Result<std::string>> answerQuestion(Service& service, security::Principal principal, wire::ExplainRequest question) {
  if (const Route* named = findRoute(question.subject); named != nullptr && named->isOnKafkaPort) {
    Result<Json> arguments = askedRouteArguments(question);
    if (!arguments) co_return arguments.failure();
    co_return co_await runAskedRoute(service, *named, std::move(principal), std::move(*arguments));
  }
  const bool isClientList = question.subject == "clients";  // `name` is the cursor
  const bool isLockList = question.subject == "locks";
  if (isLockList) question.subject = "group";
  const Route* route = findRoute(isClientList ? "clients.list"
                                 : isLockList ? "groups.locks"
                                              : "explain." + question.subject);
  if (route == nullptr || (!isClientList && !isLockList && !route->path.starts_with("/explain")))
    co_return failure(Error::invalidRequest, "This broker cannot explain a {}.", quoteShort(question.subject));
  Json arguments = Json::object();
  if (question.subject != "broker" && question.subject != "cluster")
    arguments[question.subject == "partition" ? "topic" : question.subject] = question.name;
  if (question.subject == "broker" || question.subject == "partition") arguments[question.subject] = question.number;
  if (question.key) arguments["key"] = *question.key;
  if (question.offset >= 0) arguments["offset"] = question.offset;
  if (question.subject == "silence") arguments = silenceArguments(question);
  if (question.subject == "silences") arguments = Json::object();
  if (isClientList) arguments = {{"limit", 1000}};
  if (isClientList && !question.name.empty()) arguments["after"] = question.name;
  co_return co_await runAskedRoute(service, *route, std::move(principal), std::move(arguments));
}

}  // namespace mq::api
