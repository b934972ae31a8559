// Login: who the client of one connection is, and which requests it may send until that is settled.
//
//   anonymous  --SaslHandshake-->  exchanging  --SaslAuthenticate...-->  open
//   open       --SaslHandshake-->  exchanging    re-authentication (KIP-368), if the login expires
//   exchanging ----------------->  refusing      the client must acknowledge an OAUTHBEARER error
//   any but open --------------->  failed        the connection closes after the response
//
// A listener without SASL starts in `open`, with the name of the client's certificate if there is one. After a
// SaslHandshake of version 0 the messages are bare frames without a request header. As in Kafka 3, a
// Kerberos client may leave out that handshake.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "kafka/apis.h"
#include "security/identity.h"

namespace mq::security {
class SaslExchange;
}

namespace mq::kafka {

class Login {
 public:
  Login(Server& server, Session& session);
  ~Login();
  KJ_DISALLOW_COPY(Login);

  bool isOpen() const { return state_ == State::open; }
  bool hasFailed() const { return state_ == State::failed; }
  bool isExchanging() const { return state_ == State::exchanging; }
  bool expectsBareMessage() const { return isBare_ && !isOpen(); }
  bool takesBareTicket() const;

  // Whether the client may send this request now. If it may not, the connection calls refuse() and closes.
  bool permits(const Api& api, Instant now) const { return (isOpen() && now < expires_) || isLoginStep(api); }
  void refuse(const Api& api);
  // Ends a login that is under way, and writes the audit line.
  void fail(std::string_view reason);

  Error handshake(std::string_view mechanism, bool isBare);

  struct Reply {
    Error error = Error::none;
    std::string text;         // the next SASL message, or the error's message
    Duration lifetime{0};     // of a successful login; 0: it does not expire
    bool isWithheld = false;  // the connection closes without a response, which makes a client retry
    bool isOmittedIfBare = false;
  };
  Co<Reply> authenticate(std::string message);

 private:
  enum class State : uint8_t { anonymous, exchanging, refusing, open, failed };

  bool isLoginStep(const Api& api) const;
  Reply succeed(const security::Identity& identity, std::string message);
  Reply failure() const;

  Server& server_;
  Session& session_;
  State state_;
  bool isBare_ = false;
  bool hasLoggedIn_ = false;
  std::optional<config::SaslMechanism> mechanism_;
  Instant expires_ = Instant::max();
  std::unique_ptr<security::SaslExchange> exchange_;
  std::string refusal_;  // for the client
};

}  // namespace mq::kafka
