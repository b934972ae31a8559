// The other forms of a record that `mq produce -J` takes: nested JSON, and the lines of kcat and rpk. They are read
// from the body's own text, because its parsed tree has sorted the fields and rounded the numbers.
#pragma once
#include "api/schema.h"

namespace mq::api {

// For Route::rewriteBody. Each leaves the records in the form that mq prints.
Result<void> rewriteRecord(std::string_view text, Json& record);
Result<void> rewriteRecords(std::string_view text, Json& body);

}  // namespace mq::api
