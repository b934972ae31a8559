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

namespace mq::cli {
namespace {

constexpr std::string_view kLetterPrefix = "__dlq.errors.";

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
        progressGroup_(group_ + ".redrive"),
        isDryRun_(arguments.has("dry-run")),
        client_(clientOptions(arguments)),
        originals_(client_, clientOptions(arguments)) {}

  int run() {
    constexpr size_t kLettersPerCheckpoint = 10'000;
    const Spans spans = letterSpans();
    Interrupts interrupts;
    try {
      for (Fetcher letters({clientOptions(arguments_)}, spans); const Record* letter = letters.nextOrEnd();) {
        if (letterHeader(*letter, "group") == group_) redrive(*letter);
        progress_[{std::string(letter->topic), letter->partition}] = letter->offset + 1;
        if (seen_.size() >= kLettersPerCheckpoint) checkpoint();
      }
    } catch (const CommandError&) {
      checkpoint();
      throw;
    }
    checkpoint();
    printLine(fmt::format("{} {} of group {}", isDryRun_ ? "would redrive" : "redrove",
                          counted(redriven_, "dead letter"), group_));
    if (skipped_ > 0)
      fail(exitFailed, "{} could not be redriven; only --offset tries a skipped letter again",
           counted(skipped_, "dead letter"));
    return exitDone;
  }

 private:
  ShareStarts startsOf(const std::string& group) {
    return retryDuringFailover(client_, [&] { return shareStarts(client_, group); });
  }

  Spans letterSpans() {
    const auto range = parseOffsetRange(arguments_.text("offset", ":"), wallClockMs());
    if (!range) fail(exitUsage, "--offset: {}", range.failure().message);
    sources_ = startsOf(group_);
    if (sources_.empty()) fail(exitNotFound, "share group {} does not exist or has read no topic", quoteShort(group_));
    auto topic = arguments_.text("from");
    if (!topic) topic = ownGroupSetting(client_, group_, "errors.deadletterqueue.topic.name");
    if (topic.value_or("").empty())
      fail(exitNotFound, "group {} shows no errors.deadletterqueue.topic.name; name the topic with --from",
           quoteShort(group_));
    Spans spans = spansOf(client_, *topic, *range, true, Read::committed);
    if (arguments_.has("offset")) return spans;
    ShareStarts stored = startsOf(progressGroup_);
    for (auto& [at, bounds] : spans) {
      if (stored[at] > bounds.to)
        fail(exitConflict,
             "{} ends before offset {}, where the last redrive stopped; delete the group {} to begin again",
             fmt::to_string(at), stored[at], quoteShort(progressGroup_));
      progress_[at] = bounds.from = std::max(bounds.from, stored[at]);
    }
    checkpoint();  // a missing permission shows before anything is produced
    return spans;
  }

  void redrive(const Record& letter) {
    const int64_t partition = integerOf(letterHeader(letter, "partition")).value_or(-1);
    const TopicPartition source{letterHeader(letter, "topic"), static_cast<int32_t>(partition)};
    const int64_t offset = integerOf(letterHeader(letter, "offset")).value_or(-1);
    // Any producer of the dead-letter topic can write such headers.
    if (offset < 0 || source.partition != partition || !sources_.contains(source))
      return skip(letter, "it names no partition that the group reads");

    Record record = letter;
    std::erase_if(record.headers, [](auto& header) { return asText(header.first).starts_with(kLetterPrefix); });
    const bool isCopy = letter.key || letter.value;
    // Kafka's copies lack the record's own headers.
    const Record* original = isCopy && !record.headers.empty() ? nullptr : originals_.find(source, offset);
    if (original != nullptr && (isOriginalOf(letter, *original) || (!isCopy && arguments_.has("force")))) {
      record = *original;
    } else if (!isCopy && original == nullptr) {
      return skip(letter,
                  fmt::format("it has no copy, and {} no longer has offset {}", fmt::to_string(source), offset));
    } else if (!isCopy) {
      return skip(letter, fmt::format("it has no copy, and {} has a record newer than the letter at offset {}; if its "
                                      "producer stamped it ahead of time, add --force",
                                      fmt::to_string(source), offset));
    }
    // A leader that crashes may write a letter twice.
    if (!seen_.emplace(source, offset, contentHashOf(record)).second) return;
    record.topic = source.topic;
    record.partition = source.partition;
    record.timestamp.reset();  // retention counts from now
    if (!isDryRun_) producerFor(source.topic).send(record, 0);
    ++redriven_;
  }

  void skip(const Record& letter, std::string_view why) {
    printNote("skipped the dead letter at {}: {}", whereIs(letter), why);
    ++skipped_;
  }

  Producer& producerFor(const std::string& topic) {
    if (auto found = producers_.find(topic); found != producers_.end()) return found->second;
    auto layout = findLayout(client_, topic);
    if (!layout) failUnknownTopic(client_, topic);
    const Properties properties = producerProperties(integerOf(layout->settings["max.message.bytes"]).value_or(1_MiB));
    auto delivered = [this, topic](const Delivery& delivery) {
      if (delivery.error && !problem_) problem_ = producers_.at(topic).explain(delivery);
    };
    return producers_.try_emplace(topic, makeConf(arguments_, properties), Producer::LibraryLog::hidden, delivered)
        .first->second;
  }

  void checkpoint() {
    for (auto& [topic, producer] : producers_) producer.flush([] {});
    if (problem_)
      fail(problem_->exitCode, "a dead letter was not produced, and the next run may repeat others: {}",
           problem_->message);
    seen_.clear();
    if (isDryRun_ || arguments_.has("offset")) return;
    if (!retryDuringFailover(client_, [&] { return setShareStarts(client_, progressGroup_, progress_); }))
      fail(exitConflict, "group {} keeps the progress of this command, but it has members; stop them",
           quoteShort(progressGroup_));
  }

  const Arguments& arguments_;
  const std::string group_, progressGroup_;
  const bool isDryRun_;
  Client client_;
  SourceRecords originals_;
  ShareStarts sources_, progress_;
  std::set<std::tuple<TopicPartition, int64_t, size_t>> seen_;  // since the last checkpoint
  size_t redriven_ = 0, skipped_ = 0;
  std::optional<CommandError> problem_;
  std::map<std::string, Producer> producers_;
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
          "offset is over a minute newer than the letter, the command names the letter, goes on, and exits with 1.\n\n"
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
            .help =
                "take an original that is newer than its letter; it is another record if the topic was created again"},
           kDryRun}),
      .run = [](const Arguments& arguments) { return Redrive(arguments).run(); }};
}

}  // namespace mq::cli
