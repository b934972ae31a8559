#include "link/source_view.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "base/escape.h"

namespace mq::link {
namespace {

// What an answer tells about its age.
struct AnswerAge {
  std::optional<int32_t> broker;  // none: no broker advertises the address, as with a load balancer
  std::set<int32_t> listed;
  std::map<std::string, Uuid> topicIds;
  std::map<std::tuple<std::string, Uuid, int32_t>, int32_t> epochs;  // by topic and partition
};

AnswerAge ageOf(const BrokerAnswer& answer, const std::map<Address, int32_t>& advertised) {
  AnswerAge age;
  if (const auto found = advertised.find(answer.address); found != advertised.end()) age.broker = found->second;
  for (const auto& broker : answer.metadata.brokers) age.listed.insert(broker.nodeId);
  for (const auto& topic : answer.metadata.topics) {
    const std::string name = topic.name.value_or("");
    if (!topic.topicId.isZero()) age.topicIds[name] = topic.topicId;
    for (const auto& partition : topic.partitions)
      age.epochs[{name, topic.topicId, partition.partitionIndex}] = partition.leaderEpoch;
  }
  return age;
}

bool hasHigherEpoch(const AnswerAge& a, const AnswerAge& b) {
  return std::ranges::any_of(a.epochs, [&](const auto& entry) {
    const auto other = b.epochs.find(entry.first);
    return other != b.epochs.end() && other->second >= 0 && entry.second > other->second;
  });
}

// The controller fences a broker that is cut off. The others then stop listing it, but it goes on listing them.
bool hasDropped(const AnswerAge& a, const AnswerAge& b) {
  return a.broker && (!b.broker || !a.listed.contains(*b.broker));
}

bool isNewerAnswer(const AnswerAge& a, const AnswerAge& b) {
  return std::pair(hasHigherEpoch(a, b), hasDropped(a, b)) > std::pair(hasHigherEpoch(b, a), hasDropped(b, a));
}

bool hasOtherTopicId(const AnswerAge& a, const AnswerAge& b) {
  return std::ranges::any_of(a.topicIds, [&](const auto& entry) {
    const auto other = b.topicIds.find(entry.first);
    return other != b.topicIds.end() && other->second != entry.second;
  });
}

Failure silenceOf(const SourceView& view) {
  return failure(Error::brokerNotAvailable,
                 "the source's metadata may be out of date, because {} of its {} brokers did not respond, such as {}",
                 view.silent.size(), view.metadata.brokers.size(), escapeText(view.silent.front().toString()));
}

}  // namespace

Result<void> SourceView::checkMajority() const {
  if (silent.empty() || 2 * silent.size() < metadata.brokers.size()) return {};
  return silenceOf(*this);
}

Result<void> SourceView::checkUnanimous() const {
  if (!silent.empty()) return silenceOf(*this);
  if (isDisputed) return failure(Error::brokerNotAvailable, "the source's brokers disagree about the id of a topic");
  return {};
}

Address addressOf(const wire::MetadataResponse::MetadataResponseBroker& broker) {
  return {broker.host, static_cast<uint16_t>(broker.port)};
}

SourceView newestOf(std::span<const BrokerAnswer> answers) {
  std::map<Address, int32_t> advertised;
  for (const BrokerAnswer& answer : answers)
    for (const auto& broker : answer.metadata.brokers) advertised[addressOf(broker)] = broker.nodeId;
  std::vector<AnswerAge> ages;
  for (const BrokerAnswer& answer : answers) ages.push_back(ageOf(answer, advertised));

  size_t best = 0;
  for (size_t i = 1; i < ages.size(); ++i) {
    // In doubt, a topic or partition exists if any broker has it.
    const bool knowsMore = ages[i].epochs.size() > ages[best].epochs.size();
    if (isNewerAnswer(ages[i], ages[best]) || (knowsMore && !isNewerAnswer(ages[best], ages[i]))) best = i;
  }
  SourceView view{answers[best]};
  for (const auto& broker : view.metadata.brokers)
    if (std::ranges::count(answers, addressOf(broker), &BrokerAnswer::address) == 0)
      view.silent.push_back(addressOf(broker));
  view.isDisputed = std::ranges::any_of(
      ages, [&](const AnswerAge& age) { return hasOtherTopicId(age, ages[best]) && !isNewerAnswer(ages[best], age); });
  return view;
}

}  // namespace mq::link
