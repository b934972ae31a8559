// The field `decoded` of a record, which says what a record decoder did with its key and its value:
//
//   {"value":{"decoder":"schema","schema_id":7,"error":null}}
#pragma once
#include "formats/record_json.h"

namespace mq {

struct DecodeNote {
  bool isKey = false;
  std::string_view decoder;
  int64_t schemaId = -1;   // negative: none
  std::string_view error;  // in UTF-8; empty after a success
};

// `object` is empty, or holds the other note of the record.
void addDecodeNote(RecordJson& writer, std::string& object, const DecodeNote& note);

}  // namespace mq
