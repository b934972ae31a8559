#include "cli/admin/route_client.h"

#include <algorithm>

#include "cli/output.h"
#include "formats/json_tree.h"
#include "metadata/image.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"

namespace mq::cli {
namespace {

ClientOptions checkedRouteOptions(const Arguments& arguments, std::string_view ifUnsupported,
                                  std::chrono::seconds timeout) {
  ClientOptions options = clientOptions(arguments);
  Client quick(options);  // reports an unreachable broker within the usual timeout
  const auto versions = quick.call(wire::ApiVersionsRequest{.clientSoftwareName = "mq", .clientSoftwareVersion = "1"});
  const bool isSupported = std::ranges::any_of(
      versions.supportedFeatures, [](const auto& feature) { return feature.name == metadata::kClusterVersion; });
  if (!isSupported) fail(exitFailed, "{} {}", quick.where(), ifUnsupported);
  if (!arguments.has("request-timeout")) options.timeout = timeout;
  return options;
}

}  // namespace

Result<OutputJson> tryRoute(Client& client, std::string route, const OutputJson& arguments) {
  if (client.versionOf<wire::ExplainRequest>() < 0) return Failure(Error::unsupportedVersion);
  const std::string text = jsonLine(arguments);
  const wire::ExplainResponse response =
      client.call(wire::ExplainRequest{.subject = std::move(route), .arguments = asBytes(text)});
  if (response.errorCode != Error::none) return Failure(response.errorCode, response.errorMessage.value_or(""));
  auto result = formats::parseOrDiscard<OutputJson>(asText(response.json.view()));
  if (!result.is_object()) return Failure(Error::unknownServerError, "the broker's response is no JSON object");
  return Result<OutputJson>(std::in_place, std::move(result));
}

void failRoute(const Failure& failure) {
  const bool isAbsent = failure.error == Error::resourceNotFound || failure.error == Error::logDirNotFound ||
                        failure.error == Error::brokerIdNotRegistered;
  const int otherwise = failure.error == Error::operationNotAttempted ? exitConflict : exitCodeOf(failure.error);
  throw CommandError{isAbsent ? exitNotFound : otherwise, describeError(failure.error, failure.message)};
}

void printNewWarnings(const OutputJson& result, std::set<std::string>& printed) {
  for (const std::string& warning : result.value("warnings", std::vector<std::string>()))
    if (printed.insert(warning).second) printNote("warning: {}", warning);
}

OutputJson tryAccessChange(Client& client, std::string route, OutputJson arguments) {
  arguments["dry_run"] = true;
  Result<OutputJson> result = tryRoute(client, std::move(route), arguments);
  if (result) return std::move(*result);
  const Error error = result.errorCode();
  const bool changeFailsToo = error == Error::securityDisabled || exitCodeOf(error) == exitDenied;
  if (!isUnknownRoute(error) && !changeFailsToo)
    printNote("warning: it is unknown whether this locks you out: {}", describeError(error, result.failure().message));
  return OutputJson::object();
}

RouteClient::RouteClient(const Arguments& arguments, std::string section, std::string_view ifUnsupported,
                         std::chrono::seconds timeout)
    : section_(std::move(section)), client_(checkedRouteOptions(arguments, ifUnsupported, timeout)) {}

OutputJson RouteClient::call(std::string_view verb, const OutputJson& arguments) {
  Result<OutputJson> result = tryRoute(client_, fmt::format("{}.{}", section_, verb), arguments);
  if (!result) failRoute(result.failure());
  return std::move(*result);
}

std::vector<OutputJson> RouteClient::items(std::string_view verb, OutputJson arguments) {
  std::vector<OutputJson> all;
  arguments["limit"] = 1000;
  do {
    OutputJson page = call(verb, arguments);
    for (OutputJson& item : page.at("items")) all.push_back(std::move(item));
    arguments["after"] = page["next"];
  } while (!arguments["after"].is_null());
  return all;
}

}  // namespace mq::cli
