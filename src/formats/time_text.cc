#include "formats/time_text.h"

#include <charconv>
#include <ctime>

#include "base/units.h"

namespace mq {

bool wholeNumber(std::string_view text, int64_t* value) {
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *value);
  return error == std::errc() && end == text.data() + text.size() && !text.empty();
}

namespace {

// "90s", "1h30m", "1.5d" in milliseconds. The unit is required: -30 could be seconds as well as records.
bool duration(std::string_view text, int64_t* value) {
  auto ms = parseMilliseconds(text);
  if (!ms || !std::isalpha(static_cast<unsigned char>(text.back()))) return false;
  *value = *ms;
  return true;
}

// RFC 3339 with any precision below seconds; a date alone, or no zone: local time.
bool calendar(std::string_view text, int64_t* ms) {
  std::tm parts{};
  auto number = [&](size_t digits, int* into) {
    int64_t value = 0;
    if (text.size() < digits || !wholeNumber(text.substr(0, digits), &value) || text[0] == '-') return false;
    *into = static_cast<int>(value);
    text.remove_prefix(digits);
    return true;
  };
  auto literal = [&](std::string_view any) {
    if (text.empty() || any.find(text[0]) == std::string_view::npos) return false;
    text.remove_prefix(1);
    return true;
  };
  int year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0;
  if (!number(4, &year) || !literal("-") || !number(2, &month) || !literal("-") || !number(2, &day)) return false;
  int64_t fraction = 0;
  bool zoned = false;
  int zoneMinutes = 0;
  if (!text.empty()) {
    if (!literal("Tt ") || !number(2, &hour) || !literal(":") || !number(2, &minute)) return false;
    if (literal(":")) {
      if (!number(2, &second)) return false;
      if (literal(".")) {
        int64_t scale = 100;
        if (text.empty() || text[0] < '0' || text[0] > '9') return false;
        while (!text.empty() && text[0] >= '0' && text[0] <= '9') {
          fraction += (text[0] - '0') * scale;
          scale /= 10;
          text.remove_prefix(1);
        }
      }
    }
    if (literal("Zz")) {
      zoned = true;
    } else if (!text.empty()) {
      int sign = text[0] == '-' ? -1 : 1;
      int zoneHour = 0, zoneMinute = 0;
      if (!literal("+-") || !number(2, &zoneHour)) return false;
      literal(":");
      if (!number(2, &zoneMinute) || zoneHour > 23 || zoneMinute > 59) return false;
      zoned = true;
      zoneMinutes = sign * (zoneHour * 60 + zoneMinute);
    }
    if (!text.empty()) return false;
  }
  if (month < 1 || month > 12 || day < 1 || day > 31 || hour > 23 || minute > 59 || second > 60) return false;
  parts.tm_year = year - 1900;
  parts.tm_mon = month - 1;
  parts.tm_mday = day;
  parts.tm_hour = hour;
  parts.tm_min = minute;
  parts.tm_sec = second;
  parts.tm_isdst = -1;
  std::tm asked = parts;
  int64_t seconds = zoned ? timegm(&parts) : mktime(&parts);
  if (parts.tm_mday != asked.tm_mday) return false;  // the 30th of February
  *ms = (seconds - int64_t{zoneMinutes} * 60) * 1000 + fraction;
  return true;
}

bool parseTime(std::string_view text, int64_t nowMs, int64_t* ms) {
  int64_t value = 0;
  if (text.size() == 13 && wholeNumber(text, &value)) return *ms = value, true;
  if (text.size() == 10 && text.find('-') == std::string_view::npos && wholeNumber(text, &value))
    return *ms = value * 1000, true;
  if (text.size() > 1 && (text[0] == '-' || text[0] == '+') && duration(text.substr(1), &value)) {
    if (text[0] == '-') return *ms = nowMs - value, true;
    return !__builtin_add_overflow(nowMs, value, ms);
  }
  return calendar(text, ms);
}

}  // namespace

std::optional<int64_t> parseTimeMs(std::string_view text, int64_t nowMs) {
  int64_t ms = 0;
  return parseTime(text, nowMs, &ms) ? std::optional(ms) : std::nullopt;
}

}  // namespace mq
