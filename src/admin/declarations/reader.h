// Reader: collects the declarations of several files, and what is wrong with them.
#pragma once
#include "admin/declarations/tree.h"
#include "admin/plans/apply.h"

namespace mq::admin::declarations {

inline constexpr size_t kFileBytesMax = 64 << 20;

class Reader {
 public:
  // The extension of `path` selects TOML or YAML; without a known one, the text does.
  void readFile(const std::string& path, std::string_view text);
  // NAME:PARTITIONS:REPLICAS[:CLEANUP.POLICY],...
  void readTopicList(const std::string& origin, std::string_view text);
  // After the last file: gives each KafkaUser the password of its Secret, if one of the files has that.
  // `hasFile` tells whether a password file exists, which then overrides its Secret.
  void readSecrets(bool (*hasFile)(const std::string& path) = nullptr);

  size_t items() const { return declared_.size() + declared_.wholeUsers.size() + secrets_.size(); }
  size_t skippedObjects() const { return skippedObjects_; }               // of other kinds of Kubernetes
  Declarations& declared() { return declared_; }                          // valid only if there are no problems
  const std::vector<std::string>& problems() const { return problems_; }  // the first ones
  std::vector<std::string> notices() const;                               // what has no effect

  // For the schemas. Each checks what it adds.
  void addTopic(const std::string& name, DeclaredTopic topic);
  void addSetting(DeclaredTopic& topic, const std::string& name, Declared<std::string> setting);
  void addUser(const std::string& name, DeclaredUser user);
  struct Secret {
    std::string origin;
    Tree data, stringData;
  };
  void addSecret(const std::string& name, Secret secret) { secrets_.emplace(name, std::move(secret)); }
  void addSecretReference(const std::string& user, std::string secret, std::string key);
  void skipObject(const std::string& origin, const std::string& kind);
  void addAcl(const std::string& origin, const metadata::Acl& acl);
  void addQuota(const metadata::QuotaEntity& entity, const Declared<std::map<std::string, std::string>>& quota);
  void addLimit(const std::string& prefix, Declared<config::Overrides> limit);
  void addLimitRule(config::Overrides& rules, const std::string& key, const Declared<std::string>& rule);
  std::optional<int32_t> positiveNumber(std::string_view field, const Declared<std::string>& given, int32_t most);
  void refuse(const std::string& origin, std::string_view problem);
  void notice(const std::string& origin, const std::string& text);

 private:
  bool accepts(const std::string& origin, const Result<void>& checked);

  Declarations declared_;
  std::multimap<std::string, Secret> secrets_;                                 // by name
  std::map<std::string, std::pair<std::string, std::string>> secretsOfUsers_;  // by user: the Secret and its key
  size_t skippedObjects_ = 0;
  std::vector<std::string> problems_;
  std::map<std::string, Declared<size_t>> notices_;  // by text: the first origin, and the number of places
};

// A number, or for a byte rate a size such as 10M.
Result<double> parseQuotaValue(std::string_view key, std::string_view text);

}  // namespace mq::admin::declarations
