#include "cli/link/link_client.h"

#include <set>

#include "cli/link/link_commands.h"
#include "formats/json_tree.h"
#include "metadata/image.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"

namespace mq::cli {
namespace {

constexpr std::chrono::seconds kLinkRequestTimeout{35};

ClientOptions checkedLinkOptions(const Arguments& arguments) {
  ClientOptions options = clientOptions(arguments);
  Client quick(options);  // reports an unreachable broker within the usual timeout
  const auto versions = quick.call(wire::ApiVersionsRequest{.clientSoftwareName = "mq", .clientSoftwareVersion = "1"});
  const bool hasLinks = std::ranges::any_of(versions.supportedFeatures, [](const auto& feature) {
    return feature.name == metadata::kClusterVersion && feature.maxVersion >= metadata::kClusterVersionDisksAndLinks;
  });
  if (!hasLinks)
    fail(exitFailed,
         "{} has no links: it is Apache Kafka or an older release. Connect to the cluster that receives the copy",
         quick.where());
  if (!arguments.has("request-timeout")) options.timeout = kLinkRequestTimeout;
  return options;
}

}  // namespace

Result<OutputJson> tryLinkRoute(Client& client, std::string_view verb, const OutputJson& arguments) {
  if (client.versionOf<wire::ExplainRequest>() < 0) return Failure(Error::unsupportedVersion);
  const std::string text = jsonLine(arguments);
  const wire::ExplainResponse response =
      client.call(wire::ExplainRequest{.subject = fmt::format("links.{}", verb), .arguments = asBytes(text)});
  if (response.errorCode != Error::none) return Failure(response.errorCode, response.errorMessage.value_or(""));
  auto result = formats::parseOrDiscard<OutputJson>(asText(response.json.view()));
  if (!result.is_object()) return Failure(Error::unknownServerError, "the broker's response is no JSON object");
  return Result<OutputJson>(std::in_place, std::move(result));
}

void failLinkRoute(const Failure& failure) {
  throw CommandError{failure.error == Error::resourceNotFound ? exitNotFound : exitCodeOf(failure.error),
                     describeError(failure.error, failure.message)};
}

LinkClient::LinkClient(const Arguments& arguments) : client_(checkedLinkOptions(arguments)) {}

OutputJson LinkClient::call(std::string_view verb, const OutputJson& arguments) {
  Result<OutputJson> result = tryLinkRoute(client_, verb, arguments);
  if (!result) failLinkRoute(result.failure());
  return std::move(*result);
}

std::vector<OutputJson> LinkClient::items(std::string_view verb, OutputJson arguments) {
  std::vector<OutputJson> all;
  arguments["limit"] = 1000;
  do {
    OutputJson page = call(verb, arguments);
    for (OutputJson& item : page.at("items")) all.push_back(std::move(item));
    arguments["after"] = page["next"];
  } while (!arguments["after"].is_null());
  return all;
}

std::vector<std::string> linkOmissions(const OutputJson& link) {
  std::vector<std::string> lines;
  for (const OutputJson& item : link.at("not_copied"))
    lines.push_back(
        fmt::format("not copied: {} {}: {}", textIn(item, "kind"), textIn(item, "name"), textIn(item, "reason")));
  for (const OutputJson& right : link.at("missing_rights"))
    lines.push_back("missing right: " + right.get<std::string>());
  for (const OutputJson& user : link.at("missing_users")) lines.push_back("missing user: " + user.get<std::string>());
  return lines;
}

std::vector<std::string> linkNames(Client& client) try {
  const Result<OutputJson> list = tryLinkRoute(client, "list", OutputJson::object());
  if (!list) return {};
  auto names = list->at("configured").get<std::set<std::string>>();
  for (const OutputJson& link : list->at("items")) names.insert(textIn(link, "name"));
  return {names.begin(), names.end()};
} catch (const OutputJson::exception&) {
  return {};
}

}  // namespace mq::cli
