#include "cli/pipes/library_reader.h"

#include <algorithm>

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kNewPartitionsEvery{5000};

class LibraryReader final : public PartitionSource {
 public:
  LibraryReader(const Arguments& arguments, const Spans& spans, Read read)
      : patience_(3 * clientOptions(arguments).timeout) {
    Properties properties = consumerProperties(arguments, read);
    properties.emplace_back("auto.offset.reset", "error");
    handle_ = makeHandle(RD_KAFKA_CONSUMER, arguments, properties, this,
                         [](rd_kafka_conf_t* conf) { rd_kafka_conf_set_error_cb(conf, onError); });
    queue_.reset(rd_kafka_queue_new(handle_.get()));
    for (const auto& [at, bounds] : spans) start(at, bounds);
  }
  ~LibraryReader() override {
    while (!ends_.empty()) stop(ends_.begin()->first);
  }

  bool isDone() const override { return ends_.empty(); }
  void drop(const TopicPartition& at) override { stop({topics_.at(at.topic).get(), at.partition}); }

  const Record* next(std::chrono::milliseconds wait) override {
    message_.reset(rd_kafka_consume_queue(queue_.get(), static_cast<int>(wait.count())));
    if (!message_) {
      rd_kafka_poll(handle_.get(), 0);
      if (trouble_ && (trouble_->exitCode == exitDenied || (!isFollowing_ && Clock::now() - troubleSince_ > patience_)))
        throw *trouble_;
      return nullptr;
    }
    trouble_.reset();
    const rd_kafka_message_t& message = *message_;
    const bool isEnd = message.err == RD_KAFKA_RESP_ERR__PARTITION_EOF;
    // Leader changes and lost connections are retried by the library; what arrives here is final for the partition.
    if (message.err && !isEnd) {
      fail(exitCodeOf(message.err), "{}-{}: {}", message.rkt ? rd_kafka_topic_name(message.rkt) : "", message.partition,
           describeError(message.err, rd_kafka_message_errstr(&message)));
    }
    auto found = ends_.find({message.rkt, message.partition});
    if (found == ends_.end()) return nullptr;
    const int64_t end = found->second;
    if (message.offset + !isEnd >= end) stop(found->first);
    if (isEnd || message.offset >= end) return nullptr;
    return &view(message, record_);
  }

 private:
  using Place = std::pair<rd_kafka_topic_t*, int32_t>;

  void start(const TopicPartition& at, const PartitionBounds& bounds) {
    if (bounds.to && bounds.from >= *bounds.to) return;
    TopicHandle& topic = topics_[at.topic];
    if (!topic) topic = openTopic(handle_.get(), at.topic);
    if (rd_kafka_consume_start_queue(topic.get(), at.partition, bounds.from, queue_.get()) != 0)
      fail(exitFailed, "{}: {}", fmt::to_string(at), describeError(rd_kafka_last_error(), nullptr));
    ends_[{topic.get(), at.partition}] = bounds.to.value_or(INT64_MAX);
    isFollowing_ |= !bounds.to;
  }
  void stop(Place place) {
    if (ends_.erase(place)) rd_kafka_consume_stop(place.first, place.second);
  }
  static void onError(rd_kafka_t*, int code, const char* reason, void* opaque) {
    auto& self = *static_cast<LibraryReader*>(opaque);
    auto error = static_cast<rd_kafka_resp_err_t>(code);
    if (self.trouble_ && exitCodeOf(error) != exitDenied) return;
    self.trouble_ = {exitCodeOf(error), describeError(error, reason)};
    self.troubleSince_ = Clock::now();
  }

  const std::chrono::milliseconds patience_;
  std::optional<CommandError> trouble_;  // the first since the last message
  Clock::time_point troubleSince_;
  bool isFollowing_ = false;
  Handle handle_;
  std::map<std::string, TopicHandle> topics_;
  Queue queue_;
  std::map<Place, int64_t> ends_;  // of the partitions that are being read
  Message message_;
  Record record_;
};

}  // namespace

Properties consumerProperties(const Arguments& arguments, Read read) {
  return {
      {"enable.partition.eof", "true"},
      {"isolation.level", read == Read::committed ? "read_committed" : "read_uncommitted"},
      {"client.rack", arguments.text("rack", "")},
      {"fetch.wait.max.ms", "100"},
      {"queued.max.messages.kbytes", "65536"},
      // With fewer, librdkafka 2.0 sleeps for a second whenever a fetch of tiny records fills its queue.
      {"queued.min.messages", "300000"},
      {"check.crcs", "true"},
      // This is how a group finds new partitions. The age would otherwise follow the interval.
      {"topic.metadata.refresh.interval.ms", std::to_string(kNewPartitionsEvery.count())},
      {"metadata.max.age.ms", "900000"},
      {"allow.auto.create.topics", "false"},
      {"socket.nagle.disable", "true"},
  };
}

std::unique_ptr<PartitionSource> libraryReader(const Arguments& arguments, const Spans& spans, Read read) {
  return std::make_unique<LibraryReader>(arguments, spans, read);
}

}  // namespace mq::cli
