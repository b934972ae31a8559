// `mq produce`: stdin or files into a topic. Every record that was read is acknowledged or reported as failed before
// the command ends; the exit code is 0 only if all were acknowledged.
#include <unistd.h>

#include <algorithm>

#include "base/escape.h"
#include "base/units.h"
#include "cli/client/admin.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/formats/input_warnings.h"
#include "cli/output.h"
#include "cli/pipes/pace.h"
#include "cli/pipes/produce_options.h"
#include "cli/pipes/producer.h"
#include "cli/pipes/record_editor.h"
#include "cli/pipes/rejects.h"
#include "record/builder.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;
constexpr int kFileShift = 44;                // a record's tag is the index of its file above its number
constexpr size_t kKeptBytesMax = 64_MiB;      // of a record that is too large, for -T and --on-error file
constexpr size_t kUnjudgedBytesMax = 64_MiB;  // of a record whose size only the broker can judge
constexpr size_t kAroundRecordBytes = 100;    // the header of a batch and that of its one record, at most
constexpr std::string_view kKeyFlags = "set one with -K, --key or --key-field";

// What matters of a topic for writing to it. Kafka's defaults stand where the broker cannot be asked.
struct Target {
  int32_t partitions = INT32_MAX;
  size_t batchBytesMax = TopicLayout().batchBytesMax();
  bool isLimitKnown = false;
  bool changesTimes = false, needsKeys = false;
  std::optional<int64_t> retentionMs;  // unknown: nullopt; records never expire: -1
  int64_t expiredBefore = 0;           // a timestamp; 0 once the user has been warned
};

// The topic is there, or made, or the command ends with the line that would make it.
Target findTarget(Client& client, const Arguments& arguments, const std::string& topic) {
  Target target;
  if (securityOf(arguments).needsLibrary() && !arguments.has("create")) return target;
  std::optional<TopicLayout> layout = findLayout(client, topic);
  if (!layout && !arguments.has("create")) failUnknownTopic(client, topic);
  if (!layout) {
    const bool isDry = arguments.has("dry-run");
    if (createTopic(client, topic, {}, isDry) && !arguments.has("quiet"))
      fmt::print(stderr, "{} topic '{}'\n", isDry ? "would create" : "created", topic);
    layout = findLayout(client, topic).value_or(TopicLayout());
  }
  if (layout->partitions > 0) target.partitions = layout->partitions;
  target.isLimitKnown = layout->settings.contains("max.message.bytes");
  target.batchBytesMax = std::max<size_t>(layout->batchBytesMax(), 1);
  target.changesTimes = layout->settings["message.timestamp.type"] == "LogAppendTime";
  target.needsKeys = layout->settings["cleanup.policy"].contains("compact");
  target.retentionMs =
      layout->settings["cleanup.policy"] == "compact" ? -1 : integerOf(layout->settings["retention.ms"]);
  if (target.retentionMs >= 0 && !target.changesTimes) target.expiredBefore = wallClockMs() - *target.retentionMs;
  return target;
}

// The input of a running command may name a new topic during an outage.
void awaitBrokers(Client& client) {
  for (Trouble trouble(client.timeout());; client.pause(kShortWait)) {
    try {
      client.brokers();
      return;
    } catch (const CommandError& error) {
      if (isFinal(error) || Interrupts::any()) throw;
      trouble.note(error.message);
      trouble.report(true);
    }
  }
}

// For a timestamp that would be a plausible time if its unit were not milliseconds.
std::optional<std::string> timestampUnitWarning(int64_t timestamp, const Target& target) {
  constexpr int64_t kSecondsMin = 100'000'000, kSecondsEnd = 10'000'000'000;  // the years 1973 to 2286
  const bool isSeconds = timestamp >= kSecondsMin && timestamp < kSecondsEnd;
  if (!isSeconds && timestamp < kSecondsMin * 1'000'000) return std::nullopt;
  std::string text = fmt::format("the timestamp {} looks like {}, but \"ts\" is in milliseconds; ", timestamp,
                                 isSeconds ? "seconds" : "microseconds or nanoseconds");
  if (!isSeconds)
    return text + "the record is sent as given, dated far in the future, and retention will not expire it";
  text += fmt::format("the record is written as given, dated {}", isoTime(timestamp).substr(0, 10));
  if (!target.retentionMs) return text + ", and time-based retention may delete it at its next check";
  if (*target.retentionMs < 0 || *target.retentionMs > wallClockMs() - timestamp)
    return text + "; this topic's retention keeps it";
  return text + fmt::format(", so retention (retention.ms is {}) may delete it at its next check",
                            formatMilliseconds(*target.retentionMs));
}

