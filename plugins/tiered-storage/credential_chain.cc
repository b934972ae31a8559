#include "credential_chain.h"

#include <arpa/inet.h>
#include <strings.h>

#include <nlohmann/json.hpp>
#include <pugixml.hpp>

#include "s3_location.h"
#include "s3_responses.h"

namespace mq::stores {
namespace {

constexpr std::string_view kContainerAgent = "http://169.254.170.2";
constexpr std::string_view kInstanceMetadata = "http://169.254.169.254";
constexpr std::string_view kCredentialsAdvice =
    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or access.key.id and secret.access.key in "
    "[plugins.tiered-storage]";

// The names of a key's three parts in one source.
struct KeyNames {
  std::string_view id, secret, sessionToken;
};

std::optional<Credentials> fixedCredentials(const Values& values, const KeyNames& names, std::string source) {
  AccessKey key{valueOf(values, names.id), valueOf(values, names.secret), valueOf(values, names.sessionToken)};
  if (key.id.empty() && key.secret.empty()) return std::nullopt;
  if (key.id.empty() || key.secret.empty())
    fail(MQ_REFUSED, "{} has only one of {} and {}; set both", source, names.id, names.secret);
  return Credentials{.key = std::move(key), .source = std::move(source)};
}

// `field` returns a field of the issuer's response, or "".
Credentials issuedCredentials(auto field, const char* tokenField, std::string_view source) {
  Credentials credentials{.key = {field("AccessKeyId"), field("SecretAccessKey"), field(tokenField)},
                          .expiry = parseIsoTime(field("Expiration")),
                          .source = std::string(source)};
  if (credentials.key.id.empty() || credentials.key.secret.empty())
    fail(MQ_TRY_AGAIN, "the response of {} has no credentials; check the role", source);
  return credentials;
}

// The issuer replaces the file from time to time, so each refresh reads it again.
std::string readTokenFile(const std::string& path, std::string_view variable) {
  const std::optional<std::string> token = readSmallFile(path);
  if (!token) fail(MQ_REFUSED, "{} does not exist; check {}", path, variable);
  return std::string(trimmed(*token));
}

Url requireUrl(const std::string& text, std::string_view variable) {
  const std::optional<Url> url = Url::parse(text);
  if (!url) fail(MQ_REFUSED, "{} is not a valid HTTP or HTTPS URL", variable);
  return *url;
}

// Without a slash at the end.
std::string endpointOr(const std::string& configured, std::string_view name, std::string_view byDefault) {
  if (configured.empty()) return std::string(byDefault);
  const Url url = requireUrl(configured, name);
  return url.origin() + url.path;
}

std::string textField(const nlohmann::json& document, const std::string& name) {
  const auto found = document.find(name);
  return found != document.end() && found->is_string() ? found->get<std::string>() : std::string();
}

// STS explains an error in XML, and a container's agent in JSON.
S3Error issuerError(const std::string& body) {
  const auto document = nlohmann::json::parse(body, nullptr, false);
  if (!document.is_object()) return S3Error::parse(body);
  return {.code = excerpt(textField(document, "Code") + textField(document, "code")),
          .message = excerpt(textField(document, "Message") + textField(document, "message"))};
}

}  // namespace

bool isTrustedContainerEndpoint(const Url& url) {
  in_addr address{};
  const bool isLoopback = ::inet_pton(AF_INET, url.host.c_str(), &address) == 1 && ntohl(address.s_addr) >> 24 == 127;
  return url.scheme == "https" || isLoopback || url.host == "localhost" || url.host == "[::1]" ||
         url.host == "169.254.170.2" || url.host == "169.254.170.23" || url.host == "[fd00:ec2::23]";
}

std::string containerEndpoint(const AwsConfig& config) {
  const std::string relative = config.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const std::string variable = relative.empty() ? "AWS_CONTAINER_CREDENTIALS_FULL_URI"  //
                                                : "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
  std::string url = relative.empty() ? config.variable(variable) : std::string(kContainerAgent) + relative;
  if (!url.empty() && !isTrustedContainerEndpoint(requireUrl(url, variable)))
    fail(MQ_REFUSED, "{} must use HTTPS, or name a loopback address or the agent of ECS or EKS", variable);
  return url;
}

Credentials parseCredentialsJson(const std::string& body, std::string_view source) {
  const auto document = nlohmann::json::parse(body, nullptr, false);
  return issuedCredentials([&](const char* name) { return textField(document, name); }, "Token", source);
}

CredentialChain::CredentialChain(AwsConfig config, std::string region, HttpClient& http)
    : config_(std::move(config)), region_(std::move(region)), http_(http) {
  fixed_ = fixedCredentials(config_.settings, {"access.key.id", "secret.access.key", "session.token"},
                            "[plugins.tiered-storage]");
  if (!fixed_)
    fixed_ = fixedCredentials(config_.environment, {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"},
                              "the environment");
}

Credentials CredentialChain::fetch(Deadline deadline) const {
  std::optional<Credentials> found = fixed_;
  if (!found) found = fromWebIdentity(deadline);
  if (!found) found = fromProfile();
  if (!found) found = fromContainer(deadline);
  if (found) return *found;
  if (::strcasecmp(config_.variable("AWS_EC2_METADATA_DISABLED").c_str(), "true") == 0)
    fail(MQ_REFUSED, "found no credentials; {}", kCredentialsAdvice);
  try {
    return fromInstanceMetadata(deadline);
  } catch (const Failure& failure) {
    fail(failure.status(), "found no credentials; {} ({})", kCredentialsAdvice, failure.what());
  }
}

std::string CredentialChain::request(Deadline deadline, const HttpRequest& request, std::string_view source) const {
  HttpResponse response;
  try {
    response = http_.send(deadline, request);
  } catch (const Failure& failure) {
    fail(failure.status(), "cannot get credentials from {}: {}", source, failure.what());
  }
  if (response.isSuccess()) return std::move(response.body);
  const S3Error error = issuerError(response.body);
  const bool isTemporary = response.status >= 500 || response.status == 429 || error.code == "Throttling" ||
                           error.code == "IDPCommunicationError";
  fail(isTemporary ? MQ_TRY_AGAIN : MQ_REFUSED, "cannot get credentials from {}: HTTP {}{}; check it and the role",
       source, response.status, error.code.empty() ? "" : fmt::format(" {} ({})", error.code, error.message));
}

std::optional<Credentials> CredentialChain::fromWebIdentity(Deadline deadline) const {
  constexpr std::string_view kSource = "STS (web identity)";
  const std::string path = config_.variable("AWS_WEB_IDENTITY_TOKEN_FILE");
  if (path.empty()) return std::nullopt;
  const std::string role = config_.variable("AWS_ROLE_ARN"), session = config_.variable("AWS_ROLE_SESSION_NAME");
  if (role.empty()) fail(MQ_REFUSED, "AWS_WEB_IDENTITY_TOKEN_FILE is set without AWS_ROLE_ARN; set both");
  const std::string form = encodeQuery({{"Action", "AssumeRoleWithWebIdentity"},
                                        {"Version", "2011-06-15"},
                                        {"RoleArn", role},
                                        {"RoleSessionName", session.empty() ? "mq" : session},
                                        {"WebIdentityToken", readTokenFile(path, "AWS_WEB_IDENTITY_TOKEN_FILE")}});
  const Content content{form.size(), [&](uint64_t at, std::span<char> to) { form.copy(to.data(), to.size(), at); }};
  const std::string endpoint =
      endpointOr(config_.endpointOf("sts"), "the endpoint of STS", "https://" + awsHost("sts", region_));
  const std::string body = request(deadline,
                                   {.method = "POST",
                                    .url = endpoint + "/",
                                    .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                                    .content = &content},
                                   kSource);
  pugi::xml_document document;
  if (!document.load_buffer(body.data(), body.size())) document.reset();
  const pugi::xml_node node =
      document.first_element_by_path("AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials");
  return issuedCredentials([&](const char* name) { return std::string(node.child_value(name)); }, "SessionToken",
                           kSource);
}

std::optional<Credentials> CredentialChain::fromProfile() const {
  const Values profile = config_.readProfile();
  const std::string source = fmt::format("the AWS profile '{}'", config_.profileName());
  auto credentials =
      fixedCredentials(profile, {"aws_access_key_id", "aws_secret_access_key", "aws_session_token"}, source);
  for (const std::string_view name : {"role_arn", "credential_process", "sso_session", "sso_start_url"}) {
    if (profile.contains(name) && (!credentials || name == "role_arn"))
      fail(MQ_REFUSED, "{} uses {}, which mq does not support; {}", source, name, kCredentialsAdvice);
  }
  return credentials;
}

std::optional<Credentials> CredentialChain::fromContainer(Deadline deadline) const {
  constexpr std::string_view kSource = "the container's credential endpoint";
  const std::string url = containerEndpoint(config_);
  if (url.empty()) return std::nullopt;
  const std::string path = config_.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  const std::string token = path.empty() ? config_.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")
                                         : readTokenFile(path, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  HttpRequest query{.url = url, .isLocal = true};
  if (!token.empty()) query.headers["authorization"] = token;
  return parseCredentialsJson(request(deadline, query, kSource), kSource);
}

Credentials CredentialChain::fromInstanceMetadata(Deadline deadline) const {
  constexpr std::string_view kSource = "the instance metadata service";
  constexpr std::string_view kVariable = "AWS_EC2_METADATA_SERVICE_ENDPOINT";
  const std::string endpoint = endpointOr(config_.variable(kVariable), kVariable, kInstanceMetadata);
  const Content empty;
  const std::string token = request(deadline,
                                    {.method = "PUT",
                                     .url = endpoint + "/latest/api/token",
                                     .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "300"}},
                                     .content = &empty,
                                     .isLocal = true},
                                    kSource);
  HttpRequest query{.url = endpoint + "/latest/meta-data/iam/security-credentials/",
                    .headers = {{"x-aws-ec2-metadata-token", std::string(trimmed(token))}},
                    .isLocal = true};
  const std::string roles = request(deadline, query, kSource);
  query.url += percentEncode(trimmed(std::string_view(roles).substr(0, roles.find('\n'))), "+=,@");
  Credentials credentials = parseCredentialsJson(request(deadline, query, kSource), kSource);
  credentials.outlivesExpiry = true;
  return credentials;
}

}  // namespace mq::stores
