#include "s3_location.h"

#include <algorithm>

namespace mq::stores {
namespace {

constexpr std::string_view kHostLabelCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-";

std::string firstNonEmpty(std::initializer_list<std::string> values) {
  const auto* found = std::ranges::find_if_not(values, &std::string::empty);
  return found == values.end() ? "" : *found;
}

bool isHostLabel(std::string_view text) { return text.find_first_not_of(kHostLabelCharacters) == std::string::npos; }

void parseBucketAndPrefix(std::string_view url, S3Location& location) {
  removePrefix(url, "s3://");
  if (url.find_first_of("?#") != std::string::npos)
    fail(MQ_REFUSED, "the URL takes no parameters; set endpoint and region in [plugins.tiered-storage]");
  location.bucket = url.substr(0, url.find('/'));
  if (location.bucket.empty() || location.bucket.starts_with('.') || percentEncode(location.bucket) != location.bucket)
    fail(MQ_REFUSED,
         "the URL needs a valid bucket name, as in s3://BUCKET/PREFIX; the endpoint and the credentials "
         "go into [plugins.tiered-storage]");
  url.remove_prefix(location.bucket.size());
  while (url.ends_with('/')) url.remove_suffix(1);
  const std::string path = std::string(url) + "/";
  if (path.contains("//") || path.contains("/./") || path.contains("/../"))
    fail(MQ_REFUSED, "the prefix has a part that is empty, '.' or '..'");
  location.prefix = path.substr(1);
}

bool usesPathStyle(const std::string& setting, bool byDefault) {
  if (setting.empty() || setting == "auto") return byDefault;
  if (setting != "true" && setting != "false")
    fail(MQ_REFUSED, "invalid path.style '{}' in [plugins.tiered-storage]; use true, false or auto", setting);
  return setting == "true";
}

}  // namespace

std::string awsHost(std::string_view service, std::string_view region) {
  // The domains of AWS's partitions, by the prefix of their regions.
  constexpr std::pair<std::string_view, std::string_view> kDomains[] = {
      {"cn-", "amazonaws.com.cn"},   {"eusc-", "amazonaws.eu"},      {"us-iso-", "c2s.ic.gov"},
      {"us-isob-", "sc2s.sgov.gov"}, {"eu-isoe-", "cloud.adc-e.uk"}, {"us-isof-", "csp.hci.ic.gov"},
      {"", "amazonaws.com"}};
  const auto* domain = std::ranges::find_if(kDomains, [&](const auto& row) { return region.starts_with(row.first); });
  return fmt::format("{}.{}.{}", service, region, domain->second);
}

std::optional<Url> redirectTarget(const Url& from, const HttpResponse& response, std::string_view key) {
  if (response.status != 307 && response.status != 308) return std::nullopt;
  const std::string location = response.header("location");
  std::optional<Url> target = Url::parse(location.starts_with('/') ? from.origin() + location : location);
  if (!target || (from.scheme == "https" && target->scheme != "https")) return std::nullopt;
  const std::string path = percentDecode(target->path);
  if (!path.ends_with(key)) return std::nullopt;
  target->path = path.empty() ? "/" : percentEncode(path, "/");
  return target;
}

S3Location S3Location::resolve(std::string_view url, const AwsConfig& config) {
  S3Location location;
  parseBucketAndPrefix(url, location);
  const Values profile = config.readProfile();
  location.region = firstNonEmpty({config.setting("region"), config.variable("AWS_REGION"),
                                   config.variable("AWS_DEFAULT_REGION"), valueOf(profile, "region"), "us-east-1"});
  if (percentEncode(location.region) != location.region)
    fail(MQ_REFUSED, "invalid region '{}'; use a name such as eu-west-1", excerpt(location.region));

  const std::string endpoint =
      config.setting("endpoint").empty() ? config.endpointOf("s3") : config.setting("endpoint");
  const std::optional<Url> base = Url::parse(firstNonEmpty({endpoint, "https://" + awsHost("s3", location.region)}));
  if (!base) fail(MQ_REFUSED, "invalid endpoint; use https://HOST[:PORT] or http://HOST[:PORT], without a login");
  location.base = *base;

  // AWS's wildcard certificate does not cover a bucket with dots, and other stores seldom have a host for each bucket.
  if (usesPathStyle(config.setting("path.style"), !endpoint.empty() || !isHostLabel(location.bucket))) {
    location.base.path += "/" + location.bucket;
  } else {
    location.base.host = location.bucket + "." + location.base.host;
  }
  return location;
}

}  // namespace mq::stores
