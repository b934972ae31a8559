// Sorts a whole list by a field of its items. A list route only has to name the two arguments.
#pragma once
#include "api/route.h"

namespace mq::api {

// `fields` are numbers or texts of the items, as "name|bytes".
constexpr Field sortArgument(std::string_view fields) {
  return optional("sort", oneOf(fields), "Sort the whole list by this field. Items where it is null come last.");
}
inline constexpr Field kDescendingArgument = optional("descending", boolean(), "With `sort`: the largest value first.");

// Reads all pages of the route, and keeps the items of the requested page and of some later ones (list_cache.h). The
// handler gets the argument `sorted_by` in place of `sort`. An item whose value changes between two requests may be on
// both pages or on neither.
Reply sortedPage(const Route& route, Call& call);

}  // namespace mq::api
