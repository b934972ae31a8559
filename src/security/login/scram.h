// SCRAM (RFC 5802, RFC 7677) for both sides, without I/O. As in Kafka, names and passwords are not normalized, and
// there is no channel binding.
//
//   client -> n,,n=USER,r=NONCE1
//   server -> r=NONCE1NONCE2,s=SALT,i=ITERATIONS
//   client -> c=biws,r=NONCE1NONCE2,p=PROOF
//   server -> v=SIGNATURE
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/error.h"
#include "metadata/security_state.h"
#include "security/crypto.h"

namespace mq::security {

struct ScramMechanism {
  int8_t id;  // in Kafka's protocol and in the metadata
  std::string_view name;
  Digest digest;
};
inline constexpr ScramMechanism kScramSha256{1, "SCRAM-SHA-256", Digest::sha256};
inline constexpr ScramMechanism kScramSha512{2, "SCRAM-SHA-512", Digest::sha512};
inline constexpr ScramMechanism kScramMechanisms[] = {kScramSha256, kScramSha512};
const ScramMechanism* findScramMechanism(int8_t id);  // null if there is none
const ScramMechanism* findScramMechanism(std::string_view name);

inline constexpr int32_t kScramIterationsMin = 4096;
inline constexpr int32_t kScramIterationsMax = 16384;

// What AlterUserScramCredentials carries instead of the password.
struct SaltedPassword {
  std::string salt;
  std::string hash;
  int32_t iterations = 0;
};
// Uses a new salt. This and matchesPassword() take milliseconds.
SaltedPassword saltPassword(Digest digest, std::string_view password, int32_t iterations = kScramIterationsMin);
metadata::ScramCredential credentialOf(Digest digest, const SaltedPassword& password);
bool matchesPassword(Digest digest, const metadata::ScramCredential& credential, std::string_view password);

// The iterations, by mechanism, of the credentials that a new password gets. `before` has those of the user, and is
// empty for a new one. A new user gets both mechanisms unless some are named.
std::map<int8_t, int32_t> iterationsOfNewPassword(const std::map<int8_t, int32_t>& before,
                                                  const std::set<int8_t>& mechanisms,
                                                  std::optional<int32_t> iterations);

class ScramServer {
 public:
  // Reads the client's first message.
  static Result<ScramServer> begin(Digest digest, std::string_view message);

  const std::string& user() const { return user_; }
  const std::string& authorizationId() const { return authorizationId_; }

  std::string challenge(metadata::ScramCredential credential, std::string_view serverNonce);
  // Reads the client's last message. Returns the server's last message, or nothing if the proof is wrong.
  Result<std::optional<std::string>> finish(std::string_view message) const;

 private:
  Digest digest_ = Digest::sha256;
  std::string user_, authorizationId_;
  std::string header_, clientNonce_, nonce_;
  std::string transcript_;  // the messages so far, as both sides sign them
  metadata::ScramCredential credential_;
};

class ScramClient {
 public:
  ScramClient(Digest digest, std::string_view user, std::string password, std::string nonce = secretText());

  std::string first() const { return "n,," + transcript_; }
  Result<std::string> answer(std::string_view challenge);
  // Whether the server's last message proves that it knows the user's credential.
  bool trusts(std::string_view message) const;

 private:
  Digest digest_;
  std::string password_, nonce_, transcript_;
  std::string expected_;
};

}  // namespace mq::security
