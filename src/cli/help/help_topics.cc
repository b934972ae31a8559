// The pages of `mq help` that are about no single command.
#include <algorithm>

#include "cli/formats/format.h"
#include "cli/help/help_text.h"

namespace mq::cli {

const std::vector<Command>& helpTopics() {
  static const std::vector<Command> topics = {
      {.path = "intro",
       .summary = "The first records",
       .details = "Commands talk to the broker at localhost:9092 unless told otherwise. The Debian package runs one "
                  "there as the service mq; without it, 'mq serve' starts one.",
       .examples = {{"echo hello | mq produce greetings --create", "write a record into a new topic"},
                    {"mq consume greetings -e", "read the topic to its end"},
                    {"mq topic describe greetings", "see its partitions and offsets"}}},
      {.path = "offsets",
       .summary = "Points and ranges in a partition",
       .details = "A range is a point, or FROM:TO where either may be missing. TO is exclusive and fixed when the "
                  "command starts; without it a reader follows new records. Each partition is counted by itself.",
       .positionals = {{"start, beginning", "the oldest record that is kept"},
                       {"end", "behind the newest record"},
                       {"stored", "what the group has committed"},
                       {"N", "this offset"},
                       {"-N, +N", "so many before the end, or after the start"},
                       {"@TIME",
                        "the first record at or after it: seconds (10 digits) or milliseconds (13) since 1970, RFC "
                        "3339, a date (local without a zone), or a distance from now such as -1h30m"},
                       {"s@MS, e@MS", "from, or up to, milliseconds since 1970"}},
       .examples = {{"mq consume orders -o 2:5", "offsets 2, 3 and 4 of each partition"},
                    {"mq topic offsets orders --at @-1h", "where the last hour begins"}}},
      {.path = "format",
       .summary = "Format strings of mq consume and mq produce",
       .details = kFormatHelp,
       .examples = {{"mq consume orders -e -f '%d{strftime[%F %T]} %k{hex} %v\\n'", "time, key in hex, value"},
                    {"echo 'k1 hello' | mq produce orders -f '%k %v\\n'", "a key and a value from each line"}}},
      {.path = "json",
       .summary = "Records as JSON lines",
       .details =
           "With -J a record is one JSON object on one line, and nothing of it is lost in either direction. Bytes are "
           "a string, null, or {\"base64\":\"...\"} when they are not UTF-8. Unknown fields of the input are ignored.",
       .positionals = {{"topic", "on input, used when the command names none"},
                       {"partition", "on input, used only with --keep-partition"},
                       {"offset, leaderEpoch", "output only"},
                       {"ts, tstype", "milliseconds since 1970, and whether the producer or the broker set them"},
                       {"headers", "a list of [name, bytes] pairs, in order"},
                       {"key", "bytes"},
                       {"value", "bytes; required on input, where null makes a tombstone"}},
       .examples = {{"echo '{\"key\":\"k\",\"value\":null}' | mq produce orders -J", "a tombstone"}}},
      {.path = "tables",
       .summary = "The forms of --format",
       .details = "Data goes to stdout and everything else to stderr. Columns are never cut or left out.",
       .positionals = {{"text", "aligned columns; control characters are escaped"},
                       {"json", "one object a line, as with -J; some commands add fields that have no column"},
                       {"yaml", "a list with one mapping a row"},
                       {"csv", "quoted as in RFC 4180"}},
       .examples = {{"mq topic list --format csv --no-headers | cut -d, -f1", "the names alone"}}},
      {.path = "profiles",
       .summary = "How a command finds its cluster",
       .details =
           "A profile is a table in ~/.config/mq/profiles.toml with brokers = \"HOST:PORT,...\" and, optionally, a "
           "table named properties with what -X takes. The first of the following that is there decides. Only "
           "--profile is ever combined with other brokers, so a password does not reach a cluster by accident.",
       .positionals =
           {{"-b, --profile", "on the command line"},
            {"MQ_BROKERS", "in the environment"},
            {"MQ_PROFILE", "in the environment"},
            {".mq.toml",
             "in this directory or one above, up to the one with .git; owned by you or root. It holds either profile = "
             "\"NAME\" or brokers = \"HOST:PORT,...\", and no properties, because some of them run programs"},
            {"mq profile use", "the profile chosen last"},
            {"localhost:9092", "when nothing is said"}},
       .examples = {{"mq topic list -X dump", "where this command would go, and why"}}},
      {.path = "security",
       .summary = "Logging in to a cluster",
       .details = "mq's own brokers take no logins yet; this is for others of Kafka's protocol. Give the properties "
                  "with -X or in a profile. A refused login and a missing right end a command with 4.\n\n"
                  "Every command speaks SASL/PLAIN without TLS, which shows the password to the network. TLS and other "
                  "mechanisms are librdkafka's, and so only for mq kcat and for mq produce without --create. What "
                  "cannot use them, or would leave a property of them unused, ends with 2 and sends nothing.",
       .positionals =
           {{"security.protocol", "sasl_plaintext"},
            {"sasl.mechanism", "PLAIN"},
            {"sasl.username", "who you are"},
            {"sasl.password",
             "best left out, as others can see a command line: then MQ_PASSWORD has it, or the terminal is asked"}},
       .examples = {{"mq profile add work -b kafka.example.org -X security.protocol=sasl_plaintext -X "
                     "sasl.mechanism=PLAIN -X sasl.username=anna",
                     "--profile work then asks for the password"}}},
      {.path = "service",
       .summary = "A node under systemd",
       .details = "The Debian package runs mq serve as the service and the user mq. The service is ready when clients "
                  "are served, and is started again when it fails or one of its loops stands still for a minute. "
                  "Removing the package keeps data and settings; purging deletes them.\n\n"
                  "After meson install or unpacking the tarball into /usr/local: copy share/mq/mq.toml to /etc/mq, run "
                  "systemd-sysusers, and enable the service.",
       .positionals = {{"/etc/mq/mq.toml",
                        "its settings, kept by upgrades; mq config lint checks them, a restart applies them"},
                       {"/var/lib/mq",
                        "its data, and the only place where it may write; another data.dir needs ReadWritePaths= "
                        "(systemctl edit mq)"},
                       {"journalctl -u mq",
                        "its log; -p warning or MQ_EVENT=recovery narrow it. With logging.format = \"json\" it is JSON "
                        "lines. There is no file to rotate"}}},
      {.path = "exit-codes",
       .summary = "What a script can branch on",
       .positionals = {{"0", "done"},
                       {"1", "failed: at least one record was not delivered, or the work could not be done"},
                       {"2", "the command line is wrong"},
                       {"3", "a filter matched nothing, or a time limit passed"},
                       {"4", "denied"},
                       {"5", "not found"},
                       {"6", "exists already, conflicts, or differs"},
                       {"10", "unhealthy: something is damaged or missing"},
                       {"130, 143", "ended by SIGINT, by SIGTERM"},
                       {"141", "the reader of the output went away; nothing is said"}}},
      {.path = "environment",
       .summary = "Variables that commands read",
       .positionals = {{"MQ_BROKERS", "HOST:PORT,... to ask first"},
                       {"MQ_PROFILE", "the profile to use"},
                       {"MQ_PASSWORD", "for a login that has no sasl.password"},
                       {"XDG_CONFIG_HOME", "holds mq/profiles.toml (default ~/.config)"},
                       {"VISUAL, EDITOR", "the editor of mq profile edit"},
                       {"NO_COLOR", "no colours"},
                       {"MQ_CFG_NAME", "a setting of mq serve: MQ_CFG_NUM_PARTITIONS=3"}}},
  };
  return topics;
}

const Command* findHelpTopic(std::string_view name) {
  auto found = std::ranges::find(helpTopics(), name, &Command::path);
  return found == helpTopics().end() ? nullptr : &*found;
}

}  // namespace mq::cli
