// `mq security ...`: a private authority, and the files that secure a cluster. These commands use no network.
#include <openssl/rand.h>
#include <re2/re2.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/escape.h"
#include "cli/admin/security_files.h"
#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "config/broker_settings.h"
#include "security/authority.h"

namespace mq::cli {
namespace {

using CertificatePurpose = security::CertificateRequest::Purpose;

constexpr int64_t kCertificateDaysDefault = 365, kAuthorityDays = 7300;
constexpr const char* kClientAuthorityFile = "authorities/clients.pem";
constexpr const char* kPeerAuthorityFile = "authorities/peers.pem";

std::string randomHex(size_t bytes) {
  std::vector<uint8_t> random(bytes);
  if (RAND_bytes(random.data(), static_cast<int>(bytes)) != 1)
    fail(exitFailed, "no random bytes: {}", takeOpenSslError());
  return fmt::format("{:02x}", fmt::join(random, ""));
}

// It begins an hour ago, because the clocks of other machines may be behind.
Validity validForDays(int64_t days) {
  constexpr int64_t kHourMs = 3'600'000;
  const int64_t now = wallClockMs();
  return {WallMs(now - kHourMs), WallMs(now + days * 24 * kHourMs)};
}

security::KeyPair issuedOrFail(Result<security::KeyPair> issued) {
  if (!issued) fail(exitFailed, "{}", issued.failure().message);
  return std::move(*issued);
}

std::string plainUserName(const std::string& name) {
  if (!RE2::FullMatch(name, R"(\w[\w.@-]{0,63})") || name == "ANONYMOUS")
    fail(exitUsage, "invalid user name {}; use at most 64 letters, digits, '.', '_', '@' and '-', and not ANONYMOUS",
         quoteShort(name));
  return name;
}

std::optional<std::string> installDirOf(const Arguments& arguments) {
  std::optional<std::string> path = arguments.text("install-dir");
  if (path && (!path->starts_with('/') || escapeText(*path) != *path))
    fail(exitUsage, "--install-dir {} is not an absolute path", quoteShort(*path));
  return path;
}

// The directory of the commands. It collects all files first, so a failed check or issue changes nothing.
class SecurityDirectory {
 public:
  explicit SecurityDirectory(const Arguments& arguments)
      : path_(absolutePath(arguments.text("dir", "mq-security"))),
        validity_(validForDays(arguments.number("days", 1, kAuthorityDays).value_or(kCertificateDaysDefault))),
        isDryRun_(arguments.has("dry-run")) {
    while (path_.size() > 1 && path_.ends_with('/')) path_.pop_back();
    if (escapeText(path_) != path_)
      fail(exitUsage, "--dir {} cannot be written into a settings file", quoteShort(path_));
  }

  const std::string& path() const { return path_; }
  std::string pathOf(const std::string& name) const { return path_ + "/" + name; }
  bool has(const std::string& name) const { return ::access(pathOf(name).c_str(), F_OK) == 0; }

  // The names in a folder, sorted; none if it does not exist.
  std::vector<std::string> list(const std::string& folder) const {
    std::vector<std::string> names;
    std::error_code missing;
    for (const auto& entry : std::filesystem::directory_iterator(pathOf(folder), missing))
      names.push_back(entry.path().filename());
    std::ranges::sort(names);
    return names;
  }

  void createAuthorities() {
    const std::string mark = randomHex(4);  // tells the authorities of two clusters apart
    auto create = [&](const char* kind, const char* file) {
      security::KeyPair authority =
          issuedOrFail(security::issueCertificate({fmt::format("mq-{}-authority-{}", kind, mark),
                                                   CertificatePurpose::authority,
                                                   {},
                                                   validForDays(kAuthorityDays)},
                                                  nullptr));
      add(file, authority.pem());
      return authority;
    };
    clients_ = create("client", kClientAuthorityFile);
    peers_ = create("peer", kPeerAuthorityFile);
    add("ca.pem", pemOf(*clients_.certificate));
  }

  void readAuthorities() {
    if (!has(kClientAuthorityFile))
      fail(exitNotFound, "{} does not exist; --dir must be a directory that the init command created",
           pathOf(kClientAuthorityFile));
    clients_ = readPair(kClientAuthorityFile);
    peers_ = readPair(kPeerAuthorityFile);
    const WallMs end = std::min(validityOf(*clients_.certificate).until, validityOf(*peers_.certificate).until);
    if (end < validity_.until) fail(exitUsage, "the CAs expire at {}; lower --days", certificateTime(end));
  }

