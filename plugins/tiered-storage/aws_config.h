// Where the S3 store's configuration comes from: [plugins.tiered-storage], AWS's variables and AWS's shared files.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace mq::stores {

using Values = std::map<std::string, std::string, std::less<>>;

// Empty if there is no such name.
std::string valueOf(const Values& values, std::string_view name);

struct AwsConfig {
  Values settings;
  Values environment;  // a copy, because getenv() is not safe on a pool's threads

  std::string setting(std::string_view name) const { return valueOf(settings, name); }
  std::string variable(std::string_view name) const { return valueOf(environment, name); }

  std::string profileName() const;
  // Reads the profile from the shared config and credentials files. Throws if a profile that was named does not exist.
  Values readProfile() const;
  // The endpoint that the variables or the profile give a service, such as "s3", in AWS's order. Empty: none.
  std::string endpointOf(const std::string& service) const;
};

// The variables of this process that an AwsConfig needs.
Values awsEnvironment();

// One section of a file in the format of ~/.aws/credentials; nullopt if the file has no such section.
// An indented setting below "s3 =" gets the name "s3.NAME".
std::optional<Values> parseProfileSection(std::string_view text, std::string_view section);

// Reads a small file; nullopt if it does not exist.
std::optional<std::string> readSmallFile(const std::string& path);

}  // namespace mq::stores
