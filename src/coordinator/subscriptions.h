// Resolves the subscriptions of consumer group members to topics. The work is done once per distinct subscription and
// once per distinct regular expression, however many members share them.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/assignors.h"
#include "coordinator/topic_pattern.h"
#include "metadata/image.h"
#include "runtime/shard.h"
#include "security/access.h"

namespace mq::coordinator {

// The regular expressions that the groups of one partition use, each with the topic names that it matches. Matches
// that could take long run on a pool, so their names arrive later.
class TopicMatcher {
 public:
  class Expression {
   public:
    Expression(TopicMatcher& matcher, std::string text, std::optional<TopicPattern> pattern)
        : matcher_(matcher), text_(std::move(text)), pattern_(std::move(pattern)) {}
    // Scans all topics, unless follow() has kept the names up to date.
    const std::set<std::string>& matchesIn(const metadata::Image& image);
    // False: that scan has not ended, so any name may be missing.
    bool isResolvedIn(const metadata::Image& image);

   private:
    friend class TopicMatcher;
    void testUntested(uint64_t& stepsHere);
    Co<void> testOnPool();

    TopicMatcher& matcher_;
    const std::string text_;
    std::optional<TopicPattern> pattern_;  // none until the pool has compiled it
    std::set<std::string> names_;
    std::deque<std::string> untested_;
    std::optional<int64_t> imageOffset_;  // of the image that these two are true for
    bool isResolved_ = false, isOnPool_ = false;
    kj::Promise<void> onPool_ = nullptr;
  };

  explicit TopicMatcher(Shard* shard = nullptr) : shard_(shard) {}  // without one, it matches everything at once
  TopicMatcher(const TopicMatcher&) = delete;
  TopicMatcher& operator=(const TopicMatcher&) = delete;

  // Compiles the expression unless it is in use. One that may be slow is compiled later, and matches nothing if it is
  // invalid, so the handler checks it first. The matcher must outlive the result.
  Result<std::shared_ptr<Expression>> use(const std::string& expression);
  // `delta` leads from the image at offset `before` to `image`. Only created and deleted topics are matched.
  void follow(int64_t before, const metadata::Image& image, const metadata::Delta& delta);
  // Grows with the image's offset, and whenever names have arrived from the pool.
  int64_t versionAt(const metadata::Image& image) const { return image.offset() + arrivals_; }

 private:
  Shard* const shard_;
  int64_t arrivals_ = 0;
  std::map<std::string, std::weak_ptr<Expression>> expressions_;  // an entry is erased with its last user
};

// The distinct subscriptions of one group.
class Subscriptions {
  struct Key {
    std::vector<std::string> names;
    std::string expression;
    std::string principal, alias, host;  // of the member, if ACLs limit what the expression matches
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Entry {
    size_t members = 0;
    std::shared_ptr<TopicMatcher::Expression> expression;  // null: none
    const security::AccessPolicy* access = nullptr;        // null: every match counts
    TopicSet topics;
    std::optional<int64_t> version;  // of the matcher, for which `topics` is true
  };

 public:
  using Handle = std::map<Key, Entry>::iterator;

  explicit Subscriptions(TopicMatcher& matcher) : matcher_(matcher) {}
  Subscriptions(TopicMatcher& matcher, const security::AccessPolicy& access) : matcher_(matcher), access_(&access) {}

  // One more member has this subscription. An empty or invalid expression matches nothing.
  Handle add(const std::vector<std::string>& names, const std::string& expression,
             const security::Principal& member = {});
  void remove(Handle handle);

  // The existing topics of one subscription.
  const TopicSet& topicsOf(Handle handle, const metadata::Image& image) const;
  // The existing topics of all subscriptions, by name.
  std::vector<metadata::TopicRef> topics(const metadata::Image& image) const;
  bool includes(const std::string& topic, const metadata::Image& image) const;  // or may do so
  bool areResolved(const metadata::Image& image) const;
  // Of the ids and partition counts of topics(), and of which of them each expression has. When it changes, the target
  // assignment may have to change.
  int64_t hash(const metadata::Image& image);

 private:
  static bool isVisible(const Key& key, const Entry& entry, const std::string& topic, const metadata::Image& image);

  TopicMatcher& matcher_;
  const security::AccessPolicy* access_ = nullptr;
  std::map<Key, Entry> entries_;
  int64_t hash_ = 0;
  std::optional<int64_t> hashedAt_;  // the version of the matcher; none: the subscriptions have changed
};

}  // namespace mq::coordinator
