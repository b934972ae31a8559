// Disks: the probes of a disk that is slow or has hung.
#include <algorithm>

#include "runtime/disk_scheduler.h"
#include "runtime/stored_file.h"
#include "storage/disk_probe.h"
#include "storage/disks/state.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr Duration kHungProbedEvery = 1s;
constexpr int kProbesToReturn = 3;  // in a row

// The stops for a disk that has returned, as "COUNT TIME" in the home. A disk that passes its probes and hangs again
// under load must not keep the node restarting.
struct ReturnStops {
  static constexpr std::string_view kFile = "disk-returns";
  static constexpr int64_t kFree = 2, kDoublingsMax = 8, kFirstPauseMs = 60'000, kForgottenAfterMs = 86'400'000;

  static ReturnStops read(FileSystem& files, Logger& log, const std::string& path, WallMs now) {
    const std::string text = readStoredFile(files, log, path).value_or("");
    std::string_view rest = text;
    const std::optional<int64_t> count = parseNumber(takeWord(rest), INT32_MAX);
    const std::optional<int64_t> last = parseNumber(takeWord(rest), INT64_MAX);
    if (!count || !last || std::abs(now.value() - *last) > kForgottenAfterMs) return {};
    return {*count, std::min(*last, now.value())};
  }
  bool allowsNext(WallMs now) const {
    return count < kFree || now.value() - lastMs >= kFirstPauseMs << std::min(count - kFree, kDoublingsMax);
  }

  int64_t count = 0;
  int64_t lastMs = 0;
};

}  // namespace

Co<void> Disks::State::probe(DiskParts& disk) {
  if (!disk.isOnline() || isClosing || std::exchange(disk.isProbing, true)) co_return;
  KJ_DEFER(disk.isProbing = false);
  const DiskTimer timer(disk.shard->scheduler(kHomeDisk), DiskWork::sync, {.bytes = kSyncOverheadBytes, .syncs = true});
  auto job = [&files = *disk.files, file = disk.directory->identity, path = disk.path()] {
    if (file->exists()) probeDirectory(files, path);  // otherwise the disk is unmounted
  };
  try {
    co_await disk.directory->failureSignal.unlessRaised(disk.shard->run(Pool::sync, std::move(job)));
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) disk.directory->fail("probing it", reason);
  }
}

Co<void> Disks::State::watchHangs() {
  for (std::set<DiskIndex> awaited;;) {
    co_await shard.after(hangs->tick());
    for (const auto& disk : disks) {
      if (!disk->files->hasHung()) continue;
      takeOffline(*disk, DiskState::hung, hangs->reason(disk->path()));
      if (isOpen && disk->index != kHomeDisk && disk->isConfigured && awaited.insert(disk->index).second)
        tasks.add(awaitReturn(*disk));
    }
  }
}

Co<void> Disks::State::awaitReturn(DiskParts& hung) {
  // An operator may have mounted another disk at the path, or none.
  auto probeOwn = [path = hung.path(), id = hung.id](FileSystem& files) {
    const IdentityFile identity(files, path);
    if (!identity.exists() || identity.read().directoryId != id) return false;
    probeDirectory(files, path);
    return true;
  };
  std::optional<std::string> error;
  FileSystem& homeFiles = home().shard.files();
  const std::string stopsPath = home().path(ReturnStops::kFile);
  const ReturnStops stops =
      co_await home().runRetrying(Pool::read, [&homeFiles, &log = shard.log(), stopsPath, now = shard.wallNow()] {
        return ReturnStops::read(homeFiles, log, stopsPath, now);
      });
  // A start would also try a disk that has failed, and only an operator may decide that.
  auto mayStop = [&] {
    return stops.allowsNext(shard.wallNow()) && std::ranges::none_of(disks, [](const auto& disk) {
             return disk->isConfigured && disk->state == DiskState::failed;
           });
  };
  for (int passed = 0; (passed < kProbesToReturn || !mayStop()) && !error;) {
    co_await shard.after(kHungProbedEvery);
    if (hung.state != DiskState::hung || isClosing) co_return;
    if (hung.files->hasCalls()) continue;
    if (hung.files->hasFailedSinceHang()) {
      error = "a call has returned with an error";
      break;
    }
    const Instant began = shard.now();
    try {
      const bool isThere =
          co_await hung.shard->run(Pool::sync, [files = hung.files, probeOwn] { return files->runAnyway(probeOwn); });
      passed = isThere && shard.now() - began < options.failureTimeout / 2 ? std::min(passed + 1, kProbesToReturn) : 0;
    } catch (const kj::Exception& reason) {
      if (!isShortage(reason)) error = describe(reason);
    }
  }
  if (hung.state != DiskState::hung) co_return;
  if (error) {
    hung.state = DiskState::failed;
    hung.directory->offline = fmt::format("log directory {} has failed after it hung: {}", hung.path(), *error);
    shard.log().error("directory-offline", "{}", *hung.directory->offline);
  } else if (diskReturned.fulfiller->isWaiting()) {
    auto count = [&homeFiles, stopsPath, text = fmt::format("{} {}", stops.count + 1, shard.wallNow().value())] {
      homeFiles.replaceFile(stopsPath, text);
    };
    try {
      co_await home().runRetrying(Pool::sync, std::move(count));
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) home().fail("writing " + stopsPath, reason);
    }
    diskReturned.fulfiller->fulfill(fmt::format(
        "log directory {} responds again. Node {} stops, because only a start can open that disk; start it again",
        hung.path(), owner.node));
  }
}

}  // namespace mq::storage