// A timeout that the user has set limits each record. So does the default if the command goes on after a timeout, if a
// transaction's own timeout runs, or if repeated records share a tag.
Producer::Timeout timeoutOf(const Arguments& arguments) {
  const auto sets = [&](const char* property) {
    return std::ranges::any_of(arguments.all("property"),
                               [&](const std::string& text) { return text.contains(property); });
  };
  const bool isSet = arguments.has("timeout") || sets("message.timeout.ms=") || sets("delivery.timeout.ms=");
  if (isSet || arguments.has("on-error") || arguments.has("txn") || arguments.has("repeat"))
    return Producer::Timeout::ofRecord;
  return arguments.has("request-timeout") || sets("socket.timeout.ms=") ? Producer::Timeout::ofAcks
                                                                        : Producer::Timeout::ofTraffic;
}

struct RecordError {
  uint64_t tag;
  int exitCode;
  std::string message;
};

class Production {
 public:
  explicit Production(const Arguments& arguments)
      : arguments_(arguments),
        options_(arguments),
        editor_(arguments),
        progress_(arguments, options_.doneName,
                  !options_.isTee && !options_.ackFormat && (options_.files[0] != "-" || !::isatty(STDIN_FILENO))) {
    if (options_.topic) {
      named_ = &targetOf(*options_.topic);
      const Target& target = *named_;
      limits_ = target;
      if (auto partition = arguments.number("partition", 0, INT32_MAX); partition >= target.partitions)
        fail(exitNotFound, "topic '{}' has no partition {}; its partitions are 0 to {}", *options_.topic, *partition,
             target.partitions - 1);
    }
    InputOptions& input = options_.input;
    const size_t batchBytesMax = limits_.batchBytesMax, recordBytesMax = recordBytesMaxOf(limits_);
    if (size_t fits = batchBytesMax - std::min(batchBytesMax, kAroundRecordBytes);
        limits_.isLimitKnown && input.chunkBytes > fits) {
      fail(exitUsage, "--chunk is too large: the topic's max.message.bytes is {}, so a chunk can have up to {} bytes",
           batchBytesMax, fits);
    }
    if (input.chunkBytes > recordBytesMax)
      fail(exitUsage, "--chunk is too large: the limit is {} bytes", recordBytesMax);
    const bool isEncoded = input.framing == Framing::json || !input.format.empty();
    input.recordBytesMax =
        isEncoded ? std::max(std::max<size_t>(batchBytesMax, 1_MiB) * 8, recordBytesMax * 2) : recordBytesMax;
    if (options_.isTee || options_.rejectsPath) input.recordBytesMax = std::max(input.recordBytesMax, kKeptBytesMax);
    input.whileIdle = [this] { return tend(); };
    if (arguments.has("dry-run")) return;
    if (options_.rejectsPath)
      rejects_.emplace(*options_.rejectsPath, options_.files, options_.unit == "line" ? input.delimiter : "");
    Conf conf = options_.conf(arguments, batchBytesMax, recordBytesMax, limits_.partitions);
    producer_.emplace(
        std::move(conf), client_, arguments.has("verbose") ? Producer::LibraryLog::shown : Producer::LibraryLog::hidden,
        [this](const Delivery& delivery) { delivered(delivery); }, timeoutOf(arguments));
    if (options_.isTransactional) producer_->initTransactions(options_.timeout);
  }

  int run() {
    Interrupts interrupts;
    guarded([&] {
      for (size_t file = 0; file < options_.files.size() && goesOn(); ++file) readFile(file);
      out_.flush();
      if (!isStopped_ && !Interrupts::any()) commit();
    });
    skipped_.reset();
    // What was read before something broke is still delivered, but for a transaction, which is not whole.
    if (producer_) {
      producer_->abort();
      producer_->flush([&] { showState(); });
    }
    guarded([&] { out_.flush(); });
    return report();
  }

 private:
  bool goesOn() const { return !isStopped_ && read_ < options_.limit && !Interrupts::any(); }

  // What would end the command only ends the reading, so that the summary is still true.
  template <class Work>
  void guarded(Work work) {
    try {
      work();
    } catch (const CommandError& error) {
      if (!ending_) ending_ = error;
      isStopped_ = true;
    }
  }

