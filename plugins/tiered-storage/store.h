// What the two stores share: the segment store interface of mq/plugin.h in C++, with failures as exceptions.
#pragma once
#include "call.h"

namespace mq::stores {

using namespace support;

struct Copied {
  size_t bytes = 0;
  uint64_t objectSize = 0;
};

struct ListedObject {
  std::string key;
  uint64_t size = 0;
  int64_t modifiedMs = -1;
};
using ListCallback = std::function<void(const ListedObject&)>;

using Warn = std::function<void(const std::string& message)>;

// Several threads call a store at once. plugin.cc has checked the keys.
class Store {
 public:
  virtual ~Store() = default;
  virtual void put(Deadline deadline, const std::string& key, const Content& content) = 0;
  virtual Copied get(Deadline deadline, const std::string& key, uint64_t offset, std::span<char> buffer) = 0;
  virtual void remove(Deadline deadline, const std::string& key) = 0;
  virtual void list(Deadline deadline, const std::string& prefix, const ListCallback& found) = 0;
};

}  // namespace mq::stores
