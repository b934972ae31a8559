#include "storage/journal/frame_memory.h"

#include <sys/mman.h>

#include <new>

#include "base/types.h"

namespace mq::storage {

void UnmapFrameMemory::operator()(uint8_t*) const { ::munmap(mapping, bytes); }

FrameMemory allocateFrameMemory(size_t bytes, Pages pages) {
  constexpr size_t kHugePageBytes = 2_MiB;
  const size_t mapped = bytes + 2 * kHugePageBytes;  // so that whole huge pages cover `bytes`
  void* mapping = ::mmap(nullptr, mapped, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapping == MAP_FAILED) throw std::bad_alloc();
  ::madvise(mapping, mapped, pages == Pages::huge ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
  void* first = mapping;
  size_t space = mapped;
  return {static_cast<uint8_t*>(std::align(kHugePageBytes, bytes, first, space)), {mapping, mapped, pages}};
}

}  // namespace mq::storage
