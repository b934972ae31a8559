#include "cli/pipes/producer.h"

#include <syslog.h>

#include <algorithm>
#include <cstring>

#include "cli/client/library_gate.h"
#include "cli/output.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;
using LibraryError = std::unique_ptr<rd_kafka_error_t, Destroyer<rd_kafka_error_destroy>>;
constexpr std::chrono::milliseconds kTransferMax{300'000};        // the longest socket.timeout.ms
constexpr int kCommitTryMs = 5000;                                // then the signals and the time are looked at
constexpr std::chrono::seconds kStalledAfter{2}, kStallQuiet{7};  // until the search for a cause, and until the notice
constexpr size_t kGatheredMax = 256;
constexpr size_t kHeaderBytes = 2;   // the lengths of its name and its value
constexpr size_t kSmallBytes = 900;  // fits the least message.max.bytes: a record that is too large fails at once

CommandError errorOf(const LibraryError& error, std::string_view doing) {
  rd_kafka_resp_err_t code = rd_kafka_error_code(error.get());
  return {exitCodeOf(code),
          fmt::format("the transaction cannot {}: {}", doing, describeError(code, rd_kafka_error_string(error.get())))};
}

// The library tells null from empty by the pointer.
const char* dataOf(const std::optional<Bytes>& bytes) {
  return !bytes ? nullptr : bytes->empty() ? "" : asText(*bytes).data();
}
size_t sizeOf(const std::optional<Bytes>& bytes) { return bytes ? bytes->size() : 0; }

// The two agree, so the window gets back what it has lent.
size_t windowBytesOf(const Record& record) {
  size_t bytes = sizeOf(record.key) + sizeOf(record.value);
  for (const auto& [name, value] : record.headers)
    bytes += ::strnlen(dataOf(name), name.size()) + sizeOf(value) + kHeaderBytes;
  return bytes;
}
size_t windowBytesOf(const rd_kafka_message_t& message) {
  size_t bytes = message.key_len + message.len, size = 0;
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers)) return bytes;
  const char* name = nullptr;
  const void* value = nullptr;
  for (size_t i = 0; !rd_kafka_header_get_all(headers, i, &name, &value, &size); ++i)
    bytes += std::strlen(name) + size + kHeaderBytes;
  return bytes;
}
}  // namespace

