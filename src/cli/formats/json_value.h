// Looking into values that are JSON.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "formats/json_path.h"

namespace mq::cli {

// {"a":"1"} as [["a","1"]]; anything else as it is.
std::string jsonPairs(std::string_view json);
bool appendCompactJson(std::string& into, std::string_view json);  // false, and nothing appended: it is no JSON
std::string indentedJson(std::string_view validJson);
// Bytes up to the end of the JSON value that the text begins with; 0: the text ends first.
Result<size_t> jsonPrefixSize(std::string_view text);

}  // namespace mq::cli
