// LibraryCheck: finds out what is wrong with the connections of a librdkafka client.
//
// librdkafka has one error code for a refused login and for a connection that broke during the login, and none for a
// partition without a leader. So the thin client makes the same connections in the background, and its error counts.
#pragma once
#include "cli/client/background.h"
#include "cli/client/kafka_client.h"
#include "cli/client/leaders.h"

namespace mq::cli {

class LibraryCheck {
 public:
  // With a group it connects to the coordinator, and otherwise to the leaders of the topics.
  explicit LibraryCheck(ClientOptions options, std::string group = {})
      : options_(std::move(options)), group_(std::move(group)) {}
  void addTopic(const std::string& topic) { topics_.try_emplace(topic); }

  void noteError(rd_kafka_resp_err_t error, const char* reason);  // of the error callback
  void clear();                                                   // the client works again
  // Call it often; it never waits. Returns an error that is final. While `isStalled`, it keeps looking for the cause.
  std::optional<CommandError> poll(rd_kafka_t* handle, bool isStalled);
  std::optional<CommandError> await(rd_kafka_t* handle);  // the same, once a check that is under way has ended
  const std::string& libraryError() const { return libraryError_; }  // the last one; empty: none
  const std::string& cause() const { return found_.empty() ? libraryError_ : found_; }

 private:
  void start();

  const ClientOptions options_;
  const std::string group_;
  PartitionsByTopic topics_;
  std::string libraryError_, found_;
  std::optional<CommandError> refusal_;
  bool mayBeRefused_ = false, checksLogin_ = false;  // the next check, and the running one, is for a failed login
  std::optional<Background<std::string>> check_;
  std::chrono::steady_clock::time_point dueAt_;
};

}  // namespace mq::cli
