// Table of output.h, in its four forms.
#include <algorithm>
#include <charconv>
#include <cmath>

#include "cli/client/admin.h"
#include "cli/formats/json_record.h"
#include "cli/output.h"

namespace mq::cli {
namespace {
using Row = std::vector<std::string>;

size_t characters(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xC0) != 0x80; }));
}

void printText(Output& out, std::vector<Row> rows, const std::vector<bool>& numeric) {
  std::vector<size_t> widths(numeric.size());
  for (Row& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      row[i] = oneLine(row[i]);
      widths[i] = std::max(widths[i], characters(row[i]));
    }
  }
  for (const Row& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      std::string fill(widths[i] - characters(row[i]), ' ');
      line += (numeric[i] ? fill + row[i] : row[i] + fill) + "  ";
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out.write(line + "\n");
  }
}

// Spreadsheets evaluate a cell that starts with one of = + - @. Numbers and the placeholder "-" are harmless.
bool looksLikeFormula(std::string_view cell) {
  const size_t first = cell.find_first_not_of(' ');
  if (first == cell.npos || !std::string_view("=+-@").contains(cell[first])) return false;
  const bool isNumber = (cell[0] == '+' || cell[0] == '-') && cell.find_first_not_of("0123456789.", 1) == cell.npos;
  return !isNumber;
}

std::string csvCell(const std::string& raw) {
  std::string cell = oneLine(raw);
  if (looksLikeFormula(cell)) cell.insert(0, "'");
  // In many locales a spreadsheet splits at semicolons, which would start a new cell.
  if (cell.find_first_of(",;\"") == std::string::npos) return cell;
  std::string text = "\"";
  for (char c : cell) text.append(c == '"' ? 2 : 1, c);
  return text + '"';
}

// "IN SYNC" is inSync.
std::string keyOf(std::string_view head) {
  std::string key;
  for (size_t i = 0; i < head.size(); ++i)
    if (head[i] != ' ') key += i > 0 && head[i - 1] == ' ' ? head[i] : static_cast<char>(std::tolower(head[i]));
  return key;
}

// JSON, and so YAML too.
std::string valueOf(const std::string& cell, bool isNumeric) {
  if (isNumeric) {
    if (cell == "-" || cell == "?" || cell == "none") return "null";
    double number = 0;
    const char *begin = cell.data() + cell.starts_with('+'), *end = cell.data() + cell.size();
    auto parsed = std::from_chars(begin, end, number);
    if (parsed.ec == std::errc() && parsed.ptr == end && std::isfinite(number)) return {begin, end};
  }
  return jsonText(cell);
}
}  // namespace

Table::Table(std::vector<std::string> head, std::vector<bool> numeric) : numeric_(std::move(numeric)) {
  numeric_.resize(head.size());
  rows_.push_back(std::move(head));
}

void Table::row(std::vector<std::string> cells) {
  cells.resize(rows_[0].size());
  rows_.push_back(std::move(cells));
}

void Table::print(Output& out) const { printText(out, rows_, numeric_); }

void Table::print(Output& out, const Arguments& arguments) const {
  if (!arguments.command().flag("no-headers")) return print(out);
  const std::string format = arguments.text("format", "text");
  const bool isCsv = format == "csv", isJson = format == "json";
  const bool withHead = (isCsv || format == "text") && !arguments.has("no-headers");
  std::vector<Row> rows(rows_.begin() + !withHead, rows_.end());
  if (format == "text") return printText(out, std::move(rows), numeric_);
  if (format == "yaml" && rows.empty()) out.write("[]\n");
  for (Row& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      std::string key = keyOf(rows_[0][i]);
      row[i] = isCsv ? csvCell(row[i]) : (isJson ? jsonText(key) + ":" : key + ": ") + valueOf(row[i], numeric_[i]);
    }
    if (isCsv)
      out.line("{}", fmt::join(row, ","));
    else if (isJson)
      out.write(fmt::format("{{{}}}\n", fmt::join(row, ",")));
    else
      out.write(fmt::format("- {}\n", fmt::join(row, "\n  ")));
  }
}

int printTable(const Table& table, const Arguments& arguments) {
  Output out;
  table.print(out, arguments);
  out.flush();
  return exitDone;
}

std::vector<Flag> withTableFlags(std::vector<Flag> own) {
  own.push_back({.name = "format", .value = "text|json|yaml|csv", .help = "output format (default text)"});
  own.push_back(kJson);
  own.push_back({.name = "no-headers", .help = "omit the column headers"});
  return own;
}

void settleTableFlags(Arguments& arguments) {
  const std::string format = arguments.text("format", arguments.has("json") ? "json" : "text");
  if (format != "text" && format != "json" && format != "yaml" && format != "csv")
    fail(exitUsage, "--format takes text, json, yaml or csv, not {}", quoteShort(format));
  if (arguments.has("json") && format != "json") fail(exitUsage, "-J cannot be combined with --format {}", format);
  arguments.set("format", {format});
  if (format == "json") arguments.set("json", {""});
}

bool isForPeople(const Arguments& arguments) {
  return arguments.text("format") == "text" && !arguments.has("no-headers");
}

size_t rowLimit(const Arguments& arguments, std::string_view flag, size_t textDefault) {
  if (auto given = arguments.number(flag, 1, INT32_MAX)) return static_cast<size_t>(*given);
  return arguments.text("format") == "text" ? textDefault : SIZE_MAX;
}

}  // namespace mq::cli
