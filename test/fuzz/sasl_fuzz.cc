// The SASL messages that a client sends before it has logged in, and the challenge that a command gets from a broker.
// Nothing crashes, and no SCRAM proof is accepted for a credential whose password nobody knows.
#include "base/check.h"
#include "formats/base64.h"
#include "fuzz.h"
#include "security/login/sasl_messages.h"
#include "security/login/scram.h"

namespace mq::fuzz {

namespace {

// The client's two messages, separated by a line break.
void scramLogin(std::string_view text) {
  auto server = security::ScramServer::begin(security::Digest::sha256, security::takeField(text, '\n'));
  if (!server) return;
  MQ_CHECK(!server->user().empty() && !server->user().contains('\0'));
  MQ_CHECK(security::unescapeSaslName(security::escapeSaslName(server->user())).value() == server->user());
  server->challenge({"salt", std::string(32, 's'), std::string(32, 'k'), 4096}, "server");
  const auto reply = server->finish(text);
  MQ_CHECK(!reply || !*reply);
}

}  // namespace

void fuzzOne(Bytes input) {
  const std::string_view text = asText(input);
  if (const auto plain = security::parsePlain(text)) {
    MQ_CHECK(plain->authorizationId + security::plainMessage(plain->user, plain->password) == text);
  }
  if (const auto bearer = security::parseBearer(text)) {
    MQ_CHECK(security::parseBearer(security::bearerMessage(bearer->token)).value().token == bearer->token);
  }
  scramLogin(text);
  security::ScramClient client(security::Digest::sha256, "user", "password", "client");
  const auto answer = client.answer(text);
  MQ_CHECK((answer || !answer.failure().message.empty()) && !client.trusts(text));
}

std::vector<Buffer> fuzzSeeds() {
  const std::string proof = ",p=" + toBase64(std::string(32, 'p'));
  const std::string texts[] = {
      "admin" + security::plainMessage("alice", "secret"),
      "n,a=al=2Cice,\001host=h\001auth=Bearer a.b.c\001\001",
      "n,,n=a=3Db,r=client\nc=biws,r=clientserver" + proof,
      "y,a=bob,n=bob,r=client,x=1\nc=eSxhPWJvYiw=,r=clientclientserver,y=2" + proof,
      "r=clientserver,s=c2FsdA==,i=409",
  };
  std::vector<Buffer> seeds;
  for (const std::string& text : texts) seeds.emplace_back(text.begin(), text.end());
  return seeds;
}

}  // namespace mq::fuzz
