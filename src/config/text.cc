#include "config/text.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/escape.h"
#include "base/text_file.h"
#include "config/unit_values.h"

namespace mq::config {
namespace {

bool isDigit(char c) { return c >= '0' && c <= '9'; }

// Java reads "+5" as 5.
std::string_view withoutPlusSign(std::string_view text) {
  return text.starts_with('+') && !text.starts_with("+-") ? text.substr(1) : text;
}

// What is wrong with text that is not a plain number. Files and command lines have converted valid units by now, so a
// valid unit here came through the protocol.
std::string notPlainNumber(const Setting& row, std::string_view text, std::string_view expected) {
  std::optional<Result<int64_t>> converted = parseWithUnit(row.name, text);
  if (!converted) return fmt::format("is not {}", expected);
  if (!converted->has_value()) return converted->failure().message;
  return fmt::format("is not {}; {} is {} {}", expected, quoted(text), **converted, unitOfSetting(row.name));
}

template <class T>
std::string joinPrinted(const std::vector<T>& items) {
  std::vector<std::string> texts;
  for (const T& item : items) texts.push_back(item.toString());
  return joinList(texts);
}

// The items of a list of words, each of them known.
Complaint parseWords(std::string_view text, std::span<const std::string_view> known, std::vector<bool>& present) {
  std::vector<std::string> items;
  if (Complaint wrong = splitList(text, items)) return wrong;
  present.assign(known.size(), false);
  for (const std::string& item : items) {
    size_t index = 0;
    if (Complaint wrong = parseName(item, known, index)) return wrong;
    present[index] = true;
  }
  return {};
}

constexpr std::string_view kPolicies[] = {"delete", "compact"};
constexpr std::string_view kRoles[] = {"broker", "controller"};

}  // namespace

Complaint parseWhole(const Setting& row, std::string_view text, int64_t min, int64_t max, int64_t& into) {
  if (text.empty()) return "is empty";
  std::string_view digits = withoutPlusSign(text);
  int64_t value = 0;
  auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (end != digits.data() + digits.size() || error == std::errc::invalid_argument) {
    return notPlainNumber(row, text, "a whole number");
  }
  if (error != std::errc() || value < min || value > max) return "is out of range";
  into = std::clamp(value, row.floor, row.ceiling);
  return {};
}

std::string allowedWhole(const Setting& row, int64_t min, int64_t max) {
  // Bounds that only the type sets are not mentioned.
  bool least = std::max(row.min, row.floor) > std::numeric_limits<int64_t>::min();
  bool most = std::min(row.max, row.ceiling) < std::numeric_limits<int64_t>::max();
  min = std::max(min, row.floor);
  max = std::min(max, row.ceiling);
  std::string_view unit = unitOfSetting(row.name);
  std::string what =
      unit.empty() ? "a whole number" : fmt::format("a number of {}", unit == "ms" ? "milliseconds" : unit);
  if (least && most) return fmt::format("{} from {} to {}", what, min, max);
  if (least) return fmt::format("{}, at least {}", what, min);
  if (most) return fmt::format("{}, at most {}", what, max);
  return max == std::numeric_limits<int32_t>::max() ? what + " that fits into 32 bits" : what;
}

Complaint parseDouble(const Setting& row, std::string_view text, double& into) {
  if (text.empty()) return "is empty";
  std::string_view digits = withoutPlusSign(text);
  if (!digits.empty() && std::string_view("dDfF").contains(digits.back())) digits.remove_suffix(1);  // Java's "0.5d"
  double value = 0;
  auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (end != digits.data() + digits.size() || error == std::errc::invalid_argument || std::isnan(value)) {
    return notPlainNumber(row, text, "a number");
  }
  // The bounds of a row are whole; without any, every finite number goes.
  bool least = row.min > std::numeric_limits<int64_t>::min();
  bool most = row.max < std::numeric_limits<int64_t>::max();
  if (error != std::errc() || std::isinf(value) || (least && value < static_cast<double>(row.min)) ||
      (most && value > static_cast<double>(row.max))) {
    return "is out of range";
  }
  into = value;
  return {};
}

std::string Codec<double>::allowed(const Setting& row) {
  bool least = row.min > std::numeric_limits<int64_t>::min();
  bool most = row.max < std::numeric_limits<int64_t>::max();
  if (least && most) return fmt::format("a number from {} to {}", row.min, row.max);
  if (least) return fmt::format("a number, at least {}", row.min);
  return most ? fmt::format("a number, at most {}", row.max) : "a number";
}

std::string printDouble(double value) {
  double size = std::fabs(value);
  if (size != 0 && (size < 1e-3 || size >= 1e7)) {
    char buffer[64];
    auto end = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::scientific).ptr;
    std::string text(buffer, end);
    size_t e = text.find('e');
    std::string digits = text.substr(0, e);
    int exponent = 0;
    const char* from = text.data() + e + (text[e + 1] == '+' ? 2 : 1);
    std::from_chars(from, text.data() + text.size(), exponent);
    if (digits.find('.') == std::string::npos) digits += ".0";
    return fmt::format("{}E{}", digits, exponent);
  }
  char buffer[64];
  auto end = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::fixed).ptr;
  std::string text(buffer, end);
  if (text.find('.') == std::string::npos) text += ".0";
  return text;
}

