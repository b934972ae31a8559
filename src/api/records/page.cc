#include "api/records/page.h"

#include <algorithm>
#include <deque>
#include <queue>

#include "api/records/partition_reader.h"
#include "api/records/timestamp_cache.h"
#include "api/service.h"
#include "base/saturating.h"

namespace mq::api {
namespace {

constexpr Duration kPageTimeMax = 8s;
constexpr Duration kHeldForOrderMax =
    2s;  // how long records that are ready wait for an input that may have earlier ones
constexpr uint64_t kPageScanBytesMax = 1_GiB;
constexpr size_t kMergeBytesMax = 32_MiB;                 // of the records that wait for their turn
constexpr size_t kPageReservedBytes = 2 * kPageBytesMax;  // until the size of the page is known
constexpr size_t kWindowScanLimit = 1000;

// The records of one input that are read and not yet on the page.
//
// A log can be read only forward. So a backward page reads windows of offsets, each before the last one and larger,
// because offsets do not tell how many records lie between them. A window counts once it is read to its end.
struct InputBuffer {
  std::deque<FoundRecord> records;
  size_t bytes = 0;
  int64_t from = 0, to = 0;  // what is left to read: of the input, or of the window
  int64_t floor = 0;         // backward: where the next window ends
  int64_t step = 0;          // the records of the next scan, or the offsets of the next window; 0: not read yet
};

// The timestamp of an input's next record, and the input.
using InputHead = std::pair<int64_t, size_t>;

struct ComesLater {
  bool isBackward;
  bool operator()(const InputHead& a, const InputHead& b) const { return isBackward ? a < b : a > b; }
};
using InputQueue = std::priority_queue<InputHead, std::vector<InputHead>, ComesLater>;

class PageMerge {
 public:
  PageMerge(TopicReader& reader, Direction direction, size_t limit);
  Co<std::vector<FoundRecord>> run();

 private:
  bool isReady(const InputBuffer& buffer) const;
  bool hasUnread(size_t input) const;
  void enlist(size_t input);
  TimestampCache::Key cacheKey(size_t input) const;
  void admitDeferred();
  std::vector<ScanRange> missingRanges();
  void add(size_t input, Scanned scanned);
  void failStalledInputs(Instant now);
  FoundRecord remove(InputBuffer& buffer, bool isNewest);
  void takeNext();
  void skipGap(size_t input);

