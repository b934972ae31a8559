// `mq kcat -C` and `-G`. Unlike that of `mq consume`, the end is wherever the reader catches up.
#include <deque>
#include <set>

#include <kj/common.h>

#include "cli/client/library_gate.h"
#include "cli/formats/record_text.h"
#include "cli/kcat/kcat.h"
#include "cli/kcat/kcat_print.h"
#include "cli/output.h"
#include "cli/pipes/pipe_reader.h"

namespace mq::cli {
namespace {

class KcatConsumer {
 public:
  explicit KcatConsumer(Kcat& kcat)
      : kcat_(kcat),
        style_(kcat.arguments),
        group_(kcat.arguments.text("group")),
        isUnbuffered_(kcat.arguments.has("unbuffered")),
        left_(kcat.number("count", -1)) {
    for (const std::string& text : kcat.arguments.all("offset")) readOffset(text);
    if (group_ && (fromTime_ || toTime_)) fail(exitUsage, "-o with a timestamp cannot be combined with -G");
    if (left_ == 0) left_ = -1;
    rd_kafka_conf_t* conf = kcat.conf.get();
    isStoring_ =
        (group_ || offset_ == RD_KAFKA_OFFSET_STORED) && propertyOf(conf, "enable.auto.offset.store") == "true";
    if (group_ && propertyOf(conf, "enable.auto.commit") == "false") isStoring_ = false;
    if (isStoring_ && reader_.isPipe()) out_.whileBlocked([this] { blocked(); });
    setProperty(conf, "enable.auto.offset.store", "false");
    setProperty(conf, "enable.partition.eof", "true");
    rd_kafka_conf_set_opaque(conf, this);
    rd_kafka_conf_set_error_cb(conf, onError);
    if (group_) rd_kafka_conf_set_rebalance_cb(conf, onRebalance);
    handle_ = openHandle(RD_KAFKA_CONSUMER, std::move(kcat.conf));
  }

  void run() {
    KJ_DEFER(close());
    group_ ? subscribe() : startPartitions();
    Interrupts interrupts;
    try {
      printRecords();
    } catch (const CommandError&) {
      awaitReader();
      throw;
    }
    awaitReader();
  }

 private:
  using Place = std::pair<std::string, int32_t>;
  struct Mark {  // an offset to store once the reader has taken so many bytes
    uint64_t bytes;
    Place at;
    int64_t offset;
  };

  void printRecords() {
    while (left_ != 0 && !Interrupts::any()) {
      const int waitMs = out_.buffered() > 0 ? 0 : 100;
      Message message(group_ ? rd_kafka_consumer_poll(handle_.get(), waitMs)
                             : rd_kafka_consume_queue(queue_.get(), waitMs));
      if (message) {
        take(*message);
      } else {
        if (waitMs > 0) endIfPipeIsClosed();
        flush();
        if (!group_) rd_kafka_poll(handle_.get(), 0);
      }
      if (problem_) throw *problem_;
    }
    flush();
  }

  void awaitReader() {
    if (!isStoring_) return;
    reader_.drainBeforeExit([this] {
      storeTaken();
      // This keeps the membership. A record that it brings is not stored, and so comes again.
      if (group_) const Message dropped(rd_kafka_consumer_poll(handle_.get(), 0));
    });
    storeTaken();
  }

  void blocked() {
    constexpr int kCallsAfterSignalMax = 10;
    reader_.noteBlocked();
    storeTaken();
    if (std::exchange(blockedAt_, out_.accepted()) != out_.accepted()) callsAfterSignal_ = 0;
    if (Interrupts::any() && ++callsAfterSignal_ >= kCallsAfterSignalMax)
      throw CommandError{Interrupts::exitCode(), ""};
  }

  void readOffset(const std::string& text) {
    if (text.starts_with("s@") || text.starts_with("e@")) {
      (text[0] == 's' ? fromTime_ : toTime_) = std::strtoll(text.c_str() + 2, nullptr, 10);
      return;
    }
    const int64_t number = std::max<int64_t>(std::strtoll(text.c_str(), nullptr, 10), INT64_MIN / 2);
    offset_ = text == "beginning" || text == "earliest" ? RD_KAFKA_OFFSET_BEGINNING
              : text == "end" || text == "latest"       ? RD_KAFKA_OFFSET_END
              : text == "stored"                        ? RD_KAFKA_OFFSET_STORED
              : number < 0                              ? RD_KAFKA_OFFSET_TAIL(-number)
                                                        : number;
  }

