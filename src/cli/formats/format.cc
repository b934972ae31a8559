// Parsing of formats. format_print.cc and format_scan.cc apply them.
#include "cli/formats/format.h"

#include <re2/re2.h>

#include <algorithm>

#include "cli/flag_values.h"
#include "record/batch.h"

namespace mq::cli {

const std::string_view kFormatHelp =
    "A format is literal text with fields. It may contain the escapes \\n \\t \\r \\0 \\\\ and \\xHH. Write %% %{ and "
    "%} for the characters % { and }.\n\n"
    "Record fields: %t topic, %k key, %v or %s value, %p partition, %o offset, %d timestamp in milliseconds, %i a "
    "counter that starts at 1.\n\n"
    "Sizes: %T{ascii} of the topic, %K of the key, %V of the value. %S is the size of the value with -1 for null, and "
    "%R is the same as 4 big-endian bytes. A bare %T is the timestamp in kcat and the size of the topic in rpk, so it "
    "needs --dialect.\n\n"
    "Headers: %H is their number. %h{FORMAT} applies FORMAT, with %k %K %v %V, to each header. A bare %h prints all "
    "headers as a=1,b=2.\n\n"
    "Batch and partition fields: %e leader epoch, %x producer id, %y producer epoch, %[ log start offset, %| last "
    "stable offset, %] high watermark, %a{compression}, %a{timestamp-type}, %a{transactional-bit}, %a{control-bit}.\n\n"
    "Braces after a field choose its encoding. Numbers take ascii, hex, hex4 to hex64, big16 to big64, little16 to "
    "little64, byte or bool. %d also takes strftime[%F %T.%L] (%L is milliseconds) and go[2006-01-02], both in UTC. "
    "Topic, key and value take hex, base64, base64raw, json or unpack[LAYOUT].\n\n"
    "In a LAYOUT, < and > set the byte order. b h i q are signed and B H I Q are unsigned integers of 1, 2, 4 and 8 "
    "bytes. c is a character, x skips a byte, s is the rest, and $ requires the end.\n\n"
    "On input, a size field gives the length of the topic, key or value that follows it (%V{8} is always 8, and -1 "
    "means null). With {json} the field is one JSON value, and with {re[PATTERN]} it is the match. Otherwise the field "
    "ends at the literal text that follows it in the format, or at the end of the file. %h{FORMAT} needs %H before it. "
    "%o %e %x and %y are read and discarded.";

namespace {
using Field = FormatPiece::Field;
using Digits = FormatPiece::Digits;
constexpr size_t npos = std::string_view::npos;

constexpr std::pair<char, Field> kLetters[] = {
    {'t', Field::topic},         {'k', Field::key},           {'v', Field::value},       {'s', Field::value},
    {'h', Field::headerList},    {'T', Field::topicSize},     {'K', Field::keySize},     {'V', Field::valueSize},
    {'S', Field::valueSize},     {'R', Field::valueSize},     {'H', Field::headerCount}, {'p', Field::partition},
    {'o', Field::offset},        {'d', Field::timestamp},     {'i', Field::ordinal},     {'e', Field::leaderEpoch},
    {'x', Field::producerId},    {'y', Field::producerEpoch}, {'[', Field::logStart},    {'|', Field::lastStable},
    {']', Field::highWatermark}, {'a', Field::attribute}};

// Go spells a layout as one fixed moment. Longer spellings come first.
std::string strftimeOfGo(std::string_view layout) {
  static constexpr std::pair<std::string_view, std::string_view> kParts[] = {
      {"January", "%B"},  {"Monday", "%A"}, {"Z07:00", "Z"},       {"-07:00", "+00:00"}, {"Z0700", "Z"},
      {"-0700", "+0000"}, {"2006", "%Y"},   {".999999999", ".%L"}, {".999999", ".%L"},   {".999", ".%L"},
      {".000", ".%L"},    {"Jan", "%b"},    {"Mon", "%a"},         {"MST", "UTC"},       {"002", "%j"},
      {"01", "%m"},       {"02", "%d"},     {"_2", "%e"},          {"03", "%I"},         {"04", "%M"},
      {"05", "%S"},       {"06", "%y"},     {"15", "%H"},          {"PM", "%p"},         {"pm", "%P"},
      {"1", "%-m"},       {"2", "%-d"},     {"3", "%-I"},          {"4", "%-M"},         {"5", "%-S"},
      {"%", "%%"}};
  std::string text;
  while (!layout.empty()) {
    auto part = std::ranges::find_if(kParts, [&](auto& row) { return layout.starts_with(row.first); });
    text += part == std::end(kParts) ? layout.substr(0, 1) : part->second;
    layout.remove_prefix(part == std::end(kParts) ? 1 : part->first.size());
  }
  return text;
}

struct Parser {
  std::string_view left;
  Dialect dialect;
  FormatUse use;
  std::string_view flag;

