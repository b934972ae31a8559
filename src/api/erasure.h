// The proof of an erasure: every broker removes what it can, and names the places that still have erased records.
#pragma once
#include <string>

#include "admin/context.h"
#include "api/route.h"

namespace mq::api {

// Succeeds once no broker and no object has records of the deleted topics of this name that are no longer kept, or
// erased records of `live`, which may be null. The caller has checked the access. The failure names what remains:
//   POLICY_VIOLATION       at least one place needs a person
//   BROKER_NOT_AVAILABLE   the cluster goes on by itself, or a broker or disk must return first
Co<Result<void>> awaitErasure(Call& call, std::string name, metadata::TopicRef live);

}  // namespace mq::api
