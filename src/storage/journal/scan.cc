#include "storage/journal/scan.h"

#include <algorithm>

#include "base/crc32c.h"
#include "runtime/tasks.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

class JournalScan {
 public:
  JournalScan(FileSystem& system, const std::string& directory, const Uuid& id)
      : system_(system), directory_(directory), head_{.id = id} {}

  ScannedJournal run() {
    if (!system_.exists(directory_)) return {.damage = directory_ + " is missing"};
    readHead();
    for (const FileRef& file : filesInOrder()) scanFile(*file);
    if (next_ <= head_.written) noteMissing();
    std::erase_if(found_.logs, [](const auto& row) { return row.second.entries.empty(); });
    return std::move(found_);
  }

 private:
  template <class... Args>
  void damage(fmt::format_string<Args...> format, Args&&... args) {
    if (!found_.damage) found_.damage = fmt::format(format, std::forward<Args>(args)...);
  }

  void noteMissing() { damage("frame {} in {} is missing or has a wrong checksum", next_, directory_); }

  void readHead() {
    const std::string path = fmt::format("{}/{}", directory_, kJournalHeadFile);
    if (!system_.exists(path)) return damage("{} is missing", path);
    Buffer text(kFrameAlignment);
    text.resize(read(*system_.open(path, OpenMode::read), 0, text));
    const auto head = JournalHead::decode(asText(text));
    if (!head) return damage("{} is damaged", path);
    if (head->id != head_.id) return damage("{} belongs to another journal", path);
    head_ = *head;
    next_ = head->first;
  }

  // Frames fill one file after the other, so the number of a file's first frame gives its place.
  std::vector<FileRef> filesInOrder() {
    std::map<uint64_t, FileRef> ordered;
    uint64_t known = 0;
    for (const DirectoryEntry& entry : system_.list(directory_)) {
      const auto number = parseNumber(entry.name, INT32_MAX);
      if (!number || entry.isDirectory) continue;
      FileRef file = system_.open(directory_ + "/" + entry.name, OpenMode::read);
      if (static_cast<uint64_t>(*number) < head_.files) {
        ++known;
        if (entry.size != head_.fileBytes) damage("{} has {} bytes, not {}", file->path(), entry.size, head_.fileBytes);
      }
      // The page cache may hold what a failed sync never wrote.
      file->evict(0, entry.size);
      if (const auto first = nextHeader(*file, 0)) ordered.emplace(first->second.number, file);
      found_.files.push_back(std::move(file));
    }
    if (known < head_.files) damage("{} has only {} of its {} files", directory_, known, head_.files);
    auto needed = ordered.upper_bound(head_.first);
    if (needed != ordered.begin()) --needed;
    std::vector<FileRef> files;
    for (; needed != ordered.end(); ++needed) files.push_back(needed->second);
    return files;
  }

  // An unreadable range is damage like any other, so that the rest can still be saved.
  size_t read(const File& file, uint64_t position, MutableBytes into) {
    try {
      return file.read(position, into);
    } catch (const kj::Exception& reason) {
      damage("{}", describe(reason));
      std::ranges::fill(into, 0);
      return std::min<uint64_t>(into.size(), file.size() - std::min(position, file.size()));
    }
  }

  // The first good header at or after the position, and where it is.
  std::optional<std::pair<uint64_t, FrameHeader>> nextHeader(const File& file, uint64_t position) {
    for (size_t step = kFrameAlignment;; position += std::exchange(step, 256_KiB)) {
      const Bytes bytes = Bytes(buffer_).first(read(file, position, MutableBytes(buffer_).first(step)));
      for (size_t at = 0; at < bytes.size(); at += kFrameAlignment) {
        if (auto header = decodeFrameHeader(head_.id, bytes.subspan(at))) return std::pair(position + at, *header);
      }
      if (bytes.size() < step) return std::nullopt;
    }
  }

  // Behind the frames of this lap lie those of earlier laps, which have lower numbers.
  void scanFile(const File& file) {
    for (uint64_t position = 0; auto found = nextHeader(file, position);) {
      const auto& [at, header] = *found;
      position = at + kFrameAlignment;
      if (header.number < next_) continue;
      const MutableBytes body = MutableBytes(buffer_).first(header.bodyBytes);
      // A header alone proves that all earlier frames were synced.
      if (header.number > next_) noteMissing();
      if (read(file, at + kFrameHeaderBytes, body) < body.size() || crc32c(body) != header.bodyCrc) continue;
      next_ = header.number + 1;
      position = at + paddedFrameBytes(kFrameHeaderBytes + body.size());
      const auto entries = decodeEntries(body);
      if (!entries) {
        damage("frame {} in {} is malformed", header.number, file.path());
        continue;
      }
      for (const DecodedEntry& decoded : *entries) {
        take(decoded, file, at + kFrameHeaderBytes + static_cast<uint64_t>(decoded.data.data() - body.data()));
      }
    }
  }

  void take(const DecodedEntry& decoded, const File& file, uint64_t from) {
    const JournalEntry& entry = decoded.entry;
    LiveLog& log = found_.logs[entry.log];
    if (entry.kind == JournalEntry::Kind::release) {
      std::erase_if(log.entries, [&](const LiveEntry& live) { return live.end <= entry.end; });
      return;
    }
    if (!entry.topic.empty()) log.topic = entry.topic;
    log.entries.push_back({.segment = entry.segment,
                           .end = entry.end,
                           .position = entry.position,
                           .bytes = static_cast<uint32_t>(decoded.data.size()),
                           .file = &file,
                           .from = from});
  }

  FileSystem& system_;
  const std::string& directory_;
  JournalHead head_;
  uint64_t next_ = 1;  // the frame that is expected
  Buffer buffer_ = Buffer(kFrameBytesMax);
  ScannedJournal found_;
};

}  // namespace

ScannedJournal scanJournal(FileSystem& system, const std::string& directory, const Uuid& id) {
  return JournalScan(system, directory, id).run();
}

}  // namespace mq::storage
