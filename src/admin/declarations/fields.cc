#include "admin/declarations/fields.h"

#include <algorithm>

#include "base/escape.h"

namespace mq::admin::declarations {

Fields::Fields(Reader& reader, const std::string& file, const Tree& table, std::string path)
    : reader_(reader), file_(file), table_{.line = table.line}, path_(std::move(path)) {
  if (table.kind == Tree::Kind::table)
    table_.shared = table.shared;
  else if (table.kind != Tree::Kind::null)
    reader_.refuse(origin(), (path_.empty() ? "the document" : path_) + " must consist of fields and their values");
}

const Tree* Fields::find(std::string_view key) const {
  for (const Tree& child : table_.children())
    if (child.key == key && child.kind != Tree::Kind::null) return &child;
  return nullptr;
}

const Tree* Fields::take(std::string_view key) {
  known_.push_back(key);
  return find(key);
}

std::string Fields::pathOf(std::string_view key) const {
  return fmt::format("{}{}{}", path_, path_.empty() ? "" : ".", config::quoted(key));
}

std::string Fields::originOf(const Tree& tree) const { return fmt::format("{}:{}", file_, tree.line); }

std::string Fields::origin(std::string_view key) const {
  const Tree* field = key.empty() ? nullptr : find(key);
  return originOf(field != nullptr ? *field : table_);
}

std::string Fields::besideFile(const std::string& path) const {
  if (path.starts_with('/')) return path;
  return (file_.contains('/') ? file_.substr(0, file_.rfind('/') + 1) : "./") + path;
}

void Fields::refuse(std::string_view key, std::string_view predicate) {
  reader_.refuse(origin(key), fmt::format("{} {}", pathOf(key), predicate));
}

std::optional<std::string> Fields::textOf(std::string_view key, const Tree& tree) {
  if (tree.kind == Tree::Kind::scalar && tree.text.size() <= kTextBytesMax) return tree.text;
  reader_.refuse(originOf(tree),
                 pathOf(key) + (tree.kind == Tree::Kind::scalar ? fmt::format(" is longer than {} bytes", kTextBytesMax)
                                                                : " needs a single value"));
  return std::nullopt;
}

std::vector<std::string> Fields::textsOf(const Tree& tree) {
  std::vector<std::string> all;
  for (const Tree& item : tree.kind == Tree::Kind::list ? tree.children() : std::span(&tree, 1))
    if (auto one = textOf(tree.key, item)) all.push_back(std::move(*one));
  return all;
}

std::optional<std::string> Fields::text(std::string_view key) {
  const Tree* field = take(key);
  return field != nullptr ? textOf(key, *field) : std::nullopt;
}

std::optional<std::string> Fields::requiredText(std::string_view key) {
  auto given = text(key);
  if (has(key) && given != "") return given;
  refuse(key, given ? "is empty" : "is missing");
  return std::nullopt;
}

std::vector<std::string> Fields::texts(std::string_view key) {
  const Tree* field = take(key);
  return field != nullptr ? textsOf(*field) : std::vector<std::string>();
}

std::optional<int32_t> Fields::positiveNumber(std::string_view key, int32_t most) {
  const auto given = text(key);
  return given ? reader_.positiveNumber(key, {origin(key), *given}, most) : std::nullopt;
}

bool Fields::isTrue(std::string_view key) {
  const std::string given = text(key).value_or("false");
  if (given != "true" && given != "false") refuse(key, "must be true or false");
  return given == "true";
}

Fields Fields::table(std::string_view key) {
  const Tree* field = take(key);
  return {reader_, file_, field != nullptr ? *field : Tree{.line = table_.line}, pathOf(key)};
}

void Fields::forEachTable(std::string_view key, const std::function<void(Fields)>& read) {
  const Tree* field = take(key);
  if (field == nullptr) return;
  for (const Tree& item : field->kind == Tree::Kind::list ? field->children() : std::span(field, 1))
    read({reader_, file_, item, pathOf(key)});
}

void Fields::readSettings(std::string_view key, DeclaredTopic& topic) {
  forEachSetting(key, [&](const std::string& name, const Declared<std::vector<std::string>>& given) {
    reader_.addSetting(topic, name, {given.origin, fmt::to_string(fmt::join(given.value, ","))});
  });
}

void Fields::forEachSetting(std::string_view key, const ReadSetting& read) {
  Fields settings = table(key);
  settings.flattenSettings("", settings.table_, read);
}

// Without quotes, TOML makes a table of "retention" in retention.ms.
void Fields::flattenSettings(const std::string& prefix, const Tree& table, const ReadSetting& read) {
  constexpr size_t kNameBytesMax = 100;
  for (const Tree& child : table.children()) {
    const std::string name = prefix + child.key;
    if (name.size() > kNameBytesMax)
      reader_.refuse(originOf(child), quoteShort(name) + " is too long for the name of a setting");
    else if (child.kind == Tree::Kind::table && !child.children().empty())
      flattenSettings(name + ".", child, read);
    else if (child.kind == Tree::Kind::null || child.kind == Tree::Kind::table)
      reader_.refuse(originOf(child), pathOf(name) + " has no value");
    else
      read(name, {originOf(child), textsOf(child)});
  }
}

void Fields::readAclOperations(metadata::Acl acl) {
  acl.host = text("host").value_or(acl.host);
  const std::string_view key = has("operation") && !has("operations") ? "operation" : "operations";
  const std::vector<std::string> names = texts(key);
  if (names.empty()) refuse(key, "must name an operation, such as Read");
  for (const std::string& name : names) {
    const auto operation = security::parseAclName<metadata::AclOperation>(name);
    if (!operation) return refuse(key, operation.failure().message);
    acl.operation = *operation;
    if (!acl.name.empty()) reader_.addAcl(origin(), acl);  // the caller has reported a missing name
  }
}

void Fields::refuseOthers() {
  for (const Tree& child : table_.children())
    if (std::ranges::count(known_, child.key) == 0)
      reader_.refuse(originOf(child),
                     fmt::format("{} is unknown; the fields are {}", pathOf(child.key), fmt::join(known_, ", ")));
}

void Fields::noticeOthers() {
  for (const Tree& child : table_.children())
    if (std::ranges::count(known_, child.key) == 0)
      reader_.notice(originOf(child), pathOf(child.key) + " has no effect");
}

}  // namespace mq::admin::declarations
