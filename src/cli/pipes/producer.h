// Producer: records to brokers through librdkafka, each answered by exactly one Delivery. One thread: the answers come
// inside of the calls to it. What will not get better ends the command (CommandError).
#pragma once
#include <functional>

#include "cli/client/library_check.h"
#include "cli/client/trouble.h"
#include "cli/pipes/ack_watch.h"
#include "cli/pipes/producer_sockets.h"
#include "cli/pipes/retry_reasons.h"
#include "cli/pipes/send_window.h"
#include "cli/pipes/sticky_partitioner.h"

namespace mq::cli {

inline constexpr std::string_view kTimeZeroWarning =
    "the timestamp 0 cannot be sent, because librdkafka reads it as unset; the record gets the current time";

struct Delivery {
  uint64_t tag;
  rd_kafka_resp_err_t error;
  const rd_kafka_message_t* message;  // null: it failed before it was queued
};

// Ordered, without duplicates, in bounded memory, for a topic that takes batches of this size.
Properties producerProperties(size_t batchBytesMax);

class Producer {
 public:
  // What becomes of librdkafka's log. Unless it is left as `conf` has it, it is read for the reasons of retries.
  enum class LibraryLog { asConfigured, hidden, shown };
  // What message.timeout.ms limits: the time since a record was queued, or the time in which none of the oldest records
  // is acknowledged. After such a silence all records fail, also later ones, and tags must never fall.
  // With ofTraffic, the bytes of a request end a silence too, and that rule also replaces socket.timeout.ms.
  enum class Timeout { ofRecord, ofAcks, ofTraffic };
  // `client` reaches the same brokers as `conf`. `delivered` must not throw.
  Producer(Conf conf, const ClientOptions& client, LibraryLog log, std::function<void(const Delivery&)> delivered,
           Timeout timeout = Timeout::ofRecord);
  Producer(Producer&&) = delete;

  // Copies the record, and waits while the queue is full. Partition -1: the partitioner chooses.
  // Small records are gathered until the next poll() or flush(), which may then wait and call `whileFull` too.
  void send(const Record& record, uint64_t tag, const std::function<void()>& whileFull = [] {});
  void poll();
  // Until every record is answered, which message.timeout.ms bounds. `meanwhile` is called five times a second.
  void flush(const std::function<void()>& meanwhile);
  CommandError explain(const Delivery& failed) const;
  std::optional<std::string> takeNotice() { return stall_.takeNotice(); }  // why records are not acknowledged
  bool hasLostAllBrokers() const { return hasLostAllBrokers_; }            // at some time
  const std::string& trouble() const { return check_.libraryError(); }     // the last one with a connection

  // Ends what an earlier run has left open under the id, and fences it. From now on send() begins transactions.
  void initTransactions(std::chrono::milliseconds timeout);
  void commit();                                 // of the open transaction, if there is one
  void abort();                                  // the same; never throws
  bool isInDoubt() const { return isInDoubt_; }  // a commit was asked for and not answered

 private:
  static void onDelivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque);
  static void onError(rd_kafka_t*, int code, const char* reason, void* opaque);
  static void onLog(const rd_kafka_t* handle, int level, const char* facility, const char* text);
  void purgeIfDenied();
  void watchProgress();
  bool isSilent();
  void purgeIfSilent();
  void awaitWindow();
  void refuse(uint64_t tag, rd_kafka_resp_err_t error, size_t bytes);
  void gather(const Record& record, uint64_t tag);
  void sendGathered();
  void sendAlone(const Record& record, uint64_t tag);
  bool waitsForRoom(rd_kafka_resp_err_t refusal);  // false: trying again will not help

  std::function<void(const Delivery&)> delivered_;
  StickyPartitioner partitioner_;
  std::optional<CommandError> fatal_;
  LibraryCheck check_;
  Trouble stall_;
  bool hasLostAllBrokers_ = false;
  int txnTimeoutMs_ = 0;  // 0: no transactions
  bool isOpen_ = false, isInDoubt_ = false;
  int64_t timeoutMs_ = 0;   // message.timeout.ms
  int shownLogLevel_ = -1;  // lines up to this syslog level go to stderr
  RetryReasons retryReasons_;
  AckWatch acks_;
  std::optional<std::chrono::milliseconds> silenceMax_;  // none with Timeout::ofRecord
  const bool isIdempotent_, watchesTraffic_;
  const std::chrono::milliseconds linger_;
  bool closesAfterPause_ = false;
  bool wasCut_ = false;  // a slow request, since the last acknowledgement
  bool hasTimedOut_ = false;
  std::optional<SendWindow> window_;      // none for mq kcat
  std::chrono::microseconds latency_{0};  // of a recent delivery; reading it costs a look at the clock
  size_t bytesSinceLatency_ = 0;
  std::unique_ptr<ProducerSockets> sockets_;  // null unless it watches traffic or closes after a pause
  Handle handle_;
  std::map<std::string, TopicHandle, std::less<>> topics_;
  decltype(topics_)::iterator topic_ = topics_.end();  // of the last record
  std::function<void()> whileFull_;
  // For topic_. The library reads its clocks and locks the topic once for all of them.
  std::vector<rd_kafka_message_t> gathered_;
  Buffer gatheredBytes_;  // what they point into; never grows
  size_t gatheredSize_ = 0;
};

}  // namespace mq::cli
