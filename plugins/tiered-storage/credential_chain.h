// Finds AWS credentials. The first source that is configured decides: if it fails, no later source is tried, because
// that one would have another identity.
//
//   1. access.key.id and secret.access.key in [plugins.tiered-storage]
//   2. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
//   3. a web identity token, which STS exchanges for the credentials of a role
//   4. the profile in the shared files
//   5. the container's credential endpoint (ECS, EKS Pod Identity)
//   6. the instance metadata service (IMDSv2), unless AWS_EC2_METADATA_DISABLED is true
#pragma once
#include "aws_config.h"
#include "sigv4.h"

namespace mq::stores {

struct Credentials {
  AccessKey key;
  std::optional<Time> expiry;
  std::string source;           // for messages
  bool outlivesExpiry = false;  // AWS may go on accepting them while their issuer is impaired
};

class CredentialChain {
 public:
  // Throws if the settings have only half of a key.
  CredentialChain(AwsConfig config, std::string region, HttpClient& http);
  // Throws if no source has credentials.
  Credentials fetch(Deadline deadline) const;

 private:
  std::optional<Credentials> fromWebIdentity(Deadline deadline) const;
  std::optional<Credentials> fromProfile() const;
  std::optional<Credentials> fromContainer(Deadline deadline) const;
  Credentials fromInstanceMetadata(Deadline deadline) const;
  std::string request(Deadline deadline, const HttpRequest& request, std::string_view source) const;

  const AwsConfig config_;
  const std::string region_;
  HttpClient& http_;
  std::optional<Credentials> fixed_;  // from the settings or the environment
};

// Whether the container's authorization token may be sent there: over TLS, to loopback, or to AWS's agents.
bool isTrustedContainerEndpoint(const Url& url);
// The URL of the container's credentials; empty if there is none. Throws if it is not trusted.
std::string containerEndpoint(const AwsConfig& config);

// The response of the container's endpoint and of the instance metadata service.
Credentials parseCredentialsJson(const std::string& body, std::string_view source);

}  // namespace mq::stores
