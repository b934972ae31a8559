// `mq plugin check`: loads a plugin in a child process and tries the rules of the interface on it.
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <random>

#include "cli/admin/plugin_files.h"
#include "cli/client/admin.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "formats/json_error.h"
#include "plugin/contract.h"

namespace mq::cli {
namespace {

// The child adds this to its exit code, so that a plugin which calls exit(0) does not pass.
constexpr int kCheckFinished = 64;

class PluginCheck {
 public:
  PluginCheck(const Arguments& arguments, plugin::LoadOptions options, std::string scratch)
      : arguments_(arguments), options_(std::move(options)), scratch_(std::move(scratch)) {}

  int run() {
    const std::string path = findPluginFile(arguments_.positionals()[0], options_);
    const Result<plugin::PluginInfo> inspected = plugin::inspectPlugin(path, options_.timeout);
    if (!inspected) fail(exitFailed, "{}", inspected.failure().message);
    const plugin::PluginInfo& info = *inspected;
    report(fmt::format("plugin: {} {} loads with ABI {}", info.name, info.version, plugin::pluginAbi()), "");

    addPluginSettings(arguments_, options_.settings[info.name]);
    options_.log = [](plugin::Severity severity, std::string_view name, std::string_view message) {
      if (severity == plugin::Severity::error) printNote("plugin {}: {}", name, message);
    };
    const auto plugins = plugin::loadPluginFile(path, options_);
    report("plugin: it opens with its settings", plugins ? "" : plugins.failure().message);
    if (plugins) checkExtensions(**plugins, info);
    if (failures_ > 0) fail(exitFailed, "{} breaks {} of the interface", info.name, counted(failures_, "rule"));
    return exitDone;
  }

 private:
  void checkExtensions(plugin::PluginSet& plugins, const plugin::PluginInfo& info) {
    const plugin::ContractOptions contract{
        options_.timeout, [this](std::string_view rule, const std::string& problem) { report(rule, problem); }};
    std::random_device device;
    const std::string random = fmt::format("mq-plugin-check-{:08x}{:08x}", device(), device());
    if (arguments_.has("url") && info.storeSchemes.empty())
      fail(exitUsage, "--url is given, but {} has no segment store", info.name);
    if (!info.storeSchemes.empty()) {
      if (const auto url = storeUrl(info)) {
        const plugin::OpenedStore opened = plugins.openStore({options_.timeout}, *url);
        report("store: it opens the URL", opened.message);
        if (opened.ok()) plugin::checkStoreContract(*opened.store, random, contract);
      } else {
        print("skipped", "store: all rules",
              fmt::format("name a store with --url {}://...", info.storeSchemes.front()));
        printNote("warning: the segment store of {} is not checked; repeat the command with --url {}://...", info.name,
                  info.storeSchemes.front());
      }
    }
    if (const auto policy = plugins.retentionPolicy(info.name))
      plugin::checkPolicyContract(*policy, arguments_.text("argument"), contract);
    if (const auto authenticator = plugins.authenticator(info.name))
      plugin::checkAuthenticatorContract(*authenticator, random, contract);
    if (arguments_.has("sample") && info.recordDecoder.empty())
      fail(exitUsage, "--sample is given, but {} has no record decoder", info.name);
    std::vector<std::string> samples;
    for (const std::string& path : arguments_.all("sample")) samples.push_back(readSmallFile(path));
    const auto isJson = [](std::string_view text) { return !findJsonError(text); };
    for (const auto& decoder : plugins.recordDecoders())
      plugin::checkDecoderContract(*decoder, samples, isJson, contract);
  }

  std::optional<std::string> storeUrl(const plugin::PluginInfo& info) const {
    if (auto url = arguments_.text("url")) return url;
    if (std::ranges::count(info.storeSchemes, "file") > 0) return "file://" + scratch_;
    return std::nullopt;
  }

