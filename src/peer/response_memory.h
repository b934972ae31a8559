// ResponseMemory: the node's memory for the records that its followers have fetched and not yet written. One leader
// gets at most half, so a slow or hung one does not stop the replication from the others. Any shard may call it.
#pragma once
#include <map>
#include <memory>
#include <mutex>

#include "base/types.h"
#include "runtime/budget.h"
#include "runtime/coro.h"

namespace mq::peer {

class ResponseMemory : public std::enable_shared_from_this<ResponseMemory> {
 public:
  explicit ResponseMemory(uint64_t bytes) : all_(bytes) {}

  uint64_t room() const { return all_.room(); }

  // The result repays the memory when it is destroyed, which must happen on `shard`.
  Co<std::shared_ptr<void>> borrow(Shard& shard, NodeId leader, uint64_t bytes) {
    const auto held = std::make_shared<Held>(shared_from_this(), shard, leader);
    held->loanOfLeader = co_await held->ofLeader.borrow(bytes);
    held->loanOfAll = co_await held->ofAll.borrow(held->loanOfLeader.amount());
    co_return std::shared_ptr<void>(held);
  }

 private:
  struct Held {
    Held(std::shared_ptr<ResponseMemory> owner, Shard& shard, NodeId leader)
        : memory(std::move(owner)), ofLeader(memory->budgetOf(leader), &shard), ofAll(memory->all_, &shard) {}

    std::shared_ptr<ResponseMemory> memory;
    Account ofLeader, ofAll;
    Loan loanOfLeader, loanOfAll;
  };

  Budget& budgetOf(NodeId leader) {
    const std::lock_guard lock(mutex_);
    return byLeader_.try_emplace(leader, all_.limit() / 2).first->second;
  }

  Budget all_;
  std::mutex mutex_;
  std::map<NodeId, Budget> byLeader_;
};

}  // namespace mq::peer
