#include "formats/record_matcher.h"

#include <re2/re2.h>

#include <algorithm>
#include <memory>

#include "base/escape.h"
#include "formats/field_filter.h"

namespace mq {
namespace {

constexpr size_t kMatchBytesMax = 100, kBeforeMatchBytes = 16;

bool isInsideCharacter(std::string_view text, size_t at) { return at < text.size() && (text[at] & 0xC0) == 0x80; }

// The whole characters that begin in [first, end).
std::string charactersOf(std::string_view text, size_t first, size_t end) {
  while (isInsideCharacter(text, first)) ++first;
  while (isInsideCharacter(text, end)) ++end;
  return std::string(text.substr(first, end - first));
}

std::string excerptOf(std::string_view text, size_t first, size_t end) {
  const size_t shownEnd = std::min(end, first + kMatchBytesMax);
  return charactersOf(text, first, shownEnd) + (shownEnd < end ? "..." : "");
}

auto finderOfField(const std::string& name, const JsonPath& path) {
  return [name, path](std::string_view value) {
    return path.jsonIn(value).transform(
        [&](const std::string& found) { return ValueMatch{name + ": ", excerptOf(found, 0, found.size()), ""}; });
  };
}

// Searches text by characters and anything else by bytes. Null matches nothing.
class Pattern {
 public:
  static Result<Pattern> compile(const std::string& expression) {
    Pattern pattern;
    RE2::Options options(RE2::Quiet);
    pattern.text_ = std::make_shared<RE2>(expression, options);
    options.set_encoding(RE2::Options::EncodingLatin1);
    pattern.bytes_ = std::make_shared<RE2>(expression, options);
    if (!pattern.text_->ok() && !pattern.bytes_->ok()) return Failure(Error::invalidRequest, pattern.text_->error());
    if (!pattern.text_->ok()) pattern.text_ = pattern.bytes_;
    if (!pattern.bytes_->ok()) pattern.bytes_ = pattern.text_;
    return pattern;
  }
  bool finds(const std::optional<Bytes>& in) const {
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the size is passed too
    return in && RE2::PartialMatch({asText(*in).data(), in->size()}, isUtf8(*in) ? *text_ : *bytes_);
  }
  std::optional<ValueMatch> matchIn(std::string_view text) const {
    re2::StringPiece found;
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the size is passed too
    if (!text_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, &found, 1) || found.empty())
      return std::nullopt;
    const size_t at = static_cast<size_t>(found.data() - text.data()), end = at + found.size();
    const size_t first = at - std::min(at, kBeforeMatchBytes);
    return ValueMatch{(first > 0 ? "..." : "") + charactersOf(text, first, at), excerptOf(text, at, end),
                      excerptOf(text, end, text.size())};
  }
  int programSize() const { return text_->ProgramSize(); }

 private:
  std::shared_ptr<RE2> text_, bytes_;
};

// "re:EXPRESSION", or a glob. fnmatch() would stop at the first NUL of a key.
std::string expressionOf(const std::string& glob) {
  if (glob.starts_with("re:")) return glob.substr(3);
  std::string expression = "(?s)^";
  for (size_t i = 0; i < glob.size(); ++i) {
    if (glob[i] == '*' || glob[i] == '?') {
      expression += glob[i] == '*' ? ".*" : ".";
    } else if (size_t close = glob.find(']', i + 2); glob[i] == '[' && close != glob.npos) {
      std::string set = glob.substr(i, close + 1 - i);
      if (set[1] == '!') set[1] = '^';
      expression += set;
      i = close;
    } else {
      if (glob[i] == '\\' && i + 1 < glob.size()) ++i;
      expression += RE2::QuoteMeta(glob.substr(i, 1));
    }
  }
  return expression + '$';
}

}  // namespace

std::optional<std::string> doubtAboutHeader(const std::string& text) {
  const size_t at = text.find('=');
  if (at == 0 || at == std::string::npos) return std::nullopt;
  if (!std::string_view("!<> ").contains(text[at - 1]) && !std::string_view("=~").contains(text[at + 1]))
    return std::nullopt;
  return fmt::format("{} looks for the header {} with the value {}. Its only operator is the first =", quoteShort(text),
                     quoteShort(text.substr(0, at)), quoteShort(text.substr(at + 1)));
}

std::optional<std::string> doubtAboutField(const std::string& text) {
  if (!resemblesExpression(text)) return std::nullopt;
  return quoteShort(text) +
         " compares plain text, and its only operator is the first =. If you mean that, put the name or value in "
         "double quotes; otherwise use == != < <= > >= or a regular expression";
}

Result<void> RecordMatcher::addKey(const std::string& glob) {
  const Result<Pattern> compiled = Pattern::compile(expressionOf(glob));
  if (!compiled) return compiled.failure();
  programSize_ += compiled->programSize();
  add([pattern = *compiled](const PrintedRecord& record) { return pattern.finds(record.key); });
  return {};
}

Result<void> RecordMatcher::addHeader(const std::string& text) {
  const std::string name = text.substr(0, text.find('='));
  std::optional<Pattern> pattern;
  if (name != text) {
    const Result<Pattern> compiled = Pattern::compile(expressionOf(text.substr(name.size() + 1)));
    if (!compiled) return compiled.failure();
    programSize_ += compiled->programSize();
    pattern = *compiled;
  }
  add([name, pattern](const PrintedRecord& record) {
    return std::ranges::any_of(record.headers, [&](const auto& header) {
      return asText(header.first) == name && (!pattern || pattern->finds(header.second));
    });
  });
  return {};
}

Result<void> RecordMatcher::addValue(const std::string& expression) {
  const Result<Pattern> compiled = Pattern::compile(expression);
  if (!compiled) return compiled.failure();
  programSize_ += compiled->programSize();
  add([pattern = *compiled](const PrintedRecord& record) { return pattern.finds(record.value); });
  finders_.emplace_back([pattern = *compiled](std::string_view value) { return pattern.matchIn(value); });
  return {};
}

Result<void> RecordMatcher::addField(const std::string& text) {
  const Result<FieldFilter> parsed = parseFieldFilter(text);
  if (!parsed) return parsed.failure();
  add([filter = *parsed](const PrintedRecord& record) { return filter(asText(record.value.value_or(Bytes()))); });
  finders_.emplace_back(finderOfField(parsed->name, parsed->path));
  return {};
}

bool RecordMatcher::showField(const std::string& path) {
  const std::optional<JsonPath> parsed = parseBarePath(path);
  if (parsed) finders_.emplace_back(finderOfField(path, *parsed));
  return parsed.has_value();
}

bool RecordMatcher::matches(const PrintedRecord& record) const {
  return std::ranges::all_of(tests_, [&](const Test& test) { return test(record); });
}

std::vector<ValueMatch> RecordMatcher::matchesIn(Bytes value) const {
  std::vector<ValueMatch> all;
  if (finders_.empty() || !isUtf8(value)) return all;
  for (const auto& find : finders_)
    if (auto match = find(asText(value))) all.push_back(std::move(*match));
  return all;
}

std::string globOfLiteral(std::string_view text) {
  std::string glob = text.starts_with("re:") ? "\\" : "";
  for (const char character : text) {
    if (std::string_view("*?[\\").contains(character)) glob += '\\';
    glob += character;
  }
  return glob;
}

}  // namespace mq
