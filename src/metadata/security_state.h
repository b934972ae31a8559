// SecurityState: the part of the image that holds ACLs, SCRAM users and quotas.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "metadata/acl.h"
#include "metadata/sorted_map.h"

namespace mq::metadata {

// What a server stores of a password (RFC 5802). The strings hold raw bytes.
struct ScramCredential {
  std::string salt, storedKey, serverKey;
  int32_t iterations = 0;
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};
using ScramCredentials = std::map<int8_t, ScramCredential>;  // by mechanism: 1 SCRAM-SHA-256, 2 SCRAM-SHA-512

// Entity type ("user", "client-id", "ip") to name. No name: the default entity of that type.
using QuotaEntity = std::map<std::string, std::optional<std::string>>;
using QuotaValues = std::map<std::string, double>;  // "producer_byte_rate", ...

using Acls = SortedMap<Acl, std::monostate>;
using ScramUsers = SortedMap<std::string, ScramCredentials>;  // no user is without a credential
using Quotas = SortedMap<QuotaEntity, QuotaValues>;           // no entity is without a value

// The pointers are never null. A table that no record has touched keeps its pointer in the next image.
struct SecurityState {
  std::shared_ptr<const Acls> acls = std::make_shared<const Acls>();
  std::shared_ptr<const ScramUsers> users = std::make_shared<const ScramUsers>();
  std::shared_ptr<const Quotas> quotas = std::make_shared<const Quotas>();
  std::string firstAdmin;   // the user that bootstrap.admin.file created; it stays set when that user is deleted
  std::string loginSecret;  // random bytes, set once, from which all nodes derive the same salts for unknown users

  // Compares the tables by pointer.
  friend bool operator==(const SecurityState&, const SecurityState&) = default;
};

}  // namespace mq::metadata
