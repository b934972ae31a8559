#include "cli/pipes/classic_member.h"

#include <poll.h>

#include <algorithm>
#include <span>

#include "base/escape.h"
#include "cli/output.h"
#include "cli/pipes/library_reader.h"

namespace mq::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kCommitEvery{1000};
constexpr milliseconds kAnswerWait{10'000};  // for a commit, and for what is committed
constexpr milliseconds kLeaveWait{5000};

using Event = std::unique_ptr<rd_kafka_event_t, Destroyer<rd_kafka_event_destroy>>;

std::string namesOf(rd_kafka_topic_partition_list_t* list) {
  std::string names;
  for (const auto& item : itemsOf(list))
    names += fmt::format("{}{}-{}", names.empty() ? "" : ", ", item.topic, item.partition);
  return names.empty() ? "nothing" : names;
}

}  // namespace

ClassicMember::ClassicMember(const Arguments& arguments, const Subscription& subscription)
    : arguments_(arguments),
      group_(*arguments.text("group")),
      isCommitting_(!arguments.has("no-commit")),
      isVerbose_(arguments.has("verbose")),
      bounds_(subscription.spans),
      isBounded_(arguments.has("exit") || subscription.range.to),
      isStored_(subscription.range.from.kind == OffsetPoint::Kind::stored) {
  const std::set<std::string>& topics = subscription.topics;
  Properties properties = consumerProperties(arguments, subscription.read);
  properties.emplace_back("group.id", group_);
  properties.emplace_back("enable.auto.commit", "false");
  properties.emplace_back("enable.auto.offset.store", "false");
  properties.emplace_back("auto.offset.reset", "earliest");  // told when it happens: lookForGap()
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
  commits_.reset(rd_kafka_queue_new(handle_.get()));
  // If librdkafka first meets a topic in the assignment, it often misses the leader and waits for 500 ms.
  for (const std::string& topic : topics) topics_.push_back(openTopic(handle_.get(), topic));
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(topics.size())));
  for (const std::string& topic : topics)
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), RD_KAFKA_PARTITION_UA);
  if (auto error = rd_kafka_subscribe(handle_.get(), list.get()))
    fail(exitCodeOf(error), "group {}: {}", quoteShort(group_), describeError(error, nullptr));
}

const Record* ClassicMember::next(milliseconds atMost) {
  if (isPaused_) pause(false);
  Message message;
  if (!backlog_.empty()) {
    message = std::move(backlog_.front());
    backlog_.pop_front();
  } else {
    message = poll(atMost);
  }
  if (!message || !isWanted(*message)) return nullptr;
  current_ = std::move(message);
  return &view(*current_, record_);
}

void ClassicMember::serve() {
  if (!isPaused_) pause(true);
  while (Message message = poll(kNoWait)) backlog_.push_back(std::move(message));
}

uint64_t ClassicMember::serialOf(const TopicPartition& at) const {
  auto found = assigned_.find(at);
  return found == assigned_.end() ? 0 : found->second.serial;
}

void ClassicMember::delivered(const TopicPartition& at, int64_t next) {
  if (auto found = assigned_.find(at); found != assigned_.end()) found->second.progress.deliver(next);
}

bool ClassicMember::isDone() const {
  return isBounded_ && isAssigned_ &&
         std::all_of(assigned_.begin(), assigned_.end(), [](const auto& entry) { return entry.second.isDone; });
}

void ClassicMember::commitSometimes() {
  collect(milliseconds(0));
  if (!isCommitting_ || isInFlight_ || Clock::now() - lastCommit_ < kCommitEvery) return;
  send();
}

rd_kafka_resp_err_t ClassicMember::commitNow() {
  if (!isCommitting_) return RD_KAFKA_RESP_ERR_NO_ERROR;
  // A dropped connection takes a request timeout to be noticed.
  const auto deadline =
      Clock::now() + kAnswerWait + (Interrupts::any() ? milliseconds(0) : clientOptions(arguments_).timeout);
  while (isInFlight_ && Clock::now() < deadline) collect(milliseconds(100));
  if (isInFlight_) return RD_KAFKA_RESP_ERR__TIMED_OUT;
  if (!send()) return RD_KAFKA_RESP_ERR_NO_ERROR;
  while (isInFlight_ && Clock::now() < deadline) collect(milliseconds(100));
  return isInFlight_ ? RD_KAFKA_RESP_ERR__TIMED_OUT : lastError_;
}