Complaint parseName(std::string_view text, std::span<const std::string_view> names, size_t& into) {
  for (size_t i = 0; i < names.size(); ++i) {
    if (names[i] != text) continue;
    into = i;
    return {};
  }
  if (text.empty()) return "is empty";
  std::string near = nearest(text, names);
  return near.empty() ? "is unknown" : fmt::format("is unknown; did you mean {}?", near);
}

std::string lowerCase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  return lower;
}

std::string oneOf(std::span<const std::string_view> names) {
  return fmt::format("one of {}", fmt::join(names.begin(), names.end(), ", "));
}

std::vector<std::string> listItems(std::string_view text) {
  std::vector<std::string> items;
  while (!text.empty()) {
    size_t comma = std::min(text.find(','), text.size());
    if (std::string_view item = trimBlanks(text.substr(0, comma)); !item.empty()) items.emplace_back(item);
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return items;
}

Complaint splitList(std::string_view text, std::vector<std::string>& into) {
  into = listItems(text);
  bool complete = trimBlanks(text).empty() || std::ssize(into) == std::ranges::count(text, ',') + 1;
  if (!complete) return "has an empty item";
  return {};
}

std::string joinList(const std::vector<std::string>& items) {
  return fmt::format("{}", fmt::join(items.begin(), items.end(), ","));
}

bool isTrue(std::string_view text) { return lowerCase(trimBlanks(text)) == "true"; }

Complaint Codec<bool>::parse(const Setting&, std::string_view text, bool& into) {
  std::string lower = lowerCase(text);  // Kafka takes any case
  if (lower != "true" && lower != "false") return "is neither true nor false";
  into = lower == "true";
  return {};
}

// min and max of a row bound a string's length.
Complaint Codec<std::string>::parse(const Setting& row, std::string_view text, std::string& into) {
  if (static_cast<int64_t>(text.size()) < row.min) return "is empty";
  if (static_cast<int64_t>(text.size()) > row.max) return fmt::format("is longer than {} bytes", row.max);
  for (char c : text) {
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7f) return "has a control character";
  }
  into = std::string(text);
  return {};
}

std::string Codec<std::string>::allowed(const Setting& row) {
  std::string most = row.max < std::numeric_limits<int64_t>::max() ? fmt::format(", at most {} bytes", row.max) : "";
  return (row.min > 0 ? "text that is not empty" : "text") + most;
}

