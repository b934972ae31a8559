#include "runtime/uv/allocator.h"

#include <sys/prctl.h>

#include <memory>

// Weak, because the link of each program chooses its allocator. The unit tests keep the system's.
extern "C" [[gnu::weak]] int mi_version() noexcept;
extern "C" [[gnu::weak]] void mi_collect(bool force) noexcept;
extern "C" [[gnu::weak]] void mi_option_set_default(int option, long value) noexcept;

namespace mq {

void configureAllocator() {
  if (mi_option_set_default == nullptr) return;
  // How long free pages stay. With the 25 ms of mimalloc 2.0, large batches keep faulting the same pages in again.
  constexpr int kPurgeDelayOption = 15;  // mi_option_decommit_delay in 2.0, mi_option_purge_delay in later versions
  constexpr long kPurgeDelayMs = 250;
  mi_option_set_default(kPurgeDelayOption, kPurgeDelayMs);
  // Each thread has a large, sparsely used range of addresses. Transparent huge pages would fill it in steps of 2 MiB
  // or more, and fill released parts again. If a sandbox refuses the call, the node only takes more memory.
  ::prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
}

void releaseFreeMemory() {
  if (mi_collect == nullptr) return;
  constexpr int kForceIsSafeFrom = 212;
  if (mi_version() >= kForceIsSafeFrom) return mi_collect(true);
  // This version returns a thread's free pages to the system only when the thread frees another page later, which an
  // idle one may never do. So each call keeps a page for the next call to free.
  constexpr size_t kOwnPageBytes = 256 << 10;
  thread_local std::unique_ptr<char[]> page;
  page.reset();
  page = std::make_unique_for_overwrite<char[]>(kOwnPageBytes);
  // Here a forced collection unmaps the memory of ended threads while another thread may be reading its header.
  // Without force, an empty page is freed only after several collections.
  constexpr int kCollections = 9;
  for (int i = 0; i < kCollections; ++i) mi_collect(false);
}

}  // namespace mq
