#include "formats/json_tree.h"

#include <algorithm>
#include <set>

#include <simdjson.h>

#include "base/escape.h"
#include "formats/json_error.h"

namespace mq::formats {
namespace {

// Reads the text once without building anything, and stops at the first error or limit.
class LimitCheck final : public nlohmann::json_sax<Json> {
 public:
  explicit LimitCheck(JsonLimits limits) : limits_(limits) {}
  const std::string& problem() const { return problem_; }

  bool null() override { return count(); }
  bool boolean(bool) override { return count(); }
  bool number_integer(number_integer_t) override { return count(); }
  bool number_unsigned(number_unsigned_t) override { return count(); }
  bool number_float(number_float_t, const string_t&) override { return count(); }
  bool string(string_t&) override { return count(); }
  bool binary(binary_t&) override { return count(); }
  bool start_object(size_t) override { return enter(); }
  bool start_array(size_t) override { return enter(); }
  bool end_object() override { return leave(); }
  bool end_array() override { return leave(); }

  // The members of the outermost object are arguments. The library would silently keep the last of two.
  bool key(string_t& name) override {
    if (depth_ > 1 || outerKeys_.insert(name).second) return true;
    problem_ = fmt::format("The field {} is given twice.", quoteShort(name));
    return false;
  }

  bool parse_error(size_t, const std::string&, const Json::exception&) override { return false; }

 private:
  bool count() {
    if (++values_ <= limits_.valuesMax) return true;
    problem_ = fmt::format("The JSON has more than {} values, which is the limit.", limits_.valuesMax);
    return false;
  }
  bool enter() {
    if (++depth_ <= limits_.depthMax) return count();
    problem_ = fmt::format("The JSON is nested deeper than {} levels, which is the limit.", limits_.depthMax);
    return false;
  }
  bool leave() {
    --depth_;
    return true;
  }

  const JsonLimits limits_;
  int depth_ = 0;
  size_t values_ = 0;
  std::set<std::string> outerKeys_;
  std::string problem_;
};

// Returns false if the value passes a limit or repeats a name. `left` has what remains of the limits.
bool copyElement(simdjson::dom::element element, JsonLimits& left, Json& into) {
  using enum simdjson::dom::element_type;
  if (left.valuesMax-- == 0) return false;
  switch (element.type()) {
    case STRING: into = element.get_string().value_unsafe(); return true;
    case BOOL: into = element.get_bool().value_unsafe(); return true;
    case DOUBLE: into = element.get_double().value_unsafe(); return true;
    case NULL_VALUE: return true;
    case INT64:
    case UINT64:
      into = element.is_uint64() ? Json(element.get_uint64().value_unsafe()) : Json(element.get_int64().value_unsafe());
      return true;
    default: break;
  }
  if (left.depthMax-- == 0) return false;
  if (simdjson::dom::array items; !element.get(items)) {
    into = Json::array();
    for (const simdjson::dom::element item : items)
      if (!copyElement(item, left, into.emplace_back())) return false;
  } else {
    into = Json::object();
    const simdjson::dom::object members = element.get_object().value_unsafe();
    for (const auto [name, member] : members) {
      const auto [place, isNew] = into.get_ref<Json::object_t&>().try_emplace(std::string(name));
      if (!isNew || !copyElement(member, left, place->second)) return false;
    }
  }
  ++left.depthMax;
  return true;
}

// simdjson is several times as fast, but names no errors, and indexes the whole text before any limit can stop it.
// So it gets only texts of a bounded size, and nlohmann's parser decides about all that it does not accept.
bool parseQuickly(std::string_view text, JsonLimits limits, Json& into) {
  constexpr size_t kBytesMax = 16_MiB;
  constexpr ptrdiff_t kValuesMax = 500'000;
  const auto mayBeginValue = [](char byte) { return byte == ',' || byte == '[' || byte == '{'; };
  if (text.empty() || text.size() > kBytesMax || text.contains('\0')) return false;
  if (std::ssize(text) > kValuesMax && std::ranges::count_if(text, mayBeginValue) > kValuesMax) return false;
  simdjson::dom::parser parser;
  simdjson::dom::element root;
  return !parser.parse(text.data(), text.size()).get(root) && copyElement(root, limits, into);
}

}  // namespace

Result<Json> parseJson(std::string_view text, JsonLimits limits) {
  if (Json value; parseQuickly(text, limits, value)) return Result<Json>(std::in_place, std::move(value));
  LimitCheck check(limits);
  // The library takes a NUL for the end of the text, and would ignore what follows.
  if (!text.contains('\0') && Json::sax_parse(text, static_cast<nlohmann::json_sax<Json>*>(&check)))
    return Result<Json>(std::in_place, Json::parse(text));
  if (!check.problem().empty()) return Failure(Error::invalidRequest, check.problem());
  const JsonError error = findJsonError(text).value_or(JsonError());
  return failure(Error::invalidRequest, "The JSON is not valid at byte {} (line {}, column {}): {}.", error.byte,
                 error.line, error.column, error.cause);
}

template <class Tree>
Tree parseOrThrow(std::string_view text) {
  return Tree::parse(text);
}
template Json parseOrThrow(std::string_view);
template nlohmann::ordered_json parseOrThrow(std::string_view);

template <class Tree>
Tree parseOrDiscard(std::string_view text) {
  return Tree::parse(text, nullptr, /*allow_exceptions=*/false);
}
template Json parseOrDiscard(std::string_view);
template nlohmann::ordered_json parseOrDiscard(std::string_view);

std::string jsonText(const Json& value) { return value.dump(-1, ' ', false, Json::error_handler_t::replace); }

Json nodeOrNull(NodeId node) { return node == kNoNode ? Json() : Json(node.value()); }

Json nodeList(const std::vector<NodeId>& nodes) {
  Json list = Json::array();
  for (NodeId node : nodes) list.push_back(node.value());
  return list;
}

}  // namespace mq::formats
