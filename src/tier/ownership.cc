#include "tier/ownership.h"

#include <algorithm>

#include "base/check.h"
#include "base/saturating.h"

namespace mq::tier {

Duration markInterval(const config::BrokerSettings& settings) {
  return 5 * std::clamp<Duration>(durationOfMs(settings.remoteTaskMs), 200ms, 1s);
}

Result<void> checkSequence(std::string_view url, const metadata::TierHead& head, const ListedKeys& keys) {
  // The next sequence may be an interrupted attempt. But a writer deletes the head's manifest only after a commit.
  const bool lacksManifest = !head.isEmpty() && std::ranges::count(keys, head.manifest, &ListedKey::key) == 0;
  for (const auto& [name, key] : keys) {
    MQ_CHECK(key.folder == keys.front().parsed.folder, name);
    const int64_t ahead = key.attempt.sequence - head.sequence;
    if (ahead <= (lacksManifest && key.kind == KeyKind::manifest ? 0 : 1)) continue;
    return failure(Error::kafkaStorageError,
                   "{} in {} has objects of sequence {}, but this cluster's head is at {}. A copy of this cluster "
                   "writes there too, or the metadata was rolled back. Nothing is uploaded or deleted; see: mq help "
                   "tiering",
                   folderPrefix(key.folder), url, key.attempt.sequence, head.sequence);
  }
  return {};
}

Adoptions::Adoptions(StoreClient& store, const config::BrokerSettings& settings)
    : store_(store), settings_(settings), tasks_(store.shard().log(), "tier-task-failed") {}

Co<Result<Adoptions::Verdict>> Adoptions::check(Uuid self, std::vector<Folder> folders) {
  Verdict verdict;
  for (const Folder& folder : folders) {
    const Mark own{MarkKind::adopted, folder, self};
    if (Result<void> checked = co_await checkFolder(own, folders, verdict); !checked) co_return checked.failure();
  }
  if (verdict.problem.empty()) co_return verdict;
  verdict.remove = Permit::refused;
  verdict.problem += ", so the adopted objects are not deleted. If that cluster is gone for good, run: mq tier claim";
  std::erase_if(verdict.marks, [&](const Mark& mark) { return mark.id != self; });
  co_return verdict;
}

Co<Result<void>> Adoptions::checkFolder(Mark own, const std::vector<Folder>& folders, Verdict& verdict) {
  const Folder folder = own.folder;
  const Instant began = store_.shard().now();
  const Result<ListedKeys> manifests = co_await listPartitionKeys(store_, manifestPrefix(folder));
  if (!manifests) co_return manifests.failure();
  Result<std::vector<Mark>> marks = co_await listMarks(store_, adoptionPrefix(folder));
  if (!marks) co_return marks.failure();
  const int64_t newest = manifests->empty() ? 0 : manifests->back().parsed.attempt.sequence;
  if (std::ranges::count(*marks, own.id, &Mark::id) == 0) {
    own.number = newest;
    // A full store takes no mark, and must still be emptied.
    if (const Result<void> marked = co_await putMark(store_, own)) markedAt_.erase(folder);
    marks->push_back(own);
  }
  const Instant markedAt = markedAt_.try_emplace(folder, store_.shard().now()).first->second;
  if (began - markedAt < objectionTime(settings_)) verdict.remove = Permit::pending;

  int64_t adoptedAt = 0;
  for (const Mark& mark : *marks) {
    verdict.marks.push_back(mark);
    if (mark.id == own.id) {
      adoptedAt = std::max(adoptedAt, mark.number);
    } else if (std::ranges::count(folders, mark.id, &Folder::cluster) == 0) {
      verdict.problem = fmt::format("cluster {} has adopted {} too", mark.id, folderPrefix(folder));
    }
  }
  const Result<bool> runs = co_await checkRunning(folder.cluster);
  if (!runs) co_return runs.failure();
  if (*runs || newest > adoptedAt)
    verdict.problem = fmt::format("cluster {} has run after this cluster adopted its objects", folder.cluster);
  co_return Result<void>();
}

Co<Result<bool>> Adoptions::checkRunning(Uuid cluster) {
  const Mark running{MarkKind::running, {.cluster = cluster}};
  const Result<void> found = co_await readMark(store_, running);
  if (found.errorCode() == Error::kafkaStorageError) co_return found.failure();
  predecessors_[cluster].isRunning = found.errorCode() != Error::resourceNotFound;
  co_return predecessors_[cluster].isRunning;
}

bool Adoptions::isRunning(const Uuid& cluster) {
  Predecessor& known = predecessors_[cluster];
  if (store_.shard().now() >= known.checkAt && !std::exchange(known.isChecking, true)) {
    tasks_.add(checkRunning(cluster).then([this, &known](const Result<bool>&) {  // StoreGuard reports a failing store
      known.isChecking = false;
      known.checkAt = store_.shard().now() + markInterval(settings_);
    }));
  }
  return known.isRunning;
}

}  // namespace mq::tier
