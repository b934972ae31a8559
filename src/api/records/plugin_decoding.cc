#include "api/records/plugin_decoding.h"

#include "formats/decode_note.h"

namespace mq::api {
namespace {

constexpr size_t kAheadRecordsMax = 512;
constexpr size_t kAheadBytesMax = 256_KiB;

std::optional<std::string> copyOfPart(const std::optional<Bytes>& part) {
  return part ? std::optional<std::string>(asText(*part)) : std::nullopt;
}

// Most 64-bit numbers begin with a zero byte, as the framing of a schema does.
bool isNumberKey(bool isKey, Bytes bytes, const plugin::Decoded& result) {
  return isKey && bytes.size() == sizeof(int64_t) && result.status == plugin::Status::refused && result.schemaId >= 0;
}

}  // namespace

PluginDecoding::State PluginDecoding::apply(PrintedRecord& record, const record::RecordReader& following, Offset end) {
  if (std::exchange(partition_, record.partition) != record.partition) {
    results_.clear();
    aheadMax_ = 1;
  }
  results_.erase(results_.begin(), results_.lower_bound({record.offset, false, 0}));
  notes_.clear();
  record.decoded = {};
  if (!record.control.empty()) return State::done;

  State state = State::done;
  const std::optional<Bytes> storedKey = record.key;
  for (const bool isKey : {true, false}) {
    std::optional<Bytes>& part = isKey ? record.key : record.value;
    for (size_t index = 0; part && index < decoders_.size(); ++index) {
      if (!decoders_[index]->mayDecode(*part)) continue;
      const Item item{record.offset, isKey, index};
      if (!results_.contains(item)) decodeAhead(item, *part, following, end);
      const plugin::Decoded& result = results_.at(item);
      if (result.status == plugin::Status::notFound) continue;
      if (result.needsWait) {
        waiting_ = Waiting{record.offset, copyOfPart(storedKey), copyOfPart(record.value)};
        return State::needsWait;
      }
      if (isNumberKey(isKey, *part, result)) break;
      addDecodeNote(writer_, notes_, {isKey, decoders_[index]->name(), result.schemaId, result.message});
      if (result.ok())
        part = asBytes(result.json);
      else
        state = State::failed;
      break;
    }
  }
  record.decoded = notes_;
  return state;
}

void PluginDecoding::decodeAhead(Item first, Bytes bytes, record::RecordReader following, Offset end) {
  const auto [offset, isKey, index] = first;
  plugin::RecordDecoder& decoder = *decoders_[index];
  std::vector<plugin::Encoded> items{{bytes, isKey}};
  std::vector<int64_t> offsets{offset};
  size_t total = bytes.size();
  for (record::RecordView next; items.size() < aheadMax_ && following.next(next) && next.offset < end;) {
    const std::optional<Bytes>& part = isKey ? next.key : next.value;
    if (!part || !decoder.mayDecode(*part)) continue;
    total += part->size();
    if (total > kAheadBytesMax) break;
    items.push_back({*part, isKey});
    offsets.push_back(next.offset.value());
  }
  aheadMax_ = std::min(4 * aheadMax_, kAheadRecordsMax);
  std::vector<plugin::Decoded> decoded = decoder.decode({plugin::kDecodeTimeout}, topic_, items, false);
  for (size_t i = 0; i < decoded.size(); ++i) results_.try_emplace({offsets[i], isKey, index}, std::move(decoded[i]));
}

// It decodes both parts, so that one wait is enough for a record.
void PluginDecoding::wait() {
  const Waiting record = *std::exchange(waiting_, std::nullopt);
  for (const bool isKey : {true, false}) {
    const std::optional<std::string>& part = isKey ? record.key : record.value;
    for (size_t index = 0; part && index < decoders_.size(); ++index) {
      if (!decoders_[index]->mayDecode(asBytes(*part))) continue;
      plugin::Decoded& result = results_[{record.offset, isKey, index}];
      result = std::move(
          decoders_[index]->decode({plugin::kDecodeTimeout}, topic_, {{asBytes(*part), isKey}}, true).front());
      if (result.status != plugin::Status::notFound) break;
    }
  }
}

}  // namespace mq::api
