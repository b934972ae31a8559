// A record as kcat prints it: -f, -D, -K, -Z, -s and -J.
#pragma once
#include "cli/formats/format.h"

namespace mq::cli {

class KcatStyle {
 public:
  explicit KcatStyle(const Arguments& arguments);                                      // what is wrong is a usage error
  Result<void> append(std::string& into, const Record& record, int32_t broker) const;  // fails where -s does not fit

 private:
  Format format_;
  bool isJson_;
  PrintOptions options_;
};

}  // namespace mq::cli
