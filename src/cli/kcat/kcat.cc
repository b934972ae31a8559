// The command line of `mq kcat`, and its configuration.
#include "cli/kcat/kcat.h"

#include <getopt.h>
#include <unistd.h>

#include <algorithm>

#include "base/escape.h"
#include "base/units.h"
#include "cli/client/admin.h"
#include "cli/client/client_properties.h"
#include "cli/client/library_gate.h"
#include "cli/client/library_kerberos.h"
#include "cli/client/tls_properties.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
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
    if (!flag.aliases.empty()) options.push_back({flag.aliases.data(), required_argument, nullptr, flag.shortNames[0]});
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
           letter == ':' ? "needs a value" : "is not a known option");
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
  kcat.security.take(key, value);
  // A librdkafka with OIDC accepts the properties of a token, but mq fetches the token.
  if (isTokenProperty(key) ||
      rd_kafka_conf_set(kcat.conf.get(), key.c_str(), value.c_str(), nullptr, 0) != RD_KAFKA_CONF_OK)
    setProperty(kcat.conf.get(), key.starts_with(kPrefix) ? key.substr(kPrefix.size()) : key, value);
}

void readConfigFile(Kcat& kcat, const std::string& path) {
  kcat.tell("Reading configuration from file " + path, kcat.arguments.has("config") ? 1 : 3);
  const ClientProperties file =
      readClientProperties(path, PropertySyntax::librdkafka, {.produces = true, .consumes = true});
  for (const JavaProperty& entry : file.entries) {
    try {
      set(kcat, entry.key, entry.value);
    } catch (const CommandError& error) {
      fail(error.exitCode, "{}:{}: {}", path, entry.line, error.message);
    }
  }
  if (!file.unused.empty()) kcat.tell(fmt::format("{}: not used: {}", path, fmt::join(file.unused, ", ")), 0);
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
  if (kcat.arguments.has("version")) {
    fmt::print("mq {} as kcat\nVersion 1.7.1 (JSON, Transactions, IncrementalAssign, librdkafka {})\n", MQ_VERSION,
               rd_kafka_version_str());
    return exitDone;
  }
  if (!configure(kcat)) return exitDone;
  if (!propertyOf(kcat.conf.get(), "metadata.broker.list")) fail(exitUsage, "-b HOST:PORT is missing");
  configureLibraryTls(kcat.security, kcat.conf.get());
  configureLibraryKerberos(kcat.security, kcat.conf.get(), std::chrono::milliseconds(kcat.timeoutMs()));
  if (kcat.verbosity == 0 && !kcat.arguments.has("debug")) rd_kafka_conf_set_log_cb(kcat.conf.get(), nullptr);
  if (!mode) {
    mode = ::isatty(STDIN_FILENO) ? 'C' : 'P';
    kcat.tell(fmt::format("Auto-selecting {} mode (use -P or -C to override)", mode == 'C' ? "Consumer" : "Producer"));
  }
  if (!kcat.words.empty() && mode != 'P' && mode != 'G')
    fail(exitUsage, "unexpected argument {}: only -P (files) and -G (topics) take arguments",
         quoteShort(kcat.words[0]));
  if (kcat.arguments.has("unpack") && mode != 'C' && mode != 'G') fail(exitUsage, "-s needs -C or -G");
  // -L only prints what a bootstrap broker says.
  if (mode == 'L') {
    std::ignore = bootstrapAddresses(kcat.conf.get());
  } else {
    installLibraryGate(kcat.conf.get(), {.clientId = propertyOf(kcat.conf.get(), "client.id").value_or("mq"),
                                         .security = kcat.security});
    startLearningCluster();
  }
  KJ_DEFER(abandonAddressChecks());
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
  const std::string text = arguments.text("timeout", "5");
  const auto ms = parseMilliseconds(text, TimeUnit::seconds);
  const double seconds = ms ? static_cast<double>(*ms) / 1000 : std::strtod(text.c_str(), nullptr);  // as kcat reads it
  return seconds > 0 ? static_cast<int>(std::min(seconds, 86'400.0) * 1000) : 1;
}

std::string Kcat::topic() const {
  if (!arguments.has("topic")) fail(exitUsage, "-t TOPIC is missing");
  return *arguments.text("topic");
}

void Kcat::tell(const std::string& line, int level) const {
  if (verbosity >= level) std::fprintf(stderr, "%% %s\n", escapeText(line).c_str());
}

Command kcatCommand() {
  return {
      .path = "kcat",
      .summary = "Run as a drop-in replacement for kcat 1.7.1",
      .details =
          "Uses kcat's options, output formats, exit codes (0 or 1), configuration file and defaults. As in kcat, the "
          "partitioner differs from the Java producer's, and empty lines are dropped. A link to the executable that is "
          "named kcat or kafkacat runs this command. Without a mode, it consumes if stdin is a terminal and produces "
          "otherwise.\n\n"
          "These differences from kcat are deliberate. \\0 in a delimiter or format is a NUL byte. -J writes bytes "
          "that are not UTF-8 as {\"base64\":\"...\"}, so that every line is valid JSON. Control characters in records "
          "are escaped when stdout is a terminal. A closed pipe ends the command silently with exit code 141. Only "
          "records that were read from the pipe are committed, so it waits for the reader before it exits. The command "
          "line always overrides the configuration "
          "file, which may also use the Java client's property names. Error messages are worded differently. Like "
          "Debian's kcat, it does not support Avro.",
      .positionals =
          {{.name = "WORD",
            .help =
                "with -P: files, each sent as one record; with -G: topics, or regular expressions that start with ^",
            .required = false,
            .repeats = true}},
      .flags =
          {
              {"consume", "C", "", "mode: consume records to stdout"},
              {"produce", "P", "", "mode: produce records from stdin or files"},
              {"list", "L", "", "mode: list brokers, topics and partitions"},
              {"query", "Q", "", "mode: look up the offset for each -t TOPIC:PARTITION:MS"},
              {"group", "G", "GROUP", "mode: consume as a member of this group"},
              {"brokers", "b", "HOST:PORT,...", "bootstrap brokers"},
              {"topic", "t", "TOPIC", "the topic to use"},
              {"partition", "p", "N", "use only this partition"},
              {"offset", "o", "OFFSET",
               "start at beginning (earliest), end (latest), stored, N, -N or s@MS; stop at e@MS", true},
              {"exit", "e", "", "stop at the end of each partition"},
              {"count", "c", "N", "stop after N records"},
              {"delimiter", "D", "TEXT", "the delimiter between records (default \\n)"},
              {"key-delimiter", "K", "TEXT", "the delimiter between key and value"},
              {"format", "f", "FORMAT",
               "%t topic, %p partition, %o offset, %T time, %h headers, %k key, %s value, %K %S %R their sizes"},
              {"json", "J", "", "print JSON in kcat's format"},
              {"unpack", "s", "[key=|value=]LAYOUT",
               "decode binary numbers (mq help format); as in kcat, < has no effect", true},
              {"null", "Z", "", "send empty keys and values as null, and print null as NULL"},
              {"unbuffered", "u", "", "flush stdout after each record"},
              {"offsets", "O", "", "has no effect, as in kcat 1.7.1"},
              {"key", "k", "TEXT", "the key for records that have none"},
              {"header", "H", "NAME[=VALUE]", "add a header to every record", true},
              {"lines", "l", "", "split a single file into records, like stdin"},
              {"tee", "T", "", "copy the sent records to stdout"},
              {"compression", "z", "CODEC", "gzip, snappy, lz4 or zstd"},
              {"property", "X", "KEY=VALUE",
               "set a librdkafka property; also -X list and -X dump. With transactional.id, all records form one "
               "transaction",
               true},
              {"config", "F", "FILE",
               "read properties from this file (default $KCAT_CONFIG, then ~/.config/kcat.conf; - for none)", false,
               "command-config"},
              {"timeout", "m", "SECONDS", "timeout for metadata and transactions: 5, 500ms (default 5 seconds)"},
              {"keep-going", "E", "", "keep waiting when all brokers are down"},
              {"debug", "d", "WHAT,...", "enable librdkafka debug logs: broker, protocol, all"},
              {"quiet", "q", "", "print only errors on stderr"},
              {"verbose", "v", "", "print more details on stderr"},
              {"version", "V", "", "print the version"},
          },
      .examples = {{"mq kcat -b \"$MQ_BROKERS\" -L", "list brokers and topics"},
                   {"mq kcat -b \"$MQ_BROKERS\" -C -t orders -e -f '%o %T %s\\n'",
                    "print offset, timestamp and value"}},
      .run = runKcat};
}

}  // namespace mq::cli
