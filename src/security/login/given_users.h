// The users whose passwords are in a broker's own settings, such as Kafka's JAAS settings. They are never stored.
#pragma once
#include <algorithm>
#include <map>
#include <string>

namespace mq::security {

struct GivenUsers {
  using Passwords = std::map<std::string, std::string>;  // by user

  std::map<std::string, Passwords> plain;  // an entry for each SASL listener; none if no setting lists users
  Passwords scram;                         // on every listener, unless the user is stored

  bool isEmpty() const {
    return scram.empty() && std::ranges::all_of(plain, [](const auto& entry) { return entry.second.empty(); });
  }

  // Null if the listener does not have the user.
  const std::string* plainPassword(const std::string& listener, const std::string& user) const {
    const auto users = plain.find(listener);
    return users != plain.end() && users->second.contains(user) ? &users->second.at(user) : nullptr;
  }

  // Null unless every SASL listener takes the same password from the user.
  const std::string* commonPassword(const std::string& user) const {
    const std::string* common = nullptr;
    for (const auto& [listener, users] : plain) {
      const std::string* own = plainPassword(listener, user);
      if (own == nullptr || (common != nullptr && *common != *own)) return nullptr;
      common = own;
    }
    return common;
  }
};

}  // namespace mq::security
