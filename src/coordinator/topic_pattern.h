// TopicPattern: a regular expression over names of topics, or of transactional ids, in RE2's syntax as KIP-848 says; a
// name has to match as a whole. Linear in the name's length whatever the expression, and bounded in memory.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <kj/async.h>

#include "base/error.h"

namespace mq {
class Shard;
}

namespace mq::coordinator {

class TopicPattern {
 public:
  // INVALID_REGULAR_EXPRESSION with what is wrong with it. It can take seconds.
  static Result<TopicPattern> compile(const std::string& expression);
  // For a client's expression. The first runs on a pool where the second returns nullopt.
  static kj::Promise<Result<TopicPattern>> compile(Shard& shard, std::string expression);
  static std::optional<Result<TopicPattern>> compileIfQuick(const std::string& expression);
  static bool mayCompileSlowly(const std::string& expression);

  bool matches(std::string_view topic) const;       // on any thread
  uint64_t stepsMax(std::string_view topic) const;  // of that match; a step takes some nanoseconds
  // The names that match, in their order. It runs on a pool, where the patterns of all clients take turns.
  static kj::Promise<std::vector<std::string>> select(Shard& shard, TopicPattern pattern,
                                                      std::vector<std::string> names);

 private:
  static Result<TopicPattern> compileAnew(const std::string& expression);

  struct Compiled;
  std::shared_ptr<const Compiled> compiled_;  // copies share it
};

}  // namespace mq::coordinator
