#include "cli/formats/input_warnings.h"

#include <utility>

#include "base/escape.h"

#include "base/text_file.h"

namespace mq::cli {

std::optional<std::string> InputWarnings::checkFields(const JsonRecord& record) {
  constexpr size_t kNamedFieldsMax = 30;
  std::string names, aboutKey;
  for (const std::string& name : record.ignoredFields) {
    if ((name == "Key" || name == "KEY") && !record.key) {
      if (!std::exchange(hasNamedKey_, true))
        aboutKey = R"(the record gets no key, because the field must be spelled "key" in lower case)";
    } else if (namedFields_.size() <= kNamedFieldsMax && namedFields_.insert(name).second) {
      names +=
          (names.empty() ? "" : ", ") + (namedFields_.size() > kNamedFieldsMax ? "further ones" : quoteShort(name));
    }
  }
  if (names.empty()) return aboutKey.empty() ? std::nullopt : std::optional(aboutKey);
  return fmt::format("{}{}these fields are ignored: {}; to send whole lines as values, leave out -J", aboutKey,
                     aboutKey.empty() ? "" : "; also, ", names);
}

std::optional<std::string> InputWarnings::check(const InputRecord& record) {
  if (options_.framing == Framing::json && record.json != nullptr) return checkFields(*record.json);
  if (options_.framing != Framing::delimited || record.raw.empty()) return std::nullopt;
  std::string message;
  auto add = [&](const std::string& warning) {
    if (!warning.empty()) message.append(message.empty() ? "" : "; also, ").append(warning);
  };
  if (record.offset == 0 && !options_.isText && !hasNamedStart_) add(checkStart(asText(record.raw)));
  if (!hasNamedLineEnd_) add(checkLineEnd(record));
  if (!hasNamedKey_ && options_.isText) add(checkKey(record));
  if (message.empty()) return std::nullopt;
  return message;
}

std::string InputWarnings::checkStart(std::string_view raw) {
  if (const char* encoding = markedWideEncoding(raw)) {
    hasNamedStart_ = hasNamedLineEnd_ = true;
    return fmt::format("the input looks like {0} text and is sent unchanged (convert it with: iconv -f {0} -t UTF-8)",
                       encoding);
  }
  if (!raw.starts_with(kUtf8Bom)) return {};
  hasNamedStart_ = true;
  return "the input starts with a UTF-8 byte order mark (BOM), which stays in the first record (remove it with: "
         "tail -c +4)";
}

std::string InputWarnings::checkLineEnd(const InputRecord& record) {
  const std::string_view raw = asText(record.raw);
  const bool isCrlf = raw.ends_with("\r\n");
  const bool isCrOnly = record.offset == 0 && !raw.ends_with('\n') && raw.contains('\r');
  if (!isCrlf && !isCrOnly) return {};
  const bool hasFormat = !options_.format.empty();
  // Binary data has a CR here and there by chance.
  if (options_.delimiter != "\n" || (hasFormat && options_.format.back().text.ends_with("\r\n")) || !isUtf8(record.raw))
    return {};
  hasNamedLineEnd_ = true;
  const std::string_view ending = isCrlf ? "\\r\\n" : "\\r";
  const std::string remedy =
      hasFormat ? fmt::format("end the format with {}", ending) : fmt::format("pass -D '{}'", ending);
  return isCrlf ? fmt::format("the line ends with CRLF, and the \\r stays in the record ({} to drop it)", remedy)
                : fmt::format("the input has CR line ends and is sent as one record ({} to split it)", remedy);
}

std::string InputWarnings::checkKey(const InputRecord& record) {
  const std::string_view key = record.key                        ? asText(*record.key)
                               : record.json && record.json->key ? asText(*record.json->key)
                                                                 : "";
  auto isBlank = [](char c) { return c == ' ' || c == '\t'; };
  if (key.empty() || !(isBlank(key.front()) || isBlank(key.back())) || !isUtf8(asBytes(key))) return {};
  hasNamedKey_ = true;
  return fmt::format("the key {} starts or ends with a blank, which is part of the key and decides its partition",
                     quoteShort(key, 40));
}

}  // namespace mq::cli
