// `mq consume`: records of a topic's partitions to stdout. The bounds are pinned before the first record; the end of a
// partition is reached by position, so a tail of markers, aborted or compacted records holds nobody up.
#include <re2/re2.h>

#include <algorithm>
#include <filesystem>

#include <kj/common.h>

#include "base/escape.h"
#include "cli/client/kafka_client.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/pipes/group_consume.h"
#include "cli/pipes/share_consume.h"

namespace mq::cli {
namespace {

void checkFlags(const Arguments& arguments) {
  for (std::string_view flag : {"exec", "batch", "commit", "no-commit", "instance", "protocol"}) {
    if (arguments.has(flag) && !arguments.has("group")) fail(exitUsage, "--{} needs a group: -g GROUP", flag);
  }
  if (arguments.has("group") && arguments.has("partition"))
    fail(exitUsage, "-p cannot be combined with -g, because the group assigns the partitions");
  for (std::string_view flag : {"tail", "order", "per-partition"}) atMostOneOf(arguments, {"group", flag});
  for (std::string_view flag : {"exec", "commit"}) atMostOneOf(arguments, {flag, "no-commit"});
  atMostOneOf(arguments, {"exit", "follow"});
  atMostOneOf(arguments, {"offset", "from-beginning"});  // the second is the default, with Kafka's meaning in a group
  atMostOneOf(arguments, {"isolation", "read-uncommitted"});
  if (arguments.has("batch") && !arguments.has("exec")) fail(exitUsage, "--batch needs --exec");
  if (arguments.text("group") == "") fail(exitUsage, "-g needs a group id that is not empty");
}

OffsetRange rangeOf(const Arguments& arguments) {
  if (auto zone = arguments.text("tz")) {
    // The C library takes a zone that it does not know for UTC.
    if (*zone != "UTC" && !std::filesystem::is_regular_file("/usr/share/zoneinfo/" + *zone))
      fail(exitUsage, "--tz takes a time zone from /usr/share/zoneinfo, such as Europe/Paris, not {}",
           quoteShort(*zone));
    ::setenv("TZ", zone->c_str(), 1);
  }
  auto range = parseOffsetRange(arguments.text("offset", ":"), wallClockMs(),
                                arguments.has("group") ? OffsetsOf::group : OffsetsOf::log);
  if (!range) fail(exitUsage, "--offset: {}", range.failure().message);
  return *range;
}

std::set<std::string> topicsOf(const Arguments& arguments) {
  std::set<std::string> words(arguments.positionals().begin(), arguments.positionals().end()), topics;
  words.insert(arguments.all("topic").begin(), arguments.all("topic").end());
  if (words.empty()) fail(exitUsage, "TOPIC is missing; usage: mq consume TOPIC...");
  if (!arguments.has("regex")) return words;
  RE2 pattern(fmt::format("({})", fmt::join(words, ")|(")), RE2::Quiet);
  if (!pattern.ok()) fail(exitUsage, "--regex: {}", pattern.error());
  Client client(clientOptions(arguments));
  for (auto metadata = client.metadata(nullptr); const auto& topic : metadata.topics) {
    if (topic.name && !topic.isInternal && RE2::FullMatch(*topic.name, pattern)) topics.insert(*topic.name);
  }
  if (topics.empty())
    fail(exitNotFound, "no topic matches {}; see: {}", fmt::join(words, " or "), client.suggest("topic list"));
  return topics;
}

PartitionsByTopic partitionsWanted(const Arguments& arguments, const std::set<std::string>& topics) {
  std::set<int32_t> wanted;
  for (const std::string& list : arguments.all("partition")) {
    for (const std::string& item : splitAt(list, ',')) {
      int64_t number = integerOf(item).value_or(-1);
      if (number < 0 || number > INT32_MAX)
        fail(exitUsage, "-p takes partition numbers such as 0 or 0,3, not {}", quoteShort(list));
      wanted.insert(static_cast<int32_t>(number));
    }
  }
  PartitionsByTopic byTopic;
  for (const std::string& topic : topics) byTopic[topic].assign(wanted.begin(), wanted.end());
  return byTopic;
}

// Like spansOf(). With -e it also says why a partition yields fewer records than the user may expect.
Spans spansWithWarnings(Client& client, const Arguments& arguments, const std::string& topic,
                        const std::vector<int32_t>& partitions, const Subscription& wanted) {
  const bool untilEnd = arguments.has("exit") || arguments.has("tail");
  std::map<int32_t, int64_t> watermarks;  // read first, so that new records do not pass for an open transaction
  if (untilEnd && !arguments.has("quiet") && !arguments.has("follow"))
    watermarks = listOffsets(client, topic, partitions, -1, Read::uncommitted);
  Spans spans = spansOf(client, topic, wanted.range, untilEnd, wanted.read, partitions);
  using Kind = OffsetPoint::Kind;
  const bool namesOffset = wanted.range.from.kind == Kind::absolute || wanted.range.from.kind == Kind::fromStart;
  const StoredOffsets none, &stored = wanted.range.from.kind == Kind::stored && wanted.stored ? *wanted.stored : none;
  std::vector<std::string> beyond, blocked;
  for (const auto& [index, end] : watermarks) {
    const PartitionBounds& span = spans[{topic, index}];
    if (namesOffset && span.from > end && span.from > span.to)
      beyond.push_back(fmt::format("{}-{} ends at offset {}, which is before {}", topic, index, end, span.from));
    else if (const auto group = stored.find({topic, index}); group != stored.end() && group->second.offset > end)
      beyond.push_back(fmt::format("{}-{} ends at offset {}, which is before the group's offset {}", topic, index, end,
                                   group->second.offset));
    else if (const auto note = hiddenByTransaction({topic, index}, wanted.range, span, end))
      blocked.push_back(*note + "; --read-uncommitted shows those records");
  }
  warnOfPartitions(beyond);
  warnOfPartitions(blocked);
  return spans;
}

// A leader that returns may take records before it is asked for its end. So after a long wait, a start that counts from
// the end counts from the first record at or after the command's start time. A short one trusts no producer's clock.
Spans startSpans(Client& first, const Arguments& arguments, const Subscription& wanted, LateSpans& late,
                 LateSpans::Needs needs) {
  using Kind = OffsetPoint::Kind;
  const OffsetPoint began{Kind::time, wallClockMs()}, from = wanted.range.from;
  const auto resolve = [arguments, wanted](Client& client, const auto& topic, const auto& partitions) {
    return spansWithWarnings(client, arguments, topic, partitions, wanted);
  };
  const auto resolveLate = [=, read = wanted.read](Client& client, const auto& topic, const auto& partitions) {
    Spans spans = resolve(client, topic, partitions);
    const bool wasLong = std::chrono::milliseconds(wallClockMs() - began.value) > client.timeout();
    if (!wasLong || (from.kind != Kind::end && from.kind != Kind::fromEnd)) return spans;
    printNote("{} was late at the start, so timestamps decide where the partitions {} begin", topic,
              fmt::join(partitions, ", "));
    for (auto& [at, log] : logRanges(client, topic, partitions, began, read)) {
      log->end = admin::offsetAt(began, *log);
      spans[at].from = std::min(spans[at].from, admin::offsetAt(from, *log));
    }
    return spans;
  };
  return late.start(first, partitionsWanted(arguments, wanted.topics), resolve, needs, resolveLate);
}

void findStartOfGroup(const Arguments& arguments, Subscription& wanted, LateSpans& late) {
  const bool isStored = wanted.range.from.kind == OffsetPoint::Kind::stored;
  if (isStored) wanted.reset = resetOfNewGroup(arguments);
  Client client(clientOptions(arguments));
  client.forEach(wanted.topics, [&](const std::string& topic) { partitionsOf(client, topic); });  // it must exist
  wanted.brokers = client.options().brokers;
  const bool hasEnd = wanted.range.to || arguments.has("exit");
  // Released scripts rely on a timeout that waits for the start in this protocol, and does not in the classic one.
  const bool awaitsStart = hasRecordTimeout(arguments) && arguments.text("protocol") == "consumer";
  if (isStored && wanted.reset != OffsetReset::latest && !hasEnd && !awaitsStart) return;
  // Before the ends, which other members cannot have passed by then.
  if (isStored && arguments.has("exit") && !arguments.has("quiet"))
    wanted.stored = storedOffsets(client, groupOf(arguments));
  Subscription resolved = wanted;
  if (wanted.reset == OffsetReset::latest) resolved.range.from = {OffsetPoint::Kind::end, 0};
  wanted.spans = startSpans(client, arguments, resolved, late, hasEnd ? LateSpans::Needs::any : LateSpans::Needs::none);
  try {  // after the start, which a slow coordinator must not move
    if (!isStored) wanted.stored = storedOffsets(client, groupOf(arguments));
  } catch (const CommandError& error) {
    if (isFinal(error)) throw;
  }
}

void consumeAlone(const Arguments& arguments, const Subscription& wanted, Reading& reading) {
  const auto tail = arguments.number("tail", 1, 10'000'000);
  const auto perPartition = arguments.number("per-partition", 1, INT64_MAX);
  const bool isUnbuffered = arguments.has("unbuffered");
  FetchOptions options = fetchOptions(arguments, wanted.read);
  options.client.showsRequests = arguments.has("verbose");
  options.byTime =
      arguments.has("order") ? choiceFlag(arguments, "order", {"offset", "time"}) == "time" : tail.has_value();

  LateSpans late;
  Fetcher source(options, {});
  const auto needs = options.byTime || tail ? LateSpans::Needs::all : LateSpans::Needs::any;
  Spans spans = startSpans(source.client(), arguments, wanted, late, needs);
  source.addWhenResolved(late, hasRecordTimeout(arguments));
  KJ_DEFER(warnOfUnread(source.unread()));
  Interrupts interrupts;
  if (tail) spans = lastRecords(options, spans, *tail, [&](const Record& record) { return reading.matches(record); });
  if (arguments.has("follow")) {
    for (auto& [at, bounds] : spans) bounds.to.reset();
  }
  for (const auto& [at, bounds] : spans) source.add(at, bounds);
  if (!arguments.has("partition") &&
      std::ranges::none_of(spans, [](const auto& span) { return span.second.to.has_value(); }))
    source.addNewPartitions();

  Output out;
  std::string text;
  std::map<TopicPartition, int64_t> counts;
  auto print = [&](const Record& record) {
    text.clear();
    if (!reading.take(record, text)) return;
    out.write(text);
    if (isUnbuffered) out.flush();
    if (!perPartition) return;
    TopicPartition at{std::string(record.topic), record.partition};
    if (++counts[at] == *perPartition) source.drop(at);
  };
  reading.run(source, print, [&] {
    // A reader that leaves when it has got everything has broken nothing.
    if (out.buffered() == 0 && !source.isDone()) endIfPipeIsClosed();
    out.flush();
  });
  out.flush();
}

int runConsume(const Arguments& given) {
  Arguments arguments = given;
  const bool isShared = settleShareFlags(arguments);
  checkFlags(arguments);
  if (arguments.has("count") && !arguments.has("follow")) arguments.set("exit", {""});
  if (arguments.has("count") && !arguments.has("commit")) arguments.set("no-commit", {""});  // nobody got the records
  Reading reading(arguments);
  if (isShared) {
    consumeInShareGroup(arguments, topicsOf(arguments), reading);
    return reading.end();
  }
  choiceFlag(arguments, "protocol", {"classic", "consumer", "share"});
  Subscription wanted{.range = rangeOf(arguments)};
  if (wanted.range.to && arguments.has("follow"))
    fail(exitUsage, "--follow cannot be combined with an --offset range that has an end");
  if (choiceFlag(arguments, "isolation", {"committed", "uncommitted", "read_committed", "read_uncommitted"})
          .ends_with("uncommitted") ||
      arguments.has("read-uncommitted"))
    wanted.read = Read::uncommitted;
  wanted.topics = topicsOf(arguments);
  if (LateSpans late; arguments.has("group")) {
    findStartOfGroup(arguments, wanted, late);
    consumeInGroup(arguments, wanted, late, reading);
  } else {
    consumeAlone(arguments, wanted, reading);
  }
  const bool hasEnd = arguments.has("exit") || wanted.range.to || (arguments.has("tail") && !arguments.has("follow"));
  if (hasEnd && reading.hasIdledOut())
    complain("warning: --idle-timeout passed before the end was reached, so the output may be incomplete");
  return reading.end();
}

}  // namespace

Command consumeCommand() {
  return {
      .path = "consume",
      .summary = "Print the records of a topic, alone or as a member of a group",
      .details =
          "Reads all partitions, or those given with -p, from the beginning and then waits for new records. -e stops "
          "at the end offsets as they are when the command starts. Each value is written to stdout, followed by a "
          "newline. On a terminal, control characters and invalid UTF-8 are escaped. Records of open and aborted "
          "transactions are not shown. Without -p or an end, partitions that are added later are read too. "
          "A partition whose leader is missing or silent does not hold up the others, except with --tail or --order "
          "time. "
          "Its start and end are resolved when the leader responds. There, a start of latest or -N counts from the "
          "first record whose timestamp is at or after the command's start.\n\n"
          "--offset takes FROM or FROM:TO, where TO is exclusive. Each is earliest (or start), latest (or end), an "
          "offset N, -N (before the end), +N (after the start) or @TIME. TIME is epoch seconds or milliseconds, a "
          "date, RFC 3339, or a duration before now such as -1h or -30m. If the range names offsets that were deleted, "
          "a warning says so.\n\n"
          "Each record is decoded (--decode), then must pass all filters, then --uniq-keys and --sample. -n counts the "
          "records that remain. If the filters match nothing, the exit code is 3. In a group, filtered records are "
          "committed too. --decode schema shows Avro, Protobuf and JSON records as JSON; see mq help schemas.\n\n"
          "With -g, the members of the group share the partitions. They start at the group's committed offsets "
          "(stored), or at the beginning if there are none; -X auto.offset.reset=latest or error on the command line "
          "changes that. "
          "--offset applies to the partitions that the member gets when it joins, unless another member commits there "
          "meanwhile. "
          "A partition that it takes over later continues at the committed offset. Records that stdout has taken are "
          "committed every second "
          "and on exit, also after a closed pipe, Ctrl-C or SIGTERM. So is the position in each partition, which "
          "includes the start that --offset chose, and markers and aborted records at the end. So --offset moves the "
          "group even if the run fails before its first record; --no-commit prevents that. A record that is still in a "
          "pipe is not committed, and the command waits for the reader before it exits. A commit shows that the next "
          "program has read the record, not that it has processed it. If that matters, use --exec, or --no-commit and "
          "mq group import.\n\n"
          "--exec runs a shell command for each batch. The command gets the records on stdin, formatted as they would "
          "be on stdout. MQ_TOPIC, MQ_PARTITION, MQ_OFFSET and MQ_KEY describe the first record; MQ_KEY is unset if "
          "the key is null, contains a NUL byte or exceeds 100 kB. A batch holds the available records of one "
          "partition and does not wait to fill up. Exit code 0 commits the batch. Exit code 75 retries it with a "
          "growing delay. Any other code stops the consumer with exit code 1 before the batch is committed. A record "
          "may be delivered again after a crash or a rebalance, so the command should be idempotent.\n\n"
          "With --share, the topic is a work queue: any number of workers read the same partitions, and each record "
          "goes to one of them. A record is accepted once it has been read from stdout. --exec runs one command for "
          "each record, and also sets MQ_DELIVERY_COUNT. Exit code 0 accepts the record, 75 or a signal releases it "
          "for another attempt, and any other code rejects it. With --on-error stop, such a code releases the record "
          "and stops the worker. 126 and 127 mean that the shell cannot run a program; they release the record, and "
          "stop the worker unless the command runs for other records. The command gets "
          "a newline after the value, so binary jobs need --raw. -e stops when the group has finished all records that "
          "existed at the start. "
          "See mq-queues(7).",
      .positionals = {{.name = "TOPIC", .help = "one or more topics to read", .required = false, .repeats = true}},
      .flags = withKafkaFlags(withRecordStyleFlags(withFilterFlags({
          {.name = "topic", .shortNames = "t", .value = "TOPIC", .help = "same as a TOPIC argument", .repeats = true},
          {.name = "regex",
           .shortNames = "r",
           .help = "each TOPIC is a regular expression for whole names, matched once at startup"},
          {.name = "partition",
           .shortNames = "p",
           .value = "N,...",
           .help = "read only these partitions",
           .repeats = true},
          {.name = "offset",
           .shortNames = "o",
           .value = "RANGE",
           .help = "where to start and stop (default earliest; with -g, stored)"},
          {.name = "from-beginning",
           .help = "start at the earliest offset; with -g, only where no offset is committed (the default)"},
          {.name = "exit", .shortNames = "e", .help = "stop at the end of each partition"},
          {.name = "number", .shortNames = "nc", .value = "N", .help = "stop after N records"},
          {.name = "per-partition", .value = "N", .help = "print at most N records of each partition"},
          {.name = "tail",
           .value = "N",
           .help = "print the last N matching records of all partitions, merged by timestamp"},
          {.name = "follow", .help = "keep waiting for new records, also with --tail or --count"},
          {.name = "order",
           .value = "offset|time",
           .help = "time: merge the partitions by timestamp; each partition stays in offset order"},
          {.name = "tz", .value = "ZONE", .help = "time zone of the dates in --offset (default: local)"},
          {.name = "timeout",
           .value = "TIME",
           .help = "exit with code 3 if no record is printed for this long: 500ms, 5s (a bare number is ms)"},
          {.name = "idle-timeout",
           .value = "TIME",
           .help = "stop normally if no record arrives for this long (a bare number is ms); warns if -e has not "
                   "reached the end"},
          {.name = "isolation",
           .value = "committed|uncommitted",
           .help = "uncommitted also reads open and aborted transactions (default committed)"},
          {.name = "read-uncommitted", .help = "same as --isolation uncommitted"},
          {.name = "control", .help = "also print transaction markers; -J shows commit or abort"},
          {.name = "rack", .value = "RACK", .help = "fetch from a replica in this rack if the broker offers one"},
          {.name = "count", .help = "read to the end and print only the number of records"},
          {.name = "uniq-keys", .help = "print only the first record of each key; all keys are kept in memory"},
          {.name = "sample", .value = "1/N", .help = "print only the first of every N records"},
          {.name = "decode",
           .value = "k=TYPE,v=TYPE",
           .help = "decode keys or values as string, hex, base64, json, int32be (uint16le, ...), pack:LAYOUT, or with "
                   "a plugin such as schema",
           .repeats = true},
          {.name = "set",
           .value = "KEY=VALUE",
           .help = "a setting of the decoder plugin, such as registry.url=URL",
           .repeats = true},
          {.name = "config", .value = "FILE", .help = "take the settings of the decoder plugin from this mq.toml"},
          {.name = "plugin-dir", .value = "DIR", .help = "the directory of the decoder plugin"},
          {.name = "dump",
           .value = "DIR",
           .help = "write each record to DIR/TOPIC-PARTITION-OFFSET; - writes them to stdout, ended by NUL bytes"},
          {.name = "rate", .value = "N", .help = "maximum records per second: 0.5, 20k"},
          {.name = "unbuffered", .shortNames = "u", .help = "flush stdout after each record"},
          {.name = "quiet", .shortNames = "q", .help = "print only errors on stderr"},
          kProgress,
          {.name = "group", .shortNames = "g", .value = "GROUP", .help = "read as a member of this consumer group"},
          {.name = "protocol",
           .value = "classic|consumer|share",
           .help = "the group protocol; consumer is KIP-848, share is KIP-932 (default classic)"},
          {.name = "share",
           .value = "GROUP",
           .help = "read as a worker of this share group; same as -g GROUP --protocol share"},
          {.name = "jobs",
           .value = "N",
           .help = "in a share group, run up to N commands of --exec at once (default 1)"},
          {.name = "instance",
           .value = "ID",
           .help = "static member id: the member keeps its partitions if it restarts within the session timeout"},
          {.name = "commit", .help = "commit the delivered records (the default, except with --count)"},
          {.name = "no-commit", .help = "start at the group's offsets but do not commit"},
          {.name = "exec",
           .value = "CMD",
           .help = "run this shell command for each batch; exit code 0 commits the batch"},
          {.name = "batch", .value = "N", .help = "maximum records per run of --exec (default 1)"},
          {.name = "on-error",
           .value = "stop|skip",
           .help = "when --exec or decoding fails: stop, or log the offsets and continue (default stop, but a "
                   "share worker goes on after --exec fails)"},
      }))),
      .examples = {{"mq consume orders -o -10 -e", "print the last ten records of each partition"},
                   {"mq consume orders -o @-10m:end -J | jq -r .value", "print the last ten minutes and exit"},
                   {"mq consume orders --tail 5 -f '%p %o %k %v\\n'", "print the five newest records of the topic"},
                   {"mq consume orders --grep '^test' --not --count", "count the values that do not start with test"},
                   {"mq consume blobs -p 0 -e --raw | tar x", "read back binary data that was written with --chunk"},
                   {"mq consume -g billing orders --exec ./charge", "commit each order when ./charge exits with 0"},
                   {"mq consume -g billing orders -n 1000 --no-commit -J > batch.jsonl",
                    "read now and commit later; see mq group import"}},
      .run = runConsume};
}

}  // namespace mq::cli
