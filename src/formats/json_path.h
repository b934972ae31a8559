// JsonPath: one field of a value that is JSON.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace mq {

// ".user.id", "items[0].name"; "." is the whole. A path and its copies share a parser, so only one thread at a time may
// use them.
class JsonPath {
 public:
  explicit JsonPath(std::string_view path);
  // A string without its quotes, anything else as compact JSON. Nullopt: the text is not JSON, or lacks the field.
  std::optional<std::string> in(std::string_view json) const;

 private:
  struct Parser;
  std::shared_ptr<Parser> parser_;
  std::string pointer_;  // RFC 6901
};

}  // namespace mq