  Target& targetOf(std::string_view topic) {
    auto found = targets_.find(topic);
    if (found != targets_.end()) return found->second;
    Client client(client_);
    if (!targets_.empty() && !client_.security.needsLibrary()) awaitBrokers(client);
    Target& target = targets_.emplace(topic, findTarget(client, arguments_, std::string(topic))).first->second;
    client_ = client.options();
    return target;
  }

  void readFile(size_t file) {
    const std::string& path = options_.files[file];
    kj::AutoCloseFd descriptor = openInput(path);
    Input input(descriptor, path == "-" ? "stdin" : path, options_.input);
    for (InputRecord given; goesOn() && input.next(given);) {
      inspect(given, file << kFileShift | given.number);
      if (options_.isTee) out_.write(given.raw);
      for (uint64_t i = 0; i < options_.repeats && goesOn(); ++i) {
        if (options_.isPaced && !pace_.wait(options_.input.whileIdle)) return;
        send(given, file << kFileShift | given.number);
        if (read_ - committed_ == options_.txnRecords) commit();
        if (read_ % 256 == 0) tend();
      }
    }
  }

  void inspect(const InputRecord& given, uint64_t tag) {
    skipped_.reset();
    if (given.oversize > 0) skipped_.emplace(tag, Clock::now());
    if (auto warning = warnings_.check(given)) warn(tag, *warning);
    if (options_.input.keyDelimiter && !given.key && given.oversize == 0 && keyless_++ == 0) firstKeyless_ = tag;
  }

  void warn(uint64_t tag, std::string_view text) {
    progress_.clear();
    complain(fmt::format("{}: {}", placeOf(tag), text));
  }

  // max.message.bytes limits a batch as it is sent, so a record that will be compressed may exceed it.
  size_t recordBytesMaxOf(const Target& target) const {
    const bool isCertain = target.isLimitKnown && options_.codec == record::Codec::none;
    return isCertain ? target.batchBytesMax : std::max(target.batchBytesMax, kUnjudgedBytesMax);
  }

  std::string tooLargeText(const Target& target) const {
    if (const size_t limit = recordBytesMaxOf(target); limit > target.batchBytesMax)
      return fmt::format("the record is too large: this command sends up to {} bytes", limit);
    return fmt::format("the record is too large: the topic's max.message.bytes is {}{}", target.batchBytesMax,
                       options_.codec != record::Codec::none ? "" : " (with -z it counts after compression)");
  }

  // What the broker would judge: the size of a batch with only this record. Nothing if that fits.
  std::optional<size_t> oversizeAsSent(const Target& target) {
    std::vector<record::HeaderView> headers;
    headers.reserve(record_.headers.size());
    for (const auto& [name, value] : record_.headers) headers.push_back({asText(name), value});
    const record::NewRecord alone{WallMs(0), record_.key, record_.value, headers};
    if (record::Layout::kHeaderBytes + record::BatchBuilder::sizeOf(alone) <= target.batchBytesMax) return std::nullopt;
    record::BatchBuilder builder({.codec = options_.codec, .level = options_.level});
    builder.add(alone);
    const size_t plain = builder.plainSizeBytes();  // the library sends that if it is less
    const size_t size = std::min(plain, builder.build(workspace_).size());
    return size > target.batchBytesMax ? std::optional(size) : std::nullopt;
  }

  void checkTimestamp(int64_t timestamp, Target& target, uint64_t tag) {
    if (std::exchange(target.changesTimes, false)) {
      complain(
          fmt::format("topic '{}' uses LogAppendTime, so the broker replaces the input's timestamps", record_.topic));
      hasToldOfUnit_ = true;
    }
    if (timestamp == 0 && !std::exchange(hasToldOfZero_, true)) warn(tag, kTimeZeroWarning);
    if (auto warning = hasToldOfUnit_ ? std::nullopt : timestampUnitWarning(timestamp, target)) {
      hasToldOfUnit_ = true;
      if (timestamp < target.expiredBefore) target.expiredBefore = 0;  // this warning says so
      warn(tag, *warning);
    }
    if (timestamp > 0 && timestamp < target.expiredBefore) {
      target.expiredBefore = 0;
      warn(tag,
           fmt::format("the record is dated {}, which is past the retention of topic '{}' (retention.ms is {}), so "
                       "the broker may delete such records at once; raise retention.ms, or pass --timestamp now",
                       isoTime(timestamp).substr(0, 10), record_.topic, formatMilliseconds(*target.retentionMs)));
    }
  }

