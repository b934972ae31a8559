// The store for s3://BUCKET/PREFIX: Amazon S3, and other services with its API.
#pragma once
#include "aws_config.h"
#include "store.h"

namespace mq::stores {

// Checks the URL and the configuration. It sends no request.
std::unique_ptr<Store> openS3Store(std::string_view url, const AwsConfig& config, const Warn& warn);

}  // namespace mq::stores
