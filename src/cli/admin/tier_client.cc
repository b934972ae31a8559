#include "cli/admin/tier_client.h"

#include <atomic>
#include <cstdio>
#include <future>
#include <mutex>

#include "cli/output.h"

namespace mq::cli {
namespace {

constexpr std::chrono::minutes kStoreRequestTimeout{15};
constexpr size_t kInspectionConnections = 8;  // a broker serves the requests of one connection in a row
constexpr std::chrono::milliseconds kConnectionLookInterval{20};
constexpr std::chrono::seconds kProgressLineInterval{5};

ClientOptions patientOptions(const Arguments& arguments) {
  ClientOptions options = clientOptions(arguments);
  if (!arguments.has("request-timeout")) options.timeout = kStoreRequestTimeout;
  return options;
}

wire::TierResponse sendTierRequest(Client& client, tier::Action action, wire::TierRequest request, int32_t broker) {
  request.action = std::to_underlying(action);
  request.timeoutMs = client.brokerTimeoutMs();
  return client.call(request, broker);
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
  return sendTierRequest(patient_, action, std::move(request), broker);
}

wire::TierResponse TierClient::require(tier::Action action, wire::TierRequest request, std::string_view what) {
  wire::TierResponse response = send(action, std::move(request));
  failOnError(what, response.errorCode, response.errorMessage);
  return response;
}

void TierClient::inspect(tier::Action action, std::span<const wire::TierResponse::TierPartition> partitions,
                         std::string_view verb, const std::function<void(size_t, wire::TierResponse)>& take) {
  if (partitions.empty()) return;
  std::mutex mutex;
  std::atomic<size_t> next = 0;
  std::atomic<bool> hasFailed = false;
  const auto inspectOne = [&](Client& client, size_t index) {
    wire::TierRequest request{.topic = partitions[index].topic, .partition = partitions[index].partition, .offset = -1};
    do {
      wire::TierResponse step = sendTierRequest(client, action, request, Client::kAnyBroker);
      failOnError(fmt::format("cannot {} {}-{}", verb, request.topic, request.partition), step.errorCode,
                  step.errorMessage);
      request.offset = step.nextOffset;
      const std::scoped_lock lock(mutex);
      take(index, std::move(step));
    } while (request.offset >= 0 && !hasFailed);
  };
  const auto hasWork = [&] { return next < partitions.size() && !hasFailed; };
  const auto work = [&](Client& client) {
    try {
      for (size_t index = next++; index < partitions.size() && !hasFailed; index = next++) inspectOne(client, index);
    } catch (...) {
      hasFailed = true;
      throw;
    }
  };
  // A broker at a limit of connections refuses the further ones or lets them wait. The first one can do all the work.
  requireTierSupport(patient_);
  const auto help = [&, options = patient_.options()] {
    Client client(options);
    try {
      while (!client.tryConnect(options.brokers.front(), kConnectionLookInterval))
        if (!hasWork()) return;
    } catch (const CommandError&) {
      return;
    }
    work(client);
  };
  std::vector<std::future<void>> helpers(std::min(partitions.size(), kInspectionConnections) - 1);
  for (std::future<void>& helper : helpers) helper = std::async(std::launch::async | std::launch::deferred, help);
  work(patient_);
  for (std::future<void>& helper : helpers) helper.get();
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
