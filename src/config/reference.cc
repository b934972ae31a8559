#include "config/reference.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "config/broker_settings.h"
#include "config/group_settings.h"
#include "config/names.h"

namespace mq::config {
namespace {

constexpr std::string_view kIntro =
    "Configuration of mq serve. Every setting is commented out and shows its default.\n"
    "\n"
    "Names are Kafka's where Kafka has the setting. Durations and sizes take units in quotes: \"7d\", \"512MiB\".\n"
    "The environment (MQ_CFG_NUM_PARTITIONS=3) overrides this file, and the command line (--set num.partitions=3)\n"
    "overrides both. Settings marked live can also be changed while the broker runs (mq config set).\n"
    "`mq config explain KEY` shows a value and its source. `mq config lint FILE` checks a file.\n";

constexpr std::string_view kManualHead = R"page(# mq.toml(5)

Configuration of mq serve.

## Description

`mq serve --config FILE` reads settings from a TOML file or from Kafka's server.properties. The file may be UTF-8, or
UTF-16 with a byte order mark, and have any line endings.
`mq config lint FILE` checks a file without starting a node.

Names are Kafka's where Kafka has the setting. In TOML, write them as dotted keys (`log.retention.ms = 3600000`), as
tables or in quotes. An unknown key or an invalid value stops the start.

Each of these sources overrides the ones before it: the default, the file, the environment (`MQ_CFG_NUM_PARTITIONS=3`),
the command line (`--set num.partitions=3`), a live value for all brokers, and a live value for one broker. If one
source gives a setting in two units, the finer unit wins. `mq config explain` shows each value and its source. Settings
marked live can be changed while the broker runs.

## Units

A plain number has the unit in the setting's name. In files, in the environment and on the command line, a duration may
have the unit ms, s, m, h, d or w, and a size the unit B, k, M, G or T. Units are read in any case, and k, kB and KiB
all mean 1024 bytes. TOML needs quotes: `log.retention.ms = "7d"`. Values are stored and shown as plain numbers. Admin
clients must send plain numbers, as they must with Kafka.

## The source of a link

A link copies another cluster; see [mq-migration(7)](../mq-migration.7.md). Each broker needs a table with the source's
address and login:

```toml
[link.old]
bootstrap.servers = "kafka1.example.org:9093,kafka2.example.org:9093"
security.protocol = "sasl_ssl"
ssl.ca.location = "/etc/mq/kafka-ca.pem"
sasl.mechanism = "SCRAM-SHA-512"
sasl.username = "mq-link"
sasl.password = "secret"
```

The link's name, here old, has lower-case letters, digits and hyphens. Only bootstrap.servers is required. The keys mean
what they mean for the commands ([mq-security(7)](../mq-security.7.md)):

- client.id, by default mq-link-NAME.
- security.protocol: plaintext (default), ssl, sasl_plaintext or sasl_ssl.
- sasl.mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 with sasl.username and sasl.password; OAUTHBEARER; or GSSAPI.
- For GSSAPI, after the prefix sasl.kerberos: keytab, and optionally principal and service.name.
- For OAUTHBEARER, after the prefix sasl.oauthbearer: token, token.file, or token.endpoint.url with client.id,
  client.secret, scope and token.endpoint.ca.location; and extensions.
- To trust the source: ssl.ca.location (PEM, JKS, or PKCS12 with ssl.truststore.password) or ssl.ca.pem; by default the
  system's CAs. Also ssl.crl.location, ssl.endpoint.identification.algorithm and
  enable.ssl.certificate.verification.
- For a client certificate: ssl.keystore.location and ssl.keystore.password, or ssl.certificate.location and
  ssl.key.location (or .pem for the text itself), and ssl.key.password.
- ssl.enabled.protocols, ssl.cipher.suites, ssl.curves.list and ssl.sigalgs.list.

In a server.properties, in --set and in the chart's config, a key is link.old.sasl.username. A variable such as
MQ_CFG_LINK_OLD_SASL_PASSWORD keeps a secret out of the file; the chart's env can take it from a Secret.

A change of the table needs a restart. Each new connection reads the certificates, keytab and token again. No request
shows or changes a table, and the cluster's metadata does not contain it.

## Kafka's variables

With `mq serve --kafka-env`, the variables KAFKA_NAME and KAFKA_CFG_NAME of Kafka's container images are read as lines
of a server.properties. In NAME, one underscore stands for a dot, two for an underscore and three for a hyphen. They
override the file, and MQ_CFG_NAME overrides them. Those without effect are listed at the start. Without the flag, all
are ignored, and a warning lists those that name a setting. One that would secure a broker stops the start.

If nothing sets listeners, the node listens on each port of KAFKA_ADVERTISED_LISTENERS: on all interfaces in the image,
and on 127.0.0.1 elsewhere. CLUSTER_ID is cluster.id; a value that is no UUID is ignored with a warning.

The KAFKA_SSL variables that end with FILENAME or CREDENTIALS name files in /etc/kafka/secrets, and
KAFKA_TLS_CLIENT_AUTH is ssl.client.auth. An empty variable for a number, a switch or security counts as unset.

## server.properties

A file is read as Java properties if it is not a valid mq.toml and its name ends in .properties. A file with another
name, except one that ends in .toml, is recognized by Kafka's keys. It may also contain any setting of this page.
Settings that it does not contain get mq's defaults; for example, auto.create.topics.enable is false.

- process.roles is roles, and broker.id is node.id.
- metadata.log.dir is data.dir, or else the first directory of log.dirs or log.dir. mq does not read Kafka's data.
- controller.quorum.voters is controllers. controller.quorum.bootstrap.servers is accepted if it lists only this node.
- The first listener in controller.listener.names is peer.listen. A node without such a listener uses port 9093 of the
  host that its inter-broker listener advertises, unless peer.listen is set. If a controller or a listener has that
  port, it uses its client port plus 1000. The other listeners are for clients.
- With voters, a listener without an advertised host advertises that of the node's voter, or else the machine's name.
- The only voter opens no peer port if it has a secure listener and no certificates for peers.
- The PLAIN users of a sasl.jaas.config log in at its listener; see [mq-testing(7)](../mq-testing.7.md).
- With zookeeper.connect, no voters and no data, a node does not start if it seems to be one of several: by a
  replication factor or min.insync.replicas above 1, an id such as 2, 13 or 1002, or a host such as kafka-2. The id
  does not count with one ZooKeeper server and the usual address of a single broker, such as kafka or localhost:9092.
- Keys that have no meaning in mq are ignored and listed once at the start.
- A controller listener with SSL means peer.tls=require, and its TLS settings apply to peer.listen.
- A key that configures security or an access policy that mq does not have stops the start. Keys and certificates must
  be PEM, PKCS12 or JKS. See [mq-security(7)](../mq-security.7.md).
)page";

// Words in lines that fit `width`.
std::vector<std::string> wrap(std::string_view text, size_t width) {
  std::vector<std::string> lines;
  std::string line;
  while (!text.empty()) {
    size_t space = text.find(' ');
    std::string_view word = text.substr(0, space);
    if (!line.empty() && line.size() + 1 + word.size() > width) lines.push_back(std::move(line)), line.clear();
    if (!line.empty()) line += ' ';
    line += word;
    if (space == std::string_view::npos) break;
    text.remove_prefix(space + 1);
  }
  if (!line.empty()) lines.push_back(std::move(line));
  return lines;
}

std::string defaultOf(const Setting& row, TopicSettings& topic, BrokerSettings& broker, bool ofTopic) {
  return row.field->print(ofTopic ? static_cast<void*>(&topic) : ownerOf(row, broker));
}

// No value of these settings does what their absence does.
bool followsBrokerCount(const Setting& row) {
  return row.name == "default.replication.factor" || row.name == "offsets.topic.replication.factor" ||
         row.name == "transaction.state.log.replication.factor";
}
constexpr const char* kBrokerCountDefault = "not set";

std::string tomlKey(std::string_view name) {
  for (const Section& section : brokerTable()) {
    for (const Setting& row : section.rows) {
      if (row.name.size() > name.size() && row.name.starts_with(name) && row.name[name.size()] == '.') {
        return fmt::format("\"{}\"", name);  // TOML would take it for a table
      }
    }
  }
  return std::string(name);
}

std::string tomlValue(const Setting& row, const std::string& value) {
  switch (row.field->type) {
    case Type::string:
    case Type::password: return fmt::format("\"{}\"", value);
    case Type::list: {
      std::vector<std::string> items;
      (void)splitList(value, items);
      std::string text;
      for (const std::string& item : items) text += fmt::format("{}\"{}\"", text.empty() ? "" : ", ", item);
      return fmt::format("[{}]", text);
    }
    case Type::float64: {
      // Java's 1.0E308 is also TOML's.
      return value;
    }
    default: return value;
  }
}

std::string aliasesOf(const Setting& row) {
  std::string text;
  for (const Alias& alias : row.aliases) {
    if (alias.name.empty()) continue;
    text += text.empty() ? "Other names: " : ", ";
    text += alias.name;
  }
  return text.empty() ? text : text + ". ";
}

// An underscore inside a word is no markup.
std::string escaped(std::string_view word) {
  auto isWordAt = [&](size_t at) { return at < word.size() && std::isalnum(static_cast<unsigned char>(word[at])); };
  std::string out;
  for (size_t at = 0; at < word.size(); ++at) {
    const bool isMarkup =
        word[at] == '_' ? !isWordAt(at - 1) || !isWordAt(at + 1) : std::string_view("\\*<[`~").contains(word[at]);
    if (isMarkup) out += '\\';
    out += word[at];
  }
  return out;
}

}  // namespace

