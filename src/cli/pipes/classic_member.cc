#include "cli/pipes/classic_member.h"

#include <poll.h>

#include <algorithm>
#include <cstring>

#include "base/escape.h"
#include "cli/client/library_gate.h"
#include "cli/output.h"
#include "cli/pipes/library_reader.h"

namespace mq::cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kPollEvery{10};
constexpr milliseconds kAnswerWait{10'000};  // for a commit
constexpr milliseconds kLeaveWait{5000};

using Event = std::unique_ptr<rd_kafka_event_t, Destroyer<rd_kafka_event_destroy>>;

std::string namesOf(rd_kafka_topic_partition_list_t* list) {
  std::string names;
  for (const auto& item : itemsOf(list))
    names += fmt::format("{}{}-{}", names.empty() ? "" : ", ", item.topic, item.partition);
  return names.empty() ? "nothing" : names;
}

}  // namespace

ClassicMember::ClassicMember(const Arguments& arguments, const Subscription& subscription, LateSpans& late)
    : Member(arguments, subscription, late), topics_(subscription.topics) {
  Properties properties = consumerProperties(arguments, subscription.read);
  properties.emplace_back("group.id", group_);
  properties.emplace_back("enable.auto.commit", "false");
  properties.emplace_back("enable.auto.offset.store", "false");
  properties.emplace_back("heartbeat.interval.ms", "1000");
  if (auto instance = arguments.text("instance")) properties.emplace_back("group.instance.id", *instance);
  handle_ = makeHandle(RD_KAFKA_CONSUMER, arguments, properties, this, [](rd_kafka_conf_t* conf) {
    if (propertyOf(conf, "enable.auto.offset.store") == "true")
      fail(exitUsage,
           "enable.auto.offset.store=true is not supported, because it would commit records that were not delivered");
    rd_kafka_conf_set_rebalance_cb(conf, onRebalance);
    rd_kafka_conf_set_error_cb(conf, onError);
  });
  rd_kafka_poll_set_consumer(handle_.get());
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(topics_.size())));
  for (const std::string& topic : topics_)
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), RD_KAFKA_PARTITION_UA);
  if (auto error = rd_kafka_subscribe(handle_.get(), list.get()))
    fail(exitCodeOf(error), "group {}: {}", quoteShort(group_), describeError(error, nullptr));
}

const Record* ClassicMember::next(milliseconds atMost) {
  const bool wasIdle = fetcher_.isDone();
  if (wasIdle || Clock::now() >= pollDue_) poll(kNoWait);
  const Record* record = nextRecord(atMost);
  if (record == nullptr && wasIdle && fetcher_.isDone() && !isDone()) poll(atMost);
  return record;
}

void ClassicMember::serve() { poll(kNoWait); }

Member::Assignment ClassicMember::assignment() const {
  return !isAssigned_ ? Assignment::awaited : isCooperative() ? Assignment::cooperative : Assignment::whole;
}

// Before version 2.8 the library tells the generation only in this form: a tag, the number, and then the names.
Member::Identity ClassicMember::identity() {
  constexpr std::string_view kTag = "CGMDv2:";
  const std::unique_ptr<rd_kafka_consumer_group_metadata_t, Destroyer<rd_kafka_consumer_group_metadata_destroy>>
      metadata(rd_kafka_consumer_group_metadata(handle_.get()));
  Identity self{.instance = propertyOf(rd_kafka_conf(handle_.get()), "group.instance.id")};
  if (!metadata) return self;
  void* data = nullptr;
  size_t size = 0;
  if (rd_kafka_error_t* error = rd_kafka_consumer_group_metadata_write(metadata.get(), &data, &size)) refused(error);
  const std::string text(static_cast<const char*>(data), size);
  rd_kafka_mem_free(handle_.get(), data);
  const size_t groupEnd = text.find('\0', kTag.size() + sizeof self.generation);
  if (!text.starts_with(kTag) || groupEnd == std::string::npos)
    fail(exitFailed, "mq cannot commit with librdkafka {}; use --protocol consumer", rd_kafka_version_str());
  std::memcpy(&self.generation, text.data() + kTag.size(), sizeof self.generation);
  self.id = text.c_str() + groupEnd + 1;
  return self;
}

