// What commands print and how: stdout carries data only, everything else is stderr. Colours and progress only on a
// terminal.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/escape.h"
#include "base/wording.h"
#include "cli/command.h"

namespace mq::cli {

int terminalWidth();  // of stderr or stdout, between 20 and 200; 80 when neither is a terminal
bool stderrIsTerminal();
bool stdoutIsTerminal();

// Buffered stdout that never loses an error: a closed pipe ends the process silently as SIGPIPE would (exit 141), any
// other failure (a full disk) throws CommandError with the system's reason.
class Output {
 public:
  Output();
  ~Output();
  void write(std::string_view text);
  void write(Bytes bytes) { write(asText(bytes)); }
  // One line of text for people. Control characters in it, which come from ids and names, are escaped.
  template <class... Args>
  void line(fmt::format_string<Args...> format, Args&&... args) {
    write(escapeText(fmt::format(format, std::forward<Args>(args)...)) + '\n');
  }
  void flush();  // all bytes handed to the system, or throws
  size_t buffered() const { return buffer_.size(); }
  // Bytes handed to the system so far, also when a flush ended with an exception.
  uint64_t accepted() const { return accepted_; }
  // Never blocks in a write from now on; calls this every 100 ms while stdout takes nothing. It may throw to give up.
  void whileBlocked(std::function<void()> call) { whileBlocked_ = std::move(call); }

 private:
  std::string buffer_;
  uint64_t accepted_ = 0;
  std::function<void()> whileBlocked_;
  bool terminal_;
};

// Columns aligned by the widest cell; right-aligned where `numeric`.
class Table {
 public:
  explicit Table(std::vector<std::string> head, std::vector<bool> numeric = {});
  void row(std::vector<std::string> cells, std::string_view json = "");  // -J prints that line in place of the cells
  void print(Output& out) const;
  void print(Output& out, const Arguments& arguments) const;  // as the flags of withTableFlags() say

 private:
  std::vector<std::vector<std::string>> rows_;
  std::vector<bool> numeric_;
  std::string json_;
};

std::vector<Flag> withTableFlags(std::vector<Flag> own);  // --format, -J, --no-headers
void settleTableFlags(Arguments& arguments);              // checks them, and makes -J and --format json the same
bool isForPeople(const Arguments& arguments);             // whether other lines may stand around the table
inline std::string numberCell(int64_t number) { return number < 0 ? "-" : std::to_string(number); }
std::string bytesCell(const Arguments& arguments, int64_t bytes);  // the same, but with a unit for people
// The value of a flag that limits the rows. Without the flag only the text format is limited, to `textDefault`.
size_t rowLimit(const Arguments& arguments, std::string_view flag, size_t textDefault);

// To stdout, at once. They return exitDone, for commands that end with them.
int printTable(const Table& table, const Arguments& arguments);
int printLine(std::string_view text);  // escaped as by Output::line()

// "mq: message" as one escaped line on stderr. The middle of an overlong message is left out. Never throws.
void complain(std::string_view message);
void warnOfInvisibleEdge(std::string_view subject, std::string_view text);  // it never prints the text
template <class... Args>
void printNote(fmt::format_string<Args...> format, Args&&... args) {
  complain(fmt::format(format, std::forward<Args>(args)...));
}

// The first ten items as escaped, indented lines, and how many more there are. For commands whose -J lists all.
std::string shortList(const std::vector<std::string>& items, size_t indent);

std::string oneLine(std::string_view text);   // escapes control characters, also newlines and tabs
std::string jsonText(std::string_view text);  // a JSON string, or {"base64":"..."} when it is no UTF-8

int64_t wallClockMs();                              // since 1970
std::string isoTime(int64_t milliseconds);          // "2026-11-30T08:00:00.000Z"; "none" for -1
std::string absolutePath(const std::string& path);  // ends the command if it cannot be had

}  // namespace mq::cli
