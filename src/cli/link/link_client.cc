#include "cli/link/link_client.h"

#include <set>

#include <fmt/ranges.h>

#include "cli/link/link_commands.h"
#include "cli/output.h"
#include "link/copied_settings.h"

namespace mq::cli {
namespace {

// Empty: the topic is no copy, or the cluster cannot tell.
std::string linkThatCopies(Client& client, const std::string& topic) try {
  const Result<OutputJson> linked = tryLinkRoute(client, "of-topic", {{"topic", topic}});
  if (!linked || (linked->at("state") != "following" && linked->at("state") != "stopped")) return {};
  return escapeText(textIn(*linked, "link"));
} catch (const OutputJson::exception&) {
  return {};
} catch (const CommandError&) {
  return {};
}

}  // namespace

Result<OutputJson> tryLinkRoute(Client& client, std::string_view verb, const OutputJson& arguments) {
  return tryRoute(client, fmt::format("links.{}", verb), arguments);
}

LinkClient::LinkClient(const Arguments& arguments)
    : RouteClient(
          arguments, "links",
          "has no links: it is Apache Kafka or another kind of broker. Connect to the cluster that receives the copy") {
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

std::vector<std::string> linkAccessDifferences(const OutputJson& link) {
  std::vector<std::string> lines;
  for (const OutputJson& line : link.at("access_differences")) lines.push_back("access: " + line.get<std::string>());
  return lines;
}

void warnIfLinkOverwrites(Client& client, const std::string& topic, std::vector<std::string> settings) {
  std::erase_if(settings, [](const std::string& name) { return !link::isCopiedSetting(name); });
  if (const std::string link = settings.empty() ? "" : linkThatCopies(client, topic); !link.empty())
    printNote("warning: the link {} will overwrite {} of topic {} until it is promoted; change that at the source",
              link, fmt::join(settings, ", "), topic);
}

void warnIfLinkCopiesAgain(Client& client, const std::string& topic) {
  if (const std::string link = linkThatCopies(client, topic); !link.empty())
    printNote("warning: the link {} will copy topic {} again while it matches a topic of the source", link, topic);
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
