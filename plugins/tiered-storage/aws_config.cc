#include "aws_config.h"

#include <unistd.h>

#include <cctype>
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

std::string AwsConfig::endpointOf(const std::string& service) const {
  const Values profile = readProfile();
  std::string ignores = variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS");
  if (ignores.empty()) ignores = valueOf(profile, "ignore_configured_endpoint_urls");
  if (lowerCase(ignores) == "true") return "";

  std::string ofService = "AWS_ENDPOINT_URL_";
  for (const char c : service) ofService += static_cast<char>(std::toupper(c));
  for (const std::string& url : {variable(ofService), variable("AWS_ENDPOINT_URL")})
    if (!url.empty()) return url;
  if (const std::string name = valueOf(profile, "services"); !name.empty()) {
    const std::optional<Values> services =
        parseProfileSection(readSharedFile(*this, "AWS_CONFIG_FILE", "config").value_or(""), "services " + name);
    if (!services)
      fail(MQ_REFUSED, "the AWS profile '{}' needs a section [services {}] in ~/.aws/config", profileName(), name);
    if (std::string url = valueOf(*services, service + ".endpoint_url"); !url.empty()) return url;
  }
  return valueOf(profile, "endpoint_url");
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
  bool isInside = false;
  std::string parent;
  size_t parentIndent = 0;
  while (!text.empty()) {
    const std::string_view whole = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(whole.size() + 1, text.size()));
    const std::string_view line = trimmed(whole.substr(0, std::min(whole.find(" #"), whole.find(" ;"))));
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    if (line[0] == '[') {
      isInside = trimmed(line.substr(1, line.find(']') - 1)) == section;
      parent.clear();
      if (isInside && !values) values.emplace();
      continue;
    }
    // The indented lines below a name without a value, such as "s3 =", are settings of that name.
    const size_t equals = line.find('=');
    if (!isInside || equals == std::string_view::npos) continue;
    const std::string_view value = trimmed(line.substr(equals + 1));
    const std::string name = lowerCase(trimmed(line.substr(0, equals)));
    const size_t indent = whole.find_first_not_of(" \t");
    if (indent <= parentIndent) parent.clear();
    (*values)[parent + name] = value;
    if (parent.empty() && value.empty()) {
      parent = name + ".";
      parentIndent = indent;
    }
  }
  return values;
}

std::optional<std::string> readSmallFile(const std::string& path) {
  // NOLINTNEXTLINE(clang-analyzer-unix.Stream): the unique_ptr closes it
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
