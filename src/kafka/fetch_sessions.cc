#include "kafka/fetch_sessions.h"

namespace mq::kafka {

void FetchSessions::trim(Instant now) {
  if (slots_.budget().room() > 0) return;
  while (!uses_.empty() && now - sessions_.at(uses_.front()).lastUsed >= kEvictAfter) close(uses_.front());
}

FetchSessionUse FetchSessions::create(bool byTopicId, Instant now) {
  trim(now);
  Loan slot = slots_.tryBorrow(1);
  if (!slot) return {};
  int32_t id;
  do {
    uint64_t wide = random_.below(uint64_t{INT32_MAX} / shards_) * shards_ + shard_;
    id = static_cast<int32_t>(wide);
  } while (id == 0 || sessions_.contains(id));
  auto session = std::make_shared<FetchSession>(id, byTopicId);
  sessions_.emplace(id, Slot{session, uses_.insert(uses_.end(), id), now, std::move(slot)});
  return FetchSessionUse(std::move(session));
}

Result<FetchSessionUse> FetchSessions::resume(int32_t id, int32_t epoch, bool byTopicId, Instant now) {
  auto found = sessions_.find(id);
  if (found == sessions_.end()) return Error::fetchSessionIdNotFound;
  Slot& slot = found->second;
  if (slot.session->nextEpoch() != epoch || slot.session->inUse) return Error::invalidFetchSessionEpoch;
  if (slot.session->byTopicId() != byTopicId) return Error::fetchSessionTopicIdError;
  slot.session->advance();
  slot.lastUsed = now;
  uses_.splice(uses_.end(), uses_, slot.use);
  return FetchSessionUse(slot.session);
}

bool FetchSessions::isOfAnother(int32_t id, const security::Principal& principal) const {
  auto found = sessions_.find(id);
  return found != sessions_.end() && found->second.session->principal != principal;
}

void FetchSessions::close(int32_t id) {
  auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  uses_.erase(found->second.use);
  sessions_.erase(found);
}

}  // namespace mq::kafka
