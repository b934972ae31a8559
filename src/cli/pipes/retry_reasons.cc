#include "cli/pipes/retry_reasons.h"

#include <re2/re2.h>

#include "cli/client/kafka_client.h"

namespace mq::cli {
namespace {

// Error::none for the errors of librdkafka itself, such as a lost connection.
Error brokerErrorNamed(std::string_view text) {
  for (int code = 1; code < RD_KAFKA_RESP_ERR_END_ALL; ++code) {
    if (text == rd_kafka_err2str(static_cast<rd_kafka_resp_err_t>(code))) return static_cast<Error>(code);
  }
  return Error::none;
}

std::string describeRefusal(Error error) {
  if (error == Error::kafkaStorageError)
    return describeError(error, "the broker refuses writes because its disk is full (no space left) or has failed");
  if (error == Error::notEnoughReplicas)
    return describeError(error, "the partition has fewer in-sync replicas than min.insync.replicas");
  return describeError(error, std::nullopt);
}

}  // namespace

void RetryReasons::readLogLine(std::string_view line) {
  static const RE2 refusal(R"((\S+) \[(\d+)\]: MessageSet with .* encountered error: (.*) \(actions )");
  std::string topic, text;
  int32_t partition = 0;
  if (!line.contains("encountered error") ||
      !RE2::PartialMatch(re2::StringPiece(line.data(), line.size()), refusal, &topic, &partition, &text))
    return;
  const Error error = brokerErrorNamed(text);
  // The batches that follow a refused one are out of sequence, which says nothing about the cause.
  if (error == Error::none || error == Error::outOfOrderSequenceNumber) return;
  const std::lock_guard lock(mutex_);
  refusals_[{topic, partition}] = error;
  any_ = true;
}

void RetryReasons::delivered(std::string_view topic, int32_t partition) {
  const std::lock_guard lock(mutex_);
  refusals_.erase({std::string(topic), partition});
  any_ = !refusals_.empty();
}

std::optional<std::string> RetryReasons::of(std::string_view topic, int32_t partition) const {
  const std::lock_guard lock(mutex_);
  auto found = refusals_.find({std::string(topic), partition});
  if (found == refusals_.end()) return std::nullopt;
  return describeRefusal(found->second);
}

std::optional<std::string> RetryReasons::ofAny() const {
  const std::lock_guard lock(mutex_);
  if (refusals_.empty()) return std::nullopt;
  const auto& [at, error] = *refusals_.begin();
  return fmt::format("{}-{}: {}", at.first, at.second, describeRefusal(error));
}

}  // namespace mq::cli
