// Reads Kafka's server.properties and translates it into mq's settings. Most keys have the same name in both. This file
// handles the rest: other names, listeners and the controller quorum, security keys, and keys without meaning in mq.
#include <algorithm>
#include <map>

#include "base/java_properties.h"
#include "base/text_file.h"
#include "config/http_api.h"
#include "config/java_security_keys.h"
#include "config/kafka_security.h"
#include "config/names.h"
#include "config/security_names.h"

namespace mq::config {
namespace {

// The keys that the translation reads, besides mq's own and kKafkaEquivalents.
constexpr std::string_view kTranslatedKeys[] = {"controller.listener.names", "controller.quorum.bootstrap.servers",
                                                "inter.broker.listener.name", "zookeeper.connect"};
// Variables count as lines from here on, which no file reaches.
constexpr size_t kFirstVariableLine = size_t{1} << 40;

// An ignored key as the operator sees it. Kafka ignores misspelt keys too, but they deserve a hint.
std::string ignoredKeyText(const std::string& key) {
  const Setting* ofTopic = find(topicTable(), key);
  std::string meant = ofTopic != nullptr ? std::string(ofTopic->broker) : nearest(key, brokerNames());
  if (meant.empty() || (ofTopic == nullptr && editDistance(key, meant) > 2)) return quoted(key);
  return fmt::format("{} (did you mean {}?)", quoted(key), meant);
}

// NAME://HOST:PORT. An item in mq's own syntax has no name here and is passed on whole.
struct KafkaListener {
  std::string name;  // in upper case, as Kafka compares it
  std::string address;

  std::string host() const { return address.substr(0, address.rfind(':')); }
  std::string port() const { return address.substr(address.rfind(':') + 1); }
  bool isWildcardHost() const { return host().empty() || host() == "[::]" || isWildcard(host()); }
  bool isLocalHost() const { return isWildcardHost() || host() == "[::1]" || isLoopback(lowerCase(host())); }
  std::string bindAddress() const { return address.starts_with(':') ? "0.0.0.0" + address : address; }
  std::string endpoint() const {
    return name.empty() || name == kDefaultListenerName ? bindAddress() : name + "=" + bindAddress();
  }
};

std::string upperListenerName(std::string_view name) {
  std::string upper(trimBlanks(name));
  for (char& c : upper) c = static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return upper;
}

// The last character of a UUID has four spare bits. Java ignores them, and widely copied IDs have some set.
std::string withoutSpareBits(std::string id) {
  constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  if (id.size() == 22 && id.find_first_not_of(kDigits) == std::string::npos)
    id.back() = kDigits[kDigits.find(id.back()) & 0x30U];
  return id;
}

class ServerProperties {
 public:
  ServerProperties(std::string path, const std::vector<JavaProperty>& properties, const StartInput& input,
                   std::span<const KafkaVariable> variables)
      : path_(std::move(path)), variables_(variables) {
    for (const auto& [name, value] : input.environment)
      if (name == kHostNameVariable) hostName_ = value;
    for (const JavaProperty& property : properties) left_.insert_or_assign(property.key, property);
    for (size_t line = kFirstVariableLine; const KafkaVariable& variable : variables) {
      JavaProperty property{variable.key, variable.value, line++};
      // Compose passes a variable that is not defined as an empty one, which must not turn security off.
      if (!variable.value.empty() || !asksForSecurity(variable.key, valueOf(variable.key)))
        left_.insert_or_assign(variable.key, std::move(property));
    }
  }

  FileSettings translate() && {
    readNode();
    narrowSecurityLists();
    readListeners();
    readQuorum();
    giveAddresses();
    readOtherKeys();
    return std::move(file_);
  }

 private:
  // Removes a key from those that are left. An absent key has line 0 and an empty value.
  JavaProperty take(const std::string& key) {
    auto node = left_.extract(key);
    return node.empty() ? JavaProperty{.key = key} : std::move(node.mapped());
  }
  std::string valueOf(const std::string& key) const {
    auto found = left_.find(key);
    return found == left_.end() ? "" : found->second.value;
  }
  std::string where(const JavaProperty& from) const {
    if (from.line >= kFirstVariableLine) return quoted(variables_[from.line - kFirstVariableLine].name);
    return fmt::format("{}:{}", path_, from.line);
  }
  void give(std::string name, std::string value, const JavaProperty& from) {
    file_.given.push_back({std::move(name), std::move(value), where(from), from.line});
  }
  void refuse(const JavaProperty& from, std::string text) {
    file_.problems.push_back({where(from), std::move(text), from.line});
  }

