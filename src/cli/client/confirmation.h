// A question can wait for long. These helpers make sure that a command then acts on what it has shown.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "cli/client/admin.h"
#include "cli/client/failover.h"
#include "cli/client/share_starts.h"
#include "cli/output.h"

namespace mq::cli {

[[noreturn]] inline void failChanged(std::string_view what) {
  fail(exitConflict, "{} changed while the question was open; nothing was changed", what);
}

// As confirm(). `look` returns what the question rests on, which must be the same after the answer as before.
template <class Look>
void confirmUnchanged(const Arguments& arguments, const std::string& question, std::string_view what, Look look) {
  if (arguments.has("yes") || !canAsk()) return confirm(arguments, question);
  const auto shown = look();
  confirm(arguments, question);
  if (look() != shown) failChanged(what);
}

// A topic that is created again has another id, and a missing one has none.
inline TopicId idOfTopic(Client& client, const std::string& topic) {
  const std::vector<std::string> names = {topic};
  const auto metadata = retryDuringFailover(client, [&] { return client.metadata(&names); });
  return metadata.topics.empty() ? TopicId() : metadata.topics.front().topicId;
}

// For a change of the group's offsets of the partitions in `changed`.
inline void confirmOffsets(const Arguments& arguments, const std::string& question, Client& client,
                           const GroupView& group, const StoredOffsets& changed) {
  confirmUnchanged(arguments, question, "the group's offsets or their topics", [&] {
    StoredOffsets present = positionsOf(client, group);
    std::erase_if(present, [&](const auto& entry) { return !changed.contains(entry.first); });
    std::map<std::string, TopicId> ids;
    for (const auto& [at, stored] : changed)
      if (!ids.contains(at.topic)) ids[at.topic] = idOfTopic(client, at.topic);
    return std::pair(std::move(present), std::move(ids));
  });
}

}  // namespace mq::cli
