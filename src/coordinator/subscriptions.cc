#include "coordinator/subscriptions.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace mq::coordinator {
namespace {

constexpr uint64_t kStepsHereMax = 1 << 21;

}  // namespace

const std::set<std::string>& TopicMatcher::Expression::matchesIn(const metadata::Image& image) {
  if (std::exchange(imageOffset_, image.offset()) == image.offset()) return names_;
  onPool_ = nullptr;
  isOnPool_ = isResolved_ = false;
  names_.clear();
  untested_.clear();
  for (const auto& [name, topic] : image.topics()) untested_.push_back(name);
  uint64_t steps = kStepsHereMax;
  testUntested(steps);
  return names_;
}

bool TopicMatcher::Expression::isResolvedIn(const metadata::Image& image) {
  matchesIn(image);
  return isResolved_;
}

void TopicMatcher::Expression::testUntested(uint64_t& stepsHere) {
  if (isOnPool_) return;
  if (matcher_.shard_ == nullptr) stepsHere = UINT64_MAX;
  for (; pattern_ && !untested_.empty() && pattern_->stepsMax(untested_.front()) <= stepsHere; untested_.pop_front()) {
    stepsHere -= pattern_->stepsMax(untested_.front());
    if (pattern_->matches(untested_.front())) names_.insert(std::move(untested_.front()));
  }
  isResolved_ |= untested_.empty();
  isOnPool_ = !untested_.empty();
  if (isOnPool_) onPool_ = kj::Promise<void>(testOnPool()).eagerlyEvaluate(nullptr);
}

Co<void> TopicMatcher::Expression::testOnPool() {
  if (!pattern_) {
    Result<TopicPattern> compiled = co_await TopicPattern::compile(*matcher_.shard_, text_);
    if (compiled)
      pattern_ = std::move(*compiled);
    else
      untested_.clear();
  }
  while (!untested_.empty()) {
    std::vector<std::string> names(std::move_iterator(untested_.begin()), std::move_iterator(untested_.end()));
    untested_.clear();
    for (std::string& name : co_await TopicPattern::select(*matcher_.shard_, *pattern_, std::move(names)))
      names_.insert(std::move(name));
    ++matcher_.arrivals_;
  }
  isOnPool_ = false;
  isResolved_ = true;
}

Result<std::shared_ptr<TopicMatcher::Expression>> TopicMatcher::use(const std::string& expression) {
  if (auto found = expressions_.find(expression); found != expressions_.end()) return found->second.lock();
  const auto compiled =
      shard_ == nullptr ? TopicPattern::compile(expression) : TopicPattern::compileIfQuick(expression);
  if (compiled && !*compiled) return compiled->failure();
  const auto pattern = compiled.transform([](const Result<TopicPattern>& sound) { return *sound; });
  std::shared_ptr<Expression> made(new Expression(*this, expression, pattern), [this, expression](Expression* unused) {
    delete unused;
    expressions_.erase(expression);
  });
  expressions_.emplace(expression, made);
  return made;
}

void TopicMatcher::follow(int64_t before, const metadata::Image& image, const metadata::Delta& delta) {
  uint64_t steps = kStepsHereMax;
  for (const auto& [text, used] : expressions_) {
    const std::shared_ptr<Expression> expression = used.lock();
    if (expression->imageOffset_ != before) continue;
    for (const metadata::TopicRef& topic : delta.deleted) expression->names_.erase(topic->name);
    for (const metadata::TopicRef& topic : delta.created) expression->untested_.push_back(topic->name);
    expression->testUntested(steps);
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

const TopicSet& Subscriptions::topicsOf(Handle handle, const metadata::Image& image) const {
  Entry& entry = handle->second;
  if (entry.version == matcher_.versionAt(image)) return entry.topics;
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
  entry.version = matcher_.versionAt(image);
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
  return !areResolved(image) || std::ranges::any_of(entries_, [&](const auto& subscription) {
    const auto& [key, entry] = subscription;
    return std::ranges::count(key.names, topic) > 0 ||
           (entry.expression && entry.expression->matchesIn(image).contains(topic) &&
            isVisible(key, entry, topic, image));
  });
}

bool Subscriptions::areResolved(const metadata::Image& image) const {
  return std::ranges::all_of(entries_, [&](const auto& subscription) {
    return !subscription.second.expression || subscription.second.expression->isResolvedIn(image);
  });
}

int64_t Subscriptions::hash(const metadata::Image& image) {
  if (hashedAt_ == matcher_.versionAt(image)) return hash_;
  Buffer bytes;
  ByteWriter writer(bytes);
  const std::vector<metadata::TopicRef> all = topics(image);
  for (const metadata::TopicRef& topic : all) {
    writer.uuid(topic->id);
    writer.int32(topic->partitionCount());
  }
  // A late match or a changed ACL can give an expression a topic that another subscription has already.
  int32_t position = 0;
  for (auto handle = entries_.begin(); entries_.size() > 1 && handle != entries_.end(); ++handle, ++position) {
    if (!handle->second.expression) continue;
    const TopicSet& own = topicsOf(handle, image);
    if (own.size() == all.size()) continue;
    writer.int32(position);
    for (const TopicId& topic : own) writer.uuid(topic);
  }
  const uint64_t low = crc32c(bytes);
  writer.int8(1);
  const uint64_t high = crc32c(bytes);
  hash_ = static_cast<int64_t>(high << 32 | low);
  hashedAt_ = matcher_.versionAt(image);
  return hash_;
}

}  // namespace mq::coordinator