  void demand(SecurityDemand::Needs needs, const JavaProperty& from, std::string text) {
    file_.demands.push_back({needs, from.key, {where(from), std::move(text), from.line}});
  }

  void readNode() {
    if (JavaProperty roles = take("process.roles"); !roles.value.empty()) give("roles", roles.value, roles);

    nodeId_ = valueOf("node.id");
    if (JavaProperty id = take("broker.id"); id.line != 0 && id.value != "-1") {
      if (!nodeId_.empty() && nodeId_ != id.value) {
        refuse(id, fmt::format("broker.id ({}) differs from node.id ({}); remove one of them", quoted(id.value),
                               quoted(nodeId_)));
      }
      nodeId_ = id.value;
      give("node.id", id.value, id);
    }
    if (nodeId_.empty()) nodeId_ = std::to_string(BrokerSettings().nodeId);

    if (auto id = left_.find("cluster.id"); id != left_.end()) id->second.value = withoutSpareBits(id->second.value);
    // Kafka takes any text.
    if (const Complaint wrong = checkClusterId(valueOf("cluster.id")))
      file_.notices.push_back(fmt::format("{} is ignored: {}", where(take("cluster.id")), *wrong));

    JavaProperty directories = take("log.dirs");
    if (JavaProperty fallback = take("log.dir"); directories.value.empty()) directories = std::move(fallback);
    std::vector<std::string> paths = listItems(directories.value);
    if (paths.size() == 1) give("data.dir", paths.front(), directories);
    if (paths.size() > 1) give("log.dirs", directories.value, directories);
  }

  // Kafka's lists often offer old TLS versions beside what the clients use.
  void narrowSecurityLists() {
    for (auto& [key, property] : left_) {
      std::vector<std::string> items = listItems(property.value);
      const size_t given = items.size();
      if (key.ends_with("ssl.enabled.protocols")) items = listItems(withoutOldTlsVersions(property.value));
      if (items.empty() || items.size() == given) continue;
      property.value = joinList(items);
      file_.notices.push_back(fmt::format("{}: mq supports only {} of this list", quoted(key), quoted(property.value)));
    }
  }

  static std::vector<KafkaListener> listenersOf(const JavaProperty& property) {
    std::vector<KafkaListener> listeners;
    for (const std::string& item : listItems(property.value)) {
      size_t scheme = item.find("://");
      if (scheme == std::string::npos) {
        listeners.push_back({"", item});
      } else {
        listeners.push_back({upperListenerName(item.substr(0, scheme)), item.substr(scheme + 3)});
      }
    }
    return listeners;
  }

  using Protocols = std::map<std::string, std::string>;  // by listener name, both in upper case

  Protocols protocolsOf(const JavaProperty& mapKey) {
    Protocols protocols;
    for (const std::string& item : listItems(mapKey.value)) {
      const size_t colon = item.rfind(':');
      const std::string protocol = upperListenerName(item.substr(colon + 1));
      const auto entry = protocols.emplace(upperListenerName(item.substr(0, colon)), protocol).first;
      if (entry->second != protocol)
        refuse(mapKey, fmt::format("listener {} has two protocols; remove one of them", quoted(entry->first)));
    }
    return protocols;
  }

  // The listeners may come from another source or be the default, so entries without a listener here are passed on too.
  void giveProtocols(const JavaProperty& mapKey, const Protocols& written, Protocols used) {
    const auto isSecure = [](const auto& entry) {
      return entry.second != "PLAINTEXT" || entry.first.contains("SSL") || entry.first.contains("SASL");
    };
    const bool isUsedSecure = std::ranges::any_of(used, isSecure);
    bool isDeliberate = false;
    for (const auto& [name, protocol] : written) {
      isDeliberate |= securesAnotherName(name, protocol);
      if (protocolNamed(protocol) || securesAnotherName(name, protocol)) used.emplace(name, protocol);
    }
    if (isDeliberate && !written.contains("PLAINTEXT")) used.erase("PLAINTEXT");  // the map may have misspelt it
    std::vector<std::string> items;
    for (const auto& [name, protocol] : used) items.push_back(fmt::format("{}:{}", name, protocol));
    const JavaProperty& from = mapKey.line != 0 ? mapKey : listenersKey_.line != 0 ? listenersKey_ : advertisedKey_;
    Given map{mapKey.key, joinList(items), where(from), from.line};
    if (isDeliberate || (isUsedSecure && !mapKey.value.empty())) {
      file_.given.push_back(std::move(map));
    } else if (isUsedSecure) {
      file_.defaults.push_back(std::move(map));
    } else if (std::ranges::any_of(used, isSecure)) {
      file_.protocolsByName.push_back(std::move(map));
    }
  }

