// `mq share redrive`: produces the dead letters of a share group to their source partitions again.
//
// The progress is kept as the start offsets of a second share group, because those never expire. It is stored after the
// records are acknowledged, so a crash repeats letters and never skips one.
#include <algorithm>

#include "cli/client/failover.h"
#include "cli/client/share_starts.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/formats/record_text.h"
#include "cli/output.h"
#include "cli/pipes/fetcher.h"
#include "cli/pipes/producer.h"
#include "share/view.h"

namespace mq::cli {
namespace {

constexpr std::string_view kLetterPrefix = "__dlq.errors.";
constexpr size_t kLettersPerCheckpoint = 10'000;

// The last one counts, because the copied record may have been a dead letter itself.
std::string letterHeader(const Record& letter, std::string_view name) {
  std::string found;
  for (const auto& [key, value] : letter.headers)
    if (value && asText(key).starts_with(kLetterPrefix) && asText(key).substr(kLetterPrefix.size()) == name)
      found = asText(*value);
  return found;
}

// An offset belongs to another record after an unclean election, or when the topic is deleted and created again.
bool isOriginalOf(const Record& letter, const Record& record) {
  constexpr int64_t kClockSkewMsMax = 60'000;
  if (!letter.key && !letter.value)
    return std::max<int64_t>(record.timestamp.value_or(0), 0) - kClockSkewMsMax <= letter.timestamp.value_or(INT64_MAX);
  return std::ranges::equal(record.key.value_or(Bytes()), letter.key.value_or(Bytes())) &&
         std::ranges::equal(record.value.value_or(Bytes()), letter.value.value_or(Bytes()));
}

size_t contentHashOf(const Record& record) {
  std::string content;
  const auto add = [&](std::optional<Bytes> bytes) {
    content += bytes ? fmt::format("{}:{}", bytes->size(), asText(*bytes)) : "-";
  };
  add(record.key);
  add(record.value);
  for (const auto& [name, value] : record.headers) {
    add(name);
    add(value);
  }
  return std::hash<std::string>()(content);
}

// Reads single records. A record shortly after the previous one needs no new fetch.
class SourceRecords {
 public:
  SourceRecords(Client& client, ClientOptions options)
      : client_(client), fetcher_({.client = std::move(options), .read = Read::uncommitted}, {}) {}

  const Record* find(const TopicPartition& at, int64_t offset) {  // null: it was deleted
    constexpr int64_t kNearOffsets = 1000;
    if (!spans_.contains(at)) spans_.merge(spansOf(client_, at.topic, {}, true, Read::uncommitted, {at.partition}));
    if (offset < spans_[at].from || offset >= spans_[at].to) return nullptr;
    if (at != at_ || last_ == nullptr || offset < last_->offset || offset - last_->offset > kNearOffsets) {
      fetcher_.drop(std::exchange(at_, at));
      fetcher_.add(at, {offset, spans_[at].to});
      last_ = fetcher_.nextOrEnd();
    }
    while (last_ != nullptr && last_->offset < offset) last_ = fetcher_.nextOrEnd();
    return last_ != nullptr && last_->offset == offset ? last_ : nullptr;
  }
  bool hasReached(const TopicPartition& at, int64_t offset) const { return offset < spans_.at(at).to; }  // after find()

 private:
  Client& client_;
  Fetcher fetcher_;
  Spans spans_;
  TopicPartition at_;
  const Record* last_ = nullptr;
};

class Redrive {
 public:
  explicit Redrive(const Arguments& arguments)
      : arguments_(arguments),
        group_(*arguments.positional(0)),
        progressGroup_(group_ + std::string(share::kRedriveSuffix)),
        isDryRun_(arguments.has("dry-run")),
        client_(clientOptions(arguments)),
        originals_(client_, clientOptions(arguments)),
        letters_(client_, clientOptions(arguments)) {}