  void addCertificate(const std::string& name, std::string commonName, CertificatePurpose purpose,
                      std::vector<std::string> hosts = {}) {
    add(name, issuedOrFail(security::issueCertificate({std::move(commonName), purpose, std::move(hosts), validity_},
                                                      purpose == CertificatePurpose::peer ? &peers_ : &clients_))
                  .pem());
  }

  void renew(const std::string& name) {
    const security::KeyPair old = readPair(name);
    const security::KeyPair& authority = name.starts_with("node-") && name.ends_with("/peer.pem") ? peers_ : clients_;
    if (X509_verify(old.certificate.get(), authority.key.get()) != 1) {
      printNote("{} is not renewed, because another CA issued it", pathOf(name));
      return;
    }
    add(name, issuedOrFail(security::renewCertificate(*old.certificate, validity_, authority)).pem());
  }

  void addNode(const SecureNode& node, NodeSettingsInput input, const Arguments& arguments) {
    const std::optional<std::string> installDir = installDirOf(arguments);
    const std::string folder = node.folder(), name = fmt::format("mq node {}", node.id);
    input.filesAt = installDir.value_or(pathOf(folder));
    input.dataDir = installDir ? "/var/lib/mq" : pathOf(folder + "/data");
    add(folder + "/mq.toml", nodeSettingsText(node, input));
    std::vector<std::string> hosts = node.certificateHosts();
    for (const std::string& other : arguments.all("alt-name")) {
      if (!isIpAddress(other) && !RE2::FullMatch(other, R"((\*\.)?\w[\w.-]{0,252})"))
        fail(exitUsage, "--alt-name takes a host name, *.DOMAIN or an IP address, not {}", quoteShort(other));
      hosts.push_back(other);
    }
    addCertificate(folder + "/server.pem", name, CertificatePurpose::server, hosts);
    addCertificate(folder + "/peer.pem", name, CertificatePurpose::peer, hosts);
    add(folder + "/ca.pem", pemOf(*clients_.certificate));
    add(folder + "/peer-ca.pem", pemOf(*peers_.certificate));
  }

  void add(const std::string& name, std::string content) { files_.emplace_back(name, std::move(content)); }

  // Prints the path of each file. Only the owner can read the files and the folders that this creates.
  void write() const {
    const mode_t mask = ::umask(S_IRWXG | S_IRWXO);
    for (const auto& [name, content] : files_) {
      const std::filesystem::path file = pathOf(name);
      if (!isDryRun_) {
        std::error_code error;
        std::filesystem::create_directories(file.parent_path(), error);
        if (error) fail(exitFailed, "cannot create {}: {}", file.parent_path().string(), error.message());
        replacePrivateFile(file, content);
      }
      printLine(fmt::format("{} {}", isDryRun_ ? "would write" : "wrote", file.string()));
    }
    ::umask(mask);
  }

 private:
  security::KeyPair readPair(const std::string& name) const {
    Result<security::KeyPair> pair = security::KeyPair::read(readSmallFile(pathOf(name)));
    if (!pair) fail(exitFailed, "{} {}", pathOf(name), pair.failure().message);
    return std::move(*pair);
  }