std::optional<std::string> ClassicMember::commit() {
  if (auto error = commitNow()) return describeError(error, nullptr);
  return std::nullopt;
}

void ClassicMember::leave() {
  rd_kafka_resp_err_t error = commitNow();
  // A rebalance that is just now being settled takes no commits; the next generation does.
  for (auto deadline = Clock::now() + kAnswerWait;
       error == RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS && Clock::now() < deadline; error = commitNow()) {
    serve();
    ::poll(nullptr, 0, 100);
  }
  close();
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    fail(exitFailed, "group {}: the last records could not be committed and will be delivered again: {}",
         quoteShort(group_), describeError(error, nullptr));
  }
}

ClassicMember::~ClassicMember() {
  close();
  current_ = nullptr;
  backlog_.clear();
  commits_ = nullptr;
  topics_.clear();
  bool isClosed = rd_kafka_consumer_closed(handle_.get()) != 0;
  rd_kafka_t* handle = handle_.release();
  // Without a coordinator the library would wait here for what it can tell nobody: the end of the process ends it.
  if (isClosed) rd_kafka_destroy_flags(handle, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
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
  if (isVerbose_) complain(text);
}

// --- records

Message ClassicMember::poll(milliseconds atMost) {
  Message message(rd_kafka_consumer_poll(handle_.get(), static_cast<int>(atMost.count())));
  if (problem_) std::rethrow_exception(std::exchange(problem_, nullptr));
  if (message) aloneSince_.reset();
  if (isBounded_ && aloneSince_ && !isPaused_ && Clock::now() - *aloneSince_ > 3 * clientOptions(arguments_).timeout)
    fail(exitFailed, "group {}: none of the brokers {} responds", quoteShort(group_), brokerList(arguments_));
  return message;
}

void ClassicMember::onError(rd_kafka_t*, int code, const char* reason, void* opaque) {
  auto& self = *static_cast<ClassicMember*>(opaque);
  auto error = static_cast<rd_kafka_resp_err_t>(code);
  if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN && !self.aloneSince_) self.aloneSince_ = Clock::now();
  if (error == RD_KAFKA_RESP_ERR__AUTHENTICATION)
    self.problem_ = std::make_exception_ptr(CommandError{exitDenied, describeError(error, reason)});
}

ClassicMember::Assigned* ClassicMember::stateOf(const rd_kafka_message_t& message) {
  if (message.rkt != lastTopic_ || message.partition != lastPartition_ || !lastState_) {
    auto found = assigned_.find({rd_kafka_topic_name(message.rkt), message.partition});
    lastState_ = found == assigned_.end() ? nullptr : &found->second;
    lastTopic_ = message.rkt;
    lastPartition_ = message.partition;
  }
  return lastState_;
}

bool ClassicMember::isWanted(const rd_kafka_message_t& message) {
  const bool isEnd = message.err == RD_KAFKA_RESP_ERR__PARTITION_EOF;  // its offset is the reader's position
  if (message.err == RD_KAFKA_RESP_ERR_NO_ERROR || isEnd) {
    Assigned* state = stateOf(message);
    if (!state || state->isDone) return false;
    if (message.offset != state->progress.position()) lookForGap(message, *state);
    const int64_t end = state->end.value_or(INT64_MAX);
    const bool isRecord = !isEnd && message.offset < end;
    isRecord ? state->progress.handOut(message.offset) : state->progress.reach(std::min(message.offset, end));
    state->isDone = state->progress.position() >= end;
    // What follows would only be thrown away.
    if (state->isDone) pause(TopicPartition{rd_kafka_topic_name(message.rkt), message.partition});
    return isRecord;
  }
  std::string text = describeError(message.err, static_cast<const char*>(message.payload));
  if (message.err == RD_KAFKA_RESP_ERR__MAX_POLL_EXCEEDED) {
    complain(fmt::format("group {}: {}; rejoining", quoteShort(group_), text));
    return false;
  }
  char reason[512];
  if (rd_kafka_fatal_error(handle_.get(), reason, sizeof reason) == RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID)
    fail(exitConflict, "group {}: another member took the instance id {}: {}", quoteShort(group_),
         quoteShort(arguments_.text("instance", "")), describeError(RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID, reason));
  // Leader changes and lost connections are retried by the library; what arrives here is final.
  fail(exitCodeOf(message.err), "group {}: {}", quoteShort(group_), text);
}

