#include "cli/client/library_check.h"

#include <algorithm>
#include <ranges>
#include <thread>

#include "base/address.h"
#include "cli/client/connection.h"
#include "cli/client/library_gate.h"
#include "cli/client/trouble.h"

namespace mq::cli {
namespace {

// The library keeps the cluster id of its first response.
bool hasConnected(rd_kafka_t* handle) {
  char* id = rd_kafka_clusterid(handle, 0);
  if (id == nullptr) return false;
  rd_kafka_mem_free(handle, id);
  return true;
}

}  // namespace

void LibraryCheck::noteError(rd_kafka_resp_err_t error, const char* reason) {
  if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) return;  // it follows the error that says why
  const std::optional<std::string> refusal = refusalBehind(error);
  libraryError_ = refusal.value_or(reason);
  const bool isLogin = error == RD_KAFKA_RESP_ERR__AUTHENTICATION;
  const bool isCheckOfLogin = refusal && options_.security.logsIn();
  const auto isAddress = [](const std::string& text) { return static_cast<bool>(Address::parse(text)); };
  // In TLS 1.3, a refused certificate is an error of the first read.
  if (!options_.security.needsLibrary() && std::ranges::all_of(options_.brokers, isAddress))
    mayBeRefused_ |= isLogin || isCheckOfLogin || options_.security.usesTls();
  else if (isLogin)
    refusal_ = {exitDenied, describeError(error, reason)};
}

void LibraryCheck::clear() {
  libraryError_.clear();
  found_.clear();
}

std::optional<CommandError> LibraryCheck::poll(rd_kafka_t* handle, bool isStalled) {
  constexpr std::chrono::seconds kPause{2};
  const auto noteFailure = [&](const CommandError& error, bool mayPass) {
    found_ = error.message;
    if (checksLogin_ && !mayPass) refusal_ = error;
    mayBeRefused_ |= checksLogin_ && isStalled;  // librdkafka does not repeat an error at once
  };
  if (check_ && check_->isDone()) {
    try {
      found_ = check_->take();
      if (checksLogin_) renewLibraryToken(handle);  // the thin client may have replaced a refused one
    } catch (const TlsRefusal& error) {
      // A producer would lose the records that it has read, so it waits until the broker's certificate is mended.
      noteFailure(error, error.distrustsServer && group_.empty() && hasConnected(handle));
    } catch (const CommandError& error) {
      noteFailure(error, !isFinal(error));
    }
    check_.reset();
    dueAt_ = std::chrono::steady_clock::now() + kPause;
  }
  if ((mayBeRefused_ || isStalled) && !check_ && !refusal_ && std::chrono::steady_clock::now() >= dueAt_) start();
  return refusal_;
}

std::optional<CommandError> LibraryCheck::await(rd_kafka_t* handle) {
  while (!poll(handle, false) && check_) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  return refusal_;
}

void LibraryCheck::start() {
  if (options_.security.needsLibrary()) return;
  checksLogin_ = std::exchange(mayBeRefused_, false);
  const std::chrono::milliseconds wait = checksLogin_ ? options_.timeout : kLeaderWait;
  check_.emplace([options = options_, group = group_, topics = topics_, wait] {
    Client client(options);
    if (!group.empty()) client.coordinatorOf(group);
    // A topic's own error comes with the delivery of its records, and says nothing about the others.
    const std::vector<std::string> names(std::views::keys(topics).begin(), std::views::keys(topics).end());
    PartitionsByTopic readable;
    for (const auto& topic : client.metadata(&names).topics)
      if (topic.errorCode == Error::none) readable[topic.name.value_or("")];
    return reachLeaders(client, readable, wait).problem;
  });
}

}  // namespace mq::cli