  std::string path_;
  Validity validity_;
  bool isDryRun_;
  security::KeyPair clients_, peers_;
  std::vector<std::pair<std::string, std::string>> files_;
};

// A profile of another cluster is never replaced: the default name gets a number instead.
std::string newProfileName(const Arguments& arguments, const std::string& authorityPath) {
  const std::string wanted = arguments.text("save-profile", "secure");
  if (wanted.starts_with('-') || shellWord(wanted) != wanted)
    fail(exitUsage, "invalid profile name {}; use letters, digits, '.', '_' and '-'", quoteShort(wanted));
  std::map<std::string, Profile> profiles = readProfiles();
  auto isTaken = [&](const std::string& name) {
    return profiles.contains(name) && profiles[name].properties["ssl.ca.location"] != authorityPath;
  };
  if (isTaken(wanted) && arguments.has("save-profile"))
    fail(exitConflict, "the profile '{}' exists; choose another name with --save-profile", wanted);
  std::string name = wanted;
  for (int number = 2; isTaken(name); ++number) name = fmt::format("{}-{}", wanted, number);
  return name;
}

int runSecurityInit(const Arguments& arguments) {
  constexpr size_t kPasswordBytes = 20, kControllers = 3;
  std::vector<SecureNode> nodes;
  addSecureNodes(arguments.all("controller"), nodes, /*areBrokers=*/false);
  const size_t dedicated = nodes.size();
  addSecureNodes(arguments.positionals(), nodes);
  if (nodes.size() == dedicated) fail(exitUsage, "no host is given");
  const std::string admin = plainUserName(arguments.text("admin", "admin")), password = randomHex(kPasswordBytes);
  SecurityDirectory directory(arguments);
  if (!directory.list("").empty()) fail(exitConflict, "{} is not empty; choose another --dir", directory.path());
  const Profile profile = adminProfile(nodes, directory.pathOf("ca.pem"), admin, password);
  const std::string profileName = newProfileName(arguments, directory.pathOf("ca.pem"));

  directory.createAuthorities();
  const auto voters = static_cast<ptrdiff_t>(dedicated > 0                 ? dedicated
                                             : nodes.size() < kControllers ? 1
                                                                           : kControllers);
  for (const SecureNode& node : nodes) {
    directory.addNode(node, {.controllers = {nodes.begin(), nodes.begin() + voters}, .admin = admin}, arguments);
    if (node.port != 0) directory.add(node.folder() + "/first-admin", fmt::format("{}:{}\n", admin, password));
  }
  directory.add(admin + ".properties", javaSettingsText(profile));
  directory.add(admin + ".conf", librdkafkaSettingsText(profile));
  directory.write();
  if (arguments.has("dry-run")) return printLine("would add the profile " + profileName);
  if (readProfiles().contains(profileName)) removeProfile(profileName);  // of an earlier cluster in this directory
  addProfile(profileName, profile);
  printLine(fmt::format("added the profile {} to {}", profileName, profilesPath()));

  for (const SecureNode& node : nodes) {
    const std::string folder = directory.pathOf(node.folder());
    const std::string at = installDirOf(arguments).value_or(folder);
    if (at != folder) printNote("copy the files of {} to {} on {}", folder, at, node.host);
    printNote("start node {} on {}: mq serve --config {}", node.id, node.host, shellWord(at + "/mq.toml"));
  }
  printNote("then check the cluster: mq cluster health --wait 60 --profile {}", profileName);
  return exitDone;
}

int runSecurityAddNode(const Arguments& arguments) {
  SecurityDirectory directory(arguments);
  directory.readAuthorities();
  std::vector<SecureNode> nodes;
  NodeSettingsInput input;
  std::string firstAdmin;
  for (const std::string& folder : directory.list("")) {
    if (!folder.starts_with("node-")) continue;
    const std::string path = directory.pathOf(folder + "/mq.toml");
    const auto config = config::BrokerConfig::load({.tomlPath = path, .toml = readSmallFile(path)});
    if (!config) fail(exitFailed, "{}: {}", path, config.error().front().text);
    const config::BrokerSettings& settings = config->settings();
    const Address client = (settings.advertised.empty() ? settings.listeners : settings.advertised).at(0).address;
    nodes.push_back({settings.nodeId, client.host, client.port, settings.peerListen.front().address.port});
    if (!settings.roles.broker) nodes.back() = {settings.nodeId, settings.peerAddress().host, 0, nodes.back().peerPort};
    input.controllers.clear();
    for (const config::Voter& voter : settings.controllers)
      input.controllers.push_back({.id = voter.id, .host = voter.address.host, .peerPort = voter.address.port});
    if (directory.has(folder + "/first-admin")) firstAdmin = readSmallFile(directory.pathOf(folder + "/first-admin"));
  }
  if (firstAdmin.empty()) fail(exitNotFound, "{} has no node-ID folder with a file first-admin", directory.path());
  input.admin = plainUserName(firstAdmin.substr(0, firstAdmin.find(':')));
  const size_t known = nodes.size();
  addSecureNodes(arguments.positionals(), nodes);
  for (const SecureNode& node : std::span(nodes).subspan(known)) {
    directory.addNode(node, input, arguments);
    directory.add(node.folder() + "/first-admin", firstAdmin);
  }
  directory.write();
  return exitDone;
}

int runSecurityAddClient(const Arguments& arguments) {
  SecurityDirectory directory(arguments);
  directory.readAuthorities();
  for (const std::string& user : arguments.positionals()) {
    const std::string name = fmt::format("clients/{}.pem", plainUserName(user));
    if (directory.has(name)) fail(exitConflict, "{} already exists", directory.pathOf(name));
    directory.addCertificate(name, user, CertificatePurpose::client);
  }
  directory.write();
  return exitDone;
}

int runSecurityRenew(const Arguments& arguments) {
  SecurityDirectory directory(arguments);
  directory.readAuthorities();
  for (const std::string& folder : directory.list("")) {
    for (const std::string& file : directory.list(folder)) {
      const bool isOfNode = folder.starts_with("node-") && (file == "server.pem" || file == "peer.pem");
      if (isOfNode || (folder == "clients" && file.ends_with(".pem")))
        directory.renew(fmt::format("{}/{}", folder, file));
    }
  }
  directory.write();
  return exitDone;
}

}  // namespace

std::vector<Command> securityCommands() {
  const Flag dir{"dir", "d", "DIR", "the directory of the CAs and all other files (default mq-security)"};
  const Flag days{"days", "", "N", "how long the certificates are valid (default 365)"};
  const Flag installDir{
      "install-dir", "", "PATH",
      "where you will copy a node's files on its host, such as /etc/mq; the settings then refer to that "
      "path, and data.dir is /var/lib/mq"};
  const Flag altName{.name = "alt-name",
                     .value = "NAME",
                     .help = "a further host name, *.DOMAIN or IP address for the certificates of the nodes",
                     .repeats = true};
  const Positional hosts{.name = "HOST",
                         .help =
                             "one for each node, as [ID@]HOST[:PORT[:PEER-PORT]]. Ids count from 1. PORT is 9092, or "
                             "100 more for each earlier node of the same host. PEER-PORT is PORT plus 1",
                         .repeats = true};
  return {
      {.path = "security", .summary = "Create certificates and settings for a secured cluster"},
      {.path = "security init",
       .summary = "Create the CAs, certificates, first admin and settings of a cluster",
       .details = "Creates one certificate authority (CA) for clients and servers and another for peers. Each node "
                  "gets a folder with its "
                  "certificates and an mq.toml that turns on TLS, SASL, ACLs and mutual TLS between nodes. The first "
                  "three nodes are controllers; of fewer than three, the first one is. With --controller, the HOSTs "
                  "are only brokers. The first admin is a super user "
                  "with a random password. The command adds a profile that logs in as that user, and writes the same "
                  "settings to ADMIN.properties for Java and to ADMIN.conf for kcat and librdkafka.\n\nThe directory "
                  "must be empty or absent. Keep its folder authorities/ secret: whoever has it can join the cluster.",
       .positionals = {hosts},
       .flags = {dir,
                 days,
                 installDir,
                 altName,
                 {.name = "controller",
                  .value = "HOST",
                  .help = "a dedicated controller, as [ID@]HOST[:PEER-PORT]; these nodes get the first ids",
                  .repeats = true},
                 {"admin", "", "NAME", "the name of the first admin (default admin)"},
                 {"save-profile", "", "NAME", "the name of the new profile (default secure)"},
                 kDryRun},
       .examples = {{"mq security init localhost localhost localhost", "three nodes on this machine"},
                    {"mq security init a.example.org b.example.org c.example.org -d prod --install-dir /etc/mq",
                     "three machines with the Debian package"}},
       .run = runSecurityInit},
      {.path = "security add-node",
       .summary = "Create the certificates and settings of another broker",
       .positionals = {hosts},
       .flags = {dir, days, installDir, altName, kDryRun},
       .examples = {{"mq security init localhost && mq security add-node localhost", "write mq-security/node-2"}},
       .run = runSecurityAddNode},
      {.path = "security add-client",
       .summary = "Create a client certificate",
       .details =
           "Writes the key and the certificate to clients/USER.pem. Its subject is CN=USER. With the settings of "
           "'mq security init', a listener that asks for certificates knows the client as User:USER.",
       .positionals = {{.name = "USER", .help = "the user name", .repeats = true}},
       .flags = {dir, days, kDryRun},
       .examples = {{"mq security init localhost && mq security add-client billing",
                     "write mq-security/clients/billing.pem"}},
       .run = runSecurityAddClient},
      {.path = "security renew",
       .summary = "Replace the certificates of all nodes and clients",
       .details = "Each file gets a new key and a new certificate with the same names. The CAs stay the same, so "
                  "old and new certificates work together. A running node uses a new file within seconds, without a "
                  "restart. If the nodes run on other machines, copy server.pem and peer.pem to them.",
       .flags = {dir, days, kDryRun},
       .examples = {{"mq security init localhost && mq security renew --days 90", "replace every certificate"}},
       .run = runSecurityRenew},
  };
}

}  // namespace mq::cli
