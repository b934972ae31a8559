// Which records `mq consume` shows, each judged by itself: --key, --header, --grep, --jq-lite and --not.
#pragma once
#include "cli/command.h"
#include "cli/formats/record.h"
#include "formats/record_matcher.h"

namespace mq::cli {

class RecordFilter {
 public:
  explicit RecordFilter(const Arguments& arguments);  // a bad pattern is a usage error
  bool isEmpty() const { return tests_.isEmpty(); }
  bool matches(const Record& record) const;

 private:
  RecordMatcher tests_;
  bool isInverted_;
};

std::vector<Flag> withFilterFlags(std::vector<Flag> own);

}  // namespace mq::cli
