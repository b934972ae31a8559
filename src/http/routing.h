// How the table of routes maps to HTTP: which route a request means, and where its arguments come from.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "api/route.h"
#include "http/problem.h"

namespace mq::http {

std::string_view methodName(api::Method method);  // "DELETE"
bool takesBody(const api::Route& route);

enum class Source : uint8_t { path, query, body };
// `dry_run` of a route that takes a body may also be in the query.
Source sourceOf(const api::Route& route, const api::Field& argument);

struct Match {
  const api::Route* route = nullptr;
  std::string otherMethods;  // without a route: those that the path has, as in an Allow header
};
// A literal segment wins over a parameter.
Match matchRoute(const Request& request);

// The arguments in the path and the query, converted to their types. The service checks their values.
Result<api::Json> targetArguments(const api::Route& route, const Request& request);
// Parses a body and adds `arguments` to it. Any thread may call it.
Result<api::Json> withBody(const api::Route& route, const api::Json& arguments, std::string_view body);

// The path of what a POST to `route` has created; empty if it has none. It is relative to the request's path, so that
// it also works below a proxy's prefix.
std::string locationOf(const api::Route& route, const api::Json& result);

}  // namespace mq::http
