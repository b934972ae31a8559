// Sends a response whose records lie in files.
#pragma once
#include "kafka/request.h"

namespace mq::kafka {

inline constexpr size_t kGatherBytesMax = 256_KiB;  // written at a time

// Small slices are copied, and leave in one write with the headers around them.
Co<void> sendWithSlices(Stream& stream, BufferPool& pool, Response& response);

}  // namespace mq::kafka