  void readListeners() {
    const JavaProperty mapKey = take("listener.security.protocol.map");
    const Protocols written = protocolsOf(mapKey);
    Protocols protocols = written;
    for (const char* name : {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}) protocols.emplace(name, name);
    std::vector<std::string> controllerNames;
    JavaProperty controllerNamesKey = take("controller.listener.names");
    for (const std::string& name : listItems(controllerNamesKey.value)) {
      controllerNames.push_back(upperListenerName(name));
      protocols.emplace(controllerNames.back(), "PLAINTEXT");
    }
    std::map<std::string, const JavaProperty*> used;  // listener names, with a key that uses each
    for (const std::string& name : controllerNames) used[name] = &controllerNamesKey;

    advertisedKey_ = take("advertised.listeners");
    if (advertisedKey_.value.empty() && !valueOf("advertised.host.name").empty()) {
      file_.notices.emplace_back(
          "clients are not sent to advertised.host.name; set advertised.listeners (KAFKA_ADVERTISED_LISTENERS) to "
          "PLAINTEXT://HOST:PORT");
    }
    listenersKey_ = take("listeners");
    for (const JavaProperty* key : {&advertisedKey_, &listenersKey_}) {
      bool isAdvertised = key == &advertisedKey_;
      for (KafkaListener& listener : listenersOf(*key)) {
        if (!listener.name.empty()) used[listener.name] = key;
        const bool isForClients = std::ranges::count(controllerNames, listener.name) == 0;
        const Result<Address> address = Address::parse(listener.bindAddress());
        if (isAdvertised && isForClients && address && !listener.name.empty() && key->line >= kFirstVariableLine)
          file_.advertisedByVariable.push_back({listener.name, *address});
        if (isForClients) {
          (isAdvertised ? advertised_ : listeners_).push_back(std::move(listener));
        } else if (listener.name == controllerNames.front()) {
          (isAdvertised ? advertisedController_ : controller_) = std::move(listener);
        }
      }
    }
    Protocols clientProtocols, ofClients = written;
    for (const auto& [name, key] : used) {
      auto protocol = protocols.find(name);
      if (protocol == protocols.end()) {
        refuse(*key, fmt::format("listener {} has no security protocol; add {}:PLAINTEXT to "
                                 "listener.security.protocol.map",
                                 quoted(name), quoted(name)));
      } else if (std::ranges::find(controllerNames, name) != controllerNames.end()) {
        readControllerProtocol(name, protocol->second, *key);
        ofClients.erase(name);
      } else {
        clientProtocols.insert(*protocol);
      }
    }
    // Kafka's default, which counts only on a SASL listener without a list of its own.
    const bool usesGeneralList = std::ranges::any_of(used, [&](const auto& listener) {
      return protocols[listener.first].starts_with("SASL") &&
             valueOf(fmt::format("{}{}.sasl.enabled.mechanisms", kListenerPrefix, lowerCase(listener.first))).empty();
    });
    if (valueOf("sasl.enabled.mechanisms") == nameOf(SaslMechanism::gssapi) && !usesGeneralList)
      file_.ignored.push_back(take("sasl.enabled.mechanisms").key);
    // Bitnami's image offers PLAIN to its users by default.
    if (const auto users = left_.find("client.users"); users != left_.end() && usesGeneralList)
      file_.defaults.push_back({"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", where(users->second)});
    giveProtocols(mapKey, ofClients, std::move(clientProtocols));
  }

  // The controller listener becomes the peer port, and its TLS settings get that port's prefix.
  void readControllerProtocol(const std::string& name, const std::string& protocol, const JavaProperty& from) {
    using enum SecurityDemand::Needs;
    if (protocol == "SSL") {
      give("peer.tls", "require", from);
    } else if (protocol != "PLAINTEXT") {
      demand(securePeers, from, fmt::format("listener {} uses {}", quoted(name), quoted(protocol)));
    }
    std::erase_if(left_, [&](const auto& entry) {
      const auto& [key, property] = entry;
      std::optional<PrefixedName> split = splitPrefix(key);
      if (!split || !isSameListener(split->listener, name)) return false;
      if (protocol == "SSL" && split->row->name.starts_with("ssl.")) {
        give(fmt::format("{}{}", kPeerPrefix, split->row->name), property.value, property);
        return true;
      }
      if (asksForSecurity(key, property.value)) demand(securePeers, property, "this secures the controller listener");
      file_.ignored.push_back(property.line >= kFirstVariableLine ? where(property) : quoted(key));
      return true;
    });
  }