  [[noreturn]] void refuse(const std::string& why) const { fail(exitUsage, "--{}: {}", flag, why); }
  bool skip(std::string_view word) {
    if (!left.starts_with(word)) return false;
    left.remove_prefix(word.size());
    return true;
  }
  char take() {
    if (left.empty()) refuse("the format ends in the middle of a field; write %% for a percent sign");
    return std::exchange(left, left.substr(1))[0];
  }
  std::string until(const std::string& closing) {
    size_t at = left.find(closing);
    if (at == npos) refuse(fmt::format("a closing {} is missing", closing));
    return std::string(std::exchange(left, left.substr(at + closing.size())).substr(0, at));
  }
  // "[text]}" or "##text##}": any character, as often as it takes to be told from the text.
  std::string quoted() {
    char open = take();
    size_t bracket = std::string_view("[{(").find(open), times = 1;
    char close = bracket == npos ? open : "]})"[bracket];
    while (left.starts_with(open) && left.contains(std::string(times + 1, close) + '}')) take(), ++times;
    return until(std::string(times, close) + '}');
  }

  Format pieces(bool inHeader) {
    Format format;
    while (inHeader ? !skip("}") : !left.empty()) {
      char c = take();
      if (c == '\\' && dialect != Dialect::kcat) {
        c = takeEscape(left, flag);
      } else if (c == '%') {
        c = take();
        if (c != '%' && (dialect == Dialect::kcat || (c != '{' && c != '}'))) {
          format.push_back(field(c, inHeader));
          continue;
        }
      }
      if (format.empty() || format.back().field != Field::literal) format.emplace_back();
      format.back().text += c;
    }
    if (dialect == Dialect::kcat) {
      for (FormatPiece& piece : format) piece.text = kcatUnescaped(piece.text);
    }
    if (use == FormatUse::scan) checkScannable(format, inHeader);
    return format;
  }

  FormatPiece field(char letter, bool inHeader) {
    const bool isKcat = dialect == Dialect::kcat;
    std::string_view known = inHeader                 ? "kKvVsSR"
                             : isKcat                 ? "sSRkKThtpo"
                             : use == FormatUse::scan ? "tkvshTKVSRHpodexy"
                                                      : "tkvshTKVSRHpodiexy[|]a";
    if (!known.contains(letter))
      refuse(fmt::format("the field %{} cannot be used here; use %{}", letter, fmt::join(known, " %")));
    FormatPiece piece{.field = std::ranges::find(kLetters, letter, &std::pair<char, Field>::first)->second};
    if (isKcat || letter == 'S' || letter == 'R') piece.nullSize = -1;
    if (letter == 'R') number(piece, "big32");
    if (isKcat && letter == 'T') piece.field = Field::timestamp;
    if (!isKcat && skip("{")) {
      braces(piece);
    } else if (letter == 'T' && dialect == Dialect::either) {
      refuse(
          "%T is the timestamp in kcat and the length of the topic in rpk; write %d or %T{ascii}, or pass --dialect");
    } else if (letter == 'a') {
      attribute(piece, "");
    }
    return piece;
  }

  void braces(FormatPiece& piece) {
    const bool isDate = piece.field == Field::timestamp && use == FormatUse::print;
    if (piece.field == Field::headerList) {
      piece = {.field = Field::headers, .each = pieces(true)};
    } else if (piece.field == Field::attribute) {
      attribute(piece, until("}"));
    } else if (isDate && skip("strftime")) {
      piece = {.field = Field::date, .text = quoted()};
    } else if (isDate && skip("go")) {
      piece = {.field = Field::date, .text = strftimeOfGo(quoted())};
    } else if (piece.field >= Field::topicSize) {
      number(piece, until("}"));
    } else if (use == FormatUse::scan && skip("re")) {
      piece.pattern = std::make_shared<RE2>(quoted(), RE2::Quiet);
      if (!piece.pattern->ok()) refuse(piece.pattern->error());
    } else if (!skip("}")) {
      auto decoder = Decoder::named(skip("unpack") ? "pack:" + quoted() : until("}"));
      if (!decoder) refuse(decoder.failure().message);
      piece.decoder = *decoder;
    }
  }

