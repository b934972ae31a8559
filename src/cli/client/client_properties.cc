#include "cli/client/client_properties.h"

#include <re2/re2.h>
#include <strings.h>

#include <algorithm>
#include <map>

#include "base/escape.h"
#include "cli/client/kafka_client.h"
#include "cli/client/tls_properties.h"
#include "cli/flag_values.h"
#include "cli/jaas.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "config/java_security_keys.h"
#include "config/text.h"
#include "runtime/certificates.h"

namespace mq::cli {
namespace {

constexpr size_t kPropertyLineBytesMax = 1 << 20;  // room for a chain of PEM certificates

bool equalsIgnoringCase(const std::string& a, const std::string& b) { return ::strcasecmp(a.c_str(), b.c_str()) == 0; }

std::vector<JavaProperty> parseLibrdkafkaProperties(std::string_view text) {
  std::vector<JavaProperty> entries;
  for (size_t number = 0; const std::string& raw : splitAt(text, '\n')) {
    ++number;
    const std::string_view line = trimBlanks(raw);
    if (line.empty() || line.starts_with('#') || line.starts_with('!')) continue;
    const size_t equals = line.find('=');
    entries.push_back({.key = std::string(trimBlanks(line.substr(0, equals))),
                       .value = std::string(equals == line.npos ? "" : trimBlanks(line.substr(equals + 1))),
                       .line = number,
                       .hasSeparator = equals != line.npos});
  }
  return entries;
}

class JavaTranslation {
 public:
  JavaTranslation(const std::string& path, const std::vector<JavaProperty>& entries, RecordRoles roles)
      : path_(path), roles_(roles) {
    for (const JavaProperty& entry : entries) last_[entry.key] = &entry;
    for (const JavaProperty& entry : entries) {
      if (!entry.hasSeparator) fail(exitUsage, "{}:{}: expected KEY=VALUE", path_, entry.line);
      if (last_[entry.key] != &entry) continue;
      entry_ = &entry;
      if (hasNoEffect(entry.key, entry.value))
        result_.unused.push_back(entry.key);
      else if (!translateSecurity(entry.key, entry.value))
        translate(entry.key, entry.value);
    }
  }
  ClientProperties take() { return std::move(result_); }

 private:
  void add(std::string key, std::string value) {
    result_.entries.push_back({.key = std::move(key), .value = std::move(value), .line = entry_->line});
  }
  [[noreturn]] void refuse(std::string_view why) const {
    fail(exitUsage, "{}:{}: {}: {}", path_, entry_->line, entry_->key, why);
  }
  std::string valueOf(const std::string& key, const std::string& otherwise) const {
    auto found = last_.find(key);
    return found == last_.end() ? otherwise : found->second->value;
  }

  static bool isPassedAsBytes(const std::string& javaClass) {
    return RE2::FullMatch(javaClass, R"(.*\.(String|ByteArray|Bytes|ByteBuffer)(Des|S)erializer)");
  }

  // Whether the line only tunes the Java client, or leaves its key unset.
  bool hasNoEffect(const std::string& key, const std::string& value) const {
    static const RE2 javaOnly(
        R"(max\.poll\.records|max\.block\.ms|default\.api\.timeout\.ms|retry\.backoff\.max\.ms|metrics?\..*|)"
        R"(metadata\.(max\.idle\.ms|recovery\..*|cluster\.check\.enable)|socket\.connection\.setup\.timeout\.max\.ms|)"
        R"(enable\.metrics\.push|auto\.include\.jmx\.reporter|exclude\.internal\.topics|internal\.(throw|leave)\..*|)"
        R"(bootstrap\.resolve\.timeout\.ms|buffer\.memory\.allocation\.strategy|compression\.\w+\.level|share\..*|)"
        R"(partitioner\.(adaptive|availability|ignore|rack)\..*|group\.remote\.assignor|schema\.registry\..*|)"
        R"(auto\.register\.schemas|use\.latest\.version|normalize\.schemas|specific\.(avro|protobuf)\..*|)"
        R"((key|value)\.subject\.name\.strategy|json\.(key|value)\.type|spring\.(json|deserializer)\..*|)"
        R"(bearer\.auth\..*|basic\.auth\..*|sasl\.oauthbearer\.(allow|clock|expected|jwks|sub)\..*)");
    static const RE2 javaOnlyLine(
        R"(group\.protocol=(?i:classic)|transaction\.two\.phase\.commit\.enable=false|)"
        R"(client\.dns\.lookup=resolve_canonical_bootstrap_servers_only|auto\.offset\.reset=by_duration:.*|)"
        R"(partitioner\.class=org\.apache\.kafka\..*|sasl\.kerberos\.kinit\.cmd=\S*/kinit)");
    if (value.empty())
      return key != "ssl.endpoint.identification.algorithm" && key != "sasl.password" && key != "security.protocol";
    if (RE2::FullMatch(key, javaOnly) || RE2::FullMatch(key + "=" + value, javaOnlyLine)) return true;
    if (key.ends_with(".serializer") || key == "partitioner.class") return !roles_.produces && !isPassedAsBytes(value);
    if (key.ends_with(".deserializer")) return !roles_.consumes && !isPassedAsBytes(value);
    if (key == "interceptor.classes") return !roles_.produces && !roles_.consumes;
    const bool logsIn = config::lowerCase(valueOf("security.protocol", "")).starts_with("sasl");
    if (key == "sasl.mechanism") return value == "GSSAPI" && !logsIn;
    if (key == "sasl.kerberos.min.time.before.relogin") return value == "60000";  // librdkafka has it too
    if (key == "partition.assignment.strategy") return assignorNames(value).empty();
    return config::isJavaSecurityDetail(key, value);
  }