Complaint Codec<std::vector<std::string>>::parse(const Setting&, std::string_view text,
                                                 std::vector<std::string>& into) {
  std::vector<std::string> items = listItems(text);  // Kafka allows empty items in this list
  for (const std::string& item : items) {
    if (item == "*" && items.size() == 1) continue;
    size_t colon = item.find(':');
    auto digits = [](std::string_view part) { return !part.empty() && std::all_of(part.begin(), part.end(), isDigit); };
    if (colon == std::string::npos || !digits(item.substr(0, colon)) || !digits(item.substr(colon + 1))) {
      return fmt::format("has an item {} that is not PARTITION:BROKER", quoteShort(item));
    }
  }
  into = std::move(items);
  return {};
}

Complaint Codec<CleanupPolicy>::parse(const Setting&, std::string_view text, CleanupPolicy& into) {
  std::vector<bool> present;
  if (Complaint wrong = parseWords(text, kPolicies, present)) return wrong;
  into = {.deletes = present[0], .compacts = present[1]};
  return {};
}
std::string Codec<CleanupPolicy>::print(const CleanupPolicy& value) {
  return value.deletes && value.compacts ? "delete,compact"
         : value.deletes                 ? "delete"
         : value.compacts                ? "compact"
                                         : "";
}

Complaint Codec<Roles>::parse(const Setting&, std::string_view text, Roles& into) {
  std::vector<bool> present;
  if (Complaint wrong = parseWords(text, kRoles, present)) return wrong;
  if (!present[0] && !present[1]) return "is empty";
  into = {.broker = present[0], .controller = present[1]};
  return {};
}
std::string Codec<Roles>::print(const Roles& value) {
  return value.broker && value.controller ? "broker,controller" : value.broker ? "broker" : "controller";
}

Complaint Codec<std::vector<Endpoint>>::parse(const Setting&, std::string_view text, std::vector<Endpoint>& into) {
  std::vector<std::string> items;
  if (Complaint wrong = splitList(text, items)) return wrong;
  std::vector<Endpoint> endpoints;
  for (const std::string& item : items) {
    Endpoint endpoint;
    size_t equals = item.find('=');
    if (equals == 0) return fmt::format("has an item {} with an empty name", quoteShort(item));
    std::string_view address = item;
    if (equals != std::string::npos) {
      endpoint.name = item.substr(0, equals);
      address.remove_prefix(equals + 1);
      for (char c : endpoint.name) {
        bool word = isDigit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '-' || c == '.';
        if (!word)
          return fmt::format("has an item {} whose name contains characters other than letters, digits and _ - .",
                             quoteShort(item));
      }
    }
    Result<Address> parsed = Address::parse(address);
    if (!parsed) return "has an invalid item: " + parsed.failure().message;
    endpoint.address = std::move(*parsed);
    endpoints.push_back(std::move(endpoint));
  }
  into = std::move(endpoints);
  return {};
}
std::string Codec<std::vector<Endpoint>>::print(const std::vector<Endpoint>& value) { return joinPrinted(value); }

Complaint Codec<std::vector<Voter>>::parse(const Setting& row, std::string_view text, std::vector<Voter>& into) {
  std::vector<std::string> items;
  if (Complaint wrong = splitList(text, items)) return wrong;
  std::vector<Voter> voters;
  for (const std::string& item : items) {
    Voter voter;
    size_t at = item.find('@');
    int64_t id = 0;
    if (at == std::string::npos ||
        parseWhole(row, std::string_view(item).substr(0, at), 0, std::numeric_limits<int32_t>::max(), id)) {
      return fmt::format("has an item {} that does not begin with ID@", quoteShort(item));
    }
    voter.id = static_cast<int32_t>(id);
    Result<Address> parsed = Address::parse(std::string_view(item).substr(at + 1));
    if (!parsed) return "has an invalid item: " + parsed.failure().message;
    voter.address = std::move(*parsed);
    voters.push_back(std::move(voter));
  }
  into = std::move(voters);
  return {};
}
std::string Codec<std::vector<Voter>>::print(const std::vector<Voter>& value) { return joinPrinted(value); }

std::string Endpoint::toString() const { return (name.empty() ? "" : name + "=") + address.toString(); }
std::string Voter::toString() const { return fmt::format("{}@{}", id, address.toString()); }

}  // namespace mq::config
