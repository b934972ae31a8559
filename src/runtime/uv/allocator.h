// What a node tells mimalloc. In a program that has another allocator, these functions do nothing.
#pragma once
#include <chrono>

namespace mq {

// Call it before the node starts its threads.
void configureAllocator();

// Returns the free memory of this thread's heap to the system. By itself, mimalloc does that only while the thread
// allocates, so each long-lived thread calls this at the interval below.
void releaseFreeMemory();
inline constexpr std::chrono::seconds kMemoryReleaseInterval{5};

}  // namespace mq
