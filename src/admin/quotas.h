// Client quotas. security/quota/quota_rules.h says which exist and which one applies to a client.
#pragma once
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/context.h"

namespace mq::admin {

struct QuotaFilter {
  enum class Match : int8_t { name = 0, theDefault = 1, any = 2 };  // Kafka's numbers
  struct Part {
    std::string type;
    Match match = Match::any;
    std::optional<std::string> name;  // only with Match::name
  };
  std::vector<Part> parts;  // an entity must match all of them
  bool isStrict = false;    // and must have no other part
};
using QuotaEntry = std::pair<metadata::QuotaEntity, metadata::QuotaValues>;
// Needs DescribeConfigs on the cluster.
Result<std::vector<QuotaEntry>> describeQuotas(Context& context, const security::Principal& principal,
                                               const QuotaFilter& filter);

struct QuotaChange {
  std::vector<std::pair<std::string, std::optional<std::string>>> entity;  // types and names
  std::vector<std::pair<std::string, std::optional<double>>> values;       // no value: removes the quota
};
// One result for each change, which takes effect whole or not at all. Needs AlterConfigs on the cluster.
Co<std::vector<Result<void>>> alterQuotas(Context& context, security::Principal principal,
                                          std::vector<QuotaChange> changes, bool validateOnly);

}  // namespace mq::admin
