#include "json_writer.h"

#include <openssl/bn.h>
#include <openssl/evp.h>
#include <simdjson.h>

#include <cmath>

namespace mq::schemas {
namespace {

constexpr size_t kValuesPerClockCheck = 1024;
constexpr size_t kDecimalBytesMax = 512;  // the conversion takes quadratic time
constexpr int64_t kDecimalScaleMax = 1000;
constexpr int64_t kFirstDay = -719'162, kLastDay = 2'932'896;  // 0001-01-01 and 9999-12-31
constexpr int64_t kDaySeconds = 86'400;

std::string dateText(int64_t days) {
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()));
}

std::string clockText(JsonWriter::Time time) {
  std::string text = fmt::format("{:02}:{:02}:{:02}", time.seconds / 3600, time.seconds / 60 % 60, time.seconds % 60);
  if (time.digits > 0) text += fmt::format(".{:0{}}", time.fraction, time.digits);
  return text;
}

std::string realText(auto value) {
  if (std::isfinite(value)) return fmt::format("{}", value);
  return std::isnan(value) ? R"("NaN")" : value < 0 ? R"("-Infinity")" : R"("Infinity")";
}

std::string magnitudeDigits(std::string bytes, bool isNegative) {
  if (isNegative)
    for (char& byte : bytes) byte = static_cast<char>(~byte);
  const std::unique_ptr<BIGNUM, void (*)(BIGNUM*)> number(
      BN_bin2bn(reinterpret_cast<const uint8_t*>(bytes.data()), static_cast<int>(bytes.size()), nullptr), BN_free);
  if (!number || BN_add_word(number.get(), isNegative ? 1 : 0) != 1) throw std::bad_alloc();
  const std::unique_ptr<char, void (*)(char*)> digits(BN_bn2dec(number.get()), [](char* text) { OPENSSL_free(text); });
  if (!digits) throw std::bad_alloc();
  return digits.get();
}

}  // namespace

void checkDepth(int depth) {
  if (depth > kDepthMax) fail(MQ_REFUSED, "the nesting is deeper than {} levels", kDepthMax);
}

std::string toBase64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<uint8_t*>(text.data()), reinterpret_cast<const uint8_t*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

struct JsonWriter::Escaper : simdjson::internal::mini_formatter {};

JsonWriter::JsonWriter(Deadline deadline, size_t bytesMax)
    : deadline_(deadline), bytesMax_(bytesMax), escaper_(std::make_unique<Escaper>()) {}
JsonWriter::~JsonWriter() = default;

void JsonWriter::requireRoom(size_t bytes) const {
  if (text_.size() + bytes > bytesMax_) fail(MQ_REFUSED, "the JSON text is longer than {} bytes", bytesMax_);
}

void JsonWriter::raw(std::string_view json) {
  requireRoom(json.size());
  if (++values_ % kValuesPerClockCheck == 0 && deadline_.hasExpired()) fail(MQ_REFUSED, "decoding takes too long");
  const char last = text_.empty() ? ':' : text_.back();
  if (last != ':' && last != '[' && last != '{') text_ += ',';
  text_ += json;
}

void JsonWriter::key(std::string_view name) {
  string(name);
  text_ += ':';
}

void JsonWriter::string(std::string_view text) {
  requireRoom(text.size());
  if (!text.empty() && !simdjson::validate_utf8(text)) fail(MQ_REFUSED, "a string is not valid UTF-8");
  escaper_->clear();
  escaper_->string(text);
  raw(escaper_->str());
}

void JsonWriter::bytes(std::string_view bytes) {
  requireRoom(bytes.size());
  string(toBase64(bytes));
}

void JsonWriter::real(float value) { raw(realText(value)); }
void JsonWriter::real(double value) { raw(realText(value)); }

void JsonWriter::decimal(std::string_view twosComplement, int64_t scale) {
  if (twosComplement.size() > kDecimalBytesMax || scale > kDecimalScaleMax || scale < -kDecimalScaleMax)
    fail(MQ_REFUSED, "a decimal has more than {} bytes or a scale beyond {}", kDecimalBytesMax, kDecimalScaleMax);
  const bool isNegative = !twosComplement.empty() && (twosComplement.front() & 0x80) != 0;
  std::string digits = magnitudeDigits(std::string(twosComplement), isNegative);
  if (scale > 0) {
    digits.insert(0, std::max<int64_t>(scale + 1 - std::ssize(digits), 0), '0');
    digits.insert(digits.size() - scale, 1, '.');
  } else if (digits != "0") {
    digits.append(-scale, '0');
  }
  string(isNegative ? "-" + digits : digits);
}

bool JsonWriter::date(int64_t days) {
  if (days < kFirstDay || days > kLastDay) return false;
  string(dateText(days));
  return true;
}

bool JsonWriter::timeOfDay(Time time) {
  if (time.seconds < 0 || time.seconds >= kDaySeconds) return false;
  string(clockText(time));
  return true;
}

bool JsonWriter::timestamp(Time time, bool isUtc) {
  const int64_t days = time.seconds / kDaySeconds - (time.seconds % kDaySeconds < 0 ? 1 : 0);
  if (days < kFirstDay || days > kLastDay) return false;
  time.seconds -= days * kDaySeconds;
  string(dateText(days) + 'T' + clockText(time) + (isUtc ? "Z" : ""));
  return true;
}

}  // namespace mq::schemas
