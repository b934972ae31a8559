#include <bit>
#include <stdexcept>

#include "base/url_secrets.h"
#include "plugin/adapters.h"

namespace mq::plugin {
namespace {

// The plugin's store. Running calls share it, so `close` follows the last of them.
struct StoreHandle {
  explicit StoreHandle(std::shared_ptr<Instance> owner) : instance(std::move(owner)) {}
  StoreHandle(const StoreHandle&) = delete;
  StoreHandle& operator=(const StoreHandle&) = delete;
  ~StoreHandle() {
    if (!isOpen || table().close == nullptr) return;
    instance->caller().runDetached({.name = "close of the store"},
                                   [close = table().close, opened = store](Invocation&) {
                                     close(opened);
                                     return MQ_OK;
                                   });
  }
  const mq_segment_store& table() const { return instance->library().store; }

  const std::shared_ptr<Instance> instance;
  void* store = nullptr;
  bool isOpen = false;
};

struct PutContext {
  Invocation& call;
  const SegmentStore::Source* source;
  uint64_t size;
  uint64_t bytesRead = 0;

  // A store may read the object for a checksum, and again after a redirect. Endless retries are no progress.
  static constexpr uint64_t kPassesMax = 4;

  static mq_status read(void* context, uint64_t offset, void* buffer, size_t length) {
    auto& put = *static_cast<PutContext*>(context);
    return put.call.callBack([&] {
      if (offset > put.size || length > put.size - offset) {
        throw std::out_of_range(
            fmt::format("the plugin read {} bytes at offset {} of an object of {} bytes", length, offset, put.size));
      }
      if (length > 0) (*put.source)(offset, {static_cast<uint8_t*>(buffer), length});
      put.bytesRead += length;
      if (length > 0 && put.bytesRead <= kPassesMax * put.size) put.call.noteProgress();
      return MQ_OK;
    });
  }
};

struct ListContext {
  Invocation& call;
  const SegmentStore::Visitor* visit;
  const std::string& prefix;
  bool isEnded = false;
  uint64_t count = 0;
  std::string earlierKey = {};
  bool hasRepeated = false;

  // A listing that runs in a circle makes no progress. Brent's algorithm finds the circle with one remembered key.
  void noteKey(std::string_view key) {
    hasRepeated = hasRepeated || key == earlierKey;
    if (std::has_single_bit(++count)) earlierKey = key;
    if (!hasRepeated && !isEnded) call.noteProgress();
  }

  static mq_status found(void* context, const char* key, uint64_t size, int64_t modifiedMs) {
    auto& list = *static_cast<ListContext*>(context);
    return list.call.callBack([&] {
      // The caller may delete what it is shown.
      if (key == nullptr || !std::string_view(key).starts_with(list.prefix))
        throw std::out_of_range(
            fmt::format("the plugin listed the key '{}', which is outside the prefix", lineFromPlugin(key)));
      list.noteKey(key);
      list.isEnded = list.isEnded || !(*list.visit)({key, size, WallMs(modifiedMs)});
      return list.isEnded ? MQ_REFUSED : MQ_OK;
    });
  }
};

class PluginStore final : public SegmentStore {
 public:
  PluginStore(std::shared_ptr<PluginSet> set, std::shared_ptr<StoreHandle> handle, std::string url)
      : set_(std::move(set)), handle_(std::move(handle)), url_(std::move(url)) {}

  const std::string& url() const override { return url_; }

  Outcome put(const Call& call, std::string_view key, uint64_t size, const Source& source) override {
    return caller().run({.name = "put", .hasProgress = true}, key, call,
                        [handle = handle_, key = std::string(key), size, source = &source](Invocation& running) {
                          PutContext context{running, source, size};
                          return handle->table().put(handle->store, &running, key.c_str(), size, PutContext::read,
                                                     &context);
                        });
  }

  ObjectRange get(const Call& call, std::string_view key, uint64_t offset, size_t length) override {
    const auto range = std::make_shared<ObjectRange>();
    Outcome outcome = caller().run(
        {.name = "get", .mayBeNotFound = true, .hasProgress = true}, key, call,
        [handle = handle_, key = std::string(key), offset, length, range](Invocation& running) -> mq_status {
          range->bytes.resize(length);
          size_t copied = 0;
          const mq_status status = handle->table().get(handle->store, &running, key.c_str(), offset,
                                                       range->bytes.data(), length, &copied, &range->objectSize);
          if (status != MQ_OK) return status;
          const uint64_t expected = std::min<uint64_t>(length, range->objectSize - std::min(offset, range->objectSize));
          if (copied != expected) {
            return running.reject(
                MQ_TRY_AGAIN,
                fmt::format("the plugin returned {} bytes instead of {}, at offset {} of an object of {} bytes", copied,
                            expected, offset, range->objectSize));
          }
          range->bytes.resize(copied);
          return MQ_OK;
        });
    if (!outcome.ok()) return {std::move(outcome)};
    return std::move(*range);
  }

  Outcome remove(const Call& call, std::string_view key) override {
    return caller().run({.name = "remove"}, key, call, [handle = handle_, key = std::string(key)](Invocation& running) {
      const mq_status status = handle->table().remove(handle->store, &running, key.c_str());
      return status == MQ_NOT_FOUND ? MQ_OK : status;
    });
  }

  Outcome list(const Call& call, std::string_view prefix, const Visitor& visit) override {
    return caller().run({.name = "list", .hasProgress = true}, prefix, call,
                        [handle = handle_, prefix = std::string(prefix), visit = &visit](Invocation& running) {
                          ListContext context{running, visit, prefix};
                          const mq_status status = handle->table().list(handle->store, &running, prefix.c_str(),
                                                                        ListContext::found, &context);
                          return context.isEnded ? MQ_OK : status;
                        });
  }

 private:
  Caller& caller() const { return handle_->instance->caller(); }

  const std::shared_ptr<PluginSet> set_;  // first, so that the store is closed before its plugin
  const std::shared_ptr<StoreHandle> handle_;
  const std::string url_;
};

}  // namespace

OpenedStore openPluginStore(const InstanceRef& plugin, const Call& call, std::string_view url) {
  plugin.instance->caller().hideSecretsOf(url);
  const auto handle = std::make_shared<StoreHandle>(plugin.instance);
  Outcome outcome = plugin.instance->caller().run(
      {.name = "open"}, "the store", call, [handle, url = std::string(url)](Invocation& running) {
        const mq_status status = handle->table().open(handle->instance->state(), &running, url.c_str(), &handle->store);
        handle->isOpen = status == MQ_OK;
        return status;
      });
  if (!outcome.ok()) return {std::move(outcome)};
  return {{}, std::make_shared<PluginStore>(plugin.set, handle, maskedUrl(url))};
}

}  // namespace mq::plugin
