#include "api/records/page.h"

#include <algorithm>
#include <deque>

#include "api/records/partition_reader.h"
#include "base/saturating.h"

namespace mq::api {
namespace {

constexpr Duration kPageTimeMax = 8s;
constexpr Duration kHeldForOrderMax = 2s;  // how long records that are ready wait for a lane that may have earlier ones
constexpr uint64_t kPageScanBytesMax = 1_GiB;
constexpr size_t kMergeBytesMax = 32_MiB;                 // of the records that wait for their turn
constexpr size_t kPageReservedBytes = 2 * kPageBytesMax;  // until the size of the page is known
constexpr size_t kWindowScanLimit = 1000;

// The records of one lane that are read and not yet on the page.
//
// A log can be read only forward. So a backward page reads windows of offsets, each before the last one and larger,
// because offsets do not tell how many records lie between them. A window counts once it is read to its end.
struct LaneBuffer {
  std::deque<FoundRecord> records;
  size_t bytes = 0;
  int64_t from = 0, to = 0;  // what is left to read: of the lane, or of the window
  int64_t floor = 0;         // backward: where the next window ends
  int64_t step = 0;          // the records of the next scan, or the offsets of the next window
};

class PageMerge {
 public:
  PageMerge(TopicReader& reader, Direction direction, size_t limit);
  Co<std::vector<FoundRecord>> run();

 private:
  bool isReady(const LaneBuffer& buffer) const;
  std::optional<size_t> nextLane() const;
  std::vector<ScanRange> missingRanges();
  void add(size_t lane, Scanned scanned);
  void failStalledLanes(Instant now);
  FoundRecord remove(LaneBuffer& buffer, bool isNewest);
  void take(size_t lane);
  void skipGap(size_t lane);

