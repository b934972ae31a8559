// What the deleted topics lose when brokers or a disk leave the cluster. Nothing moves their copies.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "admin/context.h"
#include "api/route.h"

namespace mq::api {

// The texts name topics only to a principal with Alter on the cluster.
struct LostCopies {
  std::vector<std::string> warnings;  // of the topics that keep another copy
  std::string refusal;                // of those that do not; empty: there are none

  Result<void> check() const {
    return refusal.empty() ? Result<void>() : Failure(Error::operationNotAttempted, refusal);
  }
};

// With `path`, only that disk of the brokers leaves.
Co<LostCopies> findLostCopies(Call& call, std::set<NodeId> leaving, std::string path = {});

}  // namespace mq::api
