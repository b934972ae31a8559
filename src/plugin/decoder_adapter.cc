#include "plugin/adapters.h"
#include "plugin/record_decoder.h"

namespace mq::plugin {
namespace {

constexpr Duration kDecodeGroupTime = 50ms;
constexpr size_t kDecodeGroupBytes = 1_MiB;
constexpr size_t kWaitingDecodesMax = 32;

struct DecoderOutput : mq_decoded {
  std::string json = {};
  bool isTooLong = false;

  static mq_status append(mq_decoded* base, const char* text, size_t length) {
    auto& self = *static_cast<DecoderOutput*>(base);
    self.isTooLong |= length > kDecodedBytesMax - self.json.size();
    if (self.isTooLong) return MQ_REFUSED;
    self.json.append(text, length);
    return MQ_OK;
  }
};

Decoded decodeItem(const Instance& instance, const Call& call, const std::string& topic, Encoded item, bool mayWait) {
  const mq_record_decoder& table = instance.library().decoder;
  const mq_encoded input{sizeof input, item.isKey, mayWait, topic.c_str(), item.bytes.data(), item.bytes.size()};
  DecoderOutput output{
      {.size = sizeof(mq_decoded), .schema_id = -1, .length_max = kDecodedBytesMax, .write = DecoderOutput::append}};
  Decoded decoded{instance.caller().runHere({.mayBeNotFound = true}, call, [&](Invocation& running) -> mq_status {
    if (!asText(item.bytes).starts_with(asText(Bytes(table.magic, table.magic_length)))) return MQ_NOT_FOUND;
    const mq_status status = table.decode(instance.state(), &running, &input, &output);
    if (!output.isTooLong) return status;
    return running.reject(MQ_REFUSED, fmt::format("the JSON text is longer than {} bytes", kDecodedBytesMax));
  })};
  if (decoded.ok()) decoded.json = std::move(output.json);
  if (decoded.status == Status::notFound)
    decoded.message = fmt::format("it lacks the format of the decoder {}", table.name);
  decoded.schemaId = output.schema_id;
  decoded.needsWait = decoded.status == Status::tryAgain && output.needs_wait != 0 && !mayWait;
  return decoded;
}

// One thread decodes several items, because starting it takes longer than decoding a typical record.
struct DecodeGroup {
  std::shared_ptr<Instance> instance;
  Call call;
  std::string topic;
  bool mayWait = false;
  std::vector<std::pair<std::string, bool>> items = {};  // the bytes, and whether they are a key

  std::vector<Decoded> run() const {
    std::vector<Decoded> results;
    const auto end = Invocation::Clock::now() + kDecodeGroupTime;
    size_t bytes = 0;
    for (const auto& [text, isKey] : items) {
      results.push_back(decodeItem(*instance, call, topic, {asBytes(text), isKey}, mayWait));
      bytes += results.back().json.size();
      if (results.back().needsWait || bytes >= kDecodeGroupBytes || Invocation::Clock::now() >= end) break;
    }
    return results;
  }
};

class PluginDecoder final : public RecordDecoder {
 public:
  explicit PluginDecoder(InstanceRef plugin) : plugin_(std::move(plugin)) {}

  const std::string& name() const override { return plugin_.instance->library().info.recordDecoder; }

  Bytes magic() const override {
    const mq_record_decoder& table = plugin_.instance->library().decoder;
    return {table.magic, table.magic_length};
  }

  std::vector<Decoded> decode(const Call& call, const std::string& topic, const std::vector<Encoded>& items,
                              bool mayWait) override {
    const auto isOver = std::make_shared<std::atomic<bool>>();  // cancels the item of an abandoned call
    DecodeGroup group{plugin_.instance, {call.timeout, isOver}, topic, mayWait};
    group.items.reserve(items.size());
    for (const Encoded& item : items) group.items.emplace_back(asText(item.bytes), item.isKey);

    std::vector<Decoded> results;
    auto body = [group = std::move(group), &results](Invocation& running) {
      std::vector<Decoded> own = group.run();
      mq_status status = MQ_OK;
      for (const Decoded& decoded : own)
        if (decoded.status == Status::tryAgain && !decoded.needsWait)
          status = running.reject(MQ_TRY_AGAIN, decoded.message);
      return running.callBack([&] {
        results = std::move(own);
        return status;
      });
    };
    const Operation operation{.name = mayWait ? "decode with waiting" : "decode", .runningMax = kWaitingDecodesMax};
    const Outcome outcome = plugin_.instance->caller().run(operation, topic, call, std::move(body));
    *isOver = true;
    if (results.empty()) results.assign(items.size(), {outcome});
    return results;
  }

  Decoded decodeHere(const std::string& topic, Encoded item) override {
    Decoded decoded = decodeItem(*plugin_.instance, {kDecodeTimeout}, topic, item, false);
    if (decoded.needsWait) decoded = std::move(decode({kDecodeTimeout}, topic, {item}, true).front());
    return decoded;
  }

 private:
  const InstanceRef plugin_;
};

}  // namespace

std::shared_ptr<RecordDecoder> pluginDecoder(InstanceRef plugin) {
  return std::make_shared<PluginDecoder>(std::move(plugin));
}

}  // namespace mq::plugin
