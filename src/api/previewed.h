// The optional arguments that tie a change to its preview. A change that has them acts on what was shown, or fails.
#pragma once
#include <functional>
#include <string>

#include "admin/context.h"
#include "api/route.h"
#include "base/escape.h"

namespace mq::api {

inline constexpr Field kTopicIdArgument =
    optional("topic_id", text(22, 22), "Refuse if the topic has another id, because it was created again.");
inline constexpr Field kSeenArgument =
    optional("seen", text(1, 64), "The value of `seen` from a dry run. Refuse if that dry run no longer holds.");
inline constexpr Field kSeenResult = optional("seen", text(), "In a dry run: a digest of the state that it rests on.");

inline Failure changedSincePreview(std::string_view what) {
  return failure(Error::operationNotAttempted, "{} since the preview. Nothing was changed.", what);
}

// The caller has authorized the principal for the argument `topic`.
inline Result<void> checkTopicId(const Call& call) {
  if (!call.has("topic_id")) return {};
  const metadata::TopicRef topic = call.context.image().topic(call.text("topic"));
  if (topic == nullptr || topic->id.toString() == call.text("topic_id")) return {};
  return changedSincePreview(fmt::format("The topic {} was deleted and created again", quoteShort(topic->name)));
}

// `state` has all that the preview of the change rests on. A dry run gets its digest in `result`.
inline Result<void> checkSeen(const Call& call, const std::string& state, std::string_view whatChanged, Json& result) {
  const std::string digest = fmt::format("{:016x}", std::hash<std::string>()(state));
  if (call.has("seen") && call.text("seen") != digest) return changedSincePreview(whatChanged);
  if (call.isDryRun()) result["seen"] = digest;
  return {};
}

// For a change of named values: `before` has those that it replaces. A dry run shows them, if the principal has the
// access `toRead`.
inline Result<void> checkValuesSeen(const Call& call, const security::Access& toRead, Json before,
                                    std::string_view whatChanged, Json& result) {
  if (!call.has("seen") && !(call.isDryRun() && call.context.allows(call.principal, toRead))) return {};
  if (auto allowed = call.context.authorize(call.principal, toRead); !allowed) return allowed;
  if (auto same = checkSeen(call, jsonText(before), whatChanged, result); !same) return same;
  if (call.isDryRun()) result["before"] = std::move(before);
  return {};
}

}  // namespace mq::api