  // Whether HOST:PORT is this node's controller listener.
  bool isOwnController(const KafkaListener& server) const {
    if (advertisedController_ && advertisedController_->address == server.address) return true;
    if (!controller_ || controller_->port() != server.port()) return false;
    std::string host = server.host();
    return host == controller_->host() || host == "localhost" || host == "127.0.0.1" || host == "[::1]";
  }

  void readQuorum() {
    JavaProperty voters = take("controller.quorum.voters");
    JavaProperty servers = take("controller.quorum.bootstrap.servers");
    std::vector<std::string> addresses = listItems(servers.value);
    bool hasOwnKey = !valueOf("controllers").empty();
    if (voters.value.empty() && !hasOwnKey && !addresses.empty()) {
      if (addresses.size() != 1 || !isOwnController({"", addresses.front()})) {
        refuse(servers,
               "controller.quorum.bootstrap.servers lists other nodes, and mq needs their node IDs; add "
               "controller.quorum.voters=ID@HOST:PORT,... with all controllers");
        return;
      }
      voters = servers;
      voters.value = nodeId_ + "@" + addresses.front();
    }
    if (!voters.value.empty()) give("controllers", voters.value, voters);
    for (const std::string& voter : listItems(hasOwnKey ? valueOf("controllers") : voters.value)) {
      isClustered_ = true;
      voters_.push_back({"", voter.substr(voter.find('@') + 1)});
      if (voter.starts_with(nodeId_ + "@")) voter_ = KafkaListener{"", voter.substr(nodeId_.size() + 1)};
    }
    file_.isSoleVoter = !hasOwnKey && voter_ && voters_.size() == 1;
    if (!isClustered_ && !valueOf("zookeeper.connect").empty()) {
      file_.notices.emplace_back(
          "mq does not use ZooKeeper, so this node runs alone and shares no topics with other brokers; to form a "
          "cluster, set controller.quorum.voters (KAFKA_CONTROLLER_QUORUM_VOTERS) on every node, and start all with "
          "new data directories; the present ones keep their records");
    }
  }

  // Port 9093, unless a controller on this host or a listener has it. Then the port follows from the listener's, so
  // that several brokers on one host get different ones.
  std::string freePeerAddress(const KafkaListener& listener) const {
    constexpr int kPortDistance = 1000;
    const auto hostOf = [](const KafkaListener& at) {
      return at.isWildcardHost() || at.host() == "127.0.0.1" || at.host() == "[::1]" ? "localhost"
                                                                                     : lowerCase(at.host());
    };
    const auto isTaken = [&](const std::string& port) {
      return std::ranges::count(listeners_.empty() ? advertised_ : listeners_, port, &KafkaListener::port) > 0 ||
             std::ranges::any_of(voters_, [&](const KafkaListener& voter) {
               return voter.port() == port && hostOf(voter) == hostOf(listener);
             });
    };
    std::string port = "9093";
    const Result<Address> own = Address::parse(listener.bindAddress());
    for (int next = own ? own->port : 0; isTaken(port);) port = std::to_string(next += kPortDistance);
    return KafkaListener{"", listener.host() + ":" + port}.bindAddress();
  }

  // The name under which other machines find this one. Empty: unknown.
  std::string ownHost() const {
    return voter_ && (!voter_->isLocalHost() || hostName_.empty()) ? voter_->host() : hostName_;
  }