  void translate(const std::string& key, const std::string& value) {
    static const std::map<std::string, std::string> kRenamed = {{"max.request.size", "message.max.bytes"},
                                                                {"fetch.max.wait.ms", "fetch.wait.max.ms"}};
    if (auto renamed = kRenamed.find(key); renamed != kRenamed.end()) {
      add(renamed->second, value);
    } else if (key == "bootstrap.servers") {
      add(key, withoutSchemes(value));
    } else if (key == "send.buffer.bytes" || key == "receive.buffer.bytes") {
      add("socket." + key, value == "-1" ? "0" : value);  // both mean the system's default
    } else if (key == "buffer.memory") {
      const int64_t bytes = integerOf(value).value_or(0);
      if (bytes < 1024) refuse("expected a number of bytes, at least 1024");
      add("queue.buffering.max.kbytes", std::to_string(bytes / 1024));
    } else if (key == "auto.offset.reset") {
      add(key, value == "none" ? "error" : value);
    } else if (key == "partition.assignment.strategy") {
      add(key, assignorNames(value));
    } else if (key == "client.dns.lookup") {
      if (value != "use_all_dns_ips") refuse("expected use_all_dns_ips");
    } else if (key == "connections.max.idle.ms") {
      add(key, value == "-1" ? "0" : value);  // both mean no limit
    } else if (key == "group.protocol") {
      add(key, config::lowerCase(value));
    } else if ((key == "retries" && value == "0") ||
               (key == "max.in.flight.requests.per.connection" && integerOf(value) > 5)) {
      add(key, value);
      if (!last_.contains("enable.idempotence")) add("enable.idempotence", "false");  // it cannot work with that value
    } else if (key.ends_with(".serializer") || key.ends_with(".deserializer")) {
      if (!isPassedAsBytes(value))
        refuse("keys and values are passed as bytes, so only the String and ByteArray classes are supported");
    } else if (key == "interceptor.classes" || key == "partitioner.class" || key == "config.providers") {
      refuse("Java classes cannot be loaded; remove the line");
    } else {
      add(key, value);
    }
  }

  // Java ignores the scheme in SASL_SSL://host:9092. One that contradicts security.protocol is a mistake.
  std::string withoutSchemes(const std::string& list) const {
    std::vector<std::string> addresses;
    for (const std::string& item : splitAt(list, ',')) {
      std::string& address = addresses.emplace_back(trimBlanks(item));
      const size_t end = address.find("://");
      if (end == address.npos) continue;
      if (equalsIgnoringCase(address.substr(0, end), valueOf("security.protocol", "PLAINTEXT")))
        address.erase(0, end + 3);
    }
    return fmt::format("{}", fmt::join(addresses, ","));
  }

  // Those that librdkafka has. It cannot mix eager and cooperative ones, and Java is eager with such a list too.
  static std::string assignorNames(const std::string& list) {
    std::vector<std::string> names;
    for (const std::string& item : splitAt(list, ',')) {
      std::string name(trimBlanks(item));
      for (auto [java, ours] :
           {std::pair{"Range", "range"}, {"RoundRobin", "roundrobin"}, {"CooperativeSticky", "cooperative-sticky"}})
        if (name == fmt::format("org.apache.kafka.clients.consumer.{}Assignor", java)) name = ours;
      if (!name.contains('.')) names.push_back(std::move(name));
    }
    if (names.size() > 1) std::erase(names, "cooperative-sticky");
    return fmt::format("{}", fmt::join(names, ","));
  }

