// `mq profile ...`: the user's names for clusters.
#include <filesystem>

#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "cli/profiles.h"
#include "cli/small_files.h"

namespace mq::cli {
namespace {

int runAdd(const Arguments& arguments) {
  const std::string name = *arguments.positional(0);
  if (name.starts_with('-') || shellWord(name) != name)
    fail(exitUsage, "'{}' is no name for a profile: use letters, digits, '.', '_' and '-'", name);
  if (!arguments.has("brokers")) fail(exitUsage, "which brokers? -b HOST:PORT,...");
  Profile profile{fmt::format("{}", fmt::join(brokerAddresses(*arguments.text("brokers")), ","))};
  for (const std::string& text : arguments.all("property")) {
    auto [key, value] = keyValue(text, "-X");
    checkProperty(key, value);
    profile.properties[key] = value;
  }
  if (readProfiles().contains(name)) fail(exitConflict, "profile '{0}' exists; see: mq profile show {0}", name);
  if (arguments.has("dry-run")) return printLine("would add " + name);
  addProfile(name, profile);
  return printLine(fmt::format("added {} to {}", name, profilesPath()));
}

int runUse(const Arguments& arguments) {
  if (arguments.has("none") == arguments.positional(0).has_value()) fail(exitUsage, "give a profile, '-', or --none");
  const ProfileUse use = readProfileUse();
  std::string name = arguments.positional(0).value_or("");
  if (name == "-") name = use.previous;
  std::string what = name.empty() ? "no profile" : fmt::format("{} ({})", name, profileNamed(name).brokers);
  if (arguments.has("dry-run")) return printLine("would use " + what);
  if (name != use.current) writeProfileUse({name, use.current});
  Destination here = findDestination({}, {});
  if (!name.empty() && here.profile.brokers != profileNamed(name).brokers)
    complain(fmt::format("here, commands still go to {} (from {})", here.profile.brokers, here.reason));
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
  for (const auto& broker : metadata.brokers) client.versions(broker.nodeId);
  return printLine(
      fmt::format("cluster {}: {} brokers answer", metadata.clusterId.value_or("(not told)"), metadata.brokers.size()));
}

int runEdit(const Arguments&) {
  const std::filesystem::path path = profilesPath();
  std::filesystem::create_directories(path.parent_path());
  if (!std::filesystem::exists(path)) replacePrivateFile(path, "# [local]\n# brokers = \"localhost:9092\"\n");
  if (std::system(("${VISUAL:-${EDITOR:-vi}} " + shellWord(path.string())).c_str()) != 0)
    fail(exitFailed, "the editor failed on {}; the variable EDITOR names another", path.string());
  return printLine(fmt::format("{} profiles in {}", readProfiles().size(), path.string()));
}

int runRemove(const Arguments& arguments) {
  const std::string name = *arguments.positional(0);
  const Profile profile = profileNamed(name);
  if (arguments.has("dry-run")) return printLine("would remove " + name);
  confirm(arguments, fmt::format("remove profile '{}' ({})?", name, profile.brokers));
  ProfileUse use = readProfileUse();
  writeProfileUse({use.current == name ? "" : use.current, use.previous == name ? "" : use.previous});
  removeProfile(name);
  return printLine("removed " + name);
}

}  // namespace

std::vector<Command> profileCommands() {
  const Positional inForce = {.name = "PROFILE", .help = "default: what is in force here", .required = false};
  return {
      {.path = "profile",
       .summary = "Name clusters and switch between them",
       .details = "'mq help profiles' says how a command finds its cluster."},
      {.path = "profile add",
       .summary = "Save brokers and properties under a name",
       .details = "Other users can see a command line: write passwords with mq profile edit.",
       .positionals = {{.name = "NAME", .help = "of the new profile"}},
       .flags = {{.name = "brokers", .shortNames = "b", .value = "HOST:PORT,...", .help = "where to ask first"},
                 {.name = "property",
                  .shortNames = "X",
                  .value = "KEY=VALUE",
                  .help = "a property of the client",
                  .repeats = true},
                 kDryRun},
       .examples = {{"mq profile add laptop -b localhost:9092 -X client.id=anna", "then --profile laptop means this"}},
       .run = runAdd},
      {.path = "profile use",
       .summary = "Choose the profile for commands that name none",
       .positionals = {{.name = "PROFILE", .help = "its name, or - for the one before", .required = false}},
       .flags = {{.name = "none", .help = "use no profile"}, kDryRun},
       .examples = {{"mq profile use staging", "from now on"}, {"mq profile use -", "and back"}},
       .run = runUse},
      {.path = "profile list", .summary = "List profiles", .flags = withTableFlags({}), .run = runList},
      {.path = "profile show",
       .summary = "Show a profile, without its secrets",
       .positionals = {inForce},
       .run = runShow},
      {.path = "profile check",
       .summary = "Check a profile's properties and reach each of its brokers",
       .positionals = {inForce},
       .examples = {{"mq profile check staging", "exit code 0 when all answer"}},
       .run = runCheck},
      {.path = "profile edit", .summary = "Open the profiles in an editor, then check the file", .run = runEdit},
      {.path = "profile remove",
       .summary = "Remove a profile",
       .details = "The file is written anew, without its comments.",
       .positionals = {{.name = "PROFILE", .help = "its name"}},
       .flags = {kYes, kDryRun},
       .run = runRemove},
  };
}

}  // namespace mq::cli
