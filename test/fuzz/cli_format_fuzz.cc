// A format, a newline, and bytes to read and to print by it. Nothing crashes, and reading always gets on.
#include "base/check.h"
#include "cli/pipes/record_editor.h"
#include "fuzz.h"

namespace mq::fuzz {

using namespace cli;

namespace {

void apply(std::string_view text, Dialect dialect, FormatUse use, std::string_view data) {
  Format format;
  try {
    format = parseFormat(text, dialect, use, "format");
  } catch (const CommandError& error) {
    MQ_CHECK(error.exitCode == exitUsage && !error.message.empty());
    return;
  }
  if (use == FormatUse::print) {
    Record record;
    record.key = record.value = asBytes(data);
    record.timestamp = loadUnsigned(asBytes(data.substr(0, 8)), false);
    record.headers = {{asBytes(data), std::nullopt}};
    std::string printed;
    (void)appendFormatted(printed, format, record, {.escape = true});
    return;
  }
  for (JsonRecord record; bool isLast : {false, true}) {
    auto size = scanFormatted(data, isLast, format, record);
    MQ_CHECK(size ? *size <= data.size() : !size.failure().message.empty(), text);
  }
}

}  // namespace

void fuzzOne(Bytes input) {
  std::string_view text = asText(input).substr(0, asText(input).find('\n'));
  std::string_view data = asText(input).substr(std::min(text.size() + 1, input.size()));
  for (Dialect dialect : {Dialect::rpk, Dialect::kcat}) {
    for (FormatUse use : {FormatUse::print, FormatUse::scan}) apply(text, dialect, use, data);
  }
  Prng random(1);
  (void)expandTemplate(data, 1, random);
  JsonPath(text).in(data);
  jsonPairs(data);
}

std::vector<Buffer> fuzzSeeds() {
  std::vector<Buffer> seeds;
  for (std::string_view text :
       {"%t %p %d %k{hex} %H %h{%k=%v;}%v{base64raw}\\n\nt 1 5 6869 2 a=1;b=;YQ\n",
        "%K{hex8}%V{byte}%k%v\\x00\n01\2kvv", "%k{re[\\d+]}%v{json}\n12{\"a\":[1]}",
        "%d{strftime[%F %L]}%d{go##2006##}%a{compression;hex}%v{unpack[<hQ s$]}%R\n0123456789ab",
        ".a[0]\n{\"a\":[\"{{count}} {{rand 1 5}} {{uuid}}\"]}"})
    seeds.emplace_back(text.begin(), text.end());
  return seeds;
}

}  // namespace mq::fuzz
