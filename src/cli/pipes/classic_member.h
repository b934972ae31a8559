// ClassicMember: a Member in the classic protocol. librdkafka joins the group and sends the heartbeats. It neither
// fetches nor commits, because version 2.0 knows no leader epochs.
//
// Problems end the command (CommandError), also those of callbacks, which poll() throws.
#pragma once
#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "cli/client/library_check.h"
#include "cli/pipes/member.h"

namespace mq::cli {

class ClassicMember final : public Member {
  using milliseconds = std::chrono::milliseconds;

 public:
  ClassicMember(const Arguments& arguments, const Subscription& subscription, LateSpans& late);
  ~ClassicMember() override;

  const Record* next(milliseconds atMost) override;
  void serve() override;
  std::optional<std::string> commit() override;
  void leave() override;

 private:
  Identity identity() override;
  Assignment assignment() const override;
  std::string whyUnassigned() const override { return check_.cause(); }

  // Gives up the partitions and tells the coordinator. The library's own way to do that waits for a session's time when
  // there is no coordinator to tell.
  void close();
  void tellDetail(const std::string& text) const;
  void poll(milliseconds atMost);
  Error commitNow();

  static void onError(rd_kafka_t*, int code, const char* reason, void* opaque);

  // --- rebalancing

  static void onRebalance(rd_kafka_t*, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t* list, void* opaque);
  bool isCooperative() const;
  void assign(rd_kafka_topic_partition_list_t* list);
  void revoke(rd_kafka_topic_partition_list_t* list);
  [[noreturn]] void refused(rd_kafka_error_t* error);

  const std::set<std::string> topics_;
  LibraryCheck check_{client_.options(), group_};
  Handle handle_;
  std::exception_ptr problem_;  // of a callback
  bool hasLeft_ = false;
  std::optional<Clock::time_point> aloneSince_;  // all brokers were down, and nothing has come since
  Clock::time_point assignedAt_ = Clock::now();  // when it last had an assignment
  bool isAssigned_ = false;
  Clock::time_point pollDue_;
};

}  // namespace mq::cli
