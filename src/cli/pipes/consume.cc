// `mq consume`: records of a topic's partitions to stdout. The bounds are pinned before the first record; the end of a
// partition is reached by position, so a tail of markers, aborted or compacted records holds nobody up.
#include <re2/re2.h>

#include <algorithm>
#include <filesystem>

#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/pipes/group_consume.h"
#include "cli/pipes/library_reader.h"

namespace mq::cli {
namespace {

void checkFlags(const Arguments& arguments) {
  for (std::string_view flag : {"exec", "batch", "commit", "no-commit", "instance", "protocol"}) {
    if (arguments.has(flag) && !arguments.has("group")) fail(exitUsage, "--{} needs a group: -g GROUP", flag);
  }
  if (arguments.has("group") && arguments.has("partition"))
    fail(exitUsage, "-p does not go with -g: the group gives each member its partitions");
  for (std::string_view flag : {"tail", "order", "per-partition"}) atMostOneOf(arguments, {"group", flag});
  for (std::string_view flag : {"exec", "commit"}) atMostOneOf(arguments, {flag, "no-commit"});
  atMostOneOf(arguments, {"exit", "follow"});
  atMostOneOf(arguments, {"isolation", "read-uncommitted"});
  if (arguments.has("batch") && !arguments.has("exec")) fail(exitUsage, "--batch belongs to --exec");
  if (arguments.text("group") == "") fail(exitUsage, "-g takes the name of a group");
}

OffsetRange rangeOf(const Arguments& arguments) {
  if (auto zone = arguments.text("tz")) {
    // The C library takes a zone that it does not know for UTC.
    if (*zone != "UTC" && !std::filesystem::is_regular_file("/usr/share/zoneinfo/" + *zone))
      fail(exitUsage, "--tz takes a zone of /usr/share/zoneinfo, such as Europe/Paris, not '{}'", *zone);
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

std::vector<int32_t> partitionsWanted(const Arguments& arguments) {
  std::set<int32_t> wanted;
  for (const std::string& list : arguments.all("partition")) {
    for (const std::string& item : splitAt(list, ',')) {
      int64_t number = integerOf(item).value_or(-1);
      if (number < 0 || number > INT32_MAX)
        fail(exitUsage, "-p takes partition numbers such as 0 or 0,3, not '{}'", list);
      wanted.insert(static_cast<int32_t>(number));
    }
  }
  return {wanted.begin(), wanted.end()};
}

// Whether librdkafka reads, which shows neither batches nor markers and takes partitions in an order of its own.
bool usesLibrary(const Arguments& arguments, const Reading& reading) {
  const bool isClassic = choiceFlag(arguments, "protocol", {"classic", "consumer"}) == "classic";
  const bool needsBatches = reading.needsBatches() || arguments.has("control");
  if (arguments.has("group") && isClassic) {
    if (needsBatches) fail(exitUsage, "in a group, --control and the fields of batches need --protocol consumer");
    return true;
  }
  const bool isAskedFor =
      !std::ranges::all_of(arguments.all("property"), isSecurityProperty) || (arguments.has("rack") && isClassic);
  if (isClassic && !needsBatches && !arguments.has("tail") && arguments.text("order") != "time") return isAskedFor;
  if (isAskedFor && !arguments.has("quiet"))
    complain("librdkafka cannot read in this way, so its properties and --rack are not used");
  return false;
}

void consumeAlone(const Arguments& arguments, const Subscription& wanted, Reading& reading, bool byLibrary) {
  const auto tail = arguments.number("tail", 1, 10'000'000);
  const auto perPartition = arguments.number("per-partition", 1, INT64_MAX);
  const bool isUnbuffered = arguments.has("unbuffered");
  FetchOptions options{
      .client = clientOptions(arguments), .read = wanted.read, .withControl = arguments.has("control")};
  options.client.showsRequests = arguments.has("verbose");
  options.byTime =
      arguments.has("order") ? choiceFlag(arguments, "order", {"offset", "time"}) == "time" : tail.has_value();

  Spans spans;
  for (Client client(options.client); const std::string& topic : wanted.topics)
    spans.merge(
        spansOf(client, topic, wanted.range, arguments.has("exit") || tail, wanted.read, partitionsWanted(arguments)));
  Interrupts interrupts;
  if (tail) spans = lastRecords(options, spans, *tail, [&](const Record& record) { return reading.matches(record); });
  if (arguments.has("follow")) {
    for (auto& [at, bounds] : spans) bounds.to.reset();
  }
  std::unique_ptr<PartitionSource> source =
      byLibrary ? libraryReader(arguments, spans, wanted.read) : std::make_unique<Fetcher>(options, spans);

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
    if (++counts[at] == *perPartition) source->drop(at);
  };
  reading.run(*source, print, [&] {
    // A reader that leaves when it has got everything has broken nothing.
    if (out.buffered() == 0 && !source->isDone()) endIfPipeIsClosed();
    out.flush();
  });
  out.flush();
}

int runConsume(const Arguments& given) {
  Arguments arguments = given;
  checkFlags(arguments);
  if (arguments.has("count") && !arguments.has("follow")) arguments.set("exit", {""});
  if (arguments.has("count") && !arguments.has("commit")) arguments.set("no-commit", {""});  // nobody got the records
  Reading reading(arguments);
  const bool byLibrary = usesLibrary(arguments, reading);
  Subscription wanted{.range = rangeOf(arguments)};
  if (wanted.range.to && arguments.has("follow")) fail(exitUsage, "--follow contradicts the end that --offset gives");
  if (choiceFlag(arguments, "isolation", {"committed", "uncommitted", "read_committed", "read_uncommitted"})
          .ends_with("uncommitted") ||
      arguments.has("read-uncommitted"))
    wanted.read = Read::uncommitted;
  wanted.topics = topicsOf(arguments);
  arguments.has("group") ? consumeInGroup(arguments, wanted, reading)
                         : consumeAlone(arguments, wanted, reading, byLibrary);
  return reading.end();
}

}  // namespace

Command consumeCommand() {
  return {
      .path = "consume",
      .summary = "Print the records of a topic, alone or as a member of a group",
      .details =
          "Reads all partitions, or those of -p, from the start and follows; -e stops at the end as it is when the "
          "command starts. Values go to "
          "stdout, each with a newline behind it; on a terminal non-printing bytes are escaped. Records of open and "
          "aborted transactions are not shown.\n\n"
          "--offset FROM or FROM:TO, TO exclusive: start, end, N, -N (before the end), +N (behind the start), @TIME, "
          "where TIME is epoch seconds or "
          "milliseconds, a date, RFC 3339, or -1h, -30m: from then on.\n\n"
          "A record is decoded (--decode), then has to pass all filters, then --uniq-keys and --sample; -n counts what "
          "is left. When filters leave nothing the exit code is 3. In a group, what is left out is committed too.\n\n"
          "With -g the members of the group share the partitions of the topics and begin where the group has stopped "
          "(stored), which is the start when it has committed nothing. Committed, once a second and at the end, is "
          "what "
          "stdout has taken with all its bytes, also on a closed pipe, Ctrl-C and SIGTERM. A commit proves delivery to "
          "the pipe only: not that its reader has done anything with it. Where that matters use --exec, or --no-commit "
          "and mq group import.\n\n"
          "--exec runs a shell command for each batch, with the values on stdin (framed as they would be on stdout) "
          "and "
          "MQ_TOPIC, MQ_PARTITION, MQ_OFFSET and MQ_KEY of the first record set; MQ_KEY is missing for a null key and "
          "for one with a NUL byte or over 100 kB. A batch is of one partition and not waited for: it has what is "
          "there. Exit code 0 "
          "commits; 75 runs it again, after a while that grows; anything else stops uncommitted with exit code 1. A "
          "record may be handed over again after a crash or a rebalance, so the command should be able to meet it "
          "twice.",
      .positionals = {{.name = "TOPIC", .help = "one or more", .required = false, .repeats = true}},
      .flags = withKafkaFlags(withRecordStyleFlags(withFilterFlags({
          {.name = "topic", .shortNames = "t", .value = "TOPIC", .help = "the same as the argument", .repeats = true},
          {.name = "regex",
           .shortNames = "r",
           .help = "each TOPIC is an expression for whole names, matched at the start"},
          {.name = "partition", .shortNames = "p", .value = "N,...", .help = "only these partitions", .repeats = true},
          {.name = "offset",
           .shortNames = "o",
           .value = "RANGE",
           .help = "where to begin and stop (default start, with -g stored)"},
          {.name = "exit", .shortNames = "e", .help = "stop at the end"},
          {.name = "number", .shortNames = "nc", .value = "N", .help = "stop after N records"},
          {.name = "per-partition", .value = "N", .help = "at most N records of each partition"},
          {.name = "tail", .value = "N", .help = "the last N records that match, of all partitions together by time"},
          {.name = "follow", .help = "wait for new records, also after --tail and with --count"},
          {.name = "order", .value = "offset|time", .help = "time merges the partitions; each keeps its own order"},
          {.name = "tz", .value = "ZONE", .help = "of the dates in --offset (default: local)"},
          {.name = "timeout",
           .value = "TIME",
           .help = "stop with exit code 3 when nothing was shown for so long: 500ms, 5s"},
          {.name = "idle-timeout", .value = "TIME", .help = "stop, as at the end, when nothing arrived for so long"},
          {.name = "isolation",
           .value = "committed|uncommitted",
           .help = "uncommitted: also open and aborted transactions"},
          {.name = "read-uncommitted", .help = "--isolation uncommitted"},
          {.name = "control", .help = "also the markers that end transactions; -J names them"},
          {.name = "rack", .value = "RACK", .help = "read from a replica in this rack where the broker offers one"},
          {.name = "count", .help = "read to the end and print only the number of records"},
          {.name = "uniq-keys", .help = "only the first record of each key; the keys are kept in memory"},
          {.name = "sample", .value = "1/N", .help = "only the first of every N records"},
          {.name = "decode",
           .value = "k=TYPE,v=TYPE",
           .help = "string, hex, base64, json, int32be (uint16le, ...) or pack:LAYOUT",
           .repeats = true},
          {.name = "dump",
           .value = "DIR",
           .help = "a file TOPIC-PARTITION-OFFSET for each record; - is stdout with NUL bytes"},
          {.name = "rate", .value = "N", .help = "at most so many records a second: 0.5, 20k"},
          {.name = "unbuffered", .shortNames = "u", .help = "one write for each record"},
          {.name = "quiet", .shortNames = "q", .help = "nothing on stderr but errors"},
          kProgress,
          {.name = "group", .shortNames = "g", .value = "GROUP", .help = "read as a member of this group"},
          {.name = "protocol", .value = "classic|consumer", .help = "of the group (default classic)"},
          {.name = "instance",
           .value = "ID",
           .help = "a static member: it keeps its partitions over a restart that is shorter than its session"},
          {.name = "commit", .help = "commit what was delivered (the default, but for --count)"},
          {.name = "no-commit", .help = "read from where the group is and leave it there"},
          {.name = "exec", .value = "CMD", .help = "run this for each batch; its exit code decides the commit"},
          {.name = "batch", .value = "N", .help = "records for one run of --exec, at most (default 1)"},
          {.name = "on-error",
           .value = "stop|skip",
           .help = "when --exec or decoding fails: stop, or log the offsets and go on (default stop)"},
      }))),
      .examples = {{"mq consume orders -o -10 -e", "the last ten records of each partition"},
                   {"mq consume orders -o @-10m:end -J | jq -r .value", "ten minutes, ends by itself"},
                   {"mq consume orders --tail 5 -f '%p %o %k %v\\n'", "the newest five of the topic"},
                   {"mq consume orders --grep '^test' --not --count", "how many values do not begin with test"},
                   {"mq consume blobs -p 0 -e --raw | tar x", "what mq produce --chunk wrote"},
                   {"mq consume -g billing orders --exec ./charge", "each order is committed when charge ends with 0"},
                   {"mq consume -g billing orders -n 1000 --no-commit -J > batch.jsonl",
                    "for a commit by hand, see mq group import"}},
      .run = runConsume};
}

}  // namespace mq::cli
