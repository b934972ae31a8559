#include "cli/pipes/record_editor.h"

#include <re2/re2.h>

#include <random>

#include "base/escape.h"
#include "cli/client/offset_range.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "formats/json_error.h"

namespace mq::cli {
namespace {
constexpr int64_t kExpandedBytesMax = 64_MiB;

std::string randomUuid(Prng& random) {  // version 4
  auto bits = [&](int count) { return random.below(uint64_t{1} << count); };
  return fmt::format("{:08x}-{:04x}-4{:03x}-{:04x}-{:012x}", bits(32), bits(16), bits(12), 0x8000 | bits(14), bits(48));
}

// JsonPath gives an integer beyond 64 bits as a floating number. From an exponent of 15 on, such a number may be
// rounded.
bool hasRoundedNumber(std::string_view json) {
  static const RE2 pattern(R"re(^(?:[^"]|"(?:[^"\\]|\\.)*")*\de\+(?:1[5-9]|[2-9]\d|\d{3}))re");
  return RE2::PartialMatch({json.data(), json.size()}, pattern);
}
}  // namespace

Result<std::string> expandTemplate(std::string_view text, uint64_t count, Prng& random) {
  std::string made;
  for (size_t open; (open = text.find("{{")) != text.npos;) {
    size_t close = text.find("}}", open);
    if (close == text.npos) return Failure(Error::invalidRecord, "a closing }} is missing");
    made += text.substr(0, open);
    std::string_view inside = text.substr(open + 2, close - open - 2);
    text.remove_prefix(close + 2);
    std::vector<std::string> words = splitAt(inside, ' ');
    std::erase(words, "");
    auto is = [&](std::string_view name, size_t size = 1) { return words.size() == size && words[0] == name; };
    if (is("count")) {
      made += std::to_string(count);
    } else if (is("now")) {
      made += isoTime(wallClockMs());
    } else if (is("uuid")) {
      made += randomUuid(random);
    } else if (is("rand", 3)) {
      int64_t least = integerOf(words[1]).value_or(-1), most = integerOf(words[2]).value_or(-1);
      if (least < 0 || most < least || most > kExpandedBytesMax - std::ssize(made))
        return Failure(Error::invalidRecord, "{{rand MIN MAX}} needs two lengths with MIN <= MAX <= 64 MiB");
      for (uint64_t left = least + random.below(most - least + 1); left > 0; --left)
        made += static_cast<char>('a' + random.below(26));
    } else {
      return failure(Error::invalidRecord, "unknown placeholder {}; use count, now, uuid or rand MIN MAX",
                     quoteShort(inside, 40));
    }
  }
  made += text;
  return made;
}

RecordEditor::RecordEditor(const Arguments& arguments)
    : keepsPartition_(arguments.has("keep-partition") || (arguments.has("format") && !arguments.has("partition"))),
      keepsTime_(arguments.text("timestamp", "input") == "input"),
      isEmptyNull_(arguments.has("empty-is-null")),
      isTemplate_(arguments.has("template")),
      random_(uint64_t{std::random_device()()} << 32 | std::random_device()()) {
  if (auto key = arguments.text("key")) fixed_.key.emplace(key->begin(), key->end());
  for (std::string_view flag : {"key", "key-delimiter", "chunk"}) atMostOneOf(arguments, {flag, "key-field"});
  if (auto field = arguments.text("key-field")) keyPath_.emplace(*field);
  fixed_.partition = arguments.number("partition", 0, INT32_MAX).value_or(arguments.has("chunk") ? 0 : -1);
  for (const std::string& header : arguments.all("header")) addHeader(header);
  if (!keepsTime_ && arguments.text("timestamp") != "now") timePath_.emplace(*arguments.text("timestamp"));
  if (auto id = arguments.number("schema-id", 0, INT32_MAX)) {
    uint8_t prefix[5] = {};
    storeBigEndian<uint32_t>(prefix + 1, static_cast<uint32_t>(*id));
    valuePrefix_ = asText(prefix);
  }
}