  void report(std::string_view rule, const std::string& problem) {
    if (!problem.empty()) ++failures_;
    print(problem.empty() ? "ok" : "failed", rule, problem);
  }

  // At once, because the next call may crash the process.
  void print(std::string_view result, std::string_view rule, const std::string& detail) const {
    Output out;
    if (arguments_.has("json")) {
      out.write(jsonLine({{"rule", rule}, {"result", result}, {"detail", nullIfEmpty(detail)}}));
    } else {
      out.line("{:8} {}{}{}", result, rule, detail.empty() ? "" : ": ", detail);
    }
    out.flush();
  }

  const Arguments& arguments_;
  plugin::LoadOptions options_;
  const std::string scratch_;
  uint64_t failures_ = 0;
};

[[noreturn]] void runCheckInChild(PluginCheck& check) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  int exitCode = exitFailed;
  try {
    exitCode = check.run();
  } catch (const CommandError& error) {
    complain(error.message);
    exitCode = error.exitCode;
  } catch (const std::exception& error) {
    complain(error.what());
  }
  ::_exit(kCheckFinished + exitCode);
}

int runPluginCheck(const Arguments& arguments) {
  plugin::LoadOptions options = pluginOptions(arguments);
  if (const auto timeout = secondsFlag(arguments, "timeout")) options.timeout = *timeout;
  const TemporaryDirectory scratch("mq-plugin-check");
  PluginCheck check(arguments, std::move(options), absolutePath(scratch.path()));

  const pid_t child = ::fork();
  if (child < 0) fail(exitFailed, "cannot start a child process: {}", std::strerror(errno));
  if (child == 0) runCheckInChild(check);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0)
    if (errno != EINTR) fail(exitFailed, "cannot wait for the child process: {}", std::strerror(errno));

  if (WIFSIGNALED(status)) {
    if (WTERMSIG(status) == SIGPIPE) return exitPipe;
    fail(exitFailed, "the plugin crashed the check ({}); it would crash a broker too", ::strsignal(WTERMSIG(status)));
  }
  const int exitCode = WEXITSTATUS(status) - kCheckFinished;
  if (exitCode >= exitDone && exitCode <= exitNotFound) return exitCode;
  if (WEXITSTATUS(status) == exitPipe) return exitPipe;
  fail(exitFailed, "the plugin ended the check with exit code {}; it would end a broker too", WEXITSTATUS(status));
}

}  // namespace

Command pluginCheckCommand() {
  return {.path = "plugin check",
          .summary = "Load a plugin in a child process and try the rules of the interface",
          .details =
              "The command prints one line for each rule, and exits with 1 if the plugin breaks one, hangs or "
              "crashes. It runs the plugin's code with your permissions.\n\nA segment store is tried at --url. The "
              "check writes about 1,100 objects with 4 MiB in all below a new prefix there, and removes them again. A "
              "store for file:// is "
              "tried in a temporary directory by default. Without --url, the command skips any other store and warns.",
          .positionals = {{.name = "PLUGIN", .help = "the name of a plugin, or the path of a .so file"}},
          .flags = withPluginFlags({{.name = "url", .value = "URL", .help = "the store to try a segment store on"},
                                    {.name = "argument",
                                     .value = "TEXT",
                                     .help = "the argument for a retention policy, as in retention.policy=NAME:TEXT"},
                                    {.name = "sample",
                                     .value = "FILE",
                                     .help = "the value of a record that a record decoder must decode",
                                     .repeats = true},
                                    {.name = "set",
                                     .value = "KEY=VALUE",
                                     .help = "a setting of the plugin, as in [plugins.NAME]",
                                     .repeats = true},
                                    {.name = "timeout",
                                     .value = "TIME",
                                     .help = "the deadline of each call (default 10s; a bare number is seconds)"},
                                    kJson}),
          .examples = {{"mq plugin check retention-consumed --argument billing", "try a shipped plugin"}},
          .run = runPluginCheck};
}

}  // namespace mq::cli
