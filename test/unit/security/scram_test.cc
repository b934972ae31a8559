#include "security/login/scram.h"

#include <doctest/doctest.h>

#include "formats/base64.h"

namespace mq::security {

TEST_CASE("SCRAM: both sides reproduce the exchange of RFC 7677") {
  const std::string salt = fromBase64("W22ZaJ0SNY7soEsUEjb6gQ==").value();
  const auto credential = credentialOf(Digest::sha256, {salt, pbkdf2(Digest::sha256, "pencil", salt, 4096), 4096});
  ScramClient client(Digest::sha256, "user", "pencil", "rOprNGfwEbeRWgbNEkqO");
  CHECK(client.first() == "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");

  ScramServer server = ScramServer::begin(Digest::sha256, client.first()).value();
  const std::string last = client.answer(server.challenge(credential, "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0")).value();
  CHECK(last.ends_with(",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
  const std::string verdict = server.finish(last).value().value_or("");
  CHECK(verdict == "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  CHECK(client.trusts(verdict));
  CHECK(!client.trusts("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));

  ScramServer replayedTo = ScramServer::begin(Digest::sha256, client.first()).value();
  replayedTo.challenge(credential, "another");
  CHECK(!replayedTo.finish(last));
}

TEST_CASE("SCRAM: a client refuses a foreign nonce and a weak or endless iteration count") {
  for (const char* challenge : {"r=other,s=c2FsdA==,i=4096", "r=mine,s=c2FsdA==,i=4096", "r=mine2,s=c2FsdA==,i=1",
                                "r=mine2,s=c2FsdA==,i=2000000000", "r=mine2,s=,i=4096"}) {
    CHECK_MESSAGE(!ScramClient(Digest::sha256, "user", "pencil", "mine").answer(challenge), challenge);
  }
}

}  // namespace mq::security
