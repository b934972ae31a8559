#include "cli/link/link_client.h"

#include <set>

#include "cli/link/link_commands.h"

namespace mq::cli {

Result<OutputJson> tryLinkRoute(Client& client, std::string_view verb, const OutputJson& arguments) {
  return tryRoute(client, fmt::format("links.{}", verb), arguments);
}

LinkClient::LinkClient(const Arguments& arguments)
    : RouteClient(
          arguments, "links",
          "has no links: it is Apache Kafka or an older release. Connect to the cluster that receives the copy") {}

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