  TopicReader& reader_;
  const bool isBackward_;
  const size_t limit_;
  std::vector<LaneBuffer> buffers_;  // by lane
  size_t bufferedBytes_ = 0, pageBytes_ = 0;
  std::vector<FoundRecord> page_;
};

PageMerge::PageMerge(TopicReader& reader, Direction direction, size_t limit)
    : reader_(reader), isBackward_(direction == Direction::backward), limit_(limit), buffers_(reader.lanes().size()) {
  const auto step = static_cast<int64_t>(std::min(limit, 2 * limit / buffers_.size() + 1));
  for (size_t index = 0; index < buffers_.size(); ++index) {
    const Lane& lane = reader.lanes()[index];
    if (lane.failure || lane.position == kNoPosition) continue;
    if (isBackward_)
      buffers_[index] = {.floor = std::min(lane.position, lane.end), .step = step};
    else
      buffers_[index] = {.from = lane.position, .to = lane.end, .step = step};
  }
}

Co<std::vector<FoundRecord>> PageMerge::run() {
  Shard& shard = reader_.call().context.shard();
  const Instant deadline = shard.now() + kPageTimeMax;
  const uint64_t scannedMax = reader_.scannedBytes() + kPageScanBytesMax;
  while (page_.size() < limit_ && pageBytes_ < kPageBytesMax) {
    const std::optional<size_t> next = nextLane();
    const bool isCrowded = bufferedBytes_ >= kMergeBytesMax;
    std::vector<ScanRange> ranges;
    if (shard.now() < deadline && reader_.scannedBytes() < scannedMax && !(isCrowded && next)) ranges = missingRanges();
    if (ranges.empty()) {
      if (!next) break;
      take(*next);
      continue;
    }
    if (isCrowded) ranges.resize(1);
    std::vector<Scanned> scanned = co_await reader_.scan(ranges);
    for (size_t i = 0; i < ranges.size(); ++i) add(ranges[i].lane, std::move(scanned[i]));
    failStalledLanes(shard.now());
    reader_.call().memory.resize(std::max(kPageReservedBytes, bufferedBytes_ + pageBytes_));
  }
  if (isBackward_) std::ranges::reverse(page_);
  co_return std::move(page_);
}

bool PageMerge::isReady(const LaneBuffer& buffer) const {
  return !buffer.records.empty() && (!isBackward_ || buffer.from >= buffer.to);
}

std::optional<size_t> PageMerge::nextLane() const {
  std::optional<size_t> best;
  for (size_t lane = 0; lane < buffers_.size(); ++lane) {
    if (!isReady(buffers_[lane])) continue;
    const std::deque<FoundRecord>&records = buffers_[lane].records, &rival = buffers_[best.value_or(lane)].records;
    if (!best || (isBackward_ ? records.back().timestamp >= rival.back().timestamp
                              : records.front().timestamp < rival.front().timestamp))
      best = lane;
  }
  return best;
}

// Of the lanes that may have the next record, but have none ready.
std::vector<ScanRange> PageMerge::missingRanges() {
  std::vector<ScanRange> ranges;
  for (size_t index = 0; index < buffers_.size(); ++index) {
    LaneBuffer& buffer = buffers_[index];
    const Lane& lane = reader_.lanes()[index];
    if (lane.failure || isReady(buffer)) continue;
    if (isBackward_ && buffer.from >= buffer.to && buffer.floor > lane.start) {
      buffer.to = buffer.floor;
      buffer.from = buffer.floor = std::max(lane.start, buffer.floor - buffer.step);
      buffer.step = saturatingMul(buffer.step, 4);
    }
    if (buffer.from >= buffer.to) continue;
    const size_t limit = isBackward_ ? kWindowScanLimit : std::min<size_t>(buffer.step, limit_ - page_.size());
    ranges.push_back({index, buffer.from, buffer.to, limit});
  }
  return ranges;
}

void PageMerge::add(size_t lane, Scanned scanned) {
  LaneBuffer& buffer = buffers_[lane];
  buffer.from = scanned.next;
  if (!isBackward_ && !scanned.records.empty()) buffer.step = saturatingMul(buffer.step, 4);
  for (FoundRecord& record : scanned.records) {
    buffer.bytes += record.bytes;
    bufferedBytes_ += record.bytes;
    buffer.records.push_back(std::move(record));
  }
  // A window keeps only as many of its newest records as fit on the page.
  while (isBackward_ && buffer.records.size() > 1 &&
         (buffer.records.size() > limit_ || buffer.bytes - buffer.records.front().bytes >= kPageBytesMax))
    buffer.floor = remove(buffer, false).offset + 1;
  skipGap(lane);
}

void PageMerge::failStalledLanes(Instant now) {
  const Duration limit = nextLane() || !page_.empty() ? kHeldForOrderMax : replica::kReadyWithin;
  for (size_t index = 0; index < buffers_.size(); ++index) {
    Lane& lane = reader_.lanes()[index];
    const LaneBuffer& buffer = buffers_[index];
    if (!lane.failure && !isReady(buffer) && lane.pendingSince && now - *lane.pendingSince >= limit)
      lane.failure = notReadyFailure(reader_.topic()->name, lane.partition);
  }
}

FoundRecord PageMerge::remove(LaneBuffer& buffer, bool isNewest) {
  FoundRecord record = std::move(isNewest ? buffer.records.back() : buffer.records.front());
  isNewest ? buffer.records.pop_back() : buffer.records.pop_front();
  buffer.bytes -= record.bytes;
  bufferedBytes_ -= record.bytes;
  return record;
}

void PageMerge::take(size_t lane) {
  const FoundRecord& record = page_.emplace_back(remove(buffers_[lane], isBackward_));
  pageBytes_ += record.bytes;
  reader_.lanes()[lane].position = isBackward_ ? record.offset : record.offset + 1;
  skipGap(lane);
}

// Moves the position over offsets that were read and have no record to show.
void PageMerge::skipGap(size_t lane) {
  const LaneBuffer& buffer = buffers_[lane];
  if (!buffer.records.empty()) return;
  if (!isBackward_)
    reader_.lanes()[lane].position = buffer.from;
  else if (buffer.from >= buffer.to)
    reader_.lanes()[lane].position = buffer.floor;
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
