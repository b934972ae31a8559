#include "work_queue.h"

#include "answers.h"
#include "operator.h"
#include "tiering.h"

namespace mq::sim {
namespace {
constexpr Duration kJobLock = 2s;
}

Co<void> WorkQueue::create() {
  wire::CreateTopicsRequest jobs{
      {{.name = kJobTopic, .numPartitions = w_.partitions, .replicationFactor = w_.replicas}}};
  jobs.topics[0].configs = {{"internal.segment.bytes", std::to_string(random_.between(2000, 20'000))}};
  if (w_.isTiered) addTierConfigs(jobs.topics[0], random_);
  co_await createTopics(w_, std::move(jobs));
  wire::CreateTopicsRequest letters{{{.name = kLetterTopic, .numPartitions = 1, .replicationFactor = w_.replicas}}};
  // A letter has the time of its job's leader, and the clocks of two brokers may differ by 100 minutes here.
  letters.topics[0].configs = {{"errors.deadletterqueue.group.enable", "true"},
                               {"message.timestamp.after.max.ms", "7200000"}};
  co_await createTopics(w_, std::move(letters));

  ShareAdmin admin(w_.shard, w_.brokers);
  co_await admin.reset(kJobTopic, w_.partitions, 0);
  const std::map<std::string, std::string> settings = {
      {"errors.deadletterqueue.topic.name", kLetterTopic},
      {"errors.deadletterqueue.copy.record.enable", "true"},
      {"share.record.lock.duration.ms", std::to_string(kJobLock / 1ms)},
      {"share.partition.max.record.locks", "100"},
      {"share.delivery.count.limit", std::to_string(random_.between(2, 5))},
      {"share.retry.backoff.ms", random_.chance(1, 3) ? "100" : "0"}};
  for (const auto& setting : settings) co_await admin.configure(setting.first, setting.second);
  co_await fleet_.settle();
}

void WorkQueue::startActors(std::vector<kj::Promise<void>>& actors) {
  actors.push_back(produceUntilStopped());
  actors.push_back(watchUntilStopped());
  for (uint64_t count = random_.between(2, 6); count > 0; --count) actors.push_back(workUntilStopped());
}

void WorkQueue::noteValue(const JobId& id, const std::optional<std::string>& value) {
  if (!value || std::exchange(jobs_[id].value, value).value_or(*value) != *value)
    violated("share-right: {} has another record, or none", id);
}

Co<void> WorkQueue::produceUntilStopped() {
  ShareAdmin admin(w_.shard, w_.brokers);
  while (!w_.stopping) {
    co_await w_.shard.after(random_.between(1, 200) * 1ms);
    if (w_.isQuiet) continue;
    std::vector<std::string> values(random_.between(1, 8));
    for (std::string& value : values) value = fmt::format("{:40}", random_.next());
    const auto partition = static_cast<int32_t>(random_.below(w_.partitions));
    const auto note = [&](std::optional<int64_t> base) {
      for (int64_t i = 0; base && i < std::ssize(values); ++i) noteValue({partition, *base + i}, values[i]);
    };
    co_await attempted(admin.tryProduce(partition, batchOfJobs(values, w_.shard.wallNow())).then(note));
  }
}

// A deposed coordinator answers from memory, so only the current one counts.
Co<void> WorkQueue::watchUntilStopped() {
  ShareAdmin admin(w_.shard, w_.brokers);
  std::vector<int64_t> highest(w_.partitions);
  while (!w_.stopping) {
    co_await w_.shard.after(300ms);
    const std::string coordinator = w_.coordinatorOf(kShareGroup);
    const auto compare = [&](const std::optional<std::vector<int64_t>>& starts) {
      if (!starts || !admin.client.asksFor(kShareGroup, coordinator)) return;
      if (!std::ranges::equal(*starts, highest, std::greater_equal()))
        violated("share-forward: the starts went from {} to {}", highest, *starts);
      highest = *starts;
    };
    co_await attempted(admin.starts().then(compare));
  }
}

std::vector<LeaderEpoch> WorkQueue::epochsOf(NodeId broker) const {
  const metadata::Image& image = fleet_.metadata.latest();
  const metadata::TopicRef topic = image.topic(kJobTopic);
  std::vector<LeaderEpoch> epochs(w_.partitions, kNoLeaderEpoch);
  for (int32_t i = 0; i < w_.partitions && fleet_.metadata.appliedBy(broker) == image.offset(); ++i)
    if (topic->partition(i)->leader == broker) epochs[i] = topic->partition(i)->leaderEpoch;
  return epochs;
}

Co<ShareReply> WorkQueue::exchange(ShareSession& session, uint64_t number, NodeId broker, std::vector<ShareAck> acks,
                                   bool fetches) {
  const Instant sent = w_.shard.now();
  const std::vector<LeaderEpoch> epochs = epochsOf(broker);
  const Broker& leader = *fleet_.brokers.at(broker.value() - 1);
  const auto processOf = [&leader] { return leader.starts + leader.cutOffChanges; };
  const uint64_t process = processOf();
  const bool mustHaveEnded = robbed_.contains(number);
  auto asking = fetches ? session.fetch(acks) : session.acknowledge(acks);
  const ShareReply reply = co_await asking;
  const Instant now = w_.shard.now();
  if (reply.error != Error::none) co_return reply;
  if (mustHaveEnded) violated("share-once: a record of session {} went to another", number);
  for (const auto& [partition, error] : reply.failed)
    if (!isPassing(error) && error != Error::unknownTopicId) unexpected("ShareFetch", error);
  for (const ShareAck& ack : acks) {
    const Error error = reply.acknowledged.at(ack.partition);
    ++fleet_.marks[error == Error::none ? "share-confirmed" : "share-refused"];
    if (error == Error::none && ack.type == kAccept) jobs_[{ack.partition, ack.first}].confirmed = {now, broker};
  }
  const bool hasOneLeader =
      !shardsMayHang_ && !leader.isCutOff() && process == processOf() && epochs == epochsOf(broker);
  for (const auto& [id, delivered] : reply.jobs) {
    noteValue(id, delivered.value);
    fleet_.marks["share-redelivered"] += delivered.deliveries > 1 ? 1 : 0;
    Job& job = jobs_[id];
    const LeaderEpoch epoch = epochs.at(id.first);
    if (job.confirmed && job.confirmed->first < sent && (epoch != kNoLeaderEpoch || job.confirmed->second == broker))
      violated("share-final: node {} delivers {}, whose accept node {} confirmed", broker, id, job.confirmed->second);
    if (!hasOneLeader || epoch == kNoLeaderEpoch) continue;
    const Tenure tenure(epoch, process);
    const auto [delivery, isNew] = job.deliveries.emplace(tenure, delivered.deliveries);
    if (!isNew) violated("share-once: {} came twice as delivery {}", id, delivered.deliveries);
    if (std::next(delivery) != job.deliveries.end()) continue;  // a later delivery has overtaken this response
    if (job.heldIn == tenure && now < job.heldUntil) robbed_.insert(job.holder);
    std::tie(job.holder, job.heldIn, job.heldUntil) = std::tuple(number, tenure, sent + kJobLock);
  }
  co_return reply;
}

std::vector<ShareAck> WorkQueue::answer(const ShareReply& reply, uint64_t session) {
  std::vector<ShareAck> acks;
  for (const auto& [id, delivered] : reply.jobs) {
    const int8_t type = w_.stopping || random_.chance(2, 3) ? kAccept : random_.chance(4, 5) ? kRelease : kReject;
    acks.push_back({id.second, id.second, type, id.first});
    Job& job = jobs_[id];
    job.isAccepted |= type == kAccept;
    if (job.holder == session) job.heldUntil = {};
  }
  return acks;
}

Co<void> WorkQueue::runSession() {
  const metadata::TopicRef topic = fleet_.metadata.latest().topic(kJobTopic);
  const NodeId broker = topic->partitions[random_.below(w_.partitions)]->leader;
  if (broker == kNoNode) co_return;
  const uint64_t number = ++sessions_;
  ShareSession session(w_.shard, w_.brokers.at(broker.value() - 1), topic->id, std::to_string(number));
  session.partitions.clear();
  for (int32_t i = 0; i < w_.partitions; ++i)
    if (topic->partition(i)->leader == broker) session.partitions.push_back(i);
  session.next.shareAcquireMode = static_cast<int8_t>(random_.below(2));
  if (!w_.stopping) {
    session.next.maxRecords = static_cast<int32_t>(random_.between(1, 30));
    session.next.maxBytes = static_cast<int32_t>(random_.between(1, 5000));
    session.next.minBytes = random_.chance(1, 5) ? 1000 : 1;
  }
  for (ShareReply reply; reply.error == Error::none && reply.failed.empty();) {
    reply = co_await exchange(session, number, broker, answer(reply, number), true);
    if (w_.stopping ? reply.jobs.empty() : random_.chance(1, 40)) break;
    if (w_.stopping || reply.jobs.empty()) continue;
    co_await w_.shard.after(random_.between(0, random_.chance(1, 20) ? 3000 : 50) * 1ms);
    if (random_.chance(2, 3)) continue;
    const auto [partition, offset] = reply.jobs.begin()->first;
    session.next.isRenewAck = random_.chance(1, 3);
    std::vector<ShareAck> acks(1, {offset, offset, kRenew, partition});
    if (!session.next.isRenewAck) acks = answer(std::exchange(reply, {}), number);
    co_await exchange(session, number, broker, std::move(acks), false);
    session.next.isRenewAck = false;
  }
}

Co<void> WorkQueue::workUntilStopped() {
  while (!w_.stopping) {
    co_await w_.shard.after(random_.between(20, 300) * 1ms);
    co_await attempted(runSession());
  }
}

Co<void> WorkQueue::check() {
  ShareAdmin admin(w_.shard, w_.brokers);
  std::vector<int64_t> ends(w_.partitions), starts;
  for (const Instant limit = w_.shard.now() + kAnsweredWithin; starts != ends;) {
    if (w_.shard.now() > limit) violated("share-finished: the starts stay at {}, before the ends {}", starts, ends);
    co_await attempted(runSession());
    for (TopicPartition each{kJobTopic}; each.partition < w_.partitions; ++each.partition)
      ends[each.partition] = co_await latestOffset(w_, admin.client, each);
    starts = co_await patiently<std::vector<int64_t>>(w_.shard, "the starts", [&] { return admin.starts(); });
  }
  const TopicPartition letterPartition{kLetterTopic};
  co_await latestOffset(w_, admin.client, letterPartition);  // a new leader knows its high watermark from then on
  const std::map<JobId, std::string> letters = co_await admin.letters();
  for (const auto& [id, value] : letters) noteValue(id, value);
  for (const auto& [id, job] : jobs_)
    if (!job.isAccepted && !letters.contains(id)) violated("share-finished: {} has neither an accept nor a letter", id);
  fleet_.marks["share-letters"] += letters.size();
}

}  // namespace mq::sim
