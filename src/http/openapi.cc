#include "http/openapi.h"

#include <algorithm>
#include <ranges>

#include "api/common_fields.h"
#include "config/text.h"
#include "http/event_stream.h"
#include "http/routing.h"

namespace mq::http {
namespace {

using api::Field;
using api::Json;
using api::Type;

constexpr std::string_view kSkeleton = R"json({
  "openapi": "3.1.0",
  "info": {
    "title": "mq",
    "description": "The JSON API of mq; see mq-api(7). Any broker answers for the cluster. String lengths count bytes of UTF-8.",
    "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"}
  },
  "security": [{}, {"password": []}, {"token": []}, {"certificate": []}],
  "components": {
    "securitySchemes": {
      "password": {"type": "http", "scheme": "basic", "description": "A user of the Kafka port."},
      "token": {"type": "http", "scheme": "bearer", "description": "A token that the Kafka port accepts with OAUTHBEARER."},
      "certificate": {"type": "mutualTLS", "description": "A client certificate, if http.ssl.client.auth asks for one."}
    }
  }
})json";

Json member(std::string_view name, Json value) {
  Json object = Json::object();
  object[name] = std::move(value);
  return object;
}

Json withSchema(std::string_view mediaType, Json schema) {
  return member(mediaType, member("schema", std::move(schema)));
}

Json responseOf(std::string_view description, Json content) {
  Json response = member("description", description);
  response["content"] = std::move(content);
  return response;
}

Json nullable(Json schema) {
  if (schema.empty()) return schema;
  if (schema.contains("$ref")) return member("anyOf", Json::array({std::move(schema), member("type", "null")}));
  schema["type"] = Json::array({schema["type"], "null"});
  if (schema.contains("enum")) schema["enum"].push_back(nullptr);
  return schema;
}

Json integerSchema(const Type& type) {
  Json schema = member("type", "integer");
  schema["format"] = type.min >= INT32_MIN && type.max <= INT32_MAX ? "int32" : "int64";
  if (type.min != INT64_MIN) schema["minimum"] = type.min;
  if (type.max != INT64_MAX) schema["maximum"] = type.max;
  return schema;
}

Json textSchema(const Type& type) {
  Json schema = member("type", "string");
  for (const auto choice : std::views::split(type.choices, '|'))
    schema["enum"].push_back(std::string(choice.begin(), choice.end()));
  if (type.min > 0) schema["minLength"] = type.min;
  if (type.max != INT64_MAX) schema["maxLength"] = type.max;
  return schema;
}

class OpenApiWriter {
 public:
  Json write(std::string_view version) {
    Json document = *api::parseJson(kSkeleton);
    document["info"]["version"] = version;
    for (const api::Route* route : api::routes()) {
      if (!route->isInternal())
        document["paths"][route->path][config::lowerCase(methodName(route->method))] = operationOf(*route);
    }
    Json problem = withSchema(kProblemType, schemaOf(api::object("Problem", problemFields())));
    document["components"]["responses"]["Problem"] = responseOf("A failure (RFC 9457).", std::move(problem));
    document["components"]["schemas"] = std::move(named_);
    return document;
  }

 private:
  Json operationOf(const api::Route& route) {
    Json operation = member("operationId", route.name);
    operation["tags"].push_back(route.name.substr(0, route.name.find('.')));
    operation["summary"] = route.summary;
    operation["description"] = fmt::format("Needs: {}.", route.needs);
    std::vector<Field> body;
    for (const Field& argument : route.arguments) {
      const Source source = sourceOf(route, argument);
      // One place for dry_run keeps generated clients from sending it twice.
      if (source == Source::body && argument.name != api::kDryRunArgument.name)
        body.push_back(argument);
      else
        operation["parameters"].push_back(parameterOf(argument, source == Source::path ? "path" : "query"));
    }
    if (!body.empty()) {
      operation["requestBody"]["required"] = std::ranges::any_of(body, &Field::isRequired);
      operation["requestBody"]["content"] = withSchema(kJsonType, objectSchema(body));
      operation["requestBody"]["content"][kJsonType]["schema"]["additionalProperties"] = false;
    }
    operation["responses"] = responsesOf(route);
    return operation;
  }

  Json parameterOf(Field argument, std::string_view in) {
    argument.type.isNullable = false;  // a URL has no null
    Json parameter = member("name", argument.name);
    parameter["in"] = in;
    parameter["required"] = argument.isRequired;
    parameter["description"] = argument.description;
    Json schema = fieldSchema(argument);
    schema.erase("description");
    if (argument.type.shape == Type::Shape::map)
      parameter["content"] = withSchema(kJsonType, std::move(schema));
    else
      parameter["schema"] = std::move(schema);
    return parameter;
  }

  Json responsesOf(const api::Route& route) {
    Json content = withSchema(kJsonType, objectSchema(route.result));
    Json responses = Json::object();
    if (route.status != 200) responses["200"] = responseOf("The result of a dry run.", content);
    if (!route.events.empty()) content[kEventStreamType] = eventsOf(route);
    responses[std::to_string(route.status)] = responseOf("The result.", std::move(content));
    responses["4XX"] = responses["5XX"] = member("$ref", "#/components/responses/Problem");
    return responses;
  }

  // OpenAPI 3.1 has no schema for single events, so they are in an extension.
  Json eventsOf(const api::Route& route) {
    Json stream = member("schema", member("type", "string"));
    Json& events = stream["x-events"];
    for (const Field& event : route.events) events[event.name] = fieldSchema(event);
    events["end"] = objectSchema(route.result);
    events["error"] = schemaOf(api::object("Problem", problemFields()));
    return stream;
  }

  // A later version may add fields to a result, so an object is open.
  Json objectSchema(std::span<const Field> fields) {
    Json schema = member("type", "object");
    for (const Field& field : fields) {
      schema["properties"][field.name] = fieldSchema(field);
      if (field.isRequired) schema["required"].push_back(field.name);
    }
    return schema;
  }

  Json fieldSchema(const Field& field) {
    Json schema = schemaOf(field.type);
    schema["description"] = field.description;
    if (!field.fallback.empty()) schema["default"] = *api::parseJson(field.fallback);
    return schema;
  }

  Json schemaOf(const Type& type) {
    Json schema = itemSchema(type);
    if (type.shape != Type::Shape::one) {
      const bool isList = type.shape == Type::Shape::list;
      schema = member(isList ? "items" : "additionalProperties", type.hasNullItems ? nullable(schema) : schema);
      schema["type"] = isList ? "array" : "object";
      if (type.itemsMin > 0) schema[isList ? "minItems" : "minProperties"] = type.itemsMin;
      if (type.itemsMax != SIZE_MAX) schema[isList ? "maxItems" : "maxProperties"] = type.itemsMax;
    }
    return type.isNullable ? nullable(std::move(schema)) : schema;
  }

  Json itemSchema(const Type& type) {
    switch (type.kind) {
      case Type::Kind::boolean: return member("type", "boolean");
      case Type::Kind::number: return member("type", "number");
      case Type::Kind::integer: return integerSchema(type);
      case Type::Kind::text: return textSchema(type);
      case Type::Kind::any: return Json::object();
      case Type::Kind::object: break;
    }
    if (type.name.empty()) return objectSchema(type.fields());
    if (!named_.contains(type.name)) named_[type.name] = objectSchema(type.fields());
    return member("$ref", fmt::format("#/components/schemas/{}", type.name));
  }

  Json named_ = Json::object();
};

}  // namespace

std::string openApiText(std::string_view version) { return api::jsonText(OpenApiWriter().write(version)) + "\n"; }

}  // namespace mq::http
