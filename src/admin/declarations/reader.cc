#include "admin/declarations/reader.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "admin/declarations/schemas.h"
#include "base/escape.h"
#include "base/text_file.h"
#include "base/units.h"
#include "base/wording.h"
#include "config/topic_settings.h"
#include "formats/base64.h"
#include "planner/planner.h"
#include "planner/topic_limits.h"
#include "security/acl/acl_checks.h"
#include "security/login/user_directory.h"
#include "security/principal.h"
#include "security/quota/quota_rules.h"

namespace mq::admin::declarations {
namespace {

constexpr size_t kProblemsMax = 50, kNoticesMax = 1000;

// Removes the text up to the first separator, and that separator.
std::string_view takeUntil(std::string_view& text, std::string_view separators) {
  const std::string_view taken = text.substr(0, text.find_first_of(separators));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

bool isYamlFile(std::string_view path, std::string_view text) {
  if (path.ends_with(".toml")) return false;
  if (path.ends_with(".yaml") || path.ends_with(".yml") || path.ends_with(".json")) return true;
  while (!text.empty()) {
    const std::string_view line = trimBlanks(takeUntil(text, "\n"));
    if (!line.empty() && !line.starts_with('#')) return !line.starts_with('[') && line.find(':') <= line.find('=');
  }
  return false;
}

template <class Number>
std::optional<Number> numberOfText(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

// Helm writes 604800000 as 6.048e+08. "1.000" stays, because it could mean one or a thousand.
std::string withoutExponent(const std::string& text) {
  const auto number =
      text.contains('e') || text.contains('E') || text.ends_with(".0") ? numberOfText<double>(text) : std::nullopt;
  return number && std::trunc(*number) == *number && std::abs(*number) < 0x1p53
             ? std::to_string(static_cast<int64_t>(*number))
             : text;
}

// None: the key is missing, or its data is not base64.
std::optional<std::string> valueOfSecret(const Reader::Secret& secret, const std::string& key) {
  for (const Tree& field : secret.stringData.children())
    if (field.key == key) return field.text;
  for (const Tree& field : secret.data.children()) {
    std::string text = field.text;
    std::erase(text, '\n');
    if (field.key == key) return fromBase64(text);
  }
  return std::nullopt;
}

}  // namespace

void Reader::readFile(const std::string& path, std::string_view text) {
  const bool isYaml = isYamlFile(path, text);
  const ParsedTree tree = isYaml ? parseYaml(text) : parseToml(text);
  if (!tree) return refuse(fmt::format("{}:{}", path, tree.error().line), tree.error().message);
  if (!isYaml) return readTomlSchema({*this, path, *tree});
  for (const Tree& document : tree->children())
    if (document.kind != Tree::Kind::null) readYamlSchemas({*this, path, document});
}

void Reader::readTopicList(const std::string& origin, std::string_view text) {
  std::vector<std::string> entries;
  while (!text.empty()) {
    const std::string_view word = takeUntil(text, ",; ");
    const bool continuesPolicy = (word == "delete" || word == "compact") && !entries.empty();
    if (continuesPolicy)
      entries.back().append(",").append(word);
    else if (!word.empty())
      entries.emplace_back(word);
  }
  for (std::string_view entry : entries) {
    DeclaredTopic topic{origin + " " + quoteShort(entry)};
    if (const auto colons = std::ranges::count(entry, ':'); colons < 2 || colons > 3) {
      refuse(topic.origin, "expected NAME:PARTITIONS:REPLICAS[:CLEANUP.POLICY]");
      continue;
    }
    const std::string name(takeUntil(entry, ":"));
    topic.partitions = positiveNumber("partitions", {topic.origin, std::string(takeUntil(entry, ":"))}, INT32_MAX);
    topic.replicas = positiveNumber("replicas", {topic.origin, std::string(takeUntil(entry, ":"))}, INT16_MAX);
    if (!entry.empty()) addSetting(topic, "cleanup.policy", {topic.origin, std::string(entry)});
    addTopic(name, std::move(topic));
  }
}

void Reader::addTopic(const std::string& name, DeclaredTopic topic) {
  const std::string origin = topic.origin;
  if (!accepts(origin, planner::checkTopicName(name))) return;
  if (metadata::isInternal(name))
    return notice(origin, fmt::format("topic {} has no effect: the brokers manage it", name));
  if (const auto [first, isNew] = declared_.topics.emplace(name, std::move(topic)); !isNew)
    refuse(origin, fmt::format("topic {} is already declared at {}", name, first->second.origin));
}

// The broker judges a name that mq does not know, because it may be Kafka or a newer mq.
void Reader::addSetting(DeclaredTopic& topic, const std::string& name, Declared<std::string> setting) {
  if (name.ends_with(".ms") && trimBlanks(setting.value).ends_with('M'))
    return refuse(setting.origin,
                  quoteShort(setting.value) + " could be minutes or months; write m for minutes, or d for days");
  setting.value = config::withoutUnit(name, trimBlanks(setting.value));
  if (const config::Setting* row = config::find(config::topicTable(), name)) {
    if (row->field->type != config::Type::string) setting.value = withoutExponent(setting.value);
    config::TopicSettings scratch;
    accepts(setting.origin, config::assign(*row, setting.value, &scratch));
    if (row->hidden) refuse(setting.origin, name + " cannot be declared, because brokers do not show it");
    if (row->unused) notice(setting.origin, name + " is stored, but has no effect in mq");
  }
  if (setting.value.size() > kTextBytesMax)
    refuse(setting.origin, fmt::format("the value is longer than {} bytes", kTextBytesMax));
  if (!topic.settings.emplace(name, setting).second) refuse(setting.origin, quoteShort(name) + " is given twice");
}

void Reader::addUser(const std::string& name, DeclaredUser user) {
  const std::string origin = user.origin;
  if (!accepts(origin, security::checkUserName(name))) return;
  if ((name == "*" || name == security::Principal().user()) &&
      !(user.passwordFile + user.passwordVariable + user.password).empty())
    return refuse(origin, quoteShort(name) + " stands for other clients in ACLs, and cannot have a password");
  if (const auto [first, isNew] = declared_.users.emplace(name, std::move(user)); !isNew)
    refuse(origin, fmt::format("user {} is already declared at {}", quoteShort(name), first->second.origin));
}

void Reader::addSecretReference(const std::string& user, std::string secret, std::string key) {
  if (user != "*" && user != security::Principal().user()) secretsOfUsers_[user] = {std::move(secret), std::move(key)};
}

void Reader::skipObject(const std::string& origin, const std::string& kind) {
  ++skippedObjects_;
  notice(origin, fmt::format("the kind {} has no effect", quoteShort(kind)));
}

void Reader::readSecrets(bool (*hasFile)(const std::string& path)) {
  std::set<std::string> used;
  for (auto& [name, user] : declared_.users) {
    if (!secretsOfUsers_.contains(name)) continue;
    const auto& [secret, key] = secretsOfUsers_.at(name);
    for (auto [found, end] = secrets_.equal_range(secret); found != end; ++found) {
      const std::string password = valueOfSecret(found->second, key).value_or("");
      if (password.empty() && user.passwordFile.empty()) continue;  // only its name is that of the user
      used.insert(secret);
      if (!password.empty() && (user.password.empty() || user.password == password)) {
        user.password = password;
        continue;
      }
      const std::string problem =
          password.empty() ? fmt::format("the Secret {} needs the key {}, in stringData or as base64 in data",
                                         quoteShort(secret), quoteShort(key))
                           : fmt::format("the Secret {} is given twice, with different values", quoteShort(secret));
      if (user.passwordFile.empty() || (hasFile != nullptr && hasFile(user.passwordFile)))
        notice(found->second.origin, problem + "; it is not used");
      else
        refuse(found->second.origin, problem);
      user.password.clear();
      break;
    }
  }
  for (const auto& [name, secret] : secrets_)
    if (!used.contains(name))
      notice(secret.origin, "the kind 'Secret' has no effect unless a KafkaUser takes its password");
}

void Reader::addAcl(const std::string& origin, const metadata::Acl& acl) {
  if (accepts(origin, security::checkAcl(acl))) declared_.acls.emplace(acl, origin);
}

void Reader::addQuota(const metadata::QuotaEntity& entity, const Declared<std::map<std::string, std::string>>& quota) {
  const auto valid = security::normalized(entity);
  if (!valid) return refuse(quota.origin, valid.failure().message);
  const auto [stored, isNew] = declared_.quotas.insert({*valid, {quota.origin, {}}});
  if (!isNew)
    return refuse(quota.origin, fmt::format("quota {} is already declared at {}",
                                            quoteShort(security::entityName(entity)), stored->second.origin));
  for (const auto& [key, text] : quota.value) {
    const Result<double> value = parseQuotaValue(key, text);
    if (!value)
      refuse(quota.origin, value.failure().message);
    else if (accepts(quota.origin, security::checkQuota(*valid, key, *value)))
      stored->second.value[key] = *value;
  }
}

void Reader::addLimit(const std::string& prefix, Declared<config::Overrides> limit) {
  const std::string origin = limit.origin;
  if (!accepts(origin, planner::checkLimitPrefix(prefix))) return;
  if (const auto [first, isNew] = declared_.limits.emplace(prefix, std::move(limit)); !isNew)
    refuse(origin,
           fmt::format("the limit {} is already declared at {}", planner::limitName(prefix), first->second.origin));
}

void Reader::addLimitRule(config::Overrides& rules, const std::string& key, const Declared<std::string>& rule) {
  if (rule.value.size() > kTextBytesMax)
    return refuse(rule.origin, fmt::format("the value is longer than {} bytes", kTextBytesMax));
  const Result<planner::LimitRule> parsed = planner::parseLimitRule(key, rule.value);
  if (!parsed) refuse(rule.origin, parsed.failure().message);
  if (!rules.emplace(key, parsed ? parsed->toString() : "").second)
    refuse(rule.origin, quoteShort(key) + " is given twice");
}

std::optional<int32_t> Reader::positiveNumber(std::string_view field, const Declared<std::string>& given,
                                              int32_t most) {
  const auto number = numberOfText<int32_t>(withoutExponent(given.value));
  if (number && *number >= 1 && *number <= most) return number;
  refuse(given.origin,
         fmt::format("{} must be a whole number from 1 to {}, not {}", field, most, quoteShort(given.value)));
  return std::nullopt;
}

bool Reader::accepts(const std::string& origin, const Result<void>& checked) {
  if (!checked) refuse(origin, checked.failure().message);
  return checked.has_value();
}

void Reader::refuse(const std::string& origin, std::string_view problem) {
  if (problems_.size() < kProblemsMax) problems_.push_back(fmt::format("{}: {}", origin, problem));
}

void Reader::notice(const std::string& origin, const std::string& text) {
  const bool fits = notices_.size() < kNoticesMax || notices_.contains(text);
  ++notices_.insert({fits ? text : "a further field has no effect", {origin, 0}}).first->second.value;
}

std::vector<std::string> Reader::notices() const {
  std::vector<std::string> lines;
  lines.reserve(notices_.size());
  for (const auto& [text, places] : notices_)
    lines.push_back(fmt::format("{}{}: {}", places.origin,
                                places.value > 1 ? " and " + counted(places.value - 1, "other place") : "", text));
  return lines;
}

Result<double> parseQuotaValue(std::string_view key, std::string_view text) {
  if (text.ends_with("/s")) text.remove_suffix(2);
  if (const auto number = numberOfText<double>(text)) return *number;
  if (!key.ends_with("_byte_rate"))
    return failure(Error::invalidRequest, "{} takes a number, not {}", key, quoteShort(text));
  const auto bytes = parseByteSize(text);
  if (!bytes) return failure(Error::invalidRequest, "{}: {}", key, bytes.failure().message);
  return static_cast<double>(*bytes);
}

}  // namespace mq::admin::declarations
