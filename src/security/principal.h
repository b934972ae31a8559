// Principal: the client on whose behalf an operation runs.
#pragma once
#include <string>
#include <string_view>

namespace mq::security {

inline constexpr std::string_view kUserPrefix = "User:";
inline constexpr std::string_view kAnonymous = "User:ANONYMOUS";

// "User:app" and "app" name the same user.
constexpr std::string_view withoutUserPrefix(std::string_view name) {
  return name.starts_with(kUserPrefix) ? name.substr(kUserPrefix.size()) : name;
}

struct Principal {
  std::string name{kAnonymous};  // TYPE:NAME, as ACLs and super.users write it
  std::string host;              // the client's numeric address, without a port
  std::string clientId = {};     // the start of the client id, for the incident log; no decision depends on it
  // TYPE:NAME in the other spelling of a certificate's subject, or empty. ACLs and super.users apply to both names.
  std::string alias = {};

  // The name without "User:", as logins and quotas write it.
  std::string_view user() const { return std::string_view(name).substr(name.find(':') + 1); }
  void setUser(std::string_view user, std::string_view otherSpelling = {}) {
    name = std::string(kUserPrefix).append(user);
    alias = otherSpelling.empty() ? "" : std::string(kUserPrefix).append(otherSpelling);
  }
  bool isNamed(std::string_view given) const { return given == name || (!alias.empty() && given == alias); }

  friend bool operator==(const Principal& a, const Principal& b) {
    return a.name == b.name && a.alias == b.alias && a.host == b.host;
  }
};

}  // namespace mq::security
