#include "tier/store_guard.h"

#include <algorithm>

#include "tier/lost_commit.h"

namespace mq::tier {
namespace {

constexpr size_t kWitnessesMax = 16;

Failure wrongStore(const StoreClient& store, const Uuid& id) {
  return failure(Error::kafkaStorageError,
                 "{} is not this cluster's store: it lacks {}. Give every broker the same remote.log.storage.url, and "
                 "check that a directory is mounted and shared. If the old store is lost, run: mq tier claim",
                 store.url(), id.isZero() ? "the tiered records" : fmt::format("the identity {}", id));
}

std::string sharedWithCopy(const StoreClient& store, std::string_view stopped) {
  return fmt::format(
      "A copy of this cluster has used {} too, or the metadata was rolled back. Nothing is {}. If no "
      "other cluster needs these objects, run: mq tier claim",
      store.url(), stopped);
}

bool hasMark(const std::vector<Mark>& marks, const Mark& mark) { return std::ranges::count(marks, mark) > 0; }

bool isForeignClaim(const Mark& mark, const metadata::StoreClaim& own) {
  return mark.kind == MarkKind::claim && mark.number >= own.generation && mark.id != own.token;
}

bool isForeignAdoption(const Mark& mark) { return mark.kind == MarkKind::adopted && mark.id != mark.folder.cluster; }

// What `mq tier claim` has to change.
struct TakeOver {
  std::vector<Mark> own;  // all of this cluster's marks
  std::vector<Mark> removed, added;
  std::set<std::string> notes;
};

TakeOver planTakeOver(const metadata::Image& image, const std::vector<plugin::ObjectInfo>& listing) {
  const Uuid self = image.clusterId();
  std::vector<Mark> marks;
  std::map<Folder, Attempt> newest;
  std::set<Folder> adopted;
  std::set<Uuid> predecessors;
  for (const plugin::ObjectInfo& object : listing) {
    if (const auto key = parseKey(object.key); key && key->kind == KeyKind::manifest)
      newest[key->folder] = key->attempt;
    const std::optional<Mark> mark = parseMark(object.key);
    if (mark) marks.push_back(*mark);
    if (!mark || mark->kind != MarkKind::adopted || mark->id != self) continue;
    adopted.insert(mark->folder);
    predecessors.insert(mark->folder.cluster);
  }
  TakeOver plan;
  const auto overrule = [&](const Mark& mark, const Uuid& cluster) {
    plan.removed.push_back(mark);
    plan.notes.insert(fmt::format("{} loses its hold on the objects",
                                  cluster == self ? "the copy of this cluster" : fmt::format("cluster {}", cluster)));
  };
  for (const Mark& mark : marks) {
    const Uuid& cluster = mark.folder.cluster;
    if (cluster == self) plan.own.push_back(mark);
    if (mark.kind == MarkKind::copied && cluster == self) overrule(mark, self);
    if (mark.kind == MarkKind::running && predecessors.contains(cluster)) overrule(mark, cluster);
    if (mark.kind != MarkKind::adopted) continue;
    if (mark.id != self && (cluster == self || adopted.contains(mark.folder))) overrule(mark, mark.id);
    if (mark.id == self && mark.number < newest[mark.folder].sequence) {
      overrule(mark, cluster);
      plan.added.push_back({MarkKind::adopted, mark.folder, self, newest[mark.folder].sequence});
    }
  }
  const metadata::StoreClaim own = metadata::storeClaimOf(image);
  const bool isCopy = std::ranges::any_of(plan.own, [&](const Mark& mark) { return isForeignClaim(mark, own); });
  const Era era = Era::of(image);
  for (const auto& [folder, attempt] : newest) {
    const metadata::TopicRef topic = folder.cluster == self ? image.topic(folder.topic) : nullptr;
    if (!topic) continue;
    const metadata::TierHead& head = *image.tierHead({folder.topic, folder.partition});
    const bool mayBeLost = isCopy || era.mayHaveLost(attempt) || attempt.sequence > head.sequence + 1;
    if (!mayBeLost || !isBeyond(head, attempt)) continue;
    plan.notes.insert(
        fmt::format("topic {} has uploads that this cluster's metadata lacks. They are taken back if they fit its "
                    "records, and kept otherwise; see: mq help tiering",
                    topic->name));
  }
  return plan;
}

bool keepsTieredTopics(const metadata::Image& image) {
  for (const auto& [id, kept] : image.keptTopics())
    if (!kept->tierHeads.empty()) return true;
  return false;
}

}  // namespace

Co<Result<void>> checkIdentity(StoreClient& store, metadata::ImageRef image) {
  const Mark identity{MarkKind::identity, {.cluster = image->clusterId()}, metadata::storeClaimOf(*image).store};
  if (identity.id.isZero()) co_return Result<void>();  // none is recorded yet
  const Result<void> read = co_await readMark(store, identity);
  if (read || read.errorCode() == Error::kafkaStorageError) co_return read;
  co_return Failure(Error::resourceNotFound, wrongStore(store, identity.id).message);
}

Co<Result<bool>> isUndisputed(WorkContext& context) {
  const Result<std::vector<Mark>> marks = co_await listMarks(context.store, markPrefix(context.image->clusterId()));
  if (!marks) co_return marks.failure();
  const metadata::StoreClaim own = metadata::storeClaimOf(*context.image);
  co_return std::ranges::none_of(*marks, [&](const Mark& mark) {
    return mark.kind == MarkKind::copied || isForeignAdoption(mark) || isForeignClaim(mark, own);
  });
}

Co<Result<void>> reportOtherWriter(WorkContext& context, Folder folder) {
  StoreClient& store = context.store;
  if (Result<void> same = co_await checkIdentity(store, context.image); !same) co_return same;
  const Result<ListedKeys> manifests = co_await listPartitionKeys(store, manifestPrefix(folder));
  if (!manifests) co_return manifests.failure();
  // The other writer may be a new leader that this image does not have yet.
  const Result<void> current = co_await context.proposer.proposeClaim(metadata::storeClaimOf(*context.image));
  if (!current || !context.image->topic(folder.topic)) co_return current;
  if (checkSequence(store.url(), *context.image->tierHead({folder.topic, folder.partition}), *manifests))
    co_return Result<void>();
  if (context.era.isClaimedSince(manifests->back().parsed.attempt)) co_return Result<void>();
  const Mark copied{MarkKind::copied, {.cluster = folder.cluster}};
  co_return co_await putMark(store, copied);
}

Co<Result<void>> renewClaim(WorkContext& context, int64_t generation) {
  metadata::StoreClaim own = metadata::storeClaimOf(*context.image);
  if (own.store.isZero() || own.generation != generation) co_return Result<void>();
  if (Result<void> same = co_await checkIdentity(context.store, context.image); !same) co_return same;
  const Result<bool> isOwner = co_await isUndisputed(context);
  if (!isOwner) co_return isOwner.failure();
  if (!*isOwner) co_return Result<void>();  // a copy must not outbid the cluster that was there first
  own = {own.store, generation + 1, context.store.shard().random().uuid()};
  const Result<void> proposed = co_await context.proposer.proposeClaim(own);
  if (!proposed || metadata::storeClaimOf(*context.image) != own) co_return proposed;
  const Mark latest{MarkKind::claim, {.cluster = context.image->clusterId()}, own.token, own.generation};
  co_return co_await putMark(context.store, latest);
}

Mark StoreGuard::mark(MarkKind kind, Uuid id, int64_t number) const {
  return {kind, {.cluster = context_.image->clusterId()}, id, number};
}

// The newest one. Of two clusters, the one with the lower generation always finds one.
std::optional<Mark> StoreGuard::foreignClaim(const std::vector<Mark>& marks) const {
  const metadata::StoreClaim own = recorded();
  std::optional<Mark> foreign;
  for (const Mark& other : marks)
    if (isForeignClaim(other, own)) foreign = other;
  return foreign;
}

Co<void> StoreGuard::run(StoreGate& gate) {
  Shard& shard = store_.shard();
  gate.set({});
  for (;;) {
    Result<StoreAccess> access = Error::unknownServerError;
    try {
      access = co_await check();
    } catch (...) {
      access = Failure(Error::kafkaStorageError, describe(caughtException()));
    }
    const StoreAccess before = gate.access();
    if (!access) {
      // Uploads may go on, because each commit checks the identity itself.
      const Permit write = before.write == Permit::granted ? Permit::granted : Permit::refused;
      access = StoreAccess{write, Permit::refused, access.failure().message};
    }
    if (before.problem.empty() && !access->problem.empty()) shard.log().warning("tier-failed", "{}", access->problem);
    gate.set(std::move(*access));
    co_await shard.after(markInterval(context_.settings));
  }
}

Co<Result<StoreAccess>> StoreGuard::check() {
  const Instant began = store_.shard().now();
  Result<std::vector<Mark>> marks = co_await listMarks(store_, markPrefix(context_.image->clusterId()));
  if (!marks) co_return marks.failure();
  std::string dispute = co_await answerAdopters(*marks);
  const Result<bool> yields = co_await yieldsToCopy(*marks);
  if (!yields) co_return yields.failure();
  if (*yields) co_return StoreAccess{Permit::refused, Permit::refused, sharedWithCopy(store_, "uploaded or deleted")};
  if (hasMark(*marks, mark(MarkKind::copied))) dispute = sharedWithCopy(store_, "deleted");
  if (claimedAt_ && began - *claimedAt_ >= objectionTime(context_.settings)) isEstablished_ = true;

  Result<void> written = co_await checkIdentity(store_, context_.image);
  if (written.errorCode() == Error::kafkaStorageError) co_return written.failure();
  if (!written || recorded().store.isZero()) {
    const metadata::StoreClaim before = recorded();
    const Result<bool> may = co_await mayGiveIdentity();
    if (!may) co_return may.failure();
    if (!*may) co_return StoreAccess{Permit::refused, Permit::refused, wrongStore(store_, before.store).message};
    if (!claimedAt_) claimedAt_ = began;
    written = co_await giveIdentity(before.generation + 1);
    hasReplaced_ = hasReplaced_ || (wasAccepted_ && !before.store.isZero());
    // Another broker may have been first, with another store.
    if (written) written = co_await checkIdentity(store_, context_.image);
    if (written.errorCode() == Error::resourceNotFound)
      co_return StoreAccess{Permit::refused, Permit::refused, written.failure().message};
    if (marks->empty() && context_.image->tierHeads().empty() && !keepsTieredTopics(*context_.image))
      isEstablished_ = true;  // the store is new
  } else if (!claimedAt_ || (isEstablished_ && began - *claimedAt_ >= durationOfMs(context_.settings.remoteSweepMs))) {
    // A regular new claim exposes a snapshot that was taken while this process ran.
    const Result<void> claimed = co_await claim(recorded().store, recorded().generation + 1);
    if (!claimed) co_return claimed.failure();
  }
  // A store that takes no mark may be full, so that failure does not stop deletions.
  StoreAccess access{written ? Permit::granted : Permit::refused, isEstablished_ ? Permit::granted : Permit::pending};
  if (written) written = co_await publishClaim(std::move(*marks));
  if (!written) access.problem = written.failure().message;
  if (!dispute.empty()) access = {access.write, Permit::refused, std::move(dispute)};
  co_return access;
}

// Adds the mark `copied` if there is a foreign claim.
Co<Result<bool>> StoreGuard::yieldsToCopy(std::vector<Mark>& marks) {
  if (foreignClaim(marks) && foreignClaim(marks) != knownForeign_) {
    // The claim may be another broker's, which this image does not have yet.
    const Result<void> current = co_await context_.proposer.proposeClaim(recorded());
    if (!current) co_return current.failure();
  }
  const std::optional<Mark> foreign = knownForeign_ = foreignClaim(marks);
  if (!foreign) co_return false;
  const Mark copied = mark(MarkKind::copied);
  Result<void> marked;
  if (!hasMark(marks, copied)) marked = co_await putMark(store_, copied);
  marks.push_back(copied);
  if (!isEstablished_) claimedAt_.reset();
  if (!isEstablished_ || !marked) co_return true;
  const Result<void> claimed = co_await claim(recorded().store, foreign->number + 1);
  if (!claimed) co_return claimed.failure();
  co_return false;
}

// A store gets a new identity if it has the cluster's tiered records, or if there are none. Brokers with different
// stores must not take the identity from each other in turns, so at most one of them may replace it.
Co<Result<bool>> StoreGuard::mayGiveIdentity() {
  const metadata::ImageRef image = context_.image;
  const bool replaces = !recorded().store.isZero();
  size_t witnesses = 0;
  for (const auto& entry : image->tierHeads()) {
    if (entry.second->isEmpty()) continue;
    const Result<Buffer> byte = co_await store_.get(entry.second->manifest, 0, 1);
    if (byte.errorCode() == Error::kafkaStorageError) co_return byte.failure();
    if (byte) co_return !hasReplaced_ || recorded().store == offered_;
    if (++witnesses == kWitnessesMax || replaces) break;
  }
  // The objects of deleted topics are in the recorded store.
  if (replaces && (!image->tierPurges().empty() || keepsTieredTopics(*image))) co_return false;
  const auto& brokers = image->brokers();
  const auto first = std::ranges::find_if(brokers, [](const auto& entry) { return entry.second->mayHold(); });
  co_return witnesses == 0 && (!replaces || (first != brokers.end() && first->first == self_));
}

Co<Result<void>> StoreGuard::giveIdentity(int64_t generation) {
  if (std::exchange(wasAccepted_, false) || offered_.isZero()) offered_ = store_.shard().random().uuid();
  const Mark identity = mark(MarkKind::identity, offered_);
  Result<void> done = co_await putMark(store_, identity);
  if (done) done = co_await readMark(store_, identity);
  if (done) done = co_await claim(identity.id, generation);
  wasAccepted_ = recorded().store == offered_;
  co_return done;
}

// If another broker's claim wins, that one is new too.
Co<Result<void>> StoreGuard::claim(Uuid store, int64_t generation) {
  const metadata::StoreClaim next{store, generation, store_.shard().random().uuid()};
  const Result<void> proposed = co_await context_.proposer.proposeClaim(next);
  if (proposed && (!claimedAt_ || isEstablished_)) claimedAt_ = store_.shard().now();
  co_return proposed;
}

Co<Result<void>> StoreGuard::publishClaim(std::vector<Mark> marks) {
  const metadata::StoreClaim own = recorded();
  const Mark latest = mark(MarkKind::claim, own.token, own.generation);
  if (own.generation == 0) co_return Result<void>();
  const bool isNew = !hasMark(marks, latest);
  if (isNew) {
    if (Result<void> stored = co_await putMark(store_, latest); !stored) co_return stored;
  }
  // The previous claim stays, so that a concurrent listing cannot miss both.
  std::erase_if(marks,
                [&](const Mark& old) { return old.kind != MarkKind::claim || old.number + 1 >= own.generation; });
  const Result<void> removed = co_await removeMarks(store_, std::move(marks));
  co_return isNew ? removed : Result<void>();  // a store that refuses deletions is reported once for each claim
}

// Keeps the mark `running` for as long as another cluster has adopted objects. Returns that problem, or nothing.
Co<std::string> StoreGuard::answerAdopters(const std::vector<Mark>& marks) {
  const auto adopter = std::ranges::find_if(marks, isForeignAdoption);
  const bool isAdopted = adopter != marks.end();
  const Mark running = mark(MarkKind::running);
  Result<void> changed;
  if (isAdopted && !hasMark(marks, running)) changed = co_await putMark(store_, running);
  if (!isAdopted && hasMark(marks, running)) changed = co_await store_.remove(markKey(running));
  if (!isAdopted) co_return changed ? std::string() : changed.failure().message;
  co_return fmt::format(
      "cluster {} has adopted objects of this cluster in {}, so nothing is deleted. Delete the "
      "restored topics there. If that cluster is gone for good, run: mq tier claim{}",
      adopter->id, store_.url(), changed ? "" : ". It has not been told: " + changed.failure().message);
}

Co<Result<std::vector<std::string>>> StoreGuard::takeOver(bool validateOnly) {
  auto listing = co_await store_.list("");
  if (!listing) co_return listing.failure();
  auto job = [image = context_.image, all = std::move(*listing)] { return planTakeOver(*image, all); };
  TakeOver plan = co_await store_.shard().run(Pool::compute, std::move(job));
  const Result<void> identified = co_await checkIdentity(store_, context_.image);
  if (identified.errorCode() == Error::kafkaStorageError) co_return identified.failure();
  const bool isNewStore = !identified || recorded().store.isZero();
  const std::optional<Mark> foreign = foreignClaim(plan.own);
  if (foreign) plan.notes.insert("the newer claim of a copy of this cluster is overruled");
  if (isNewStore)
    plan.notes.insert(
        fmt::format("{} becomes the store of this cluster. It lacks the recorded identity: unless the old store is "
                    "lost, correct this broker's URL instead",
                    store_.url()));
  std::vector<std::string> notes(plan.notes.begin(), plan.notes.end());
  if (validateOnly) co_return notes;

  const int64_t generation = ((foreign ? foreign->number : recorded().generation) / kClaimsPerEra + 1) * kClaimsPerEra;
  Result<void> done = co_await (isNewStore ? giveIdentity(generation) : claim(recorded().store, generation));
  if (done && (foreignClaim(plan.own) || (isNewStore && !wasAccepted_)))
    done = failure(Error::kafkaStorageError, "the controller has not recorded the claim; try again");
  for (const Mark& added : plan.added)
    if (done) done = co_await putMark(store_, added);
  if (done) done = co_await removeMarks(store_, std::move(plan.removed));
  if (!done) co_return done.failure();
  co_return notes;
}

}  // namespace mq::tier
