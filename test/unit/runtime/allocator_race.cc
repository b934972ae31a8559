// Some threads release their free memory, while others end and leave memory behind. It has the allocator of mq, unlike
// the unit tests, and passes unless it crashes.
#include <thread>
#include <vector>

#include "runtime/uv/allocator.h"

int main() {
  constexpr int kThreads = 8, kRounds = 1000;
  mq::configureAllocator();
  std::vector<std::jthread> threads;
  threads.reserve(kThreads);
  for (int i = 0; i < kThreads; ++i) {
    threads.emplace_back([] {
      for (int round = 0; round < kRounds; ++round) {
        std::vector<char> left;
        std::thread([&left] { left.resize(1000); }).join();
        left = std::vector<char>();
        mq::releaseFreeMemory();
      }
    });
  }
}
