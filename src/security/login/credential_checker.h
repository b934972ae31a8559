// CredentialChecker: checks passwords and tokens for every front end of a node.
//
// The state belongs to one shard, and any shard may call the checks. Hashes and signatures are computed on Pool::login,
// so logins never hold up an event loop. Dropping a promise withdraws a check that has not begun. The caller writes the
// audit line and delays the response to a refused login.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "config/security_settings.h"
#include "metadata/image.h"
#include "metrics/sets.h"
#include "plugin/plugin_set.h"
#include "runtime/shard.h"
#include "runtime/slots.h"
#include "security/identity.h"
#include "security/login/given_users.h"
#include "security/login/user_directory.h"

namespace mq::security {

class JwksCache;

struct LoginOrigin {
  std::string listener;
  std::string host;  // of the client
  config::SaslSettings settings;
  bool isHttp = false;  // the HTTP port borrows the listener's rules, but not the users of that listener alone
};

class CredentialChecker {
 public:
  struct Options {
    std::function<metadata::ImageRef()> image;  // the present one; called on the checker's shard
    std::shared_ptr<plugin::PluginSet> plugins;
    Duration pluginTimeout = 10s;
    size_t waitingBytesMax = 16_MiB;  // beyond it a check is refused as overloaded; each counts at least 4 KiB
    GivenUsers givenUsers = {};
  };

  CredentialChecker(Shard& home, Options options, metrics::ShardMetrics& metrics);
  ~CredentialChecker() noexcept(false);
  KJ_DISALLOW_COPY(CredentialChecker);

  // These five run on the checker's shard. prepare() begins to fetch the keys that tokens will need.
  void prepare(const config::SaslSettings& settings);
  void stop();
  std::vector<std::string> missingKeys() const;  // for each JWKS endpoint without a usable key, the reason
  bool awaitsFirstKeys() const;                  // of any endpoint
  bool isRevoked(const Identity& identity);      // since the login, its user was deleted or got another password

  // A plugin that the origin names is asked first. mq checks what the plugin does not know: a password against the
  // given one or else the user's SCRAM credential, and a token against the JWKS.
  kj::Promise<Verdict> checkPassword(Shard& here, LoginOrigin origin, std::string user, std::string password);
  kj::Promise<Verdict> checkToken(Shard& here, LoginOrigin origin, std::string token, std::string authorizationId = {});

  kj::Promise<StoredCredential> scramCredential(Shard& here, std::string user, ScramMechanism mechanism);

 private:
  struct Check {
    config::SaslSettings settings;
    plugin::Login login;
    plugin::CancelFlag isWithdrawn;
    const std::string* givenPassword = nullptr;
    bool isHttp = false;
  };
  bool hasOnlyGivenScram(const std::string& user) const;
  kj::Promise<Verdict> submit(Shard& here, LoginOrigin origin, plugin::Login login);
  Co<kj::Own<Slots::Slot>> takeTurn(std::string plugin, std::string user, size_t turns);
  std::optional<bool> knownOutcome(const std::string& user, const std::string& fingerprint) const;
  Co<Verdict> run(Check check);
  Co<std::optional<Verdict>> askPlugin(const Check& check);
  Co<Verdict> verifyPassword(const Check& check);
  Co<Verdict> verifyToken(const Check& check);
  StoredCredential findCredential(const std::string& user, const ScramMechanism* mechanism);
  JwksCache& jwksOf(const config::SaslSettings& settings);

  Shard& home_;
  const Options options_;
  metrics::ShardMetrics& metrics_;
  UserDirectory users_;
  std::map<std::string, metadata::ScramCredentials> givenCredentials_;  // of GivenUsers::scram
  size_t waitingBytes_ = 0;
  std::map<std::string, Slots> pluginCalls_;  // by plugin
  // A keyed hash of each user's last accepted password and credential. It saves PBKDF2 when a client reconnects, or
  // sends the password with every HTTP request.
  const std::string acceptedKey_ = secretBytes(32);
  std::map<std::string, std::string> accepted_;
  std::set<std::string> refused_;  // likewise, for clients that repeat a wrong password
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Slots>> turns_;     // by plugin and user
  std::map<std::pair<std::string, std::string>, std::unique_ptr<JwksCache>> jwks_;  // by URL and authority
};

}  // namespace mq::security
