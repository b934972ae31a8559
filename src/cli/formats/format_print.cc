// A record as text, by a format.
#include <ctime>

#include "cli/formats/format.h"
#include "record/batch.h"

namespace mq::cli {
namespace {
using Field = FormatPiece::Field;
using Digits = FormatPiece::Digits;

int64_t numberOf(const FormatPiece& piece, const Record& record, uint64_t ordinal) {
  switch (piece.field) {
    case Field::topicSize: return std::ssize(record.topic);
    case Field::keySize: return record.key ? std::ssize(*record.key) : piece.nullSize;
    case Field::valueSize: return record.value ? std::ssize(*record.value) : piece.nullSize;
    case Field::headerCount: return std::ssize(record.headers);
    case Field::partition: return record.partition;
    case Field::offset: return record.offset;
    case Field::timestamp: return record.timestamp.value_or(-1);
    case Field::ordinal: return static_cast<int64_t>(ordinal);
    case Field::leaderEpoch: return record.leaderEpoch.value_or(-1);
    case Field::producerId: return record.producerId;
    case Field::producerEpoch: return record.producerEpoch;
    case Field::logStart: return record.logStart;
    case Field::lastStable: return record.lastStable;
    case Field::highWatermark: return record.highWatermark;
    default: return (record.attributes & piece.mask) >> std::countr_zero(piece.mask);
  }
}

void appendNumber(std::string& into, const FormatPiece& piece, int64_t number) {
  auto bits = static_cast<uint64_t>(number);
  switch (piece.digits) {
    case Digits::ascii:
    case Digits::constant: into += fmt::format_int(number).c_str(); break;
    case Digits::boolean: into += number ? "true" : "false"; break;
    case Digits::hex:
      into += piece.width ? fmt::format("{:016x}", bits).substr(16 - piece.width) : fmt::format("{:x}", number);
      break;
    case Digits::big:
    case Digits::little:
      for (size_t i = 0; i < piece.width; ++i)
        into += static_cast<char>(bits >> 8 * (piece.digits == Digits::little ? i : piece.width - 1 - i));
  }
}

void appendDate(std::string& into, std::string layout, int64_t ms) {
  std::time_t seconds = ms / 1000;
  std::tm parts{};
  if (ms < 0 || !gmtime_r(&seconds, &parts)) {
    into += "none";
    return;
  }
  for (size_t at = 0; (at = layout.find('%', at)) != std::string::npos; at += 2) {
    if (layout[at + 1] == 'L') layout.replace(at, 2, fmt::format("{:03}", ms % 1000));
  }
  std::string text(layout.size() * 16 + 1, '\0');  // the longest, %c, makes 24 characters of two
  into.append(text.data(), std::strftime(text.data(), text.size(), layout.c_str(), &parts));
}

Result<void> appendText(std::string& into, const Decoder& decoder, const std::optional<Bytes>& bytes,
                        const PrintOptions& options, LineBreaks breaks) {
  if (!bytes || bytes->empty()) {
    into += options.emptyText;
    return {};
  }
  if (!options.escape) return decoder.append(into, *bytes);
  std::string text;
  auto done = decoder.append(text, *bytes);
  into += escapeText(text, breaks);
  return done;
}

void appendHeaderList(std::string& into, const Record& record, bool escape) {
  std::string list;
  for (const auto& [name, value] : record.headers)
    list += fmt::format("{}{}={}", list.empty() ? "" : ",", asText(name), value ? asText(*value) : "NULL");
  into += escape ? escapeText(list) : list;
}
}  // namespace

Result<void> appendFormatted(std::string& into, const Format& format, const Record& record,
                             const PrintOptions& options) {
  for (const FormatPiece& piece : format) {
    switch (piece.field) {
      case Field::literal: into += piece.text; break;
      case Field::topic:
      case Field::key:
      case Field::value: {
        auto bytes = piece.field == Field::value ? record.value
                     : piece.field == Field::key ? record.key
                                                 : asBytes(record.topic);
        const LineBreaks breaks = piece.field == Field::value ? options.valueBreaks : LineBreaks::escape;
        if (auto done = appendText(into, piece.decoder, bytes, options, breaks); !done) return done;
        break;
      }
      case Field::headers:
        for (Record header; const auto& pair : record.headers) {
          std::tie(header.key, header.value) = pair;
          PrintOptions oneLine = options;
          oneLine.valueBreaks = LineBreaks::escape;
          if (auto done = appendFormatted(into, piece.each, header, oneLine); !done) return done;
        }
        break;
      case Field::headerList: appendHeaderList(into, record, options.escape); break;
      case Field::date: appendDate(into, piece.text, record.timestamp.value_or(-1)); break;
      case Field::codecName: into += record::nameOf(static_cast<record::Codec>(record.attributes & piece.mask)); break;
      default: appendNumber(into, piece, numberOf(piece, record, options.ordinal));
    }
  }
  return {};
}

}  // namespace mq::cli
