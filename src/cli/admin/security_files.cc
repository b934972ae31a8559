#include "cli/admin/security_files.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/address.h"
#include "base/escape.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "runtime/certificates.h"

namespace mq::cli {
namespace {

bool isLoopbackHost(const std::string& host) {
  return host == "localhost" || host == "::1" || (isIpAddress(host) && host.starts_with("127."));
}

SecureNode parseSecureNode(const std::string& word, const std::vector<SecureNode>& earlier, bool isBroker) {
  constexpr int kFirstPort = 9092, kPortStep = 100;
  static const RE2 form(R"((?:(\d{1,9})@)?(?:\[([0-9a-fA-F:.]+)\]|(\w[\w.-]{0,252}))(?::(\d{1,5}))?(?::(\d{1,5}))?)");
  std::string id, address6, name, port, peerPort;
  if (!RE2::FullMatch(word, form, &id, &address6, &name, &port, &peerPort) || (name.empty() && !isIpAddress(address6)))
    fail(exitUsage, "{} is not [ID@]HOST[:PORT[:PEER-PORT]]; write an IPv6 address in brackets", quoteShort(word));
  if (!isBroker && !peerPort.empty())
    fail(exitUsage, "{} is not [ID@]HOST[:PEER-PORT]; a dedicated controller has no port for clients",
         quoteShort(word));
  if (!isBroker) std::swap(port, peerPort);
  SecureNode node{.id = 1, .host = address6 + name};
  if (node.host.find_first_not_of("0:.") == std::string::npos)
    fail(exitUsage, "{} is a wildcard address; give the name under which clients reach the node", quoteShort(word));
  if (node.host.ends_with('.')) node.host.pop_back();
  int clientPort = kFirstPort;
  for (const SecureNode& other : earlier) {
    node.id = std::max(node.id, other.id + 1);
    if (other.host == node.host)
      clientPort = std::max(clientPort, (other.port != 0 ? other.port : other.peerPort - 1) + kPortStep);
  }
  if (!id.empty()) node.id = std::stoi(id);
  if (!port.empty()) clientPort = std::stoi(port);
  const int otherPort = peerPort.empty() ? clientPort + 1 : std::stoi(peerPort);
  const auto isPort = [](int number) { return number >= 1 && number <= UINT16_MAX; };
  if (!isPort(otherPort) || (isBroker && (!isPort(clientPort) || clientPort == otherPort)))
    fail(exitUsage, "{} needs {} from 1 to {}", quoteShort(word), isBroker ? "two different ports" : "a port",
         UINT16_MAX);
  if (isBroker) node.port = static_cast<uint16_t>(clientPort);
  node.peerPort = static_cast<uint16_t>(otherPort);
  return node;
}

}  // namespace

std::string SecureNode::folder() const { return fmt::format("node-{}", id); }

std::vector<std::string> SecureNode::certificateHosts() const {
  std::vector<std::string> hosts = {host};
  for (const char* other : {"localhost", "127.0.0.1", "::1"}) {
    if (isLoopbackHost(host) && host != other) hosts.emplace_back(other);
  }
  return hosts;
}

void addSecureNodes(const std::vector<std::string>& words, std::vector<SecureNode>& nodes, bool areBrokers) {
  for (const std::string& list : words) {
    for (const std::string& word : splitAt(list, ',')) {
      const SecureNode node = parseSecureNode(word, nodes, areBrokers);
      for (const SecureNode& other : nodes) {
        auto uses = [&](uint16_t port) {
          return port != 0 && other.host == node.host && (other.port == port || other.peerPort == port);
        };
        if (other.id == node.id || uses(node.port) || uses(node.peerPort)) {
          fail(exitUsage, "{} has the id or a port of node {} ({} with ports {} and {})", quoteShort(word), other.id,
               other.host, other.port, other.peerPort);
        }
      }
      nodes.push_back(node);
    }
  }
}

std::string nodeSettingsText(const SecureNode& node, const NodeSettingsInput& input) {
  // Debian resolves a machine's own name to a loopback address, so a node that has a name listens on all addresses.
  const std::string bindHost = isLoopbackHost(node.host) || isIpAddress(node.host) ? node.host : "0.0.0.0";
  const bool isController = std::ranges::count(input.controllers, node.id, &SecureNode::id) > 0;
  std::vector<std::string> voters;
  voters.reserve(input.controllers.size());
  for (const SecureNode& voter : input.controllers)
    voters.push_back(jsonText(fmt::format("{}@{}", voter.id, Address{voter.host, voter.peerPort}.toString())));
  std::string peerAdvertise;
  if (!isController && bindHost != node.host)
    peerAdvertise = fmt::format("\npeer.advertise = \"{}:{}\"", node.host, node.peerPort);
  auto path = [&](std::string_view name) { return jsonText(fmt::format("{}/{}", input.filesAt, name)); };

  std::string text =
      fmt::format("# A secured node. The manual page mq-security(7) explains these settings.\nnode.id = {}\n", node.id);
  if (!isController) text += "roles = [\"broker\"]\n";
  if (node.port == 0) text += "roles = [\"controller\"]\n";
  text += fmt::format("data.dir = {}\n", jsonText(input.dataDir));
  const std::string peers = fmt::format(R"(
# Nodes accept each other by certificates of a separate CA.
controllers = [{}]
peer.listen = "{}"{}
peer.tls = "require"
peer.ssl.keystore.location = {}
peer.ssl.truststore.location = {}
)",
                                        fmt::join(voters, ", "), Address{bindHost, node.peerPort}.toString(),
                                        peerAdvertise, path("peer.pem"), path("peer-ca.pem"));
  if (node.port == 0) return text + peers;
  text += fmt::format(
      R"(
# Clients connect with TLS and log in with SASL.
listeners = ["SECURE={listen}"]
advertised.listeners = ["SECURE={advertised}"]
listener.security.protocol.map = ["SECURE:SASL_SSL"]
sasl.enabled.mechanisms = ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"]
ssl.keystore.location = {server}
# These two apply to a listener that asks for client certificates.
ssl.truststore.location = {authority}
ssl.principal.mapping.rules = 'RULE:^CN=([^,]+)$/$1/,DEFAULT'

# Users may do only what their ACLs allow.
authorizer.class.name = "StandardAuthorizer"
super.users = "User:{admin}"
bootstrap.admin.file = {adminFile}
{peers}
# These lines turn on the JSON API and the console, with TLS and the same logins. Each node of a host needs its own port.
# http.listen = "{httpListen}"
# http.tls = true
# http.api.enable = true
# http.metrics.login.required = true
)",
      fmt::arg("listen", Address{bindHost, node.port}.toString()),
      fmt::arg("httpListen", Address{bindHost, 9644}.toString()),
      fmt::arg("advertised", Address{node.host, node.port}.toString()), fmt::arg("server", path("server.pem")),
      fmt::arg("authority", path("ca.pem")), fmt::arg("admin", input.admin), fmt::arg("adminFile", path("first-admin")),
      fmt::arg("peers", peers));
  return text;
}

