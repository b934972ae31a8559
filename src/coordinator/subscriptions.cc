#include "coordinator/subscriptions.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace mq::coordinator {

const std::set<std::string>& TopicMatcher::Expression::matchesIn(const metadata::Image& image) {
  if (imageOffset_ == image.offset()) return names_;
  names_.clear();
  for (const auto& [name, topic] : image.topics()) {
    if (pattern_.matches(name)) names_.insert(names_.end(), name);
  }
  imageOffset_ = image.offset();
  return names_;
}

Result<std::shared_ptr<TopicMatcher::Expression>> TopicMatcher::use(const std::string& expression) {
  if (auto found = expressions_.find(expression); found != expressions_.end()) return found->second.lock();
  auto pattern = TopicPattern::compile(expression);
  if (!pattern) return pattern.failure();
  std::shared_ptr<Expression> made(new Expression(std::move(*pattern)), [this, expression](Expression* unused) {
    delete unused;
    expressions_.erase(expression);
  });
  expressions_.emplace(expression, made);
  return made;
}

void TopicMatcher::follow(int64_t before, const metadata::Image& image, const metadata::Delta& delta) {
  for (const auto& [text, used] : expressions_) {
    const std::shared_ptr<Expression> expression = used.lock();
    if (expression->imageOffset_ != before) continue;
    for (const metadata::TopicRef& topic : delta.deleted) expression->names_.erase(topic->name);
    for (const metadata::TopicRef& topic : delta.created) {
      if (expression->pattern_.matches(topic->name)) expression->names_.insert(topic->name);
    }
    expression->imageOffset_ = image.offset();
  }
}

Subscriptions::Handle Subscriptions::add(const std::vector<std::string>& names, const std::string& expression,
                                         const security::Principal& member) {
  const bool isLimited = access_ != nullptr && access_->isOn && !expression.empty();
  auto [handle, isNew] = entries_.try_emplace(isLimited ? Key{names, expression, member.name, member.alias, member.host}
                                                        : Key{names, expression});
  ++handle->second.members;
  if (!isNew) return handle;
  hashedAt_.reset();
  if (!expression.empty()) handle->second.expression = matcher_.use(expression).value_or(nullptr);
  if (isLimited) handle->second.access = access_;
  return handle;
}

bool Subscriptions::isVisible(const Key& key, const Entry& entry, const std::string& topic,
                              const metadata::Image& image) {
  if (entry.access == nullptr) return true;
  const security::Operations allowed = security::allowedOperations(
      *entry.access, *image.security().acls, {.name = key.principal, .host = key.host, .alias = key.alias},
      security::Resource::topic(topic));
  return (allowed & security::bitOf(security::Operation::describe)) != 0;
}

void Subscriptions::remove(Handle handle) {
  if (--handle->second.members > 0) return;
  entries_.erase(handle);
  hashedAt_.reset();
}

const TopicSet& Subscriptions::topicsOf(Handle handle, const metadata::Image& image) {
  Entry& entry = handle->second;
  if (entry.imageOffset == image.offset()) return entry.topics;
  std::set<TopicId> ids;
  auto add = [&](const std::string& name) {
    if (auto topic = image.topic(name)) ids.insert(topic->id);
  };
  for (const std::string& name : handle->first.names) add(name);
  if (entry.expression) {
    for (const std::string& name : entry.expression->matchesIn(image))
      if (isVisible(handle->first, entry, name, image)) add(name);
  }
  entry.topics = TopicSet(std::move(ids));
  entry.imageOffset = image.offset();
  return entry.topics;
}

std::vector<metadata::TopicRef> Subscriptions::topics(const metadata::Image& image) const {
  std::set<std::string_view> names;
  std::set<std::tuple<std::string_view, std::string_view, std::string_view, std::string_view>> resolved;
  for (const auto& [key, entry] : entries_) {
    names.insert(key.names.begin(), key.names.end());
    if (!entry.expression || !resolved.emplace(key.expression, key.principal, key.alias, key.host).second) continue;
    for (const std::string& name : entry.expression->matchesIn(image))
      if (isVisible(key, entry, name, image)) names.insert(name);
  }
  std::vector<metadata::TopicRef> existing;
  for (std::string_view name : names) {
    if (auto topic = image.topic(name)) existing.push_back(std::move(topic));
  }
  return existing;
}

bool Subscriptions::includes(const std::string& topic, const metadata::Image& image) const {
  return std::ranges::any_of(entries_, [&](const auto& subscription) {
    const auto& [key, entry] = subscription;
    return std::ranges::count(key.names, topic) > 0 ||
           (entry.expression && entry.expression->matchesIn(image).contains(topic) &&
            isVisible(key, entry, topic, image));
  });
}

int64_t Subscriptions::hash(const metadata::Image& image) {
  if (hashedAt_ == image.offset()) return hash_;
  Buffer bytes;
  ByteWriter writer(bytes);
  for (const metadata::TopicRef& topic : topics(image)) {
    writer.uuid(topic->id);
    writer.int32(topic->partitionCount());
  }
  const uint64_t low = crc32c(bytes);
  writer.int8(1);
  const uint64_t high = crc32c(bytes);
  hash_ = static_cast<int64_t>(high << 32 | low);
  hashedAt_ = image.offset();
  return hash_;
}

}  // namespace mq::coordinator
