// Reads a plugin's ABI number from its file. dlopen() runs constructors, so the number is checked before it.
#pragma once
#include <cstring>
#include <optional>

#include "base/bytes.h"
#include "base/error.h"

namespace mq::plugin {

inline bool liesInFile(Bytes file, uint64_t offset, uint64_t length) {
  return offset <= file.size() && length <= file.size() - offset;
}

template <class T>
std::optional<T> elfStructAt(Bytes bytes, uint64_t offset) {
  if (!liesInFile(bytes, offset, sizeof(T))) return std::nullopt;
  T value;
  std::memcpy(&value, bytes.data() + offset, sizeof value);
  return value;
}

// The ABI number in the note that MQ_PLUGIN() writes. A failure's message says what the file is instead.
Result<uint32_t> readPluginAbi(Bytes file);

}  // namespace mq::plugin
