#include "cli/admin/way_back.h"

#include <algorithm>

#include "cli/admin/route_client.h"
#include "cli/output.h"

namespace mq::cli {

RestoreWindows askRestoreWindows(Client& client, const std::vector<std::string>& topics, std::string_view by) {
  constexpr size_t kTopicsPerCall = 1000;
  RestoreWindows windows;
  for (size_t first = 0; first == 0 || first < topics.size(); first += kTopicsPerCall) {
    const auto part = std::span(topics).subspan(first, std::min(kTopicsPerCall, topics.size() - first));
    OutputJson request = {{"by", by}};
    for (const std::string& topic : part) request["topic"].push_back(topic);
    try {
      const Result<OutputJson> answer = tryRoute(client, "deleted.windows", request);
      // Apache Kafka and older releases of mq lack the route, and keep nothing.
      if (answer.errorCode() == Error::unsupportedVersion || answer.errorCode() == Error::invalidRequest) {
        if (topics.empty()) windows[""] = {};
        for (const std::string& topic : part) windows[topic] = {};
      }
      if (!answer) continue;
      for (const OutputJson& row : answer->at("items"))
        windows[textIn(row, "topic", "")] = {row.at("restorable_ms").get<int64_t>(), textIn(row, "reason", "")};
    } catch (const OutputJson::exception&) {
      break;
    } catch (const CommandError&) {  // the change itself reports that the cluster is unreachable
      break;
    }
  }
  return windows;
}

std::string wayBackSentence(const RestoreWindows& windows, const std::vector<std::string>& topics) {
  int64_t shortestMs = INT64_MAX;
  std::vector<std::string> notKept;
  for (const std::string& topic : topics) {
    const auto window = windows.find(topic);
    if (window == windows.end()) return "It is unknown whether that can be undone.";
    if (window->second.ms == 0) notKept.push_back(topic);
    shortestMs = std::min(shortestMs, window->second.ms);
  }
  if (notKept.empty())
    return fmt::format("'mq topic restore' can undo that for up to {}.",
                       humanDuration(static_cast<uint64_t>(shortestMs)));
  std::string text = "That cannot be undone";
  if (notKept.size() < topics.size())
    text += fmt::format(" for {}{}", notKept.front(),
                        notKept.size() > 1 ? fmt::format(" and {} more", notKept.size() - 1) : "");
  const std::string& why = windows.at(notKept.front()).whyNone;
  return why.empty() ? text + "." : fmt::format("{}, because {}.", text, why);
}

}  // namespace mq::cli
