// Selection: the topics and groups that a link's patterns match. A pattern must match a whole name.
#pragma once
#include <algorithm>
#include <vector>

#include "base/escape.h"
#include "coordinator/topic_pattern.h"
#include "metadata/image.h"

namespace mq::link {

class Selection {
 public:
  static Result<Selection> of(const metadata::Link& link) {
    Selection selection;
    Result<void> compiled = compile(link.topics, selection.topics_);
    if (compiled) compiled = compile(link.excludedTopics, selection.excludedTopics_);
    if (compiled) compiled = compile(link.groups, selection.groups_);
    if (!compiled) return compiled.failure();
    return selection;
  }

  bool hasTopic(std::string_view name) const {
    if (metadata::isInternal(name) || name == "__remote_log_metadata") return false;
    return matches(topics_, name) && !matches(excludedTopics_, name);
  }
  bool hasGroup(std::string_view id) const { return matches(groups_, id); }

 private:
  using Patterns = std::vector<coordinator::TopicPattern>;

  static Result<void> compile(const std::vector<std::string>& texts, Patterns& into) {
    for (const std::string& text : texts) {
      auto pattern = coordinator::TopicPattern::compile(text);
      if (!pattern)
        return failure(pattern.errorCode(), "the pattern {} is not a regular expression; '.*' matches every name",
                       quoteShort(text));
      into.push_back(std::move(*pattern));
    }
    return {};
  }
  static bool matches(const Patterns& patterns, std::string_view name) {
    return std::ranges::any_of(patterns, [&](const auto& pattern) { return pattern.matches(name); });
  }

  Patterns topics_, excludedTopics_, groups_;
};

// Null: this cluster has no such topic, or it does not belong to this link.
inline metadata::LinkedTopicRef topicOfLink(const metadata::Image& image, std::string_view link,
                                            std::string_view name) {
  const metadata::TopicRef topic = image.topic(name);
  const metadata::LinkedTopicRef linked = topic != nullptr ? image.links().topic(topic->id) : nullptr;
  return linked != nullptr && linked->link == link ? linked : nullptr;
}

// The link's topic of this name was promoted and then deleted.
inline bool wasTakenOver(const metadata::Image& image, const std::string& link, const std::string& topic) {
  return image.links().item(link, metadata::LinkItem::Kind::topic, topic) != nullptr;
}

// The link has had topics, and copies none of them any more.
inline bool isPastCutover(const metadata::LinkState& links, const std::string& link) {
  const auto first = links.items.lowerBound(std::pair(link, metadata::LinkItem()));
  bool hasTopics = first != links.items.end() && first->first.first == link &&
                   first->first.second.kind == metadata::LinkItem::Kind::topic;
  for (const auto& [id, topic] : links.topics) {
    if (topic->link != link) continue;
    if (topic->isCopy()) return false;
    hasTopics = true;
  }
  return hasTopics;
}

}  // namespace mq::link
