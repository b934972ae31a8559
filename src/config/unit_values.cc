#include "config/unit_values.h"

#include <cctype>

#include "base/text_file.h"
#include "base/units.h"
#include "config/setting.h"

namespace mq::config {

std::string_view unitOfSetting(std::string_view name) {
  for (std::string_view suffix : {".ms", ".seconds", ".minutes", ".hours"}) {
    if (name.ends_with(suffix)) return suffix.substr(1);
  }
  bool isSize = name.contains(".bytes") || name.ends_with(".buffer.size") || name.ends_with(".throttled.rate");
  return isSize ? "bytes" : "";
}

std::optional<Result<int64_t>> parseWithUnit(std::string_view name, std::string_view text) {
  std::string_view unit = unitOfSetting(name);
  text = trimBlanks(text);
  // Without a unit, "1.000" could mean one or a thousand.
  if (unit.empty() || text.empty() || std::isalpha(static_cast<unsigned char>(text.back())) == 0 ||
      (std::isdigit(static_cast<unsigned char>(text.front())) == 0 && text.front() != '.')) {
    return std::nullopt;
  }
  if (unit == "bytes") {
    bool isRate = name.ends_with(".per.second") || name.ends_with(".rate");
    if (isRate && text.ends_with("/s")) text.remove_suffix(2);
    return parseByteSize(text);
  }
  Result<int64_t> ms = parseMilliseconds(text);
  if (!ms) return ms;
  int64_t factor = unit == "ms" ? 1 : unit == "seconds" ? 1000 : unit == "minutes" ? 60'000 : 3'600'000;
  if (*ms % factor != 0) return Result<int64_t>(failure(Error::invalidConfig, "is not a whole number of {}", unit));
  return Result<int64_t>(*ms / factor);
}

std::string withoutUnit(std::string_view name, std::string_view value) {
  std::optional<Result<int64_t>> parsed = parseWithUnit(name, value);
  return parsed && parsed->has_value() ? std::to_string(**parsed) : std::string(value);
}

}  // namespace mq::config
