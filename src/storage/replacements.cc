#include "storage/replacements.h"

#include <algorithm>

#include <fmt/format.h>

#include "storage/file_names.h"
#include "storage/segment_scan.h"

namespace mq::storage {
namespace {

class Replacements {
 public:
  Replacements(FileSystem& files, const std::string& directory, std::vector<std::string>& notes)
      : files_(files), directory_(directory), notes_(notes) {}

  bool finish(const std::vector<DirectoryEntry>& entries) {
    Offset unfinished(INT64_MAX);
    std::vector<std::string> leftovers;
    std::vector<Offset> swaps;
    std::vector<std::string> swapNames;
    for (const DirectoryEntry& entry : entries) {
      auto name = parseFileName(entry.name);
      if (entry.isDirectory || !name) continue;
      if (entry.name.ends_with(kDeletedSuffix) || entry.name.ends_with(kCleanedSuffix)) {
        leftovers.push_back(entry.name);
        if (name->suffix == ".log.cleaned") unfinished = std::min(unfinished, name->base);
      } else if (entry.name.ends_with(kSwapSuffix)) {
        swapNames.push_back(entry.name);
        if (name->suffix == ".log.swap") swaps.push_back(name->base);
      }
    }
    bool isPart = !swaps.empty() && swaps.front() >= unfinished;
    if (isPart || swaps.empty()) {
      for (const std::string& name : swapNames) removeFile(name);
      if (isPart) {
        note("{}: compaction was interrupted; its {} unfinished segments were removed", directory_, swaps.size());
        files_.syncDirectory(directory_);  // before the file that tells so goes
      }
      swaps.clear();
    }
    for (const std::string& name : leftovers) {
      removeFile(name);
      note("{}/{} was left by an earlier stop and is removed", directory_, name);
    }
    if (!swaps.empty()) placeSwaps(swaps);
    return changedNames_;
  }

 private:
  void placeSwaps(const std::vector<Offset>& swaps) {
    std::vector<Offset> ends;
    for (Offset base : swaps) {
      std::string name = fileName(base, kLogSuffix);
      FileRef swap = files_.open(directory_ + "/" + name + std::string(kSwapSuffix), OpenMode::read);
      ScanResult scan = scanSegment(*swap, base, {.nextOffset = base});
      if (scan.stop != ScanStop::end && files_.exists(filePath(directory_, swaps.front(), kLogSuffix))) {
        for (Offset aside : swaps) {
          std::string kept = fileName(aside, kLogSuffix) + std::string(kSwapSuffix);
          renameFile(kept, kept + std::string(kCutSuffix));
        }
        note("{}/{}.swap is damaged ({}) and is set aside", directory_, name, scan.problem);
        ends.clear();
        break;
      }
      ends.push_back(std::max(scan.nextOffset, base + 1));
    }
    if (!ends.empty()) {
      // A segment between two that belong together is covered like one inside them.
      for (size_t i = 0; i + 1 < ends.size(); ++i) ends[i] = swaps[i + 1];
      for (const DirectoryEntry& entry : files_.list(directory_)) {
        auto parsed = parseFileName(entry.name);
        if (!parsed || parsed->base < swaps.front() || parsed->base >= ends.back()) continue;
        bool replaced = parsed->suffix == kLogSuffix || parsed->suffix == kOffsetIndexSuffix ||
                        parsed->suffix == kTimeIndexSuffix || parsed->suffix == kTransactionIndexSuffix;
        if (replaced) removeFile(entry.name);
      }
    }
    // Logs last: while one is missing here, the next start does all this again.
    std::vector<std::string> logs;
    for (const DirectoryEntry& entry : files_.list(directory_)) {
      if (!entry.name.ends_with(kSwapSuffix) || !parseFileName(entry.name)) continue;
      std::string target = entry.name.substr(0, entry.name.size() - kSwapSuffix.size());
      auto parsed = parseFileName(target);
      bool placed = parsed && !ends.empty() && std::ranges::find(swaps, parsed->base) != swaps.end();
      if (!placed) {
        removeFile(entry.name);
      } else if (parsed->suffix == kLogSuffix) {
        logs.push_back(target);
      } else {
        renameFile(entry.name, target);
      }
    }
    for (auto log = logs.rbegin(); log != logs.rend(); ++log) {
      renameFile(*log + std::string(kSwapSuffix), *log);
      note("{}/{}.swap is complete and replaces the segments that it covers", directory_, *log);
    }
  }

  template <class... Args>
  void note(fmt::format_string<Args...> format, Args&&... args) {
    notes_.push_back(fmt::format(format, std::forward<Args>(args)...));
  }
  void removeFile(const std::string& name) {
    files_.remove(directory_ + "/" + name);
    changedNames_ = true;
  }
  void renameFile(const std::string& from, const std::string& to) {
    files_.rename(directory_ + "/" + from, directory_ + "/" + to);
    changedNames_ = true;
  }

  FileSystem& files_;
  const std::string& directory_;
  std::vector<std::string>& notes_;
  bool changedNames_ = false;
};

}  // namespace

bool finishReplacements(FileSystem& files, const std::string& directory, const std::vector<DirectoryEntry>& entries,
                        std::vector<std::string>& notes) {
  return Replacements(files, directory, notes).finish(entries);
}

}  // namespace mq::storage
