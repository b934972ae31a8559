#include "base/units.h"

#include <algorithm>
#include <array>
#include <limits>
#include <span>

#include "base/escape.h"

namespace mq {
namespace {

struct UnitRow {
  int64_t factor;
  std::string_view symbol;
  std::array<std::string_view, 5> spellings;  // in lower case
};

constexpr UnitRow kDurationUnits[] = {{1, "ms", {"ms", "msec", "millis", "millisecond", "milliseconds"}},
                                      {1000, "s", {"s", "sec", "secs", "second", "seconds"}},
                                      {60'000, "m", {"m", "min", "mins", "minute", "minutes"}},
                                      {3'600'000, "h", {"h", "hr", "hrs", "hour", "hours"}},
                                      {86'400'000, "d", {"d", "day", "days"}},
                                      {604'800'000, "", {"w", "week", "weeks"}}};
constexpr UnitRow kByteUnits[] = {{1, "B", {"b", "byte", "bytes"}},
                                  {int64_t{1} << 10, "KiB", {"k", "kb", "ki", "kib"}},
                                  {int64_t{1} << 20, "MiB", {"m", "mb", "mi", "mib"}},
                                  {int64_t{1} << 30, "GiB", {"g", "gb", "gi", "gib"}},
                                  {int64_t{1} << 40, "TiB", {"t", "tb", "ti", "tib"}}};

// The number `digits / scale` and the letters that follow it.
struct UnitTerm {
  __int128_t digits = 0;
  int64_t scale = 1;
  std::string unit;
};

// Removes one term from the start of `text`. False if the text does not start with a number.
bool takeUnitTerm(std::string_view& text, UnitTerm& term) {
  constexpr __int128_t kTooLarge = __int128_t{1} << 84;  // times the largest factor, this still fits
  constexpr int64_t kScaleMax = 1'000'000;
  bool anyDigit = false;
  bool fraction = false;
  for (; !text.empty(); text.remove_prefix(1)) {
    char c = text.front();
    if (c == '.' && !fraction) {
      fraction = true;
      continue;
    }
    if (c < '0' || c > '9') break;
    anyDigit = true;
    if (fraction && term.scale == kScaleMax) return false;
    if (fraction) term.scale *= 10;
    term.digits = std::min(term.digits * 10 + (c - '0'), kTooLarge);
  }
  auto skipBlanks = [&] { text.remove_prefix(std::min(text.find_first_not_of(' '), text.size())); };
  skipBlanks();
  for (; !text.empty(); text.remove_prefix(1)) {
    char lower = static_cast<char>(text.front() | 0x20);
    if (lower < 'a' || lower > 'z') break;
    term.unit += lower;
  }
  skipBlanks();
  return anyDigit;
}

// 0 if the unit is unknown.
int64_t unitFactor(std::span<const UnitRow> rows, std::string_view unit) {
  for (const UnitRow& row : rows) {
    if (std::ranges::find(row.spellings, unit) != row.spellings.end()) return row.factor;
  }
  return 0;
}

std::string withLargestUnit(std::span<const UnitRow> rows, int64_t value) {
  const UnitRow* best = &rows.front();
  for (const UnitRow& row : rows) {
    if (value != 0 && !row.symbol.empty() && value % row.factor == 0) best = &row;
  }
  return fmt::format("{}{}", value / best->factor, best->symbol);
}

}  // namespace

Result<int64_t> parseMilliseconds(std::string_view text, TimeUnit bare) {
  const auto bareFactor = static_cast<int64_t>(bare);
  auto malformed = [&] {
    std::string_view unit = bare == TimeUnit::milliseconds ? "milliseconds"
                            : bare == TimeUnit::seconds    ? "seconds"
                            : bare == TimeUnit::minutes    ? "minutes"
                                                           : "hours";
    return failure(Error::invalidConfig,
                   "is not a duration such as 500ms, 1.5s, 5m, 2h or 7d (a number without a unit means {})", unit);
  };
  __int128_t total = 0;
  bool first = true;
  do {
    UnitTerm term;
    if (!takeUnitTerm(text, term) || (term.unit.empty() && !(first && text.empty()))) return malformed();
    int64_t factor = term.unit.empty() ? bareFactor : unitFactor(kDurationUnits, term.unit);
    if (factor == 0) {
      return failure(Error::invalidConfig, "has the unknown unit {} (use ms, s, m, h, d or w)", quoteShort(term.unit));
    }
    total += term.digits * factor / term.scale;
    if (total > std::numeric_limits<int64_t>::max()) return failure(Error::invalidConfig, "is too large");
    if (term.digits * factor % term.scale != 0) {
      return failure(Error::invalidConfig, "is not a whole number of milliseconds");
    }
    first = false;
  } while (!text.empty());
  return static_cast<int64_t>(total);
}

Result<int64_t> parseByteSize(std::string_view text, int64_t bare) {
  UnitTerm term;
  if (!takeUnitTerm(text, term) || !text.empty()) {
    return failure(Error::invalidConfig, "is not a size such as 512k, 50MB or 1.5G (a number without a unit means {})",
                   bare == 1 ? std::string("bytes") : "units of " + formatByteSize(bare));
  }
  int64_t factor = term.unit.empty() ? bare : unitFactor(kByteUnits, term.unit);
  if (factor == 0) {
    return failure(Error::invalidConfig, "has the unknown unit {} (use B, k, M, G or T)", quoteShort(term.unit));
  }
  __int128_t total = term.digits * factor / term.scale;
  if (total > std::numeric_limits<int64_t>::max()) return failure(Error::invalidConfig, "is too large");
  if (factor == 1 && term.digits % term.scale != 0) {
    return failure(Error::invalidConfig, "is not a whole number of bytes");
  }
  return static_cast<int64_t>(total);
}

std::string formatMilliseconds(int64_t ms) { return withLargestUnit(kDurationUnits, ms); }
std::string formatByteSize(int64_t bytes) { return withLargestUnit(kByteUnits, bytes); }

}  // namespace mq
