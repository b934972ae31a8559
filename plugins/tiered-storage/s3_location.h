// Turns s3://BUCKET/PREFIX and the configuration into the address of the bucket.
#pragma once
#include "aws_config.h"
#include "sigv4.h"

namespace mq::stores {

struct S3Location {
  std::string bucket;
  std::string prefix;  // empty, or with a slash at the end
  std::string region;
  Url base;  // its host or its path names the bucket

  // Throws if the URL or the configuration is invalid.
  static S3Location resolve(std::string_view url, const AwsConfig& config);

  std::string bucketPath() const { return base.path.empty() ? "/" : base.path; }
  std::string objectPath(const std::string& key) const { return base.path + "/" + percentEncode(prefix + key, "/"); }
};

// Such as s3.eu-west-1.amazonaws.com.
std::string awsHost(std::string_view service, std::string_view region);

// Where a request for `key` (empty: a listing) must be sent again. nullopt: the response is no such redirect, or it
// leads away from TLS or to something other than the key, such as a login page.
std::optional<Url> redirectTarget(const Url& from, const HttpResponse& response, std::string_view key);

}  // namespace mq::stores
