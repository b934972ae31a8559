// The broker settings of tiered storage.
#include "config/broker_settings.h"
#include "config/names.h"
#include "config/text.h"

namespace mq::config {
namespace {

constexpr Setting kTierRows[] = {
    {.name = "remote.log.storage.url",
     .field = &kField<&BrokerSettings::remoteUrl>,
     .max = 1024,
     .doc = "The store of tiered topics: s3://BUCKET/PREFIX, file:///DIR, or a URL that another plugin serves. Every "
            "node of the cluster needs the same value. Empty: tiered storage is off."},
    {.name = "remote.log.manager.copy.max.bytes.per.second",
     .field = &kField<&BrokerSettings::remoteUploadRate>,
     .min = 1,
     .change = Change::live,
     .doc = "Maximum rate of this broker's uploads to the store."},
    {.name = "remote.log.manager.fetch.max.bytes.per.second",
     .field = &kField<&BrokerSettings::remoteDownloadRate>,
     .min = 1,
     .change = Change::live,
     .doc = "Maximum rate of this broker's downloads from the store."},
    {.name = "remote.log.manager.copier.thread.pool.size",
     .field = &kField<&BrokerSettings::remoteUploadThreads>,
     .min = 0,
     .ceiling = 256,
     .change = Change::live,
     .doc = "Number of uploads that run at once. 0: one for each shard that has 256 MiB of memory, and at least 8. "
            "Values above 256 count as 256. Threads that have started stay until a restart."},
    {.name = "remote.log.reader.threads",
     .field = &kField<&BrokerSettings::remoteDownloadThreads>,
     .min = 0,
     .ceiling = 256,
     .change = Change::live,
     .doc = "Number of downloads that run at once; each may take the memory of two chunks. 0: two for each shard that "
            "has 256 MiB of memory, and at least 16. Values above 256 count as 256."},
    {.name = "remote.log.cache.bytes",
     .field = &kField<&BrokerSettings::remoteCacheBytes>,
     .min = 1 << 20,
     .change = Change::live,
     .doc = "Disk space in the data directory for downloaded records that consumers are reading."},
    {.name = "remote.log.request.timeout.ms",
     .field = &kField<&BrokerSettings::remoteRequestTimeoutMs>,
     .min = 1,
     .change = Change::live,
     .doc = "How long a request to the store may go without progress, such as transferred bytes or a page of a "
            "listing. Each MiB of the request adds a second."},
    {.name = "remote.list.offsets.request.timeout.ms",
     .field = &kField<&BrokerSettings::remoteListOffsetsTimeoutMs>,
     .min = 1,
     .change = Change::live,
     .doc = "Time limit of a search by timestamp in the store, for clients that do not send one."},
    {.name = "remote.log.manager.task.interval.ms",
     .field = &kField<&BrokerSettings::remoteTaskMs>,
     .min = 1,
     .change = Change::live,
     .doc = "How often tiered partitions are checked for segments to upload and for retention."},
    {.name = "remote.log.manager.task.retry.backoff.ms",
     .field = &kField<&BrokerSettings::remoteBackoffMs>,
     .min = 1,
     .change = Change::live,
     .doc = "Wait before a failed upload is tried again. It doubles with each further failure."},
    {.name = "remote.log.manager.task.retry.backoff.max.ms",
     .field = &kField<&BrokerSettings::remoteBackoffMaxMs>,
     .min = 1,
     .change = Change::live,
     .doc = "Longest wait before a failed upload is tried again."},
    {.name = "remote.log.sweep.interval.ms",
     .field = &kField<&BrokerSettings::remoteSweepMs>,
     .min = 1,
     .change = Change::live,
     .doc = "How often a leader lists the objects of its partition to delete those that an interrupted upload left "
            "behind. It also does so when it becomes the leader and after a failed upload."},
    {.name = "remote.log.metadata.backup.interval.ms",
     .field = &kField<&BrokerSettings::remoteClusterCopyMs>,
     .min = 1,
     .change = Change::live,
     .doc = "How often the topics, settings, ACLs and group offsets are copied to the store, if they have changed. "
            "mq tier restore needs that copy."},
    {.name = "remote.log.object.bytes",
     .field = &kField<&BrokerSettings::remoteObjectBytes>,
     .min = 1,
     .max = 128 << 20,
     .change = Change::live,
     .doc = "Maximum size of an object in the store. A larger segment is split between batches."},
    {.name = "remote.log.chunk.bytes",
     .field = &kField<&BrokerSettings::remoteChunkBytes>,
     .min = 1,
     .max = 4 << 20,
     .change = Change::live,
     .doc = "Size of the parts in which a new object is later downloaded and cached."},
    {.name = "internal.remote.log.page.objects",
     .field = &kField<&BrokerSettings::remotePageObjects>,
     .min = 1,
     .hidden = true,
     .doc = "Number of objects in one page of a manifest, for tests."},
};

}  // namespace

std::span<const Setting> tierRows() { return kTierRows; }

}  // namespace mq::config