  // Kafka advertises the machine's name for a listener without a host. A node without a cluster needs none, because it
  // advertises the address that the client has connected to.
  void completeAdvertised() {
    for (const KafkaListener& listener : listeners_) {
      const bool isAdvertised = std::ranges::count(advertised_, listener.name, &KafkaListener::name) > 0;
      if (!isAdvertised && !listener.name.empty()) advertised_.push_back({listener.name, ":" + listener.port()});
    }
    std::erase_if(advertised_, [&](const KafkaListener& advertised) {
      const auto bound = std::ranges::find(listeners_, advertised.name, &KafkaListener::name);
      const bool isOnAllHosts = bound != listeners_.end() ? bound->isWildcardHost() : listenersKey_.line == 0;
      return advertised.host().empty() && !(isOnAllHosts && isClustered_ && !ownHost().empty());
    });
    for (KafkaListener& advertised : advertised_) {
      if (!advertised.host().empty()) continue;
      advertised.address.insert(0, ownHost());
      if (voter_ && voter_->host() == ownHost()) continue;
      file_.notices.push_back(fmt::format(
          "listener {} has no advertised host, so it defaults to {}; if clients cannot resolve that name, set "
          "advertised.listeners (KAFKA_ADVERTISED_LISTENERS)",
          quoted(advertised.name), quoted(advertised.address)));
    }
  }

  // The listener through which Kafka's brokers would reach this one. There must be one listener.
  KafkaListener interBrokerListener() const {
    std::vector<KafkaListener> known = advertised_;
    known.insert(known.end(), listeners_.begin(), listeners_.end());
    std::string name = valueOf("inter.broker.listener.name");
    if (name.empty()) name = valueOf("security.inter.broker.protocol");
    auto found = std::ranges::find(known, name.empty() ? "PLAINTEXT" : upperListenerName(name), &KafkaListener::name);
    if (found == known.end()) found = std::ranges::find(known, false, &KafkaListener::isLocalHost);
    KafkaListener listener = found == known.end() ? known.front() : *found;
    // A controller on another machine cannot connect to a loopback address.
    const auto bound = std::ranges::find(listeners_, listener.name, &KafkaListener::name);
    if (listener.isLocalHost() && (bound == listeners_.end() || bound->isWildcardHost()) && !hostName_.empty() &&
        !std::ranges::any_of(voters_, &KafkaListener::isLocalHost))
      listener.address = hostName_ + ":" + listener.port();
    return listener;
  }

  void giveAddresses() {
    completeAdvertised();
    auto endpoints = [](const std::vector<KafkaListener>& listeners) {
      std::vector<std::string> texts(listeners.size());
      std::ranges::transform(listeners, texts.begin(), &KafkaListener::endpoint);
      return joinList(texts);
    };
    if (listenersKey_.line != 0) give("listeners", endpoints(listeners_), listenersKey_);
    if (advertisedKey_.line != 0) {
      give("advertised.listeners", endpoints(advertised_), advertisedKey_);
    } else if (!advertised_.empty()) {
      file_.defaults.push_back(
          {"advertised.listeners", endpoints(advertised_), where(listenersKey_), listenersKey_.line});
    }

    if (controller_) {
      give("peer.listen", controller_->bindAddress(), listenersKey_);
    } else if (isClustered_ && !left_.contains("peer.listen") && !(advertised_.empty() && listeners_.empty())) {
      // Kafka's brokers replicate through a client listener, but every mq node has a port for its peers.
      const KafkaListener listener = interBrokerListener();
      if (listener.name.empty() && !voter_) return;
      std::string address = voter_ ? voter_->address : freePeerAddress(listener);
      give("peer.listen", address, advertised_.empty() || advertisedKey_.line == 0 ? listenersKey_ : advertisedKey_);
      file_.notices.push_back(
          fmt::format("{} has no listener for other mq nodes, so peer.listen defaults to {}", path_, quoted(address)));
    }
  }

