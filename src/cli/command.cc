#include "cli/command.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include <kj/exception.h>

#include <CLI/CLI.hpp>

#include "base/check.h"
#include "base/escape.h"
#include "cli/client/client.h"
#include "cli/flag_values.h"
#include "cli/guesses.h"
#include "cli/help/help_text.h"
#include "cli/output.h"
#include "cli/profiles.h"
#include "config/setting.h"

namespace mq::cli {
namespace {
const std::vector<std::string> kNone;

std::string flagSpec(const Flag& flag) {
  std::string spec;
  for (char c : flag.shortNames) spec += fmt::format("-{},", c);
  spec += fmt::format("--{}", flag.name);
  size_t from = 0;
  while (from < flag.aliases.size()) {
    size_t to = std::min(flag.aliases.find(' ', from), flag.aliases.size());
    spec += fmt::format(",--{}", flag.aliases.substr(from, to - from));
    from = to + 1;
  }
  return spec;
}

// A descriptor that the caller has closed would be taken by the first socket, and our output sent to the broker. Opened
// the wrong way round, it fails as a closed one does.
void holdStandardDescriptors() {
  for (int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (fcntl(descriptor, F_GETFD) < 0) ::open("/dev/null", descriptor == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

[[noreturn]] void unknownWord(std::string_view path, std::string_view word) {
  std::vector<std::string_view> names;
  for (const Command* command : commandsBelow(path)) names.push_back(command->name());
  std::string_view near = nearest(word, names);
  const std::string above = path.empty() ? "" : fmt::format("{} ", path);
  const std::string typed = quoteShort(above + std::string(word));
  std::string meant = meantCommand(path, word);
  if (meant.empty() && !near.empty()) meant = above + std::string(near);
  if (!meant.empty()) fail(exitUsage, "unknown command {}; did you mean 'mq {}'?", typed, meant);
  if (path == "explain")
    fail(exitUsage, "unknown command {0}; did you mean 'mq explain topic {1}' or 'mq explain group {1}'?", typed,
         shellWord(word));
  fail(exitUsage, "unknown command {}; 'mq {}--help' lists the commands", typed, above);
}

const Command* findSubcommand(std::string_view path, std::string_view word) {
  for (const Command* command : commandsBelow(path)) {
    if (command->name() == word || (!word.empty() && std::ranges::count(splitAt(command->aliases, ' '), word) > 0))
      return command;
  }
  return nullptr;
}

// How many words the connection flag that starts with `word` takes: "-b X" two, "--profile=p" one, other flags none.
size_t connectionFlagWords(std::string_view word) {
  const bool isLong = word.starts_with("--");
  for (const Flag& flag : withBrokerFlags({})) {
    const std::string_view name = isLong ? word.substr(2, word.find('=') - 2) : word.substr(1, 1);
    if (name.empty() || (isLong ? name != flag.name && name != flag.aliases : name != flag.shortNames)) continue;
    const bool hasValue = isLong ? word.contains('=') : word.size() > 2;
    return flag.value.empty() || hasValue ? 1 : 2;
  }
  return 0;
}

// A stray word must not run as a program, and `-- $EMPTY` must not start a node that never ends.
void requireCommandAfterDashes(const Arguments& arguments, const std::vector<std::string>& words) {
  const auto dashes = std::ranges::find(words, "--");
  const auto following = dashes == words.end() ? 0 : words.end() - dashes - 1;
  if (std::ssize(arguments.positionals()) > following)
    fail(exitUsage, "{} is one argument too many; a file of settings needs --config, and a command follows --",
         quoteShort(arguments.positionals().front()));
  if (dashes != words.end() && following == 0) fail(exitUsage, "COMMAND is missing after --");
}

// No name in Kafka's protocol is longer than this, so a longer one is refused before any broker is contacted.
void refuseOverlongNames(const Arguments& arguments) {
  constexpr size_t kNameBytesMax = INT16_MAX;
  auto check = [&](std::string_view what, const std::vector<std::string>& values) {
    for (const std::string& value : values) {
      if (value.size() > kNameBytesMax)
        fail(exitUsage, "{} {} is too long; the limit is {} bytes", what, quoteShort(value), kNameBytesMax);
    }
  };
  check("the argument", arguments.positionals());
  for (std::string_view flag : {"topic", "group", "txn", "instance", "rack", "brokers", "profile"}) {
    if (arguments.command().flag(flag)) check(fmt::format("--{}", flag), arguments.all(flag));
  }
}
}  // namespace

std::string_view nearest(std::string_view word, std::span<const std::string_view> candidates) {
  if (std::string near = config::nearest(word, candidates); !near.empty()) return *std::ranges::find(candidates, near);
  if (word.size() < 3) return {};
  for (std::string_view name : candidates) {  // swapped letters are two edits, too many for a short word
    if (std::ranges::is_permutation(name, word)) return name;
  }
  auto beginning = std::ranges::find_if(candidates, [&](std::string_view name) { return name.starts_with(word); });
  return beginning == candidates.end() ? std::string_view() : *beginning;
}

const Flag* Command::flag(std::string_view name) const {
  auto found = std::ranges::find(flags, name, &Flag::name);
  return found == flags.end() ? nullptr : &*found;
}

void Arguments::set(std::string_view flag, std::vector<std::string> values) {
  std::string name(known(flag).name);
  typed_.try_emplace(name, all(name));
  if (values.empty())
    flags_.erase(name);
  else
    flags_[name] = std::move(values);
}

const Flag& Arguments::known(std::string_view flag) const {
  if (const Flag* row = command_.flag(flag)) return *row;
  checkFailed(__FILE__, __LINE__, "the command has this flag", fmt::format("{} --{}", command_.path, flag));
}

bool Arguments::has(std::string_view flag) const {
  known(flag);
  return flags_.contains(flag);
}

const std::vector<std::string>& Arguments::all(std::string_view flag) const {
  known(flag);
  auto found = flags_.find(flag);
  return found == flags_.end() ? kNone : found->second;
}

const std::vector<std::string>& Arguments::typed(std::string_view flag) const {
  const auto found = typed_.find(flag);
  return found == typed_.end() ? all(flag) : found->second;
}

std::optional<std::string> Arguments::text(std::string_view flag) const {
  const auto& given = all(flag);
  if (given.empty()) return std::nullopt;
  return given.back();
}

std::string Arguments::text(std::string_view flag, std::string_view otherwise) const {
  return text(flag).value_or(std::string(otherwise));
}

std::optional<int64_t> Arguments::number(std::string_view flag, int64_t low, int64_t high) const {
  auto given = text(flag);
  if (!given) return std::nullopt;
  const auto value = integerOf(*given);
  if (!value || *value < low || *value > high) {
    fail(exitUsage, "--{} takes a whole number from {} to {}, not {}", flag, low, high, quoteShort(*given));
  }
  return value;
}

std::optional<std::string> Arguments::positional(size_t index) const {
  if (index >= positionals_.size()) return std::nullopt;
  return positionals_[index];
}

int exitCodeOf(Error error) {
  switch (error) {
    case Error::none: return exitDone;
    case Error::unknownTopicOrPartition:
    case Error::unknownTopicId:
    case Error::groupIdNotFound: return exitNotFound;
    case Error::topicAlreadyExists:
    case Error::inconsistentTopicId:
    case Error::nonEmptyGroup: return exitConflict;
    case Error::topicAuthorizationFailed:
    case Error::groupAuthorizationFailed:
    case Error::clusterAuthorizationFailed:
    case Error::transactionalIdAuthorizationFailed:
    case Error::saslAuthenticationFailed: return exitDenied;
    default: return exitFailed;
  }
}

const Command* findCommand(std::string_view path) {
  for (const Command& command : allCommands()) {
    if (command.path == path) return &command;
  }
  return nullptr;
}

std::vector<const Command*> commandsBelow(std::string_view path) {
  std::vector<const Command*> below;
  for (const Command& command : allCommands()) {
    size_t space = command.path.rfind(' ');
    if (command.path.substr(0, space == std::string_view::npos ? 0 : space) == path) below.push_back(&command);
  }
  return below;
}

class CommandLine {
 public:
  static int run(const std::vector<std::string>& words) {
    std::string path;
    const Command* command = nullptr;
    std::vector<std::string> rest;
    size_t at = 0;
    while (at < words.size()) {
      if (words[at].starts_with('-')) {
        // Connection flags may come before the command: mq -b HOST topic list.
        const size_t taken = connectionFlagWords(words[at]);
        if (taken == 0) break;
        for (const size_t end = std::min(at + taken, words.size()); at < end; ++at) rest.push_back(words[at]);
        continue;
      }
      const Command* found = findSubcommand(path, words[at]);
      if (!found) {
        if (!command || command->positionals.empty()) unknownWord(path, words[at]);
        break;
      }
      command = found;
      path = found->path;
      ++at;
      if (command->run && commandsBelow(path).empty()) break;
    }
    rest.insert(rest.end(), words.begin() + static_cast<ptrdiff_t>(at), words.end());
    auto asks = [&](std::string_view flag) { return std::ranges::find(rest, flag) < std::ranges::find(rest, "--"); };
    const bool help = asks("--help") || asks("-h");
    if (!command) {
      if (!rest.empty() && rest[0] == "--version")
        command = findCommand("version"), rest.clear();
      else if (at == words.size() || help)
        return print(overviewText(terminalWidth()), help ? exitDone : exitUsage);
      else
        fail(exitUsage, "{} is not a command; 'mq --help' lists the commands", quoteShort(words[at]));
    }
    if (help) return print((asks("--help") ? helpText : shortHelpText)(*command, terminalWidth()), exitDone);
    if (!command->run) return print(helpText(*command, terminalWidth()), exitUsage);
    if (command->path == "kcat") {  // another program's grammar: it gets its words as they are
      Arguments unparsed(*command);
      unparsed.positionals_ = rest;
      return command->run(unparsed);
    }
    Arguments arguments = parse(*command, rest);
    if (command->path == "serve" && arguments.has("dev")) requireCommandAfterDashes(arguments, rest);
    if (!command->path.starts_with("completion")) refuseOverlongNames(arguments);
    if (command->flag("no-headers")) settleTableFlags(arguments);
    if (command->flag("profile") && !applyDestination(arguments)) return exitDone;
    countPositionals(*command, arguments);
    return command->run(arguments);
  }

 private:
  static int print(const std::string& text, int exitCode) {
    std::fputs(text.c_str(), exitCode == exitDone ? stdout : stderr);
    return exitCode;
  }

  static Arguments parse(const Command& command, std::vector<std::string> words) {
    Arguments arguments(command);
    CLI::App app;
    app.set_help_flag();
    std::vector<std::pair<const Flag*, CLI::Option*>> options;
    for (const Flag& flag : command.flags) {
      CLI::Option* option = flag.value.empty() ? app.add_flag(flagSpec(flag)) : app.add_option(flagSpec(flag));
      option->multi_option_policy(flag.repeats ? CLI::MultiOptionPolicy::TakeAll : CLI::MultiOptionPolicy::TakeLast);
      // Any number of times, one word each time: with a smaller number CLI11 takes the words that follow too.
      int times = flag.repeats ? CLI::detail::expected_max_vector_size : 1;
      if (!flag.value.empty()) option->type_size(1)->expected(1, times)->allow_extra_args(false);
      options.emplace_back(&flag, option);
    }

    const std::string lastWord = words.empty() ? "" : words.back();
    std::reverse(words.begin(), words.end());  // CLI11 takes its words last first
    try {
      app.allow_extras();
      app.parse(words);
    } catch (const CLI::ArgumentMismatch&) {  // any other flag takes the next word
      fail(exitUsage, "{} needs a value ('mq {} --help' lists the options)", quoteShort(lastWord), command.path);
    } catch (const CLI::ParseError& error) {
      fail(exitUsage, "{} ('mq {} --help' lists the options)", error.what(), command.path);
    }
    bool onlyArguments = false;
    for (const std::string& word : app.remaining()) {
      if (word == "--" && !onlyArguments) {
        onlyArguments = true;
      } else if (!onlyArguments && word.size() > 1 && word[0] == '-' &&
                 !std::isdigit(static_cast<unsigned char>(word[1]))) {
        refuseFlag(command, word);
      } else {
        arguments.positionals_.push_back(word);
      }
    }
    for (auto& [flag, option] : options) {
      if (option->count() == 0) continue;
      arguments.flags_[std::string(flag->name)] =
          flag->value.empty() ? std::vector<std::string>{""} : option->results();
    }
    return arguments;
  }

  static void countPositionals(const Command& command, const Arguments& arguments) {
    size_t required = 0, most = 0;
    for (const Positional& p : command.positionals) {
      required += p.required;
      most = p.repeats ? SIZE_MAX : most + 1;
    }
    if (arguments.positionals_.size() < required) {
      fail(exitUsage, "{} is missing; usage: {}", command.positionals[arguments.positionals_.size()].name,
           usageLine(command));
    }
    if (arguments.positionals_.size() > most) {
      fail(exitUsage, "{} is one argument too many{}; usage: {}", quoteShort(arguments.positionals_[most]),
           command.flag("topic") != nullptr ? " (a topic follows --topic)" : "", usageLine(command));
    }
  }

  [[noreturn]] static void refuseFlag(const Command& command, std::string_view word) {
    std::string_view bare = word.substr(word.starts_with("--") ? 2 : 1);
    bare = bare.substr(0, bare.find('='));
    if (const std::string meant = meantFlag(command, bare); !meant.empty())
      fail(exitUsage, "unknown option {}; use {}", quoteShort(word), meant);
    std::vector<std::string_view> names;
    for (const Flag& flag : command.flags) names.push_back(flag.name);
    std::string_view near = bare.size() > 1 ? nearest(bare, names) : std::string_view();
    if (!near.empty()) fail(exitUsage, "unknown option {}; did you mean --{}?", quoteShort(word), near);
    fail(exitUsage, "unknown option {}; 'mq {} --help' lists the options", quoteShort(word), command.path);
  }
};

int runCommandLine(int argc, char** argv) {
  holdStandardDescriptors();
  std::vector<std::string> words(argv + 1, argv + argc);
  if (std::string_view name = program_invocation_short_name; name == "kcat" || name == "kafkacat")
    words.insert(words.begin(), "kcat");
  try {
    int code = CommandLine::run(words);
    if (std::fflush(stdout) != 0 || std::ferror(stdout)) {
      if (errno == EPIPE) return exitPipe;
      fail(exitFailed, "cannot write to stdout: {}", strerror(errno));
    }
    return code;
  } catch (const CommandError& error) {
    if (!error.message.empty()) complain(error.message);
    return error.exitCode;
  } catch (const kj::Exception& error) {
    complain(error.getDescription().cStr());
    return exitFailed;
  } catch (const std::out_of_range& error) {  // of at(), into an answer
    complain(fmt::format("the broker's response is incomplete ({})", error.what()));
    return exitFailed;
  } catch (const std::system_error& error) {  // of std::filesystem, and of fmt where stderr takes nothing
    if (error.code() == std::errc::broken_pipe) return exitPipe;
    complain(error.what());
    return exitFailed;
  }
}

}  // namespace mq::cli
