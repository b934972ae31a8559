// The format of java.util.Properties, which Kafka uses for server.properties and for client configuration.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace mq {

struct JavaProperty {
  std::string key;
  std::string value;
  size_t line = 0;           // where the entry starts, from 1
  bool hasSeparator = true;  // false for a line with a key alone, whose value is empty
};

// `text` comes from decodeTextFile(). Reads comments (# and !), the separators = : and blank, continued lines and
// backslash escapes with \uXXXX. Unescaped blanks after a value are dropped, as Kafka drops them.
// Entries are in file order. A key may repeat; in Java the last one wins.
// A failure's message is a predicate that follows the file's name.
Result<std::vector<JavaProperty>> parseJavaProperties(std::string_view text);

}  // namespace mq
