// RecordMatcher: tests of a record's key, headers and value. A record matches if it passes all of them.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "formats/record_json.h"

namespace mq {

// What a test has found in a value: a match of an expression with the text around it, or a field after its name.
struct ValueMatch {
  std::string before, text, after;
};

class RecordMatcher {
 public:
  using Test = std::function<bool(const PrintedRecord&)>;

  // Each fails with INVALID_REQUEST and RE2's message if its pattern is not valid.
  Result<void> addKey(const std::string& glob);          // GLOB, or re:EXPRESSION
  Result<void> addHeader(const std::string& text);       // NAME, NAME=GLOB or NAME=re:EXPRESSION
  Result<void> addValue(const std::string& expression);  // the value contains a match
  Result<void> addField(const std::string& text);        // the value is JSON, and passes this FieldFilter
  bool showField(const std::string& path);               // in matchesIn(), without a test; false: it is no bare path
  void add(Test test) { tests_.push_back(std::move(test)); }

  bool isEmpty() const { return tests_.empty(); }
  bool matches(const PrintedRecord& record) const;
  // For display, so each part is short. A value that is not UTF-8 has none.
  std::vector<ValueMatch> matchesIn(Bytes value) const;
  // The instructions of all patterns. In the worst case a test takes that many steps for each byte.
  int programSize() const { return programSize_; }

 private:
  std::vector<Test> tests_;
  std::vector<std::function<std::optional<ValueMatch>(std::string_view)>> finders_;
  int programSize_ = 0;
};

// Warnings for filters that are valid, but look like an expression that means something else.
std::optional<std::string> doubtAboutHeader(const std::string& text);
std::optional<std::string> doubtAboutField(const std::string& text);

std::string globOfLiteral(std::string_view text);  // matches only this text

}  // namespace mq
