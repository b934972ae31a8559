#include "cli/formats/decode.h"

#include <kj/encoding.h>

#include "base/escape.h"
#include "base/wording.h"
#include "cli/formats/json_value.h"
#include "formats/base64.h"

namespace mq::cli {
namespace {
constexpr std::string_view kIntegers = "bBhHiIqQ";  // signed and unsigned, by size

Result<void> unpack(std::string& into, std::string_view layout, Bytes bytes) {
  ByteReader reader(bytes);
  bool isLittle = false;
  for (char letter : layout) {
    switch (letter) {
      case '<':
      case '>': isLittle = letter == '<'; break;
      case ' ': into += ' '; break;
      case 'x': reader.skip(1); break;
      case 'c':
      case '.': into += reader.text(1); break;
      case 's': into += asText(reader.rest()); break;
      case '$':
        if (!reader.atEnd())
          return failure(Error::invalidRecord, "{} too many for the layout '{}'",
                         counted(bytes.size(), "byte is", "bytes are"), layout);
        break;
      default: {
        size_t index = kIntegers.find(letter), size = size_t{1} << index / 2, unused = 64 - 8 * size;
        uint64_t value = loadUnsigned(reader.bytes(size), isLittle);
        if (!reader.ok()) break;
        into += index % 2 ? std::to_string(value) : std::to_string(static_cast<int64_t>(value << unused) >> unused);
      }
    }
    if (!reader.ok())
      return failure(Error::invalidRecord, "{} too few for the layout '{}'",
                     counted(bytes.size(), "byte is", "bytes are"), layout);
  }
  return {};
}
}  // namespace

Result<Decoder> Decoder::named(std::string_view name) {
  if (name == "string") return Decoder{Kind::plain};
  if (name == "hex") return Decoder{Kind::hex};
  if (name == "base64") return Decoder{Kind::base64};
  if (name == "base64raw") return Decoder{Kind::base64raw};
  if (name == "json") return Decoder{Kind::json};
  if (name.starts_with("pack:")) {
    std::string layout(name.substr(5));
    if (layout.empty() || layout.find_first_not_of("<> xc.s$bBhHiIqQ") != std::string::npos)
      return failure(Error::invalidRequest, "invalid layout {}; use the characters < > b B h H i I q Q c x s $",
                     quoteShort(layout));
    return Decoder{Kind::pack, layout};
  }
  for (size_t i = 0; i < kIntegers.size(); ++i) {
    std::string type = fmt::format("{}int{}", i % 2 ? "u" : "", 8 << i / 2);
    if (name == type || name == type + "be" || name == type + "le")
      return Decoder{Kind::pack, {name.ends_with("le") ? '<' : '>', kIntegers[i], '$'}};
  }
  return failure(Error::invalidRequest,
                 "unknown type {}; use string, hex, base64, json, int32be (uint16le, ...) or pack:LAYOUT",
                 quoteShort(name));
}

Result<void> Decoder::append(std::string& into, Bytes bytes) const {
  switch (kind) {
    case Kind::plain: into += asText(bytes); break;
    case Kind::hex: into += kj::encodeHex(kj::arrayPtr(bytes.data(), bytes.size())).cStr(); break;
    case Kind::base64:
    case Kind::base64raw:
      appendBase64(into, bytes);
      if (kind == Kind::base64raw) into.resize(into.size() - (3 - bytes.size() % 3) % 3);
      break;
    case Kind::json:
      if (!appendCompactJson(into, asText(bytes))) return Failure(Error::invalidRecord, "not valid JSON");
      break;
    case Kind::pack: return unpack(into, layout, bytes);
  }
  return {};
}

std::optional<Buffer> decodeHex(std::string_view text) {
  auto bytes = kj::decodeHex(kj::arrayPtr(text.data(), text.size()));
  if (bytes.hadErrors) return std::nullopt;
  return Buffer(bytes.begin(), bytes.end());
}

uint64_t loadUnsigned(Bytes bytes, bool isLittleEndian) {
  uint64_t value = 0;
  for (size_t i = 0; i < bytes.size(); ++i) value = value << 8 | bytes[isLittleEndian ? bytes.size() - 1 - i : i];
  return value;
}

}  // namespace mq::cli