Error ClassicMember::commitNow() {
  // A dropped connection takes a request timeout to be noticed.
  for (const auto deadline = Clock::now() + kAnswerWait + (Interrupts::any() ? kNoWait : client_.timeout());;
       ::poll(nullptr, 0, 100)) {
    const Error error = commitOnce();
    if (error == Error::none || !isRetriable(error) || Clock::now() >= deadline) return error;
  }
}

std::optional<std::string> ClassicMember::commit() {
  return commitNow() == Error::none ? std::nullopt : std::optional(trouble_);
}

void ClassicMember::leave() {
  Error error = commitNow();
  // A rebalance that is just now being settled takes no commits; the next generation does.
  for (auto deadline = Clock::now() + kAnswerWait; error == Error::rebalanceInProgress && Clock::now() < deadline;
       error = commitNow()) {
    serve();
    ::poll(nullptr, 0, 100);
  }
  close();
  if (error != Error::none) failIfUncommitted(trouble_);
}

ClassicMember::~ClassicMember() {
  close();
  bool isClosed = rd_kafka_consumer_closed(handle_.get()) != 0;
  rd_kafka_t* handle = handle_.release();
  // Without a coordinator the library would wait here for what it can tell nobody: the end of the process ends it.
  if (isClosed) rd_kafka_destroy_flags(handle, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
  abandonAddressChecks();
}

void ClassicMember::close() {
  if (std::exchange(hasLeft_, true)) return;
  Queue queue(rd_kafka_queue_new(handle_.get()));
  if (rd_kafka_error_t* error = rd_kafka_consumer_close_queue(handle_.get(), queue.get())) {
    rd_kafka_error_destroy(error);
    return;
  }
  auto deadline = Clock::now() + kLeaveWait;
  while (!rd_kafka_consumer_closed(handle_.get()) && Clock::now() < deadline) {
    Event event(rd_kafka_queue_poll(queue.get(), 50));
    if (event && rd_kafka_event_type(event.get()) == RD_KAFKA_EVENT_REBALANCE) {
      onRebalance(handle_.get(), rd_kafka_event_error(event.get()), rd_kafka_event_topic_partition_list(event.get()),
                  this);
    }
  }
}

void ClassicMember::tellDetail(const std::string& text) const {
  if (arguments_.has("verbose")) complain(text);
}

void ClassicMember::onError(rd_kafka_t*, int code, const char* reason, void* opaque) {
  auto& self = *static_cast<ClassicMember*>(opaque);
  auto error = static_cast<rd_kafka_resp_err_t>(code);
  if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN && !self.aloneSince_) self.aloneSince_ = Clock::now();
  self.check_.noteError(error, reason);
}

void ClassicMember::poll(milliseconds atMost) {
  const Message polled(rd_kafka_consumer_poll(handle_.get(), static_cast<int>(atMost.count())));
  pollDue_ = Clock::now() + kPollEvery;
  if (problem_) std::rethrow_exception(std::exchange(problem_, nullptr));
  if (isAssigned_) {
    aloneSince_.reset();  // the fetcher notices that itself
    assignedAt_ = pollDue_;
  }
  if (auto refusal = check_.poll(handle_.get(), pollDue_ - assignedAt_ > Trouble::kQuiet))
    throw CommandError(std::move(*refusal));
  if (isBounded_ && aloneSince_ && Clock::now() - *aloneSince_ > 3 * client_.timeout())
    fail(exitFailed, "group {}: none of the brokers {} responds", quoteShort(group_), brokerList(arguments_));
  if (!polled) return;
  const rd_kafka_message_t& message = *polled;
  std::string text = describeError(message.err, static_cast<const char*>(message.payload));
  if (message.err == RD_KAFKA_RESP_ERR__MAX_POLL_EXCEEDED) {
    complain(fmt::format("group {}: {}; rejoining", quoteShort(group_), text));
    return;
  }
  char reason[512];
  if (rd_kafka_fatal_error(handle_.get(), reason, sizeof reason) == RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID)
    fail(exitConflict, "group {}: another member took the instance id {}: {}", quoteShort(group_),
         quoteShort(arguments_.text("instance", "")), describeError(RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID, reason));
  // Leader changes and lost connections are retried by the library; what arrives here is final.
  fail(exitCodeOf(message.err), "group {}: {}", quoteShort(group_), text);
}

