// JsonPath: one field of a value that is JSON.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mq {

// ".user.id", "items[0].name"; "." is the whole. A path and its copies share a parser, so only one thread at a time may
// use them.
class JsonPath {
 public:
  explicit JsonPath(std::string_view path);
  explicit JsonPath(const std::vector<std::string>& steps);  // names and indexes
  // A string without its quotes, anything else as compact JSON. Nullopt: the text is not JSON, or lacks the field.
  std::optional<std::string> in(std::string_view json) const;
  // Compact JSON, as jq gives it: a missing field is null. Nullopt: the text is not JSON, or a step does not fit the
  // type of its value.
  std::optional<std::string> jsonIn(std::string_view json) const;

 private:
  struct Parser;
  std::shared_ptr<Parser> parser_;
  std::vector<std::string> pointers_;  // RFC 6901, one for each step
};

}  // namespace mq
