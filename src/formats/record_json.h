// A record as one line of JSON, without loss in either direction:
//
//   {"topic":"t","partition":0,"offset":5,"ts":1700000000000,"tstype":"create","leaderEpoch":0,
//    "headers":[["k","v"]],"key":"k","value":"v"}
//
// key, value and header values are a string, null, or {"base64":"..."} when they are not valid UTF-8; so are header
// names that are no text. A field that cannot be known is left out. Output is always valid UTF-8 and valid JSON.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"

namespace mq {

using MaybeBytes = std::optional<Buffer>;  // nullopt: null

struct JsonRecord {
  std::optional<std::string> topic;
  std::optional<int32_t> partition;
  std::optional<int64_t> timestamp;
  std::vector<std::pair<std::string, MaybeBytes>> headers;
  MaybeBytes key;
  MaybeBytes value;
  bool logAppendTime = false;           // "tstype" said so
  bool hasUnreadableTimestamp = false;  // "timestamp" is there but is no time; an error unless a flag replaces it
  bool lacksValue = false;  // rpk leaves "value" out for a tombstone, and in old versions for an empty value too
  std::vector<std::string> ignoredFields;  // without those that only tell where a tool has read the record
};

// One that is printed; what it points at belongs to others.
struct PrintedRecord {
  std::string_view topic;
  int32_t partition = 0;
  int64_t offset = 0;
  std::optional<int64_t> timestamp;  // of what is not set the line says nothing
  bool logAppendTime = false;
  std::optional<int32_t> leaderEpoch;
  std::vector<std::pair<Bytes, std::optional<Bytes>>> headers;
  std::optional<Bytes> key;
  std::optional<Bytes> value;
  std::string_view control;  // of a transaction's marker: "commit", "abort"
  std::string_view decoded;  // the field of that name, as JSON (formats/decode_note.h); may be empty
};

inline constexpr std::string_view kJsonFieldNames[] = {"topic",       "partition", "offset", "ts",   "tstype",
                                                       "leaderEpoch", "headers",   "key",    "value"};
inline constexpr unsigned kAllJsonFields = ~0u;

enum class JsonEscapes { own, kcat };  // kcat's spelling: capital hex digits

// Writes and reads the form. It keeps its buffers from call to call, so only one thread may use it at a time.
class RecordJson {
 public:
  // Reads a time that another tool wrote as a string. Returns milliseconds since 1970.
  using TimeParser = std::optional<int64_t> (*)(std::string_view text);

  // With `takesNested`, a key or value that is an object or array stands for its own text, without blanks. Use it only
  // for lines as their author wrote them: a parser in between can reorder fields and round numbers.
  explicit RecordJson(TimeParser parseTime = nullptr, bool takesNested = false);
  ~RecordJson();

  // With its newline. Bit N of `fields` asks for kJsonFieldNames[N].
  void appendRecord(std::string& into, const PrintedRecord& record, unsigned fields = kAllJsonFields);
  // Quoted. The text must be valid UTF-8.
  void appendString(std::string& into, std::string_view text, JsonEscapes escapes = JsonEscapes::own);
  // A string, or {"base64":"..."}.
  void appendBytes(std::string& into, Bytes bytes, JsonEscapes escapes = JsonEscapes::own);

  // Also reads kcat's -J ("payload", headers as one flat list) and rpk's JSON ("timestamp", headers as objects).
  // Unknown fields are ignored. The message says what is wrong: no value, nested JSON, a field of the wrong type.
  Result<void> parse(std::string_view line, JsonRecord& record);

 private:
  struct Buffers;
  std::unique_ptr<Buffers> buffers_;
  TimeParser parseTime_;
  bool takesNested_;
};

// The texts of the items of an object's last list of that name. None: the JSON has another form.
std::vector<std::string> itemTexts(std::string_view json, std::string_view name);

bool isUtf8(Bytes bytes);  // RFC 3629: no surrogates, nothing overlong

// For simdjson, which refuses them: whole numbers beyond 64 bits become floating ones. Empty: it is no JSON.
std::string withHugeNumbersRounded(std::string_view json);

}  // namespace mq
