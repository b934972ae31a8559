// Authenticator: checks a password or a token, once per login. plugin/call.h has the rules of a call.
#pragma once
#include "plugin/call.h"

namespace mq::plugin {

enum class Credential { password, token };

struct Login {
  Credential credential = Credential::password;
  std::string user;  // with a token: the authorization id, which may be empty
  std::string secret;
  std::string clientAddress;
  std::string listener;
};

// `ok`: accepted. `refused`: rejected. `notFound`: the plugin does not know the login. `tryAgain`: the check failed.
// The message is for the broker's log, not for the client.
struct Identity : Outcome {
  std::string user;  // without "User:"; never empty when accepted
  WallMs expires = kNoTimestamp;
};

class Authenticator {
 public:
  virtual ~Authenticator() = default;

  virtual bool checks(Credential credential) const = 0;  // does not block
  virtual Identity check(const Call& call, Login login) = 0;
};

}  // namespace mq::plugin
