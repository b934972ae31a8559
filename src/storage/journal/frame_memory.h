// Memory for direct writes of the journal.
#pragma once
#include <cstdint>
#include <memory>

namespace mq::storage {

// A write from huge pages reaches the device as one piece instead of one for each 4 KiB, which can double its speed.
// They take 2 MiB as soon as one byte is written. A system without huge pages gives small ones.
enum class Pages : uint8_t { small, huge };

struct UnmapFrameMemory {
  void* mapping;
  size_t bytes;
  Pages pages;
  void operator()(uint8_t*) const;
};
using FrameMemory = std::unique_ptr<uint8_t, UnmapFrameMemory>;

// Zeros, aligned for direct I/O. Pages that are only read take no memory.
FrameMemory allocateFrameMemory(size_t bytes, Pages pages);

}  // namespace mq::storage
