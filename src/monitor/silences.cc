#include "monitor/silences.h"

#include <ranges>

#include "monitor/finding_json.h"
#include "monitor/history/event_store.h"

namespace mq::monitor {
namespace {

constexpr char kSilencedKind[] = "finding-silenced";

void addIfSilence(const Json& json, Silences& into) try {
  into.add({json.at("cause").get<std::string>(), subjectOf(json.at("subject")), json.at("set_ms").get<int64_t>(),
            json.at("until_ms").get<int64_t>(), json.at("principal").get<std::string>()});
} catch (const Json::exception&) {
  return;
}

}  // namespace

bool canBeSilenced(std::string_view cause) { return cause != "evidence-missing" && cause != "metadata-stale"; }

void Silences::add(Silence silence) {
  Silence& known = latest_[{silence.cause, silence.subject}];
  if (silence.setMs >= known.setMs) known = std::move(silence);
}

void Silences::addAll(const Json& list) {
  for (const Json& json : list) addIfSilence(json, *this);
}

const Silence* Silences::find(const std::string& cause, const Subject& subject) const {
  const auto found = latest_.find({cause, subject});
  return found == latest_.end() ? nullptr : &found->second;
}

std::vector<Silence> Silences::all() const {
  return {std::views::values(latest_).begin(), std::views::values(latest_).end()};
}

std::vector<Silence> Silences::inForce(WallMs now) const {
  std::vector<Silence> silences = all();
  std::erase_if(silences, [&](const Silence& silence) { return !silence.isInForce(now); });
  return silences;
}

std::vector<Silence> Silences::apply(std::vector<Finding>& findings, WallMs now) const {
  Silences used;
  std::erase_if(findings, [&](const Finding& finding) {
    const Silence* silence = find(finding.cause, finding.subject.value_or(Subject()));
    if (silence == nullptr || !silence->isInForce(now) || !finding.isConcern() || !canBeSilenced(finding.cause))
      return false;
    used.add(*silence);
    return true;
  });
  return used.all();
}

void recordSilence(EventStore& store, const Silence& silence) {
  store.record(kSilencedKind, "", "A silence was set or ended", jsonOf(silence));
}

Silences storedSilences(const EventStore& store, WallMs now) {
  const std::vector<Event> events =
      store.find({.kinds = {kSilencedKind}, .since = now - kSilenceMaxMs, .limit = SIZE_MAX});
  Silences silences;
  for (const Event& event : events) addIfSilence(event.details, silences);
  return silences;
}

Json jsonOf(const Silence& silence) {
  return {{"cause", silence.cause},
          {"subject", jsonOf(silence.subject)},
          {"set_ms", silence.setMs},
          {"until_ms", silence.untilMs},
          {"principal", silence.principal}};
}

Json jsonOf(const std::vector<Silence>& silences) {
  Json list = Json::array();
  for (const Silence& silence : silences) list.push_back(jsonOf(silence));
  return list;
}

}  // namespace mq::monitor