  void startPartitions() {
    const std::string name = kcat_.topic();
    topic_ = openTopic(handle_.get(), name);
    Metadata metadata = kcatMetadata(kcat_, handle_.get(), topic_.get());
    if (auto error = metadata->topic_cnt > 0 ? metadata->topics->err : RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC)
      fail(exitFailed, "topic '{}': {}", name, describeError(error, nullptr));
    const int64_t only = kcat_.number("partition", -1);
    PartitionList list(rd_kafka_topic_partition_list_new(0));
    for (int32_t partition = 0; partition < metadata->topics->partition_cnt; ++partition) {
      if (only != -1 && only != partition) continue;
      rd_kafka_topic_partition_list_add(list.get(), name.c_str(), partition)->offset =
          fromTime_ ? fromTime_ : offset_.value_or(RD_KAFKA_OFFSET_BEGINNING);
    }
    if (list->cnt == 0) fail(exitFailed, "topic '{}' has no partition {}", name, only);
    if (fromTime_) kcatOffsetsAtTimes(kcat_, handle_.get(), list);
    queue_.reset(rd_kafka_queue_new(handle_.get()));
    for (const auto& item : itemsOf(list.get())) {
      if (rd_kafka_consume_start_queue(topic_.get(), item.partition, item.offset, queue_.get()) != 0)
        fail(exitFailed, "{}-{}: {}", name, item.partition, describeError(rd_kafka_last_error(), nullptr));
      unfinished_.emplace(name, item.partition);
    }
  }

  void subscribe() {
    if (kcat_.words.empty()) fail(exitUsage, "-G needs one or more topics as arguments");
    rd_kafka_poll_set_consumer(handle_.get());
    PartitionList list(rd_kafka_topic_partition_list_new(0));
    for (const std::string& word : kcat_.words) rd_kafka_topic_partition_list_add(list.get(), word.c_str(), -1);
    if (auto error = rd_kafka_subscribe(handle_.get(), list.get()))
      fail(exitFailed, "{}", describeError(error, nullptr));
    kcat_.tell("Waiting for group rebalance");
  }

  void close() {
    if (group_) return void(rd_kafka_consumer_close(handle_.get()));
    unfinished_.merge(paused_);
    for (const auto& [name, partition] : unfinished_) rd_kafka_consume_stop(topic_.get(), partition);
    // Commits are on their way.
    for (int ms = 0; isStoring_ && rd_kafka_outq_len(handle_.get()) > 0 && ms < kcat_.timeoutMs(); ms += 50)
      rd_kafka_poll(handle_.get(), 50);
  }

  void take(const rd_kafka_message_t& message) {
    if (message.err == RD_KAFKA_RESP_ERR__PARTITION_EOF) return reached("end of", message, kcat_.arguments.has("exit"));
    if (message.err) fail(exitFailed, "{}", describeError(message.err, rd_kafka_message_errstr(&message)));
    view(message, record_);
    if (toTime_ && record_.timestamp >= toTime_) return reached("stop timestamp for", message, true);
    text_.clear();
    auto done = style_.append(text_, record_, rd_kafka_message_broker_id(&message));
    // A group without an offset would begin at the end next time, and so skip what is unread.
    if (isStoring_ && begun_.emplace(record_.topic, message.partition).second) mark(message.partition, message.offset);
    out_.write(text_);
    if (!done) passOver(fmt::format("{}: {}", whereIs(record_), done.failure().message));
    if (problem_) return;
    if (isStoring_) mark(message.partition, message.offset + 1);
    if (isUnbuffered_ || out_.buffered() == 0) flush();
    if (left_ > 0) --left_;
  }

  void mark(int32_t partition, int64_t offset) {
    marks_.push_back({out_.accepted() + out_.buffered(), {std::string(record_.topic), partition}, offset});
  }

