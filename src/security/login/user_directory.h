// UserDirectory: finds the credential that a login is checked against.
//
// An unknown user gets a decoy that no password matches, so the login takes the same steps and the same time as one
// with a wrong password. A decoy has the most common mechanism, iteration count and kind of salt among the real
// credentials. Its salt follows from the name and the cluster's login secret, so it is the same on every node.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "metadata/security_state.h"
#include "security/login/scram.h"

namespace mq::security {

inline constexpr size_t kLoginSecretBytes = 32;

Result<void> checkUserName(std::string_view name);

struct StoredCredential {
  ScramMechanism mechanism = kScramSha256;
  metadata::ScramCredential credential;
  bool isDecoy = false;

  // For the audit trail: why a login with this credential failed.
  std::string mismatch() const { return isDecoy ? "the user has no such credential" : "the password is wrong"; }
};

class UserDirectory {
 public:
  // `mechanism` is null for a password in clear text, which either mechanism can check.
  StoredCredential find(const metadata::SecurityState& state, const std::string& user, const ScramMechanism* mechanism);

 private:
  struct Shape {
    int8_t mechanism = kScramSha256.id;
    int32_t iterations = kScramIterationsMin;
    size_t saltBytes = 32;
    std::string_view saltAlphabet;  // empty: any byte
    friend auto operator<=>(const Shape&, const Shape&) = default;
  };
  static Shape shapeOf(int8_t mechanism, const metadata::ScramCredential& credential);
  void survey(const metadata::ScramUsers& users);
  StoredCredential decoy(std::string_view secret, const std::string& user, int8_t mechanism) const;

  std::shared_ptr<const metadata::ScramUsers> surveyed_;
  std::map<int8_t, Shape> commonShapes_;  // by mechanism; 0 stands for a password in clear text
};

}  // namespace mq::security
