// Client: the thin client of mq's own commands. One blocking connection per broker, every wait
// with a deadline. Producing and classic groups use librdkafka; this does the rest, in few round trips: a command
// answers in milliseconds.
//
// Speaks the highest version that both sides know (ApiVersions first on each connection), so it works with any broker
// of Kafka's protocol. Errors of the world end the command: CommandError with one line that names the broker and what
// to try.
#pragma once
#include <any>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cli/client/security.h"
#include "cli/command.h"
#include "wire/codec.h"
#include "wire/metadata_response.h"

namespace mq::cli {

class Connection;
class KnownCluster;
class Turns;
template <class Value>
class Background;

// An error that new metadata may cure: a broker is unreachable, or a partition has no leader or another one.
struct TransientError : CommandError {};
// Something accepted the connection, and then closed it or did not respond as a broker does.
struct BrokenConnection : TransientError {};
// An address leads to another node or cluster than the metadata says. The broker counts as unreachable.
struct WrongBroker : TransientError {};

struct ClientOptions {
  std::vector<std::string> brokers;           // HOST:PORT, tried in order
  std::chrono::milliseconds timeout{10'000};  // of a connection attempt and of a silent broker
  std::string clientId = "mq";
  bool showsRequests = false;  // a line on stderr for each
  Security security;
  std::string loginFlags;
  bool limitsTransfers = false;  // the user has set the timeout, so it also counts while a response arrives
  std::shared_ptr<KnownCluster> cluster = {};  // null: a client learns it by itself, from these brokers
  int32_t node = -1;                           // the broker that each connection must reach; -1: any
  bool takesDetour = true;                     // to the only broker, through the given address

  ClientOptions forBroker(const std::string& advertised) const;  // for a client of that broker alone
  std::string flags() const;  // for a shell: they bring another command to this cluster, as this user
};

// The flags that every command which talks to a broker has, and their reading.
std::vector<Flag> withBrokerFlags(std::vector<Flag> own);
ClientOptions clientOptions(const Arguments& arguments);
std::vector<std::string> brokerAddresses(const std::string& list);  // of "HOST[:PORT],...", or a usage error

class Client {
 public:
  static constexpr int32_t kAnyBroker = -1;   // the one last spoken to, or the first that answers
  static constexpr int32_t kController = -2;  // the broker that Metadata calls the controller