  void send(const InputRecord& given, uint64_t tag) {
    if (read_++ == committed_) txnBegan_ = Clock::now();
    if (rejects_) rejects_->hold(tag, given.raw);
    if (given.oversize > 0) return failed(tag, exitFailed, tooLargeText(limits_));
    if (!given.problem.empty()) return failed(tag, exitFailed, given.problem);
    if (auto done = editor_.make(given, read_, record_); !done) return failed(tag, exitFailed, done.failure().message);
    if (options_.topic) record_.topic = *options_.topic;
    if (record_.topic.empty()) return failed(tag, exitFailed, "\"topic\" is missing, and no TOPIC was given");

    Target* target = named_;
    try {
      if (!target) target = &targetOf(record_.topic);
    } catch (const CommandError& error) {
      isStopped_ = true;
      topicError_ = errorOf(tag, error.exitCode, error.message);
      return failed(tag, error.exitCode, error.message);
    }
    const size_t size = record_.key.value_or(Bytes()).size() + record_.value.value_or(Bytes()).size();
    if (size > recordBytesMaxOf(*target)) return failed(tag, exitFailed, tooLargeText(*target));
    if (const auto sent = !producer_ && target->isLimitKnown ? oversizeAsSent(*target) : std::nullopt) {
      return failed(
          tag, exitFailed,
          fmt::format("the record is too large: it would be sent as {} bytes, and the topic's max.message.bytes is {}",
                      *sent, target->batchBytesMax));
    }
    if (record_.partition >= target->partitions)
      return failed(tag, exitNotFound, fmt::format("topic '{}' has no partition {}", record_.topic, record_.partition));
    if (target->needsKeys && !record_.key)
      return failed(tag, exitFailed,
                    fmt::format("the record has no key, but topic '{}' is compacted; {}", record_.topic, kKeyFlags));
    if (record_.timestamp) checkTimestamp(*record_.timestamp, *target, tag);

    bytes_ += size;
    if (options_.isPaced) pace_.spend(options_.pauseAfter(size, editor_.random()));
    producer_ ? producer_->send(record_, tag, [this] { showState(); }) : void(++done_);
    // The broker judges such a record, and the reading must not pass it before that. A transaction fails as a whole.
    if (producer_ && size > target->batchBytesMax && options_.stopsAtError && !options_.isTransactional)
      producer_->flush([this] { showState(); });
  }

  // Between records and while none comes. False: reading is over.
  bool tend() {
    if (producer_) producer_->poll();
    out_.flush();
    showState();
    if (options_.txnTime && Clock::now() - txnBegan_ >= *options_.txnTime) commit();
    return !isStopped_;
  }

  // Errors normally wait for the summary. The summary of a pipeline may be far off, so those that last are shown
  // sooner.
  void showState() {
    if (skipped_ && Clock::now() - skipped_->second > std::chrono::seconds(1)) {
      warn(skipped_->first, tooLargeText(limits_) + "; skipping the rest of it");
      skipped_.reset();
    }
    std::optional<std::string> notice = producer_ ? producer_->takeNotice() : std::nullopt;
    if (!notice && failures_ > toldFailures_ && !isStopped_ && failureReminder_->takeIfDue(Clock::now()))
      notice = fmt::format("{} failed so far; first error: {}",
                           counted(toldFailures_ = failures_, "record has", "records have"), earliestError_->message);
    if (notice) {
      progress_.clear();
      complain(*notice);
    }
    progress_.show(read_, done_, bytes_);
  }

  void commit() {
    if (!options_.isTransactional || !producer_ || isStopped_) return;
    producer_->commit();
    committed_ = read_;
    printAcks();
  }

  void delivered(const Delivery& delivery) {
    if (delivery.error) {
      CommandError error = producer_->explain(delivery);
      // Without a cluster every further queueful of the input would wait as long again. A refusal holds for the topic.
      const bool isLasting = delivery.error == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT || (named_ && isFinal(error));
      if (isLasting && !arguments_.has("on-error")) isStopped_ = true;
      if (delivery.error == RD_KAFKA_RESP_ERR_INVALID_RECORD && delivery.message && !delivery.message->key)
        error.message += fmt::format("; the record has no key, so if the topic is compacted, {}", kKeyFlags);
      return failed(delivery.tag, error.exitCode, error.message);
    }
    ++done_;
    if (rejects_) rejects_->forget(delivery.tag);
    if (!options_.ackFormat) return;
    guarded([&] {
      auto done = appendFormatted(acks_, *options_.ackFormat, view(*delivery.message, acked_),
                                  {.ordinal = done_, .escape = isTerminal_});
      if (!done) fail(exitFailed, "--output: {}: {}", placeOf(delivery.tag), done.failure().message);
      if (!options_.isTransactional) printAcks();
    });
  }
  void printAcks() { out_.write(std::exchange(acks_, {})); }

