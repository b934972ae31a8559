// Fetches of clients that lack a codec. They get lz4 batches decompressed (plain_batches.h), and their min_bytes and
// max_bytes count the bytes after that.
#pragma once
#include "kafka/fetch_list.h"
#include "kafka/request.h"

namespace mq::kafka {

// Finds out by how much the records of the active entries grow. Each call measures only what is new.
Co<void> measureGrowth(Server& server, FetchList& list, Lz4Support lz4);

// Partitions count stored bytes, so a client that gets more than those must be woken for fewer.
uint64_t storedBytesToAwait(FetchList& list, Lz4Support lz4, uint64_t bytesMissing);

// Decompresses the records of the active entries where the client needs it, within `bytesMax`.
Co<void> decompressRecords(Server& server, FetchList& list, Lz4Support lz4, uint64_t bytesMax);
bool mayNeedDecompression(FetchList& list, Lz4Support lz4);  // false: decompressRecords() would change nothing

}  // namespace mq::kafka
