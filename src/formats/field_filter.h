// One comparison of a JSON field with a constant.
//
//   .status=paid       the field has this text, whatever its type
//   .total >= 10       as in jq, with == != < <= > >= and a JSON value
#pragma once
#include <functional>
#include <string>

#include "base/error.h"
#include "formats/json_path.h"

namespace mq {

struct FieldFilter {
  std::string name;  // the path as it was written
  JsonPath path;
  std::function<bool(std::string_view json)> test;
  bool comparesWithNumber = false;

  bool operator()(std::string_view json) const { return test(json); }
  bool findsNumber(std::string_view json) const;
};

// Any other expression fails with INVALID_REQUEST, because a filter that matches nothing lets a group skip every
// record.
Result<FieldFilter> parseFieldFilter(const std::string& text);

std::optional<JsonPath> parseBarePath(const std::string& text);  // .items[0].id, without a comparison

// Whether a valid PATH=VALUE has text that its author may have meant as an operator, as in .home=~bob.
bool resemblesExpression(const std::string& filter);

}  // namespace mq