  // These come last, so a setting under mq's own name overrides its translated equivalent.
  void readOtherKeys() {
    for (const auto& [key, property] : left_) {
      bool isUnlimitedQueue = key == "queued.max.request.bytes" && (property.value == "-1" || property.value == "0");
      // Kafka's files leave a security key empty to turn it off.
      bool isOff = property.value.empty() && asksForSecurity(key, "any");
      isOff |= key.starts_with("delegation.token.") && key.ends_with(".ms");  // only the secret key turns them on
      if (!property.hasSeparator || key.empty()) {
        refuse(property, "the line is not KEY=VALUE");  // not quoted: it may be the rest of a password
      } else if (isOff) {
        file_.ignored.push_back(quoted(key));
      } else if ((meaningOf(key).row != nullptr && !isUnlimitedQueue) || isInLinkTable(key)) {
        give(key, property.value, property);
      } else if (const auto needs = needsOfKey(key, property.value)) {
        demand(*needs, property, "this asks for security");
        if (*needs != SecurityDemand::Needs::login)  // the caller creates the users of a login key
          file_.ignored.push_back(property.line >= kFirstVariableLine ? where(property) : quoted(key));
      } else if (key.starts_with("ssl.") && key.ends_with(".credentials")) {
        refuse(property,
               "the file is not readable in /etc/kafka/secrets; mount it there, or replace _CREDENTIALS with _PASSWORD "
               "in the name and give the password itself");
      } else if (key == "create.topic.policy.class.name" || key == "alter.config.policy.class.name") {
        refuse(property, fmt::format("{} names a Java policy, which this broker cannot load; declare its rules as "
                                     "limits and remove the setting; see: mq help teams",
                                     key));
      } else if (asksForSecurity(key, property.value)) {
        refuse(property, fmt::format("{} is a security setting that mq does not have; correct its name, or remove it "
                                     "to run without that protection",
                                     ignoredKeyText(key)));
      } else if (key.starts_with("confluent.balancer.") || key.starts_with("cruise.control.") ||
                 (key == "metric.reporters" && property.value.contains("cruisecontrol"))) {
        file_.ignored.push_back(quoted(key) + " (the controller moves replicas by itself unless balance.mode is off)");
      } else if (key != "client.passwords" || !left_.contains("client.users")) {
        file_.ignored.push_back(property.line >= kFirstVariableLine ? where(property)
                                : isUnlimitedQueue                  ? key
                                                                    : ignoredKeyText(key));
      }
    }
  }

  std::string path_;
  std::span<const KafkaVariable> variables_;
  std::string hostName_;
  std::map<std::string, JavaProperty> left_;  // not translated yet; of a repeated key the last
  FileSettings file_;
  std::string nodeId_;
  JavaProperty listenersKey_;
  JavaProperty advertisedKey_;
  std::vector<KafkaListener> listeners_;  // for clients
  std::vector<KafkaListener> advertised_;
  std::optional<KafkaListener> controller_;
  std::optional<KafkaListener> advertisedController_;
  std::optional<KafkaListener> voter_;  // this node among the controllers
  std::vector<KafkaListener> voters_;
  bool isClustered_ = false;
};

bool isKafkaOnly(const JavaProperty& property) {
  if (property.value.starts_with('"') || property.value.starts_with('\'') || property.value.starts_with('['))
    return false;
  return !equivalentOfKafkaKey(property.key).empty() || property.key == "log.dirs" ||
         (property.key == "listeners" && property.value.contains("://"));
}

Result<std::vector<JavaProperty>> propertiesOfFile(std::string_view bytes) {
  const Result<std::string> text = decodeTextFile(bytes, InvalidUtf8::latin1);
  return text ? parseJavaProperties(*text) : text.failure();
}

}  // namespace

std::string_view equivalentOfKafkaKey(std::string_view key) {
  for (auto [kafka, ours] : kKafkaEquivalents) {
    if (key == kafka) return ours;
  }
  return {};
}

std::optional<FileSettings> readServerProperties(const StartInput& input, std::span<const KafkaVariable> variables) {
  const std::string& path = input.tomlPath;
  std::string name = lowerCase(path);
  if (name.ends_with(".toml")) return std::nullopt;
  bool isNamedSo = name.ends_with(".properties");
  const Result<std::vector<JavaProperty>> properties = propertiesOfFile(input.toml);
  if (!isNamedSo && !(properties && std::ranges::any_of(*properties, isKafkaOnly))) return std::nullopt;
  if (!properties) return FileSettings{.problems = {Problem{path, "the file " + properties.failure().message}}};
  return ServerProperties(path, *properties, input, variables).translate();
}

FileSettings readKafkaVariables(const StartInput& input, std::span<const KafkaVariable> variables) {
  return ServerProperties("the environment", {}, input, variables).translate();
}

Result<std::vector<KafkaVariable>> linesOfProperties(const std::string& path, std::string_view bytes) {
  const Result<std::vector<JavaProperty>> properties = propertiesOfFile(bytes);
  if (!properties) return properties.failure();
  std::vector<KafkaVariable> lines;
  for (const JavaProperty& property : *properties)
    lines.push_back({fmt::format("{}:{}", path, property.line), property.key, property.value});
  return lines;
}

bool isKnownKafkaKey(std::string_view key) {
  return meaningOf(key).row != nullptr || !equivalentOfKafkaKey(key).empty() ||
         std::ranges::count(kTranslatedKeys, key) > 0 || asksForSecurity(key, "any");
}

}  // namespace mq::config
