// Fields: reads one table of a file. A wrong value is reported to the Reader and then counts as absent, so that one run
// finds many problems. A null is absent too.
#pragma once
#include <functional>

#include "admin/declarations/reader.h"
#include "admin/declarations/tree.h"
#include "security/acl/acl_checks.h"

namespace mq::admin::declarations {

inline constexpr size_t kTextBytesMax = 32'000;  // with a prefix such as "User:", it fits into a string of a request

class Fields {
 public:
  // `path` names the table in messages: "spec.authentication". The other arguments, and all keys, must outlive it.
  Fields(Reader& reader, const std::string& file, const Tree& table, std::string path = "");

  Reader& reader() const { return reader_; }
  std::string origin(std::string_view key = "") const;    // of the field, or else of the table
  std::string besideFile(const std::string& path) const;  // resolves a relative path
  bool has(std::string_view key) const { return find(key) != nullptr; }

  std::optional<std::string> text(std::string_view key);
  std::optional<std::string> requiredText(std::string_view key);
  std::vector<std::string> texts(std::string_view key);  // a list, or one value
  std::optional<int32_t> positiveNumber(std::string_view key, int32_t most);
  bool isTrue(std::string_view key);
  Fields table(std::string_view key);                                                 // empty if it is absent
  Tree unread(std::string_view key) const { return has(key) ? *find(key) : Tree(); }  // as it is, without a check
  void forEachTable(std::string_view key, const std::function<void(Fields)>& read);
  void readSettings(std::string_view key, DeclaredTopic& topic);
  // Calls read(name, its values) for each setting of the table.
  using ReadSetting = std::function<void(const std::string&, const Declared<std::vector<std::string>>&)>;
  void forEachSetting(std::string_view key, const ReadSetting& read);
  // Adds the ACL for each of the "operations", with the "host".
  void readAclOperations(metadata::Acl acl);

  template <class Enum>
  Enum aclName(std::string_view key, Enum otherwise) {
    const auto given = text(key);
    const Result<Enum> value = given ? security::parseAclName<Enum>(*given) : Result<Enum>(otherwise);
    if (!value) refuse(key, value.failure().message);
    return value.value_or(otherwise);
  }

  void refuse(std::string_view key, std::string_view predicate);
  // These two report the fields that were not read.
  void refuseOthers();
  void noticeOthers();

 private:
  const Tree* find(std::string_view key) const;
  const Tree* take(std::string_view key);
  std::string pathOf(std::string_view key) const;
  std::string originOf(const Tree& tree) const;
  std::optional<std::string> textOf(std::string_view key, const Tree& tree);
  std::vector<std::string> textsOf(const Tree& tree);
  void flattenSettings(const std::string& prefix, const Tree& table, const ReadSetting& read);

  Reader& reader_;
  const std::string& file_;
  Tree table_;
  std::string path_;
  std::vector<std::string_view> known_;
};

}  // namespace mq::admin::declarations
