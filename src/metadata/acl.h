// Acl: one access rule in Kafka's model, and AclFilter, which selects rules. The enums have Kafka's numbers.
// `any` and `match` are for filters only.
#pragma once
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace mq::metadata {

enum class AclResource : int8_t { any = 1, topic, group, cluster, transactionalId, delegationToken, user };
enum class AclPattern : int8_t { any = 1, match, literal, prefixed };
enum class AclPermission : int8_t { any = 1, deny, allow };
enum class AclOperation : int8_t {
  any = 1,
  all,
  read,
  write,
  create,
  delete_,
  alter,
  describe,
  clusterAction,
  describeConfigs,
  alterConfigs,
  idempotentWrite,
  createTokens,
  describeTokens,
  twoPhaseCommit,
};

// Kafka's names: "Topic", "Prefixed", "Allow", "DescribeConfigs". Empty for a number that Kafka does not define.
std::string_view nameOf(AclResource resource);
std::string_view nameOf(AclPattern pattern);
std::string_view nameOf(AclPermission permission);
std::string_view nameOf(AclOperation operation);

inline constexpr std::string_view kClusterResourceName = "kafka-cluster";
inline constexpr std::string_view kAclWildcard = "*";  // as a literal name, or as a host
inline constexpr std::string_view kEveryUser = "User:*";

// The order of the members is the order of the image's index: the rules of one pattern and principal are adjacent.
struct Acl {
  AclResource resource = AclResource::topic;
  AclPattern pattern = AclPattern::literal;
  std::string name;
  std::string principal;
  std::string host{kAclWildcard};  // an address, a range in CIDR notation, or *
  AclOperation operation = AclOperation::read;
  AclPermission permission = AclPermission::allow;

  bool coversName(std::string_view resourceName) const;
  std::string toString() const;  // "Allow User:bob Read on Topic:orders", "... on Topic prefix or from 10.0.0.7"
  friend auto operator<=>(const Acl&, const Acl&) = default;
};

// A member that is `any` or empty selects everything. The pattern `match` selects the rules that cover `name`.
struct AclFilter {
  AclResource resource = AclResource::any;
  AclPattern pattern = AclPattern::any;
  std::optional<std::string> name = {};
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  AclOperation operation = AclOperation::any;
  AclPermission permission = AclPermission::any;

  bool matches(const Acl& acl) const;
};

}  // namespace mq::metadata
