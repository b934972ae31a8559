#include "tier/restore/cluster_copy.h"

#include <doctest/doctest.h>

#include "metadata/record.h"
#include "tier/keys.h"

namespace mq::tier {

TEST_CASE("The copy of the metadata has no credential, no secret setting and no unknown setting") {
  const auto setting = [](std::string name, std::string value) -> metadata::Record {
    return metadata::ConfigRecord{4, "1", std::move(name), std::move(value), {}};
  };
  const std::vector<metadata::Record> records = {
      setting("log.retention.ms", "777"),
      setting("listener.name.external.ssl.key.password", "hidden"),
      setting("ssl.keystore.key", "hidden"),
      setting("of.a.later.version", "hidden"),
      metadata::ScramCredentialRecord{"hidden", 1, "hidden", "hidden", "hidden", 4096, false, {}},
      metadata::LoginSecretRecord{"hidden", {}}};
  const metadata::ImageRef image = metadata::apply(metadata::emptyImage(), records, 1, 1).image;
  const Buffer bytes = encodeCopy(copyOfMetadata(*image, {}));
  CHECK_FALSE(asText(bytes).contains("hidden"));
  const MetadataCopy copy = decodeMetadataCopy(bytes).value();
  CHECK(copy.resources.at(0).settings.at(0).value == "777");
  CHECK(copy.omittedSettings.size() == 3);
  CHECK(copy.userCount == 1);
}

TEST_CASE("A restore is refused where it would admit clients that the source kept out") {
  config::BrokerSettings open;
  config::BrokerSettings withAcls;
  withAcls.security.authorizer = "StandardAuthorizer";
  config::BrokerSettings anonymousAdmin = withAcls;
  anonymousAdmin.security.superUsers.items = {"User:ANONYMOUS"};

  CHECK(checkAsSecureAs({}, open));
  CHECK(checkAsSecureAs({.hasAuthorizer = true}, withAcls));
  CHECK_FALSE(checkAsSecureAs({.hasAuthorizer = true}, open));
  CHECK_FALSE(checkAsSecureAs({.hasAuthorizer = true}, anonymousAdmin));
  CHECK_FALSE(checkAsSecureAs({.hasAuthorizer = true, .requiresLogin = true}, withAcls));
}

TEST_CASE("A copy from a later epoch is newer than one with a higher offset") {
  const std::string beforeRecovery = clusterCopyKey({}, {900, LeaderEpoch(1), 0});
  const std::string first = clusterCopyKey({}, {500, LeaderEpoch(2), 0});
  const std::string second = clusterCopyKey({}, {501, LeaderEpoch(2), 0});
  const std::vector<std::string> newestFirst = {second, first, beforeRecovery};
  CHECK(copiesByAge({{first}, {second}, {beforeRecovery}, {"stray"}}) == newestFirst);
}

}  // namespace mq::tier
