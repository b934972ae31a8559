#include "cli/jaas.h"

#include <re2/re2.h>
#include <unistd.h>

namespace mq::cli {
namespace {

class JaasScanner {
 public:
  explicit JaasScanner(std::string_view text) : left_(text.data(), text.size()) {}

  bool isAtEnd() {
    skipBlanks();
    return left_.empty();
  }

  bool takes(char sign) {
    if (isAtEnd() || left_[0] != sign) return false;
    left_.remove_prefix(1);
    return true;
  }

  std::optional<std::string> name() {
    static const RE2 bare(R"(([^\s;"'={}\\]+))", RE2::Latin1);
    return textOr(bare);
  }

  // Without its semicolon.
  std::optional<JaasLogin> login(const std::string& section) {
    static const RE2 bareValue(R"(([^\s;"']+))", RE2::Latin1);
    const auto module = name();
    if (!module || !name()) return std::nullopt;
    JaasLogin found{section, *module};
    while (const auto option = name()) {
      const auto value = takes('=') ? textOr(bareValue) : std::nullopt;
      if (!value) return std::nullopt;
      found.options.emplace_back(*option, *value);
    }
    return found;
  }

 private:
  // A Compose file may keep the backslashes that continue lines in a properties file.
  void skipBlanks() {
    static const RE2 blanks(R"((?:\\?\s|//[^\n]*|/\*(?s:.*?)\*/)*)", RE2::Latin1);
    RE2::Consume(&left_, blanks);
  }

  std::optional<std::string> textOr(const RE2& bare) {
    static const RE2 inQuotes(R"re("((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)')re", RE2::Latin1);
    static const RE2 escape(R"(\\(.))", RE2::Latin1);
    skipBlanks();
    std::string text, singleQuoted;
    if (RE2::Consume(&left_, bare, &text)) return text;
    if (!RE2::Consume(&left_, inQuotes, &text, &singleQuoted)) return std::nullopt;
    text += singleQuoted;
    RE2::GlobalReplace(&text, escape, R"(\1)");
    return text;
  }

  re2::StringPiece left_;
};

}  // namespace

std::string JaasLogin::option(std::string_view name) const {
  for (auto each = options.rbegin(); each != options.rend(); ++each)
    if (each->first == name) return each->second;
  return "";
}

std::string JaasLogin::keytab() const {
  const auto is = [&](std::string_view name, const char* value) { return RE2::FullMatch(option(name), value); };
  std::string path = is("useKeyTab", "(?i)false") ? "" : option("keyTab");
  RE2::Replace(&path, "(?i)^file:", "");
  const bool isUsable = is("useKeyTab", "(?i)true") && ::access(path.c_str(), R_OK) == 0;
  return is("useTicketCache", "(?i)true") && !isUsable ? "" : path;
}

std::optional<JaasLogin> parseJaasSetting(std::string_view text) {
  JaasScanner scanner(text);
  std::optional<JaasLogin> login = scanner.login("");
  scanner.takes(';');
  return scanner.isAtEnd() ? login : std::nullopt;
}

std::optional<std::vector<JaasLogin>> parseJaasFile(std::string_view text) {
  std::vector<JaasLogin> logins;
  for (JaasScanner scanner(text); !scanner.isAtEnd(); scanner.takes(';')) {
    const auto section = scanner.name();
    if (!section || !scanner.takes('{')) return std::nullopt;
    while (!scanner.takes('}')) {
      std::optional<JaasLogin> login = scanner.login(*section);
      if (!login || !scanner.takes(';')) return std::nullopt;
      logins.push_back(std::move(*login));
    }
  }
  return logins;
}

}  // namespace mq::cli
