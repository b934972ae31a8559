// The command line of `mq kcat`, and its configuration.
#include "cli/kcat/kcat.h"

#include <getopt.h>
#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>

#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "version.h"

namespace mq::cli {
namespace {

// By getopt(), as kcat does it, out of the row. The answer is the letter of the mode that was given last, or 0.
char parseWords(std::vector<std::string> words, Kcat& kcat) {
  const std::vector<Flag>& flags = kcat.arguments.command().flags;
  std::string letters = ":";
  std::vector<option> options;
  for (const Flag& flag : flags) {
    letters.append(flag.shortNames).append(flag.value.empty() ? "" : ":");
    options.push_back(
        {flag.name.data(), flag.value.empty() ? no_argument : required_argument, nullptr, flag.shortNames[0]});
  }
  options.emplace_back();
  words.insert(words.begin(), "kcat");
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  char mode = 0;
  for (int letter; (letter = getopt_long(static_cast<int>(argv.size()), argv.data(), letters.c_str(), options.data(),
                                         nullptr)) != -1;) {
    auto flag = std::ranges::find(flags, letter, [](const Flag& row) { return row.shortNames[0]; });
    if (flag == flags.end()) {
      fail(exitUsage, "{} {}; 'mq kcat --help' lists the options",
           optopt ? fmt::format("-{:c}", static_cast<char>(optopt)) : argv[optind - 1],
           letter == ':' ? "needs a value" : "is no option");
    }
    std::vector<std::string> values = kcat.arguments.all(flag->name);
    values.push_back(optarg ? optarg : "");
    kcat.arguments.set(flag->name, values);
    if (std::string_view("CPLQG").contains(flag->shortNames)) mode = flag->shortNames[0];
    kcat.verbosity = letter == 'q' ? 0 : kcat.verbosity + (letter == 'v');
  }
  kcat.words.assign(argv.begin() + optind, argv.end());
  if (mode != 'G') kcat.arguments.set("group", {});
  return mode;
}

void set(Kcat& kcat, const std::string& key, const std::string& value) {
  constexpr std::string_view kPrefix = "topic.";  // optional before properties of topics, and part of some other names
  if (rd_kafka_conf_set(kcat.conf.get(), key.c_str(), value.c_str(), nullptr, 0) != RD_KAFKA_CONF_OK)
    setProperty(kcat.conf.get(), key.starts_with(kPrefix) ? key.substr(kPrefix.size()) : key, value);
}

void readConfigFile(Kcat& kcat, const std::string& path) {
  kcat.tell("Reading configuration from file " + path, kcat.arguments.has("config") ? 1 : 3);
  for (int number = 0; const std::string& line : splitAt(readSmallFile(path), '\n')) {
    ++number;
    std::string key, value, user, password;
    if (RE2::FullMatch(line, R"(\s*(#\C*)?)")) continue;
    if (!RE2::FullMatch(line, R"(\s*([^=]+)=(\C*?)\s*)", &key, &value))
      fail(exitUsage, "{}:{}: not KEY=VALUE", path, number);
    if (key == "sasl.jaas.config" &&
        RE2::PartialMatch(value, R"re(username="([^"]*)"\s+password="([^"]*)")re", &user, &password)) {
      set(kcat, "sasl.username", user);  // files that are shared with Java's tools
      set(kcat, "sasl.password", password);
    } else {
      set(kcat, key, value);
    }
  }
}

std::vector<std::string> configFiles(const Arguments& arguments) {
  if (arguments.has("config")) return arguments.all("config");
  for (const char* variable : {"KCAT_CONFIG", "KAFKACAT_CONFIG"}) {
    if (const char* path = std::getenv(variable)) return {path};
  }
  for (const char* home = std::getenv("HOME"); const char* name : {"kcat", "kafkacat"}) {
    std::string path = fmt::format("{}/.config/{}.conf", home ? home : "", name);
    if (::access(path.c_str(), R_OK) == 0) return {path};
  }
  return {};
}

// False: -X has asked for a listing, and that was all.
bool configure(Kcat& kcat) {
  for (const std::string& path : configFiles(kcat.arguments)) {
    if (path != "-") readConfigFile(kcat, path);
  }
  for (auto [flag, key] : {std::pair{"compression", "compression.codec"}, {"debug", "debug"}, {"group", "group.id"}}) {
    if (auto value = kcat.arguments.text(flag)) set(kcat, key, *value);
  }
  const auto& properties = kcat.arguments.all("property");
  for (const std::string& text : properties) {
    if (text == "list" || text == "help") return rd_kafka_conf_properties_show(stdout), false;
    if (text == "dump") continue;
    auto [key, value] = keyValue(text, "-X");
    set(kcat, key, value);
  }
  if (auto brokers = kcat.arguments.text("brokers")) set(kcat, "bootstrap.servers", *brokers);
  if (std::ranges::count(properties, "dump") == 0) return true;

  size_t count = 0;
  auto print = [&](std::string_view title, const char** items) {
    fmt::print("# {} config\n", title);
    for (size_t i = 0; i < count; i += 2) fmt::print("{} = {}\n", items[i], items[i + 1]);
    fmt::print("\n");
    rd_kafka_conf_dump_free(items, count);
  };
  print("Global", rd_kafka_conf_dump(kcat.conf.get(), &count));
  print("Topic", rd_kafka_topic_conf_dump(rd_kafka_conf_get_default_topic_conf(kcat.conf.get()), &count));
  return false;
}

int runMode(const Arguments& unparsed) {
  Kcat kcat{.arguments = Arguments(unparsed.command()), .conf = Conf(rd_kafka_conf_new())};
  rd_kafka_conf_set_default_topic_conf(kcat.conf.get(), rd_kafka_topic_conf_new());
  char mode = parseWords(unparsed.positionals(), kcat);
  if (kcat.arguments.has("version"))
    return printLine(fmt::format("mq {} as kcat\nVersion 1.7.1 (JSON, Transactions, IncrementalAssign, librdkafka {})",
                                 MQ_VERSION, rd_kafka_version_str()));
  if (!configure(kcat)) return exitDone;
  if (!propertyOf(kcat.conf.get(), "metadata.broker.list")) fail(exitUsage, "-b HOST:PORT is missing");
  if (kcat.verbosity == 0 && !kcat.arguments.has("debug")) rd_kafka_conf_set_log_cb(kcat.conf.get(), nullptr);
  if (!mode) {
    mode = ::isatty(STDIN_FILENO) ? 'C' : 'P';
    kcat.tell(fmt::format("Auto-selecting {} mode (use -P or -C to override)", mode == 'C' ? "Consumer" : "Producer"));
  }
  if (!kcat.words.empty() && mode != 'P' && mode != 'G')
    fail(exitUsage, "'{}': only -P takes files and only -G topics", kcat.words[0]);
  if (kcat.arguments.has("unpack") && mode != 'C' && mode != 'G') fail(exitUsage, "-s belongs to -C and -G");
  return (mode == 'P' ? kcatProduce : mode == 'L' ? kcatList : mode == 'Q' ? kcatQuery : kcatConsume)(kcat);
}

int runKcat(const Arguments& unparsed) {
  try {
    return runMode(unparsed);
  } catch (const CommandError& error) {
    if (error.message.empty()) throw;
    fmt::print(stderr, "% ERROR: {}\n", oneLine(error.message));
    return exitFailed;  // the only one that kcat has
  }
}

}  // namespace

int64_t Kcat::number(std::string_view flag, int64_t otherwise) const {
  return arguments.has(flag) ? std::strtoll(arguments.text(flag)->c_str(), nullptr, 10) : otherwise;
}

int Kcat::timeoutMs() const {
  double seconds = std::strtod(arguments.text("timeout", "5").c_str(), nullptr);
  return seconds > 0 ? static_cast<int>(std::min(seconds, 86'400.0) * 1000) : 1;
}

std::string Kcat::topic() const {
  if (!arguments.has("topic")) fail(exitUsage, "-t TOPIC is missing");
  return *arguments.text("topic");
}

void Kcat::tell(const std::string& line, int level) const {
  if (verbosity >= level) std::fprintf(stderr, "%% %s\n", line.c_str());
}

Command kcatCommand() {
  return {
      .path = "kcat",
      .summary = "Stand in for kcat 1.7.1",
      .details =
          "With kcat's letters, outputs, exit codes (0 or 1), configuration file and defaults: its partitioner is not "
          "Java's, and it drops empty lines. A link to mq that is named kcat or kafkacat does the same. Without a mode "
          "it consumes when stdin is a terminal and produces otherwise.\n\n"
          "On purpose it differs in this: \\0 in a delimiter or format is a NUL byte; bytes that are not UTF-8 are "
          "{\"base64\":\"...\"} in -J, so that every line "
          "is JSON; a closed pipe ends it silently with 141; only what stdout has taken is committed; the command line "
          "always wins over a configuration file; errors have other words. As in Debian's kcat there is no Avro.",
      .positionals = {{.name = "WORD",
                       .help = "-P: files, each one record; -G: topics, or expressions that begin with ^",
                       .required = false,
                       .repeats = true}},
      .flags =
          {
              {"consume", "C", "", "mode: records to stdout"},
              {"produce", "P", "", "mode: records from stdin or files"},
              {"list", "L", "", "mode: brokers, topics and partitions"},
              {"query", "Q", "", "mode: the offset of each -t TOPIC:PARTITION:MS"},
              {"group", "G", "GROUP", "mode: consume as a member"},
              {"brokers", "b", "HOST:PORT,...", "where to ask first"},
              {"topic", "t", "TOPIC", "the topic"},
              {"partition", "p", "N", "only this one"},
              {"offset", "o", "OFFSET", "beginning, end, stored, N, -N, s@MS (from), e@MS (up to)", true},
              {"exit", "e", "", "stop at the end"},
              {"count", "c", "N", "stop after N records"},
              {"delimiter", "D", "TEXT", "between records (default \\n)"},
              {"key-delimiter", "K", "TEXT", "between key and value"},
              {"format", "f", "FORMAT",
               "%t topic, %p partition, %o offset, %T time, %h headers, %k key, %s value, %K %S %R their sizes"},
              {"json", "J", "", "JSON in kcat's shape"},
              {"unpack", "s", "[key=|value=]LAYOUT",
               "binary numbers as text (mq help format); as in kcat, < has no effect", true},
              {"null", "Z", "", "empty is sent as null, and printed as NULL"},
              {"unbuffered", "u", "", "one write for each record"},
              {"offsets", "O", "", "without effect, as in kcat 1.7.1"},
              {"key", "k", "TEXT", "of records that have none"},
              {"header", "H", "NAME[=VALUE]", "added to every record", true},
              {"lines", "l", "", "split the one file as stdin is"},
              {"tee", "T", "", "copy what is sent to stdout"},
              {"compression", "z", "CODEC", "gzip, snappy, lz4 or zstd"},
              {"property", "X", "KEY=VALUE",
               "of librdkafka; also list and dump. With transactional.id all is one transaction", true},
              {"config", "F", "FILE", "of properties (default $KCAT_CONFIG, ~/.config/kcat.conf; - is none)"},
              {"timeout", "m", "SECONDS", "for metadata and transactions (default 5)"},
              {"keep-going", "E", "", "wait when all brokers are down"},
              {"debug", "d", "WHAT,...", "logs of librdkafka: broker, protocol, all"},
              {"quiet", "q", "", "only errors on stderr"},
              {"verbose", "v", "", "more on stderr"},
              {"version", "V", "", "print the version"},
          },
      .examples = {{"mq kcat -b \"$MQ_BROKERS\" -L", "what the cluster has"},
                   {"mq kcat -b \"$MQ_BROKERS\" -C -t orders -e -f '%o %T %s\\n'", "offset, time and value"}},
      .run = runKcat};
}

}  // namespace mq::cli