  int run() {
    const Spans spans = letterSpans();
    Interrupts interrupts;
    try {
      for (Fetcher letters({clientOptions(arguments_)}, spans); const Record* letter = letters.nextOrEnd();) {
        if (letterHeader(*letter, "group") == group_) redrive(*letter);
        progress_[{std::string(letter->topic), letter->partition}] = letter->offset + 1;
        if (seen_.size() >= kLettersPerCheckpoint || !failed_.empty()) checkpoint();
      }
    } catch (const CommandError&) {
      checkpoint();
      throw;
    }
    checkpoint();
    printLine(fmt::format("{} {} of group {}", isDryRun_ ? "would redrive" : "redrove",
                          counted(redriven_, "dead letter"), group_));
    if (uncompared_ > 0)
      printNote(
          "warning: for {}, the first at {}, the original is deleted, so any producer of that topic may have written "
          "it",
          counted(uncompared_, "dead letter"), firstUncompared_);
    if (skipped_ > 0)
      fail(exitFailed, "{} could not be redriven; only --offset tries a skipped letter again",
           counted(skipped_, "dead letter"));
    return exitDone;
  }

 private:
  using Position = std::pair<TopicPartition, int64_t>;  // of a letter
  struct Failed {
    Position letter;
    CommandError error;
    bool isRefused = false;  // for its size or content, or for that of another record in its batch
  };

  ShareStarts startsOf(const std::string& group) {
    return retryDuringFailover(client_, [&] { return shareStarts(client_, group); });
  }

  Spans letterSpans() {
    const auto range = parseOffsetRange(arguments_.text("offset", ":"), wallClockMs());
    if (!range) fail(exitUsage, "--offset: {}", range.failure().message);
    sources_ = startsOf(group_);
    if (sources_.empty()) fail(exitNotFound, "share group {} does not exist or has read no topic", quoteShort(group_));
    auto topic = arguments_.text("from");
    if (!topic) {
      const std::string key = "errors.deadletterqueue.topic.name";
      auto settings = groupSettings(client_, group_, {key});
      if (!settings)
        fail(exitDenied, "this user may not read the settings of group {}; name the dead-letter topic with --from",
             quoteShort(group_));
      topic = (*settings)[key].value;
    }
    if (topic->empty())
      fail(exitNotFound, "group {} shows no errors.deadletterqueue.topic.name; name the topic with --from",
           quoteShort(group_));
    Spans spans = spansOf(client_, *topic, *range, true, Read::committed);
    if (arguments_.has("offset")) return spans;
    ShareStarts stored = startsOf(progressGroup_);
    std::vector<std::string> deleted;
    for (auto& [at, bounds] : spans) {
      if (const auto last = stored.find(at); last != stored.end() && last->second >= 0 && last->second < bounds.from)
        deleted.push_back(fmt::format("offsets {} to {} of {} were deleted before a redrive read them", last->second,
                                      bounds.from - 1, fmt::to_string(at)));
      if (stored[at] > bounds.to)
        fail(exitConflict,
             "{} ends before offset {}, where the last redrive stopped; delete the group {} to begin again",
             fmt::to_string(at), stored[at], quoteShort(progressGroup_));
      progress_[at] = bounds.from = std::max(bounds.from, stored[at]);
    }
    warnOfPartitions(deleted);
    checkpoint();  // a missing permission shows before anything is produced
    return spans;
  }

  void redrive(const Record& letter) {
    const std::optional<Record> job = jobOf(letter);
    if (!job) return;
    // A leader that crashes may write a letter twice.
    const TopicPartition source{std::string(job->topic), job->partition};
    if (!seen_.emplace(source, job->offset, contentHashOf(*job)).second) return;
    if (!isDryRun_) send(letter, *job, false);
    ++redriven_;
  }

