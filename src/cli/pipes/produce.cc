// `mq produce`: stdin or files into a topic. Every record that was read is acknowledged or reported as failed before
// the command ends; the exit code is 0 only if all were acknowledged.
#include <unistd.h>

#include <algorithm>

#include "cli/client/admin.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/pipes/pace.h"
#include "cli/pipes/produce_options.h"
#include "cli/pipes/producer.h"
#include "cli/pipes/record_editor.h"
#include "cli/pipes/rejects.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;
constexpr int kFileShift = 44;              // a record's tag is the index of its file above its number
constexpr size_t kKeptBytesMax = 64_MiB;    // of a record that is too large, for -T and --on-error file
constexpr size_t kAroundRecordBytes = 100;  // the header of a batch and that of its one record, at most

// What matters of a topic for writing to it. Kafka's defaults stand where the broker cannot be asked.
struct Target {
  int32_t partitions = INT32_MAX;
  size_t batchBytesMax = 1048588;
  bool changesTimes = false;
};

// The topic is there, or made, or the command ends with the line that would make it.
Target findTarget(const Arguments& arguments, const std::string& topic) {
  Target target;
  if (securityOf(arguments).needsLibrary() && !arguments.has("create")) return target;
  Client client(clientOptions(arguments));
  std::optional<TopicLayout> layout = findLayout(client, topic);
  if (!layout && !arguments.has("create")) failUnknownTopic(client, topic);
  if (!layout) {
    const bool isDry = arguments.has("dry-run");
    if (createTopic(client, topic, {}, isDry) && !arguments.has("quiet"))
      fmt::print(stderr, "{} topic '{}'\n", isDry ? "would create" : "created", topic);
    layout = findLayout(client, topic).value_or(TopicLayout());
  }
  if (layout->partitions > 0) target.partitions = layout->partitions;
  if (auto bytes = integerOf(layout->settings["max.message.bytes"]); bytes > 0) target.batchBytesMax = *bytes;
  target.changesTimes = layout->settings["message.timestamp.type"] == "LogAppendTime";
  return target;
}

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
      batchBytesMax_ = target.batchBytesMax;
      if (auto partition = arguments.number("partition", 0, INT32_MAX); partition >= target.partitions)
        fail(exitNotFound, "topic '{}' has no partition {}; it has 0 to {}", *options_.topic, *partition,
             target.partitions - 1);
    }
    InputOptions& input = options_.input;
    if (size_t fits = batchBytesMax_ - std::min(batchBytesMax_, kAroundRecordBytes); input.chunkBytes > fits) {
      fail(exitUsage, "--chunk: the topic takes {} bytes in a batch (max.message.bytes), so a chunk can have up to {}",
           batchBytesMax_, fits);
    }
    const bool isEncoded = input.framing == Framing::json || !input.format.empty();
    input.recordBytesMax = isEncoded ? std::max<size_t>(batchBytesMax_, 1_MiB) * 8 : batchBytesMax_;
    if (options_.isTee || options_.rejectsPath) input.recordBytesMax = std::max(input.recordBytesMax, kKeptBytesMax);
    input.whileIdle = [this] { return tend(); };
    if (arguments.has("dry-run")) return;
    if (options_.rejectsPath)
      rejects_.emplace(*options_.rejectsPath, options_.files, options_.unit == "line" ? input.delimiter : "");
    producer_.emplace(options_.conf(arguments, batchBytesMax_, named_ ? named_->partitions : INT32_MAX),
                      [this](const Delivery& delivery) { delivered(delivery); });
    if (options_.isTransactional) producer_->initTransactions(options_.timeout);
  }

  int run() {
    Interrupts interrupts;
    guarded([&] {
      for (size_t file = 0; file < options_.files.size() && goesOn(); ++file) readFile(file);
      out_.flush();
      if (!isStopped_ && !Interrupts::any()) commit();
    });
    // What was read before something broke is still delivered, but for a transaction, which is not whole.
    if (producer_) {
      producer_->abort();
      producer_->flush([&] { progress_.show(read_, done_, bytes_); });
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
    if (found == targets_.end()) found = targets_.emplace(topic, findTarget(arguments_, std::string(topic))).first;
    return found->second;
  }

  void readFile(size_t file) {
    const std::string& path = options_.files[file];
    kj::AutoCloseFd descriptor = openInput(path);
    Input input(descriptor, path == "-" ? "stdin" : path, options_.input);
    for (InputRecord given; goesOn() && input.next(given);) {
      if (options_.isTee) out_.write(given.raw);
      for (uint64_t i = 0; i < options_.repeats && goesOn(); ++i) {
        if (options_.isPaced && !pace_.wait(options_.input.whileIdle)) return;
        send(given, file << kFileShift | given.number);
        if (read_ - committed_ == options_.txnRecords) commit();
        if (read_ % 256 == 0) tend();
      }
    }
  }

  void send(const InputRecord& given, uint64_t tag) {
    auto tooLarge = [&](size_t size, size_t limit) {
      failed(tag, exitFailed,
             fmt::format("{} bytes are more than the topic takes in a batch ({}, max.message.bytes)", size, limit));
    };
    if (read_++ == committed_) txnBegan_ = Clock::now();
    if (rejects_) rejects_->hold(tag, given.raw);
    if (given.oversize > 0) return tooLarge(given.oversize, batchBytesMax_);
    if (!given.problem.empty()) return failed(tag, exitFailed, given.problem);
    if (auto done = editor_.make(given, read_, record_); !done) return failed(tag, exitFailed, done.failure().message);
    if (options_.topic) record_.topic = *options_.topic;
    if (record_.topic.empty()) return failed(tag, exitFailed, "no \"topic\", and none on the command line");

    Target* target = named_;
    try {
      if (!target) target = &targetOf(record_.topic);
    } catch (const CommandError& error) {
      isStopped_ = true;
      return failed(tag, error.exitCode, error.message);
    }
    const size_t size = record_.key.value_or(Bytes()).size() + record_.value.value_or(Bytes()).size();
    if (size > target->batchBytesMax) return tooLarge(size, target->batchBytesMax);
    if (record_.partition >= target->partitions)
      return failed(tag, exitNotFound, fmt::format("topic '{}' has no partition {}", record_.topic, record_.partition));
    if (record_.timestamp && std::exchange(target->changesTimes, false))
      complain(fmt::format("topic '{}' uses LogAppendTime: the timestamps of the input change", record_.topic));
    if (record_.timestamp == 0 && !std::exchange(hasToldOfZero_, true))
      complain(fmt::format("{}: {}", placeOf(tag), kTimeZeroWarning));

    bytes_ += size;
    if (options_.isPaced) pace_.spend(options_.pauseAfter(size, editor_.random()));
    producer_ ? producer_->send(record_, tag, [this] { progress_.show(read_, done_, bytes_); }) : void(++done_);
  }

  // Between records and while none comes. False: reading is over.
  bool tend() {
    if (producer_) producer_->poll();
    out_.flush();
    progress_.show(read_, done_, bytes_);
    if (options_.txnTime && Clock::now() - txnBegan_ >= *options_.txnTime) commit();
    return !isStopped_;
  }

  void commit() {
    if (!options_.isTransactional || !producer_ || isStopped_) return;
    producer_->commit();
    committed_ = read_;
    printAcks();
  }

  void delivered(const Delivery& delivery) {
    if (delivery.error) {
      // Without a cluster every further queueful of the input would wait as long again.
      if (delivery.error == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT && !arguments_.has("on-error")) isStopped_ = true;
      CommandError error = producer_->explain(delivery);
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

  void failed(uint64_t tag, int exitCode, const std::string& why) {
    if (!firstError_) firstError_ = {exitCode, fmt::format("{}: {}", placeOf(tag), why)};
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
    if (firstError_) line += "; first error: " + oneLine(firstError_->message);
    const bool isSilent = ending_ ? ending_->exitCode == exitPipe : arguments_.has("quiet");
    // A stderr that takes nothing must not turn into a failure, after which a script would send everything again.
    if (done_ < read_ || !isSilent) std::fprintf(stderr, "%s\n", line.c_str());
    if (ending_ && !line.ends_with(ending_->message)) complain(ending_->message);
    if (Interrupts::any()) return Interrupts::exitCode();
    return firstError_ ? firstError_->exitCode : ending_ ? ending_->exitCode : done_ < read_ ? exitFailed : exitDone;
  }

  const Arguments& arguments_;
  ProduceOptions options_;
  RecordEditor editor_;
  Progress progress_;
  Pace pace_;
  Output out_;
  const bool isTerminal_ = stdoutIsTerminal();
  std::map<std::string, Target, std::less<>> targets_;
  Target* named_ = nullptr;  // on the command line
  size_t batchBytesMax_ = Target().batchBytesMax;
  std::optional<Rejects> rejects_;
  std::optional<Producer> producer_;  // none: a dry run
  Record record_, acked_;
  std::string acks_;  // of -o; those of a transaction wait for its commit

  uint64_t read_ = 0, done_ = 0, committed_ = 0, bytes_ = 0;
  Clock::time_point txnBegan_;
  std::optional<CommandError> firstError_;  // of a record
  std::optional<CommandError> ending_;      // of the command
  bool isStopped_ = false, hasToldOfZero_ = false;
};

int runProduce(const Arguments& arguments) { return Production(arguments).run(); }

}  // namespace

Command produceCommand() {
  return {
      .path = "produce",
      .summary = "Write records from stdin or files to a topic",
      .details =
          "Each line is a record; the last one counts also without a newline, and an empty line is an empty record. "
          "Records are "
          "acknowledged by all in-sync replicas, in order and without duplicates, before the command ends; a summary "
          "on stderr says how many "
          "were read, acknowledged and failed. A key reaches the same partition as from Java's producer.\n\nThe first "
          "Ctrl-C stops reading, delivers "
          "what was read and ends with 130; a second one leaves at once.\n\nWith --txn all records become visible "
          "together when the input has ended, or none: a record that fails, input that breaks and Ctrl-C abort. "
          "Another run with the same id ends what the one before has left open. Only readers of committed records, "
          "such as mq consume, see it so.\n\nA record that fails makes the exit code 1, and the others go on. Unless "
          "--on-error says otherwise, reading stops after a time-out, and with --chunk after any failure; what is "
          "already on its way still arrives. --on-error file=PATH appends the failed records as they stood in the "
          "input, so that the same flags can send them again.\n\nThe timestamp 0 cannot be sent: such a record gets "
          "the present time, with a warning.",
      .positionals =
          {{.name = "TOPIC",
            .help = "where to; with -J or %t in the format it may be left out, and then the input says",
            .required = false},
           {.name = "FILE", .help = "read instead of stdin; - is stdin", .required = false, .repeats = true}},
      .flags = withKafkaFlags({
          {.name = "topic", .shortNames = "t", .value = "TOPIC", .help = "instead of the first argument"},
          {.name = "file", .shortNames = "l", .value = "FILE", .help = "the same as a FILE argument", .repeats = true},
          {.name = "format",
           .shortNames = "f",
           .value = "FORMAT",
           .help = "read records such as '%k %v\\n'; see mq help format"},
          kDialect,
          {.name = "delimiter",
           .shortNames = "D",
           .value = "TEXT",
           .help = "what ends a record, with \\n \\t \\0 \\xHH (default \\n)"},
          {.name = "null-delimiter", .shortNames = "0", .help = "records end with a NUL byte"},
          {.name = "len", .help = "each record is 4 bytes of big-endian length and the value; FFFFFFFF is null"},
          {.name = "chunk",
           .value = "SIZE",
           .help = "cut the input into records of SIZE (64K, 512K), all to one partition"},
          {.name = "json",
           .shortNames = "J",
           .help = "JSON lines, as mq consume -J writes them: key, value, headers, time"},
          {.name = "keep-partition", .help = "-J: to the partition that the line names"},
          {.name = "key", .shortNames = "k", .value = "TEXT", .help = "key of every record that has none of its own"},
          {.name = "key-delimiter",
           .shortNames = "K",
           .value = "TEXT",
           .help = "what stands before its first occurrence in a line is the key"},
          {.name = "header",
           .shortNames = "H",
           .value = "NAME=VALUE",
           .help = "added to every record; also NAME:VALUE, or @FILE with a JSON object",
           .repeats = true},
          {.name = "empty-is-null", .shortNames = "Z", .help = "an empty record is a null value (a tombstone)"},
          {.name = "partition", .shortNames = "p", .value = "N", .help = "to this partition (default: by key)"},
          {.name = "compression",
           .shortNames = "z",
           .value = "CODEC[:LEVEL]",
           .help = "none, gzip, snappy, lz4 or zstd (default none: the broker compresses)"},
          {.name = "acks", .value = "N", .help = "0, 1 or all (default all)"},
          {.name = "timeout", .value = "TIME", .help = "until an unacknowledged record has failed (default 30s)"},
          {.name = "idempotent", .help = "retries make no duplicates (the default with --acks all)"},
          {.name = "no-idempotent", .help = "for brokers that refuse it"},
          {.name = "max-inflight", .value = "N", .help = "unanswered requests to one broker (default 5)"},
          {.name = "linger", .value = "TIME", .help = "how long a batch waits for more records (default 25ms)"},
          {.name = "partitioner",
           .value = "murmur2|consistent|random|rr",
           .help = "by key as Java (default) or as kcat, by chance, or in turn"},
          {.name = "timestamp",
           .value = "input|now|FIELD",
           .help = "that of the input (default), the clock, or a field of the JSON value: .at"},
          {.name = "schema-id", .value = "N", .help = "put a schema registry's five bytes in front of each value"},
          {.name = "template",
           .help = "fill in {{count}} {{now}} {{uuid}} {{rand MIN MAX}} (so many letters) in keys, values and headers"},
          {.name = "repeat", .value = "N", .help = "send each record N times"},
          {.name = "number", .shortNames = "cn", .value = "N", .help = "stop after N records"},
          {.name = "rate", .value = "N", .help = "at most so many records a second: 0.5, 20k"},
          {.name = "rate-bytes",
           .value = "SIZE",
           .help = "at most so many bytes of keys and values a second: 64K, 10M"},
          {.name = "jitter", .value = "TIME", .help = "after each record a further pause of up to this, by chance"},
          {.name = "tee", .shortNames = "T", .help = "copy the input to stdout as it is read"},
          {.name = "output",
           .shortNames = "o",
           .value = "FORMAT",
           .help = "print this for each acknowledged record: '%p %o\\n'"},
          {.name = "on-error", .value = "stop|skip|file=PATH", .help = "when a record fails"},
          kDryRun,
          kProgress,
          {.name = "txn", .value = "ID", .help = "in one transaction of this transactional id"},
          {.name = "txn-every",
           .value = "N|TIME",
           .help = "--txn: in transactions of N records each, or of a time: 100ms, 5s"},
          {.name = "create", .help = "create the topic if it is not there"},
          {.name = "quiet", .shortNames = "q", .help = "no summary when all went well"},
      }),
      .examples = {{"seq 1000 | mq produce numbers --create", "a record per line"},
                   {"echo 'order {{count}}' | mq produce orders --template --repeat 5 -o '%p %o\\n'",
                    "made-up records, and where each went"},
                   {"tar c dir | mq produce blobs -p 0 --chunk 512K", "any bytes, in order, in one partition"},
                   {"mq produce orders --txn nightly < batch.txt", "all of the file, or nothing of it"},
                   {"mq consume orders -J -o :end | mq produce orders-copy -J", "a copy with keys, headers and times"}},
      .run = runProduce};
}

}  // namespace mq::cli
