#include "cli/admin/tier_client.h"

#include <cstdio>

#include "cli/output.h"

namespace mq::cli {
namespace {

constexpr std::chrono::minutes kStoreRequestTimeout{15};
constexpr std::chrono::seconds kProgressLineInterval{5};

ClientOptions patientOptions(const Arguments& arguments) {
  ClientOptions options = clientOptions(arguments);
  if (!arguments.has("request-timeout")) options.timeout = kStoreRequestTimeout;
  return options;
}

}  // namespace

void requireTierSupport(Client& client, int32_t broker) {
  if (client.versionOf<wire::TierRequest>(broker) >= 0) return;
  fail(exitFailed, "{} does not support mq tier: it is Apache Kafka or another kind of broker", client.where());
}

TierClient::TierClient(const Arguments& arguments)
    : quick_(clientOptions(arguments)), patient_(patientOptions(arguments)) {
  requireTierSupport(quick_);  // an unreachable broker is reported within the usual timeout
}

wire::TierResponse TierClient::send(tier::Action action, wire::TierRequest request, int32_t broker) {
  request.action = std::to_underlying(action);
  request.timeoutMs = patient_.brokerTimeoutMs();
  return patient_.call(request, broker);
}

wire::TierResponse TierClient::require(tier::Action action, wire::TierRequest request, std::string_view what) {
  wire::TierResponse response = send(action, std::move(request));
  failOnError(what, response.errorCode, response.errorMessage);
  return response;
}

StepProgress::StepProgress() : printed_(std::chrono::steady_clock::now()) {}

void StepProgress::show(std::string_view text) {
  if (stderrIsTerminal()) {
    const std::string line = "mq: " + oneLine(text);
    std::fputs(("\r\x1b[K" + line.substr(0, static_cast<size_t>(terminalWidth()) - 1)).c_str(), stderr);
    isShown_ = true;
  } else if (const auto now = std::chrono::steady_clock::now(); now - printed_ >= kProgressLineInterval) {
    printed_ = now;
    complain(text);
  }
}

void StepProgress::clear() {
  if (std::exchange(isShown_, false)) std::fputs("\r\x1b[K", stderr);
}

}  // namespace mq::cli
