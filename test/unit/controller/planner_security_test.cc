#include <doctest/doctest.h>

#include "metadata/print.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

// Applies each decision through the log's encoding.
struct SecurityCluster {
  void commit(const std::vector<metadata::Record>& records) {
    const auto decoded = metadata::decodeRecords(metadata::encodeRecords(records));
    REQUIRE(decoded);
    image = metadata::apply(image, *decoded, image->offset() + 1, 1).image;
  }
  Result<AlterSecurityResponse> alter(const AlterSecurityRequest& request) {
    auto plan = planner.alterSecurity({*image, random}, request);
    commit(plan.records);
    return plan.response;
  }

  Planner planner{{}};
  Prng random{1};
  metadata::ImageRef image = metadata::emptyImage();
};

metadata::Acl readOrders() { return {.name = "orders", .principal = "User:bob"}; }
AlterSecurityRequest::User userWithKeys(std::string name) {
  return {std::move(name), 1, {{"SALT", "STOREDKEY", "SERVERKEY", 4096}}};
}

}  // namespace

TEST_CASE("An ACL is created once, and its deletion is reported for the first filter that matches") {
  SecurityCluster cluster;
  REQUIRE(cluster.alter({.createAcls = {readOrders(), readOrders()}}));
  const auto deleted = cluster.alter({.deleteAcls = {{.principal = "User:eve"}, {}, {}}});
  REQUIRE(deleted);
  CHECK(deleted->deletedAcls == std::vector<std::vector<metadata::Acl>>{{}, {readOrders()}, {}});
}

TEST_CASE("The first admin is created once, and not again after it was deleted") {
  SecurityCluster cluster;
  const AlterSecurityRequest first{.users = {userWithKeys("admin")}, .firstAdmin = "admin"};
  CHECK_FALSE(cluster.alter(first)->hadFirstAdmin);
  REQUIRE(cluster.alter({.users = {{"admin", 1, std::nullopt}}}));
  CHECK(cluster.alter(first)->hadFirstAdmin);
  CHECK(cluster.image->security().users->empty());
}

TEST_CASE("A value that a record cannot hold is refused") {
  SecurityCluster cluster;
  CHECK(cluster.alter({.users = {userWithKeys(std::string(32768, 'x'))}}).errorCode() == Error::invalidRequest);
  CHECK(cluster.alter({.users = {userWithKeys(std::string(32767, 'x'))}}));
}

TEST_CASE("A snapshot keeps ACLs, users and quotas, and printing it shows no secret") {
  SecurityCluster cluster;
  REQUIRE(cluster.alter({.createAcls = {readOrders()},
                         .users = {userWithKeys("bob")},
                         .quotas = {{{{"user", std::nullopt}}, "producer_byte_rate", 1024}},
                         .firstAdmin = "bob",
                         .loginSecret = "LOGINSECRET"}));
  SecurityCluster restored;
  restored.commit(metadata::recordsOf(*cluster.image));
  const metadata::SecurityState& state = restored.image->security();
  CHECK(state.acls->find(readOrders()) != nullptr);
  CHECK(state.users->begin()->second.at(1) == userWithKeys("bob").credential);
  CHECK(state.quotas->begin()->second.at("producer_byte_rate") == 1024);
  CHECK(state.firstAdmin == "bob");
  CHECK(state.loginSecret == "LOGINSECRET");

  const std::string text = metadata::print(*restored.image);
  CHECK(text.contains("bob"));
  for (const char* secret : {"SALT", "STOREDKEY", "SERVERKEY", "LOGINSECRET"}) CHECK_FALSE(text.contains(secret));
}

}  // namespace mq::planner
