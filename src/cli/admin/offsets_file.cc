#include "cli/admin/offsets_file.h"

#include <algorithm>
#include <cctype>
#include <ranges>

#include "base/escape.h"
#include "base/text_file.h"
#include "cli/flag_values.h"

namespace mq::cli {
namespace {

using CsvCells = std::vector<std::string>;

// RFC 4180 within one line. Blanks around a cell, and empty cells at the end of the line, are dropped.
Result<CsvCells> splitCsvLine(std::string_view line, char separator) {
  CsvCells cells;
  while (true) {
    std::string& cell = cells.emplace_back();
    size_t end = std::min(line.find(separator), line.size());
    if (!trimBlanks(line.substr(0, end)).starts_with('"')) {
      cell = trimBlanks(line.substr(0, end));
    } else {
      line.remove_prefix(line.find('"'));
      do {  // two quotes in a row stand for one
        const size_t closing = line.find('"', 1);
        if (closing == line.npos) return failure(Error::invalidRequest, "a quote is not closed");
        cell += line.substr(1, closing - 1);
        line.remove_prefix(closing + 1);
        if (line.starts_with('"')) cell += '"';
      } while (line.starts_with('"'));
      end = std::min(line.find(separator), line.size());
      if (!trimBlanks(line.substr(0, end)).empty())
        return failure(Error::invalidRequest, "unexpected text after a closing quote");
    }
    if (end == line.size()) break;
    line.remove_prefix(end + 1);
  }
  while (!cells.empty() && cells.back().empty()) cells.pop_back();
  return cells;
}

// Learns the separator and the columns from the first line.
class OffsetsCsv {
 public:
  // No value: the line is the header.
  Result<std::optional<OffsetLine>> parse(std::string_view line) {
    if (count_ == 0) {
      auto isHeader = readLayout(line);
      if (!isHeader) return isHeader.failure();
      if (*isHeader) return std::optional<OffsetLine>();
    }
    auto split = splitCsvLine(line, separator_);
    if (!split) return split.failure();
    CsvCells& cells = *split;
    if (hasHeader_ && cells.size() < count_) cells.resize(count_);
    if (cells.size() != count_)
      return failure(Error::invalidRequest, "expected {} columns as in the first line, found {}", count_, cells.size());
    const int64_t partition = integerOf(cells[partition_]).value_or(-1),
                  offset = integerOf(cells[offset_]).value_or(-1);
    if (cells[topic_].empty()) return failure(Error::invalidRequest, "the topic is empty");
    if (partition < 0 || partition > INT32_MAX)
      return failure(Error::invalidRequest, "invalid partition {}", quoteShort(cells[partition_]));
    if (offset < 0)
      return failure(Error::invalidRequest, "invalid offset {}; expected digits only", quoteShort(cells[offset_]));
    OffsetLine parsed{.at = {cells[topic_], static_cast<int32_t>(partition)}, .stored = {.offset = offset}};
    if (parsed.at.topic.starts_with("'-")) parsed.at.topic.erase(0, 1);  // the formula guard of --format csv
    if (group_ && !cells[*group_].empty()) parsed.group = cells[*group_];
    return std::optional(std::move(parsed));
  }

 private:
  // Returns whether the line is a header.
  Result<bool> readLayout(std::string_view line) {
    for (char separator : {',', ';', '\t'}) {
      auto cells = splitCsvLine(line, separator);
      if (!cells || cells->size() < 3) continue;
      separator_ = separator;
      count_ = cells->size();
      hasHeader_ = readHeader(*cells);
      if (hasHeader_) return true;
      if (count_ > 4) continue;
      if (count_ == 4) group_ = 0;
      topic_ = count_ - 3;
      partition_ = count_ - 2;
      offset_ = count_ - 1;
      return false;
    }
    return failure(Error::invalidRequest,
                   "expected a JSON object or the CSV columns [GROUP,]TOPIC,PARTITION,OFFSET, found {}",
                   quoteShort(line));
  }

  bool readHeader(CsvCells names) {
    for (std::string& name : names)
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    auto column = [&](std::initializer_list<std::string_view> wanted) -> std::optional<size_t> {
      for (std::string_view name : wanted)
        if (auto found = std::ranges::find(names, name); found != names.end()) return found - names.begin();
      return std::nullopt;
    };
    const auto topic = column({"topic"}), partition = column({"partition"});
    const auto offset = column({"offset", "new-offset", "current-offset", "committed"});
    if (!topic || !partition || !offset) return false;
    group_ = column({"group", "group.id", "group_id", "group-id", "group id"});
    topic_ = *topic;
    partition_ = *partition;
    offset_ = *offset;
    return true;
  }

  char separator_ = ',';
  bool hasHeader_ = false;
  size_t count_ = 0;  // of columns; 0 until the first line is read
  std::optional<size_t> group_;
  size_t topic_ = 0, partition_ = 0, offset_ = 0;
};

// Empty if the line can be sent to a broker.
std::string whyNotImportable(const OffsetLine& line) {
  if (!line.group) return "the line names no group; pass --group GROUP";
  if (line.group->size() > kStringBytesMax)
    return fmt::format("group {} is longer than {} bytes", quoteShort(*line.group), kStringBytesMax);
  if (line.at.topic.size() > kTopicNameBytesMax)
    return fmt::format("topic {} is longer than {} bytes", quoteShort(line.at.topic), kTopicNameBytesMax);
  if (line.stored.metadata && line.stored.metadata->size() > kStringBytesMax)
    return fmt::format("the metadata is longer than {} bytes", kStringBytesMax);
  return "";
}

}  // namespace

Result<OffsetsByGroup> parseOffsetsFile(std::string_view text, const std::optional<std::string>& group) {
  OffsetsByGroup groups;
  std::optional<bool> isJson;
  OffsetsCsv csv;
  size_t number = 0;
  for (auto range : std::views::split(text, '\n')) {
    ++number;
    const std::string_view line(range.begin(), range.end());
    // Spreadsheets write an empty row as separators, and Excel may put "sep=;" first.
    if (line.find_first_not_of(" \t\r\f,;") == line.npos || (!isJson && trimBlanks(line).starts_with("sep="))) continue;
    if (!isJson) isJson = trimBlanks(line).starts_with('{');
    auto atLine = [&](std::string_view why) { return failure(Error::invalidRequest, "line {}: {}", number, why); };
    OffsetLine row;
    if (*isJson) {
      auto parsed = parseOffsetLine(line);
      if (!parsed) return atLine(parsed.failure().message);
      row = std::move(*parsed);
    } else {
      auto parsed = csv.parse(line);
      if (!parsed) return atLine(parsed.failure().message);
      std::optional<OffsetLine>& data = *parsed;
      if (!data) continue;
      row = std::move(*data);
    }
    if (group) row.group = group;
    if (std::string why = whyNotImportable(row); !why.empty()) return atLine(why);
    groups[row.group.value_or("")][row.at] = std::move(row.stored);
  }
  return groups;
}

}  // namespace mq::cli