void ClassicMember::lookForGap(const rd_kafka_message_t& message, const Assigned& state) {
  const int64_t expected = state.progress.position();
  if (expected < 0) return;
  const char* topic = rd_kafka_topic_name(message.rkt);
  if (message.offset < expected) {
    complain(fmt::format("{}-{}: group {} was at offset {}, which is past the end; continuing from offset {}", topic,
                         message.partition, quoteShort(group_), expected, message.offset));
    return;
  }
  int64_t start = 0, end = 0;
  rd_kafka_get_watermark_offsets(handle_.get(), topic, message.partition, &start, &end);  // of the last fetch
  if (start > expected) {
    complain(fmt::format("{}-{}: offsets {} to {} were deleted before group {} read them", topic, message.partition,
                         expected, std::min(start, message.offset) - 1, quoteShort(group_)));
  }
}

void ClassicMember::pause(const TopicPartition& at) {
  PartitionList list(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(list.get(), at.topic.c_str(), at.partition);
  rd_kafka_pause_partitions(handle_.get(), list.get());
}

void ClassicMember::pause(bool on) {
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(assigned_.size())));
  for (const auto& [at, state] : assigned_) {
    if (!state.isDone) rd_kafka_topic_partition_list_add(list.get(), at.topic.c_str(), at.partition);
  }
  on ? rd_kafka_pause_partitions(handle_.get(), list.get()) : rd_kafka_resume_partitions(handle_.get(), list.get());
  isPaused_ = on;
  aloneSince_.reset();  // silence means nothing while nothing is asked for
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
  PartitionList stored(rd_kafka_topic_partition_list_copy(list));
  bool isKnown =
      list->cnt == 0 || rd_kafka_committed(handle_.get(), stored.get(), static_cast<int>(kAnswerWait.count())) == 0;
  std::string fresh;
  for (auto& item : itemsOf(list)) {
    TopicPartition at{item.topic, item.partition};
    Assigned state;
    auto bound = bounds_.find(at);
    // What has come to be after the command began lies behind its end.
    if (isBounded_) state.end = bound == bounds_.end() ? 0 : bound->second.to;
    const auto* known =
        isKnown ? rd_kafka_topic_partition_list_find(stored.get(), item.topic, item.partition) : nullptr;
    if (known && known->err != RD_KAFKA_RESP_ERR_NO_ERROR) known = nullptr;  // the library asks again, or reports it
    if (known && known->offset >= 0) state.committed = known->offset;
    bool isFirst = started_.insert(at).second;
    auto left = positions_.find(at);
    item.offset = RD_KAFKA_OFFSET_STORED;
    if (isFirst && !isStored_ && bound != bounds_.end()) {
      state.progress = PartitionProgress(bound->second.from, bound->second.logEnd, bound->second.to);
    } else if (!isCommitting_ && left != positions_.end()) {
      state.progress = PartitionProgress(left->second);  // nobody else remembers
    } else if (state.committed >= 0) {
      state.progress = PartitionProgress(state.committed);
    } else if (known) {
      fresh += fmt::format("{}{}", fresh.empty() ? "" : ", ", fmt::to_string(at));
      item.offset = RD_KAFKA_OFFSET_BEGINNING;
    }
    if (state.progress.position() >= 0) item.offset = state.progress.position();
    state.isDone = state.end && state.progress.position() >= *state.end;
    state.serial = ++serials_;
    assigned_[at] = state;
  }
  if (!fresh.empty() && !arguments_.has("quiet"))
    complain(
        fmt::format("group {} has no committed offset for {}; starting at the beginning", quoteShort(group_), fresh));
  lastState_ = nullptr;
  isAssigned_ = true;
  if (isCooperative()) {
    if (rd_kafka_error_t* error = rd_kafka_incremental_assign(handle_.get(), list)) refused(error);
  } else if (auto error = rd_kafka_assign(handle_.get(), list)) {
    fail(exitFailed, "group {}: {}", quoteShort(group_), describeError(error, nullptr));
  }
  for (const auto& [at, state] : assigned_) {
    if (state.isDone || isPaused_) pause(at);
  }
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
      if (auto error = commitNow())
        complain(fmt::format("group {}: the last commit before a rebalance failed: {}", quoteShort(group_),
                             describeError(error, nullptr)));
    } catch (...) {
      problem = std::current_exception();
    }
  }
  for (const TopicPartition& at : revoked) {
    auto found = assigned_.find(at);
    if (found == assigned_.end()) continue;
    if (const int64_t reached = found->second.progress.committable(); reached >= 0) positions_[at] = reached;
    assigned_.erase(found);
  }
  std::erase_if(backlog_, [&](const Message& message) {
    return (!message->err || message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) &&
           !assigned_.contains({rd_kafka_topic_name(message->rkt), message->partition});
  });
  // A partition that is paused when it goes would still be paused when it comes back.
  rd_kafka_resume_partitions(handle_.get(), PartitionList(rd_kafka_topic_partition_list_copy(list)).get());
  lastState_ = nullptr;
  isAssigned_ = isCooperative() && !isLost;
  if (isCooperative()) {
    if (rd_kafka_error_t* error = rd_kafka_incremental_unassign(handle_.get(), list)) refused(error);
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

// --- commits, one at a time

bool ClassicMember::send() {
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(assigned_.size())));
  for (const auto& [at, state] : assigned_) {
    const int64_t offset = state.progress.committable();
    if (offset < 0 || offset == state.committed) continue;
    rd_kafka_topic_partition_list_add(list.get(), at.topic.c_str(), at.partition)->offset = offset;
  }
  lastCommit_ = Clock::now();
  if (list->cnt == 0) return false;
  lastError_ = rd_kafka_commit_queue(handle_.get(), list.get(), commits_.get(), nullptr, nullptr);
  if (lastError_ == RD_KAFKA_RESP_ERR_NO_ERROR) isInFlight_ = true;
  return true;
}

