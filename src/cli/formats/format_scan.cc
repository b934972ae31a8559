// A record out of text, by a format.
#include <re2/re2.h>

#include <algorithm>
#include <charconv>

#include "cli/formats/format.h"
#include "cli/formats/json_value.h"
#include "formats/base64.h"

namespace mq::cli {
namespace {
using Field = FormatPiece::Field;
using Digits = FormatPiece::Digits;

// Each step answers whether it went well. False without a problem: the text has ended too early.
struct Scanner {
  std::string_view left;
  bool isLast;
  std::string problem;

  bool refuse(std::string why) {
    problem = std::move(why);
    return false;
  }
  std::string_view take(size_t size) { return std::exchange(left, left.substr(size)).substr(0, size); }

  bool literal(std::string_view text) {
    if (left.starts_with(text)) return take(text.size()), true;
    return text.starts_with(left) ? false : refuse(fmt::format("expected {:?}", text));
  }

  bool number(const FormatPiece& piece, int64_t& value) {
    if (piece.digits == Digits::constant) return value = static_cast<int64_t>(piece.width), true;
    if (piece.digits == Digits::boolean) return value = left.starts_with('t'), literal(value ? "true" : "false");
    if (piece.width == 0) {
      auto [end, error] = std::from_chars(left.begin(), left.end(), value, piece.digits == Digits::hex ? 16 : 10);
      if (!isLast && (end == left.end() || left == "-")) return false;
      take(end - left.begin());
      return error == std::errc() || refuse("expected a number");
    }
    if (left.size() < piece.width) return false;
    std::string_view digits = take(piece.width);
    uint64_t bits = 0;
    if (piece.digits != Digits::hex)
      bits = loadUnsigned(asBytes(digits), piece.digits == Digits::little);
    else if (std::from_chars(digits.begin(), digits.end(), bits, 16).ptr != digits.end())
      return refuse("expected a hexadecimal number");
    bool has32Bits = piece.width == (piece.digits == Digits::hex ? 8 : 4);
    value = has32Bits && bits == UINT32_MAX ? -1 : static_cast<int64_t>(bits);
    return true;
  }

  // How long a text is that has no size in front. `rest` begins with its piece.
  bool measure(std::span<const FormatPiece> rest, bool closesRecord, size_t& size) {
    if (rest[0].pattern) {
      re2::StringPiece text(left.data(), left.size());
      if (!RE2::Consume(&text, *rest[0].pattern)) return isLast && refuse("the pattern does not match");
      size = left.size() - text.size();
      return isLast || !text.empty();
    }
    if (rest[0].decoder.kind == Decoder::Kind::json) {
      take(std::min(left.find_first_not_of(" \t\r\n"), left.size()));
      auto found = jsonPrefixSize(left);
      if (!found) return refuse(found.failure().message);
      size = *found;
      return size > 0 && (isLast || size < left.size() || !std::isdigit(static_cast<uint8_t>(left.back())));
    }
    size = rest.size() > 1 ? left.find(rest[1].text) : left.npos;
    if (size != left.npos) return true;
    size = left.size();
    return isLast && ((closesRecord && rest.size() <= 2) || refuse(fmt::format("expected {:?}", rest[1].text)));
  }

  bool text(std::span<const FormatPiece> rest, bool closesRecord, std::optional<int64_t> given, MaybeBytes& into) {
    if (given == -1) return into.reset(), true;
    if (given && *given < 0) return refuse("a size is negative");
    auto size = static_cast<size_t>(given.value_or(0));
    if (given ? left.size() < size : !measure(rest, closesRecord, size)) return false;
    std::string_view found = take(size);
    switch (rest[0].decoder.kind) {
      case Decoder::Kind::hex: into = decodeHex(found); break;
      case Decoder::Kind::base64: into = decodeBase64(found); break;
      case Decoder::Kind::base64raw: into = decodeBase64(std::string(found).append((4 - size % 4) % 4, '=')); break;
      default: into.emplace(found.begin(), found.end());
    }
    return into || refuse("invalid hex or base64");
  }

