// The plugin's C interface: it picks the store for a URL, checks keys, and turns exceptions into statuses.
#include <mq/plugin.h>

#include "directory_store.h"
#include "s3_store.h"
#include "text.h"

namespace mq::stores {
namespace {

constexpr const char* kSchemes[] = {"s3", "file", nullptr};

constexpr mq_setting kSettings[] = {
    {"endpoint", "The URL of the S3 service. Default: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or Amazon S3."},
    {"region", "The bucket's region. Default: AWS_REGION, AWS_DEFAULT_REGION, the profile's region, or us-east-1."},
    {"path.style", "Whether the path names the bucket instead of the host: true, false or auto (default)."},
    {"access.key.id", "The id of the access key. Default: AWS's credential chain."},
    {"secret.access.key", "The secret of the access key."},
    {"session.token", "The token of a temporary access key."},
    {"profile", "The profile in ~/.aws/credentials and ~/.aws/config. Default: AWS_PROFILE, or default."},
    {"ca.file", "A PEM file with the certificates to trust. Default: AWS_CA_BUNDLE, or those of the system."},
    {"storage.class", "The storage class of new records, such as STANDARD_IA. Default: that of the bucket."},
    {"server.side.encryption",
     "How the store encrypts new objects: AES256, aws:kms or aws:kms:dsse. Default: as the bucket does."},
    {"kms.key.id", "The KMS key for aws:kms and aws:kms:dsse. Default: the key that AWS manages for S3."},
    {nullptr, nullptr},
};

struct PluginState {
  const mq_host* host;
  AwsConfig config;
};

// No key or prefix may lead out of the store.
std::string checkedPrefix(const char* text) {
  const std::string path = std::string("/") + text;
  if (path.contains("//") || path.contains("/.")) fail(MQ_REFUSED, "a part of the key is empty or begins with '.'");
  return text;
}

std::string checkedKey(const char* text) {
  checkedPrefix((std::string(text) + "/").c_str());
  return text;
}

mq_status openPlugin(const mq_host* host, mq_call* call, void** state) {
  return guarded(call, [&](Deadline) {
    PluginState opened{.host = host, .config = {.environment = awsEnvironment()}};
    for (const mq_setting* setting = kSettings; setting->name != nullptr; ++setting)
      if (const char* value = host->setting(host, setting->name)) opened.config.settings[setting->name] = value;
    *state = new PluginState(std::move(opened));
  });
}

void closePlugin(void* state) { delete static_cast<PluginState*>(state); }

mq_status openStore(void* state, mq_call* call, const char* url, void** store) {
  return guarded(call, [&](Deadline) {
    const PluginState& plugin = *static_cast<PluginState*>(state);
    auto warn = [host = plugin.host](const std::string& text) { host->log(host, MQ_LOG_WARNING, text.c_str()); };
    const bool isS3 = std::string_view(url).starts_with("s3://");
    *store = (isS3 ? openS3Store(url, plugin.config, warn) : openDirectoryStore(url)).release();
  });
}

void closeStore(void* store) { delete static_cast<Store*>(store); }

mq_status putObject(void* store, mq_call* call, const char* key, uint64_t size, mq_read_fn read, void* context) {
  auto readAt = [=](uint64_t offset, std::span<char> buffer) {
    const mq_status status = read(context, offset, buffer.data(), buffer.size());
    if (status != MQ_OK) fail(status, "cannot read the data to upload");
  };
  return guarded(
      call, [&](Deadline deadline) { static_cast<Store*>(store)->put(deadline, checkedKey(key), {size, readAt}); });
}

mq_status getObject(void* store, mq_call* call, const char* key, uint64_t offset, void* buffer, size_t length,
                    size_t* copied, uint64_t* objectSize) {
  return guarded(call, [&](Deadline deadline) {
    const Copied result =
        static_cast<Store*>(store)->get(deadline, checkedKey(key), offset, {static_cast<char*>(buffer), length});
    *copied = result.bytes;
    *objectSize = result.objectSize;
  });
}

mq_status removeObject(void* store, mq_call* call, const char* key) {
  return guarded(call, [&](Deadline deadline) { static_cast<Store*>(store)->remove(deadline, checkedKey(key)); });
}

mq_status listObjects(void* store, mq_call* call, const char* prefix, mq_found_fn found, void* context) {
  auto report = [=](const ListedObject& object) {
    const mq_status status = found(context, object.key.c_str(), object.size, object.modifiedMs);
    if (status != MQ_OK) fail(status, "the caller ended the listing");
  };
  return guarded(call,
                 [&](Deadline deadline) { static_cast<Store*>(store)->list(deadline, checkedPrefix(prefix), report); });
}

constexpr mq_segment_store kSegmentStore = {.size = sizeof(mq_segment_store),
                                            .schemes = kSchemes,
                                            .open = openStore,
                                            .close = closeStore,
                                            .put = putObject,
                                            .get = getObject,
                                            .remove = removeObject,
                                            .list = listObjects};

constexpr mq_plugin kPlugin = {.size = sizeof(mq_plugin),
                               .name = "tiered-storage",
                               .version = MQ_PLUGIN_VERSION,
                               .description = "Keeps tiered segments in S3 or in a directory",
                               .settings = kSettings,
                               .open = openPlugin,
                               .close = closePlugin,
                               .segment_store = &kSegmentStore};

}  // namespace
}  // namespace mq::stores

MQ_PLUGIN(mq::stores::kPlugin);
