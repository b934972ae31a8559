// Kafka's other names for broker settings: the variables of its container images, and the names in DescribeConfigs.
#include <algorithm>
#include <ranges>

#include "base/text_file.h"
#include "config/kafka_settings.h"
#include "config/names.h"
#include "config/security_names.h"

namespace mq::config {
namespace {

constexpr std::string_view kKafkaVariablePrefix = "KAFKA_", kBitnamiVariablePrefix = "KAFKA_CFG_";

// One underscore stands for '.', two for '_' and three for '-'.
std::string keyOfKafkaVariable(std::string_view words) {
  std::string key = lowerCase(words);
  for (size_t at = key.find('_'); at != std::string::npos; at = key.find('_', at + 1)) {
    const size_t count = std::min<size_t>(std::min(key.find_first_not_of('_', at), key.size()) - at, 3);
    key.replace(at, count, 1, "._-"[count - 1]);
  }
  // The name of a listener, such as SASL_SSL, is usually written with one underscore.
  return words.contains("__") ? key : prefixedNameOfVariable(words).value_or(key);
}

// The images have some variables that are no keys of Kafka.
void translateImageVariable(KafkaVariable& variable) {
  constexpr std::string_view kTls = "tls.", kClientAuth = "client.auth";
  std::string& key = variable.key;
  if (key == "ssl.keystore.filename" || key == "ssl.truststore.filename") {
    key = key.substr(0, key.rfind('.')) + ".location";
    if (!variable.value.empty()) variable.value.insert(0, "/etc/kafka/secrets/");
  } else if (key == "create.topics") {
    key = "apply.topics";
    std::ranges::replace(variable.value, '\n', ' ');
  } else if (key.starts_with(kTls) && key.ends_with(kClientAuth)) {  // KAFKA_TLS_[LISTENER_]CLIENT_AUTH
    const std::string listener = key.substr(kTls.size(), key.size() - kTls.size() - kClientAuth.size());
    key = fmt::format("{}{}ssl.client.auth", listener.empty() ? "" : kListenerPrefix, listener);
    key = prefixedNameOfVariable(key).value_or(key);
  }
}

// The variable that gives the setting, or else one in the style of the others.
std::string variableOfSetting(std::string_view name, const StartInput& input,
                              std::span<const KafkaVariable> variables) {
  std::string words(name);
  for (char& c : words) c = static_cast<char>(c == '.' ? '_' : c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  for (const auto& [variable, value] : input.environment)
    if (variable == "MQ_CFG_" + words) return variable;
  for (const KafkaVariable& variable : std::views::reverse(variables))
    if (variable.key == name) return quoted(variable.name);
  const bool isBitnami = variables.back().name.starts_with(kBitnamiVariablePrefix);
  return std::string(isBitnami ? kBitnamiVariablePrefix : kKafkaVariablePrefix) + words;
}

// The value that was given under the alias, or else the default if that is in force and the alias can express it.
std::optional<Entry> entryOfAlias(Entry entry, const Alias& alias) {
  if (auto given = std::ranges::find(entry.synonyms, alias.name, &Synonym::name); given != entry.synonyms.end()) {
    entry.value = given->value;
    entry.source = given->source;
    entry.where = given->where;
  } else {
    const int64_t value = std::stoll(entry.value);
    if (entry.source != Source::defaultValue || (value > 0 && value % alias.factor != 0)) return std::nullopt;
    entry.value = std::to_string(value < 0 ? value : value / alias.factor);
  }
  entry.name = alias.name;
  entry.type = Type::int32;
  entry.readOnly = true;
  return entry;
}

}  // namespace

std::vector<KafkaVariable> kafkaVariables(const StartInput& input) {
  std::vector<KafkaVariable> variables;
  for (const auto& [name, value] : input.environment) {
    if (name == "CLUSTER_ID" && input.usesKafkaEnvironment)
      variables.push_back({name, "cluster.id", std::string(trimBlanks(value))});
    const std::string_view prefix =
        name.starts_with(kBitnamiVariablePrefix) ? kBitnamiVariablePrefix : kKafkaVariablePrefix;
    if (name.starts_with(prefix) && name != prefix)
      variables.push_back({name, keyOfKafkaVariable(name.substr(prefix.size())), std::string(trimBlanks(value))});
  }
  std::ranges::for_each(variables, translateImageVariable);
  // Compose passes a variable that is not defined as an empty one.
  std::erase_if(variables, [](const KafkaVariable& variable) {
    const Setting* row = variable.value.empty() ? meaningOf(variable.key).row : nullptr;
    return row != nullptr && row->field->type != Type::string && row->field->type != Type::list;
  });
  std::ranges::sort(variables, {}, [](const KafkaVariable& variable) {
    return std::pair(variable.name.starts_with(kBitnamiVariablePrefix), std::string_view(variable.name));
  });
  return variables;
}

std::vector<std::string> variablesOfSettings(std::span<const KafkaVariable> variables) {
  std::vector<std::string> names;
  for (const KafkaVariable& variable : variables)
    if (variable.name.starts_with(kBitnamiVariablePrefix) || isKnownKafkaKey(variable.key))
      names.push_back(quoted(variable.name));
  return names;
}

std::string withVariableNames(std::string_view message, const StartInput& input) {
  const std::vector<KafkaVariable> variables = kafkaVariables(input);
  if (!input.usesKafkaEnvironment || !input.toml.empty() || variables.empty()) return std::string(message);
  std::string text;
  while (!message.empty()) {
    std::string_view word = message.substr(0, std::max<size_t>(message.find_first_of(" ,;:="), 1));
    if (word.size() > 1 && word.ends_with('.')) word.remove_suffix(1);
    const bool isSetting = word.contains('.') && meaningOf(word).row != nullptr;
    text += isSetting ? variableOfSetting(word, input, variables) : std::string(word);
    message.remove_prefix(word.size());
  }
  return text;
}

std::vector<Entry> BrokerConfig::describeKafkaNames() const {
  std::vector<Entry> entries;
  for (const Entry& own : describe()) {
    for (const auto& [kafka, ours] : kKafkaEquivalents) {
      if (ours != own.name) continue;
      Entry& entry = entries.emplace_back(own);
      entry.name = kafka;
      for (Synonym& synonym : entry.synonyms) synonym.name = kafka;
    }
    const Setting* row = find(brokerTable(), own.name);
    if (row == nullptr) continue;
    for (const Alias& alias : row->aliases) {
      if (alias.name.empty() || alias.factor == 1) continue;
      if (std::optional<Entry> entry = entryOfAlias(own, alias)) entries.push_back(std::move(*entry));
    }
  }
  return entries;
}

}  // namespace mq::config
