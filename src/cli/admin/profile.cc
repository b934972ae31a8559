// `mq profile ...`: the user's names for clusters.
#include <filesystem>

#include "cli/client/admin.h"
#include "cli/client/client_properties.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "cli/profiles.h"
#include "cli/small_files.h"

namespace mq::cli {
namespace {

int runAdd(const Arguments& arguments) {
  const std::string name = *arguments.positional(0);
  if (name.starts_with('-') || shellWord(name) != name)
    fail(exitUsage, "invalid profile name {}; use letters, digits, '.', '_' and '-'", quoteShort(name));
  Profile profile;
  if (auto path = arguments.text("command-config")) {
    const ClientProperties file = readClientProperties(*path);
    for (const JavaProperty& entry : file.entries) {
      if (entry.key == "bootstrap.servers") {
        profile.brokers = entry.value;
        continue;
      }
      checkProperty(entry.key, entry.value);
      profile.properties[entry.key] = entry.value;
    }
    if (!file.unused.empty())
      printNote("{}: not saved, because only the Java client uses them: {}", *path, fmt::join(file.unused, ", "));
  }
  profile.brokers = arguments.text("brokers", profile.brokers);
  if (profile.brokers.empty()) fail(exitUsage, "-b HOST:PORT,... is required");
  profile.brokers = fmt::format("{}", fmt::join(brokerAddresses(profile.brokers), ","));
  for (const std::string& text : arguments.all("property")) {
    auto [key, value] = keyValue(text, "-X");
    checkProperty(key, value);
    profile.properties[key] = value;
  }
  if (readProfiles().contains(name)) fail(exitConflict, "profile '{0}' already exists; see: mq profile show {0}", name);
  if (arguments.has("dry-run")) return printLine("would add " + name);
  addProfile(name, profile);
  return printLine(fmt::format("added {} to {}", name, profilesPath()));
}

int runUse(const Arguments& arguments) {
  if (arguments.has("none") == arguments.positional(0).has_value())
    fail(exitUsage, "pass a profile name, '-' for the previous profile, or --none");
  const ProfileUse use = readProfileUse();
  std::string name = arguments.positional(0).value_or("");
  if (name == "-") name = use.previous;
  std::string what = name.empty() ? "no profile" : fmt::format("{} ({})", name, profileNamed(name).brokers);
  if (arguments.has("dry-run")) return printLine("would use " + what);
  if (name != use.current) writeProfileUse({name, use.current});
  Destination here = findDestination({}, {});
  if (!name.empty() && here.profile.brokers != profileNamed(name).brokers)
    complain(fmt::format("in this directory and environment, commands still use {} (from {})", here.profile.brokers,
                         here.reason));
  return printLine("using " + what);
}

int runList(const Arguments& arguments) {
  const std::string current = readProfileUse().current;
  Table table({"NAME", "BROKERS", "CURRENT"});
  for (const auto& [name, profile] : readProfiles()) table.row({name, profile.brokers, name == current ? "yes" : "no"});
  return printTable(table, arguments);
}

int runShow(const Arguments& arguments) {
  std::fputs(destinationText(findDestination({}, arguments.positional(0))).c_str(), stdout);
  return exitDone;
}

int runCheck(const Arguments& arguments) {
  Arguments asked(*findCommand("cluster info"));
  asked.set("profile", arguments.positionals());
  applyDestination(asked);
  Client client(clientOptions(asked));
  auto metadata = client.brokers();
  client.forEach(metadata.brokers, [&](const auto& broker) { client.versions(broker.nodeId); });
  return printLine(fmt::format("cluster {}: {}", metadata.clusterId.value_or("(unknown)"),
                               counted(metadata.brokers.size(), "broker responds", "brokers respond")));
}

int runEdit(const Arguments&) {
  const std::filesystem::path path = profilesPath();
  std::filesystem::create_directories(path.parent_path());
  if (!std::filesystem::exists(path)) replacePrivateFile(path, "# [local]\n# brokers = \"localhost:9092\"\n");
  if (std::system(("${VISUAL:-${EDITOR:-vi}} " + rawShellWord(path.string())).c_str()) != 0)
    fail(exitFailed, "the editor failed on {}; set EDITOR to choose another editor", path.string());
  return printLine(fmt::format("{} in {}", counted(readProfiles().size(), "profile"), path.string()));
}

int runRemove(const Arguments& arguments) {
  const std::string name = *arguments.positional(0);
  const Profile profile = profileNamed(name);
  if (arguments.has("dry-run")) return printLine("would remove " + name);
  confirm(arguments, fmt::format("remove profile {} ({})?", quoteShort(name), profile.brokers));
  ProfileUse use = readProfileUse();
  writeProfileUse({use.current == name ? "" : use.current, use.previous == name ? "" : use.previous});
  removeProfile(name);
  return printLine("removed " + name);
}

}  // namespace

std::vector<Command> profileCommands() {
  const Positional inForce = {
      .name = "PROFILE", .help = "a profile name (default: the one that commands would use here)", .required = false};
  return {
      {.path = "profile",
       .summary = "Save connection settings and switch between clusters",
       .details = "'mq help profiles' explains how a command chooses its cluster."},
      {.path = "profile add",
       .summary = "Save brokers and client properties under a name",
       .details = "Other users of this machine can see a command line, so add passwords with 'mq profile edit'.",
       .positionals = {{.name = "NAME", .help = "the name of the new profile"}},
       .flags =
           {{.name = "brokers", .shortNames = "b", .value = "HOST:PORT,...", .help = "the bootstrap brokers"},
            {.name = "property", .shortNames = "X", .value = "KEY=VALUE", .help = "a client property", .repeats = true},
            kCommandConfig,
            kDryRun},
       .examples = {{"mq profile add laptop -b localhost:9092 -X client.id=anna",
                     "create a profile for use with --profile laptop"}},
       .run = runAdd},
      {.path = "profile use",
       .summary = "Choose the default profile",
       .positionals = {{.name = "PROFILE", .help = "a profile name, or - for the previous default", .required = false}},
       .flags = {{.name = "none", .help = "use no profile"}, kDryRun},
       .examples = {{"mq profile use staging", "make staging the default"},
                    {"mq profile use -", "switch back to the previous default"}},
       .run = runUse},
      {.path = "profile list",
       .summary = "List profiles",
       .flags = withTableFlags({}),
       .run = runList,
       .aliases = "ls"},
      {.path = "profile show",
       .summary = "Show a profile, without its secrets",
       .positionals = {inForce},
       .run = runShow},
      {.path = "profile check",
       .summary = "Validate a profile and connect to each of its brokers",
       .positionals = {inForce},
       .examples = {{"mq profile check staging", "exits with 0 if every broker responds"}},
       .run = runCheck},
      {.path = "profile edit", .summary = "Open the profiles file in an editor, then validate it", .run = runEdit},
      {.path = "profile remove",
       .summary = "Remove a profile",
       .details = "The profiles file is rewritten, and its comments are lost.",
       .positionals = {{.name = "PROFILE", .help = "a profile name"}},
       .flags = {kYes, kDryRun},
       .run = runRemove},
  };
}

}  // namespace mq::cli