  TopicReader& reader_;
  const bool isBackward_;
  const size_t limit_;
  const size_t view_;                 // see TimestampCache::Key
  std::vector<InputBuffer> buffers_;  // by input
  // An input that has records left is in one of these three.
  InputQueue ready_;             // its next record is in its buffer
  InputQueue deferred_;          // an earlier page has seen its next record, so it is read only when that is due
  std::vector<size_t> missing_;  // it must be read before the merge can go on
  size_t bufferedBytes_ = 0, pageBytes_ = 0;
  std::vector<FoundRecord> page_;
};

PageMerge::PageMerge(TopicReader& reader, Direction direction, size_t limit)
    : reader_(reader),
      isBackward_(direction == Direction::backward),
      limit_(limit),
      view_(std::hash<std::string>()(
          fmt::format("{} {} {}", isBackward_, reader.isCommittedOnly(), jsonText(reader.scanArguments)))),
      buffers_(reader.inputs().size()),
      ready_(ComesLater{isBackward_}),
      deferred_(ComesLater{isBackward_}) {
  const Instant now = reader.call().context.shard().now();
  for (size_t index = 0; index < buffers_.size(); ++index) {
    const InputPartition& input = reader.inputs()[index];
    if (input.failure || input.position == kNoPosition) continue;
    InputBuffer& buffer = buffers_[index];
    if (isBackward_)
      buffer.floor = std::min(input.position, input.end);
    else
      std::tie(buffer.from, buffer.to) = std::pair(input.position, input.end);
    if (!hasUnread(index)) continue;
    if (const std::optional<int64_t> timestamp = reader.call().service.timestamps().find(cacheKey(index), now))
      deferred_.emplace(*timestamp, index);
    else
      missing_.push_back(index);
  }
}

Co<std::vector<FoundRecord>> PageMerge::run() {
  Shard& shard = reader_.call().context.shard();
  const Instant deadline = shard.now() + kPageTimeMax;
  const uint64_t scannedMax = reader_.scannedBytes() + kPageScanBytesMax;
  while (page_.size() < limit_ && pageBytes_ < kPageBytesMax) {
    const bool hasNext = !ready_.empty(), isCrowded = bufferedBytes_ >= kMergeBytesMax;
    std::vector<ScanRange> ranges;
    // A window that is read in part would be lost, and the next page would begin with it again.
    const bool hasTime = shard.now() < deadline || (page_.empty() && !hasNext && bufferedBytes_ > 0);
    if (hasTime && reader_.scannedBytes() < scannedMax && !(isCrowded && hasNext)) ranges = missingRanges();
    if (ranges.empty()) {
      if (!hasNext) break;
      takeNext();
      continue;
    }
    if (isCrowded) ranges.resize(1);
    std::vector<Scanned> scanned = co_await reader_.scan(ranges);
    for (size_t i = 0; i < ranges.size(); ++i) add(ranges[i].input, std::move(scanned[i]));
    for (const size_t input : std::exchange(missing_, {})) enlist(input);
    failStalledInputs(shard.now());
    reader_.call().memory.resize(std::max(kPageReservedBytes, bufferedBytes_ + pageBytes_));
  }
  for (const Instant now = shard.now(); !ready_.empty(); ready_.pop())
    reader_.call().service.timestamps().store(cacheKey(ready_.top().second), ready_.top().first, now);
  if (isBackward_) std::ranges::reverse(page_);
  co_return std::move(page_);
}

bool PageMerge::isReady(const InputBuffer& buffer) const {
  return !buffer.records.empty() && (!isBackward_ || buffer.from >= buffer.to);
}

bool PageMerge::hasUnread(size_t input) const {
  const InputBuffer& buffer = buffers_[input];
  const InputPartition& partition = reader_.inputs()[input];
  return !partition.failure && (buffer.from < buffer.to || (isBackward_ && buffer.floor > partition.start));
}

void PageMerge::enlist(size_t input) {
  const InputBuffer& buffer = buffers_[input];
  if (isReady(buffer))
    ready_.emplace((isBackward_ ? buffer.records.back() : buffer.records.front()).timestamp, input);
  else if (hasUnread(input))
    missing_.push_back(input);
}

TimestampCache::Key PageMerge::cacheKey(size_t input) const {
  const InputPartition& partition = reader_.inputs()[input];
  return {view_, partition.partition, std::min(partition.position, partition.end), reader_.topic()->id};
}

// Once a deferred input is due, all that may reach the page are read together.
void PageMerge::admitDeferred() {
  if (deferred_.empty() || (!ready_.empty() && ComesLater{isBackward_}(deferred_.top(), ready_.top()))) return;
  for (size_t count = page_.size(); count < limit_ && !deferred_.empty(); deferred_.pop()) {
    if (!hasUnread(deferred_.top().second)) continue;
    missing_.push_back(deferred_.top().second);
    ++count;
  }
}

// Of the inputs that may have the next record, but have none ready.
std::vector<ScanRange> PageMerge::missingRanges() {
  std::erase_if(missing_, [this](size_t input) { return !hasUnread(input); });
  admitDeferred();
  std::vector<ScanRange> ranges;
  for (const size_t index : missing_) {
    InputBuffer& buffer = buffers_[index];
    const InputPartition& input = reader_.inputs()[index];
    // A little more than an even share, so that few inputs need a second scan.
    if (buffer.step == 0) buffer.step = static_cast<int64_t>(std::min(limit_, limit_ * 5 / 4 / missing_.size() + 2));
    if (buffer.from >= buffer.to) {
      buffer.to = buffer.floor;
      buffer.from = buffer.floor = std::max(input.start, buffer.floor - buffer.step);
      buffer.step = saturatingMul(buffer.step, 4);
    }
    const size_t limit = isBackward_ ? kWindowScanLimit : std::min<size_t>(buffer.step, limit_ - page_.size());
    ranges.push_back({index, buffer.from, buffer.to, limit});
  }
  return ranges;
}

void PageMerge::add(size_t input, Scanned scanned) {
  InputBuffer& buffer = buffers_[input];
  buffer.from = scanned.next;
  if (!isBackward_ && !scanned.records.empty()) buffer.step = saturatingMul(buffer.step, 4);
  for (FoundRecord& record : scanned.records) {
    buffer.bytes += record.text.size();
    bufferedBytes_ += record.text.size();
    buffer.records.push_back(std::move(record));
  }
  // A window keeps only as many of its newest records as fit on the page.
  while (isBackward_ && buffer.records.size() > 1 &&
         (buffer.records.size() > limit_ || buffer.bytes - buffer.records.front().text.size() >= kPageBytesMax))
    buffer.floor = remove(buffer, false).offset + 1;
  skipGap(input);
}

void PageMerge::failStalledInputs(Instant now) {
  const Duration limit = !ready_.empty() || !page_.empty() ? kHeldForOrderMax : replica::kReadyWithin;
  for (const size_t index : missing_) {
    InputPartition& input = reader_.inputs()[index];
    if (input.pendingSince && now - *input.pendingSince >= limit)
      input.failure = notReadyFailure(reader_.topic()->name, input.partition);
  }
}

FoundRecord PageMerge::remove(InputBuffer& buffer, bool isNewest) {
  FoundRecord record = std::move(isNewest ? buffer.records.back() : buffer.records.front());
  isNewest ? buffer.records.pop_back() : buffer.records.pop_front();
  buffer.bytes -= record.text.size();
  bufferedBytes_ -= record.text.size();
  return record;
}

void PageMerge::takeNext() {
  const size_t input = ready_.top().second;
  ready_.pop();
  const FoundRecord& record = page_.emplace_back(remove(buffers_[input], isBackward_));
  pageBytes_ += record.text.size();
  reader_.inputs()[input].position = isBackward_ ? record.offset : record.offset + 1;
  skipGap(input);
  enlist(input);
}

// Moves the position over offsets that were read and have no record to show.
void PageMerge::skipGap(size_t input) {
  const InputBuffer& buffer = buffers_[input];
  if (!buffer.records.empty()) return;
  if (!isBackward_)
    reader_.inputs()[input].position = buffer.from;
  else if (buffer.from >= buffer.to)
    reader_.inputs()[input].position = buffer.floor;
}

}  // namespace

Co<std::vector<FoundRecord>> readPage(TopicReader& reader, Direction direction, size_t limit) {
  Call& call = reader.call();
  co_await call.memory.reserve(kPageReservedBytes, call.events ? Budget::Urgency::stream : Budget::Urgency::response);
  PageMerge merge(reader, direction, limit);
  std::vector<FoundRecord> page = co_await merge.run();
  call.memory.resize(bytesOf(page));
  co_return std::move(page);
}

}  // namespace mq::api
