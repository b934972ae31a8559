// BrokerConfig: reading the layers and resolving them.
#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "base/text_file.h"
#include "base/url_secrets.h"
#include "config/broker_settings.h"
#include "config/http_api.h"
#include "config/kafka_security.h"
#include "config/names.h"
#include "config/security_names.h"

namespace mq::config {
namespace {

constexpr std::string_view kPrefix = "MQ_CFG_";
constexpr std::string_view kAdvertisedVariable = "KAFKA_ADVERTISED_LISTENERS";

// NUM_PARTITIONS for num.partitions.
std::string environmentName(std::string_view name) {
  std::string upper;
  for (char c : name) upper += static_cast<char>(c == '.' ? '_' : c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return upper;
}

// NUM_PARTITIONS -> num.partitions, for all names and aliases.
const std::map<std::string, std::string_view, std::less<>>& namesByEnvironment() {
  static const auto names = [] {
    std::map<std::string, std::string_view, std::less<>> known;
    for (const Section& section : brokerTable()) {
      for (const Setting& row : section.rows) {
        known.emplace(environmentName(row.name), row.name);
        for (const Alias& alias : row.aliases) {
          if (!alias.name.empty()) known.emplace(environmentName(alias.name), alias.name);
        }
      }
    }
    return known;
  }();
  return names;
}

std::vector<Given> readEnvironment(const std::vector<std::pair<std::string, std::string>>& environment,
                                   std::vector<Problem>& problems) {
  const auto& names = namesByEnvironment();
  std::vector<Given> given;
  for (const auto& [variable, value] : environment) {
    if (!variable.starts_with("MQ_")) continue;
    if (!variable.starts_with(kPrefix)) {
      // MQ_NUM_PARTITIONS would do nothing, and nobody would notice.
      std::string_view rest = std::string_view(variable).substr(3);
      for (std::string_view other : {"SET_", "CONFIG_", "_"}) {
        if (rest.starts_with(other)) rest.remove_prefix(other.size());
      }
      if (auto meant = names.find(rest); meant != names.end()) {
        problems.push_back({variable, fmt::format("mq does not read this variable; write {}{} to set {}", kPrefix, rest,
                                                  meant->second)});
      }
      continue;
    }
    std::string_view rest = std::string_view(variable).substr(kPrefix.size());
    auto found = names.find(rest);
    if (found != names.end()) {
      given.push_back({std::string(found->second), value, variable});
      continue;
    }
    if (std::optional<std::string> name = prefixedNameOfVariable(rest)) {
      given.push_back({std::move(*name), value, variable});
      continue;
    }
    std::string key = lowerCase(rest);
    std::ranges::replace(key, '_', '.');
    if (isInLinkTable(key)) {
      given.push_back({std::move(key), value, variable});
      continue;
    }
    if (const std::string_view ours = equivalentOfKafkaKey(key); !ours.empty()) {
      problems.push_back(
          {variable, fmt::format("the setting is called {}; write {}{}", ours, kPrefix, environmentName(ours))});
      continue;
    }
    std::vector<std::string_view> known;
    for (const auto& [name, setting] : names) known.push_back(name);
    std::string near = nearest(rest, known);
    problems.push_back({quoted(variable), near.empty()
                                              ? "unknown setting; `mq serve --print-config` lists all settings"
                                              : fmt::format("unknown setting; did you mean {}{}?", kPrefix, near)});
  }
  return given;
}

// The defaults that a container image gives to a node. Settings with listeners of their own replace both addresses.
std::vector<Given> imageDefaults(const StartInput& input, const std::vector<Given>& file,
                                 const std::vector<Given>& kafkaEnvironment) {
  std::vector<std::string> names = {"auto.create.topics.enable", "listeners", "advertised.listeners"};
  for (const auto* layer : {&file, &kafkaEnvironment})
    if (std::ranges::count(*layer, "listeners", &Given::name) > 0) names.resize(1);
  std::vector<Given> defaults;
  for (const auto& [variable, value] : input.environment) {
    for (const std::string& name : names)
      if (variable == "MQ_DEFAULT_" + environmentName(name)) defaults.push_back({name, value, variable});
  }
  return defaults;
}

// Kafka's images listen on each advertised port. The host stays the default one, which is loopback outside an image.
std::vector<Given> derivedListeners(std::vector<Endpoint> advertised, const std::vector<Endpoint>& defaults) {
  if (defaults.empty()) return {};
  std::vector<std::string> listeners;
  for (Endpoint& endpoint : advertised) {
    if (endpoint.name == kDefaultListenerName) endpoint.name.clear();
    endpoint.address.host = defaults.front().address.host;
    listeners.push_back(endpoint.toString());
  }
  return {{"listeners", joinList(listeners), std::string(kAdvertisedVariable)}};
}

// A port mapping or a proxy may lead to the default port. Listeners with other names never had that port.
void noteMovedListener(const std::vector<Endpoint>& defaults, FileSettings& file) {
  if (defaults.empty() || file.advertisedByVariable.size() != 1) return;
  const Endpoint& advertised = file.advertisedByVariable.front();
  const Address& usual = defaults.front().address;
  if (advertised.name != kDefaultListenerName || advertised.address.port == usual.port) return;
  file.notices.push_back(
      fmt::format("the node listens on port {} of {}; if a port mapping or a proxy leads to port {}, set "
                  "KAFKA_LISTENERS=PLAINTEXT://{}",
                  advertised.address.port, kAdvertisedVariable, usual.port, usual.toString()));
}

// This is no error, because a proxy on the same host can make it work.
void noteLoopbackListeners(const std::vector<Endpoint>& listeners, FileSettings& file) {
  for (const Endpoint& advertised : file.advertisedByVariable) {
    if (isLoopback(advertised.address.host) || isWildcard(advertised.address.host)) continue;
    for (const Endpoint& listener : listeners) {
      if (listener.listenerName() != advertised.name || !isLoopback(listener.address.host)) continue;
      file.notices.push_back(
          fmt::format("{} names {}, but other hosts and containers cannot reach its listener {}; use the host 0.0.0.0 "
                      "in KAFKA_LISTENERS",
                      kAdvertisedVariable, quoted(advertised.address.host), listener.toString()));
    }
  }
}

// The value in the setting's own unit.
Result<std::string> converted(const Meaning& meaning, const Given& given) {
  if (meaning.factor == 1) return given.value;
  // Range and message in the unit that was used.
  Setting row = *meaning.row;
  row.name = given.name;
  row.min = row.min < 0 ? row.min : (row.min + meaning.factor - 1) / meaning.factor;
  row.max = std::min<int64_t>(row.max / meaning.factor, std::numeric_limits<int32_t>::max());
  int64_t value = 0;
  if (Complaint wrong = parseWhole(row, given.value, row.min, row.max, value)) {
    return failure(Error::invalidConfig, "Invalid value {} for configuration {}: the value {} (allowed: {})",
                   quoted(given.value), given.name, *wrong, allowedWhole(row, row.min, row.max));
  }
  return fmt::format_int(value < 0 ? value : value * meaning.factor).str();
}

// A file that is valid as mq.toml is read as TOML, whatever its name. A server.properties takes the variables in,
// because its keys refer to each other.
FileSettings readConfigFile(const StartInput& input, std::vector<KafkaVariable>& variables) {
  const std::string& path = input.tomlPath;
  FileSettings file;
  if (Result<std::string> text = decodeTextFile(input.toml)) {
    file.given = readToml(path, *text, file.problems);
  } else {
    file.problems.push_back({path, "the file " + text.failure().message});
  }
  if (file.problems.empty()) return file;
  std::optional<FileSettings> properties = readServerProperties(input, variables);
  if (properties) variables.clear();
  return properties ? std::move(*properties) : std::move(file);
}

// Returns the settings of `from`, and moves the rest of it.
std::vector<Given> addRemarks(FileSettings from, FileSettings& to) {
  std::ranges::move(from.problems, std::back_inserter(to.problems));
  std::ranges::move(from.ignored, std::back_inserter(to.ignored));
  std::ranges::move(from.notices, std::back_inserter(to.notices));
  std::ranges::move(from.advertisedByVariable, std::back_inserter(to.advertisedByVariable));
  std::ranges::move(from.defaults, std::back_inserter(to.defaults));
  std::ranges::move(from.demands, std::back_inserter(to.demands));
  std::ranges::move(from.protocolsByName, std::back_inserter(to.protocolsByName));
  to.isSoleVoter |= from.isSoleVoter;
  return std::move(from.given);
}

// Takes plugins.NAME.KEY, or plugins.NAME without a value for an empty table.
bool addPluginSetting(const Given& given, BrokerConfig::PluginTables& tables) {
  const std::string rest = given.name.substr(kPluginsPrefix.size());
  const size_t dot = rest.find('.');
  const bool hasKey = dot != std::string::npos;
  if (rest.empty() || dot == 0 || rest.ends_with('.') || (!hasKey && !given.value.empty())) return false;
  auto& table = tables[rest.substr(0, dot)];
  if (hasKey) table[rest.substr(dot + 1)] = given.value;
  return true;
}

void addLinkSetting(const Given& given, BrokerConfig::PluginTables& tables, std::vector<Problem>& problems) {
  constexpr size_t kNameBytesMax = 64;
  const size_t dot = given.name.find('.', kLinkPrefix.size());
  const std::string name = given.name.substr(kLinkPrefix.size(), dot - kLinkPrefix.size());
  if (!name.empty() && name.size() <= kNameBytesMax &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == name.npos) {
    tables[name][given.name.substr(dot + 1)] = given.value;
    return;
  }
  problems.push_back({given.where,
                      fmt::format("the link name {} must have 1 to {} lower-case letters, digits or hyphens",
                                  quoted(name), kNameBytesMax),
                      given.line});
}

void hideUrlCredentials(const Setting& row, std::string& value) {
  if (row.name.ends_with(".url")) value = maskedUrl(value);
}

// Lists each listener under the protocol of its name, if one of the names asks for a login.
void mapListenersByName(BrokerSettings& settings) {
  decltype(settings.security.protocols) protocols;
  bool asksForLogin = false;
  for (const Endpoint& endpoint : settings.listeners) {
    std::string name(endpoint.listenerName());
    std::ranges::transform(name, name.begin(), [](char c) { return c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c; });
    asksForLogin |= protocolNamed(name) && name.starts_with("SASL_");
    protocols.emplace(name, protocolNamed(name).value_or(SecurityProtocol::plaintext));
  }
  if (asksForLogin) settings.security.protocols = std::move(protocols);
}

bool isNamedAfterSecureProtocol(const Endpoint& listener) {
  return protocolNamed(listener.name).value_or(SecurityProtocol::plaintext) != SecurityProtocol::plaintext;
}

// Judges the security settings of every source, read or not, against the final listeners.
void addSecurityRemarks(const StartInput& input, std::span<const KafkaVariable> unread, const BrokerSettings& settings,
                        FileSettings& file) {
  for (const Problem& problem : unmetDemands(file.demands, settings))
    file.problems.push_back({problem.where, withVariableNames(problem.text, input), problem.line});
  const SecurityReview review = reviewSecurity(settings);
  for (const std::string& text : review.problems) file.problems.push_back({"", withVariableNames(text, input)});
  for (const std::string& text : review.notices) file.notices.push_back(withVariableNames(text, input));
  for (std::string& name : unenforcedSecurity(unread, settings)) {
    file.problems.push_back(
        {std::move(name),
         "this asks for security, but the node does not read Kafka's variables; pass --kafka-env (in "
         "the image, use the command /etc/kafka/docker/run), or remove the variable"});
  }
}

// A long list takes several notices, because a long message is cut.
void addListNotices(std::string_view lead, std::vector<std::string> keys, std::vector<std::string>& notices) {
  constexpr size_t kKeysPerNotice = 64;
  constexpr size_t kKeysShown = 400;  // more than Kafka has
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  if (keys.size() > kKeysShown) {
    size_t omitted = keys.size() - kKeysShown;
    keys.resize(kKeysShown);
    keys.push_back(fmt::format("and {} more", omitted));
  }
  for (size_t at = 0; at < keys.size(); at += kKeysPerNotice) {
    const auto part = std::span(keys).subspan(at, std::min(kKeysPerNotice, keys.size() - at));
    notices.push_back(fmt::format("{}: {}", lead, fmt::join(part, ", ")));
  }
}

}  // namespace

bool isInLinkTable(std::string_view name) {
  return name.starts_with(kLinkPrefix) && name.substr(kLinkPrefix.size()).contains('.') &&
         meaningOf(name).row == nullptr;
}

std::string Problem::toString() const { return where.empty() ? text : fmt::format("{}: {}", where, text); }

std::expected<BrokerConfig, std::vector<Problem>> BrokerConfig::load(const StartInput& input) {
  std::vector<KafkaVariable> variables = kafkaVariables(input);
  std::vector<KafkaVariable> unread;
  if (!input.usesKafkaEnvironment) unread = std::exchange(variables, {});
  FileSettings file = readConfigFile(input, variables);
  addListNotices("these variables name settings, but are ignored without --kafka-env", variablesOfSettings(unread),
                 file.notices);
  const std::vector<Given> ofVariables = addRemarks(readKafkaVariables(input, variables), file);
  std::vector<Problem>& problems = file.problems;
  BrokerConfig config;
  auto take = [&](Layer layer, const std::vector<Given>& values) {
    for (Given given : values) {
      given.name = std::string(trimBlanks(given.name));
      if (given.name.starts_with(kPluginsPrefix)) {
        if (!addPluginSetting(given, config.pluginTables_))
          problems.push_back({given.where,
                              fmt::format("{} is not of the form plugins.NAME.KEY; the directory of the "
                                          "plugins is plugin.dir",
                                          quoted(given.name)),
                              given.line});
        continue;
      }
      if (isInLinkTable(given.name)) {
        addLinkSetting(given, config.linkTables_, problems);
        continue;
      }
      given.value = withoutUnit(given.name, trimBlanks(given.value));
      Meaning meaning = meaningOf(given.name);
      if (meaning.row == nullptr) {
        problems.push_back({given.where, unknownBrokerSetting(given.name).message, given.line});
        continue;
      }
      Result<std::string> value = converted(meaning, given);
      BrokerSettings scratch;
      Result<void> assigned = value ? assign(*meaning.row, *value, ownerOf(*meaning.row, scratch)) : value.failure();
      if (!assigned) {
        problems.push_back({given.where, assigned.failure().message, given.line});
        continue;
      }
      if (std::optional<PrefixedName> split = splitPrefix(given.name)) {
        config.prefixed_.push_back({split->whole(), *normalised(*split->row, given.value), given.where});
        continue;
      }
      std::erase_if(config.fixed_,
                    [&](const Fixed& fixed) { return fixed.layer == layer && fixed.given.name == given.name; });
      if (meaning.row->unused) file.ignored.push_back(given.name);
      config.fixed_.push_back({std::move(given), layer});
    }
  };
  take(Layer::defaults, input.defaults);
  take(Layer::defaults, imageDefaults(input, file.given, ofVariables));
  take(Layer::defaults, file.defaults);
  take(Layer::file, file.given);
  // Tables come in order of their keys.
  std::sort(problems.begin(), problems.end(),
            [](const Problem& a, const Problem& b) { return std::tie(a.line, a.text) < std::tie(b.line, b.text); });
  take(Layer::kafkaEnvironment, ofVariables);
  take(Layer::environment, readEnvironment(input.environment, problems));
  take(Layer::flags, input.flags);
  const bool derivesListeners =
      !file.advertisedByVariable.empty() && std::ranges::none_of(config.fixed_, [](const Fixed& fixed) {
        return (fixed.given.name == "listeners" && fixed.layer > Layer::defaults) ||
               (fixed.given.name == "advertised.listeners" && fixed.layer > Layer::kafkaEnvironment);
      });
  if (derivesListeners && problems.empty()) {
    const std::vector<Endpoint> defaults = config.resolve().listeners;
    noteMovedListener(defaults, file);
    take(Layer::defaults, derivedListeners(file.advertisedByVariable, defaults));
  }
  if (problems.empty() && std::ranges::any_of(config.resolve().listeners, isNamedAfterSecureProtocol))
    take(Layer::defaults, file.protocolsByName);
  const bool isSoleVoter = file.isSoleVoter && std::ranges::none_of(config.fixed_, [](const Fixed& fixed) {
                             return fixed.given.name == "controllers" && fixed.layer > Layer::kafkaEnvironment;
                           });
  if (problems.empty() && isSoleVoter && lacksPeerCertificates(config.resolve())) {
    take(Layer::flags, {{"controllers", "", "the only voter"}, {"peer.tls", "off", "the only voter"}});
    file.notices.push_back(withVariableNames(
        fmt::format("this node is the only voter and has no certificates for peers, so it opens no port for other "
                    "nodes; to let brokers join, {}",
                    kPeerTlsAdvice),
        input));
  }
  if (problems.empty()) {
    config.settings_ = config.resolve();
    for (std::string& text : contradictions(config.settings_)) problems.push_back({"", std::move(text)});
    if (derivesListeners && !problems.empty())
      problems.push_back(
          {"", fmt::format("without KAFKA_LISTENERS, the listeners have the ports of {}", kAdvertisedVariable)});
    noteLoopbackListeners(config.settings_.listeners, file);
    addSecurityRemarks(input, unread, config.settings_, file);
    if (config.settings_.drained)  // the controller reads what was set for the broker, and nothing of its start
      problems.push_back({"", "broker.drained can only be set while the cluster runs; see: mq help broker drain"});
  }
  if (!problems.empty()) return std::unexpected(std::move(problems));
  config.notices_ = std::move(file.notices);
  addListNotices("these settings have no effect in mq and are ignored", std::move(file.ignored), config.notices_);
  return config;
}

BrokerConfig BrokerConfig::withDynamic(const Overrides& clusterWide, const Overrides& own) const {
  BrokerConfig config = *this;
  config.clusterWide_ = clusterWide;
  config.own_ = own;
  config.settings_ = config.resolve();
  return config;
}

bool BrokerConfig::isSet(std::string_view name) const {
  const Setting* row = find(brokerTable(), name);
  return row != nullptr && synonyms(*row).size() > 1;
}

std::vector<Synonym> BrokerConfig::synonyms(const Setting& row) const {
  std::vector<Synonym> found;
  auto dynamic = [&](const Overrides& overrides, Source source) {
    auto held = overrides.find(row.name);
    if (held == overrides.end() || row.change != Change::live) return;
    if (auto value = normalised(row, held->second)) found.push_back({held->first, *value, source, {}});
  };
  dynamic(own_, Source::dynamicBroker);
  dynamic(clusterWide_, Source::dynamicDefaultBroker);

  std::vector<std::pair<const Fixed*, Meaning>> fixed;
  for (const Fixed& candidate : fixed_) {
    // meaningOf() searches the whole table, and DescribeConfigs comes here for each setting of each topic.
    const std::string& name = candidate.given.name;
    if (!name.ends_with(row.name) && std::ranges::count(row.aliases, name, &Alias::name) == 0) continue;
    Meaning meaning = meaningOf(name);
    if (meaning.row == &row) fixed.emplace_back(&candidate, meaning);
  }
  std::sort(fixed.begin(), fixed.end(), [](const auto& a, const auto& b) {
    if (a.first->layer != b.first->layer) return a.first->layer > b.first->layer;
    return a.second.rank < b.second.rank;
  });
  for (const auto& [candidate, meaning] : fixed) {
    // Of an alias, the value as it was given: 168 for log.retention.hours.
    std::string value = meaning.rank == 0 ? *normalised(row, candidate->given.value) : candidate->given.value;
    found.push_back({candidate->given.name, std::move(value), Source::staticBroker, candidate->given.where});
  }
  static BrokerSettings defaults;  // never written
  found.push_back({std::string(row.name), row.field->print(ownerOf(row, defaults)), Source::defaultValue, {}});
  if (row.secret) {
    for (Synonym& synonym : found) synonym.value.clear();
  }
  for (Synonym& synonym : found) hideUrlCredentials(row, synonym.value);
  return found;
}

std::map<std::string, std::vector<Synonym>> BrokerConfig::prefixedLayers() const {
  std::map<std::string, std::vector<Synonym>> layers;
  for (auto [overrides, source] :
       {std::pair{&own_, Source::dynamicBroker}, {&clusterWide_, Source::dynamicDefaultBroker}}) {
    for (const auto& [name, value] : *overrides) {
      if (std::optional<PrefixedName> split = splitPrefix(name); split && split->isLive())
        layers[split->whole()].push_back({name, value, source, {}});
    }
  }
  for (auto given = prefixed_.rbegin(); given != prefixed_.rend(); ++given)
    layers[given->name].push_back({given->name, given->value, Source::staticBroker, given->where});
  return layers;
}

BrokerSettings BrokerConfig::resolve() const {
  BrokerSettings settings;
  for (const auto& [name, layers] : prefixedLayers()) settings.security.prefixed.emplace(name, layers.front().value);
  // Weakest first: layer by layer, and within one the coarser aliases before the name itself.
  std::vector<std::pair<const Fixed*, Meaning>> fixed;
  for (const Fixed& candidate : fixed_) fixed.emplace_back(&candidate, meaningOf(candidate.given.name));
  std::sort(fixed.begin(), fixed.end(), [](const auto& a, const auto& b) {
    if (a.first->layer != b.first->layer) return a.first->layer < b.first->layer;
    return a.second.rank > b.second.rank;
  });
  for (const auto& [candidate, meaning] : fixed) {
    Result<std::string> value = converted(meaning, candidate->given);
    if (value) (void)assign(*meaning.row, *value, ownerOf(*meaning.row, settings));
  }
  for (const Overrides* overrides : {&clusterWide_, &own_}) {
    for (const auto& [name, value] : *overrides) {
      const Setting* row = find(brokerTable(), name);
      if (row != nullptr && row->change == Change::live) (void)assign(*row, value, ownerOf(*row, settings));
    }
  }
  if (!settings.logDirs.items.empty() && !isSet("data.dir"))
    settings.dataDir = settings.metadataLogDir.empty() ? settings.logDirs.items.front() : settings.metadataLogDir;
  // This setting asks for security even if it is given with its default value.
  if (settings.security.protocols.empty() && isSet("sasl.enabled.mechanisms")) mapListenersByName(settings);
  return settings;
}

std::vector<Entry> BrokerConfig::describe() const {
  std::vector<Entry> entries;
  BrokerSettings settings = settings_;
  for (const Section& section : brokerTable()) {
    for (const Setting& row : section.rows) {
      if (row.hidden) continue;
      Entry entry{.name = std::string(row.name),
                  .type = row.field->type,
                  .readOnly = row.change != Change::live,
                  .secret = row.secret,
                  .synonyms = synonyms(row),
                  .doc = row.doc};
      const Synonym& first = entry.synonyms.front();
      entry.source = first.source;
      entry.where = first.where;
      // A list keeps the order in which it was given.
      entry.value = first.name == row.name ? first.value : row.field->print(ownerOf(row, settings));
      if (row.name == "data.dir" || (row.name == "log.dirs" && entry.value.empty())) entry.value = settings.dataDir;
      if (row.secret) entry.value.clear();
      entries.push_back(std::move(entry));
    }
  }
  for (auto& [name, layers] : prefixedLayers()) {
    const Setting& row = *splitPrefix(name)->row;
    if (row.secret) {
      for (Synonym& layer : layers) layer.value.clear();
    }
    for (Synonym& layer : layers) hideUrlCredentials(row, layer.value);
    entries.push_back({.name = name,
                       .value = layers.front().value,
                       .type = row.field->type,
                       .source = layers.front().source,
                       .where = layers.front().where,
                       .readOnly = !splitPrefix(name)->isLive(),
                       .secret = row.secret,
                       .synonyms = layers,
                       .doc = row.doc});
  }
  std::sort(entries.begin(), entries.end(), [](const Entry& a, const Entry& b) { return a.name < b.name; });
  return entries;
}

}  // namespace mq::config
