#include "kafka/buffer_pool.h"

#include <algorithm>
#include <cstdlib>
#include <new>

#include "base/check.h"

namespace mq::kafka {

using detail::Account;
using detail::PooledBuffer;

namespace {
Account accountOfClaim(Claim claim) { return claim == Claim::data ? Account::data : Account::small; }
}  // namespace

void BufferRef::reset() {
  if (buffer_ == nullptr) return;
  PooledBuffer* buffer = std::exchange(buffer_, nullptr);
  if (--buffer->references == 0) buffer->pool->give(buffer);
}

BufferPool::~BufferPool() {
  MQ_CHECK(used_ == 0, used_);
  for (auto& buffers : free_) {
    for (void* buffer : buffers) std::free(buffer);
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

bool BufferPool::fits(size_t capacity, Claim claim) const {
  // One frame of each claim always gets in: long polls and slow readers may hold the rest of the account for long.
  if (claim == Claim::small) return small_ == 0 || charged() + capacity <= options_.bytesMax;
  return data_ == 0 || charged() + capacity + options_.reserveBytes <= options_.bytesMax;
}

size_t& BufferPool::balanceOf(Account account) {
  switch (account) {
    case Account::data: return data_;
    case Account::small: return small_;
    case Account::readAhead: return readAhead_;
    case Account::borrowed: break;
  }
  return borrowed_;
}

PooledBuffer* BufferPool::allocate(size_t capacity, Account account) {
  const int index = classOf(capacity);
  void* memory = nullptr;
  if (index >= 0 && classBytes(index) == capacity && !free_[index].empty()) {
    memory = free_[index].back();
    free_[index].pop_back();
    idle_ -= capacity;
    untouched_[index] = std::min(untouched_[index], free_[index].size());
  } else {
    memory = std::malloc(sizeof(PooledBuffer) + capacity);
    if (memory == nullptr) throw std::bad_alloc();
  }
  used_ += capacity;
  balanceOf(account) += capacity;
  return new (memory) PooledBuffer{this, 1, static_cast<uint32_t>(capacity), account, {}};
}

BufferRef BufferPool::take(size_t bytes, Claim claim) {
  const size_t capacity = capacityFor(bytes);
  if (bytes > frameBytesMax() || !waitersOf(claim).empty() || !fits(capacity, claim)) return {};
  return BufferRef(allocate(capacity, accountOfClaim(claim)));
}

kj::Promise<BufferRef> BufferPool::acquire(size_t bytes, Claim claim) {
  if (bytes > frameBytesMax()) {
    MQ_CHECK(borrow_ != nullptr);
    return borrow_(bytes).then([this, bytes](kj::Own<MemoryLoan>&& loan) {
      PooledBuffer* buffer = allocate(bytes, Account::borrowed);
      buffer->loan = kj::mv(loan);
      return BufferRef(buffer);
    });
  }
  auto paf = kj::newPromiseAndFulfiller<BufferRef>();
  waitersOf(claim).push_back({capacityFor(bytes), kj::mv(paf.fulfiller)});
  serveWaiters();
  return kj::mv(paf.promise);
}

BufferRef BufferPool::takeReadAhead(size_t bytes) {
  const int index = classOf(bytes);
  const size_t capacity = index < 0 ? bytes : classBytes(index);
  if (readAhead_ + capacity > options_.readAheadBytesMax) return {};
  return BufferRef(allocate(capacity, Account::readAhead));
}

void BufferPool::give(PooledBuffer* buffer) {
  const size_t capacity = buffer->capacity;
  used_ -= capacity;
  balanceOf(buffer->account) -= capacity;
  buffer->~PooledBuffer();
  const int index = classOf(capacity);
  if (index >= 0 && classBytes(index) == capacity && idle_ + capacity <= options_.idleBytesMax) {
    free_[index].push_back(buffer);
    idle_ += capacity;
  } else {
    std::free(buffer);
  }
  serveWaiters();
}

void BufferPool::count(size_t bytes) {
  used_ += bytes;
  counted_ += chargeFor(bytes);
}

void BufferPool::uncount(size_t bytes) {
  MQ_CHECK(bytes <= used_, bytes, used_);
  used_ -= bytes;
  counted_ -= chargeFor(bytes);
  serveWaiters();
}

void BufferPool::serveWaiters() {
  for (Claim claim : {Claim::small, Claim::data}) {
    std::deque<Waiter>& waiters = waitersOf(claim);
    while (!waiters.empty()) {
      const bool isWaiting = waiters.front().granted->isWaiting();
      if (isWaiting && !fits(waiters.front().capacity, claim)) break;
      Waiter waiter = std::move(waiters.front());
      waiters.pop_front();
      if (!isWaiting) continue;
      // This runs in destructors. If the system has no memory, only the waiter's connection fails.
      waiter.granted->rejectIfThrows(
          [&] { waiter.granted->fulfill(BufferRef(allocate(waiter.capacity, accountOfClaim(claim)))); });
    }
  }
}

void BufferPool::trim() {
  for (int i = 0; i < kClasses; ++i) {
    size_t surplus = std::min(untouched_[i], free_[i].size());
    for (size_t n = 0; n < surplus; ++n) {  // the front ones are the coldest
      std::free(free_[i][n]);
      idle_ -= classBytes(i);
    }
    free_[i].erase(free_[i].begin(), free_[i].begin() + static_cast<ptrdiff_t>(surplus));
    untouched_[i] = free_[i].size();
  }
  serveWaiters();
}

}  // namespace mq::kafka