  explicit Client(ClientOptions options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // `versionMax` bounds the version where a command needs an older shape. A request to any broker that only reads
  // goes to another broker if the first one dies.
  template <class Request>
  typename Request::Response call(const Request& request, int32_t broker = kAnyBroker, int16_t versionMax = INT16_MAX) {
    const auto began = std::chrono::steady_clock::now();
    try {
      return callOnce(request, broker, versionMax);
    } catch (const TransientError&) {
      if (broker != kAnyBroker || !mayAskAnother(Request::kApiKey, began)) throw;
    }
    return callOnce(request, broker, versionMax);
  }
  // Calls `each` for all items. While one call waits for a broker, the others go on and send their requests. Only one
  // runs at a time. The error of the first item that has failed is thrown once all calls have ended.
  template <class Items, class Each>
  void forEach(Items&& items, Each each) {
    auto next = std::ranges::begin(items);
    repeat(std::ranges::size(items), [&] { each(*next++); });
  }
  void prefer(const std::string& address);  // for requests that any broker can answer; empty: no change
  std::string addressOf(int32_t broker);
  // Connects in the background, and waits at most `wait`. False: the attempt goes on. Throws if it has failed.
  bool tryConnect(const std::string& address, std::chrono::milliseconds wait);
  std::unique_ptr<Connection> takeConnection(int32_t broker);
  ClientOptions options() const;  // with all brokers that are known by now, the present one first
  // The version that call() would use; -1: the broker does not serve the request at all.
  int16_t versionOf(int16_t apiKey, int16_t min, int16_t max, int32_t broker = kAnyBroker);

  template <class Request>
  int16_t versionOf(int32_t broker = kAnyBroker) {
    return versionOf(Request::kApiKey, Request::kVersionMin, Request::kVersionMax, broker);
  }

  std::map<int16_t, wire::VersionRange> versions(int32_t broker = kAnyBroker);  // all that it serves, by API key

  // Metadata of all topics or of those named. Brokers and controller are remembered from it.
  wire::MetadataResponse metadata(const std::vector<std::string>* topics);
  wire::MetadataResponse brokers();  // the same, of no topic

  // The broker that keeps a group or a transactional id, remembered until it says that it does not. Waits for one
  // within the timeout, and ends the command when there is none.
  enum class Kind : int8_t { group = 0, transaction = 1 };  // FindCoordinator's numbers
  int32_t coordinatorOf(const std::string& name, Kind kind = Kind::group);
  // Looks up the coordinators of many groups with one request, for coordinatorOf(). Leaves out those with an error.
  void findCoordinators(const std::vector<std::string>& groups);
  std::optional<int32_t> knownCoordinatorOf(const std::string& group) const;
  void forgetCoordinators() { coordinators_.clear(); }  // after one has failed to answer
  void disconnect();                                    // closes all connections, and tries another broker first
  void reconnect();  // closes all connections, and stays with the present broker if that answers
  // As call(), to that coordinator. errorOf(response) is what it says of the group or id; while that means that the
  // coordinator is loading, elsewhere or dead, it is looked up and asked again, until the timeout.
  template <class Request, class ErrorOf>
  typename Request::Response callCoordinator(const std::string& name, const Request& request, ErrorOf errorOf,
                                             int16_t versionMax = INT16_MAX, Kind kind = Kind::group) {
    auto deadline = std::chrono::steady_clock::now() + options_.timeout;
    for (;;) {
      const int32_t coordinator = coordinatorOf(name, kind);
      try {
        auto early = prefetched_.extract({Request::kApiKey, name});
        auto response = early ? std::any_cast<typename Request::Response>(std::move(early.mapped()))
                              : call(request, coordinator, versionMax);
        if (!movesOn({kind, name}, errorOf(response), deadline)) return response;
      } catch (const TransientError&) {
        if (!movesOn({kind, name}, Error::networkException, deadline)) throw;
      }
    }
  }
  // The next callCoordinator() with this API key and group takes the response in place of sending its request.
  void addPrefetched(int16_t apiKey, const std::string& group, std::any response) {
    prefetched_[{apiKey, group}] = std::move(response);
  }
  void dropPrefetched() { prefetched_.clear(); }

  void pause(std::chrono::milliseconds time) const;  // the other calls of forEach() go on meanwhile
  std::chrono::milliseconds timeout() const { return options_.timeout; }
  // For a request's timeoutMs: the broker gives up before we do, and tells why.
  int32_t brokerTimeoutMs() const { return static_cast<int32_t>(timeout().count() * 3 / 4); }
  std::string where() const;                  // "127.0.0.1:9092", the broker last spoken to
  void returnTo(const std::string& address);  // makes an earlier where() the broker of kAnyBroker again
  // "mq WORDS -b ADDRESS", for the end of a message: pasted, it reaches the same cluster.
  std::string suggest(std::string_view words) const;

 private:
  template <class Request>
  typename Request::Response callOnce(const Request& request, int32_t broker, int16_t versionMax) {
    typename Request::Response response;
    int16_t version =
        connectionTo(broker, Request::kApiKey, Request::kVersionMin, std::min(Request::kVersionMax, versionMax));
    Buffer body;
    auto encoded = wire::encode(request, version, body);
    if (!encoded) fail(exitFailed, "{}", encoded.failure().message);
    Bytes answer = exchange(Request::kApiKey, version, body);
    ByteReader reader(answer);
    auto decoded = wire::decodeInto(Request::Response::kDescriptor, reader, version, &response);
    if (!decoded)
      fail(exitFailed, "{} sent a response that is not valid in Kafka's protocol: {}", where(),
           decoded.failure().message);
    if constexpr (requires { response.throttleTimeMs; }) {
      if (response.throttleTimeMs > 0) throttled(response.throttleTimeMs);
    }
    return response;
  }
  bool mayAskAnother(int16_t apiKey, std::chrono::steady_clock::time_point began) const;
  struct Line;
  using LineRef = std::shared_ptr<Line>;
  using Opening = Background<std::unique_ptr<Connection>>;
  LineRef open(std::string address, int32_t node);
  LineRef openAny();
  std::unique_ptr<Opening> startOpening(const std::string& address, int32_t node) const;
  int32_t nodeExpectedAt(const std::string& address) const;  // by a request that any broker can answer
  bool isOpen(const std::string& address) const;
  void repeat(size_t count, const std::function<void()>& call);
  int16_t connectionTo(int32_t broker, int16_t apiKey, int16_t min, int16_t max);
  using Coordinated = std::pair<Kind, std::string>;
  // Whether to ask again: the error is one of coordinators that passes, and there is time. Then the one that was asked
  // is forgotten.
  bool movesOn(const Coordinated& key, Error error, std::chrono::steady_clock::time_point deadline);
  void noteBroker(int32_t broker, const std::string& host, int32_t port);
  Bytes exchange(int16_t apiKey, int16_t version, const Buffer& body);  // valid until the next exchange
  void throttled(int32_t milliseconds);

  ClientOptions options_;
  std::map<std::string, LineRef> connections_;                // by address
  std::map<std::string, std::unique_ptr<Opening>> openings_;  // of tryConnect()
  std::map<int32_t, std::string> addresses_;                  // of brokers, by id
  std::map<Coordinated, int32_t> coordinators_;
  std::map<std::pair<int16_t, std::string>, std::any> prefetched_;
  int32_t controller_ = -1;
  LineRef current_;
  const std::unique_ptr<Turns> turns_;
  size_t threads_ = 0;  // of forEach()
};

// The entry of a topic in a request that is filled in the order of its partitions. It is appended if it is new.
template <class Topic>
Topic& topicEntry(std::vector<Topic>& topics, const std::string& name) {
  const auto nameIn = [](auto& entry) -> std::string& {
    if constexpr (requires { entry.name; })
      return entry.name;
    else
      return entry.topic;
  };
  if (topics.empty() || nameIn(topics.back()) != name) nameIn(topics.emplace_back()) = name;
  return topics.back();
}

// The broker's words, or else ours, with Kafka's name and code.
std::string describeError(Error error, const std::optional<std::string>& message);
// Unless it is none: ends the command with "WHAT: " and that, and with the exit code of the error.
void failOnError(std::string_view what, Error error, const std::optional<std::string>& message = std::nullopt);

}  // namespace mq::cli
