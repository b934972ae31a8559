// The routes that silence a finding for a subject until a time.
#include "api/explain/silences.h"
#include "admin/changes.h"
#include "admin/conditions.h"

#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "base/escape.h"
#include "monitor/causes.h"

namespace mq::api {
namespace {

constexpr std::string_view kOwnSilencesRoute = "explain.own-silences", kStoreSilenceRoute = "explain.store-silence";

// Both leave the access check to their callers.
Reply ownSilences(Call& call) {
  const monitor::Silences stored = monitor::storedSilences(call.service.events(), call.context.shard().wallNow());
  co_return Json{{"silences", monitor::jsonOf(stored.all())}};
}

Reply storeSilence(Call& call) {
  monitor::Silences given;
  given.addAll(call.at("silences"));
  const std::vector<monitor::Silence> silences = given.all();
  for (const monitor::Silence& silence : silences) monitor::recordSilence(call.service.events(), silence);
  co_return Json::object();
}

Reply listSilences(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  const monitor::Silences silences = co_await gatherSilences(call);
  co_return Json{{"items", monitor::jsonOf(silences.inForce(call.context.shard().wallNow()))}};
}

bool isKnownCause(std::string_view name) {
  for (size_t id = 0; id < admin::kConditionCount; ++id)
    if (admin::rowOf(static_cast<admin::ConditionId>(id)).name == name) return true;
  return !monitor::causeNamed(name).names.empty();
}

Result<monitor::Silence> requestedSilence(Call& call, const monitor::Silences& known) {
  const WallMs now = call.context.shard().wallNow();
  monitor::Silence silence{.cause = call.text("cause"),
                           .subject = {Subject::kindNamed(call.text("kind")).value_or(Subject::Kind::cluster),
                                       call.has("name") ? call.text("name") : ""},
                           .setMs = now.value(),
                           .principal = call.principal.name};
  if (!monitor::canBeSilenced(silence.cause))
    return failure(Error::invalidRequest, "{} cannot be silenced: it says that the answer is incomplete.",
                   silence.cause);
  if (silence.subject.name.empty() != (silence.subject.kind == Subject::Kind::cluster))
    return failure(Error::invalidRequest, "The cluster has no name, and every other subject needs one.");
  const monitor::Silence* earlier = known.find(silence.cause, silence.subject);
  const bool isNew = earlier == nullptr || !earlier->isInForce(now);
  const int64_t forMs = call.integer("for_ms");
  if ((isNew || forMs > 0) && !isKnownCause(silence.cause))
    return failure(Error::invalidRequest, "{} is not the id of a cause. mq-causes(7) lists all.",
                   quoteShort(silence.cause));
  if (isNew && forMs > 0 && known.inForce(now).size() >= monitor::kSilencesMax)
    return failure(Error::policyViolation, "{} silences are in force, which is the limit.", monitor::kSilencesMax);
  // The clock of the broker that took the earlier order may be ahead.
  if (earlier != nullptr) silence.setMs = std::max(silence.setMs, earlier->setMs + 1);
  silence.untilMs = silence.setMs + forMs;
  return silence;
}

Reply postSilence(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::alter); !allowed) co_return allowed.failure();
  const monitor::Silences known = co_await gatherSilences(call);
  const Result<monitor::Silence> silence = requestedSilence(call, known);
  if (!silence) co_return silence.failure();
  Json result = {
      {"silence", monitor::jsonOf(*silence)}, {"dry_run", call.isDryRun()}, {"unavailable_brokers", Json::array()}};
  if (call.isDryRun()) co_return std::move(result);
  const Json arguments = {{"silences", Json::array({monitor::jsonOf(*silence)})}};
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kStoreSilenceRoute, arguments);
  call.context.audit().changed(
      call.principal, "SilenceFinding", security::Resource::cluster().toString(), Error::none,
      fmt::format("{} of {} for {} ms", silence->cause, silence->subject.toString(), call.integer("for_ms")));
  const auto endOf = [now = WallMs(silence->setMs)](const monitor::Silence* one) {
    return one != nullptr && one->isInForce(now) ? std::optional(one->untilMs) : std::nullopt;
  };
  admin::recordSilence(call.context, call.principal, silence->cause, silence->subject.kindName(), silence->subject.name,
                       endOf(known.find(silence->cause, silence->subject)), endOf(&*silence));
  result["unavailable_brokers"] = failedBrokers(replies);
  co_return std::move(result);
}

constexpr Field kSilenceArguments[] = {
    field("cause", text(1, 64), "The id of the cause. mq-causes(7) lists all."),
    optional("kind", oneOf("cluster|broker|topic|group|client"), "The kind of the finding's subject.", R"("cluster")"),
    optional("name", text(0, 1024), "Its name or id; none for the cluster."),
    field("for_ms", integer(0, monitor::kSilenceMaxMs), "For how long. 0 ends an earlier silence."),
    kDryRunArgument,
};
constexpr Field kSilenceResult[] = {
    field("silence", object("Silence", kSilenceFields), "The silence."),
    kDryRunResult,
    field("unavailable_brokers", listOf(integer()), "The brokers that have no copy of it."),
};
constexpr Field kSilencesResult[] = {
    field("items", listOf(object("Silence", kSilenceFields)), "The silences, by cause."),
};

constexpr Route kSilenceRoutes[] = {
    {.name = "explain.silences",
     .path = "/explain/silences",
     .summary = "List the silences that are in force.",
     .needs = "Describe on the cluster",
     .result = kSilencesResult,
     .handle = listSilences},
    {.name = "explain.silence",
     .method = Method::post,
     .path = "/explain/silences",
     .summary = "Leave out the findings of one cause for one subject, for up to 30 days.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kSilenceArguments,
     .result = kSilenceResult,
     .handle = postSilence},
    {.name = kOwnSilencesRoute, .handle = ownSilences},
    {.name = kStoreSilenceRoute, .handle = storeSilence},
};

}  // namespace

Co<monitor::Silences> gatherSilences(Call& call) {
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kOwnSilencesRoute, {});
  monitor::Silences silences;
  for (const BrokerReply& reply : replies)
    if (reply.result && reply.result->contains("silences")) silences.addAll(reply.result->at("silences"));
  co_return std::move(silences);
}

std::span<const Route> silenceRoutes() { return kSilenceRoutes; }

}  // namespace mq::api
