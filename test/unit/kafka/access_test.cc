// Sends every API of the table, in every version, with no ACLs and with exactly those that its row states.
#include <map>
#include <memory>
#include <set>
#include <tuple>

#include "kafka/apis.h"
#include "test_server.h"
#include "wire/consumer_group_heartbeat_request.h"
#include "wire/consumer_group_heartbeat_response.h"
#include "wire/create_acls_request.h"
#include "wire/create_acls_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_acls_request.h"
#include "wire/delete_acls_response.h"
#include "wire/messages.h"

namespace mq::kafka::test {
namespace {

using MessageOwner = std::unique_ptr<void, void (*)(void*)>;

// Gives each list one element and each string a value, so that the request names one resource of every kind.
void fillSample(const wire::Structure& structure, void* object, int16_t version) {
  for (const wire::Field& field : structure.fields) {
    const std::string_view name = field.name;
    if (!field.versions.contains(version) || (field.tag >= 0 && name != "includeConditions")) continue;
    void* at = static_cast<uint8_t*>(object) + field.offset;
    if (field.optional != nullptr) at = field.optional->emplace(at);
    if (field.array != nullptr) at = field.array->renew(at, 1);
    if (field.type == wire::Type::structure) fillSample(*field.structure, at, version);
    if (field.type == wire::Type::string) *static_cast<std::string*>(at) = "x";
    if (name == "acks") *static_cast<int16_t*>(at) = 1;
    if (name == "resourceType" || name == "resourceTypes") *static_cast<int8_t*>(at) = 2;
    if (name == "includeConditions") *static_cast<bool*>(at) = true;
  }
}

bool holdsDenial(const wire::Structure& structure, const void* object) {
  for (const wire::Field& field : structure.fields) {
    const std::string_view name = field.name;
    const void* at = static_cast<const uint8_t*>(object) + field.offset;
    if (name == "errorCode" || name == "partitionErrorCode") {
      if (kafkaName(*static_cast<const Error*>(at)).ends_with("_AUTHORIZATION_FAILED")) return true;
    } else if (field.type == wire::Type::structure && field.array != nullptr && field.optional == nullptr) {
      const auto* first = static_cast<const uint8_t*>(field.array->data(at));
      for (size_t i = 0; i < field.array->size(at); ++i)
        if (holdsDenial(*field.structure, first + (i * field.array->stride))) return true;
    }
  }
  return false;
}

bool isDeniedSample(Client& client, const Api& api, int16_t version) {
  const MessageOwner request(api.request.create(), api.request.destroy);
  fillSample(api.request.body, request.get(), version);
  Buffer payload;
  REQUIRE(
      wire::encodeRequestHeader({.requestApiKey = api.key, .requestApiVersion = version, .clientId = "test"}, payload));
  REQUIRE(wire::encodeFrom(api.request, request.get(), version, payload, nullptr));
  client.sendFrame(payload);

  const wire::Message& descriptor = **std::ranges::find_if(wire::allMessages(), [&](const wire::Message* message) {
    return message->kind == wire::MessageKind::response && message->number == api.key;
  });
  const Buffer frame = client.receive().value_or(Buffer());
  ByteReader reader(frame);
  REQUIRE(wire::decodeResponseHeader(api.key, version, reader));
  const MessageOwner response(descriptor.create(), descriptor.destroy);
  REQUIRE(wire::decodeInto(descriptor, reader, version, response.get()));
  return holdsDenial(descriptor.body, response.get());
}

std::vector<Setting> withAuthorizer(const char* allowEveryone) {
  return {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
          {"allow.everyone.if.no.acl.found", allowEveryone},
          {"auto.create.topics.enable", "false"},
          {"offsets.topic.num.partitions", "1"}};
}

// The cluster is open until this request, which covers every resource with an ACL and so closes it.
void grantOnly(Client& client, const Needs& needs) {
  using enum security::ResourceType;
  wire::CreateAclsRequest request;
  for (const auto& [type, operation] :
       {std::pair(topic, needs.topic), std::pair(group, needs.group), std::pair(transactionalId, needs.transaction),
        std::pair(cluster, needs.cluster)}) {
    const bool isNeeded = operation != security::Operation{};
    request.creations.push_back({.resourceType = static_cast<int8_t>(type),
                                 .resourceName = type == cluster ? "kafka-cluster" : "*",
                                 .principal = isNeeded ? "User:ANONYMOUS" : "User:another",
                                 .host = "*",
                                 .operation = static_cast<int8_t>(isNeeded ? operation : security::Operation::all),
                                 .permissionType = static_cast<int8_t>(metadata::AclPermission::allow)});
  }
  for (const auto& result : client.call(request, 3).results) REQUIRE(result.errorCode == Error::none);
}

}  // namespace

// The class of CVE-2025-30215: an administrative API that forgets to check access.
TEST_CASE("CVE class, API without authorization: every API refuses a client that has no ACL") {
  TestServer server(withAuthorizer("false"), 1);
  Client client(server);
  for (const Api& api : apis()) {
    if (api.needs.isOpen || api.needs.isFiltered) continue;
    CAPTURE(api.name);
    bool isDenied = false;  // a version that names topics by id, or has no error code, cannot show it
    for (int16_t version = api.versions.first; version <= api.versions.last; ++version)
      isDenied = isDeniedSample(client, api, version) || isDenied;
    CHECK(isDenied);
  }
}

TEST_CASE("Only the APIs that are needed to log in, and those of telemetry, are open to every client") {
  for (const Api& api : apis()) {
    CAPTURE(api.name);
    CHECK(api.needs.isOpen ==
          (api.name == "ApiVersions" || api.name.starts_with("Sasl") || api.name.contains("Telemetry")));
  }
}

TEST_CASE("The permissions in an API's row are enough for it") {
  using Operation = security::Operation;
  std::map<std::tuple<Operation, Operation, Operation, Operation>, std::vector<const Api*>> byNeeds;
  for (const Api& api : apis())
    if (!api.needs.isOpen)
      byNeeds[{api.needs.topic, api.needs.group, api.needs.transaction, api.needs.cluster}].push_back(&api);
  for (const auto& [key, rows] : byNeeds) {
    TestServer server(withAuthorizer("true"), 1);
    Client client(server);
    grantOnly(client, rows.front()->needs);
    for (const Api* api : rows) {
      for (int16_t version = api->versions.first; version <= api->versions.last; ++version) {
        CAPTURE(api->name);
        CAPTURE(version);
        CHECK_FALSE(isDeniedSample(client, *api, version));
      }
    }
  }
}

TEST_CASE("A regular expression subscribes a member only to the topics that it may describe") {
  TestServer server(withAuthorizer("true"), 1);
  Client client(server);
  const auto created = client.call(
      wire::CreateTopicsRequest{.topics = {{.name = "t-open", .numPartitions = 1, .replicationFactor = 1},
                                           {.name = "t-secret", .numPartitions = 1, .replicationFactor = 1}}},
      7);
  const wire::CreateAclsRequest closing{.creations = {{.resourceType = 2,
                                                       .resourceName = "t-secret",
                                                       .principal = "User:another",
                                                       .host = "*",
                                                       .operation = 3,
                                                       .permissionType = 3}}};
  REQUIRE(client.call(closing, 3).results.at(0).errorCode == Error::none);
  awaitCoordinator(client, "g");

  wire::ConsumerGroupHeartbeatRequest beat{
      .groupId = "g", .memberId = "m", .rebalanceTimeoutMs = 60000, .subscribedTopicRegex = "t-.*"};
  beat.topicPartitions.emplace();
  auto assigned = [&] {
    const auto response = client.call(beat, 1);
    REQUIRE(response.errorCode == Error::none);
    beat.memberEpoch = response.memberEpoch;
    std::set<TopicId> topics;
    if (response.assignment)
      for (const auto& topic : response.assignment->topicPartitions) topics.insert(topic.topicId);
    return topics;
  };
  CHECK(assigned() == std::set{created.topics.at(0).topicId});
  const wire::DeleteAclsRequest opening{.filters = {{.resourceTypeFilter = 1,
                                                     .resourceNameFilter = "t-secret",
                                                     .principalFilter = std::nullopt,
                                                     .hostFilter = std::nullopt,
                                                     .operation = 1,
                                                     .permissionType = 1}}};
  REQUIRE(client.call(opening, 3).filterResults.at(0).matchingAcls.size() == 1);
  CHECK(assigned().size() == 2);
}

}  // namespace mq::kafka::test
