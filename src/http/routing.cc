#include "http/routing.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>

#include <fmt/ranges.h>
#include <kj/encoding.h>

#include "api/common_fields.h"
#include "base/escape.h"

namespace mq::http {
namespace {

using api::Json;
using Segments = std::vector<std::string_view>;

constexpr api::JsonLimits kRequestLimits = {.depthMax = 32, .valuesMax = 200'000};
// Clients remove the segments "." and ".." from a path. This one says that the value is in the query.
constexpr std::string_view kValueInQuery = "-";

Segments segmentsOf(std::string_view path) {
  Segments segments;
  for (const auto segment : std::views::split(path, '/')) segments.emplace_back(segment.begin(), segment.end());
  return segments;
}

bool isParameter(std::string_view segment) { return segment.starts_with('{'); }
std::string_view parameterName(std::string_view segment) { return segment.substr(1, segment.size() - 2); }

bool fitsPattern(const Segments& pattern, const Segments& segments) {
  return std::ranges::equal(pattern, segments, [](std::string_view wanted, std::string_view given) {
    return isParameter(wanted) ? !given.empty() : wanted == given;
  });
}

bool isMoreLiteral(const api::Route& one, const api::Route& other) {
  return std::ranges::lexicographical_compare(segmentsOf(one.path), segmentsOf(other.path), {}, isParameter,
                                              isParameter);
}

Result<std::string> percentDecoded(std::string_view text, Source source) {
  const auto bytes = kj::decodeBinaryUriComponent(kj::arrayPtr(text.data(), text.size()),
                                                  kj::DecodeUriOptions(false, source == Source::query));
  std::string decoded(bytes.begin(), bytes.end());
  if (bytes.hadErrors || validUtf8Length(decoded) != decoded.size())
    return failure(Error::invalidRequest, "{} in the URL is not percent-encoded UTF-8.", quoteShort(text));
  return decoded;
}

// A value of the wrong type stays text, so that the service names the field and its type.
Json valueOf(const api::Type& type, const std::string& text) {
  if (type.kind == api::Type::Kind::text && type.shape != api::Type::Shape::map) return text;
  Result<Json> parsed = api::parseJson(text, kRequestLimits);
  return parsed && !parsed->is_null() ? std::move(*parsed) : Json(text);
}

const api::Field* findArgument(const api::Route& route, std::string_view name) {
  const auto found = std::ranges::find(route.arguments, name, &api::Field::name);
  return found == route.arguments.end() ? nullptr : &*found;
}

bool mayBeInQuery(const api::Route& route, const api::Field& argument) {
  return sourceOf(route, argument) == Source::query || argument.name == api::kDryRunArgument.name;
}

Failure unknownParameter(const api::Route& route, std::string_view name) {
  std::vector<std::string_view> known;
  for (const api::Field& argument : route.arguments)
    if (mayBeInQuery(route, argument)) known.push_back(argument.name);
  return failure(Error::invalidRequest, "The query parameter {} is not known. {}{}", quoteShort(name),
                 known.empty() ? "This route has none." : fmt::format("The parameters are {}.", fmt::join(known, ", ")),
                 takesBody(route) ? " The other arguments belong in the JSON body." : "");
}

Failure givenTwice(std::string_view name) {
  return failure(Error::invalidRequest, "The argument {} is given twice.", quoteShort(name));
}

Result<void> addParameter(const api::Route& route, std::string_view parameter, Json& arguments) {
  const size_t equals = parameter.find('=');
  const Result<std::string> name = percentDecoded(parameter.substr(0, equals), Source::query);
  if (!name) return name.failure();
  const api::Field* argument = findArgument(route, *name);
  if (argument == nullptr || !(mayBeInQuery(route, *argument) || sourceOf(route, *argument) == Source::path))
    return unknownParameter(route, *name);

  Result<std::string> text = std::string(argument->type.kind == api::Type::Kind::boolean ? "true" : "");
  if (equals != std::string_view::npos) text = percentDecoded(parameter.substr(equals + 1), Source::query);
  if (!text) return text.failure();
  Json value = valueOf(argument->type, *text);
  if (argument->type.shape == api::Type::Shape::list) {
    arguments[*name].push_back(std::move(value));
  } else if (!arguments.emplace(*name, std::move(value)).second) {
    return givenTwice(*name);
  }
  return {};
}

}  // namespace

std::string_view methodName(api::Method method) {
  constexpr std::string_view kNames[] = {"GET", "POST", "PUT", "PATCH", "DELETE"};
  return kNames[static_cast<size_t>(method)];
}

bool takesBody(const api::Route& route) {
  return route.method != api::Method::get && route.method != api::Method::remove;
}

Source sourceOf(const api::Route& route, const api::Field& argument) {
  if (route.path.contains(fmt::format("{{{}}}", argument.name))) return Source::path;
  return takesBody(route) ? Source::body : Source::query;
}

Match matchRoute(const Request& request) {
  const Segments segments = segmentsOf(request.path);
  const std::string_view method = request.isRead() ? "GET" : std::string_view(request.method);
  Match match;
  std::set<std::string_view> methods;
  for (const api::Route* route : api::routes()) {
    if (route->isInternal() || !fitsPattern(segmentsOf(route->path), segments)) continue;
    methods.insert(methodName(route->method));
    if (methodName(route->method) == method && (match.route == nullptr || isMoreLiteral(*route, *match.route)))
      match.route = route;
  }
  if (methods.contains("GET")) methods.insert("HEAD");
  if (match.route == nullptr) match.otherMethods = fmt::to_string(fmt::join(methods, ", "));
  return match;
}

Result<Json> targetArguments(const api::Route& route, const Request& request) {
  Json arguments = Json::object();
  for (const std::string& parameter : request.parameters)
    if (Result<void> added = addParameter(route, parameter, arguments); !added) return added.failure();

  const Segments pattern = segmentsOf(route.path), segments = segmentsOf(request.path);
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (!isParameter(pattern[i])) continue;
    const std::string name(parameterName(pattern[i]));
    if (arguments.contains(name)) {
      if (segments[i] != kValueInQuery) return givenTwice(name);
      continue;
    }
    const Result<std::string> text = percentDecoded(segments[i], Source::path);
    if (!text) return text.failure();
    const api::Field* argument = findArgument(route, name);
    arguments[name] = valueOf(argument != nullptr ? argument->type : api::text(), *text);
  }
  return Result<Json>(std::in_place, std::move(arguments));
}

Result<Json> withBody(const api::Route& route, const Json& arguments, std::string_view body) {
  Result<Json> parsed = api::parseJson(body, kRequestLimits);
  if (!parsed) return parsed;
  if (!parsed->is_object()) return Failure(Error::invalidRequest, "The body must be a JSON object.");
  const std::string_view dryRun = api::kDryRunArgument.name;
  if (arguments.contains(dryRun) && parsed->contains(dryRun)) return givenTwice(dryRun);
  if (route.rewriteBody != nullptr)
    if (const Result<void> done = route.rewriteBody(body, *parsed); !done) return done.failure();
  // The path wins, so that a record of one topic can be sent to another as it was read.
  parsed->update(arguments);
  return parsed;
}

std::string locationOf(const api::Route& route, const Json& result) {
  if (route.path.contains('{')) return "";
  for (const api::Route* other : api::routes()) {
    const std::string_view last = other->path.substr(other->path.rfind('/') + 1);
    if (other->method != api::Method::get || !isParameter(last) ||
        other->path != fmt::format("{}/{}", route.path, last))
      continue;
    const Json name = result.value(parameterName(last), result.value("name", Json()));
    if (!name.is_string()) continue;
    const auto& text = name.get_ref<const std::string&>();
    const std::string_view collection = route.path.substr(route.path.rfind('/') + 1);
    return fmt::format("{}/{}", collection, kj::encodeUriComponent(kj::arrayPtr(text.data(), text.size())).cStr());
  }
  return "";
}

}  // namespace mq::http
