#include <string>

#include <doctest/doctest.h>

#include "config/broker_settings.h"

namespace mq::config {
namespace {

const std::string kCombinedNode =
    "# One node, as Kafka 4 ships it\n"
    "process.roles=broker,controller\nnode.id=4\ncontroller.quorum.bootstrap.servers=localhost:9093\n"
    "listeners=PLAINTEXT://:9092,CONTROLLER://:9093\ncontroller.listener.names=CONTROLLER\n"
    "advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\n"
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL\n"
    "num.io.threads=8\nsocket.send.buffer.bytes=102400\nlog.dirs = /var/lib/logs \nlog.retention.hours=2\n";

BrokerConfig loadedFile(const std::string& bytes, const std::string& path = "server.properties") {
  auto loaded = BrokerConfig::load({.tomlPath = path, .toml = bytes});
  if (!loaded) FAIL(loaded.error().front().toString());
  return *loaded;
}

std::string refusalOfExtraLine(const std::string& line) {
  auto loaded = BrokerConfig::load({.tomlPath = "server.properties", .toml = kCombinedNode + line});
  return loaded ? "" : loaded.error().front().toString();
}

std::string asWindowsUtf16(const std::string& ascii) {
  std::string bytes = "\xff\xfe";
  for (char c : ascii) bytes += c == '\n' ? std::string("\r\0\n\0", 4) : std::string{c, '\0'};
  return bytes;
}

TEST_CASE("server.properties: Kafka's keys are translated, and those without effect are listed once") {
  BrokerConfig config = loadedFile(kCombinedNode + "log.retention.byte=5\n");
  const BrokerSettings& settings = config.settings();
  CHECK(settings.nodeId == 4);
  CHECK(settings.dataDir == "/var/lib/logs");
  CHECK(settings.topicDefaults.retentionMs == 7200000);
  CHECK(settings.controllers.at(0).toString() == "4@localhost:9093");
  CHECK(settings.peerListen.at(0).toString() == "0.0.0.0:9093");
  CHECK(settings.listeners.size() == 1);
  CHECK(settings.advertised.at(0).toString() == "localhost:9092");
  REQUIRE(config.notices().size() == 1);
  CHECK(config.notices()[0].ends_with(
      ": log.retention.byte (did you mean log.retention.bytes?), num.io.threads, socket.send.buffer.bytes"));
}

TEST_CASE("server.properties: a broker without the controller role gets a peer address") {
  BrokerSettings settings =
      loadedFile(
          "process.roles=broker\nbroker.id=7\ncontroller.quorum.voters=1@c:9093\nlisteners=plaintext://b7:9092\n")
          .settings();
  CHECK(settings.nodeId == 7);
  CHECK_FALSE(settings.roles.controller);
  CHECK(settings.peerListen.at(0).toString() == "b7:9093");
}

TEST_CASE("configuration files: encoding, line ends and name do not change the result") {
  BrokerSettings expected = loadedFile(kCombinedNode).settings();
  CHECK(loadedFile(asWindowsUtf16(kCombinedNode)).settings() == expected);
  const auto unmarked =
      BrokerConfig::load({.tomlPath = "server.properties", .toml = asWindowsUtf16(kCombinedNode).substr(2)});
  REQUIRE_FALSE(unmarked);
  CHECK(unmarked.error().front().toString().contains("UTF-16 without a byte order mark"));
  CHECK(loadedFile("# caf\xe9\n" + kCombinedNode, "-").settings() == expected);
  CHECK(loadedFile(asWindowsUtf16("log.roll.ms = '2h'\n"), "mq.toml").settings().topicDefaults.segmentMs == 7200000);
}

TEST_CASE("server.properties: what mq cannot honour stops the start, and no secret is printed") {
  for (const char* line : {"listener.security.protocol.map=CONTROLLER:SASL_SSL", "principal.builder.class=x",
                           "ssl.engine.factory.class=hunter2", "listener.name.a.plain.sasl.jaas.config=hunter2",
                           "broker.id=5", "controller.quorum.bootstrap.servers=other:9093", "hunter2"}) {
    CAPTURE(line);
    std::string refusal = refusalOfExtraLine(line);
    CHECK(refusal.starts_with("server.properties:"));
    CHECK_FALSE(refusal.contains("hunter2"));
  }
  CHECK(refusalOfExtraLine(
            "security.inter.broker.protocol=PLAINTEXT\nauthorizer.class.name=\nqueued.max.request.bytes=-1")
            .empty());
}

}  // namespace
}  // namespace mq::config