  // A stopped partition commits nothing more, so one that has unread records is only paused.
  void finish(const Place& at) {
    if (std::ranges::count(marks_, at, &Mark::at) == 0) return void(rd_kafka_consume_stop(topic_.get(), at.second));
    const PartitionList list(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(list.get(), at.first.c_str(), at.second);
    rd_kafka_pause_partitions(handle_.get(), list.get());
    paused_.insert(at);
  }

  void reached(std::string_view what, const rd_kafka_message_t& message, bool finishes) {
    flush();
    const char* name = rd_kafka_topic_name(message.rkt);
    if (finishes && unfinished_.erase({name, message.partition})) {
      if (!group_) finish({name, message.partition});
      if (unfinished_.empty()) left_ = 0;
    }
    kcat_.tell(fmt::format("Reached {} topic {} [{}] at offset {}{}", what, name, message.partition, message.offset,
                           left_ == 0 ? ": exiting" : ""));
  }

  void flush() {
    KJ_DEFER(while (!marks_.empty() && marks_.back().bytes > out_.accepted()) marks_.pop_back());  // a failed write's
    out_.flush();
    storeTaken();
  }

  // The library commits what is stored, and so nothing that is unread.
  void storeTaken() {
    if (marks_.empty() || awaitsAssignment_) return;
    std::map<Place, int64_t> taken;
    for (const uint64_t bytes = reader_.taken(); !marks_.empty() && marks_.front().bytes <= bytes; marks_.pop_front())
      taken[marks_.front().at] = marks_.front().offset;
    if (taken.empty()) return;
    PartitionList list(rd_kafka_topic_partition_list_new(0));
    for (const auto& [at, next] : taken)
      rd_kafka_topic_partition_list_add(list.get(), at.first.c_str(), at.second)->offset = next;
    rd_kafka_offsets_store(handle_.get(), list.get());
  }

  // An eager rebalance revokes all partitions. One that comes back goes on after its unread records.
  void followRebalance(rd_kafka_topic_partition_list_t* list, bool isGiven, bool isCooperative) {
    if (!isGiven && !marks_.empty() && !awaitsAssignment_) {
      reader_.drain(std::chrono::seconds(1), [] {});
      storeTaken();
    }
    awaitsAssignment_ = !isGiven && !isCooperative;
    std::map<Place, rd_kafka_topic_partition_t*> items;
    for (auto& item : itemsOf(list)) items[{item.topic, item.partition}] = &item;
    std::erase_if(begun_, [&](const Place& at) { return items.contains(at); });
    if (isGiven == isCooperative) return;
    std::erase_if(marks_, [&](const Mark& mark) { return items.contains(mark.at) != isGiven; });
    if (isGiven)
      for (const Mark& mark : marks_) items[mark.at]->offset = mark.offset;
  }

  // With -E; otherwise it is the end.
  void passOver(const std::string& problem) {
    if (kcat_.arguments.has("keep-going")) return kcat_.tell("ERROR: " + problem, 0);
    problem_ = {exitFailed, problem + "; pass -E to continue"};
  }

  static void onError(rd_kafka_t*, int code, const char* reason, void* opaque) {
    auto& self = *static_cast<KcatConsumer*>(opaque);
    const auto error = static_cast<rd_kafka_resp_err_t>(code);
    std::string text = describeError(error, refusalBehind(error).value_or(reason).c_str());
    if (code == RD_KAFKA_RESP_ERR__FATAL)
      self.problem_ = {exitFailed, text};
    else if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN)
      self.passOver(text);
    else
      self.kcat_.tell("ERROR: " + text);
  }

  static void onRebalance(rd_kafka_t* handle, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t* list,
                          void* opaque) {
    auto& self = *static_cast<KcatConsumer*>(opaque);
    const bool isGiven = event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
    try {
      self.flush();  // what is stored later would not be committed, and come twice
    } catch (const CommandError& error) {
      self.problem_ = error;
    }
    const char* protocol = rd_kafka_rebalance_protocol(handle);
    const bool isCooperative = protocol && std::string_view(protocol) == "COOPERATIVE";
    self.followRebalance(list, isGiven, isCooperative);
    std::vector<std::string> names;
    for (auto& item : itemsOf(list)) {
      names.push_back(fmt::format("{} [{}]", item.topic, item.partition));
      if (isGiven && self.offset_) item.offset = *self.offset_;
      Place at{item.topic, item.partition};
      isGiven ? void(self.unfinished_.insert(at)) : void(self.unfinished_.erase(at));
    }
    char* id = rd_kafka_memberid(handle);
    self.kcat_.tell(fmt::format("Group {} rebalanced (memberid {}): {}: {}", *self.group_, id ? id : "",
                                isGiven ? "assigned" : "revoked", fmt::join(names, ", ")));
    rd_kafka_mem_free(handle, id);
    if (!isCooperative) {
      if (auto error = rd_kafka_assign(handle, isGiven ? list : nullptr)) self.passOver(describeError(error, nullptr));
    } else if (rd_kafka_error_t* error =
                   (isGiven ? rd_kafka_incremental_assign : rd_kafka_incremental_unassign)(handle, list)) {
      self.passOver(rd_kafka_error_string(error));
      rd_kafka_error_destroy(error);
    }
  }

  const Kcat& kcat_;
  const KcatStyle style_;
  const std::optional<std::string> group_;
  const bool isUnbuffered_;
  bool isStoring_ = false, awaitsAssignment_ = false;
  int64_t left_;  // records to print; negative: any number
  std::optional<int64_t> offset_;
  int64_t fromTime_ = 0, toTime_ = 0;  // 0: none
  std::set<Place> unfinished_, paused_, begun_;
  std::deque<Mark> marks_;
  uint64_t blockedAt_ = 0;  // bytes
  int callsAfterSignal_ = 0;
  std::optional<CommandError> problem_;
  Record record_;
  std::string text_;
  Output out_;
  PipeReader reader_{out_, /*offersExec=*/false};
  Handle handle_;
  TopicHandle topic_;
  Queue queue_;
};

}  // namespace

int kcatConsume(Kcat& kcat) {
  KcatConsumer(kcat).run();
  return exitDone;
}

}  // namespace mq::cli