Properties producerProperties(size_t batchBytesMax) {
  return {
      {"enable.idempotence", "true"},
      // While it waits for an answer, librdkafka 2.0 spins over every idempotent record that has lingered long enough.
      {"linger.ms", "25"},
      {"message.timeout.ms", "30000"},
      {"message.max.bytes", std::to_string(std::clamp<size_t>(batchBytesMax, 1000, 1'000'000'000))},
      {"queue.buffering.max.messages", "50000"},
      {"queue.buffering.max.kbytes", std::to_string(std::max<size_t>(16_MiB, 2 * batchBytesMax) / 1_KiB)},
      {"partitioner", "murmur2_random"},
      {"topic.metadata.refresh.interval.ms", "30000"},
      {"socket.nagle.disable", "true"},
  };
}

Producer::Producer(Conf conf, const ClientOptions& client, LibraryLog log,
                   std::function<void(const Delivery&)> delivered, Timeout timeout)
    : delivered_(std::move(delivered)),
      check_(client),
      stall_(client.timeout, kStallQuiet),
      isIdempotent_(propertyOf(conf.get(), "enable.idempotence") == "true"),
      watchesTraffic_(timeout == Timeout::ofTraffic),
      linger_(std::stoll(propertyOf(conf.get(), "linger.ms").value_or("0"))),
      gatheredBytes_(kGatheredMax * kSmallBytes) {
  rd_kafka_conf_set_opaque(conf.get(), this);
  rd_kafka_conf_set_dr_msg_cb(conf.get(), onDelivery);
  rd_kafka_conf_set_error_cb(conf.get(), onError);
  timeoutMs_ = std::stoll(propertyOf(conf.get(), "message.timeout.ms").value_or("0"));
  if (timeout != Timeout::ofRecord) {
    silenceMax_.emplace(timeoutMs_);
    setProperty(conf.get(), "message.timeout.ms", "3600000");
  }
  if (watchesTraffic_) setProperty(conf.get(), "socket.timeout.ms", std::to_string(kTransferMax.count()));
  if (log != LibraryLog::asConfigured) {
    window_.emplace();
    if (propertyOf(conf.get(), "partitioner") == "murmur2_random" &&
        propertyOf(conf.get(), "sticky.partitioning.linger.ms") == "10") {
      setProperty(conf.get(), "sticky.partitioning.linger.ms", "0");
      partitioner_.install(rd_kafka_conf_get_default_topic_conf(conf.get()));
    }
    const std::string contexts = propertyOf(conf.get(), "debug").value_or("");
    if (log == LibraryLog::shown) shownLogLevel_ = contexts.empty() ? LOG_INFO : LOG_DEBUG;
    setProperty(conf.get(), "debug", contexts.empty() ? "msg" : contexts + ",msg");
    rd_kafka_conf_set_log_cb(conf.get(), onLog);
  }
  // With TLS or SASL, an open connection outlasts the password or certificate that a new one would need.
  closesAfterPause_ =
      log != LibraryLog::asConfigured && !isIdempotent_ && propertyOf(conf.get(), "security.protocol") == "plaintext";
  if (closesAfterPause_ || watchesTraffic_) {
    sockets_ = std::make_unique<ProducerSockets>(conf.get());
    rd_kafka_conf_set_connect_cb(conf.get(), [](int socket, const sockaddr* to, int size, const char*, void* self) {
      return static_cast<Producer*>(self)->sockets_->connect(socket, to, size);
    });
    rd_kafka_conf_set_closesocket_cb(conf.get(), [](int socket, void* self) {
      noteLibraryDisconnect();
      return static_cast<Producer*>(self)->sockets_->close(socket);
    });
  }
  handle_ = openHandle(RD_KAFKA_PRODUCER, std::move(conf));
}

void Producer::onLog(const rd_kafka_t* handle, int level, const char* facility, const char* text) {
  auto* self = handle ? static_cast<Producer*>(rd_kafka_opaque(handle)) : nullptr;
  if (!self) return;
  self->retryReasons_.readLogLine(text);
  if (level <= self->shownLogLevel_) printLibraryLog(handle, level, facility, text);
}

void Producer::onDelivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  auto& self = *static_cast<Producer*>(opaque);
  if (!message->err) self.check_.clear();
  if (const size_t bytes = windowBytesOf(*message); self.window_) {
    if ((self.bytesSinceLatency_ += bytes + 1) >= 4_KiB) {
      self.bytesSinceLatency_ = 0;
      self.latency_ = std::chrono::microseconds(message->err ? 0 : rd_kafka_message_latency(message));
      self.acks_.noteDelay(self.latency_ - self.linger_);
    }
    self.window_->remove(bytes, self.latency_);
  }
  if (!message->err && self.retryReasons_.any())
    self.retryReasons_.delivered(rd_kafka_topic_name(message->rkt), message->partition);
  const auto tag = reinterpret_cast<uintptr_t>(message->_private);
  self.acks_.ended(tag);
  const bool isPurged =
      message->err == RD_KAFKA_RESP_ERR__PURGE_QUEUE || message->err == RD_KAFKA_RESP_ERR__PURGE_INFLIGHT;
  self.delivered_({tag, isPurged && self.hasTimedOut_ ? RD_KAFKA_RESP_ERR__MSG_TIMED_OUT : message->err, message});
}

void Producer::onError(rd_kafka_t* handle, int code, const char* reason, void* opaque) {
  auto& self = *static_cast<Producer*>(opaque);
  auto error = static_cast<rd_kafka_resp_err_t>(code);
  char text[512];
  if (auto fatal = rd_kafka_fatal_error(handle, text, sizeof text))
    self.fatal_ = {exitCodeOf(fatal), describeError(fatal, text)};
  else
    self.check_.noteError(error, reason);
  self.hasLostAllBrokers_ |= error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN;
}

CommandError Producer::explain(const Delivery& failed) const {
  if (fatal_) return *fatal_;
  const bool isTimeout = failed.error == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT;
  int64_t waitedMs = timeoutMs_;
  // A record can also use up its retries, or the hour that the library gives it while we measure silence.
  if (isTimeout && !hasTimedOut_ && failed.message) {
    waitedMs = rd_kafka_message_latency(failed.message) / 1000;
    if (!silenceMax_ && timeoutMs_ > 0) waitedMs = std::min(waitedMs, timeoutMs_);
  }
  std::string text =
      describeError(failed.error, isTimeout ? fmt::format("timed out after {} ms", waitedMs).c_str() : nullptr);
  if (isTimeout && wasCut_)
    text +=
        "; a connection closed in the middle of a slow request: lower -X batch.size, or raise the brokers' "
        "request.read.timeout.ms";
  if (const auto* message = failed.message) {
    if (auto reason = retryReasons_.of(rd_kafka_topic_name(message->rkt), message->partition); reason && isTimeout)
      text = *reason + "; " + text;
    if (message->partition >= 0)
      text = fmt::format("{}-{}: {}", rd_kafka_topic_name(message->rkt), message->partition, text);
    if (rd_kafka_message_status(message) != RD_KAFKA_MSG_STATUS_NOT_PERSISTED)
      text += "; the record may have been written anyway";
  }
  if (isTimeout && !check_.cause().empty()) text += "; " + check_.cause();
  return {exitCodeOf(failed.error), text};
}

void Producer::send(const Record& record, uint64_t tag, const std::function<void()>& whileFull) {
  if (txnTimeoutMs_ > 0 && !isOpen_) {
    if (LibraryError error{rd_kafka_begin_transaction(handle_.get())}) throw errorOf(error, "begin");
    isOpen_ = true;
  }
  if (topic_ == topics_.end() || topic_->first != record.topic) {
    sendGathered();
    topic_ = topics_.find(record.topic);
    if (topic_ == topics_.end())
      topic_ = topics_.emplace(record.topic, openTopic(handle_.get(), std::string(record.topic))).first;
    check_.addTopic(topic_->first);
  }
  if (gathered_.empty()) whileFull_ = whileFull;
  if (window_) {
    awaitWindow();
    if (gathered_.empty()) partitioner_.moveOnIfDue();
    partitioner_.count(sizeOf(record.value));
    window_->add(windowBytesOf(record));
  }
  acks_.sent(tag);
  if (gathered_.empty() && closesAfterPause_) sockets_->closeAfterPause(handle_.get());
  // The library's call for many records takes neither times nor headers, and one partition for all.
  if (!isOpen_ && !record.timestamp && record.headers.empty() && record.partition == RD_KAFKA_PARTITION_UA &&
      sizeOf(record.key) + sizeOf(record.value) <= kSmallBytes)
    return gather(record, tag);
  sendGathered();
  sendAlone(record, tag);
}

// During a flush the library does not linger.
void Producer::awaitWindow() {
  if (window_->isFull()) sendGathered();
  for (int waitMs = 1; window_->isFull() && !fatal_ && rd_kafka_flush(handle_.get(), waitMs);
       waitMs = std::min(2 * waitMs, 10)) {
    purgeIfSilent();
    whileFull_();
  }
}

void Producer::refuse(uint64_t tag, rd_kafka_resp_err_t error, size_t bytes) {
  if (window_) window_->remove(bytes, latency_);
  acks_.ended(tag);
  delivered_({tag, error, nullptr});
}

void Producer::gather(const Record& record, uint64_t tag) {
  auto keep = [&](const std::optional<Bytes>& bytes, void*& data, size_t& size) {
    if (!bytes) return;
    size = bytes->size();
    data = std::memcpy(gatheredBytes_.data() + gatheredSize_, dataOf(bytes), size);
    gatheredSize_ += size;
  };
  rd_kafka_message_t& message = gathered_.emplace_back();
  keep(record.key, message.key, message.key_len);
  keep(record.value, message.payload, message.len);
  message._private = reinterpret_cast<void*>(tag);
  if (gathered_.size() == kGatheredMax) sendGathered();
}

// Behind the first record that finds the queue full the library takes none, so trying again keeps the order.
void Producer::sendGathered() {
  auto messages = std::exchange(gathered_, {});  // whileFull_ may poll(), or throw
  gatheredSize_ = 0;
  for (std::span left(messages); !left.empty();) {
    rd_kafka_produce_batch(topic_->second.get(), RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, left.data(),
                           static_cast<int>(left.size()));
    for (; !left.empty() && !waitsForRoom(left[0].err); left = left.subspan(1))
      if (left[0].err)
        refuse(reinterpret_cast<uintptr_t>(left[0]._private), left[0].err, left[0].key_len + left[0].len);
  }
  messages.clear();
  gathered_ = std::move(messages);
}

bool Producer::waitsForRoom(rd_kafka_resp_err_t refusal) {
  if (refusal != RD_KAFKA_RESP_ERR__QUEUE_FULL || fatal_ || rd_kafka_outq_len(handle_.get()) == 0) return false;
  rd_kafka_poll(handle_.get(), 100);
  purgeIfSilent();
  whileFull_();
  return true;
}

void Producer::sendAlone(const Record& record, uint64_t tag) {
  std::unique_ptr<rd_kafka_headers_t, Destroyer<rd_kafka_headers_destroy>> headers(
      record.headers.empty() ? nullptr : rd_kafka_headers_new(record.headers.size()));
  for (const auto& [name, value] : record.headers)
    rd_kafka_header_add(headers.get(), dataOf(name), std::ssize(name), dataOf(value),
                        static_cast<ssize_t>(sizeOf(value)));
  const rd_kafka_vu_t fields[] = {
      {RD_KAFKA_VTYPE_RKT, {.rkt = topic_->second.get()}},
      {RD_KAFKA_VTYPE_PARTITION, {.i32 = record.partition}},
      {RD_KAFKA_VTYPE_MSGFLAGS, {.i = RD_KAFKA_MSG_F_COPY}},
      {RD_KAFKA_VTYPE_KEY, {.mem = {const_cast<char*>(dataOf(record.key)), sizeOf(record.key)}}},
      {RD_KAFKA_VTYPE_VALUE, {.mem = {const_cast<char*>(dataOf(record.value)), sizeOf(record.value)}}},
      {RD_KAFKA_VTYPE_TIMESTAMP, {.i64 = record.timestamp.value_or(0)}},
      {RD_KAFKA_VTYPE_HEADERS, {.headers = headers.get()}},
      {RD_KAFKA_VTYPE_OPAQUE, {.ptr = reinterpret_cast<void*>(tag)}},
  };
  while (LibraryError error{rd_kafka_produceva(handle_.get(), fields, std::size(fields))}) {
    rd_kafka_resp_err_t code = rd_kafka_error_code(error.get());
    if (!waitsForRoom(code)) return refuse(tag, code, windowBytesOf(record));
  }
  headers.release();  // the message has them now
}

void Producer::poll() {
  sendGathered();
  rd_kafka_poll(handle_.get(), 0);
  purgeIfSilent();
  if (fatal_) throw *fatal_;
}

// The library would try the same credentials until every record has timed out.
void Producer::purgeIfDenied() {
  if (fatal_ && isFinal(*fatal_)) rd_kafka_purge(handle_.get(), RD_KAFKA_PURGE_F_QUEUE);
}

void Producer::watchProgress() {
  const Clock::time_point now = Clock::now();
  const bool isStalled = window_ && acks_.silence(now) >= linger_ + kStalledAfter &&
                         !(watchesTraffic_ && now - sockets_->sendingAt(now) < kStalledAfter);
  if (!fatal_) fatal_ = check_.poll(handle_.get(), isStalled);
  if (!isStalled) return stall_.clear();
  stall_.note(retryReasons_.ofAny().value_or(
      check_.cause().empty() ? "the brokers have not acknowledged the oldest records" : check_.cause()));
}

// At the deadline, a connection that is still sending may go on until its next response. A later request would only
// repeat records that were refused or cut off.
bool Producer::isSilent() {
  const Clock::time_point now = Clock::now(), silentSince = now - acks_.silence(now);
  if (watchesTraffic_) sockets_->watch(isIdempotent_ ? std::optional(*silenceMax_ / 3) : std::nullopt);
  const Clock::time_point deadline = silentSince + *silenceMax_;
  if (now < deadline || !watchesTraffic_) return now >= deadline;
  wasCut_ = sockets_->cutAt() > silentSince;
  return now - sockets_->sendingAt(deadline) >= *silenceMax_;
}

// The last flush delivers the records of sound partitions, and the response that has ended a slow request.
void Producer::purgeIfSilent() {
  constexpr int kLastFlushMs = 1000;
  watchProgress();
  if (!silenceMax_) return;
  if (!hasTimedOut_ && isSilent()) {
    rd_kafka_flush(handle_.get(), kLastFlushMs);
    hasTimedOut_ = isSilent();
  }
  if (hasTimedOut_) rd_kafka_purge(handle_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
}

void Producer::flush(const std::function<void()>& meanwhile) {
  sendGathered();
  while (rd_kafka_flush(handle_.get(), 200)) {
    purgeIfDenied();
    purgeIfSilent();
    meanwhile();
  }
}

void Producer::initTransactions(std::chrono::milliseconds timeout) {
  txnTimeoutMs_ = static_cast<int>(timeout.count());
  if (LibraryError error{rd_kafka_init_transactions(handle_.get(), txnTimeoutMs_)}) {
    poll();  // the error of a connection says more than a time-out
    if (auto refusal = check_.await(handle_.get())) throw CommandError(std::move(*refusal));
    CommandError failure = errorOf(error, "begin");
    if (!trouble().empty()) failure.message += "; " + trouble();
    throw CommandError(std::move(failure));
  }
}

void Producer::commit() {
  if (!isOpen_) return;
  // Behind its time-out the coordinator has ended the transaction itself.
  const auto deadline =
      Clock::now() +
      std::chrono::milliseconds(std::stoi(*propertyOf(rd_kafka_conf(handle_.get()), "transaction.timeout.ms")));
  while (LibraryError error{rd_kafka_commit_transaction(handle_.get(), kCommitTryMs)}) {
    isInDoubt_ = rd_kafka_error_is_retriable(error.get());
    if (!isInDoubt_ || Interrupts::any() || Clock::now() >= deadline) throw errorOf(error, "be committed");
    rd_kafka_poll(handle_.get(), 0);
    if (auto refusal = check_.poll(handle_.get(), true)) throw CommandError(std::move(*refusal));
    stall_.note(errorOf(error, "be committed yet").message + (check_.cause().empty() ? "" : "; " + check_.cause()));
    if (window_) stall_.report(false);
  }
  isOpen_ = isInDoubt_ = false;
}

void Producer::abort() {
  if (!std::exchange(isOpen_, false) || isInDoubt_) return;
  LibraryError error(rd_kafka_abort_transaction(handle_.get(), txnTimeoutMs_));
  if (error && !rd_kafka_error_is_fatal(error.get()))  // who fenced it has ended it
    complain(errorOf(error, "be aborted now (the coordinator aborts it when it times out)").message);
}

}  // namespace mq::cli
