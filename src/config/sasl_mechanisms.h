// The table of SASL mechanisms, for brokers, commands and links. security/README.md has the steps to add one.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace mq::config {

enum class SaslMechanism : uint8_t { plain, scramSha256, scramSha512, oauthBearer, gssapi };
enum class SaslCredential : uint8_t { password, token, kerberosTicket };

struct MechanismRow {
  SaslMechanism id;
  std::string_view name;
  SaslCredential credential;
  std::string_view loginModule;          // Java's class in a JAAS entry, without its package
  std::string_view settingsPrefix = {};  // of the settings that only this mechanism reads
  bool sendsCredential = false;          // the broker gets the password or token itself, so a plugin can check it
  bool endsWithReply = true;  // false: after SaslHandshake version 0, the client's last message gets no response
};

// In the order of SaslMechanism.
inline constexpr MechanismRow kSaslMechanisms[] = {
    {.id = SaslMechanism::plain,
     .name = "PLAIN",
     .credential = SaslCredential::password,
     .loginModule = "PlainLoginModule",
     .sendsCredential = true},
    {.id = SaslMechanism::scramSha256,
     .name = "SCRAM-SHA-256",
     .credential = SaslCredential::password,
     .loginModule = "ScramLoginModule"},
    {.id = SaslMechanism::scramSha512,
     .name = "SCRAM-SHA-512",
     .credential = SaslCredential::password,
     .loginModule = "ScramLoginModule"},
    {.id = SaslMechanism::oauthBearer,
     .name = "OAUTHBEARER",
     .credential = SaslCredential::token,
     .loginModule = "OAuthBearerLoginModule",
     .settingsPrefix = "sasl.oauthbearer.",
     .sendsCredential = true},
    {.id = SaslMechanism::gssapi,
     .name = "GSSAPI",
     .credential = SaslCredential::kerberosTicket,
     .loginModule = "Krb5LoginModule",
     .settingsPrefix = "sasl.kerberos.",
     .endsWithReply = false},
};

constexpr const MechanismRow& mechanismRow(SaslMechanism id) { return kSaslMechanisms[static_cast<size_t>(id)]; }
constexpr std::string_view nameOf(SaslMechanism id) { return mechanismRow(id).name; }

// Both return null if there is none.
constexpr const MechanismRow* findMechanism(std::string_view name) {
  for (const MechanismRow& row : kSaslMechanisms)
    if (row.name == name) return &row;
  return nullptr;
}
constexpr const MechanismRow* findLoginModule(std::string_view javaClass) {
  for (const MechanismRow& row : kSaslMechanisms)
    if (javaClass.ends_with(row.loginModule)) return &row;
  return nullptr;
}

constexpr bool mechanismTakes(std::string_view name, SaslCredential credential) {
  const MechanismRow* row = findMechanism(name);
  return row != nullptr && row->credential == credential;
}

}  // namespace mq::config
