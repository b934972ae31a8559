#include <doctest/doctest.h>

#include "../wire/vectors.h"
#include "batches.h"
#include "kafka/apis.h"

namespace mq::kafka::test {
namespace {

TEST_CASE("Admission: a burst of each request with a large response is answered, though half of its clients leave") {
  TestServer server;
  Client other(server);
  const std::string topic = createTopic(other, 100);
  for (const Api& api : apis()) {
    const auto isPart = [&](const char* word) { return api.name.contains(word); };
    if (std::ranges::none_of(std::array{"List", "Describe", "Metadata", "Fetch"}, isPart)) continue;
    INFO(api.name);
    Buffer payload;
    REQUIRE(wire::encodeRequestHeader(
        {.requestApiKey = api.key, .requestApiVersion = api.versions.first, .correlationId = 7, .clientId = "burst"},
        payload));
    REQUIRE(wire::encodeFrom(api.request, wire::makeAny(api.request).get(), api.versions.first, payload, nullptr));
    std::vector<Client> staying;
    for (int count = 0; count < 40; ++count) {
      Client(server).sendFrame(payload);
      staying.emplace_back(server).sendFrame(payload);
    }
    CHECK(produce(other, topic, 0, batchOf({"a"})).errorCode == Error::none);
    for (Client& client : staying) REQUIRE(client.receive(60s).has_value());
  }
}

}  // namespace
}  // namespace mq::kafka::test
