// Reads Kafka's server.properties and translates it into mq's settings. Most keys have the same name in both. This file
// handles the rest: other names, listeners and the controller quorum, security keys, and keys without meaning in mq.
#include <algorithm>
#include <map>

#include "base/java_properties.h"
#include "base/text_file.h"
#include "config/java_security_keys.h"
#include "config/names.h"
#include "config/security_names.h"

namespace mq::config {
namespace {

// The keys that the translation reads, besides mq's own and kKafkaEquivalents.
constexpr std::string_view kTranslatedKeys[] = {"controller.listener.names", "controller.quorum.bootstrap.servers",
                                                "inter.broker.listener.name", "zookeeper.connect"};
// Variables count as lines from here on, which no file reaches.
constexpr size_t kFirstVariableLine = size_t{1} << 40;

// Keys that configure encryption, authentication, authorization or an access policy. One that mq does not have stops
// the start.
constexpr std::string_view kSecurityPrefixes[] = {"ssl.",
                                                  "sasl.",
                                                  "security.",
                                                  "authorizer.",
                                                  "super.users",
                                                  "allow.everyone.if.no.acl.found",
                                                  "principal.builder.",
                                                  "delegation.token.",
                                                  "create.topic.policy.",
                                                  "alter.config.policy.",
                                                  "connections.max.reauth.ms",
                                                  "max.connections.per.ip.overrides",
                                                  "config.providers"};
// Values of such keys, in lower case, that ask for nothing.
constexpr std::pair<std::string_view, std::string_view> kSecurityOff[] = {
    {"security.inter.broker.protocol", "plaintext"},
    {"security.protocol", "plaintext"},
    {"ssl.client.auth", "none"},
    {"connections.max.reauth.ms", "0"},
    {"ssl.endpoint.identification.algorithm", "https"},
};

// Keys for Kerberos, which no listener can enable, and for the logins of Kafka's brokers to each other.
constexpr std::string_view kBrokerLoginPrefixes[] = {"sasl.client.",
                                                     "sasl.kerberos.",
                                                     "sasl.login.",
                                                     "sasl.mechanism.",
                                                     "sasl.oauthbearer.assertion.",
                                                     "sasl.oauthbearer.client.",
                                                     "sasl.oauthbearer.jwt.retriever.",
                                                     "sasl.oauthbearer.scope",
                                                     "sasl.oauthbearer.token."};

// Whether a key only selects a Java class for something that mq has built in, or says how brokers log in to each other.
bool isJavaLoginDetail(std::string_view key, std::string_view value) {
  if (key.ends_with("sasl.jaas.config")) {
    return value.contains(".ScramLoginModule") ||
           (value.contains(".OAuthBearerLoginModule") && !value.contains("unsecured"));
  }
  return isJavaSecurityDetail(key, value) ||
         std::ranges::any_of(kBrokerLoginPrefixes, [&](std::string_view prefix) { return key.starts_with(prefix); });
}

bool asksForSecurity(std::string_view key, std::string_view value) {
  if (key.starts_with(kListenerPrefix)) {  // listener.name.NAME.KEY, or listener.name.NAME.MECHANISM.sasl.KEY
    const size_t nameEnd = key.find('.', kListenerPrefix.size()), sasl = key.find(".sasl.", nameEnd);
    key.remove_prefix((sasl != key.npos ? sasl : nameEnd) + 1);
  }
  if (value.empty() || isJavaLoginDetail(key, value)) return false;
  for (auto [name, off] : kSecurityOff) {
    if (key == name && lowerCase(value) == off) return false;
  }
  return std::ranges::any_of(kSecurityPrefixes, [&](std::string_view prefix) { return key.starts_with(prefix); });
}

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
  ServerProperties(std::string path, const std::vector<JavaProperty>& properties,
                   std::span<const KafkaVariable> variables)
      : path_(std::move(path)), variables_(variables) {
    for (const JavaProperty& property : properties) left_.insert_or_assign(property.key, property);
    for (size_t line = kFirstVariableLine; const KafkaVariable& variable : variables)
      left_.insert_or_assign(variable.key, JavaProperty{variable.key, variable.value, line++});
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

  // Kafka's lists often offer old TLS versions or Kerberos beside what the clients use.
  void narrowSecurityLists() {
    for (auto& [key, property] : left_) {
      std::vector<std::string> items = listItems(property.value);
      const size_t given = items.size();
      if (key.ends_with("ssl.enabled.protocols")) items = listItems(withoutOldTlsVersions(property.value));
      if (key.ends_with("sasl.enabled.mechanisms")) std::erase(items, "GSSAPI");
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

  void readListeners() {
    std::map<std::string, std::string> protocols;
    for (const char* name : {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}) protocols[name] = name;
    std::vector<std::string> controllerNames;
    JavaProperty controllerNamesKey = take("controller.listener.names");
    for (const std::string& name : listItems(controllerNamesKey.value)) {
      controllerNames.push_back(upperListenerName(name));
      protocols.emplace(controllerNames.back(), "PLAINTEXT");
    }
    const JavaProperty mapKey = take("listener.security.protocol.map");
    for (const std::string& item : listItems(mapKey.value)) {
      size_t colon = item.rfind(':');
      protocols[upperListenerName(item.substr(0, colon))] = upperListenerName(item.substr(colon + 1));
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
        if (isAdvertised && listener.host().empty()) continue;  // Kafka's way to say "this host"
        if (isForClients) {
          (isAdvertised ? advertised_ : listeners_).push_back(std::move(listener));
        } else if (listener.name == controllerNames.front()) {
          (isAdvertised ? advertisedController_ : controller_) = std::move(listener);
        }
      }
    }
    std::vector<std::string> clientProtocols;
    bool isSecured = false;
    for (const auto& [name, key] : used) {
      auto protocol = protocols.find(name);
      if (protocol == protocols.end()) {
        refuse(*key, fmt::format("listener {} has no security protocol; add {}:PLAINTEXT to "
                                 "listener.security.protocol.map",
                                 quoted(name), quoted(name)));
      } else if (std::ranges::find(controllerNames, name) != controllerNames.end()) {
        readControllerProtocol(name, protocol->second, *key);
      } else {
        clientProtocols.push_back(name + ":" + protocol->second);
        isSecured |= protocol->second != "PLAINTEXT" || name.contains("SSL") || name.contains("SASL");
      }
    }
    // Kafka's default, which counts only on a SASL listener without a list of its own.
    const bool usesGeneralList = std::ranges::any_of(used, [&](const auto& listener) {
      return protocols[listener.first].starts_with("SASL") &&
             valueOf(fmt::format("{}{}.sasl.enabled.mechanisms", kListenerPrefix, lowerCase(listener.first))).empty();
    });
    if (valueOf("sasl.enabled.mechanisms") == "GSSAPI" && !usesGeneralList)
      file_.ignored.push_back(take("sasl.enabled.mechanisms").key);
    if (isSecured) give(mapKey.key, joinList(clientProtocols), mapKey.line != 0 ? mapKey : listenersKey_);
  }

  // The controller listener becomes the peer port, and its TLS settings get that port's prefix.
  void readControllerProtocol(const std::string& name, const std::string& protocol, const JavaProperty& from) {
    if (protocol == "PLAINTEXT") return;
    if (protocol != "SSL") {
      refuse(from, fmt::format("listener {} uses {}, but mq nodes authenticate each other with certificates; use SSL",
                               quoted(name), quoted(protocol)));
      return;
    }
    give("peer.tls", "require", from);
    std::erase_if(left_, [&](const auto& entry) {
      std::optional<PrefixedName> split = splitPrefix(entry.first);
      if (!split || !isSameListener(split->listener, name) || !split->row->name.starts_with("ssl.")) return false;
      give(fmt::format("{}{}", kPeerPrefix, split->row->name), entry.second.value, entry.second);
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
    if (!isClustered_ && !valueOf("zookeeper.connect").empty()) {
      file_.notices.emplace_back(
          "mq does not use ZooKeeper; to form a cluster, set controller.quorum.voters on every node");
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

  void giveAddresses() {
    // Kafka advertises the machine's host name for a wildcard listener. The voter's host is the name that this file
    // has.
    for (const KafkaListener& listener : listeners_) {
      bool isAdvertised = std::ranges::find(advertised_, listener.name, &KafkaListener::name) != advertised_.end();
      if (isAdvertised || listener.name.empty() || !voter_ || !listener.isWildcardHost()) continue;
      advertised_.push_back({listener.name, voter_->host() + ":" + listener.port()});
      if (advertisedKey_.line == 0) advertisedKey_ = listenersKey_;
    }
    auto endpoints = [](const std::vector<KafkaListener>& listeners) {
      std::vector<std::string> texts(listeners.size());
      std::ranges::transform(listeners, texts.begin(), &KafkaListener::endpoint);
      return joinList(texts);
    };
    if (listenersKey_.line != 0) give("listeners", endpoints(listeners_), listenersKey_);
    if (advertisedKey_.line != 0) give("advertised.listeners", endpoints(advertised_), advertisedKey_);

    if (controller_) {
      give("peer.listen", controller_->bindAddress(), listenersKey_);
    } else if (isClustered_ && !left_.contains("peer.listen") && !(advertised_.empty() && listeners_.empty())) {
      // Kafka's brokers replicate through a client listener, but every mq node has a port for its peers.
      std::string interBroker = upperListenerName(valueOf("inter.broker.listener.name"));
      const std::vector<KafkaListener>& known = advertised_.empty() ? listeners_ : advertised_;
      auto found = std::ranges::find(known, interBroker, &KafkaListener::name);
      const KafkaListener& listener = found == known.end() ? known.front() : *found;
      if (listener.name.empty() && !voter_) return;
      std::string address = voter_ ? voter_->address : freePeerAddress(listener);
      give("peer.listen", address, advertised_.empty() ? listenersKey_ : advertisedKey_);
      file_.notices.push_back(
          fmt::format("{} has no listener for other mq nodes, so peer.listen defaults to {}", path_, quoted(address)));
    }
  }

  // These come last, so a setting under mq's own name overrides its translated equivalent.
  void readOtherKeys() {
    const bool hasPeerTls =
        left_.contains("peer.tls") || std::ranges::find(file_.given, "peer.tls", &Given::name) != file_.given.end();
    for (const auto& [key, property] : left_) {
      bool isUnlimitedQueue = key == "queued.max.request.bytes" && (property.value == "-1" || property.value == "0");
      // Kafka's files leave a security key empty to turn it off, and mq's peers do not use a client listener.
      bool isOff = property.value.empty() && asksForSecurity(key, "any");
      isOff |= key == "security.inter.broker.protocol" && hasPeerTls;
      isOff |= key.starts_with("delegation.token.") && key.ends_with(".ms");  // only the secret key turns them on
      if (!property.hasSeparator || key.empty()) {
        refuse(property, "the line is not KEY=VALUE");  // not quoted: it may be the rest of a password
      } else if (isOff) {
        file_.ignored.push_back(quoted(key));
      } else if ((meaningOf(key).row != nullptr && !isUnlimitedQueue) || isInLinkTable(key)) {
        give(key, property.value, property);
      } else if (key.ends_with("sasl.jaas.config") && property.value.contains(".PlainLoginModule")) {
        refuse(property, fmt::format("{}: mq does not read passwords from its configuration; remove the key, and "
                                     "create the users in the running cluster",
                                     quoted(key)));
      } else if (key.starts_with("ssl.") && key.ends_with(".credentials")) {
        refuse(property,
               "mq does not read a password from this file; replace _CREDENTIALS with _PASSWORD in the name, and give "
               "the password itself");
      } else if (asksForSecurity(key, property.value)) {
        refuse(property, fmt::format("{} is a security setting that mq cannot enforce; remove it to run without that "
                                     "protection",
                                     quoted(key)));
      } else {
        file_.ignored.push_back(property.line >= kFirstVariableLine ? where(property)
                                : isUnlimitedQueue                  ? key
                                                                    : ignoredKeyText(key));
      }
    }
  }

  std::string path_;
  std::span<const KafkaVariable> variables_;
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

}  // namespace

std::string_view equivalentOfKafkaKey(std::string_view key) {
  for (auto [kafka, ours] : kKafkaEquivalents) {
    if (key == kafka) return ours;
  }
  return {};
}

std::optional<FileSettings> readServerProperties(const std::string& path, std::string_view bytes,
                                                 std::span<const KafkaVariable> variables) {
  std::string name = lowerCase(path);
  if (name.ends_with(".toml")) return std::nullopt;
  bool isNamedSo = name.ends_with(".properties");
  Result<std::string> text = decodeTextFile(bytes, InvalidUtf8::latin1);
  Result<std::vector<JavaProperty>> properties = text ? parseJavaProperties(*text) : text.failure();
  if (!isNamedSo && !(properties && std::ranges::any_of(*properties, isKafkaOnly))) return std::nullopt;
  if (!properties) return FileSettings{.problems = {Problem{path, "the file " + properties.failure().message}}};
  return ServerProperties(path, *properties, variables).translate();
}

FileSettings readKafkaVariables(std::span<const KafkaVariable> variables) {
  return ServerProperties("the environment", {}, variables).translate();
}

bool isKnownKafkaKey(std::string_view key) {
  return meaningOf(key).row != nullptr || !equivalentOfKafkaKey(key).empty() ||
         std::ranges::count(kTranslatedKeys, key) > 0 || asksForSecurity(key, "any");
}

}  // namespace mq::config
