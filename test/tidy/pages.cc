// Generated pages are fresh (what is about commands and settings): compares etc/mq.toml and man/reference/ under ROOT
// with what the tables print. MQ_UPDATE_GOLDEN=1 rewrites them (`./dev test --update`).
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "cli/help/guides.h"
#include "cli/help/manual.h"
#include "config/reference.h"

namespace {

std::string contentOf(const std::string& path) {
  std::stringstream held;
  held << std::ifstream(path, std::ios::binary).rdbuf();
  return held.str();
}

bool fresh(const std::string& path, const std::string& content) {
  if (contentOf(path) == content) return true;
  const char* update = std::getenv("MQ_UPDATE_GOLDEN");
  if (update != nullptr && std::string(update) == "1") {
    std::ofstream out(path, std::ios::binary);
    out << content;
    out.close();
    if (out) return true;
    std::fprintf(stderr, "cannot write %s\n", path.c_str());
    return false;
  }
  std::fprintf(stderr, "%s is stale: ./dev test --update\n", path.c_str());
  return false;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: pages ROOT\n");
    return 2;
  }
  std::string root = argv[1];
  bool good = fresh(root + "/etc/mq.toml", mq::config::exampleToml());
  auto pages = mq::cli::manualPages();
  pages["mq.toml.5.md"] = mq::config::manualMarkdown();
  pages["mq-api-routes.7.md"] = mq::cli::apiRoutesPage();
  pages["mq-causes.7.md"] = mq::cli::causesPage();
  for (const auto& [name, content] : pages) good = fresh(root + "/man/reference/" + name, content) && good;
  for (const auto& guide : mq::cli::guides())  // written pages have no table to compare with
    if (guide.isReference) pages.try_emplace("mq-" + std::string(guide.name) + ".7.md");
  for (const auto& entry : std::filesystem::directory_iterator(root + "/man/reference")) {
    if (pages.contains(entry.path().filename())) continue;
    std::fprintf(stderr, "%s: there is no such command any more\n", entry.path().c_str());
    good = false;
  }
  return good ? 0 : 1;
}
