#include "cli/kcat/kcat_print.h"

#include "cli/flag_values.h"
#include "cli/formats/record_text.h"
#include "cli/output.h"

namespace mq::cli {
namespace {
using Field = FormatPiece::Field;

void appendJson(std::string& into, const Record& record, int32_t broker) {
  auto field = [&](std::string_view before, std::optional<Bytes> bytes) {
    into += before;
    bytes ? appendJsonBytes(into, *bytes, JsonEscapes::kcat) : void(into += "null");
  };
  field(R"({"topic":)", asBytes(record.topic));
  into += fmt::format(R"(,"partition":{},"offset":{})", record.partition, record.offset);
  if (record.timestamp)
    into += fmt::format(R"(,"tstype":"{}","ts":{})", record.logAppendTime ? "logappend" : "create", *record.timestamp);
  into += fmt::format(R"(,"broker":{})", broker);
  // Names and values in one flat list: not what kcat's help says, but what its users' scripts read.
  for (std::string_view before = R"(,"headers":[)"; const auto& [name, value] : record.headers) {
    field(std::exchange(before, ","), name);
    field(",", value);
  }
  if (!record.headers.empty()) into += ']';
  field(R"(,"key":)", record.key);
  field(R"(,"payload":)", record.value);
  into += '}';
}
}  // namespace

KcatStyle::KcatStyle(const Arguments& arguments)
    : isJson_(arguments.has("json")),
      options_{.escape = stdoutIsTerminal(), .emptyText = arguments.has("null") ? "NULL" : ""} {
  if (auto text = arguments.text("format")) {
    format_ = parseFormat(*text, Dialect::kcat, FormatUse::print, "format");
  } else {
    if (!isJson_ && arguments.has("key-delimiter"))
      format_ = {{Field::key}, {.text = kcatUnescaped(*arguments.text("key-delimiter"))}};
    if (!isJson_) format_.push_back({Field::value});
    format_.push_back({.text = kcatUnescaped(arguments.text("delimiter", "\n"))});
  }
  for (const std::string& text : arguments.all("unpack")) {
    const bool isKey = text.starts_with("key="), isValue = text.starts_with("value=");
    auto decoder = Decoder::named("pack:" + (isKey || isValue ? text.substr(text.find('=') + 1) : text));
    if (!decoder) fail(exitUsage, "-s: {}", decoder.failure().message);
    std::erase(decoder->layout, '<');  // kcat 1.7.1 reads big-endian whatever it is told
    for (FormatPiece& piece : format_) {
      if ((piece.field == Field::key && !isValue) || (piece.field == Field::value && !isKey)) piece.decoder = *decoder;
    }
  }
}

Result<void> KcatStyle::append(std::string& into, const Record& record, int32_t broker) const {
  if (!isJson_) return appendFormatted(into, format_, record, options_);
  const size_t before = into.size();
  appendJson(into, record, broker);
  if (options_.escape) into.replace(before, into.npos, jsonForTerminal(std::string_view(into).substr(before)));
  if (!format_.empty()) into += format_[0].text;
  return {};
}

}  // namespace mq::cli
