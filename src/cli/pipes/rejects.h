// The file of `mq produce --on-error file=PATH`: records that failed, as they stood in the input. What cannot be
// written there ends the command.
#pragma once
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace mq::cli {

class Rejects {
 public:
  // Appends to the file, which must be none of the inputs; "-" is stdout. A record that lacks `ending` gets it.
  Rejects(std::string path, const std::vector<std::string>& inputs, std::string ending);

  // Keeps a copy until forget() or save(). Empty: the record was too large to be kept.
  void hold(uint64_t tag, Bytes raw) { held_.emplace(tag, asText(raw)); }
  void forget(uint64_t tag) { held_.extract(tag); }
  void save(uint64_t tag, std::string_view place);

 private:
  void check() const;

  std::string path_, ending_;
  std::ofstream file_;
  std::multimap<uint64_t, std::string> held_;
};

}  // namespace mq::cli
