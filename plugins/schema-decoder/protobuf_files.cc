#include "protobuf_files.h"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/stubs/strutil.h>

#include <algorithm>

#include "text.h"

namespace mq::schemas {
namespace {

constexpr int kMessageTypesMax = 2000;      // libprotobuf follows the types of fields recursively
constexpr size_t kProtoNameBytesMax = 250;  // every full name repeats the names around it

// Confluent's registry knows these files, so a schema does not list them as references.
constexpr std::pair<std::string_view, std::string_view> kCommonFiles[] = {
    {"confluent/type/decimal.proto",
     "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"},
    {"google/type/date.proto", "package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"},
    {"google/type/decimal.proto", "package google.type; message Decimal { string value = 1; }"},
    {"google/type/latlng.proto", "package google.type; message LatLng { double latitude = 1; double longitude = 2; }"},
    {"google/type/money.proto",
     "package google.type; message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }"},
    {"google/type/timeofday.proto",
     "package google.type; message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; "
     "}"},
};

struct FirstProtoError final : pb::io::ErrorCollector, pb::DescriptorPool::ErrorCollector {
  std::string text;

  void AddError(int line, int, const std::string& message) override {
    if (text.empty()) text = fmt::format("line {}: {}", line + 1, message);
  }
  void AddError(const std::string&, const std::string& element, const pb::Message*, ErrorLocation,
                const std::string& message) override {
    if (text.empty()) text = fmt::format("{}: {}", element, message);
  }
  void check(const std::string& file, std::string_view advice = "") const {
    if (!text.empty()) fail(MQ_REFUSED, "{} is not valid Protobuf: {}{}", excerpt(file), excerpt(text), advice);
  }
};

pb::FileDescriptorProto parseProto(const std::string& name, const std::string& text) {
  pb::FileDescriptorProto file;
  if (std::string binary; pb::Base64Unescape(text, &binary) && file.ParseFromString(binary)) return file;
  file.Clear();
  FirstProtoError error;
  // The parser's recursion has no limit, so a first pass measures the depth.
  pb::io::ArrayInputStream first(text.data(), static_cast<int>(text.size()));
  int depth = 0;
  for (pb::io::Tokenizer tokens(&first, &error); tokens.Next();) {
    if (tokens.current().text == "{") checkDepth(++depth);
    if (tokens.current().text == "}") depth = std::max(depth - 1, 0);
  }
  error.check(name);
  pb::io::ArrayInputStream second(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&second, &error);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&error);
  parser.Parse(&tokens, &file);
  error.check(name);
  return file;
}

// These remove what decoding does not need. Options would need further imports, and a parser without limits.
void simplify(pb::EnumDescriptorProto& type) {
  type.clear_options();
  type.mutable_options()->set_allow_alias(true);
  type.clear_reserved_range();
  for (auto& value : *type.mutable_value()) value.clear_options();
}

void simplify(pb::DescriptorProto& type, size_t nameBytes, int& types) {
  if (++types > kMessageTypesMax) fail(MQ_REFUSED, "the schema has more than {} message types", kMessageTypesMax);
  nameBytes += type.name().size() + 1;
  if (nameBytes > kProtoNameBytesMax)
    fail(MQ_REFUSED, "the schema has a name of more than {} bytes", kProtoNameBytesMax);
  const bool isMapEntry = type.options().map_entry();
  type.clear_options();
  if (isMapEntry) type.mutable_options()->set_map_entry(true);
  type.clear_extension();
  type.clear_extension_range();
  type.clear_reserved_range();
  for (auto& field : *type.mutable_field()) field.clear_options();
  for (auto& oneof : *type.mutable_oneof_decl()) oneof.clear_options();
  for (auto& nested : *type.mutable_enum_type()) simplify(nested);
  for (auto& nested : *type.mutable_nested_type()) simplify(nested, nameBytes, types);
}

void simplify(pb::FileDescriptorProto& file, int& types) {
  file.clear_options();
  file.clear_service();
  file.clear_extension();
  file.clear_weak_dependency();
  file.clear_source_code_info();
  for (auto& type : *file.mutable_enum_type()) simplify(type);
  for (auto& type : *file.mutable_message_type()) simplify(type, file.package().size(), types);
}

class ProtoBuilder {
 public:
  ProtoBuilder(const SchemaSource& source, pb::DescriptorPool& pool) : source_(source), pool_(pool) {}

  const pb::FileDescriptor& build(const std::string& name, pb::FileDescriptorProto file) {
    if (std::ranges::count(importing_, name) > 0) fail(MQ_REFUSED, "{} imports itself", excerpt(name));
    importing_.push_back(name);
    checkDepth(static_cast<int>(importing_.size()));
    file.set_name(name);
    simplify(file, types_);
    for (const std::string& import : file.dependency())
      if (pool_.FindFileByName(import) == nullptr) build(import, findImport(import));
    importing_.pop_back();
    FirstProtoError error;
    const pb::FileDescriptor* built = pool_.BuildFileCollectingErrors(file, &error);
    error.check(name, missing_.empty() ? "" : fmt::format(" Put the missing imports into schema.dir: {}", missing_));
    return *built;
  }

 private:
  // A missing import counts as empty, because many define only options.
  pb::FileDescriptorProto findImport(const std::string& name) {
    for (const auto& [known, text] : kCommonFiles)
      if (known == name) return parseProto(name, fmt::format(R"(syntax = "proto3"; {})", text));
    pb::FileDescriptorProto file;
    if (isBuiltInFile(name)) {
      if (const auto* linked = pb::DescriptorPool::generated_pool()->FindFileByName(name)) linked->CopyTo(&file);
      return file;
    }
    for (const auto& [known, text] : source_.references)
      if (known == name) return parseProto(name, text);
    if (source_.readFile && name.ends_with(".proto"))
      if (const auto text = source_.readFile(name)) return parseProto(name, *text);
    missing_ = excerpt(missing_.empty() ? name : missing_ + ", " + name);
    return file;
  }

  const SchemaSource& source_;
  pb::DescriptorPool& pool_;
  std::vector<std::string> importing_;
  std::string missing_;
  int types_ = 0;
};

}  // namespace

bool isBuiltInFile(const std::string& name) {
  return name.starts_with("google/protobuf/") ||
         std::ranges::any_of(kCommonFiles, [&](const auto& file) { return file.first == name; });
}

const pb::FileDescriptor& buildProtobufFiles(const SchemaSource& source, pb::DescriptorPool& pool) {
  const std::string name = "the schema";
  return ProtoBuilder(source, pool).build(name, parseProto(name, source.text));
}

}  // namespace mq::schemas