Profile adminProfile(const std::vector<SecureNode>& nodes, const std::string& authorityPath, const std::string& user,
                     const std::string& password) {
  Profile profile{.properties = {{"security.protocol", "SASL_SSL"},
                                 {"ssl.ca.location", authorityPath},
                                 {"sasl.mechanism", "SCRAM-SHA-512"},
                                 {"sasl.username", user},
                                 {"sasl.password", password}}};
  for (const SecureNode& node : nodes)
    if (node.port != 0)
      profile.brokers += (profile.brokers.empty() ? "" : ",") + Address{node.host, node.port}.toString();
  return profile;
}

std::string librdkafkaSettingsText(const Profile& profile) {
  std::string text = fmt::format("bootstrap.servers={}\n", profile.brokers);
  for (const auto& [key, value] : profile.properties) text += fmt::format("{}={}\n", key, value);
  return text;
}

std::string javaSettingsText(const Profile& profile) {
  const auto& given = profile.properties;
  std::string authorityPath = given.at("ssl.ca.location");
  RE2::GlobalReplace(&authorityPath, R"(\\)", R"(\\\\)");
  return fmt::format(R"(bootstrap.servers={}
security.protocol={}
ssl.truststore.type=PEM
ssl.truststore.location={}
sasl.mechanism={}
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="{}" password="{}";
)",
                     profile.brokers, given.at("security.protocol"), authorityPath, given.at("sasl.mechanism"),
                     given.at("sasl.username"), given.at("sasl.password"));
}

}  // namespace mq::cli
