// How a record is printed: the framings of `mq produce`, the other way round.
#pragma once
#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/formats/format.h"

namespace mq::cli {

struct RecordStyle {
  std::optional<Format> format;  // none: JSON
  unsigned jsonFields = kAllJsonFields;
  bool isPretty = false;
  bool escape = false;  // non-printing bytes as \xHH: stdout is a terminal
};

std::vector<Flag> withRecordStyleFlags(std::vector<Flag> own);
// `ending` follows each value unless a flag says otherwise.
RecordStyle recordStyle(const Arguments& arguments, std::string ending = "\n");
// `ordinal` counts from 1. Fails, with nothing appended, where a decoder of the format does.
Result<void> appendRecord(std::string& into, const Record& record, const RecordStyle& style, uint64_t ordinal);
std::string jsonForTerminal(std::string_view json);  // the same JSON, with all control characters escaped
std::string whereIs(const Record& record);           // "orders-3 offset 7"

// Ends the command with 141 if the reader of stdout has left: for times when there is nothing to write.
void endIfPipeIsClosed();

}  // namespace mq::cli
