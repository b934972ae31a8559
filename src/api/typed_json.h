// Converts the messages of internal routes between structs and JSON. Both sides use one list of the members:
//
//   template <> inline constexpr auto kMembers<Disk> = std::tuple("path", &Disk::path, "free", &Disk::freeBytes);
//
// Brokers of different versions talk to each other. So unknown members are ignored, and a new member is an optional.
#pragma once
#include <tuple>

#include "api/route.h"
#include "monitor/finding_json.h"

namespace mq::api {

template <class T>
inline constexpr auto kMembers = nullptr;

template <class T>
concept HasMembers = !std::is_null_pointer_v<decltype(kMembers<T>)>;
template <class T>
concept IsOptional = std::same_as<T, std::optional<typename T::value_type>>;
template <class T>
concept IsVector = std::same_as<T, std::vector<typename T::value_type>>;

template <size_t I = 0, class T, class Visit>
void visitMembers(T& value, Visit visit) {
  constexpr auto kList = kMembers<std::remove_const_t<T>>;
  visit(std::get<I>(kList), value.*std::get<I + 1>(kList));
  if constexpr (I + 2 < std::tuple_size_v<decltype(kList)>) visitMembers<I + 2>(value, visit);
}

template <class T>
Json encoded(const T& value) {
  Json json;
  if constexpr (HasMembers<T>) {
    json = Json::object();
    visitMembers(value, [&](const char* name, const auto& member) {
      if (Json written = encoded(member); !written.is_null()) json[name] = std::move(written);
    });
  } else if constexpr (std::same_as<T, std::vector<monitor::Finding>>) {
    json = monitor::jsonOf(value);
  } else if constexpr (IsVector<T>) {
    json = Json::array();
    for (const auto& item : value) json.push_back(encoded(item));
  } else if constexpr (IsOptional<T>) {
    if (value) json = encoded(*value);
  } else if constexpr (std::same_as<T, NodeId>) {
    json = value.value();
  } else {
    json = value;
  }
  return json;
}

template <class T>
void decodeInto(const Json& json, T& value) {
  if constexpr (HasMembers<T>) {
    visitMembers(value, [&]<class Member>(const char* name, Member& member) {
      if (!IsOptional<Member> || json.contains(name)) decodeInto(json.at(name), member);
    });
  } else if constexpr (std::same_as<T, std::vector<monitor::Finding>>) {
    value = monitor::findingsOf(json);
  } else if constexpr (IsVector<T>) {
    for (const Json& item : json.get_ref<const Json::array_t&>()) decodeInto(item, value.emplace_back());
  } else if constexpr (IsOptional<T>) {
    if (!json.is_null()) decodeInto(json, value.emplace());
  } else if constexpr (std::same_as<T, NodeId>) {
    value = NodeId(json.get<int32_t>());
  } else {
    json.get_to(value);
  }
}

// An answer of another form is a failure of that one broker. With `member`, only that is read.
template <class T>
Result<T> decoded(const Result<Json>& answer, const char* member = nullptr) try {
  if (!answer) return answer.failure();
  T value;
  decodeInto(member != nullptr ? answer->at(member) : *answer, value);
  return value;
} catch (const Json::exception& error) {
  return failure(Error::unknownServerError, "The answer of a broker has the wrong form: {}", error.what());
}

// Joins the lists `member` of all brokers. Adds those without a valid answer to `unavailable`.
template <class T>
std::vector<T> joinedRows(const std::vector<BrokerReply>& replies, const char* member,
                          std::vector<NodeId>& unavailable) {
  std::vector<T> rows;
  for (const BrokerReply& reply : replies) {
    if (auto part = decoded<std::vector<T>>(reply.result, member))
      std::ranges::move(*part, std::back_inserter(rows));
    else
      unavailable.push_back(reply.broker);
  }
  return rows;
}

}  // namespace mq::api
