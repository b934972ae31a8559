#include "api/schema.h"

#include <algorithm>
#include <cmath>
#include <ranges>

#include <fmt/ranges.h>

#include "api/json_text.h"
#include "api/mismatch.h"
#include "base/escape.h"
#include "base/wording.h"

namespace mq::api {
namespace {

using Checked = std::optional<Mismatch>;

// The path grows on the way out of the recursion, so a valid value costs no text.
Mismatch within(std::string_view step, Mismatch mismatch) {
  const bool needsDot = !mismatch.path.empty() && mismatch.path.front() != '[';
  if (mismatch.name.empty() && !step.starts_with('[')) mismatch.name = step;
  mismatch.path = fmt::format("{}{}{}", step, needsDot ? "." : "", mismatch.path);
  return mismatch;
}

Mismatch wrongType(std::string_view wanted, const Json& value) {
  const std::string_view article = value.is_null() ? "" : value.is_structured() ? "an " : "a ";
  return {fmt::format("must be {}, but it is {}{}", wanted, article, value.type_name())};
}

std::optional<int64_t> integerOf(const Json& value) {
  if (value.is_number_unsigned())
    return value.get<uint64_t>() <= INT64_MAX ? std::optional(value.get<int64_t>()) : std::nullopt;
  if (value.is_number_integer()) return value.get<int64_t>();
  // JSON Schema counts 3.0 as an integer. From 2^53 on, a double may have lost digits.
  const double number = value.get<double>();
  if (std::trunc(number) != number || std::abs(number) >= 0x1p53) return std::nullopt;
  return static_cast<int64_t>(number);
}

Checked checkInteger(const Type& type, const Json& value) {
  if (!value.is_number()) return wrongType("an integer", value);
  const std::optional<int64_t> integer = integerOf(value);
  if (integer && *integer >= type.min && *integer <= type.max) return {};
  return Mismatch{fmt::format("must be an integer from {} to {}, but it is {}", type.min, type.max, jsonText(value))};
}

Checked checkText(const Type& type, const Json& value) {
  if (!value.is_string()) return wrongType("a string", value);
  const auto& text = value.get_ref<const std::string&>();
  if (!type.choices.empty()) {
    std::vector<std::string_view> choices;
    for (const auto choice : std::views::split(type.choices, '|'))
      if (choices.emplace_back(choice.begin(), choice.end()) == text) return {};
    return Mismatch{fmt::format("must be one of '{}', but it is {}", fmt::join(choices, "', '"), quoteShort(text))};
  }
  const auto bytes = static_cast<int64_t>(text.size());
  if (bytes < type.min) return Mismatch{"must have at least " + counted(type.min, "byte")};
  if (bytes > type.max) return Mismatch{fmt::format("has {} bytes, and the limit is {}", bytes, type.max)};
  return {};
}

Checked checkValue(const Type& type, const Json& value);

Checked checkObject(std::span<const Field> fields, const Json& value) {
  if (!value.is_object()) return wrongType("an object", value);
  auto missing = std::ranges::count_if(fields, &Field::isRequired);
  for (const auto& member : value.get_ref<const Json::object_t&>()) {
    const auto field = std::ranges::find(fields, member.first, &Field::name);
    if (field == fields.end()) {
      std::vector<std::string_view> known;
      for (const Field& other : fields) known.push_back(other.name);
      return within(member.first,
                    {known.empty() ? "is not known. This route has no fields"
                                   : fmt::format("is not known. The fields are {}", fmt::join(known, ", "))});
    }
    if (Checked wrong = checkValue(field->type, member.second)) return within(field->name, std::move(*wrong));
    missing -= field->isRequired ? 1 : 0;
  }
  if (missing == 0) return {};
  for (const Field& field : fields)
    if (field.isRequired && !value.contains(field.name)) return within(field.name, {"is required"});
  return {};
}

Checked checkItem(const Type& type, const Json& value) {
  switch (type.kind) {
    case Type::Kind::boolean: return value.is_boolean() ? Checked() : wrongType("true or false", value);
    case Type::Kind::number: return value.is_number() ? Checked() : wrongType("a number", value);
    case Type::Kind::integer: return checkInteger(type, value);
    case Type::Kind::text: return checkText(type, value);
    case Type::Kind::object: return isFinishedJson(value) ? Checked() : checkObject(type.fields(), value);
    case Type::Kind::any: break;
  }
  return {};
}

Checked checkValue(const Type& type, const Json& value) {
  if (value.is_null() && type.isNullable) return {};
  if (type.shape == Type::Shape::one) return checkItem(type, value);

  const bool isList = type.shape == Type::Shape::list;
  if (isList ? !value.is_array() : !value.is_object()) return wrongType(isList ? "an array" : "an object", value);
  if (value.size() < type.itemsMin) return Mismatch{"must have at least " + counted(type.itemsMin, "item")};
  if (value.size() > type.itemsMax)
    return Mismatch{fmt::format("has {} items, and the limit is {}", value.size(), type.itemsMax)};
  size_t index = 0;
  for (auto item = value.begin(); item != value.end(); ++item, ++index) {
    if (item->is_null() && type.hasNullItems) continue;
    if (Checked wrong = checkItem(type, *item))
      return within(isList ? fmt::format("[{}]", index) : item.key(), std::move(*wrong));
  }
  return {};
}

}  // namespace

Failure Mismatch::toFailure() const {
  if (path.empty()) return failure(Error::invalidRequest, "The JSON {}.", problem);
  return failure(Error::invalidRequest, "The field {} {}.", quoteShort(path), problem);
}

std::optional<Mismatch> findMismatch(std::span<const Field> fields, const Json& object) {
  return checkObject(fields, object);
}

Result<void> checkFields(std::span<const Field> fields, const Json& object) {
  if (const Checked wrong = findMismatch(fields, object)) return wrong->toFailure();
  return {};
}

void addFallbacks(std::span<const Field> fields, Json& object) {
  for (const Field& field : fields)
    if (!field.fallback.empty() && !object.contains(field.name)) object[field.name] = *parseJson(field.fallback);
}

}  // namespace mq::api
