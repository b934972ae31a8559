// Sends a response whose records lie in files.
#pragma once
#include "kafka/request.h"

namespace mq::kafka {

inline constexpr size_t kGatherBytesMax = 256_KiB;  // written at a time

// Records in memory leave in one write with the headers around them, and so do small ranges of files, which are copied.
// Larger ranges go by sendfile.
Co<void> sendWithSlices(Stream& stream, BufferPool& pool, Response& response);

}  // namespace mq::kafka
