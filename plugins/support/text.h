// Small conversions of text that URLs, headers and responses need.
#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace mq::support {

using Time = std::chrono::system_clock::time_point;

// Returns whether `text` began with the prefix.
bool removePrefix(std::string_view& text, std::string_view prefix);
std::string_view trimmed(std::string_view text);
std::string lowerCase(std::string_view text);
std::optional<uint64_t> parseNumber(std::string_view text);

// Encodes every byte except RFC 3986's unreserved characters and those in `keep`, as Signature Version 4 requires.
std::string percentEncode(std::string_view text, std::string_view keep = "");
std::string percentDecode(std::string_view text);

std::optional<Time> parseIsoTime(const std::string& text);   // 2013-05-24T00:00:00.000Z
std::optional<Time> parseHttpTime(const std::string& text);  // Fri, 24 May 2013 00:00:00 GMT

// A server's text, made fit for one line of a log: short, and printable ASCII.
std::string excerpt(std::string_view text);

}  // namespace mq::support
