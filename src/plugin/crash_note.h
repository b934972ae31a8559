// Names the plugin on stderr when its code crashes the process.
#pragma once
#include <string>

namespace mq::plugin {

// While it lives, a fatal signal on this thread prints "mq: SUBJECT crashed with SIGSEGV".
class CrashNote {
 public:
  enum class Then {
    die,   // of the signal, with a core dump
    exit,  // with code 1: for a crash during the start, when no data is open
  };
  CrashNote(std::string subject, Then then);
  ~CrashNote();
  CrashNote(const CrashNote&) = delete;
  CrashNote& operator=(const CrashNote&) = delete;

 private:
  static void onSignal(int number);

  const std::string subject_;
  const Then then_;
};

// Prints "mq: LINE" and exits with code 1, without running destructors.
[[noreturn]] void exitWithLine(const std::string& line);

}  // namespace mq::plugin
