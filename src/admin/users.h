// SCRAM users. The same credentials check passwords that arrive by SASL/PLAIN or HTTP.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/context.h"
#include "security/login/scram.h"

namespace mq::admin {

struct UserDescription {
  std::string name;
  Result<std::map<int8_t, int32_t>> iterations;  // by mechanism
};
// No names: all users. Needs Describe on the cluster.
Result<std::vector<UserDescription>> describeUsers(Context& context, const security::Principal& principal,
                                                   const std::vector<std::string>& names);

struct UserChange {
  std::string name;
  int8_t mechanism = 0;
  std::optional<security::SaltedPassword> password;  // none: deletes the credential
};
// As in Kafka, a call may change each user once. Open connections of a user stay logged in. Needs Alter on the cluster.
Co<std::map<std::string, Result<void>>> alterUsers(Context& context, security::Principal principal,
                                                   std::vector<UserChange> changes);

struct NewPassword {
  std::string user;
  std::string password;
  bool isNewUser = false;            // DUPLICATE_RESOURCE if it exists; otherwise RESOURCE_NOT_FOUND if not
  std::set<int8_t> mechanisms = {};  // as security::iterationsOfNewPassword() takes them
  std::optional<int32_t> iterations = {};
};
// Hashes the password on Pool::login and changes all credentials of the user at once. Returns their iterations by
// mechanism. Needs Alter on the cluster.
Co<Result<std::map<int8_t, int32_t>>> setPassword(Context& context, const Principal& principal, NewPassword change,
                                                  bool validateOnly);
// Deletes all credentials of the user at once. Needs Alter on the cluster.
Co<Result<void>> deleteUser(Context& context, const Principal& principal, std::string user, bool validateOnly);

}  // namespace mq::admin
