// Format strings in rpk's dialect and in kcat's: records to text, and text to records. kFormatHelp is the grammar.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/escape.h"
#include "cli/command.h"
#include "cli/formats/decode.h"
#include "cli/formats/record.h"

namespace re2 {
class RE2;
}

namespace mq::cli {

extern const std::string_view kFormatHelp;

enum class Dialect { either, rpk, kcat };  // either: rpk's, but a bare %T is refused
enum class FormatUse { print, scan };

struct FormatPiece {
  enum class Field {
    literal,
    topic,
    key,
    value,
    headers,
    headerList,
    date,
    codecName,
    // Numbers, from here on.
    topicSize,
    keySize,
    valueSize,
    headerCount,
    partition,
    offset,
    timestamp,
    ordinal,
    // Known to a Fetcher only, from here on.
    leaderEpoch,
    producerId,
    producerEpoch,
    logStart,
    lastStable,
    highWatermark,
    attribute,
  };
  enum class Digits { ascii, hex, big, little, boolean, constant };

  Field field = Field::literal;
  std::string text;  // literal: itself; date: for strftime
  Digits digits = Digits::ascii;
  size_t width = 0;      // hex: digits, 0 for as many as it takes; big, little: bytes; constant: the number
  int64_t nullSize = 0;  // sizes: what is printed for null
  uint16_t mask = 0;     // attribute: its bits
  Decoder decoder;
  std::shared_ptr<const re2::RE2> pattern;  // scan: the text is what this matches
  std::vector<FormatPiece> each;            // headers: the format of one
};
using Format = std::vector<FormatPiece>;

// Ends the command with a usage error that names `flag`.
Format parseFormat(std::string_view text, Dialect dialect, FormatUse use, std::string_view flag);
inline constexpr Flag kDialect = {
    .name = "dialect", .value = "rpk|kcat", .help = "read the format as rpk or as kcat does; they differ in %T and %K"};
std::optional<Format> formatFlag(const Arguments& arguments, std::string_view flag, FormatUse use);
bool needsBatches(const Format& format);  // it prints what only a Fetcher knows

struct PrintOptions {
  uint64_t ordinal = 0;                       // %i
  bool escape = false;                        // for a terminal
  std::string_view emptyText;                 // in place of a null or empty key or value
  LineBreaks valueBreaks = LineBreaks::keep;  // with `escape`; in keys and headers they are always escaped
};
// Fails where a decoder does.
Result<void> appendFormatted(std::string& into, const Format& format, const Record& record,
                             const PrintOptions& options);

// Reads one record off the front of the text, and answers how many bytes that took; 0: the text ends inside of it.
// `isLast`: no more text will come, so the closing literal may be missing. Fails where the text does not fit.
Result<size_t> scanFormatted(std::string_view text, bool isLast, const Format& format, JsonRecord& record);
// Each record is one line, so that a line which does not fit costs only itself.
bool scansLines(const Format& format);
// The input is text with fields in it. False where it has sizes or binary numbers, or only values taken as they are.
bool scansText(const Format& format);

}  // namespace mq::cli