std::string markdownLines(std::string_view lead, std::string_view text) {
  constexpr size_t kColumns = 120;
  std::string lines, line(lead);
  for (const std::string& word : wrap(text, 1)) {
    const std::string markdown = escaped(word);
    // At the start of a line, a word such as "-", "#" or "1." would begin a list or a heading.
    const bool mayStartLine = std::isalpha(static_cast<unsigned char>(word[0])) != 0;
    if (mayStartLine && line.size() + 1 + markdown.size() > kColumns)
      lines += std::exchange(line, lead.empty() ? "" : "  ") + "\n";
    else if (!line.empty())
      line += ' ';
    line += markdown;
  }
  return lines + line + "\n";
}

std::string exampleToml() {
  std::string page;
  auto comment = [&](std::string_view text) {
    for (const std::string& line : wrap(text, 110)) page += "# " + line + "\n";
  };
  std::string_view intro = kIntro;
  while (!intro.empty()) {
    size_t end = intro.find('\n');
    page += end == 0 ? "#\n" : fmt::format("# {}\n", intro.substr(0, end));
    intro.remove_prefix(end + 1);
  }
  TopicSettings topic;
  BrokerSettings broker;
  for (const Section& section : brokerTable()) {
    page += fmt::format("\n\n# {}\n# {}\n", section.title, std::string(section.title.size(), '-'));
    for (const Setting& row : section.rows) {
      if (row.hidden) continue;
      page += "\n";
      comment(row.doc);
      comment(fmt::format("{}Allowed: {}.{}", aliasesOf(row), row.field->allowed(row),
                          row.change == Change::live ? " Live." : ""));
      if (followsBrokerCount(row)) comment(fmt::format("Default: {}. To require three replicas:", kBrokerCountDefault));
      const std::string value = followsBrokerCount(row) ? "3" : defaultOf(row, topic, broker, false);
      page += fmt::format("# {} = {}\n", tomlKey(row.name), tomlValue(row, value));
    }
  }
  return page;
}