  // The record to produce, with its original offset. It is valid until the next call. None: the letter is skipped.
  std::optional<Record> jobOf(const Record& letter) {
    const int64_t partition = integerOf(letterHeader(letter, "partition")).value_or(-1);
    const TopicPartition source{letterHeader(letter, "topic"), static_cast<int32_t>(partition)};
    const int64_t offset = integerOf(letterHeader(letter, "offset")).value_or(-1);
    // Any producer of the dead-letter topic can write such headers.
    if (offset < 0 || source.partition != partition || !sources_.contains(source))
      return skip(letter, "it names no partition that the group reads");

    Record record = letter;
    std::erase_if(record.headers, [](auto& header) { return asText(header.first).starts_with(kLetterPrefix); });
    const bool isCopy = letter.key || letter.value;
    const bool isForced = arguments_.has("force");
    // Kafka's copies lack the record's own headers.
    const Record* original = isForced && isCopy && !record.headers.empty() ? nullptr : findOriginal(source, offset);
    if (original != nullptr && (isOriginalOf(letter, *original) || (!isCopy && isForced))) {
      record = *original;
    } else if (!isCopy && original == nullptr) {
      return skip(letter,
                  fmt::format("it has no copy, and {} no longer has offset {}", fmt::to_string(source), offset));
    } else if (!isCopy) {
      return skip(letter, fmt::format("it has no copy, and {} has a record newer than the letter at offset {}; if its "
                                      "producer stamped it ahead of time, add --force",
                                      fmt::to_string(source), offset));
    } else if (!isForced && (original != nullptr || !originals_.hasReached(source, offset))) {
      return skip(letter, fmt::format("its copy is not the record at offset {} of {}, so another producer may have "
                                      "written it; if the topic was created again, add --force",
                                      offset, fmt::to_string(source)));
    } else if (!isForced) {
      if (uncompared_++ == 0) firstUncompared_ = whereIs(letter);
    }
    record.topic = sources_.find(source)->first.topic;
    record.partition = source.partition;
    record.offset = offset;
    record.timestamp.reset();  // retention counts from now
    return record;
  }

  const Record* findOriginal(const TopicPartition& source, int64_t offset) try {
    return originals_.find(source, offset);
  } catch (const CommandError& error) {
    if (error.exitCode != exitDenied) throw;
    fail(exitDenied, "{}; a redrive compares each dead letter with its original, which needs Read on that topic",
         error.message);
  }

  std::nullopt_t skip(const Record& letter, std::string_view why) {
    printNote("skipped the dead letter at {}: {}", whereIs(letter), why);
    ++skipped_;
    return std::nullopt;
  }

  void send(const Record& letter, const Record& job, bool isCompressed) {
    sent_.emplace_back(TopicPartition{std::string(letter.topic), letter.partition}, letter.offset);
    producerFor(std::string(job.topic), isCompressed).send(job, sent_.size() - 1);
  }

  // librdkafka applies its size limit before it compresses, so a compressing producer leaves the limit to the broker.
  Producer& producerFor(const std::string& topic, bool isCompressed) {
    const std::pair key(topic, isCompressed);
    if (auto found = producers_.find(key); found != producers_.end()) return found->second;
    auto layout = findLayout(client_, topic);
    if (!layout) failUnknownTopic(client_, topic);
    Properties properties = producerProperties(
        isCompressed ? record::kPlainBytesMax : integerOf(layout->settings["max.message.bytes"]).value_or(1_MiB));
    if (isCompressed) properties.insert(properties.end(), {"compression.codec", "zstd"});
    auto delivered = [this, key](const Delivery& delivery) {
      if (!delivery.error) return;
      const bool isRefused = delivery.error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
                             delivery.error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE ||
                             delivery.error == RD_KAFKA_RESP_ERR_INVALID_RECORD;
      failed_.push_back({sent_[delivery.tag], producers_.at(key).explain(delivery), isRefused});
    };
    return producers_
        .try_emplace(key, makeConf(arguments_, properties), client_.options(), Producer::LibraryLog::hidden, delivered)
        .first->second;
  }

  std::vector<Failed> flush() {
    for (auto& [key, producer] : producers_) producer.flush([] {});
    sent_.clear();
    return std::exchange(failed_, {});
  }

