// The schema decoder: any schema and any record give valid JSON of bounded size, or a refusal.
//
// The first byte selects the format. The record follows, and after a separator optionally a schema of its own.
#include <nlohmann/json.hpp>

#include "base/check.h"
#include "fuzz.h"
#include "schema.h"

namespace mq::fuzz {
namespace {

using namespace std::string_literals;

constexpr size_t kJsonBytesMax = 100'000;
constexpr std::string_view kSeparator = "####";
constexpr const char* kTexts[] = {
    R"({"type":"record","name":"a.R","fields":[{"name":"s","type":"string"},{"name":"f","type":"float"},
       {"name":"d","type":{"type":"bytes","logicalType":"decimal","scale":2}},
       {"name":"t","type":{"type":"long","logicalType":"timestamp-micros"}},
       {"name":"m","type":{"type":"map","values":{"type":"array","items":"null"}}},
       {"name":"u","type":["null","R","double","boolean",{"type":"enum","name":"E","symbols":["X"]},
         {"type":"int","logicalType":"date"},{"type":"fixed","name":"F","size":16,"logicalType":"uuid"}]}]})",
    R"(syntax = "proto2"; import "google/protobuf/timestamp.proto"; import "google/protobuf/struct.proto";
       import "google/protobuf/duration.proto"; import "confluent/type/decimal.proto";
       message M { optional string s = 1; repeated M m = 2; repeated sint64 n = 3 [packed = true]; map<int32, M> p = 4;
         oneof o { google.protobuf.Timestamp t = 5; google.protobuf.Duration u = 6; } enum E { X = 0; } optional E e = 7;
         optional google.protobuf.Value v = 8; optional confluent.type.Decimal d = 9; repeated group G = 10 {} })",
    ""};

schemas::SchemaRef compile(size_t format, std::string_view text) {
  const schemas::SchemaSource source{.text = std::string(text)};
  return format == 0 ? avroSchema(source) : format == 1 ? protobufSchema(source) : schemas::jsonSchema();
}

bool decodes(std::string_view input) try {
  static const schemas::SchemaRef fixed[] = {compile(0, kTexts[0]), compile(1, kTexts[1]), compile(2, kTexts[2])};
  const size_t format = static_cast<uint8_t>(input.front()) % std::size(kTexts);
  input.remove_prefix(1);
  const size_t end = input.find(kSeparator);
  const auto schema =
      end == std::string_view::npos ? fixed[format] : compile(format, input.substr(end + kSeparator.size()));
  mq_call call{.size = sizeof call, .remaining_ms = [](const mq_call*) -> int64_t { return 1; }};
  schemas::JsonWriter out(support::Deadline(call), kJsonBytesMax);
  schema->decode(input.substr(0, end), out);
  MQ_CHECK(out.text().size() < 2 * kJsonBytesMax && nlohmann::json::accept(out.text()));
  return true;
} catch (const support::Failure& failure) {
  MQ_CHECK(failure.status() == MQ_REFUSED);
  return false;
}

}  // namespace

void fuzzOne(Bytes input) {
  if (!input.empty()) decodes(asText(input));
}

std::vector<Buffer> fuzzSeeds() {
  const std::string avro = "\4hi\0\0\x80?\4\xff\1\x81\1\2\2k\6\0\0"s;
  std::vector<Buffer> seeds;
  for (const std::string& record :
       // NOLINTNEXTLINE(performance-inefficient-string-concatenation): it runs once
       {"\0"s + avro + "\2" + avro + "\x0a\5", "\1\0\x0a\2hi\x12\2\x38\0\x1a\2\1\2\x22\4\x08\1\x12\0\x53\x54"s,
        "\1\2\0\x2a\4\x08\1\x10\1\x42\4\x32\2\x0a\0\x4a\5\x0a\1\xff\x18\2"s, "\2{\"a\": [1.50, \"\\n\"]}"s}) {
    for (const std::string& seed :
         {record, std::string(record).append(kSeparator).append(kTexts[static_cast<uint8_t>(record[0])])}) {
      MQ_CHECK(decodes(seed));
      seeds.emplace_back(seed.begin(), seed.end());
    }
  }
  return seeds;
}

}  // namespace mq::fuzz
