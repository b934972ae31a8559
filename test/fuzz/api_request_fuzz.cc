// The way from an HTTP request to checked arguments. The input is "METHOD TARGET", a newline, and the body.
#include "base/check.h"
#include "fuzz.h"
#include "http/routing.h"

namespace mq::fuzz {
namespace {

// Removes the text up to the separator from `rest`, and returns it.
std::string_view takeUntil(std::string_view& rest, char separator) {
  const std::string_view taken = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(taken.size() + 1, rest.size()));
  return taken;
}

}  // namespace

void fuzzOne(Bytes input) {
  std::string_view rest = asText(input);
  const std::string method(takeUntil(rest, ' '));
  const http::Request request(method, takeUntil(rest, '\n'));
  const api::Route* route = http::matchRoute(request).route;
  if (route == nullptr) return;
  Result<api::Json> arguments = http::targetArguments(*route, request);
  if (arguments && !rest.empty()) arguments = http::withBody(*route, *arguments, rest);
  const Result<void> checked = arguments ? api::checkFields(route->arguments, *arguments) : arguments.failure();
  if (!checked) {
    const http::Answer answer = http::problemAnswer(checked.failure());
    MQ_CHECK(answer.status == 400 && api::parseJson(answer.body).has_value());
    return;
  }
  // Another broker gets the same arguments.
  const Result<api::Json> forwarded = api::parseJson(api::jsonText(*arguments), {.depthMax = 64});
  MQ_CHECK(forwarded && *forwarded == *arguments);
}

std::vector<Buffer> fuzzSeeds() {
  std::vector<Buffer> seeds;
  for (const std::string_view text : {
           "GET /topics?limit=10&after=a%20b&contains=%C3%A4+x",
           "GET /groups/-?group=..",
           "GET /topics/t/search?header=a&header=b&key=k",
           "DELETE /topics/t?dry_run",
           "POST /topics?dry_run=true\n{\"name\": \"t\", \"partitions\": 3.0, \"retention_ms\": -1}",
           "POST /topics/t/records\n{\"key\": \"\\u00e4\", \"value\": null, \"headers\": [[\"a\", \"b\"]]}",
       })
    seeds.emplace_back(text.begin(), text.end());
  return seeds;
}

}  // namespace mq::fuzz
