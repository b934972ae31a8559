// `mq completion SHELL`. The scripts know nothing of mq: at each TAB they ask `mq completion words`, which reads the
// rows. What an argument may be follows from its name there: TOPIC, GROUP, PROFILE, KEY, FILE, or a|b|c.
#include <sys/time.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <ranges>

#include <kj/common.h>

#include "cli/client/group_admin.h"
#include "cli/commands.h"
#include "cli/help/help_text.h"
#include "cli/link/link_commands.h"
#include "cli/output.h"
#include "cli/profiles.h"
#include "config/broker_settings.h"
#include "config/topic_settings.h"

namespace mq::cli {
namespace {

constexpr std::string_view kBash = R"sh(# bash completion of mq: source <(mq completion bash)
_mq() {
  local line=${COMP_LINE:0:COMP_POINT} words found word
  # COMP_WORDS is cut at : and = too, which would tear HOST:PORT apart.
  read -a words <<<"$line"
  [[ $line == *[^\\]' ' ]] && words+=('')
  COMPREPLY=()
  found=$("${words[0]}" completion words -- "${words[@]:1}" 2>/dev/null) || { compopt -o default; return; }
  local kept=${words[-1]%"${words[-1]##*[=:]}"}
  while IFS=$'\t' read -r word _; do
    [[ $word ]] && printf -v word %q "${word#"$kept"}" && COMPREPLY+=("$word")
  done <<<"$found"
  if [[ ${COMPREPLY[0]-} == *= ]]; then compopt -o nospace; fi
}
complete -F _mq mq)sh";

constexpr std::string_view kZsh = R"sh(#compdef mq
_mq() {
  local found line
  local -a whole open
  found=$($words[1] completion words -- "${(@Q)words[2,CURRENT]}" 2>/dev/null) || { _files; return }
  for line in ${(f)found}; do
    line=${${line//\\/\\\\}//:/\\:}
    if [[ $line == *= ]]; then open+=($line); else whole+=(${line/$'\t'/:}); fi
  done
  _describe mq whole -- open -S ''
}
if [[ $funcstack[1] == _mq ]]; then _mq "$@"; else compdef _mq mq; fi)sh";

constexpr std::string_view kFish = R"sh(# fish completion of mq: mq completion fish | source
function __mq_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    $words[1] completion words -- $words[2..] "$current" 2>/dev/null; or __fish_complete_path "$current"
end
complete -c mq -f -a '(__mq_complete)')sh";

constexpr suseconds_t kBudgetMicroseconds = 150'000;

std::vector<std::string> liveNames(Arguments& typed, std::string_view kind) {
  // One timer bounds it all, also a resolver that hangs. Nothing has been printed yet.
  std::signal(SIGALRM, [](int) { _exit(exitDone); });
  const itimerval budget{.it_value = {.tv_usec = kBudgetMicroseconds}}, off{};
  setitimer(ITIMER_REAL, &budget, nullptr);
  KJ_DEFER(setitimer(ITIMER_REAL, &off, nullptr));
  applyDestination(typed, /*mayAsk=*/false);
  Client client(clientOptions(typed));
  std::vector<std::string> names;
  if (kind == "LINK") return linkNames(client);
  if (kind != "GROUP") {
    auto metadata = client.metadata(nullptr);
    for (const auto& topic : metadata.topics)
      if (!topic.isInternal && topic.name) names.push_back(*topic.name);
  } else {
    for (const ListedGroup& group : listGroups(client)) names.push_back(group.name);
  }
  return names;
}

class Completer {
 public:
  explicit Completer(std::span<const std::string> words) : current_(words.back()) {
    for (const std::string& word : words.first(words.size() - 1)) read(word);
  }

  int print() {
    std::string_view name;
    if (size_t equals = current_.find('='); !open_ && current_.starts_with("--") && equals != std::string::npos) {
      open_ = flagOf(current_);
      lead_ = current_.substr(0, equals + 1);
    }
    if (open_) {
      name = open_->name == "property" ? "list|dump" : open_->value;
    } else if (current_.starts_with('-')) {
      offer("--help");
      for (const Flag& flag : command_->flags) offer(fmt::format("--{}", flag.name), flag.help);
    } else if (command_->path == "help") {
      offerCommands(fmt::format("{}", fmt::join(positionals_, " ")));
      for (const Command& topic : helpTopics())
        if (positionals_.empty()) offer(topic.path, topic.summary);
      for (const Guide& guide : guides())
        if (positionals_.empty() && !findCommand(guide.name)) offer(guide.name, guide.summary);
    } else if (const auto& all = command_->positionals; !all.empty()) {
      if (positionals_.size() < all.size())
        name = all[positionals_.size()].name;
      else if (all.back().repeats)
        name = all.back().name;
    } else if (positionals_.empty()) {
      offerCommands(command_->path);
    }
    for (std::string_view file : {"FILE", "DIR", "PATH", "CMD"})
      if (name.starts_with(file)) return exitNothing;
    try {
      offerValues(name);
    } catch (const CommandError&) {
      // A TAB is no time for complaints: the command will make them.
    }
    out_.flush();
    return exitDone;
  }

