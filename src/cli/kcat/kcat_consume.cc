// `mq kcat -C` and `-G`. Unlike that of `mq consume`, the end is wherever the reader catches up.
#include <set>

#include <kj/common.h>

#include "cli/formats/record_text.h"
#include "cli/kcat/kcat.h"
#include "cli/kcat/kcat_print.h"
#include "cli/output.h"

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

 private:
  using Place = std::pair<std::string, int32_t>;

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
    printed_.clear();  // left only by a failure
    if (group_) return void(rd_kafka_consumer_close(handle_.get()));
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
    out_.write(text_);
    if (!done) passOver(fmt::format("{}: {}", whereIs(record_), done.failure().message));
    if (problem_) return;
    if (isStoring_) printed_[{std::string(record_.topic), message.partition}] = message.offset + 1;
    if (isUnbuffered_ || out_.buffered() == 0) flush();
    if (left_ > 0) --left_;
  }

  void reached(std::string_view what, const rd_kafka_message_t& message, bool finishes) {
    flush();
    const char* name = rd_kafka_topic_name(message.rkt);
    if (finishes && unfinished_.erase({name, message.partition})) {
      if (!group_) rd_kafka_consume_stop(topic_.get(), message.partition);
      if (unfinished_.empty()) left_ = 0;
    }
    kcat_.tell(fmt::format("Reached {} topic {} [{}] at offset {}{}", what, name, message.partition, message.offset,
                           left_ == 0 ? ": exiting" : ""));
  }

  // The library commits what is stored, and so nothing that stdout has not taken.
  void flush() {
    const auto printed = std::exchange(printed_, {});  // forgotten if the write fails
    out_.flush();
    if (printed.empty()) return;
    PartitionList list(rd_kafka_topic_partition_list_new(0));
    for (const auto& [at, next] : printed)
      rd_kafka_topic_partition_list_add(list.get(), at.first.c_str(), at.second)->offset = next;
    rd_kafka_offsets_store(handle_.get(), list.get());
  }

  // With -E; otherwise it is the end.
  void passOver(const std::string& problem) {
    if (kcat_.arguments.has("keep-going")) return kcat_.tell("ERROR: " + problem, 0);
    problem_ = {exitFailed, problem + "; pass -E to continue"};
  }

  static void onError(rd_kafka_t*, int code, const char* reason, void* opaque) {
    auto& self = *static_cast<KcatConsumer*>(opaque);
    std::string text = describeError(static_cast<rd_kafka_resp_err_t>(code), reason);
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
    const char* protocol = rd_kafka_rebalance_protocol(handle);
    if (!protocol || std::string_view(protocol) != "COOPERATIVE") {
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
  bool isStoring_ = false;
  int64_t left_;  // records to print; negative: any number
  std::optional<int64_t> offset_;
  int64_t fromTime_ = 0, toTime_ = 0;  // 0: none
  std::set<Place> unfinished_;
  std::map<Place, int64_t> printed_;  // next offsets, not stored yet
  std::optional<CommandError> problem_;
  Record record_;
  std::string text_;
  Output out_;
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
