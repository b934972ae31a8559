// Prints the API's JSON for clients and other brokers. A tree may contain finished text and raw bytes.
#pragma once
#include <string>

#include "api/json.h"
#include "formats/record_json.h"

namespace mq::api {

// A value that appendJson() copies unchanged. `text` must be valid JSON on one line. No schema checks it.
Json finishedJson(std::string_view text);
bool isFinishedJson(const Json& value);

// As jsonText(). It prints any other Json::binary() as a string in base64, so only another broker pays for that.
void appendJson(RecordJson& writer, std::string& into, const Json& value);
std::string printedJson(const Json& value, std::string room = {});  // `room` is empty, and lends its capacity

// A string, or {"base64": "..."} for bytes that are not UTF-8.
Json jsonOfBytes(Bytes bytes);

}  // namespace mq::api