std::string manualMarkdown() {
  std::string page(kManualHead);
  TopicSettings topic;
  BrokerSettings broker;
  auto printRow = [&](const Setting& row, const std::string& value, bool overrides) {
    std::string facts = fmt::format("{}Allowed: {}. Default: {}.", overrides ? "" : aliasesOf(row),
                                    row.field->allowed(row), value.empty() ? "empty" : value);
    if (overrides && !row.broker.empty()) facts += fmt::format(" Broker setting for the default: {}.", row.broker);
    if (!overrides && row.change == Change::live) facts += " Live.";
    page += markdownLines(fmt::format("- `{}`:", row.name), fmt::format("{} {}", row.doc, facts));
  };
  auto print = [&](const Setting& row, bool ofTopic) {
    printRow(row, followsBrokerCount(row) ? kBrokerCountDefault : defaultOf(row, topic, broker, ofTopic), ofTopic);
  };
  for (const Section& section : brokerTable()) {
    page += fmt::format("\n## {}\n\n", section.title);
    for (const Setting& row : section.rows) {
      if (!row.hidden) print(row, false);
    }
  }
  page +=
      "\n## Topic settings\n\nSet these with `mq topic create -c` or `mq topic alter -c`. Changes take effect "
      "immediately.\n\n";
  for (const Section& section : topicTable()) {
    for (const Setting& row : section.rows) {
      if (!row.hidden) print(row, true);
    }
  }
  page +=
      "\n## Group settings\n\nSet these for one group with `kafka-configs --entity-type groups`. Changes take effect "
      "immediately. A stored setting of\na share or streams group counts as unset if the broker does not allow its "
      "value. Kafka's other group settings are\naccepted and have no effect.\n\n";
  AllGroupSettings group;
  for (const Section& section : groupTable()) {
    for (const Setting& row : section.rows) {
      if (!row.hidden) printRow(row, row.field->print(&group), true);
    }
  }
  page += "\n## See also\n\n[mq(1)](mq.1.md)\n";
  return page;
}

}  // namespace mq::config