 private:
  const Flag* flagOf(std::string_view word) const {
    std::string_view name = word.substr(0, word.find('='));
    for (const Flag& flag : command_->flags) {
      if (name.starts_with("--") ? name.size() > 2 && (name.substr(2) == flag.name || name.substr(2) == flag.aliases)
                                 : flag.shortNames.contains(word[1]))
        return &flag;
    }
    return nullptr;
  }

  void take(const std::string& value) {
    if (open_->name == "brokers" || open_->name == "profile") typed_.set(open_->name, {value});
    if (open_->name == "property" && isSecurityProperty(value)) {
      auto properties = typed_.all("property");
      properties.push_back(value);
      typed_.set("property", properties);
    }
    open_ = nullptr;
  }

  void read(const std::string& word) {
    if (open_) return take(word);
    if (word.size() > 1 && word[0] == '-') {
      const Flag* flag = flagOf(word);
      if (!flag || flag->value.empty()) return;
      open_ = flag;
      if (word[1] != '-' && word.size() > 2)
        take(word.substr(2));
      else if (word.contains('='))
        take(word.substr(word.find('=') + 1));
      return;
    }
    auto below = commandsBelow(command_->path);
    auto found = std::ranges::find(below, word, &Command::name);
    if (found != below.end())
      command_ = *found;
    else
      positionals_.push_back(word);
  }

  void offer(std::string_view word, std::string_view about = "") {
    std::string whole = lead_ + std::string(word);
    if (whole.starts_with(current_) && oneLine(whole) == whole)
      out_.write(fmt::format("{}{}{}\n", whole, about.empty() ? "" : "\t", oneLine(about)));
  }

  void offerCommands(std::string_view path) {
    for (const Command* command : commandsBelow(path)) offer(command->name(), command->summary);
  }

  void offerSettings(config::Table table, std::string_view end) {
    for (const config::Section& section : table)
      for (const config::Setting& row : section.rows)
        if (!row.hidden) offer(fmt::format("{}{}", row.name, end));
  }

  void offerValues(std::string_view name) {
    if (name == "SHELL") name = "bash|zsh|fish";
    if (name.starts_with("TOPIC") || name == "TARGET" || name == "GROUP" || name == "LINK") {
      for (const std::string& live : liveNames(typed_, name)) offer(live);
    } else if (name == "PROFILE") {
      for (const auto& [profile, content] : readProfiles()) offer(profile, content.brokers);
    } else if (name == "KEY" || name == "KEY=VALUE") {
      const bool isConfig = command_->path.starts_with("config");
      if (isConfig || command_->path.starts_with("topic")) offerSettings(config::topicTable(), name.substr(3, 1));
      if (isConfig || command_->path == "serve") offerSettings(config::brokerTable(), name.substr(3, 1));
    } else if (name.contains('|')) {
      for (auto choice : std::views::split(name, '|'))
        if (std::ranges::none_of(choice, ::isupper)) offer({choice.begin(), choice.end()});
    }
  }

  const Command top_{};
  const Command* command_ = &top_;
  const Flag* open_ = nullptr;                   // the next word is its value
  Arguments typed_{*findCommand("topic list")};  // where the line says to ask
  std::vector<std::string> positionals_;
  std::string current_;
  std::string lead_;  // "--flag=" of the current word
  Output out_;
};

int runCompletion(const Arguments& arguments) {
  const auto& words = arguments.positionals();
  if (words[0] == "words" && words.size() > 1) return Completer(std::span(words).subspan(1)).print();
  for (auto [shell, script] : {std::pair{"bash", kBash}, {"zsh", kZsh}, {"fish", kFish}})
    if (words.size() == 1 && words[0] == shell)
      return std::puts(std::string(script).c_str()) < 0 ? exitFailed : exitDone;
  fail(exitUsage, "unsupported shell '{}'; use bash, zsh or fish", fmt::join(words, " "));
}

}  // namespace

Command completionCommand() {
  return {.path = "completion",
          .summary = "Print the completion script for a shell",
          .details =
              "The script completes commands, options, settings and profiles. It also completes topics and groups if "
              "the cluster responds within 150 ms. The packages install the scripts for all three shells.\n\nThe "
              "scripts call this command with 'words' as SHELL. It then prints the completions of the last WORD, or "
              "exits with 3 if that word is a file name.",
          .positionals = {{.name = "SHELL", .help = "bash, zsh or fish"},
                          {.name = "WORD",
                           .help = "the command line so far; used by the scripts",
                           .required = false,
                           .repeats = true}},
          .examples = {{"source <(mq completion bash)", "put this in ~/.bashrc; for zsh, use zsh and ~/.zshrc"},
                       {"mq completion fish > mq.fish", "write a script for ~/.config/fish/completions"}},
          .run = runCompletion};
}

}  // namespace mq::cli