  // False: the key needs no translation as a security property.
  bool translateSecurity(const std::string& key, const std::string& value) {
    if (key == "sasl.jaas.config") {
      addLogin(value);
    } else if (constexpr std::string_view kGrant = "sasl.oauthbearer.client.credentials."; key.starts_with(kGrant)) {
      add("sasl.oauthbearer." + key.substr(kGrant.size()), value);
    } else if (key == "ssl.endpoint.identification.algorithm") {
      add(key, value.empty() ? "none" : value);
    } else if (key == "ssl.truststore.certificates") {
      add("ssl.ca.pem", rewrappedPem(value));
    } else if (key == "ssl.keystore.certificate.chain") {
      add("ssl.certificate.pem", rewrappedPem(value));
    } else if (key == "ssl.keystore.key") {
      add("ssl.key.pem", rewrappedPem(value));
    } else if (key == "ssl.truststore.location") {
      add("ssl.ca.location", value);
    } else {
      return key == "ssl.truststore.type" || key == "ssl.keystore.type";  // the content tells the format
    }
    return true;
  }

  // org.apache.kafka.common.security.plain.PlainLoginModule required username="anna" password="secret";
  void addLogin(const std::string& jaas) {
    constexpr const char* kExpected =
        R"(expected MODULE required username="NAME" password="SECRET"; end continued lines with a backslash)";
    const std::optional<JaasLogin> login = parseJaasSetting(jaas);
    if (!login) refuse(kExpected);
    const config::MechanismRow* mechanism = config::findLoginModule(login->module);
    if (mechanism == nullptr)
      refuse("the module must be " + config::listMechanisms({}, &config::MechanismRow::loginModule));
    if (mechanism->credential == config::SaslCredential::kerberosTicket)
      return addKerberosLogin(*login, mechanism->name);
    using Names = std::map<std::string, std::string>;
    const bool isBearer = mechanism->credential == config::SaslCredential::token;
    const Names properties = isBearer ? Names{{"clientId", "sasl.oauthbearer.client.id"},
                                              {"clientSecret", "sasl.oauthbearer.client.secret"},
                                              {"scope", "sasl.oauthbearer.scope"}}
                                      : Names{{"username", "sasl.username"}, {"password", "sasl.password"}};
    bool hasUser = isBearer;
    std::vector<std::string> extensions;
    for (const auto& [name, value] : login->options) {
      if (name == "serviceName") continue;  // Kerberos alone reads it
      if (constexpr std::string_view kExtension = "extension_"; isBearer && name.starts_with(kExtension)) {
        extensions.push_back(fmt::format("{}={}", name.substr(kExtension.size()), value));
      } else if (properties.contains(name)) {
        add(properties.at(name), value);
      } else {
        refuse(fmt::format("only the options {} are supported",
                           isBearer ? "clientId, clientSecret, scope and extension_NAME" : "username and password"));
      }
      hasUser |= name == "username";
    }
    if (!extensions.empty()) add("sasl.oauthbearer.extensions", fmt::format("{}", fmt::join(extensions, ",")));
    if (!hasUser) refuse(kExpected);
  }

  void addKerberosLogin(const JaasLogin& login, std::string_view mechanism) {
    if (login.keytab().empty() && !RE2::FullMatch(login.option("useTicketCache"), "(?i)true"))
      fail(exitUsage, "{}: Krb5LoginModule needs keyTab or useTicketCache=true", escapeText(path_));
    if (!last_.contains("sasl.mechanism")) add("sasl.mechanism", std::string(mechanism));
    for (const auto& [key, value] : {std::pair{security::kKeytabProperty, login.keytab()},
                                     {security::kKerberosPrincipalProperty, login.option("principal")},
                                     {security::kKerberosServiceProperty, login.option("serviceName")},
                                     {security::kTicketCacheProperty, login.option("ticketCache")}})
      if (!value.empty()) add(key, value);
    for (const auto& [name, value] : login.options)
      if (!RE2::FullMatch(name,
                          "keyTab|principal|serviceName|ticketCache|useKeyTab|useTicketCache|storeKey|doNotPrompt"))
        result_.unused.push_back("the JAAS option " + quoteShort(name));
  }