// --- rebalancing

void ClassicMember::onRebalance(rd_kafka_t*, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t* list,
                                void* opaque) {
  ClassicMember& self = *static_cast<ClassicMember*>(opaque);
  // An exception must not pass through the library: poll() throws it.
  try {
    event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS ? self.assign(list) : self.revoke(list);
  } catch (...) {
    self.problem_ = std::current_exception();
  }
}

bool ClassicMember::isCooperative() const {
  const char* protocol = rd_kafka_rebalance_protocol(handle_.get());
  return protocol && std::string_view(protocol) == "COOPERATIVE";
}

void ClassicMember::assign(rd_kafka_topic_partition_list_t* list) {
  tellDetail(fmt::format("group {}: assigned {}", quoteShort(group_), namesOf(list)));
  isAssigned_ = true;
  check_.clear();
  // The library keeps the group's assignment apart from what it is told to fetch.
  const PartitionList none(rd_kafka_topic_partition_list_new(0));
  if (isCooperative()) {
    if (rd_kafka_error_t* error = rd_kafka_incremental_assign(handle_.get(), none.get())) refused(error);
  } else if (auto error = rd_kafka_assign(handle_.get(), none.get())) {
    fail(exitFailed, "group {}: {}", quoteShort(group_), describeError(error, nullptr));
  }
  if (hasLeft_) return;
  std::set<TopicPartition> added;
  for (const auto& item : itemsOf(list)) {
    if (!topics_.contains(item.topic))
      fail(exitConflict,
           "group {} has assigned the topic {}, to which this member does not subscribe; if an earlier member with the "
           "same --instance did, remove that one first; see: mq help group kick",
           quoteShort(group_), quoteShort(item.topic));
    added.insert({item.topic, item.partition});
  }
  take(added);
  rd_kafka_yield(handle_.get());
}

void ClassicMember::revoke(rd_kafka_topic_partition_list_t* list) {
  bool isLost = rd_kafka_assignment_lost(handle_.get()) != 0;
  if (isLost && list->cnt > 0)
    complain(fmt::format("group {}: lost the partitions {}; uncommitted records will be read again", quoteShort(group_),
                         namesOf(list)));
  else
    tellDetail(fmt::format("group {}: revoked {}", quoteShort(group_), namesOf(list)));
  std::set<TopicPartition> revoked;
  for (const auto& item : itemsOf(list)) revoked.insert({item.topic, item.partition});
  std::exception_ptr problem;
  if (!isLost && !hasLeft_) {
    try {
      if (beforeRevoke_) beforeRevoke_(revoked);
      if (const auto failed = commit()) tell("the last commit before a rebalance failed: " + *failed);
    } catch (...) {
      problem = std::current_exception();
    }
  }
  giveUp(revoked);
  isAssigned_ = isCooperative() && !isLost;
  if (isCooperative()) {
    if (rd_kafka_error_t* error =
            rd_kafka_incremental_unassign(handle_.get(), PartitionList(rd_kafka_topic_partition_list_new(0)).get()))
      refused(error);
  } else {
    rd_kafka_assign(handle_.get(), nullptr);
  }
  if (problem) std::rethrow_exception(problem);
}

void ClassicMember::refused(rd_kafka_error_t* error) {
  std::string text = describeError(rd_kafka_error_code(error), rd_kafka_error_string(error));
  rd_kafka_error_destroy(error);
  fail(exitFailed, "group {}: {}", quoteShort(group_), text);
}

}  // namespace mq::cli
