// Conversions between SecurityState and its records.
#pragma once
#include <vector>

#include "metadata/record.h"
#include "metadata/security_state.h"

namespace mq::metadata {

Record recordOf(const Acl& acl, bool isRemoved);
// No credential or value: the record removes it.
Record recordOf(const std::string& user, int8_t mechanism, const std::optional<ScramCredential>& credential);
Record recordOf(const QuotaEntity& entity, const std::string& key, std::optional<double> value);

// The records that make `state` out of an empty one.
std::vector<Record> recordsOf(const SecurityState& state);

// Applies records to the state of an image that is being built. Copies each table at its first change.
class SecurityApplier {
 public:
  explicit SecurityApplier(SecurityState& state) : state_(state) {}

  void operator()(const AclRecord& record);
  void operator()(const ScramCredentialRecord& record);
  void operator()(const QuotaRecord& record);
  void operator()(const FirstAdminRecord& record);
  void operator()(const LoginSecretRecord& record);

 private:
  SecurityState& state_;
  std::shared_ptr<Acls> acls_;
  std::shared_ptr<ScramUsers> users_;
  std::shared_ptr<Quotas> quotas_;
};

}  // namespace mq::metadata
