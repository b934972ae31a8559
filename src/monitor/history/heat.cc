#include "monitor/history/heat.h"

#include <algorithm>

namespace mq::monitor {

void Heat::moveTo(WallMs time) {
  const int64_t startMs = time.value() / stepMs_ * stepMs_;
  if (startMs == openStartMs_) return;
  if (!open_.empty()) ended_.push_back(current());
  open_.clear();
  openStartMs_ = startMs;
  // The wall clock may have jumped back.
  std::erase_if(ended_, [&](const Column& column) {
    return column.startMs >= startMs || column.startMs <= startMs - kColumns * stepMs_;
  });
}

Heat::Column Heat::current() const {
  Column column{.startMs = openStartMs_, .cells = {open_.begin(), open_.end()}};
  std::vector<Cell>& cells = column.cells;
  if (cells.size() <= kCellsMax) return column;
  std::ranges::nth_element(cells, cells.begin() + kCellsMax, std::greater(),
                           [](const Cell& cell) { return cell.second.bytes(); });
  cells.resize(kCellsMax);
  cells.shrink_to_fit();
  std::ranges::sort(cells, {}, &Cell::first);
  return column;
}

}  // namespace mq::monitor