void ClassicMember::collect(milliseconds atMost) {
  if (!isInFlight_) return;
  Event event(rd_kafka_queue_poll(commits_.get(), static_cast<int>(atMost.count())));
  if (!event || rd_kafka_event_type(event.get()) != RD_KAFKA_EVENT_OFFSET_COMMIT) return;
  isInFlight_ = false;
  lastError_ = rd_kafka_event_error(event.get());
  rd_kafka_topic_partition_list_t* list = rd_kafka_event_topic_partition_list(event.get());
  if (!list) return;
  for (const auto& item : itemsOf(list)) {
    if (lastError_ == RD_KAFKA_RESP_ERR_NO_ERROR) lastError_ = item.err;
    auto found = assigned_.find({item.topic, item.partition});
    if (item.err == RD_KAFKA_RESP_ERR_NO_ERROR && lastError_ == RD_KAFKA_RESP_ERR_NO_ERROR && found != assigned_.end())
      found->second.committed = item.offset;
  }
  if (lastError_ == RD_KAFKA_RESP_ERR_NO_ERROR) return;
  std::string text = fmt::format("group {}: a commit failed; the next commit will include its offsets: {}",
                                 quoteShort(group_), describeError(lastError_, nullptr));
  isPassing(lastError_) ? tellDetail(text) : complain(text);
}

bool ClassicMember::isPassing(rd_kafka_resp_err_t error) {
  switch (error) {
    case RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS:
    case RD_KAFKA_RESP_ERR_ILLEGAL_GENERATION:
    case RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID:
    case RD_KAFKA_RESP_ERR_NOT_COORDINATOR:
    case RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE:
    case RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS: return true;
    default: return error < 0;
  }
}

}  // namespace mq::cli
