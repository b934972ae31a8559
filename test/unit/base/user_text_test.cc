// Durations, sizes, text files and untrusted text.
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "base/escape.h"
#include "base/java_properties.h"
#include "base/saturating.h"
#include "base/text_file.h"
#include "base/units.h"

namespace mq {

TEST_CASE("Saturating time: the largest settings give a deadline in the future") {
  CHECK(durationOfMs(INT64_MAX).count() == kForever.count());
  CHECK(durationOf(INT32_MAX, 1min).count() == kForever.count());
  CHECK(durationOfMs(-1).count() == 0);
  CHECK(durationOfMsOrForever(-1).count() == kForever.count());
  CHECK(saturatingAdd(INT64_MAX, 1) == INT64_MAX);
  CHECK(saturatingSub(-2, INT64_MAX) == INT64_MIN);
}

TEST_CASE("Units: durations and sizes") {
  CHECK(parseMilliseconds("1.5s").value() == 1500);
  CHECK(parseMilliseconds("1H 30m").value() == 5400000);
  CHECK(parseMilliseconds("2", TimeUnit::seconds).value() == 2000);
  for (const char* bad : {"", "s", "-1", "1h30", "0.5ms", "1,5s", "5x", "99999999999999999999999999999d"}) {
    CAPTURE(bad);
    CHECK_FALSE(parseMilliseconds(bad).has_value());
  }
  CHECK(parseByteSize("1.5g").value() == 1610612736);
  CHECK(parseByteSize("50 MB").value() == 52428800);
  for (const char* bad : {"", "1.5", "1k2", "8388608T"}) CHECK_FALSE(parseByteSize(bad).has_value());
  CHECK(formatMilliseconds(90000) == "90s");
}

TEST_CASE("Text files: byte order marks, UTF-16 and line ends are decoded, and damage is named") {
  using namespace std::string_literals;
  for (const std::string& bytes :
       {"\xef\xbb\xbfx\r\n"s, "x\r"s, "\xff\xfex\0\n\0"s, "\xfe\xff\0x\0\r\0\n"s, "\xff\xfe\0\0x\0\0\0\n\0\0\0"s}) {
    CHECK(decodeTextFile(bytes).value() == "x\n");
  }
  CHECK(decodeTextFile("x\n\xe9").failure().message.contains("line 2"));
  CHECK(decodeTextFile("\xe9", InvalidUtf8::latin1).value() == "\xc3\xa9");
  CHECK(decodeTextFile("\xff\xfex").failure().message.contains("is UTF-16 but has an incomplete character"));
  for (const InvalidUtf8 invalid : {InvalidUtf8::refuse, InvalidUtf8::latin1, InvalidUtf8::keep})
    CHECK(decodeTextFile("\xe9\0x\0\n\0"s, invalid).failure().message.contains("UTF-16 without a byte order mark"));
}

TEST_CASE("Java properties: separators, comments, continued lines and escapes") {
  auto properties = parseJavaProperties("! no \\\n a : 1 \nb\\=c x,\\\n   y\\ \nd=\\ud83d\\ude00\ne").value();
  std::string all;
  for (const JavaProperty& one : properties) all += fmt::format("{}[{}][{}]", one.line, one.key, one.value);
  CHECK(all == "2[a][1]3[b=c][x,y ]5[d][\xf0\x9f\x98\x80]6[e][]");
  CHECK_FALSE(parseJavaProperties("dir=C:\\users").has_value());
}

TEST_CASE("Untrusted text: controls and invalid UTF-8 are escaped, and long text is cut at a character") {
  CHECK(escapeText("\xc3\xa9\n\x1b\x7f\xc2\x9b\xe2\x80\x8f\xff") ==
        "\xc3\xa9\\n\\x1b\\x7f\\xc2\\x9b\\xe2\\x80\\x8f\\xff");
  CHECK(escapeJsonForTerminal("\"\xc3\xa9\\n\x7f\xc2\x9b\xe2\x80\x8f\"") == "\"\xc3\xa9\\n\\u007f\\u009b\\u200f\"");
  CHECK(quoteShort("xy\xc3\xa9z", 3) == "'xy...' (5 bytes)");
}

}  // namespace mq
