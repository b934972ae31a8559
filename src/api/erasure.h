// The proof of an erasure: every broker removes what it can, and names the places that still have erased records.
#pragma once
#include <set>
#include <string>

#include "admin/context.h"
#include "api/route.h"

namespace mq::api {

struct Erasure {
  std::string name;
  metadata::TopicRef live;             // may be null
  std::set<std::string> deletedNames;  // that the deleted topics have had; quarantine/ knows them only by these
};

// Succeeds once no broker and no object has records of the deleted topics of this name that are no longer kept, or
// erased records of `live`. The caller has checked the access. The failure names what remains:
//   POLICY_VIOLATION       at least one place needs a person
//   BROKER_NOT_AVAILABLE   the cluster goes on by itself, or a broker or disk must return first
Co<Result<void>> awaitErasure(Call& call, Erasure erasure);

}  // namespace mq::api
