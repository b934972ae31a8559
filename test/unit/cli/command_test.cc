#include "cli/command.h"

#include <doctest/doctest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/client/client.h"
#include "cli/help/help_text.h"

using namespace mq;
using namespace mq::cli;

namespace {

struct Outcome {
  int exitCode;
  std::string out;
  std::string err;
};

// What a descriptor of the process is given meanwhile.
class Captured {
 public:
  explicit Captured(int fd) : fd_(fd), saved_(dup(fd)), file_(memfd_create("captured", MFD_CLOEXEC)) {
    dup2(file_, fd_);
  }
  std::string end() {
    dup2(saved_, fd_);
    ::close(saved_);
    std::string text(static_cast<size_t>(lseek(file_, 0, SEEK_END)), '\0');
    CHECK(pread(file_, text.data(), text.size(), 0) == static_cast<ssize_t>(text.size()));
    ::close(file_);
    return text;
  }

 private:
  int fd_, saved_, file_;
};

Outcome runMq(std::vector<std::string> words) {
  words.insert(words.begin(), "mq");
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  std::fflush(nullptr);
  Captured out(STDOUT_FILENO), err(STDERR_FILENO);
  Outcome outcome{runCommandLine(static_cast<int>(argv.size()), argv.data()), "", ""};
  std::fflush(nullptr);
  outcome.err = err.end();
  outcome.out = out.end();
  return outcome;
}

bool contains(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("command line: unknown words and flags are refused with the nearest good one") {
  struct Case {
    std::vector<std::string> words;
    std::string_view said;
  };
  for (const Case& row :
       {Case{{"prodcue"}, "did you mean 'mq produce'?"},
        Case{{"topic", "craete", "t"}, "did you mean 'mq topic create'?"},
        Case{{"topic", "xyzzy"}, "'mq topic --help' lists the commands"},
        Case{{"produce", "t", "--delimeter", "x"}, "did you mean --delimiter?"},
        Case{{"produce", "t", "--delimeter=x"}, "did you mean --delimiter?"},
        Case{{"consume", "t", "--offest", "1"}, "did you mean --offset?"},
        Case{{"serve", "--listne", "x"}, "did you mean --listen?"},
        Case{{"serve", "--xyzzy"}, "'mq serve --help' lists the options"},
        Case{{"produce", "t", "--acks"}, "'--acks' needs a value"}, Case{{"--xyzzy"}, "'--xyzzy' is not a command"},
        Case{{"topic", "create"}, "TOPIC is missing"}, Case{{"version", "x"}, "one argument too many"},
        Case{{"produce", "t", "-p", "many"}, "--partition takes a whole number"},
        Case{{"produce", "t", "-p", "-1"}, "--partition takes a whole number"},
        Case{{"log", "dump"}, "PATH is missing"}}) {
    Outcome outcome = runMq(row.words);
    CAPTURE(fmt::format("{}", fmt::join(row.words, " ")));
    CHECK(outcome.exitCode == exitUsage);
    CHECK(outcome.out == "");
    CHECK_MESSAGE(contains(outcome.err, row.said), outcome.err);
    CHECK(outcome.err.starts_with("mq: "));
  }
}

TEST_CASE("command line: help goes to stdout with 0 where it was asked for, else to stderr with 2") {
  for (std::vector<std::string> words :
       {std::vector<std::string>{"--help"}, {"help"}, {"help", "produce"}, {"produce", "--help"}, {"topic", "-h"}}) {
    Outcome outcome = runMq(words);
    CHECK(outcome.exitCode == exitDone);
    CHECK(outcome.err == "");
    CHECK(contains(outcome.out, "usage:") != contains(outcome.out, "mq topic - "));
  }
  for (std::vector<std::string> words : {std::vector<std::string>{}, {"topic"}, {"log"}}) {
    Outcome outcome = runMq(words);
    CHECK(outcome.exitCode == exitUsage);
    CHECK(outcome.out == "");
    CHECK(outcome.err != "");
  }
  CHECK(contains(runMq({"--version"}).out, "mq "));
  CHECK(runMq({"help", "xyzzy"}).exitCode == exitUsage);
}

TEST_CASE("command line: what stands behind -- is an argument; the help of one command does not run it") {
  Outcome outcome = runMq({"log", "dump", "--", "--json"});
  CHECK(outcome.exitCode == exitNotFound);
  CHECK(contains(outcome.err, "--json: no such file or directory"));
}

TEST_CASE("command rows: each can be explained, is in its group, and has no name twice") {
  std::set<std::string_view> paths;
  for (const Command& command : allCommands()) {
    CAPTURE(std::string(command.path));
    CHECK(paths.insert(command.path).second);
    CHECK_FALSE(command.summary.empty());
    CHECK_FALSE(command.summary.ends_with('.'));
    size_t space = command.path.rfind(' ');
    if (space != std::string_view::npos) CHECK(findCommand(command.path.substr(0, space)) != nullptr);
    std::set<std::string> names;
    for (const Flag& flag : command.flags) {
      CHECK(names.insert(std::string(flag.name)).second);
      for (char c : flag.shortNames) CHECK(names.insert(std::string(1, c)).second);
      CHECK_FALSE(flag.help.empty());
    }
    for (size_t i = 0; i + 1 < command.positionals.size(); ++i) CHECK_FALSE(command.positionals[i].repeats);
    std::string help = helpText(command, 80);
    for (const Flag& flag : command.flags) CHECK(contains(help, flag.name));
    size_t longest = 0, at = 0;
    while (at < help.size()) {
      size_t end = std::min(help.find('\n', at), help.size());
      bool example = help.substr(at, 5) == "  mq ";
      if (!example && help.find("| mq", at) > end) longest = std::max(longest, end - at);
      at = end + 1;
    }
    CHECK(longest <= 100);
  }
}

TEST_CASE("nearest: near by letters or a beginning, never far") {
  const std::string_view names[] = {"partitions", "partition", "bootstrap-server", "offset"};
  CHECK(nearest("partitons", names) == "partitions");
  CHECK(nearest("bootstrap", names) == "bootstrap-server");
  CHECK(nearest("ofset", names) == "offset");
  CHECK(nearest("xyzzy", names) == "");
  CHECK(nearest("", names) == "");
}

TEST_CASE("command line: an option that may be repeated takes one word each time, not what follows") {
  for (std::vector<std::string> words :
       {std::vector<std::string>{"topic", "count", "-p", "0", "t", "u"},
        {"topic", "count", "t", "-p", "0", "-p", "1", "u"},
        {"topic", "count", "-X", "client.id=a", "t", "--partition=0", "u", "-X", "client.id=b"}}) {
    Outcome outcome = runMq(words);
    CAPTURE(outcome.err);
    CHECK(outcome.exitCode == exitUsage);
    CHECK(contains(outcome.err, "'u' is one argument too many"));
  }
}

TEST_CASE("--brokers: a bare number is no host") {
  for (const char* list : {"1,2,3", "9092", "localhost,2", "1:9092", "0x7f", "99999999999"}) {
    CAPTURE(list);
    CHECK_THROWS_AS(brokerAddresses(list), CommandError);
  }
  CHECK(brokerAddresses("127.0.0.1,1a,[::1]:1") == std::vector<std::string>{"127.0.0.1:9092", "1a:9092", "[::1]:1"});
}
