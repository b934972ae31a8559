// From a record of the input to the one that is sent: -k, -H, -p, -Z, --template, --timestamp and --schema-id.
#pragma once
#include <list>

#include "base/random.h"
#include "cli/formats/input.h"
#include "cli/formats/json_value.h"

namespace mq::cli {

// Fills in {{count}}, {{now}}, {{uuid}} and {{rand MIN MAX}}. Fails at any other {{, and beyond 64 MiB.
Result<std::string> expandTemplate(std::string_view text, uint64_t count, Prng& random);

class RecordEditor {
 public:
  explicit RecordEditor(const Arguments& arguments);  // what is wrong is a usage error
  // `into` points into `given` and into this, until the next call. `count` is from 1.
  Result<void> make(const InputRecord& given, uint64_t count, Record& into);
  Prng& random() { return random_; }

 private:
  void addHeader(const std::string& text);
  Result<void> takeKey(Record& record);
  Result<void> expand(Record& record, uint64_t count);

  JsonRecord fixed_;  // what the flags give: key, headers, partition
  bool keepsPartition_, keepsTime_, isEmptyNull_, isTemplate_;
  std::optional<JsonPath> keyPath_, timePath_;
  std::string valuePrefix_;
  Prng random_;
  std::list<std::string> made_;  // for the present record
};

}  // namespace mq::cli
