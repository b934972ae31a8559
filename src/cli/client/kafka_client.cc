#include "cli/client/kafka_client.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include "base/escape.h"
#include "cli/client/admin.h"
#include "cli/client/library_gate.h"
#include "cli/client/library_kerberos.h"
#include "cli/client/tls_properties.h"
#include "cli/output.h"
#include "cli/secrets.h"
#include "runtime/keepalive.h"

namespace mq::cli {
namespace {
// Signal handlers cannot reach anything else.
std::atomic<int> firstSignal{0};
std::atomic<std::chrono::steady_clock::time_point> firstSignalAt;

// A wrapper such as timeout or npm sends a signal that the process also gets as a member of its group. A terminal sends
// one for each Ctrl-C.
void onSignal(int number, siginfo_t* info, void*) {
  constexpr std::chrono::seconds kRepeatedWithin{1};
  const auto now = std::chrono::steady_clock::now();
  if (std::chrono::steady_clock::time_point first; firstSignalAt.compare_exchange_strong(first, now))
    firstSignal = number;
  else if (info->si_code == SI_KERNEL || now - first >= kRepeatedWithin)
    _exit(128 + number);
}

void handleSignals(std::chrono::steady_clock::time_point first) {
  firstSignalAt = first;
  struct sigaction action{};
  action.sa_sigaction = onSignal;
  action.sa_flags = SA_SIGINFO;  // without SA_RESTART: a read that waits for input ends
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
}

// librdkafka hands this property to the token callback, so it carries the TokenSource.
constexpr const char* kTokenConfig = "sasl.oauthbearer.config";

// librdkafka calls it again after 80 % of the token's lifetime.
void refreshToken(rd_kafka_t* handle, const char* config, void*) try {
  const TokenSource source = TokenSource::parse(config ? config : "");
  const std::string token = source.token().text;
  const auto extensions = source.extensions();
  std::vector<const char*> words;
  for (const auto& [name, value] : extensions) words.insert(words.end(), {name.c_str(), value.c_str()});
  // An expired token is sent too, so that the broker names the cause.
  const int64_t now = wallClockMs(),
                expiry = std::max(security::expiryOfToken(token).value_or(now + 60'000), now + 5'000);
  char error[512];
  if (rd_kafka_oauthbearer_set_token(handle, token.c_str(), expiry, "mq", words.data(), words.size(), error,
                                     sizeof error))
    rd_kafka_oauthbearer_set_token_failure(handle, error);
} catch (const CommandError& error) {
  if (error.exitCode != exitFailed) complain(error.message);  // the error callback gets an outage too
  rd_kafka_oauthbearer_set_token_failure(handle, error.message.c_str());
}

// False: the token is librdkafka's business, or there is none.
bool suppliesToken(const rd_kafka_conf_t* conf) {
  const std::string config = propertyOf(conf, kTokenConfig).value_or("");
  const TokenSource source = TokenSource::parse(config);
  if (!config::mechanismTakes(propertyOf(conf, "sasl.mechanisms").value_or(""), config::SaslCredential::token) ||
      !source.isGiven() || (!config.empty() && source.properties.empty()))
    return false;
  source.check();
  return true;
}

int openSocketWithKeepalive(int domain, int type, int protocol, void*) {
  if (refusesLibrarySocket()) {
    errno = ECONNABORTED;
    return -1;
  }
  const int socket = ::socket(domain, type | SOCK_CLOEXEC, protocol);
  if (socket >= 0) enableKeepalive(socket);
  return socket;
}

// After socket.timeout.ms, librdkafka drops the connection and sends the request again.
void setResponseTimeout(rd_kafka_conf_t* conf, const Arguments& arguments, const Properties& own) {
  const bool isProducer = std::ranges::count(own, "enable.idempotence", &Properties::value_type::first) > 0;
  constexpr int64_t kShortestMs = 1000, kLongestMs = 300'000, kLibraryDefaultMs = 60'000;
  const auto isGiven = [&](std::string_view prefix) {
    return std::ranges::any_of(arguments.all("property"),
                               [&](const std::string& text) { return text.starts_with(prefix); });
  };
  if (isGiven("socket.timeout.ms=")) return;
  const auto numberOf = [conf](const char* key) -> int64_t { return std::stoll(propertyOf(conf, key).value_or("0")); };
  int64_t ms = clientOptions(arguments).timeout.count();
  if (isProducer) {
    // Without idempotence, a broker that is only slow would store the records twice.
    if (propertyOf(conf, "enable.idempotence") != "true") return;
    // The records keep time for another attempt. A long limit for them may be meant for a slow network.
    if (const int64_t deliveryMs = numberOf("message.timeout.ms"); deliveryMs > 0)
      ms =
          arguments.has("request-timeout") ? std::min(ms, deliveryMs / 2) : std::min(deliveryMs / 3, kLibraryDefaultMs);
    if (propertyOf(conf, "transactional.id")) ms = std::min(ms, numberOf("transaction.timeout.ms"));
  } else if (!arguments.has("request-timeout") &&
             std::ranges::count(own, "group.id", &Properties::value_type::first) == 0) {
    return;  // it fetches, and a whole response must arrive in that time
  }
  setProperty(conf, "socket.timeout.ms", std::to_string(std::clamp(ms, kShortestMs, kLongestMs)));
}
}  // namespace

void printLibraryLog(const rd_kafka_t*, int level, const char* facility, const char* text) {
  std::fprintf(stderr, "librdkafka %d %s: %s\n", level, facility, escapeText(text).c_str());
}

std::vector<Flag> withKafkaFlags(std::vector<Flag> own) {
  own = withBrokerFlags(std::move(own));
  for (Flag& flag : own) {
    if (flag.name == "property")
      flag.help =
          "set a librdkafka property, overriding flags; -X list lists the properties, -X dump shows those that are set";
    if (flag.name == "verbose") flag.help = "print librdkafka's log to stderr";
    flag.isForLibrary = flag.name == "property" || flag.name == "verbose";
  }
  return own;
}

std::string brokerList(const Arguments& arguments) {
  std::string list;
  for (const std::string& address : clientOptions(arguments).brokers) list += (list.empty() ? "" : ",") + address;
  return list;
}

void setProperty(rd_kafka_conf_t* conf, const std::string& key, const std::string& value) {
  if (isOwnSecurityProperty(key)) return;
  if (isTokenProperty(key)) {
    TokenSource source = TokenSource::parse(propertyOf(conf, kTokenConfig).value_or(""));
    source.properties[key] = value;
    return setProperty(conf, kTokenConfig, source.encode());
  }
  char error[512];
  if (rd_kafka_conf_set(conf, key.c_str(), value.c_str(), error, sizeof error) != RD_KAFKA_CONF_OK)
    fail(exitUsage, "-X {}: {}", quoteShort(key + "=" + (isSecretName(key) ? std::string(kHidden) : value)), error);
}

std::optional<std::string> propertyOf(const rd_kafka_conf_t* conf, const std::string& key) {
  size_t size = 0;
  if (rd_kafka_conf_get(conf, key.c_str(), nullptr, &size) != RD_KAFKA_CONF_OK) return std::nullopt;
  std::string value(++size, '\0');
  rd_kafka_conf_get(conf, key.c_str(), value.data(), &size);
  return value.c_str();
}

Conf makeConf(const Arguments& arguments, const Properties& own) {
  Conf conf(rd_kafka_conf_new());
  setProperty(conf.get(), "bootstrap.servers", brokerList(arguments));
  setProperty(conf.get(), "client.id", "mq");
  // After a broker's restart nobody waits for the ten seconds of the default.
  setProperty(conf.get(), "reconnect.backoff.max.ms", "1000");
  // A dead address must leave time for the host's other ones. librdkafka takes them in turn only while it keeps the
  // result of the look-up; by default it waits 30 s for one address and then shuffles them again.
  const int64_t setupMs = std::clamp<int64_t>(clientOptions(arguments).timeout.count() / 2, 1000, 60'000);
  setProperty(conf.get(), "socket.connection.setup.timeout.ms", std::to_string(setupMs));
  setProperty(conf.get(), "broker.address.ttl", std::to_string(3 * setupMs));
  for (const auto& [key, value] : own) setProperty(conf.get(), key, value);
  for (const std::string& given : arguments.all("property")) {
    auto [key, value] = keyValue(given, "-X");
    setProperty(conf.get(), key, value);
  }
  setResponseTimeout(conf.get(), arguments, own);
  configureLibraryTls(securityOf(arguments), conf.get());
  configureLibraryKerberos(securityOf(arguments), conf.get(), clientOptions(arguments).timeout);
  installLibraryGate(conf.get(), clientOptions(arguments));
  rd_kafka_conf_set_log_cb(conf.get(), arguments.has("verbose") ? printLibraryLog : nullptr);
  return conf;
}

Handle openHandle(rd_kafka_type_t type, Conf conf) {
  char error[512];
  const bool hasTokenCallback = suppliesToken(conf.get());
  if (hasTokenCallback) {
    rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf.get(), refreshToken);
    rd_kafka_conf_enable_sasl_queue(conf.get(), 1);
  }
  rd_kafka_conf_set_socket_cb(conf.get(), openSocketWithKeepalive);
  const std::string uncheckedBrokers = takeUncheckedBrokers(conf.get());
  Handle handle;
  followTlsFiles([&] { handle.reset(rd_kafka_new(type, conf.get(), error, sizeof error)); });
  if (!handle) fail(exitUsage, "{}", error);
  conf.release();  // the handle has it now
  // On librdkafka's own thread, because not every command polls while it waits for a broker.
  if (hasTokenCallback) rd_kafka_error_destroy(rd_kafka_sasl_background_callbacks_enable(handle.get()));
  startAddressChecks();
  addBootstrapBrokers(handle.get(), uncheckedBrokers);
  return handle;
}

void destroyHandle(rd_kafka_t* handle) {
  rd_kafka_destroy(handle);
  abandonAddressChecks();
}

void renewLibraryToken(rd_kafka_t* handle) {
  const rd_kafka_conf_t* conf = rd_kafka_conf(handle);
  if (suppliesToken(conf)) refreshToken(handle, propertyOf(conf, kTokenConfig).value_or("").c_str(), nullptr);
}

Handle makeHandle(rd_kafka_type_t type, const Arguments& arguments, const Properties& own, void* opaque,
                  void (*setCallbacks)(rd_kafka_conf_t*)) {
  Conf conf = makeConf(arguments, own);
  rd_kafka_conf_set_opaque(conf.get(), opaque);
  setCallbacks(conf.get());
  return openHandle(type, std::move(conf));
}

TopicHandle openTopic(rd_kafka_t* handle, const std::string& name) {
  startAddressChecks();  // the command may have learned of the brokers only now
  TopicHandle topic(rd_kafka_topic_new(handle, name.c_str(), nullptr));
  if (!topic) fail(exitFailed, "topic '{}': {}", name, describeError(rd_kafka_last_error(), nullptr));
  return topic;
}

Record& view(const rd_kafka_message_t& message, Record& into) {
  auto bytes = [](const void* data, size_t size) {
    return data ? std::optional(Bytes(static_cast<const uint8_t*>(data), size)) : std::nullopt;
  };
  into.topic = rd_kafka_topic_name(message.rkt);
  into.partition = message.partition;
  into.offset = message.offset;
  rd_kafka_timestamp_type_t type;
  into.timestamp = rd_kafka_message_timestamp(&message, &type);
  if (type == RD_KAFKA_TIMESTAMP_NOT_AVAILABLE) into.timestamp.reset();
  into.logAppendTime = type == RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME;
  into.key = bytes(message.key, message.key_len);
  into.value = bytes(message.payload, message.len);
  into.headers.clear();
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers)) return into;
  const char* name;
  const void* value;
  for (size_t i = 0, size = 0; !rd_kafka_header_get_all(headers, i, &name, &value, &size); ++i)
    into.headers.emplace_back(asBytes(name), bytes(value, size));
  return into;
}

