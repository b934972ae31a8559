// Warns about input that is probably not what the user means but is sent as it is: a byte order mark or UTF-16 in
// plain lines, CRLF or CR line ends, blanks around a key, and ignored fields of JSON. Each is named once per command,
// with its remedy.
#pragma once
#include <optional>
#include <set>
#include <string>

#include "cli/formats/input.h"

namespace mq::cli {

class InputWarnings {
 public:
  explicit InputWarnings(const InputOptions& options) : options_(options) {}  // the options outlive it

  // One message for all that is new about this record.
  std::optional<std::string> check(const InputRecord& record);

 private:
  std::string checkStart(std::string_view raw);
  std::string checkLineEnd(const InputRecord& record);
  std::optional<std::string> checkFields(const JsonRecord& record);
  std::string checkKey(const InputRecord& record);

  const InputOptions& options_;
  bool hasNamedStart_ = false;
  bool hasNamedLineEnd_ = false;
  bool hasNamedKey_ = false;
  std::set<std::string> namedFields_;
};

}  // namespace mq::cli
