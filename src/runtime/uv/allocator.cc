#include "runtime/uv/allocator.h"

#include <sys/prctl.h>

// Weak, because the link of each program chooses its allocator. The unit tests keep the system's.
extern "C" [[gnu::weak]] void mi_collect(bool force) noexcept;

namespace mq {

void configureAllocator() {
  // Each thread has a large, sparsely used range of addresses. Transparent huge pages would fill it in steps of 2 MiB
  // or more, and fill released parts again. If a sandbox refuses the call, the node only takes more memory.
  if (mi_collect != nullptr) ::prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
}

void releaseFreeMemory() {
  if (mi_collect != nullptr) mi_collect(true);
}

}  // namespace mq
