// Kerberos through MIT's GSS-API library, which is loaded at the first use. All calls may block on files, and those of
// a client on DNS and the KDC. So none runs on an event loop.
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"

namespace mq {

struct KerberosOptions {
  std::string keytab;            // a client without one uses a ticket cache
  std::string principal;         // its own; empty: any of the service for a server, and the default one for a client
  std::string service;           // empty: kafka
  std::string ticketCache = {};  // empty: the user's, or with a keytab one in memory
};

// One side of one login. One thread at a time may use it.
class KerberosContext {
 public:
  static Result<KerberosContext> forServer(const KerberosOptions& options);
  static Result<KerberosContext> forClient(const KerberosOptions& options, const std::string& host);

  // Takes the other side's token, and returns the one to send, which may be empty. A client begins with an empty one.
  Result<std::string> step(std::string_view token);
  bool isEstablished() const;
  // After a refused login: the server may have a new key, so the next login with a keytab gets new tickets.
  void discardTickets() const;
  const std::string& clientPrincipal() const;  // a server knows it once the context is established
  const std::string& replayFileError() const;  // if not empty, a later process would accept this token again

  // These need an established context. A wrapped message is signed, but not encrypted.
  Result<std::string> wrap(std::string_view message);
  Result<std::string> unwrap(std::string_view token);
  std::string defaultRealm() const;

 private:
  struct State;
  KerberosContext();
  std::shared_ptr<State> state_;
};

std::string defaultRealmFor(const KerberosOptions& server);  // that of krb5.conf, or else that of the server's keys

// Whether the keytab has a key of the principal, or any key if there is no principal. It does not ask the KDC.
Result<void> checkKeytab(const KerberosOptions& options);

}  // namespace mq
