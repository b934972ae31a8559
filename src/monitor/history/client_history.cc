#include "monitor/history/client_history.h"

#include <algorithm>
#include <array>

#include "base/escape.h"
#include "base/wording.h"
#include "monitor/history/event_store.h"
#include "security/refusal.h"

namespace mq::monitor {
namespace {

using security::Incident;
using security::IncidentTally;

constexpr size_t kClientIncidentsMax = 500;
constexpr size_t kIncidentsPerSourceMax = 50;
constexpr Duration kIncidentsSentAfter = 1s;
constexpr Duration kIncidentStoredEvery = 1min;

// The kinds of the events, by Incident::Kind.
constexpr std::array<std::string_view, 5> kIncidentKinds = {"client-denied", "client-login-failed", "client-throttled",
                                                            "client-refused", "client-retried"};
std::string incidentKindName(Incident::Kind kind) { return std::string(kIncidentKinds.at(static_cast<size_t>(kind))); }

bool isRetried(const Incident& incident) { return incident.kind == Incident::Kind::retried; }

// A client can claim a new name with every failed login.
bool haveSameSource(const Incident& a, const Incident& b) {
  return a.kind == b.kind && a.host == b.host && (a.kind == Incident::Kind::loginFailed || a.principal == b.principal);
}

}  // namespace

ClientHistory::ClientHistory(Shard& shard, std::vector<security::IncidentLog*> logs, EventStore& events)
    : shard_(shard), logs_(std::move(logs)), events_(events) {}

// An event has the whole count up to its time, so only the newest event of an incident matters.
Co<void> ClientHistory::start() {
  const EventQuery query{.kinds = {kIncidentKinds.begin(), kIncidentKinds.end()}, .limit = SIZE_MAX};
  for (const Event& event : events_.find(query)) {
    if (entries_.size() == kClientIncidentsMax) break;
    try {
      const auto [incident, tally] = incidentOf(event.details);
      entries_.try_emplace(incident, Entry{.tally = tally, .storedAt = Instant::min(), .storedCount = tally.count});
    } catch (const std::exception& error) {
      shard_.log().info("events-skipped", "an event of the kind {} is left out: {}", event.kind, error.what());
    }
  }
  for (uint32_t index = 0; index < logs_.size(); ++index) {
    co_await shard_.call(index, [this](Shard& there) {
      logs_[there.index()]->listen(
          [this, &there] { there.spawn(there.after(kIncidentsSentAfter).then([this, &there] { sendFrom(there); })); });
    });
  }
}

// Runs on the shard `there`.
void ClientHistory::sendFrom(Shard& there) {
  there.post(shard_.index(), [this, incidents = logs_[there.index()]->take()] {
    if (incidents.dropped > 0) lastDropped_ = shard_.wallNow();
    for (const auto& [incident, tally] : incidents.tallies) add(incident, tally);
  });
}

// A shard's incidents arrive before the answer to the call, and also if the caller has left.
Co<void> ClientHistory::collect() {
  auto sent = kj::heapArrayBuilder<kj::Promise<void>>(logs_.size());
  for (uint32_t index = 0; index < logs_.size(); ++index)
    sent.add(shard_.call(index, [this](Shard& there) { sendFrom(there); }));
  co_await kj::joinPromises(sent.finish());
}

Co<void> ClientHistory::close() {
  for (uint32_t index = 0; index < logs_.size(); ++index)
    co_await shard_.call(index, [log = logs_[index]] { log->listen(nullptr); });
  co_await collect();
  for (auto& [incident, entry] : entries_)
    if (entry.storedCount != entry.tally.count) store(incident, entry);
}

void ClientHistory::add(const Incident& incident, const IncidentTally& tally) {
  if (const auto known = entries_.find(incident); known != entries_.end()) {
    // How long and how often such an error has come decides its severity, so a pause starts a new count.
    const int64_t quietMs = security::quietAfter(security::weightOf(incident.action, incident.error)) / 1ms;
    if (isRetried(incident) && tally.first - known->second.tally.last > quietMs)
      known->second.tally = tally;
    else
      known->second.tally.add(tally);
    if (known->second.storedAt <= shard_.now() - kIncidentStoredEvery) store(incident, known->second);
    return;
  }
  const bool isWithinShare = makeRoomFor(incident);
  Entry& entry = entries_.emplace(incident, Entry{.tally = tally, .storedAt = shard_.now()}).first->second;
  if (isWithinShare) store(incident, entry);
}

// A source that has used up its share loses its own oldest incident, and the result is false. Retried errors are
// frequent, so they have their own bound.
bool ClientHistory::makeRoomFor(const Incident& incident) {
  const auto isOfSource = [&](const auto& entry) { return haveSameSource(entry.first, incident); };
  const bool isWithinShare = std::cmp_less(std::ranges::count_if(entries_, isOfSource), kIncidentsPerSourceMax);
  const auto sharesBound = [&](const auto& entry) { return isRetried(entry.first) == isRetried(incident); };
  if (isWithinShare && std::cmp_less(std::ranges::count_if(entries_, sharesBound), kClientIncidentsMax)) return true;
  entries_.erase(std::ranges::min_element(entries_, {}, [&](const auto& entry) {
    return std::pair(isWithinShare ? !sharesBound(entry) : !isOfSource(entry), entry.second.tally.last);
  }));
  return isWithinShare;
}

void ClientHistory::store(const Incident& incident, Entry& entry) {
  entry.storedAt = shard_.now();
  entry.storedCount = entry.tally.count;
  if (isRetried(incident)) return;
  if (incident.kind == Incident::Kind::refused)
    shard_.log().info("request-refused", "client {} at {}: {} on {} failed with {} ({} so far)",
                      quoteShort(incident.clientId), incident.host, incident.action, quoteShort(incident.resource),
                      incident.error, counted(entry.tally.count, "time"));
  events_.record(
      incidentKindName(incident.kind), "client:" + incident.clientId,
      fmt::format("{} at {}: {}{}{}: {}", incident.principal.empty() ? "a client" : incident.principal, incident.host,
                  incident.action, incident.resource.empty() ? "" : " on ", incident.resource, entry.tally.reason),
      jsonOf(incident, entry.tally));
}

Json jsonOf(const Incident& incident, const IncidentTally& tally) {
  return {{"kind", incidentKindName(incident.kind)},
          {"principal", incident.principal},
          {"host", incident.host},
          {"client_id", incident.clientId},
          {"action", incident.action},
          {"resource", incident.resource},
          {"error", static_cast<int16_t>(incident.error)},
          {"count", tally.count},
          {"first_ms", tally.first.value()},
          {"last_ms", tally.last.value()},
          {"reason", tally.reason},
          {"longest_delay_ms", tally.longestDelay / 1ms},
          {"topics", tally.topics}};
}

std::pair<Incident, IncidentTally> incidentOf(const Json& json) {
  const auto textOf = [&](const char* name) { return json.at(name).get<std::string>(); };
  const auto* kind = std::ranges::find(kIncidentKinds, textOf("kind"));
  if (kind == kIncidentKinds.end()) throw std::invalid_argument("the kind of the incident is unknown");
  return {{.kind = static_cast<Incident::Kind>(kind - kIncidentKinds.begin()),
           .principal = textOf("principal"),
           .host = textOf("host"),
           .clientId = textOf("client_id"),
           .action = textOf("action"),
           .resource = textOf("resource"),
           .error = static_cast<Error>(json.value("error", int16_t{0}))},
          {.count = json.at("count").get<uint64_t>(),
           .first = WallMs(json.at("first_ms").get<int64_t>()),
           .last = WallMs(json.at("last_ms").get<int64_t>()),
           .reason = textOf("reason"),
           .longestDelay = std::chrono::milliseconds(json.at("longest_delay_ms").get<uint32_t>()),
           .topics = json.at("topics").get<std::set<std::string>>()}};
}

}  // namespace mq::monitor