  const std::string& path_;
  const RecordRoles roles_;
  std::map<std::string, const JavaProperty*> last_;  // as in Java, the last entry of a key wins
  const JavaProperty* entry_ = nullptr;              // the one being translated
  ClientProperties result_;
};

// Sets the flag that stands for the property. False: this command has no such flag.
bool setsFlag(Arguments& arguments, const std::string& key, const std::string& value) {
  const Command& command = arguments.command();
  const bool produces = command.flag("acks") != nullptr, consumes = command.flag("rack") != nullptr;
  // Any of the `rivals` on the command line overrides the file, as the flag itself does.
  auto set = [&](std::string_view flag, bool isWanted = true, std::initializer_list<std::string_view> rivals = {}) {
    if (!command.flag(flag)) return false;
    auto isGiven = [&](std::string_view name) { return arguments.has(name); };
    if (isWanted && !isGiven(flag) && std::ranges::none_of(rivals, isGiven)) arguments.set(flag, {value});
    return true;
  };
  if (key == "request.timeout.ms") return set("request-timeout");
  if (!command.flag("property")->isForLibrary) return false;
  if (produces && key == "acks") return set("acks");
  if (produces && key == "compression.type") return set("compression");
  if (produces && key == "linger.ms") return set("linger");
  if (produces && key == "delivery.timeout.ms") return set("timeout");
  if (produces && key == "enable.idempotence")
    return set("no-idempotent", equalsIgnoringCase(value, "false"), {"idempotent", "txn"});
  if (consumes && key == "client.rack") return set("rack");
  if (consumes && key == "isolation.level") return set("isolation", true, {"read-uncommitted"});
  const bool isMember = command.flag("group") && arguments.has("group");
  if (key == "group.protocol") return set("protocol", isMember);
  if (key == "enable.auto.commit")
    return set("no-commit", isMember && equalsIgnoringCase(value, "false"), {"commit", "exec"});
  return key == "auto.offset.reset" && value == "earliest";  // the default of every command
}

}  // namespace

ClientProperties readClientProperties(const std::string& path, PropertySyntax usual, RecordRoles roles) {
  const bool isUsuallyJava = usual == PropertySyntax::java;
  const std::string text = readTextFile(path, kSmallFileBytesMax, kPropertyLineBytesMax,
                                        isUsuallyJava ? InvalidUtf8::latin1 : InvalidUtf8::keep);
  auto has = [&](const char* keys) {
    return RE2::PartialMatch(text, RE2(fmt::format(R"((?m)^\s*({}))", keys), RE2::Latin1));
  };
  const bool isJava = has(R"(sasl\.jaas\.config|ssl\.truststore\.|ssl\.keystore\.type)") ||
                      (isUsuallyJava && !has(R"(sasl\.password)"));
  if (!isJava) return JavaTranslation(path, parseLibrdkafkaProperties(text), roles).take();
  auto entries = parseJavaProperties(text);
  if (!entries) fail(exitUsage, "{} {}", path, entries.failure().message);
  return JavaTranslation(path, *entries, roles).take();
}

Properties applyCommandConfig(Arguments& arguments) {
  const auto path = arguments.text(kCommandConfig.name);
  if (!path) return {};
  // --decode takes the place of a deserializer.
  const RecordRoles roles{.produces = arguments.command().flag("acks") != nullptr,
                          .consumes = arguments.command().flag("decode") != nullptr && !arguments.has("decode")};
  auto [entries, unused] = readClientProperties(*path, PropertySyntax::java, roles);
  const bool usesLibrary = arguments.command().flag("property")->isForLibrary;
  const Conf trial(rd_kafka_conf_new());
  Properties used;
  for (const JavaProperty& entry : entries) {
    const std::string& key = entry.key;
    if (setsFlag(arguments, key, entry.value)) continue;
    char error[512];
    const auto verdict =
        key == "group.protocol" || isTokenProperty(key) || isOwnSecurityProperty(key)  // not in librdkafka 2.0
            ? RD_KAFKA_CONF_OK
            : rd_kafka_conf_set(trial.get(), key.c_str(), entry.value.c_str(), error, sizeof error);
    if (verdict == RD_KAFKA_CONF_UNKNOWN)
      fail(exitUsage, "{}:{}: the property {} is not supported; correct or remove the line", *path, entry.line,
           quoteShort(key));
    if (verdict != RD_KAFKA_CONF_OK) fail(exitUsage, "{}:{}: {}", *path, entry.line, error);
    // The file is often that of a running application. Its ids would move that application's offsets or fence it, so
    // they count only as flags. So does the starting offset.
    const bool needsFlag = key == "group.id" || key == "group.instance.id" || key == "transactional.id" ||
                           key == "group.protocol" || key == "auto.offset.reset";
    const bool isAddress = key == "bootstrap.servers" || key == "metadata.broker.list";
    if (isAddress || isThinClientProperty(key + "=") || (usesLibrary && !needsFlag))
      used.emplace_back(key, entry.value);
    else
      unused.push_back(key);
  }
  if (!unused.empty()) complain(fmt::format("{}: not used by this command: {}", *path, fmt::join(unused, ", ")));
  return used;
}

}  // namespace mq::cli