void RecordEditor::addHeader(const std::string& text) {
  if (text.starts_with('@')) {
    const std::string json = readTextFile(text.substr(1));
    if (findJsonError(json)) fail(exitUsage, "-H {}: {}", text, whyNotJson(json));
    auto record = parseJsonRecord(R"({"value":null,"headers":)" + jsonPairs(json) + "}");
    if (!record) fail(exitUsage, "-H {}: {}", text, record.failure().message);
    fixed_.headers.insert(fixed_.headers.end(), record->headers.begin(), record->headers.end());
    return;
  }
  size_t split = text.find_first_of("=:");
  if (split == text.npos || split == 0)
    fail(exitUsage, "-H takes NAME=VALUE, NAME:VALUE or @FILE, not {}", quoteShort(text));
  fixed_.headers.emplace_back(text.substr(0, split), Buffer(text.begin() + split + 1, text.end()));
}

Result<void> RecordEditor::make(const InputRecord& given, uint64_t count, Record& into) {
  made_.clear();
  into.headers.clear();
  into.key = given.key;
  into.value = given.value;
  into.partition = *fixed_.partition;
  if (const JsonRecord* full = given.json) {
    if (full->lacksValue && !isEmptyNull_)
      return Failure(Error::invalidRecord,
                     R"("value" is missing, as in a tombstone from rpk; pass -Z to send it as one)");
    if (full->hasUnreadableTimestamp && keepsTime_)
      return Failure(Error::invalidRecord,
                     R"("timestamp" is not milliseconds since 1970 or RFC 3339; pass --timestamp now to ignore it)");
    into.topic = full->topic ? *full->topic : std::string_view();
    into.key = full->key;
    into.value = full->value;
    if (keepsTime_) into.timestamp = full->timestamp;
    if (keepsPartition_ && full->partition) into.partition = *full->partition;
    for (const auto& [name, value] : full->headers) into.headers.emplace_back(asBytes(name), value);
  }
  for (const auto& [name, value] : fixed_.headers) into.headers.emplace_back(asBytes(name), value);
  if (!into.key) into.key = fixed_.key;
  if (isEmptyNull_ && into.value && into.value->empty()) into.value.reset();
  if (isTemplate_) {
    if (auto done = expand(into, count); !done) return done;
  }
  if (keyPath_) {
    if (auto done = takeKey(into); !done) return done;
  }
  if (timePath_) {
    into.timestamp = parseTimeMs(timePath_->in(asText(into.value.value_or(Bytes()))).value_or(""), wallClockMs());
    if (into.value && !into.timestamp)
      return Failure(Error::invalidRecord,
                     "the --timestamp field is missing, or is not RFC 3339, epoch seconds or epoch milliseconds");
  }
  if (into.value && !valuePrefix_.empty())
    into.value = asBytes(made_.emplace_back(valuePrefix_).append(asText(*into.value)));
  return {};
}

Result<void> RecordEditor::takeKey(Record& record) {
  if (!record.value && record.key) return {};  // a tombstone has no fields
  const std::string_view value = asText(record.value.value_or(Bytes()));
  std::optional<std::string> key = keyPath_->in(value);
  if (!key || (key == "null" && keyPath_->jsonIn(value) == "null"))
    return Failure(Error::invalidRecord, "the field of --key-field is missing or null, or the value is not JSON");
  if (key->contains("e+") && hasRoundedNumber(keyPath_->jsonIn(value).value_or("")))
    return Failure(Error::invalidRecord,
                   "the field of --key-field has a number that is too large to be read exactly; quote the number");
  record.key = asBytes(made_.emplace_back(std::move(*key)));
  return {};
}

Result<void> RecordEditor::expand(Record& record, uint64_t count) {
  std::vector<std::optional<Bytes>*> fields = {&record.key, &record.value};
  for (auto& header : record.headers) fields.push_back(&header.second);
  for (std::optional<Bytes>* field : fields) {
    if (!*field) continue;
    auto text = expandTemplate(asText(**field), count, random_);
    if (!text) return text.failure();
    *field = asBytes(made_.emplace_back(std::move(*text)));
  }
  return {};
}

}  // namespace mq::cli
