// RepairState: the signs of a full disk that one replica has seen, and what the Healer has decided. Pure.
#pragma once
#include <utility>

#include "base/types.h"

namespace mq::replica {

class RepairState {
 public:
  // False: it is too soon to act on it again.
  bool noteLackOfSpace(bool isLeader, Instant now) {
    if (isLeader && now < handOverAfter_) return false;
    lacksSpace_ = true;
    return true;
  }
  bool lacksSpace() const { return lacksSpace_; }
  bool takeLackOfSpace() { return std::exchange(lacksSpace_, false); }
  void withdrawalAnswered(bool isGranted, Instant now) {
    mustStay_ = !isGranted;
    if (!isGranted) return;
    lacksSpace_ = false;
    handOverAfter_ = now + kHandOverEvery;
  }
  // The controller has refused to take this full replica out of the ISR, so the partition depends on its copies.
  bool mustStay() const { return mustStay_; }
  void spaceReturned() { mustStay_ = false; }
  void appendedAsLeader() {
    mustStay_ = false;
    handOverAfter_ = {};
  }
  bool mayWithdraw(bool isLeader, Instant now) const { return !mustStay_ && (!isLeader || now >= handOverAfter_); }

  bool holdBack(bool held) { return std::exchange(isHeldBack_, held) != held; }  // true: that is a change
  bool isHeldBack() const { return isHeldBack_; }
  void setBeyondRepair(bool is) { isBeyondRepair_ = is; }
  bool isBeyondRepair() const { return isBeyondRepair_; }

 private:
  static constexpr Duration kHandOverEvery = 30s;  // if all disks are full, the leadership must not keep moving

  bool isHeldBack_ = false;
  bool isBeyondRepair_ = false;
  bool lacksSpace_ = false;
  bool mustStay_ = false;
  Instant handOverAfter_;
};

}  // namespace mq::replica