  bool headers(const Format& each, int64_t count, JsonRecord& record) {
    for (; count > 0; --count) {
      JsonRecord header;
      size_t before = left.size();
      if (!fields(each, false, header)) return false;
      if (left.size() == before) return refuse("the header format matches no input");
      record.headers.emplace_back(asText(header.key.value_or(Buffer())), std::move(header.value));
    }
    return true;
  }

  bool fields(std::span<const FormatPiece> rest, bool isRecord, JsonRecord& record) {
    std::optional<int64_t> topicSize, keySize, valueSize;
    int64_t headerCount = 0, value = 0;
    MaybeBytes topic;
    for (; !rest.empty(); rest = rest.subspan(1)) {
      const FormatPiece& piece = rest[0];
      if (piece.field >= Field::topicSize && !number(piece, value)) return false;
      bool ok = true;
      switch (piece.field) {
        case Field::literal:
          ok = (isRecord && isLast && left.empty() && rest.size() == 1) || literal(piece.text);
          break;
        case Field::topic: ok = text(rest, isRecord, topicSize, topic); break;
        case Field::key: ok = text(rest, isRecord, keySize, record.key); break;
        case Field::value: ok = text(rest, isRecord, valueSize, record.value); break;
        case Field::headers: ok = headers(piece.each, headerCount, record); break;
        case Field::topicSize: topicSize = value; break;
        case Field::keySize: keySize = value; break;
        case Field::valueSize: valueSize = value; break;
        case Field::headerCount: headerCount = value; break;
        case Field::timestamp: record.timestamp = value; break;
        case Field::partition:
          ok = (value >= 0 && value <= INT32_MAX) || refuse(fmt::format("{} is not a valid partition number", value));
          record.partition = static_cast<int32_t>(value);
          break;
        default: break;  // the broker gives these
      }
      if (!ok) return false;
    }
    if (topic) record.topic = asText(*topic);
    return true;
  }
};

// In the literals; nullopt where a field may hold one too.
std::optional<size_t> newlinesIn(const Format& format) {
  size_t count = 0;
  for (const FormatPiece& piece : format) {
    if (piece.field >= Field::topicSize && piece.field <= Field::valueSize) return std::nullopt;
    if (piece.digits == Digits::big || piece.digits == Digits::little) return std::nullopt;
    if (piece.decoder.kind == Decoder::Kind::json || newlinesIn(piece.each) != 0) return std::nullopt;
    count += std::ranges::count(piece.text, '\n');
  }
  return count;
}
}  // namespace

Result<size_t> scanFormatted(std::string_view text, bool isLast, const Format& format, JsonRecord& record) {
  record = {.value = Buffer()};  // a format without %v must not delete keys unless -Z says so
  Scanner scanner{text, isLast};
  if (!scanner.fields(format, true, record)) {
    if (scanner.problem.empty()) return size_t{0};
    return Failure(Error::invalidRecord, scanner.problem);
  }
  if (scanner.left.size() == text.size()) return Failure(Error::invalidRecord, "the format matches no input");
  return text.size() - scanner.left.size();
}

bool scansLines(const Format& format) { return newlinesIn(format) == 1 && format.back().text.ends_with('\n'); }

bool scansText(const Format& format) {
  auto isBinary = [](const FormatPiece& piece) {
    return (piece.field >= Field::topicSize && piece.field <= Field::valueSize) || piece.digits == Digits::big ||
           piece.digits == Digits::little;
  };
  auto isVerbatim = [](const FormatPiece& piece) {
    return piece.field == Field::literal || (piece.field == Field::value && piece.decoder.kind == Decoder::Kind::plain);
  };
  return std::ranges::none_of(format, isBinary) && !std::ranges::all_of(format, isVerbatim);
}

}  // namespace mq::cli