int exitCodeOf(rd_kafka_resp_err_t error) {
  switch (error) {
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION: return exitNotFound;
    case RD_KAFKA_RESP_ERR__AUTHENTICATION: return exitDenied;
    default: return error > 0 ? exitCodeOf(static_cast<Error>(error)) : exitFailed;
  }
}

std::string describeError(rd_kafka_resp_err_t error, const char* detail) {
  std::string text = detail && *detail ? detail : rd_kafka_err2str(error);
  return fmt::format("{} ({} {})", text, rd_kafka_err2name(error), static_cast<int>(error));
}

Interrupts::Interrupts() {
  firstSignal = 0;
  handleSignals({});
}

void Interrupts::expectSecond(std::optional<std::chrono::steady_clock::time_point> first) {
  handleSignals(first.value_or(std::chrono::steady_clock::now() - std::chrono::hours(1)));
}

Interrupts::~Interrupts() {
  if (any()) return;  // the same signal may still come again
  std::signal(SIGINT, SIG_DFL);
  std::signal(SIGTERM, SIG_DFL);
}

bool Interrupts::any() { return firstSignal.load(std::memory_order_relaxed) != 0; }
int Interrupts::signal() { return firstSignal.load(); }
int Interrupts::exitCode() { return 128 + signal(); }

}  // namespace mq::cli