  RecordError errorOf(uint64_t tag, int exitCode, const std::string& why) const {
    return {tag, exitCode, fmt::format("{}: {}", placeOf(tag), why)};
  }

  // Records fail in any order. A transaction fails as a whole, so there only the cause matters.
  void failed(uint64_t tag, int exitCode, const std::string& why) {
    if (!earliestError_ || (tag < earliestError_->tag && !options_.isTransactional))
      earliestError_ = errorOf(tag, exitCode, why);
    if (!firstError_) firstError_ = earliestError_;
    if (failures_++ == 0) failureReminder_.emplace(Clock::now() + std::chrono::seconds(8));
    isStopped_ |= options_.stopsAtError;
    if (rejects_) guarded([&] { rejects_->save(tag, placeOf(tag)); });
  }

  std::string placeOf(uint64_t tag) const {
    std::string place = fmt::format("{} {}", options_.unit, tag % (uint64_t{1} << kFileShift));
    return options_.files.size() > 1 ? place + " of " + options_.files[tag >> kFileShift] : place;
  }

  int report() {
    progress_.clear();
    std::string line = fmt::format("read {}, {} {}, failed {}", read_, options_.doneName, done_, read_ - done_);
    if (options_.isTransactional && producer_) {
      done_ = committed_;
      line = fmt::format("read {}, committed {}, {} {}", read_, done_, producer_->isInDoubt() ? "in doubt" : "aborted",
                         read_ - done_);
    }
    const bool tellsOfKeys = keyless_ > 0 && !arguments_.has("key");
    if (tellsOfKeys) {
      line += fmt::format("; {} without the key delimiter {} got a null key (first: {})", counted(keyless_, "line"),
                          quoteShort(*options_.input.keyDelimiter), oneLine(placeOf(firstKeyless_)));
    }
    if (earliestError_) line += "; first error: " + oneLine(earliestError_->message);
    const bool isSilent = ending_ ? ending_->exitCode == exitPipe : arguments_.has("quiet") && !tellsOfKeys;
    // A stderr that takes nothing must not turn into a failure, after which a script would send everything again.
    if (done_ < read_ || !isSilent) std::fprintf(stderr, "%s\n", line.c_str());
    if (topicError_ && topicError_->tag != earliestError_->tag)
      complain(topicError_->message);
    else if (firstError_ && firstError_->exitCode != earliestError_->exitCode)
      complain(firstError_->message);
    if (ending_ && !line.ends_with(ending_->message)) complain(ending_->message);
    if (Interrupts::any()) return Interrupts::exitCode();
    return firstError_ ? firstError_->exitCode : ending_ ? ending_->exitCode : done_ < read_ ? exitFailed : exitDone;
  }

  const Arguments& arguments_;
  ProduceOptions options_;
  RecordEditor editor_;
  InputWarnings warnings_{options_.input};
  Progress progress_;
  Pace pace_;
  Output out_;
  const bool isTerminal_ = stdoutIsTerminal();
  ClientOptions client_ = clientOptions(arguments_);  // with the brokers that are known by now
  std::map<std::string, Target, std::less<>> targets_;
  Target* named_ = nullptr;  // on the command line
  Target limits_;            // for the input and the producer: those of the named topic, or else the defaults
  std::optional<Rejects> rejects_;
  std::optional<Producer> producer_;  // none: a dry run
  Record record_, acked_;
  record::Workspace workspace_;
  std::string acks_;  // of -o; those of a transaction wait for its commit

