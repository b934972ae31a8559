// `mq plugin new`: writes a small working plugin and its build file.
#include <re2/re2.h>

#include <cstring>
#include <filesystem>
#include <fstream>

#include "cli/admin/plugin_files.h"
#include "cli/admin/plugin_templates.h"
#include "cli/output.h"
#include "plugin/names.h"

namespace mq::cli {
namespace {

void writePluginFile(const std::filesystem::path& path, std::string_view text, const std::string& name) {
  std::string content(text);
  RE2::GlobalReplace(&content, "my-plugin", name);
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  if (error) fail(exitFailed, "cannot create {}: {}", path.parent_path().native(), error.message());
  std::ofstream file(path);
  file << content;
  file.close();
  if (!file) fail(exitFailed, "cannot write {}: {}", path.native(), std::strerror(errno));
  printLine(path.native());
}

int runPluginNew(const Arguments& arguments) {
  std::filesystem::path directory = arguments.positionals()[0];
  if (!directory.has_filename()) directory = directory.parent_path();  // it ends with a slash
  const std::string name = directory.filename(), kind = arguments.text("kind", "policy");
  if (!plugin::isValidPluginName(name) || name.starts_with('-'))
    fail(exitUsage, "the name {} must have 1 to 64 lower-case letters, digits, '-' or '_'", quoteShort(name));
  if (kind != "policy" && kind != "store") fail(exitUsage, "--kind takes policy or store, not {}", quoteShort(kind));
  std::error_code error;
  if (std::filesystem::exists(directory, error) &&
      !(std::filesystem::is_directory(directory, error) && std::filesystem::is_empty(directory, error)))
    fail(exitConflict, "{} exists already; choose another name", quoteShort(directory.native(), 500));

  writePluginFile(directory / (name + ".c"), kind == "store" ? plugin_templates::kStore : plugin_templates::kPolicy,
                  name);
  writePluginFile(directory / "meson.build", plugin_templates::kBuildFile, name);
  writePluginFile(directory / "include/mq/plugin.h", plugin_templates::kHeader, name);
  printNote("build and check it: cd {} && meson setup build && meson compile -C build && mq plugin check build/{}.so{}",
            shellWord(directory.native()), name, kind == "store" ? fmt::format(" --url {}://$(mktemp -d)", name) : "");
  return exitDone;
}

}  // namespace

Command pluginNewCommand() {
  return {.path = "plugin new",
          .summary = "Write a small working plugin with its build file",
          .details =
              "The new folder holds NAME.c, a meson.build, and a copy of the header for machines where it is not "
              "installed. In plugins/ of an mq checkout, ./dev build builds it.",
          .positionals = {{.name = "NAME", .help = "the folder to create; its last part is the plugin's name"}},
          .flags = {{.name = "kind",
                     .value = "policy|store",
                     .help = "policy keeps the newest records (default); store keeps segments in a directory"}},
          .examples = {{"mq plugin new keep-last", "write a retention policy into keep-last/"},
                       {"mq plugin new my-store --kind store", "write a segment store"}},
          .run = runPluginNew};
}

}  // namespace mq::cli
