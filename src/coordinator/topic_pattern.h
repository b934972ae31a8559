// TopicPattern: a regular expression over names of topics, or of transactional ids, in RE2's syntax as KIP-848 says; a
// name has to match as a whole. Linear in the name's length whatever the expression, and bounded in memory.
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"

namespace mq::coordinator {

class TopicPattern {
 public:
  static constexpr uint64_t kStepsPerJob = 1 << 24;  // on a pool, so that the patterns of all clients take turns

  // INVALID_REGULAR_EXPRESSION with what is wrong with it.
  static Result<TopicPattern> compile(const std::string& expression);
  ~TopicPattern();
  TopicPattern(TopicPattern&&) noexcept;
  TopicPattern& operator=(TopicPattern&&) noexcept;
  TopicPattern();

  bool matches(std::string_view topic) const;       // on any thread
  uint64_t stepsMax(std::string_view topic) const;  // of that match; a step takes some nanoseconds

 private:
  struct Compiled;
  std::unique_ptr<Compiled> compiled_;
};

}  // namespace mq::coordinator
