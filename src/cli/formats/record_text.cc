#include "cli/formats/record_text.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>

#include "base/escape.h"
#include "cli/flag_values.h"
#include "cli/formats/json_value.h"
#include "cli/output.h"

namespace mq::cli {
namespace {
// In the order of kJsonFieldNames.
constexpr std::string_view kFieldFormats[] = {"%t", "%p", "%o", "%d", "%a{timestamp-type}", "%e", "%h", "%k", "%v"};
static_assert(std::size(kFieldFormats) == std::size(kJsonFieldNames));
}  // namespace

// JSON may hold DEL and U+0080 to U+009F as they are, but terminals obey them.
std::string jsonForTerminal(std::string_view json) {
  std::string safe;
  for (size_t i = 0; i < json.size(); ++i) {
    if (json[i] == '\xC2' && i + 1 < json.size() && static_cast<uint8_t>(json[i + 1]) < 0xA0)
      safe += fmt::format("\\u{:04x}", static_cast<uint8_t>(json[++i]));
    else if (json[i] == '\x7F')
      safe += "\\u007f";
    else
      safe += json[i];
  }
  return safe;
}

std::vector<Flag> withRecordStyleFlags(std::vector<Flag> own) {
  own.push_back(
      {.name = "json", .shortNames = "J", .help = "print each record as a line of JSON, which mq produce -J can read"});
  own.push_back(
      {.name = "raw", .help = "print values with no delimiter; with other output flags: do not escape on a terminal"});
  own.push_back(
      {.name = "len", .help = "prefix each value with its length as 4 big-endian bytes; FFFFFFFF means null"});
  own.push_back(
      {.name = "delimiter", .shortNames = "D", .value = "TEXT", .help = "print this after each record (default \\n)"});
  own.push_back({.name = "null-delimiter", .shortNames = "0", .help = "print a NUL byte after each record"});
  own.push_back({.name = "key-delimiter",
                 .shortNames = "K",
                 .value = "TEXT",
                 .help = "print the key and this text before each value"});
  own.push_back({.name = "format",
                 .shortNames = "f",
                 .value = "FORMAT",
                 .help = "print each record in a format such as '%p %o %k %v\\n'; see mq help format"});
  own.push_back(kDialect);
  own.push_back({.name = "fields",
                 .value = "NAME,...",
                 .help = "print only these JSON fields; without -J they are separated by tabs"});
  own.push_back({.name = "pretty", .help = "like -J, but indented"});
  return own;
}

RecordStyle recordStyle(const Arguments& arguments, std::string ending) {
  const std::string_view json = arguments.has("pretty") ? "pretty" : "json";
  atMostOneOf(arguments, {json, "len", "format", "delimiter", "null-delimiter"});
  atMostOneOf(arguments, {json, "len", "format", "key-delimiter"});
  atMostOneOf(arguments, {"len", "format", "key-delimiter", "fields"});
  atMostOneOf(arguments, {json, "raw"});
  RecordStyle style{.format = formatFlag(arguments, "format", FormatUse::print),
                    .isPretty = arguments.has("pretty"),
                    .escape = stdoutIsTerminal() && !arguments.has("raw")};
  std::string columns;
  if (auto list = arguments.text("fields")) {
    style.jsonFields = 0;
    for (const std::string& name : splitAt(*list, ',')) {
      size_t index = std::ranges::find(kJsonFieldNames, name) - kJsonFieldNames;
      if (index == std::size(kJsonFieldNames))
        fail(exitUsage, "--fields: unknown field {}; use {}", quoteShort(name), fmt::join(kJsonFieldNames, ", "));
      style.jsonFields |= 1u << index;
      columns.append(columns.empty() ? "" : "\t").append(kFieldFormats[index]);
    }
  }
  if (style.format || arguments.has(json)) return style;

  auto keyDelimiter = delimiterFlag(arguments, "key-delimiter");
  if (arguments.has("len") || (arguments.has("raw") && columns.empty() && !keyDelimiter)) ending.clear();
  if (arguments.has("null-delimiter")) ending.assign(1, '\0');
  if (columns.empty()) columns = arguments.has("len") ? "%R%v" : "%v";
  Format& format = style.format.emplace(parseFormat(columns, Dialect::rpk, FormatUse::print, "fields"));
  if (keyDelimiter) format.insert(format.begin(), {{.field = FormatPiece::Field::key}, {.text = *keyDelimiter}});
  format.push_back({.text = delimiterFlag(arguments, "delimiter").value_or(ending)});
  return style;
}

Result<void> appendRecord(std::string& into, const Record& record, const RecordStyle& style, uint64_t ordinal) {
  const size_t before = into.size();
  if (style.format) {
    auto done = appendFormatted(into, *style.format, record, {.ordinal = ordinal, .escape = style.escape});
    if (!done) into.resize(before);
    return done;
  }
  appendJsonRecord(into, record, style.jsonFields);
  if (style.isPretty) into.replace(before, into.npos, indentedJson(std::string_view(into).substr(before)) + '\n');
  if (style.escape) into.replace(before, into.npos, jsonForTerminal(std::string_view(into).substr(before)));
  return {};
}

std::string whereIs(const Record& record) {
  return fmt::format("{}-{} offset {}", record.topic, record.partition, record.offset);
}

void endIfPipeIsClosed() {
  pollfd item{STDOUT_FILENO, 0, 0};
  if (::poll(&item, 1, 0) > 0 && (item.revents & POLLERR)) throw CommandError{exitPipe, ""};
}

}  // namespace mq::cli
