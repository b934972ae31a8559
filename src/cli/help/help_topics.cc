// The pages of `mq help` that are about no single command.
#include <algorithm>

#include "cli/formats/format.h"
#include "cli/help/help_text.h"

namespace mq::cli {

const std::vector<Command>& helpTopics() {
  static const std::vector<Command> topics = {
      {.path = "intro",
       .summary = "Produce and consume your first records",
       .details =
           "Commands connect to localhost:9092 by default; -b HOST:PORT selects another broker. The Debian package "
           "runs a broker on localhost:9092 as a systemd service. Without the package, start one with 'mq serve'.",
       .examples = {{"echo hello | mq produce greetings --create", "create a topic and write one record"},
                    {"mq consume greetings -e", "read all its records, then exit"},
                    {"mq topic describe greetings", "show its partitions and offsets"}}},
      {.path = "offsets",
       .summary = "Positions and ranges in a partition",
       .details =
           "Options such as -o, --to and --before take a position (POINT) in one of the forms below. Each partition "
           "resolves it separately.\n\nA range is one position, or FROM:TO where either side may be omitted. TO is "
           "exclusive and is resolved when the command starts. Without TO, a consumer keeps waiting for new records.",
       .positionals = {{"start, beginning, earliest", "the oldest retained record"},
                       {"end, latest", "the offset after the newest record"},
                       {"stored", "the group's committed offset"},
                       {"stored+N, stored-N",
                        "N offsets after or before it; only for mq group seek and mq group reset"},
                       {"N", "offset N"},
                       {"-N, +N", "N offsets before the end, or after the start"},
                       {"@TIME",
                        "the first record at or after TIME. TIME is Unix time in seconds (10 digits) or milliseconds "
                        "(13 digits), an RFC 3339 timestamp, a date (local time unless it has a zone), or a time "
                        "relative to now such as -1h30m"},
                       {"s@MS, e@MS", "start at, or end before, this Unix time in milliseconds"}},
       .examples = {{"mq consume orders -o 2:5", "read offsets 2, 3 and 4 of each partition"},
                    {"mq topic offsets orders --at @-1h", "show the first offset of the last hour"}}},
      {.path = "format",
       .summary = "Format strings of mq consume and mq produce",
       .details = kFormatHelp,
       .examples = {{"mq consume orders -e -f '%d{strftime[%F %T]} %k{hex} %v\\n'",
                     "print the time, the key in hex, and the value"},
                    {"echo 'k1 hello' | mq produce orders -f '%k %v\\n'", "read a key and a value from each line"}}},
      {.path = "json",
       .summary = "Records as JSON lines",
       .details = "With -J, each record is one JSON object on one line. The format is lossless in both directions. "
                  "Bytes are written as a string, as null, or as {\"base64\":\"...\"} if they are not valid "
                  "UTF-8.\n\nInput may also be the JSON of kcat -J (payload, flat headers) or of rpk (timestamp, "
                  "header objects). Unknown input fields are ignored, and each is named once on stderr. A key, value "
                  "or payload that is a JSON object or "
                  "array is "
                  "produced as its text, without blanks.",
       .positionals = {{"topic", "on input, used if the command line names no topic"},
                       {"partition", "on input, used only with --keep-partition"},
                       {"offset, leaderEpoch", "output only"},
                       {"decoded", "output only: what a decoder plugin did with the key and the value"},
                       {"ts, tstype",
                        "the timestamp in Unix milliseconds, and whether the producer or the broker set it"},
                       {"headers", "a list of [name, bytes] pairs, in order"},
                       {"key", "bytes"},
                       {"value", "bytes; required on input, where null writes a tombstone"}},
       .examples = {{"echo '{\"key\":\"k\",\"value\":null}' | mq produce orders -J",
                     "write a tombstone for the key k"}}},
      {.path = "tables",
       .summary = "Output formats of --format",
       .details = "Data goes to stdout, and messages go to stderr. Columns are never truncated or omitted. Control "
                  "characters in ids and names are escaped in every format.",
       .positionals =
           {{"text", "aligned columns"},
            {"json", "one object per line, the same as -J; some commands add fields that have no column"},
            {"yaml", "a list with one mapping per row"},
            {"csv",
             "quoted as in RFC 4180. Text that starts with =, +, - or @ gets a leading apostrophe, so that a "
             "spreadsheet does not run it as a formula. Numbers are unchanged. Use json for exact values"}},
       .examples = {{"mq topic list --format csv --no-headers | cut -d, -f1", "print only the topic names"}}},
      {.path = "profiles",
       .summary = "How a command chooses its cluster",
       .details = "A profile is a TOML table in ~/.config/mq/profiles.toml. It has brokers = \"HOST:PORT,...\" and may "
                  "have a subtable named properties with the keys that -X takes.\n\nThe first source below that is set "
                  "chooses the cluster. A command warns if MQ_BROKERS overrides a source below it that says otherwise. "
                  "A profile's properties are sent to other brokers only if you pass both "
                  "--profile and -b, so a password cannot reach the wrong cluster by accident. If -b names one of the "
                  "brokers of the profile in use, and -X sets its security.protocol and at most a mechanism and a "
                  "user, the profile supplies the rest.\n\n--command-config "
                  "FILE reads Java or librdkafka client properties. Its bootstrap.servers counts as -b. -X overrides "
                  "the file, and the file overrides the profile. A saved password is not used if another sasl.username "
                  "overrides its user.",
       .positionals = {{"-b, --profile", "on the command line"},
                       {"MQ_BROKERS", "environment variable"},
                       {"MQ_PROFILE", "environment variable"},
                       {".mq.toml",
                        "a file in the current directory or a parent, up to the one that contains .git. It must be "
                        "owned by you or root. It sets either profile = \"NAME\" or brokers = \"HOST:PORT,...\". It "
                        "cannot set properties, because some properties run programs"},
                       {"mq profile use", "the default profile"},
                       {"localhost:9092", "if none of the above is set"}},
       .examples = {{"mq topic list -X dump", "show which cluster a command would use, and why"}}},
      {.path = "service",
       .summary = "Running a node under systemd",
       .details = "The Debian package runs 'mq serve' as a systemd service. The service and its user are both named "
                  "mq. The service reports ready once it accepts clients. systemd restarts it if it fails or if one of "
                  "its event loops hangs for a minute. Removing the package keeps the data and the configuration; "
                  "purging it deletes both.\n\nAfter meson install, or after unpacking the tarball into /usr/local: "
                  "copy share/mq/mq.toml to /etc/mq, run systemd-sysusers, and enable the service.",
       .positionals = {{"/etc/mq/mq.toml",
                        "the configuration, which upgrades keep. Validate it with 'mq config lint', and restart the "
                        "service to apply it. A new install copies it from /usr/share/mq/mq.toml, which lists every "
                        "setting and turns on the API and the console at 127.0.0.1:9644"},
                       {"/var/lib/mq",
                        "the data directory, and the only writable path. For another data.dir and for log.dirs, add "
                        "ReadWritePaths= "
                        "with systemctl edit"},
                       {"journalctl -u mq",
                        "the log. Filter it with -p warning or MQ_EVENT=recovery. With logging.format = \"json\" it "
                        "consists of JSON lines. There is no log file to rotate"}}},
      {.path = "exit-codes",
       .summary = "Exit codes of all commands",
       .positionals = {{"0", "success"},
                       {"1", "failure: a record was not delivered, or the operation could not be completed"},
                       {"2", "invalid command line"},
                       {"3", "nothing matched, or a time limit expired"},
                       {"4", "authentication failed or permission denied"},
                       {"5", "not found"},
                       {"6", "already exists, conflicts, or differs"},
                       {"10", "unhealthy: something is corrupt, missing or unavailable"},
                       {"130, 143", "interrupted by SIGINT or SIGTERM"},
                       {"141", "stdout was closed by its reader; no message is printed"}}},
      {.path = "environment",
       .summary = "Environment variables",
       .positionals = {{"MQ_BROKERS", "the bootstrap brokers, as HOST:PORT,..."},
                       {"MQ_PROFILE", "the profile to use"},
                       {"MQ_PASSWORD", "the SASL password, if sasl.password is not set"},
                       {"MQ_LOGIN_FILE", "a file with the line USER:PASSWORD, for a SASL login without sasl.username"},
                       {"XDG_CONFIG_HOME", "the directory that contains mq/profiles.toml (default ~/.config)"},
                       {"VISUAL, EDITOR", "the editor for 'mq profile edit'"},
                       {"NO_COLOR", "turns off colored output"},
                       {"KAFKA_NAME, CLUSTER_ID", "a setting for 'mq serve --kafka-env'; see mq.toml(5)"},
                       {"MQ_DEFAULT_CONFIG", "the file that 'mq serve' reads without --config, if it exists"},
                       {"MQ_DEFAULT_LISTENERS, MQ_DEFAULT_ADVERTISED_LISTENERS",
                        "the defaults of those two settings, unless the file or --kafka-env sets listeners"},
                       {"MQ_DEFAULT_AUTO_CREATE_TOPICS_ENABLE", "the default of that setting"},
                       {"MQ_KAFKA_FILES", "set by the image: Kafka's properties files that 'mq serve' reads or names"},
                       {"MQ_HEALTH_FILE",
                        "a file that 'mq serve' touches every second while it serves; keep it on a tmpfs"},
                       {"MQ_CFG_NAME", "a setting for 'mq serve', such as MQ_CFG_NUM_PARTITIONS=3"}}},
  };
  return topics;
}

const Command* findHelpTopic(std::string_view name) {
  auto found = std::ranges::find(helpTopics(), name, &Command::path);
  return found == helpTopics().end() ? nullptr : &*found;
}

}  // namespace mq::cli
