// What a broker has of a deleted partition. Storage inspects the log, and the controller plans a restore from it.
#pragma once
#include <cstdint>
#include <vector>

#include "base/types.h"

namespace mq {

// What a recovery has found in a kept folder.
struct KeptCopy {
  struct Transaction {  // an open one
    ProducerId producer;
    Offset first;
  };
  int32_t partition = 0;
  Offset start{0};
  Offset end{-1};  // -1: the log cannot be read
  Offset highWatermark{0};
  LeaderEpoch lastEpoch = kNoLeaderEpoch;
  Offset lastEpochStart{-1};
  Offset formerStart{0};  // the log had at least [formerStart, formerEnd) at the deletion
  Offset formerEnd{0};
  bool wasOpen = false;  // otherwise its broker was down then, and a crash may have taken more than formerEnd shows
  bool isDamaged = false;
  std::vector<Transaction> transactions = {};

  bool isWhole() const { return !isDamaged && start <= formerStart && end >= formerEnd; }
};

}  // namespace mq
