// HolderTally: who holds how much of one resource. Pure.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/name_pattern.h"
#include "monitor/finding.h"

namespace mq::monitor {

struct Holder {
  std::string label;  // "client 'app' from 10.0.0.7"
  uint64_t amount = 0;
  std::optional<Subject> subject = std::nullopt;  // if it is one topic, group or client
};

// A leak often makes a new name each time. So names that differ only in their numbers or UUIDs count as one holder.
class HolderTally {
 public:
  static constexpr size_t kHoldersMax = 2000;  // beyond that, the smaller half is forgotten
  static constexpr size_t kShown = 3;

  explicit HolderTally(std::string_view noun, std::optional<Subject::Kind> kind = std::nullopt)
      : noun_(noun), kind_(kind) {}

  // `origin` is shown if all parts of the holder have the same.
  void add(std::string_view name, uint64_t amount, std::string_view origin = {});
  void merge(const HolderTally& other);
  std::vector<Holder> largest() const;  // the first kShown

 private:
  struct Entry {
    std::string name, origin;  // the name is empty if it has several
    uint64_t amount = 0;
  };
  void addEntry(const std::string& pattern, Entry entry);

  std::string_view noun_;  // a literal
  std::optional<Subject::Kind> kind_;
  std::map<std::string, Entry> entries_;  // by pattern
};

void keepLargest(std::vector<Holder>& holders);  // the first HolderTally::kShown, in that order

}  // namespace mq::monitor
