// What the routes about deleted topics and records share.
#pragma once
#include "api/kept.h"
#include "api/route.h"

namespace mq::api {

inline constexpr Field kKeptKindResult =
    field("kind", oneOf("topic|records"), "A deleted topic, or deleted records of a topic that exists.");
inline constexpr Field kKeptIdArgument =
    optional("id", text(1, 100), "The id of the topic, which chooses among topics of the same name.");
inline constexpr Field kRestorableResult =
    field("restorable_ms", integer(0), "How long the deletion can be taken back at most; 0 if it cannot.");

// What the arguments `topic` and `id` name.
struct KeptSelection {
  metadata::TopicRef live;   // null: no such topic exists now
  std::vector<Kept> topics;  // the deleted ones, oldest first
};
// Checks Alter on the cluster, and brings the metadata up to date.
Co<Result<KeptSelection>> selectKept(Call& call);
Failure nothingIsKept(const Call& call);

}  // namespace mq::api
