// Large memory that comes from the kernel and returns to it at once, whatever the allocator is.
// mimalloc's calloc touches every page, and its realloc copies.
#pragma once
#include <sys/mman.h>

#include <cstdint>
#include <memory>
#include <new>
#include <tuple>

namespace mq {

struct UnmapMemory {
  size_t bytes;
  void operator()(uint8_t* memory) const { ::munmap(memory, bytes); }
};
using MappedMemory = std::unique_ptr<uint8_t, UnmapMemory>;

// Zeros, aligned for direct I/O. Only the pages that are written take memory.
inline MappedMemory mapMemory(size_t bytes) {
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::bad_alloc();
  ::madvise(memory, bytes, MADV_NOHUGEPAGE);
  return {static_cast<uint8_t*>(memory), {bytes}};
}

// Changes the size without copying. The address may change.
inline void remapMemory(MappedMemory& memory, size_t bytes) {
  void* moved = ::mremap(memory.get(), memory.get_deleter().bytes, bytes, MREMAP_MAYMOVE);
  if (moved == MAP_FAILED) throw std::bad_alloc();
  std::ignore = memory.release();
  memory = MappedMemory(static_cast<uint8_t*>(moved), {bytes});
}

}  // namespace mq
