// Verifies JSON Web Tokens (RFC 7519, RFC 8725) against a JSON Web Key Set (RFC 7517). Any thread may call this.
//
// Only the RSA and ECDSA algorithms are accepted. Keys come from the key set alone, never from a token's header.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/types.h"
#include "security/identity.h"

namespace mq::security {

struct TokenRules {
  std::string issuer;
  std::vector<std::string> audiences;  // a token must name one of them
  std::string userClaim = "sub";
  Duration clockSkew = 30s;
  bool checksIssuer = true;
  bool checksAudience = true;
};

struct TokenHeader {
  std::string algorithm;
  std::string keyId;  // may be empty
};

// Fails for a token that no key could make acceptable.
Result<TokenHeader> parseTokenHeader(std::string_view token);

// Checks the JSON payload of a token whose signature is valid.
Result<Identity> checkClaims(std::string_view payload, const TokenRules& rules, WallMs now);

class KeySet {
 public:
  // Skips keys that cannot verify an accepted algorithm. The result may be empty.
  static Result<KeySet> parse(std::string_view json);

  size_t size() const { return keys_.size(); }
  const std::vector<std::string>& skipped() const { return skipped_; }  // a sentence for each unusable signing key
  bool hasKeyFor(const TokenHeader& header) const;
  Result<Identity> verify(std::string_view token, const TokenRules& rules, WallMs now) const;

 private:
  struct Key;
  std::vector<std::shared_ptr<const Key>> keys_;
  std::vector<std::string> skipped_;
};

}  // namespace mq::security
