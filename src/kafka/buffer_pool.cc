#include "kafka/buffer_pool.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdlib>
#include <new>

#include "base/check.h"

namespace mq::kafka {

using detail::PooledBuffer;

namespace {

// Allocators keep large freed blocks for each thread, which no budget counts: mimalloc for seconds, glibc for good.
constexpr size_t kMappedFrom = 2 << 20;

void* allocateMemory(size_t capacity) {
  const size_t bytes = kIoBufferSkew + capacity;
  void* memory = capacity < kMappedFrom
                     ? std::malloc(bytes)
                     : ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == nullptr || memory == MAP_FAILED) throw std::bad_alloc();
  return memory;
}

void freeMemory(void* memory, size_t capacity) {
  if (capacity < kMappedFrom)
    std::free(memory);
  else
    ::munmap(memory, kIoBufferSkew + capacity);
}

}  // namespace

void BufferRef::reset() {
  if (buffer_ == nullptr) return;
  PooledBuffer* buffer = std::exchange(buffer_, nullptr);
  if (--buffer->references == 0) buffer->pool->give(buffer);
}

BufferPool::BufferPool(RequestMemory& memory, Shard* shard)
    : data_(memory.data, shard, Account::Portions::yes),
      small_(memory.small, shard, Account::Portions::yes),
      oversized_(memory.oversized, shard),
      readAhead_(memory.readAhead, shard, Account::Portions::yes),
      messages_(memory.messages, shard, Account::Portions::yes),
      idle_(memory.idle, shard, Account::Portions::yes),
      backlog_(memory.backlog, shard, Account::Portions::yes),
      diskQueues_(memory.diskQueues) {}

BufferPool::~BufferPool() {
  MQ_CHECK(used_ == 0, used_);
  for (int i = 0; i < kClasses; ++i) {
    for (void* buffer : free_[i]) freeMemory(buffer, classBytes(i));
  }
}

int BufferPool::classOf(size_t bytes) {
  if (bytes < kPooledFrom) return -1;
  for (int i = 0; i < kClasses; ++i) {
    if (bytes <= classBytes(i)) return i;
  }
  return -1;
}

size_t BufferPool::capacityFor(size_t bytes) const {
  const int index = classOf(bytes);
  return index >= 0 && classBytes(index) <= frameBytesMax() ? classBytes(index) : bytes;
}

Account& BufferPool::accountOf(size_t bytes, Claim claim) {
  return claim == Claim::small ? small_ : bytes > frameBytesMax() ? oversized_ : data_;
}

BufferRef BufferPool::allocate(size_t capacity, Loan loan) {
  if (!loan) return {};
  const int index = classOf(capacity);
  void* memory = nullptr;
  if (index >= 0 && classBytes(index) == capacity && !free_[index].empty()) {
    memory = free_[index].back();
    free_[index].pop_back();
    kept_.resize(idle() - capacity);
    untouched_[index] = std::min(untouched_[index], free_[index].size());
  } else {
    memory = allocateMemory(capacity);
  }
  used_ += capacity;
  return BufferRef(new (memory) PooledBuffer{this, 1, static_cast<uint32_t>(capacity), std::move(loan)});
}

BufferRef BufferPool::take(size_t bytes, Claim claim) {
  const size_t capacity = capacityFor(bytes);
  Loan loan = accountOf(bytes, claim).tryBorrow(capacity);
  if (!loan && claim == Claim::small) loan = data_.tryBorrow(capacity);
  const Budget& small = small_.budget();
  if (!loan && capacity <= small.limit() / 256 && small.room() > small.limit() / 2) loan = small_.tryBorrow(capacity);
  return allocate(capacity, std::move(loan));
}

kj::Promise<BufferRef> BufferPool::acquire(size_t bytes, Claim claim) {
  const size_t capacity = capacityFor(bytes);
  return accountOf(bytes, claim).borrow(capacity).then([this, capacity](Loan&& loan) {
    return allocate(capacity, std::move(loan));
  });
}

BufferRef BufferPool::takeReadAhead(size_t bytes) {
  const int index = classOf(bytes);
  const size_t capacity = index < 0 ? bytes : classBytes(index);
  return allocate(capacity, readAhead_.tryBorrow(capacity));
}

void BufferPool::give(PooledBuffer* buffer) {
  const size_t capacity = buffer->capacity;
  used_ -= capacity;
  buffer->~PooledBuffer();
  const int index = classOf(capacity);
  if (index >= 0 && classBytes(index) == capacity && idle_.tryBorrow(capacity)) {
    free_[index].push_back(buffer);
    kept_.resize(idle() + capacity);
  } else {
    freeMemory(buffer, capacity);
  }
}

void BufferPool::count(size_t bytes) {
  used_ += bytes;
  counted_.resize(counted_.amount() + chargeFor(bytes));
}

void BufferPool::uncount(size_t bytes) {
  MQ_CHECK(bytes <= used_, bytes, used_);
  used_ -= bytes;
  counted_.resize(counted_.amount() - chargeFor(bytes));
}

Loan BufferPool::lendToResponse(uint64_t bytesWanted) {
  constexpr uint64_t kResponseBytesMin = 1 << 20;
  // Large responses leave the last quarter to requests and small responses.
  const uint64_t room = messages_.budget().room(), kept = messages_.budget().limit() / 4;
  const uint64_t affordable = std::max((room - std::min(room, kept)) / 2, kResponseBytesMin);
  return messages_.overdraw(std::clamp<uint64_t>(bytesWanted, 1, affordable));
}

void BufferPool::trim() {
  for (int i = 0; i < kClasses; ++i) {
    size_t surplus = std::min(untouched_[i], free_[i].size());
    for (size_t n = 0; n < surplus; ++n) {  // the front ones are the coldest
      freeMemory(free_[i][n], classBytes(i));
      kept_.resize(idle() - classBytes(i));
    }
    free_[i].erase(free_[i].begin(), free_[i].begin() + static_cast<ptrdiff_t>(surplus));
    untouched_[i] = free_[i].size();
  }
}

}  // namespace mq::kafka
