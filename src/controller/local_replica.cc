#include "controller/local_replica.h"

#include "base/check.h"
#include "elections/safety_settings.h"
#include "quorum/quorum.h"

namespace mq::controller {

using metadata::Record;

LocalReplica::LocalReplica(Shard& shard, const ControllerOptions& options, std::vector<MetadataFeed*> feeds)
    : shard_(shard), options_(options), publisher_(shard, std::move(feeds)) {}

void LocalReplica::reset() {
  driver_ = nullptr;
  committed_ = metadata::emptyImage();
}

elections::NodeSettings LocalReplica::ownSettings() const {
  return {options_.node, elections::safetyOf(options_.config.settings().topicDefaults)};
}

std::vector<Record> LocalReplica::decode(Bytes data, std::string_view where) const {
  auto records = metadata::decodeRecords(data);
  if (!records)
    throw broken(kj::Exception::Type::FAILED, "the metadata log in {} ({}) cannot be read: {}", options_.directory,
                 where, records.failure().message);
  return std::move(*records);
}

std::vector<Record> LocalReplica::recordsOf(const raft::Entry& entry) const {
  std::vector<Record> records;
  switch (entry.type) {
    case raft::EntryType::noop: break;
    case raft::EntryType::records: records = decode(entry.data, fmt::format("entry {}", entry.index)); break;
    case raft::EntryType::membership: {
      auto members = raft::decodeMembership(entry.data);
      MQ_CHECK(members.has_value(), entry.index);  // the core has read it
      records.push_back(quorum::clusterRecord(committed_->clusterId(), *members));
      break;
    }
    default:
      throw broken(kj::Exception::Type::FAILED, "entry {} of the metadata log in {} has type {}: start a newer mq",
                   entry.index, options_.directory, static_cast<int>(entry.type));
  }
  return records;
}

void LocalReplica::announce(std::vector<metadata::Applied> updates) {
  if (isPublishing_) publisher_.publish(std::move(updates));
  for (auto at = awaited_.begin(); at != awaited_.end() && at->first <= committed_->offset(); at = awaited_.erase(at))
    at->second->fulfill();
  if (std::exchange(announcedTerm_, committed_->epoch()) != committed_->epoch()) wake();
}

kj::Promise<void> LocalReplica::publish() {
  isPublishing_ = true;
  publisher_.publish(
      {{committed_, std::make_shared<metadata::Delta>(metadata::difference(*metadata::emptyImage(), *committed_))}});
  return publisher_.published();
}

Co<bool> LocalReplica::isReached(int64_t offset, Instant end) {
  if (failure_) throw kj::Exception(*failure_);
  if (committed_->offset() < offset) {
    auto paf = kj::newPromiseAndFulfiller<void>();
    awaited_.emplace(offset, kj::mv(paf.fulfiller));
    co_await paf.promise.exclusiveJoin(shard_.after(std::max<Duration>(end - shard_.now(), kRetryEvery)));
    if (committed_->offset() < offset) co_return false;
  }
  co_return co_await isPublishedWithin(std::max(end - shard_.now(), kShardsWithin));
}

kj::Promise<bool> LocalReplica::isPublishedWithin(Duration limit) {
  return publisher_.published().then([] { return true; }).exclusiveJoin(shard_.after(limit).then([] { return false; }));
}

kj::Promise<void> LocalReplica::changed() {
  auto paf = kj::newPromiseAndFulfiller<void>();
  if (changed_.size() == changed_.capacity())
    std::erase_if(changed_, [](auto& waiting) { return !waiting->isWaiting(); });
  changed_.push_back(kj::mv(paf.fulfiller));
  return kj::mv(paf.promise);
}

void LocalReplica::wake() {
  for (auto& waiting : std::exchange(changed_, {})) waiting->fulfill();
}

void LocalReplica::checkOpen() const {
  if (failure_) throw kj::Exception(*failure_);
  if (isStopping_) throw broken(kj::Exception::Type::DISCONNECTED, "the controller is stopping");
}

void LocalReplica::beginStop() {
  isStopping_ = true;
  wake();
}

void LocalReplica::fail(kj::Exception reason) {
  failure_.emplace(reason);
  for (auto& [offset, waiting] : awaited_) waiting->reject(kj::Exception(reason));
  awaited_.clear();
  wake();
  failed_.fulfiller->fulfill(kj::mv(reason));
}

}  // namespace mq::controller
