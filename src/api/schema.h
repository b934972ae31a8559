// The types of a route's arguments and of its result, as constants. They check every request and every response, and
// /openapi.json and the man page print them.
//
//   constexpr Field kBroker[] = {
//       field("id", integer(0, INT32_MAX), "The node id."),
//       field("rack", text().orNull(), "The rack, if broker.rack is set."),
//       optional("limit", integer(1, 1000), "The size of a page.", "100"),
//   };
//   ... listOf(object("Broker", kBroker))
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

#include "api/json.h"

namespace mq::api {

struct Field;

struct Type {
  enum class Kind : uint8_t { boolean, integer, number, text, object, any };
  enum class Shape : uint8_t { one, list, map };  // a map is an object with any keys

  Kind kind = Kind::any;
  Shape shape = Shape::one;
  bool isNullable = false;
  bool hasNullItems = false;                 // of a list or map
  int64_t min = INT64_MIN, max = INT64_MAX;  // of an integer, or of the bytes of a text
  size_t itemsMin = 0, itemsMax = SIZE_MAX;  // of a list or map
  std::string_view choices = {};             // of a text, as "delete|compact"; empty: any text
  std::string_view name = {};                // of an object, unique in the API; empty: it is used only once
  const Field* firstField = nullptr;
  size_t fieldCount = 0;

  std::span<const Field> fields() const;
  constexpr Type orNull() const {
    Type type = *this;
    type.isNullable = true;
    return type;
  }
};

struct Field {
  std::string_view name;
  Type type;
  std::string_view description;
  bool isRequired = true;
  std::string_view fallback = {};  // JSON text: the value of an argument that is left out
};

inline std::span<const Field> Type::fields() const { return {firstField, fieldCount}; }

constexpr Type anything() { return {.isNullable = true}; }
constexpr Type boolean() { return {.kind = Type::Kind::boolean}; }
constexpr Type number() { return {.kind = Type::Kind::number}; }
constexpr Type integer(int64_t min = INT64_MIN, int64_t max = INT64_MAX) {
  return {.kind = Type::Kind::integer, .min = min, .max = max};
}
constexpr Type text(int64_t bytesMin = 0, int64_t bytesMax = INT64_MAX) {
  return {.kind = Type::Kind::text, .min = bytesMin, .max = bytesMax};
}
constexpr Type oneOf(std::string_view choices) { return {.kind = Type::Kind::text, .min = 0, .choices = choices}; }
constexpr Type object(std::string_view name, std::span<const Field> fields) {
  return {.kind = Type::Kind::object, .name = name, .firstField = fields.data(), .fieldCount = fields.size()};
}
constexpr Type object(std::span<const Field> fields) { return object({}, fields); }

// The items are single values or objects. For a list of lists, put the inner list into an object.
constexpr Type listOf(Type item, size_t itemsMin = 0, size_t itemsMax = SIZE_MAX) {
  item.shape = Type::Shape::list;
  item.hasNullItems = item.isNullable;
  item.isNullable = false;
  item.itemsMin = itemsMin;
  item.itemsMax = itemsMax;
  return item;
}
constexpr Type mapOf(Type item, size_t itemsMin = 0, size_t itemsMax = SIZE_MAX) {
  Type map = listOf(item, itemsMin, itemsMax);
  map.shape = Type::Shape::map;
  return map;
}

constexpr Field field(std::string_view name, Type type, std::string_view description) {
  return {name, type, description};
}
constexpr Field optional(std::string_view name, Type type, std::string_view description,
                         std::string_view fallback = {}) {
  return {name, type, description, false, fallback};
}

// INVALID_REQUEST names the first field that is missing, unknown, or of a wrong type or size.
Result<void> checkFields(std::span<const Field> fields, const Json& object);
// Adds the fallbacks of the fields that `object` lacks.
void addFallbacks(std::span<const Field> fields, Json& object);

}  // namespace mq::api
