#include "api/records/page.h"

#include <algorithm>
#include <deque>

#include "api/records/partition_reader.h"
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
  int64_t step = 0;          // the records of the next scan, or the offsets of the next window
};

class PageMerge {
 public:
  PageMerge(TopicReader& reader, Direction direction, size_t limit);
  Co<std::vector<FoundRecord>> run();

 private:
  bool isReady(const InputBuffer& buffer) const;
  std::optional<size_t> nextInput() const;
  std::vector<ScanRange> missingRanges();
  void add(size_t input, Scanned scanned);
  void failStalledInputs(Instant now);
  FoundRecord remove(InputBuffer& buffer, bool isNewest);
  void take(size_t input);
  void skipGap(size_t input);

  TopicReader& reader_;
  const bool isBackward_;
  const size_t limit_;
  std::vector<InputBuffer> buffers_;  // by input
  size_t bufferedBytes_ = 0, pageBytes_ = 0;
  std::vector<FoundRecord> page_;
};

PageMerge::PageMerge(TopicReader& reader, Direction direction, size_t limit)
    : reader_(reader), isBackward_(direction == Direction::backward), limit_(limit), buffers_(reader.inputs().size()) {
  const auto step = static_cast<int64_t>(std::min(limit, 2 * limit / buffers_.size() + 1));
  for (size_t index = 0; index < buffers_.size(); ++index) {
    const InputPartition& input = reader.inputs()[index];
    if (input.failure || input.position == kNoPosition) continue;
    if (isBackward_)
      buffers_[index] = {.floor = std::min(input.position, input.end), .step = step};
    else
      buffers_[index] = {.from = input.position, .to = input.end, .step = step};
  }
}

Co<std::vector<FoundRecord>> PageMerge::run() {
  Shard& shard = reader_.call().context.shard();
  const Instant deadline = shard.now() + kPageTimeMax;
  const uint64_t scannedMax = reader_.scannedBytes() + kPageScanBytesMax;
  while (page_.size() < limit_ && pageBytes_ < kPageBytesMax) {
    const std::optional<size_t> next = nextInput();
    const bool isCrowded = bufferedBytes_ >= kMergeBytesMax;
    std::vector<ScanRange> ranges;
    // A window that is read in part would be lost, and the next page would begin with it again.
    const bool hasTime = shard.now() < deadline || (page_.empty() && !next && bufferedBytes_ > 0);
    if (hasTime && reader_.scannedBytes() < scannedMax && !(isCrowded && next)) ranges = missingRanges();
    if (ranges.empty()) {
      if (!next) break;
      take(*next);
      continue;
    }
    if (isCrowded) ranges.resize(1);
    std::vector<Scanned> scanned = co_await reader_.scan(ranges);
    for (size_t i = 0; i < ranges.size(); ++i) add(ranges[i].input, std::move(scanned[i]));
    failStalledInputs(shard.now());
    reader_.call().memory.resize(std::max(kPageReservedBytes, bufferedBytes_ + pageBytes_));
  }
  if (isBackward_) std::ranges::reverse(page_);
  co_return std::move(page_);
}

bool PageMerge::isReady(const InputBuffer& buffer) const {
  return !buffer.records.empty() && (!isBackward_ || buffer.from >= buffer.to);
}

std::optional<size_t> PageMerge::nextInput() const {
  std::optional<size_t> best;
  for (size_t input = 0; input < buffers_.size(); ++input) {
    if (!isReady(buffers_[input])) continue;
    const std::deque<FoundRecord>&records = buffers_[input].records, &rival = buffers_[best.value_or(input)].records;
    if (!best || (isBackward_ ? records.back().timestamp >= rival.back().timestamp
                              : records.front().timestamp < rival.front().timestamp))
      best = input;
  }
  return best;
}

// Of the inputs that may have the next record, but have none ready.
std::vector<ScanRange> PageMerge::missingRanges() {
  std::vector<ScanRange> ranges;
  for (size_t index = 0; index < buffers_.size(); ++index) {
    InputBuffer& buffer = buffers_[index];
    const InputPartition& input = reader_.inputs()[index];
    if (input.failure || isReady(buffer)) continue;
    if (isBackward_ && buffer.from >= buffer.to && buffer.floor > input.start) {
      buffer.to = buffer.floor;
      buffer.from = buffer.floor = std::max(input.start, buffer.floor - buffer.step);
      buffer.step = saturatingMul(buffer.step, 4);
    }
    if (buffer.from >= buffer.to) continue;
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
    buffer.bytes += record.bytes;
    bufferedBytes_ += record.bytes;
    buffer.records.push_back(std::move(record));
  }
  // A window keeps only as many of its newest records as fit on the page.
  while (isBackward_ && buffer.records.size() > 1 &&
         (buffer.records.size() > limit_ || buffer.bytes - buffer.records.front().bytes >= kPageBytesMax))
    buffer.floor = remove(buffer, false).offset + 1;
  skipGap(input);
}

void PageMerge::failStalledInputs(Instant now) {
  const Duration limit = nextInput() || !page_.empty() ? kHeldForOrderMax : replica::kReadyWithin;
  for (size_t index = 0; index < buffers_.size(); ++index) {
    InputPartition& input = reader_.inputs()[index];
    const InputBuffer& buffer = buffers_[index];
    if (!input.failure && !isReady(buffer) && input.pendingSince && now - *input.pendingSince >= limit)
      input.failure = notReadyFailure(reader_.topic()->name, input.partition);
  }
}

FoundRecord PageMerge::remove(InputBuffer& buffer, bool isNewest) {
  FoundRecord record = std::move(isNewest ? buffer.records.back() : buffer.records.front());
  isNewest ? buffer.records.pop_back() : buffer.records.pop_front();
  buffer.bytes -= record.bytes;
  bufferedBytes_ -= record.bytes;
  return record;
}

void PageMerge::take(size_t input) {
  const FoundRecord& record = page_.emplace_back(remove(buffers_[input], isBackward_));
  pageBytes_ += record.bytes;
  reader_.inputs()[input].position = isBackward_ ? record.offset : record.offset + 1;
  skipGap(input);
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
