#include "formats/json_error.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/escape.h"
#include "base/text_file.h"

namespace mq {
namespace {

// Builds nothing, and keeps the first error.
struct JsonErrorFinder final : nlohmann::json_sax<nlohmann::json> {
  bool null() override { return true; }
  bool boolean(bool) override { return true; }
  bool number_integer(number_integer_t) override { return true; }
  bool number_unsigned(number_unsigned_t) override { return true; }
  bool number_float(number_float_t, const string_t&) override { return true; }
  bool string(string_t&) override { return true; }
  bool binary(binary_t&) override { return true; }
  bool key(string_t&) override { return true; }
  bool start_object(size_t) override { return true; }
  bool start_array(size_t) override { return true; }
  bool end_object() override { return true; }
  bool end_array() override { return true; }

  bool parse_error(size_t position, const std::string&, const nlohmann::json::exception& error) override {
    // The library's text ends with the last token. Only a syntax error has the dash.
    std::string_view cause = error.what();
    cause = cause.substr(0, cause.find("; last read"));
    const size_t dash = cause.find(" - ");
    found = {.byte = position,
             .cause = dash == cause.npos ? "a number is out of range" : escapeText(cause.substr(dash + 3))};
    return false;
  }

  std::optional<JsonError> found;
};

// The usual mistakes in files that people edit. `rest` begins with the character at which the parser has stopped.
std::string_view likelyJsonMistake(std::string_view before, std::string_view rest) {
  if ((rest.starts_with('}') || rest.starts_with(']')) && trimBlanks(before).ends_with(','))
    return " (remove the comma before it)";
  if (rest.starts_with('{') && before.ends_with("}\r"))
    return R"( (the lines end with CR; convert them with: tr '\r' '\n'))";
  if (rest.starts_with('\'') || rest.starts_with("\u201c")) return R"( (strings need straight double quotes))";
  return "";
}

}  // namespace

std::optional<JsonError> findJsonError(std::string_view text) {
  if (text.empty())
    return JsonError{1, 1, 1, "unexpected end of input"};  // the library's releases word this differently
  JsonErrorFinder finder;
  if (const size_t nul = text.find('\0'); nul != text.npos)  // the library takes it for the end of the text
    finder.found = {.byte = nul + 1, .cause = "it contains a NUL"};
  else
    nlohmann::json::sax_parse(text, static_cast<nlohmann::json_sax<nlohmann::json>*>(&finder));
  if (!finder.found) return std::nullopt;
  JsonError error = std::move(*finder.found);
  const std::string_view before = text.substr(0, error.byte - 1);
  const auto beginsCharacter = [](unsigned char byte) { return (byte & 0xc0) != 0x80; };
  error.line = 1 + std::ranges::count(before, '\n');
  error.column = 1 + std::ranges::count_if(before.substr(before.rfind('\n') + 1), beginsCharacter);
  error.cause += likelyJsonMistake(before, text.substr(before.size()));
  return error;
}

std::string whyNotJsonLine(std::string_view line) {
  if (line.contains('\n')) return whyNotJson(line);  // the file has another delimiter
  const std::optional<JsonError> error = findJsonError(line);
  return error ? fmt::format("not valid JSON at column {}: {}", error->column, error->cause) : "not valid JSON";
}

std::string whyNotJson(std::string_view text) {
  const std::optional<JsonError> error = findJsonError(text);
  return error ? fmt::format("not valid JSON at line {}, column {}: {}", error->line, error->column, error->cause)
               : "not valid JSON";
}

}  // namespace mq
