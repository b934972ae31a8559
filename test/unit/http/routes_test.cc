// The rules that every row of the table of routes follows.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "api/common_fields.h"
#include "http/routing.h"

using namespace mq;
using api::Field;
using api::Route;

namespace {

bool hasField(std::span<const Field> fields, std::string_view name) {
  return std::ranges::count(fields, name, &Field::name) > 0;
}

bool isSentence(std::string_view text) { return text.size() > 1 && text.ends_with('.') && !text.contains('\n'); }

// `named` collects the objects that have a name.
void checkDeclarations(std::span<const Field> fields, std::map<std::string_view, const Field*>& named) {
  for (const Field& field : fields) {
    CAPTURE(field.name);
    const bool isSnakeCase = field.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
    CHECK((isSnakeCase || field.name == "leaderEpoch"));  // a record keeps the names of mq-json(7)
    CHECK(std::ranges::count(fields, field.name, &Field::name) == 1);
    CHECK(isSentence(field.description));
    if (!field.fallback.empty()) {
      api::Json object = api::Json::object();
      REQUIRE(api::parseJson(field.fallback).has_value());
      api::addFallbacks({&field, 1}, object);
      CHECK(api::checkFields({&field, 1}, object).has_value());
    }
    // A constant of a header has another address in each file, so objects are compared by their first field.
    if (!field.type.name.empty()) {
      const Field* first = named.emplace(field.type.name, field.type.firstField).first->second;
      CHECK(first->name == field.type.firstField->name);
      CHECK(first->description == field.type.firstField->description);
    }
    checkDeclarations(field.type.fields(), named);
  }
}

std::vector<const Route*> publicRoutes() {
  std::vector<const Route*> found;
  std::ranges::remove_copy_if(api::routes(), std::back_inserter(found), &Route::isInternal);
  REQUIRE(!found.empty());
  return found;
}

}  // namespace

TEST_CASE("routes: each has a name of its own and a handler") {
  for (const Route* route : api::routes()) {
    CAPTURE(route->name);
    CHECK(api::findRoute(route->name) == route);
    CHECK(route->name.contains('.'));
    CHECK((route->handle != nullptr));
  }
}

TEST_CASE("routes: a request for its path reaches it, with every parameter as a required argument") {
  for (const Route* route : publicRoutes()) {
    CAPTURE(route->name);
    CHECK(http::matchRoute(http::Request(std::string(http::methodName(route->method)), route->path)).route == route);
    const auto inPath = std::ranges::count_if(route->arguments, [&](const Field& argument) {
      return argument.isRequired && http::sourceOf(*route, argument) == http::Source::path;
    });
    CHECK(inPath == std::ranges::count(route->path, '{'));
  }
}

TEST_CASE("routes: a change has a dry run, and only a local read has events") {
  for (const Route* route : publicRoutes()) {
    CAPTURE(route->name);
    const bool isChange = route->method != api::Method::get;
    CHECK(hasField(route->arguments, api::kDryRunArgument.name) == isChange);
    CHECK(hasField(route->result, api::kDryRunResult.name) == isChange);
    // A change or a forwarded call would outlive the stream.
    CHECK((route->events.empty() || (!isChange && route->place == api::RunsAt::here)));
    CHECK(!hasField(route->events, "end"));
    CHECK(!hasField(route->events, "error"));
  }
}

TEST_CASE("routes: everything is described, and a name stands for one type") {
  std::map<std::string_view, const Field*> named;
  for (const Route* route : publicRoutes()) {
    CAPTURE(route->name);
    CHECK(isSentence(route->summary));
    CHECK((!route->needs.empty() && !route->needs.ends_with('.')));
    for (std::span<const Field> fields : {route->arguments, route->result, route->events})
      checkDeclarations(fields, named);
  }
}

TEST_CASE("routes: each that takes a body checks access before it") {
  for (const Route* route : publicRoutes()) {
    CAPTURE(route->name);
    CHECK((route->admit != nullptr) == http::takesBody(*route));
  }
}
