// The JSON values of the API.
#pragma once
#include "formats/json_tree.h"

namespace mq::api {

using formats::Json, formats::JsonLimits, formats::jsonText, formats::parseJson;
using formats::nodeList, formats::nodeOrNull, formats::nullIfEmpty, formats::nullIfNegative, formats::orNull;

}  // namespace mq::api