  uint64_t read_ = 0, done_ = 0, committed_ = 0, bytes_ = 0;
  Clock::time_point txnBegan_;
  std::optional<RecordError> firstError_;     // in time; it decides the exit code
  std::optional<RecordError> earliestError_;  // in the input; the summary names it, since a user resumes there
  std::optional<RecordError> topicError_;     // it stops the reading in spite of --on-error
  std::optional<CommandError> ending_;        // of the command
  uint64_t keyless_ = 0, firstKeyless_ = 0;   // lines without the key delimiter: how many, and the first one's tag
  std::optional<std::pair<uint64_t, Clock::time_point>> skipped_;  // the oversize record being skipped: tag, since when
  bool isStopped_ = false, hasToldOfZero_ = false, hasToldOfUnit_ = false;
  uint64_t failures_ = 0, toldFailures_ = 0;
  std::optional<Reminder> failureReminder_;
};

int runProduce(const Arguments& arguments) { return Production(arguments).run(); }

}  // namespace

Command produceCommand() {
  return {
      .path = "produce",
      .summary = "Write records from stdin or files to a topic",
      .details =
          "Each line is one record. The last line needs no newline, and an empty line is an empty record. Before the "
          "command exits, all in-sync replicas have acknowledged the records, in order and without duplicates. A "
          "summary on stderr counts the records that were read, acknowledged and failed. A key goes to the same "
          "partition as with the Java producer. --key-field takes a string without its quotes, and any other value as "
          "compact JSON; null counts as missing. A compacted topic needs a key in each record.\n\n"
          "Plain lines are sent byte for byte; a byte order mark or CRLF line ends only cause a warning. With "
          "-K, -J or a format with several fields, the input is UTF-8 text: its byte order mark is dropped, and that "
          "of UTF-16 is "
          "refused. For CRLF line ends, pass -D '\\r\\n'. -J also reads the JSON output of kcat and rpk.\n\n"
          "The first Ctrl-C stops reading, delivers the records that were read and exits with 130. A second Ctrl-C "
          "exits at once.\n\n"
          "With --txn, consumers with read_committed isolation, such as mq consume, see all records when the input "
          "ends, or none. A failed record, malformed input or Ctrl-C aborts the transaction. A later run with the same "
          "id aborts a transaction that an earlier run left open.\n\n"
          "If a record fails, the other records are still sent and the exit code is 1. The summary names the earliest "
          "record that failed. Unless --on-error is given, reading stops after a timeout, when the topic denies "
          "access, and with --chunk after any "
          "failure; records that were already sent still arrive. --on-error file=PATH appends the failed records to "
          "PATH as they were in the input, so that the same flags can send them again.\n\n"
          "The topic's max.message.bytes limits a batch as it is sent. So with -z, a record of up to 64 MiB is "
          "accepted if it compresses to that size. --dry-run compresses such a record too, but its size may differ "
          "slightly from that of the real run.\n\n"
          "Timestamps are in milliseconds since 1970. The timestamp 0 cannot be sent: such a record gets the current "
          "time, with a warning. The first record that is already past its topic's retention.ms causes a warning too, "
          "because the broker may delete it at once.",
      .positionals =
          {{.name = "TOPIC",
            .help = "the topic to write to; optional with -J or with %t in the format, where the input names it",
            .required = false},
           {.name = "FILE", .help = "files to read instead of stdin; - is stdin", .required = false, .repeats = true}},
      .flags = withKafkaFlags({
          {.name = "topic", .shortNames = "t", .value = "TOPIC", .help = "same as the TOPIC argument"},
          {.name = "file", .shortNames = "l", .value = "FILE", .help = "same as a FILE argument", .repeats = true},
          {.name = "format",
           .shortNames = "f",
           .value = "FORMAT",
           .help = "parse records with a format such as '%k %v\\n'; see mq help format"},
          kDialect,
          {.name = "delimiter",
           .shortNames = "D",
           .value = "TEXT",
           .help = "the text that ends a record; may contain \\n \\r \\t \\0 \\xHH (default \\n)"},
          {.name = "null-delimiter", .shortNames = "0", .help = "records end with a NUL byte"},
          {.name = "len", .help = "each value is preceded by its length as 4 big-endian bytes; FFFFFFFF means null"},
          {.name = "chunk",
           .value = "SIZE",
           .help = "split the input into records of SIZE (64k, 1MB) and send all to one partition"},
          {.name = "json",
           .shortNames = "J",
           .help = "read JSON lines with key, value, headers and timestamp, as mq consume -J writes them"},
          {.name = "keep-partition", .help = "with -J: send each record to the partition that its line names"},
          {.name = "key", .shortNames = "k", .value = "TEXT", .help = "the key for records that have none"},
          {.name = "key-field",
           .value = "FIELD",
           .help = "take the key from a field of the JSON value, such as .user.id; a record without the field fails"},
          {.name = "key-delimiter",
           .shortNames = "K",
           .value = "TEXT",
           .help = "the text before the first occurrence of this in a line is the key"},
          {.name = "header",
           .shortNames = "H",
           .value = "NAME=VALUE",
           .help = "add a header to every record; also NAME:VALUE, or @FILE for a JSON object",
           .repeats = true},
          {.name = "empty-is-null", .shortNames = "Z", .help = "send an empty value as null (a tombstone)"},
          {.name = "partition",
           .shortNames = "p",
           .value = "N",
           .help = "send to this partition (default: chosen by key)"},
          {.name = "compression",
           .shortNames = "z",
           .value = "CODEC[:LEVEL]",
           .help = "none, gzip, snappy, lz4 or zstd (default none, which leaves compression to the broker)"},
          {.name = "acks", .value = "N", .help = "acknowledgements to wait for: 0, 1 or all (default all)"},
          {.name = "timeout",
           .value = "TIME",
           .help = "a record fails if it is not acknowledged in this time (a bare number is ms; default: 30s, which "
                   "begins again while older records are acknowledged)"},
          {.name = "idempotent", .help = "retries create no duplicates (the default with --acks all)"},
          {.name = "no-idempotent", .help = "turn idempotence off, for brokers that do not allow it"},
          {.name = "max-inflight",
           .value = "N",
           .help = "maximum number of unacknowledged requests per broker (default 5)"},
          {.name = "linger",
           .value = "TIME",
           .help = "how long a batch waits for more records (default 25ms; a bare number is ms)"},
          {.name = "partitioner",
           .value = "murmur2|consistent|random|rr",
           .help = "hash the key as Java does (default) or as kcat does, choose at random, or go round-robin"},
          {.name = "timestamp",
           .value = "input|now|FIELD",
           .help = "use the input's timestamp (default), the current time, or a field of the JSON value such as .at"},
          {.name = "schema-id",
           .value = "N",
           .help = "prefix each value with the 5-byte schema registry header for this id"},
          {.name = "template",
           .help =
               "expand {{count}}, {{now}}, {{uuid}} and {{rand MIN MAX}} (random letters) in keys, values and headers"},
          {.name = "repeat", .value = "N", .help = "send each record N times"},
          {.name = "number", .shortNames = "cn", .value = "N", .help = "stop after N records"},
          {.name = "rate", .value = "N", .help = "maximum records per second: 0.5, 20k"},
          {.name = "rate-bytes", .value = "SIZE", .help = "maximum key and value bytes per second: 64k, 10MB"},
          {.name = "jitter",
           .value = "TIME",
           .help = "add a random pause of up to TIME after each record (a bare number is ms)"},
          {.name = "tee", .shortNames = "T", .help = "copy the input to stdout as it is read"},
          {.name = "output",
           .shortNames = "o",
           .value = "FORMAT",
           .help = "print each acknowledged record in this format: '%p %o\\n'"},
          {.name = "on-error",
           .value = "stop|skip|file=PATH",
           .help = "when a record fails: stop reading, skip it, or append it to a file"},
          kDryRun,
          kProgress,
          {.name = "txn", .value = "ID", .help = "send all records in one transaction with this transactional id"},
          {.name = "txn-every",
           .value = "N|TIME",
           .help = "with --txn: commit after every N records, or after a duration such as 100ms or 5s"},
          {.name = "create",
           .help =
               "create the topic if it does not exist, with the broker's default partitions and replication factor"},
          {.name = "quiet", .shortNames = "q", .help = "print no summary on success"},
      }),
      .examples = {{"seq 1000 | mq produce numbers --create", "write one record per line"},
                   {"echo 'order {{count}}' | mq produce orders --template --repeat 5 -o '%p %o\\n'",
                    "generate records and print the partition and offset of each"},
                   {R"(echo '{"user":7}' | mq produce orders --key-field .user)",
                    "keep the records of each user in order"},
                   {"tar c dir | mq produce blobs -p 0 --chunk 512K", "store binary data in order in one partition"},
                   {"mq produce orders --create --txn nightly < batch.txt", "write the whole file or nothing"},
                   {"mq consume orders -J -o :end | mq produce orders-copy -J",
                    "copy a topic with keys, headers and timestamps"}},
      .run = runProduce};
}

}  // namespace mq::cli
