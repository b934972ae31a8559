// The functions of RecordJson (formats/json_record.h), with buffers that each thread keeps.
#pragma once
#include "formats/record_json.h"

namespace mq::cli {

void appendJsonRecord(std::string& into, const PrintedRecord& record, unsigned fields = kAllJsonFields);
void appendJsonBytes(std::string& into, Bytes bytes, JsonEscapes escapes = JsonEscapes::own);

Result<JsonRecord> parseJsonRecord(std::string_view line);
Result<void> parseJsonRecord(std::string_view line, JsonRecord& record);  // the same, into the buffers it has

}  // namespace mq::cli
