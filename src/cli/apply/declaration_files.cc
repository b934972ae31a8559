#include "cli/apply/declaration_files.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "admin/declarations/reader.h"
#include "cli/client/security_admin.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "config/broker_settings.h"
#include "config/text.h"
#include "planner/topic_limits.h"

namespace mq::cli {
namespace {

bool isPresent(const std::string& path) {
  std::error_code error;
  return !path.empty() && std::filesystem::symlink_status(path, error).type() != std::filesystem::file_type::not_found;
}

// The file of a secretKeyRef overrides a Secret in the declarations, whose value may be a placeholder or encrypted.
std::string declaredPassword(const admin::DeclaredUser& user) {
  if (!user.password.empty() && !isPresent(user.passwordFile)) return checkedPassword(user.password, "correct it");
  if (!user.passwordFile.empty())
    return checkedPassword(readTextFile(user.passwordFile, kPasswordBytesMax), "write it to " + user.passwordFile);
  const char* value = std::getenv(user.passwordVariable.c_str());
  // The name is not shown, because a template may have put the password there.
  return checkedPassword(value != nullptr ? value : "", "set the variable that password_env names");
}

void failOnProblems(const std::vector<std::string>& problems) {
  std::ranges::for_each(problems, complain);
  if (!problems.empty()) fail(exitUsage, "nothing was changed; see: mq help declarations");
}

// Subdirectories count too, because --prune would delete what they declare. Hidden entries do not: a mounted ConfigMap
// has each file in a hidden directory as well.
std::vector<std::string> declarationFilesIn(const std::string& directory, admin::declarations::Reader& reader) try {
  constexpr int kDepthMax = 16;
  using Walk = std::filesystem::recursive_directory_iterator;
  std::vector<std::string> files;
  for (Walk at(directory, std::filesystem::directory_options::follow_directory_symlink); at != Walk(); ++at) {
    const std::string extension = config::lowerCase(at->path().extension().string());
    if (at.depth() > kDepthMax)
      fail(exitUsage, "{} has more than {} levels, or a link to itself", quoteShort(directory), kDepthMax);
    if (at->path().filename().string().starts_with('.')) {
      at.disable_recursion_pending();
    } else if (at->is_directory()) {
      continue;
    } else if (extension == ".toml" || extension == ".yaml" || extension == ".yml" || extension == ".json") {
      files.push_back(at->path());
    } else {
      reader.notice(at->path(), "only files that end with .toml, .yaml, .yml or .json are read as declarations");
    }
  }
  if (files.empty())
    fail(exitUsage, "{} has no file that ends with .toml, .yaml, .yml or .json", quoteShort(directory));
  std::ranges::sort(files);
  return files;
} catch (const std::filesystem::filesystem_error& error) {
  fail(exitUsage, "cannot read all of {}: {}", quoteShort(directory), error.code().message());
}

// Returns a file that adds nothing, if there is one. A directory may also hold other objects of Kubernetes.
std::string readDeclarationFiles(const std::vector<std::string>& paths, admin::declarations::Reader& reader) {
  std::string emptyFile;
  for (const std::string& given : paths) {
    std::error_code unreadable;
    const bool isDirectory = given != "-" && std::filesystem::is_directory(given, unreadable);
    const auto count = [&] { return reader.items() + (isDirectory ? reader.skippedObjects() : 0); };
    for (const std::string& path : isDirectory ? declarationFilesIn(given, reader) : std::vector{given}) {
      const size_t before = count();
      reader.readFile(path == "-" ? "stdin" : path, readTextFile(path, admin::declarations::kFileBytesMax));
      if (count() == before) emptyFile = path;
    }
  }
  reader.readSecrets(isPresent);
  return emptyFile;
}

}  // namespace

LoadedDeclarations loadDeclarations(const std::vector<std::string>& paths, int32_t replicasMax,
                                    const std::string& topicList) {
  admin::declarations::Reader reader;
  const std::string emptyFile = readDeclarationFiles(paths, reader);
  reader.readTopicList("apply.topics", topicList);
  for (auto& [name, topic] : reader.declared().topics) {
    if (topic.replicas.value_or(1) <= replicasMax) continue;
    topic.replicas = replicasMax;
    reader.notice(topic.origin, fmt::format("the number of replicas is lowered to {}", replicasMax));
  }
  for (auto& [prefix, limit] : reader.declared().limits) {
    const auto replicas = limit.value.find(planner::kLimitReplicas);
    if (replicas == limit.value.end()) continue;
    if (const auto rule = planner::parseLimitRule(replicas->first, replicas->second); !rule || rule->low <= replicasMax)
      continue;
    replicas->second = std::to_string(replicasMax);
    reader.notice(limit.origin, fmt::format("the number of replicas is lowered to {}", replicasMax));
  }
  for (auto& [name, user] : reader.declared().users) {
    if (user.password.empty() && user.passwordFile.empty() && user.passwordVariable.empty()) continue;
    try {
      const std::string ofSecret = std::exchange(user.password, declaredPassword(user));
      if (!ofSecret.empty() && ofSecret != user.password && isPresent(user.passwordFile))
        reader.notice(user.origin, fmt::format("the password is that of the file {}, not that of the Secret",
                                               quoteShort(user.passwordFile)));
      if (const std::string edge = invisibleEdge(user.password); !edge.empty())
        reader.notice(user.origin, "the password " + edge);
    } catch (const CommandError& error) {
      reader.refuse(user.origin, fmt::format("user {}: {}", quoteShort(name), error.message));
    }
  }
  failOnProblems(reader.problems());
  return {std::make_shared<const admin::Declarations>(std::move(reader.declared())), reader.notices(), emptyFile};
}

LoadedDeclarations loadStartDeclarations(const config::BrokerSettings& settings, int32_t replicasMax) {
  if (!settings.roles.broker) return {};
  LoadedDeclarations loaded = loadDeclarations(settings.applyFiles.items, replicasMax, settings.createTopics);
  std::vector<std::string> problems =
      admin::planApply(*loaded.declared, {.hasAuthorizer = settings.security.hasAuthorizer()}, {.onlyCreates = true})
          .refusals;
  for (const auto& [name, topic] : loaded.declared->topics)
    for (const auto& [key, setting] : topic.settings)
      if (const auto valid = config::checkTopic({}, {{key, setting.value}}); !valid)
        problems.push_back(setting.origin + ": " + valid.failure().message);
  failOnProblems(problems);
  return loaded;
}

}  // namespace mq::cli
