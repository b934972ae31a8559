// An erasure does not let deleted records wait for a roll, for file.delete.delay.ms or for the journal's next cleaning.
#pragma once
#include <map>
#include <set>
#include <string>

#include "base/types.h"

namespace mq::storage {

class Log;

// Returns true once the log starts at `below` or later, and has no file of a segment that ends there or before.
// Call it until then.
bool eraseBelow(Log& log, Offset below);

struct ErasedTopic {
  std::string name;  // of the live topic
  std::set<std::string> formerNames;
  std::map<int32_t, Offset> ends;      // it has deleted its records below these, by partition
  std::set<std::string> deletedNames;  // that the deleted topics have had
};

// A place on a disk that may still have erased records.
struct Leftover {
  enum class Kind : uint8_t { journal, deletedFolder, cutFile, quarantine };
  Kind kind;
  std::string path;
};

}  // namespace mq::storage
