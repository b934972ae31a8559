#include "aws_config.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include "store.h"
#include "text.h"

namespace mq::stores {
namespace {

constexpr size_t kSmallFileBytesMax = 1 << 20;
constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

std::optional<std::string> readSharedFile(const AwsConfig& config, std::string_view variable, std::string_view name) {
  if (const std::string path = config.variable(variable); !path.empty()) return readSmallFile(path);
  // A service often cannot read its home directory, so a default file that is out of reach counts as missing.
  const std::string path = fmt::format("{}/.aws/{}", config.variable("HOME"), name);
  if (config.variable("HOME").empty() || ::access(path.c_str(), F_OK) != 0) return std::nullopt;
  return readSmallFile(path);
}

}  // namespace

std::string valueOf(const Values& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

std::string AwsConfig::profileName() const {
  for (const std::string& name : {setting("profile"), variable("AWS_PROFILE")})
    if (!name.empty()) return name;
  return "default";
}

Values AwsConfig::readProfile() const {
  const std::string name = profileName();
  const std::string credentials = readSharedFile(*this, "AWS_SHARED_CREDENTIALS_FILE", "credentials").value_or("");
  const std::string config = readSharedFile(*this, "AWS_CONFIG_FILE", "config").value_or("");
  Values profile;
  bool exists = name == "default";
  for (auto section : {parseProfileSection(credentials, name), parseProfileSection(config, "profile " + name),
                       name == "default" ? parseProfileSection(config, name) : std::nullopt}) {
    if (section) profile.merge(*section);  // the first value of a name wins
    exists = exists || section;
  }
  if (!exists) fail(MQ_REFUSED, "the AWS profile '{}' is in neither ~/.aws/credentials nor ~/.aws/config", name);
  return profile;
}

Values awsEnvironment() {
  Values values;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const size_t equals = text.find('=');
    if (equals != std::string_view::npos && (text.starts_with("AWS_") || text.starts_with("HOME=")))
      values.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return values;
}

std::optional<Values> parseProfileSection(std::string_view text, std::string_view section) {
  std::optional<Values> values;
  bool isInside = false, isNested = false;
  while (!text.empty()) {
    const std::string_view whole = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(whole.size() + 1, text.size()));
    const std::string_view line = trimmed(whole.substr(0, std::min(whole.find(" #"), whole.find(" ;"))));
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    if (line[0] == '[') {
      isInside = trimmed(line.substr(1, line.find(']') - 1)) == section;
      isNested = false;
      if (isInside && !values) values.emplace();
      continue;
    }
    // The indented lines below a name without a value, such as "s3 =", are settings of that name.
    const size_t equals = line.find('=');
    if (!isInside || equals == std::string_view::npos || (isNested && whole[0] != line[0])) continue;
    const std::string_view value = trimmed(line.substr(equals + 1));
    (*values)[lowerCase(trimmed(line.substr(0, equals)))] = value;
    isNested = value.empty();
  }
  return values;
}

std::optional<std::string> readSmallFile(const std::string& path) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::fopen(path.c_str(), "re"), std::fclose);
  if (!file && errno == ENOENT) return std::nullopt;
  std::string text(file ? kSmallFileBytesMax + 1 : 0, '\0');
  if (file) text.resize(std::fread(text.data(), 1, text.size(), file.get()));
  if (!file || std::ferror(file.get()) != 0)
    fail(MQ_REFUSED, "cannot read {}: {}", path, std::generic_category().message(errno));
  if (text.size() > kSmallFileBytesMax) fail(MQ_REFUSED, "{} is longer than {} bytes", path, kSmallFileBytesMax);
  if (text.contains('\0')) fail(MQ_REFUSED, "{} is UTF-16 or is not text; save it as UTF-8", path);
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  return text;
}

}  // namespace mq::stores
