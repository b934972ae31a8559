// SourceSettings: a checked [link.NAME] table, with the source's addresses and the login. No message shows a secret.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "config/broker_settings.h"
#include "runtime/file.h"
#include "security/client/client_tls.h"
#include "security/client/client_token.h"
#include "security/client/sasl_client.h"

namespace mq::link {

struct SourceSettings {
  std::vector<Address> bootstrap;
  std::string clientId;
  bool usesTls = false;
  std::string mechanism;  // empty: no login
  std::string user, password;
  security::PropertyMap tls, token, kerberos;

  // RESOURCE_NOT_FOUND without such a table, or INVALID_CONFIG.
  static Result<SourceSettings> of(const config::BrokerConfig& config, const std::string& link);

  // Both block. They read their files anew, so a renewed certificate or token needs no restart.
  Result<security::ClientTls> loadTls(FileSystem& files) const;
  Result<security::SaslClient> beginLogin(FileSystem& files, const std::string& host, security::KeptToken& kept,
                                          WallMs now) const;
};

// Checks all tables and their key files. It does not contact a source, a KDC or a token endpoint.
Result<void> checkLinkTables(const config::BrokerConfig& config, FileSystem& files);

}  // namespace mq::link