  void number(FormatPiece& piece, std::string_view name) const {
    auto set = [&](Digits digits, size_t width) { piece.digits = digits, piece.width = width; };
    if (name == "ascii" || name == "number") return set(Digits::ascii, 0);
    if (name == "bool") return set(Digits::boolean, 0);
    if (name == "byte") return set(Digits::big, 1);
    if (name == "hex") return set(Digits::hex, 0);
    if (name == "hex4") return set(Digits::hex, 1);
    for (size_t bits : {8, 16, 32, 64}) {
      if (name == "hex" + std::to_string(bits)) return set(Digits::hex, bits / 4);
      if (name == "big" + std::to_string(bits)) return set(Digits::big, bits / 8);
      if (name == "little" + std::to_string(bits)) return set(Digits::little, bits / 8);
    }
    if (auto fixed = integerOf(name); fixed >= 0 && use == FormatUse::scan) return set(Digits::constant, *fixed);
    refuse(fmt::format(
        "unknown number encoding {{{}}}; use ascii, hex, hex32, big32, little32 (or 8, 16, 64), byte, bool", name));
  }

  void attribute(FormatPiece& piece, const std::string& text) const {
    using record::Attributes;
    std::string name = text.substr(0, text.find(';'));
    piece.mask = name == "compression"         ? Attributes::kCodecMask
                 : name == "timestamp-type"    ? Attributes::kLogAppendTime
                 : name == "transactional-bit" ? Attributes::kTransactional
                 : name == "control-bit"       ? Attributes::kControl
                                               : 0;
    if (piece.mask == 0) refuse("%a takes {compression}, {timestamp-type}, {transactional-bit} or {control-bit}");
    if (name != text) number(piece, text.substr(name.size() + 1));
    if (text == "compression") piece.field = Field::codecName;
  }

  void checkScannable(const Format& format, bool inHeader) const {
    if (std::ranges::all_of(format, [](auto& piece) { return piece.field == Field::literal; }))
      refuse("the format has no field; use %v for the value");
    for (auto at = format.begin(); at != format.end(); ++at) {
      auto follows = [&](Field field) {
        return std::ranges::find(format.begin(), at, field, &FormatPiece::field) != at;
      };
      if (at->field == Field::headerList || (at->field == Field::headers && !follows(Field::headerCount)))
        refuse("reading headers needs their number and the format of one header, such as %H %h{%k=%v;}");
      if (at->field < Field::topic || at->field > Field::value) continue;
      if (at->decoder.kind == Decoder::Kind::pack) refuse("unpack works only on output");
      Field size = at->field == Field::topic ? Field::topicSize
                   : at->field == Field::key ? Field::keySize
                                             : Field::valueSize;
      bool isDelimited = at + 1 == format.end() ? !inHeader : at[1].field == Field::literal;
      if (!isDelimited && !follows(size) && !at->pattern && at->decoder.kind != Decoder::Kind::json)
        refuse("a topic, key or value needs its size before it or a delimiter after it");
    }
  }
};
}  // namespace

Format parseFormat(std::string_view text, Dialect dialect, FormatUse use, std::string_view flag) {
  return Parser{text, dialect, use, flag}.pieces(false);
}

std::optional<Format> formatFlag(const Arguments& arguments, std::string_view flag, FormatUse use) {
  Dialect dialect = choiceFlag(arguments, "dialect", {"rpk", "kcat"}) == "kcat" ? Dialect::kcat : Dialect::rpk;
  auto text = arguments.text(flag);
  if (!text) return std::nullopt;
  if (*text == "json") fail(exitUsage, "--{} takes a format such as '%k %v\\n'; use -J for JSON lines", flag);
  return parseFormat(*text, arguments.has("dialect") ? dialect : Dialect::either, use, flag);
}

bool needsBatches(const Format& format) {
  return std::ranges::any_of(
      format, [](auto& piece) { return piece.field >= Field::leaderEpoch || piece.field == Field::codecName; });
}

}  // namespace mq::cli