  // Tries a refused job again, alone and compressed, and skips it if that is refused too. Returns any other error.
  std::optional<CommandError> sendAlone(const Failed& refused) try {
    const Record* letter = letters_.find(refused.letter.first, refused.letter.second);
    if (letter == nullptr) return refused.error;
    const std::optional<Record> job = jobOf(*letter);
    if (job) send(*letter, *job, true);
    const std::vector<Failed> again = flush();
    if (!again.empty() && !again.front().isRefused) return again.front().error;
    if (!again.empty()) skip(*letter, again.front().error.message);
    if (!job || !again.empty()) --redriven_;
    return std::nullopt;
  } catch (const CommandError& error) {
    return error;
  }

  void checkpoint() {
    for (const Failed& failed : flush()) {
      const std::optional<CommandError> error = failed.isRefused && !problem_ ? sendAlone(failed) : failed.error;
      if (!error) continue;
      const auto& [at, offset] = failed.letter;
      progress_[at] = std::min(progress_[at], offset);
      if (problem_) continue;
      problem_ = {error->exitCode,
                  fmt::format("the dead letter at offset {} of {} was not produced, and the next run may repeat later "
                              "ones: {}",
                              offset, fmt::to_string(at), error->message)};
    }
    if (seen_.size() >= kLettersPerCheckpoint) seen_.clear();
    storeProgress();
    if (problem_) throw CommandError(*problem_);
  }

  void storeProgress() {
    if (isDryRun_ || arguments_.has("offset")) return;
    if (!retryDuringFailover(client_, [&] { return setShareStarts(client_, progressGroup_, progress_); }))
      fail(exitConflict, "group {} keeps the progress of this command, but it has members; stop them",
           quoteShort(progressGroup_));
  }

  const Arguments& arguments_;
  const std::string group_, progressGroup_;
  const bool isDryRun_;
  Client client_;
  SourceRecords originals_, letters_;
  ShareStarts sources_, progress_;
  std::set<std::tuple<TopicPartition, int64_t, size_t>> seen_;  // of the latest letters
  size_t redriven_ = 0, skipped_ = 0, uncompared_ = 0;
  std::string firstUncompared_;
  std::optional<CommandError> problem_;
  std::vector<Position> sent_;  // by tag, since the last flush
  std::vector<Failed> failed_;
  std::map<std::pair<std::string, bool>, Producer> producers_;  // by topic, and whether it compresses
};

}  // namespace

Command shareRedriveCommand() {
  return {
      .path = "share redrive",
      .summary = "Produce the dead letters of a share group to their source again",
      .details =
          "Appends each dead letter of the group to the partition that it came from, as a new record with the same "
          "key, value and headers. Every other reader of that topic sees the new record too. If the letter has no "
          "copy of the record, the command reads the original. If that is deleted as well, or the record at its "
          "offset is over a minute newer than the letter, the command names the letter, goes on, and exits with 1. "
          "It does the same with a copy that differs from the original, which another producer may have written, and "
          "with a record that its topic refuses even when it is compressed.\n\n"
          "The letters stay in their topic. The share group GROUP.redrive remembers which ones are done, so the "
          "next run takes only new ones. A run that is killed, or two runs at once, may produce a record twice.",
      .positionals = {{.name = "GROUP", .help = "the share group whose records failed"}},
      .flags = withKafkaFlags(
          {{.name = "from",
            .value = "TOPIC",
            .help = "the dead-letter topic (default: the group's errors.deadletterqueue.topic.name)"},
           {.name = "offset",
            .shortNames = "o",
            .value = "RANGE",
            .help = "take this range of that topic, done or not, and remember nothing (mq help offsets)"},
           {.name = "force",
            .help = "take a copy that differs from the original, or an original that is newer than its letter"},
           kDryRun}),
      .run = [](const Arguments& arguments) { return Redrive(arguments).run(); }};
}

}  // namespace mq::cli
