// The only file that includes RE2.
#include "coordinator/topic_pattern.h"

#include <re2/re2.h>

#include <algorithm>
#include <deque>
#include <mutex>

#include "runtime/shard.h"

namespace mq::coordinator {
namespace {

constexpr size_t kExpressionMax = 32767, kAnySyntaxMax = 4096;
constexpr int64_t kMemoryMax = 1 << 20;

// RE2 parses before it looks at max_mem, and these take it far longer than a list of names.
bool hasCostlySyntax(const std::string& expression) {
  static const re2::RE2 costly(R"(\{|\\[pP]|\(\?[^:P])", re2::RE2::Latin1);
  return re2::RE2::PartialMatch(expression, costly);
}

// At least the length that the expression has with its counts written out. RE2's time grows with the square of that.
uint64_t expandedSize(const std::string& expression) {
  constexpr uint64_t kCountMax = 1000;  // in RE2, also for the product of nested counts
  static const re2::RE2 next(R"(\{(?:\d+,)?(\d{1,4}),?\})", re2::RE2::Latin1);
  uint64_t sum = 0, product = 1, count = 0;
  for (re2::StringPiece left(expression); re2::RE2::FindAndConsume(&left, next, &count); sum += count)
    product = std::min(product * std::max<uint64_t>(count, 1), kCountMax);
  return expression.contains(')') ? expression.size() * product : expression.size() + sum;
}

// The latest results of slow compilations, because all members of a group send the same expression. Any thread.
class SlowPatterns {
 public:
  std::optional<Result<TopicPattern>> find(const std::string& expression) {
    const std::scoped_lock lock(mutex_);
    const auto found = std::ranges::find(results_, expression, &Entry::first);
    return found == results_.end() ? std::nullopt : std::optional(found->second);
  }
  void add(const std::string& expression, const Result<TopicPattern>& result) {
    constexpr size_t kKeptMax = 8;
    const std::scoped_lock lock(mutex_);
    results_.emplace_front(expression, result);
    if (results_.size() > kKeptMax) results_.pop_back();
  }

 private:
  using Entry = std::pair<std::string, Result<TopicPattern>>;
  std::mutex mutex_;
  std::deque<Entry> results_;
};
SlowPatterns slowPatterns;

// A turn is measured by the clock, because stepsMax() is far too high for a list of names.
Co<std::vector<std::string>> selectInTurns(Shard& shard, TopicPattern pattern, std::vector<std::string> names) {
  static constexpr Duration kTurn = 20ms;
  struct Progress {
    std::vector<std::string> names, matches = {};
    size_t tested = 0;
  };
  Progress progress{.names = std::move(names)};
  while (progress.tested < progress.names.size()) {
    auto turn = [&shard, pattern, own = std::move(progress)]() mutable {
      const Instant end = shard.now() + kTurn;
      do {
        std::string& name = own.names[own.tested++];
        if (pattern.matches(name)) own.matches.push_back(std::move(name));
      } while (own.tested < own.names.size() && shard.now() < end);
      return std::move(own);
    };
    progress = co_await shard.run(Pool::search, std::move(turn));
  }
  co_return std::move(progress.matches);
}

}  // namespace

struct TopicPattern::Compiled {
  re2::RE2 expression;
};

// A count, a class or an escape can take a quarter of a millisecond.
bool TopicPattern::mayCompileSlowly(const std::string& expression) {
  constexpr ptrdiff_t kQuickPartsMax = 32;
  const auto beginsPart = [](char c) { return c == '{' || c == '[' || c == '\\'; };
  return expression.size() > kAnySyntaxMax || expandedSize(expression) > kAnySyntaxMax ||
         (std::ranges::count_if(expression, beginsPart) > kQuickPartsMax && hasCostlySyntax(expression));
}

std::optional<Result<TopicPattern>> TopicPattern::compileIfQuick(const std::string& expression) {
  return mayCompileSlowly(expression) ? slowPatterns.find(expression) : compileAnew(expression);
}

Result<TopicPattern> TopicPattern::compile(const std::string& expression) {
  if (auto quick = compileIfQuick(expression)) return std::move(*quick);
  Result<TopicPattern> pattern = compileAnew(expression);
  if (expression.size() <= kExpressionMax) slowPatterns.add(expression, pattern);
  return pattern;
}

kj::Promise<Result<TopicPattern>> TopicPattern::compile(Shard& shard, std::string expression) {
  if (auto quick = compileIfQuick(expression)) return std::move(*quick);
  return shard.run(Pool::search, [expression = std::move(expression)] { return compile(expression); });
}

Result<TopicPattern> TopicPattern::compileAnew(const std::string& expression) {
  if (expression.size() > kExpressionMax)
    return failure(Error::invalidRegularExpression, "the regular expression has {} bytes; the limit is {}",
                   expression.size(), kExpressionMax);
  if (expression.size() > kAnySyntaxMax && hasCostlySyntax(expression))
    return failure(Error::invalidRegularExpression,
                   "a regular expression of over {} bytes may have no braces, Unicode classes or flags", kAnySyntaxMax);
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kMemoryMax);
  Result<TopicPattern> pattern;
  pattern->compiled_.reset(new Compiled{re2::RE2(expression, options)});
  if (!pattern->compiled_->expression.ok()) {
    return failure(Error::invalidRegularExpression, "the regular expression '{}' is not valid: {}", expression,
                   pattern->compiled_->expression.error());
  }
  return pattern;
}

uint64_t TopicPattern::stepsMax(std::string_view topic) const {
  return static_cast<uint64_t>(compiled_->expression.ProgramSize()) * (topic.size() + 1);
}

kj::Promise<std::vector<std::string>> TopicPattern::select(Shard& shard, TopicPattern pattern,
                                                           std::vector<std::string> names) {
  return selectInTurns(shard, std::move(pattern), std::move(names));
}

bool TopicPattern::matches(std::string_view topic) const {
  return re2::RE2::FullMatch(re2::StringPiece(topic.data(), topic.size()), compiled_->expression);
}

}  // namespace mq::coordinator
