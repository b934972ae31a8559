// JsonWriter: the output of one record. It enforces the limits of size and time, and writes every value exactly.
#pragma once
#include "call.h"

namespace mq::schemas {

using namespace support;

inline constexpr int kDepthMax = 100;  // of records, schemas and references
void checkDepth(int depth);

std::string toBase64(std::string_view bytes);

// A value that follows another one gets its comma from the writer.
class JsonWriter {
 public:
  JsonWriter(Deadline deadline, size_t bytesMax);
  ~JsonWriter();
  const std::string& text() const { return text_; }
  void requireRoom(size_t bytes) const;

  void raw(std::string_view json);  // a value, or an opening bracket
  void close(char bracket) { text_ += bracket; }
  void key(std::string_view name);
  void string(std::string_view text);  // fails unless it is UTF-8
  void bytes(std::string_view bytes);
  void boolean(bool value) { raw(value ? "true" : "false"); }
  void integer(int64_t value) { raw(fmt::format_int(value).c_str()); }
  void real(float value);
  void real(double value);
  void decimal(std::string_view twosComplement, int64_t scale);

  // These write nothing and return false outside the years 1 to 9999, or outside one day.
  struct Time {
    int64_t seconds = 0, fraction = 0;
    int digits = 0;  // of the fraction
  };
  bool date(int64_t days);
  bool timeOfDay(Time time);
  bool timestamp(Time time, bool isUtc);

 private:
  struct Escaper;

  const Deadline deadline_;
  const size_t bytesMax_;
  const std::unique_ptr<Escaper> escaper_;
  size_t values_ = 0;
  std::string text_;
};

}  // namespace mq::schemas
