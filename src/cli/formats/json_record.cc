#include "cli/formats/json_record.h"

#include "cli/client/offset_range.h"

namespace mq::cli {
namespace {

RecordJson& recordJsonOfThread() {
  thread_local RecordJson json([](std::string_view text) { return parseTimeMs(text, 0); }, /*takesNested=*/true);
  return json;
}

}  // namespace

void appendJsonRecord(std::string& into, const PrintedRecord& record, unsigned fields) {
  recordJsonOfThread().appendRecord(into, record, fields);
}

void appendJsonBytes(std::string& into, Bytes bytes, JsonEscapes escapes) {
  recordJsonOfThread().appendBytes(into, bytes, escapes);
}

Result<JsonRecord> parseJsonRecord(std::string_view line) {
  JsonRecord record;
  if (auto done = parseJsonRecord(line, record); !done) return done.failure();
  return record;
}

Result<void> parseJsonRecord(std::string_view line, JsonRecord& record) {
  return recordJsonOfThread().parse(line, record);
}

}  // namespace mq::cli
