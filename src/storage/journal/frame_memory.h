// Memory for direct writes of the journal.
#pragma once
#include <sys/mman.h>

#include <cstdint>
#include <memory>
#include <new>

namespace mq::storage {

struct UnmapFrameMemory {
  size_t bytes;
  void operator()(uint8_t* memory) const { ::munmap(memory, bytes); }
};
using FrameMemory = std::unique_ptr<uint8_t, UnmapFrameMemory>;

// Zeros, aligned for direct I/O. Only the pages that are written take memory.
inline FrameMemory allocateFrameMemory(size_t bytes) {
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::bad_alloc();
  ::madvise(memory, bytes, MADV_NOHUGEPAGE);
  return {static_cast<uint8_t*>(memory), {bytes}};
}

}  // namespace mq::storage
