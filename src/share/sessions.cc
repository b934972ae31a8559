#include "share/sessions.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/wording.h"

namespace mq::share {
namespace {

using PartitionSet = std::set<TopicIdPartition>;

std::shared_ptr<const PartitionSet> listAfter(std::shared_ptr<const PartitionSet> list, const SessionRequest& request) {
  const auto isListed = [&](const TopicIdPartition& id) { return list->contains(id); };
  if (request.forgotten.empty() && std::ranges::all_of(request.added, isListed)) return list;
  auto changed = std::make_shared<PartitionSet>(*list);
  changed->insert(request.added.begin(), request.added.end());
  for (const TopicIdPartition& id : request.forgotten) changed->erase(id);
  return changed;
}

}  // namespace

uint32_t Sessions::shardOf(const Client& client, uint32_t shards) {
  return crc32c(asBytes(client.member), crc32c(asBytes(client.group))) % shards;
}

Result<SessionUse> Sessions::use(const SessionRequest& request, const Limits& limits) {
  const auto key = std::tie(request.client.member, request.client.group, request.client.principal);
  auto found = sessions_.find(key);
  const bool isNew = found == sessions_.end(), opens = request.epoch == kOpeningEpoch;
  if (opens && !request.isFetch) return Failure(Error::invalidShareSessionEpoch, "Only ShareFetch opens a session.");
  if (isNew && !opens) return Error::shareSessionNotFound;
  if (isNew ? !limits.mayCreate : request.hasWaited)
    return Failure(Error::shareSessionLimitReached, "The broker has reached group.share.max.share.sessions.");
  if (request.epoch == kClosingEpoch) {
    closing_[found->second.last.fetch.session] = request.connection;
    return sessions_.extract(found).mapped().last;
  }
  if (!opens && request.epoch != found->second.nextEpoch) {
    return failure(Error::invalidShareSessionEpoch, "The session expects epoch {}, not {}.", found->second.nextEpoch,
                   request.epoch);
  }

  const auto before = opens ? std::make_shared<const PartitionSet>() : found->second.last.partitions;
  auto list = listAfter(before, request);
  // The error is retriable, because this node's metadata may be behind.
  if (list->size() > std::max(limits.partitionsMax, before->size()))
    return failure(Error::shareSessionLimitReached, "The session names {}, more than the broker knows.",
                   counted(list->size(), "partition"));

  if (isNew) found = sessions_.emplace(key, Session{{{std::exchange(nextId_, nextId_ + shards_)}}}).first;
  Session& session = found->second;
  if (opens) session.connection = request.connection;
  if (request.isFetch) ++session.last.fetch.number;
  session.nextEpoch = epochAfter(request.epoch);
  session.last.partitions = std::move(list);
  return session.last;
}

std::vector<SessionId> Sessions::disconnect(uint64_t connection) {
  std::vector<SessionId> ended;
  for (const auto& [id, closer] : closing_)
    if (closer == connection) ended.push_back(id);
  std::erase_if(sessions_, [&](const auto& entry) {
    if (entry.second.connection != connection) return false;
    ended.push_back(entry.second.last.fetch.session);
    return true;
  });
  return ended;
}

}  // namespace mq::share
