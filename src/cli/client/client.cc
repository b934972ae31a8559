#include "cli/client/client.h"

#include <arpa/inet.h>
#include <fmt/ranges.h>
#include <poll.h>

#include <algorithm>
#include <future>
#include <thread>

#include "base/address.h"
#include "base/escape.h"
#include "base/text_file.h"
#include "cli/client/background.h"
#include "cli/client/client_properties.h"
#include "cli/client/connection.h"
#include "cli/client/failover.h"
#include "cli/client/known_cluster.h"
#include "cli/client/turns.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/profiles.h"
#include "wire/api.h"
#include "wire/find_coordinator_request.h"
#include "wire/find_coordinator_response.h"
#include "wire/framing.h"
#include "wire/metadata_request.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;

// The resolver would take 1 for the address 0.0.0.1.
bool isBareNumber(const std::string& host) {
  in_addr address{};
  return host.find_first_not_of("0123456789") == std::string::npos ||
         (!host.contains('.') && ::inet_aton(host.c_str(), &address) != 0);
}
}  // namespace

std::vector<Flag> withBrokerFlags(std::vector<Flag> own) {
  own.push_back({.name = "brokers",
                 .shortNames = "b",
                 .value = "HOST:PORT,...",
                 .help = "bootstrap brokers (default: $MQ_BROKERS, then a profile, then localhost:9092)",
                 .aliases = "bootstrap-server"});
  own.push_back({.name = "request-timeout",
                 .value = "TIME",
                 .help = "how long to wait for a connection or a response (a bare number is ms; default: until the "
                         "broker is silent for 10s)"});
  own.push_back({.name = "profile",
                 .value = "PROFILE",
                 .help = "use the brokers and properties of this profile (mq help profiles)"});
  own.push_back(kCommandConfig);
  own.push_back({.name = "property",
                 .shortNames = "X",
                 .value = "KEY=VALUE",
                 .help = "set a client property; -X list lists the properties, -X dump shows those that are set",
                 .repeats = true});
  own.push_back({.name = "verbose", .shortNames = "v", .help = "log each request to stderr"});
  return own;
}

std::vector<std::string> brokerAddresses(const std::string& list) {
  std::vector<std::string> addresses;
  for (size_t from = 0; from <= list.size();) {
    size_t to = std::min(list.find(',', from), list.size());
    std::string item(trimBlanks(std::string_view(list).substr(from, to - from)));
    if (item.starts_with("PLAINTEXT://")) item.erase(0, item.find("//") + 2);
    if (item.contains("://"))
      fail(exitUsage, "--brokers: write {} as HOST:PORT, and the protocol as security.protocol", quoteShort(item));
    from = to + 1;
    if (item.empty()) continue;
    // A bare host means Kafka's port.
    bool bare = item.find(':') == std::string::npos || (item.front() == '[' && item.back() == ']');
    addresses.push_back(bare ? item + ":9092" : item);
    const Result<Address> parsed = Address::parse(addresses.back());
    if (!parsed) fail(exitUsage, "--brokers: {}", parsed.failure().message);
    if (isBareNumber(parsed->host))
      fail(exitUsage, "--brokers: {} is a number, not a host; expected addresses such as localhost:9092",
           quoteShort(parsed->host));
  }
  if (addresses.empty()) fail(exitUsage, "--brokers is empty; expected HOST:PORT,...");
  return addresses;
}

ClientOptions clientOptions(const Arguments& arguments) {
  ClientOptions options{.brokers = brokerAddresses(findDestination(arguments.text("brokers"), {}).profile.brokers)};
  for (const std::string& property : arguments.all("property"))
    if (property.starts_with("client.id=")) options.clientId = property.substr(property.find('=') + 1);
  options.cluster = KnownCluster::at(options.brokers);
  options.security = securityOf(arguments);
  options.loginFlags = loginFlags(arguments);
  options.showsRequests = arguments.has("verbose") && !arguments.command().flag("verbose")->isForLibrary;
  options.timeout = timeFlag(arguments, "request-timeout").value_or(options.timeout);
  options.limitsTransfers = arguments.has("request-timeout");
  if (options.clientId.size() > INT16_MAX)
    fail(exitUsage, "client.id {} is too long; the limit is {} bytes", quoteShort(options.clientId), INT16_MAX);
  return options;
}

ClientOptions ClientOptions::forBroker(const std::string& advertised) const {
  ClientOptions options = *this;
  options.brokers = {advertised};
  options.node = cluster ? cluster->nodeAt(advertised) : -1;
  return options;
}

std::string ClientOptions::flags() const {
  return "-b " + shellWord(fmt::format("{}", fmt::join(cluster ? cluster->given() : brokers, ","))) + loginFlags;
}

struct Client::Line {
  std::string address;
  std::shared_future<void> opened;
  std::unique_ptr<Connection> connection = {};
  std::exception_ptr failure = {};  // for the other requests that were sent on it
};

Client::Client(ClientOptions options) : options_(std::move(options)), turns_(std::make_unique<Turns>()) {
  if (!options_.cluster) options_.cluster = std::make_shared<KnownCluster>(options_.brokers);
}
Client::~Client() = default;

std::string Client::where() const {
  if (!current_) return options_.brokers.front();
  return current_->connection ? current_->connection->address() : current_->address;
}

void Client::returnTo(const std::string& address) {
  current_ = connections_[address];
  if (current_ && !current_->connection) current_ = nullptr;
}

std::string Client::suggest(std::string_view words) const { return fmt::format("mq {} {}", words, options_.flags()); }

std::map<int16_t, wire::VersionRange> Client::versions(int32_t broker) {
  versionOf(wire::kApiVersionsKey, 0, 0, broker);
  return current_->connection->versions();
}

wire::MetadataResponse Client::brokers() {
  const std::vector<std::string> none;
  return metadata(&none);
}

Client::LineRef Client::open(std::string address, int32_t node) {
  LineRef line = connections_[address];
  if (line && line->connection) return line;
  std::optional<std::promise<void>> opening;
  if (!line) line = connections_[address] = std::make_shared<Line>(address, opening.emplace().get_future().share());
  const LineRef before = current_;
  std::unique_ptr<Connection> connection;
  std::exception_ptr failure;
  const auto begun = openings_.extract(address);
  const ClientOptions options = options_;  // another thread may reorder the brokers
  turns_->end();
  try {
    if (opening) connection = begun ? begun.mapped()->take() : std::make_unique<Connection>(address, options, node);
    if (!opening) std::shared_future(line->opened).wait();
  } catch (...) {
    failure = std::current_exception();
  }
  turns_->await(turns_->lineUp());
  current_ = before;
  if (opening) {
    line->connection = std::move(connection);
    if ((line->failure = failure)) connections_.erase(address);
    opening->set_value();
  }
  if (line->failure) std::rethrow_exception(line->failure);
  return line->connection ? line : open(address, node);
}

bool Client::isOpen(const std::string& address) const {
  const auto found = connections_.find(address);
  return found != connections_.end() && found->second && found->second->connection;
}

std::unique_ptr<Client::Opening> Client::startOpening(const std::string& address, int32_t node) const {
  return std::make_unique<Opening>(
      [address, options = options_, node] { return std::make_unique<Connection>(address, options, node); });
}

// A given address may be that of a load balancer, so any node may respond there.
int32_t Client::nodeExpectedAt(const std::string& address) const {
  return options_.node >= 0 || options_.cluster->isGiven(address) ? options_.node : options_.cluster->nodeAt(address);
}

bool Client::tryConnect(const std::string& address, std::chrono::milliseconds wait) {
  if (isOpen(address)) return true;
  std::unique_ptr<Opening>& opening = openings_[address];
  const int32_t node = options_.node >= 0 ? options_.node : options_.cluster->nodeAt(address);
  if (!opening) opening = startOpening(address, node);
  return opening->isDone(wait) && open(address, node);
}

// While one broker is silent, the next is tried too, and the first to complete its connection wins.
Client::LineRef Client::openAny() {
  constexpr std::chrono::milliseconds kAttemptDelay{1000}, kLookEvery{10};
  const std::vector<std::string> candidates = options().brokers;
  std::map<size_t, std::unique_ptr<Opening>> attempts;
  std::vector<std::string> problems(candidates.size());
  bool hasLastAccepted = false, isAnyRunning = false;
  Clock::time_point nextAt;
  for (size_t next = 0; next < candidates.size() || !attempts.empty();) {
    if (next < candidates.size() && (attempts.empty() || Clock::now() >= nextAt)) {
      if (isOpen(candidates[next])) return connections_[candidates[next]];
      attempts[next] = startOpening(candidates[next], nodeExpectedAt(candidates[next]));
      nextAt = Clock::now() + kAttemptDelay;
      ++next;
    }
    const auto done = std::ranges::find_if(attempts, [&](const auto& each) { return each.second->isDone(kLookEvery); });
    if (done == attempts.end()) continue;
    const size_t index = done->first;
    try {
      return connections_[candidates[index]] =
                 std::make_shared<Line>(candidates[index], std::shared_future<void>(), done->second->take());
    } catch (const UncheckedLogin& error) {
      problems[index] = error.message;
      isAnyRunning = true;
    } catch (const BrokenConnection& error) {
      problems[index] = error.message;
      hasLastAccepted |= index + 1 == candidates.size();
    } catch (const CommandError& error) {
      if (error.exitCode != exitFailed) throw;
      problems[index] = error.message;
    }
    attempts.erase(done);
  }
  if (isAnyRunning) fail(exitFailed, "{}", fmt::join(problems, "; "));
  fail(exitFailed, "{}{}", fmt::join(problems, "; "),
       hasLastAccepted ? " Use -b HOST:PORT for another broker"
                       : "; use -b HOST:PORT or MQ_BROKERS for another broker, or start one with 'mq serve'");
}

ClientOptions Client::options() const {
  ClientOptions known = options_;
  for (const auto& [id, address] : addresses_)
    if (std::ranges::count(known.brokers, address) == 0) known.brokers.push_back(address);
  if (const auto present = std::ranges::find(known.brokers, where()); present != known.brokers.end())
    std::rotate(known.brokers.begin(), present, present + 1);
  return known;
}

std::string Client::addressOf(int32_t broker) {
  if (!addresses_.contains(broker)) brokers();
  const auto found = addresses_.find(broker);
  if (found == addresses_.end())
    throw TransientError{{exitNotFound, fmt::format("broker {} is not in the cluster", broker)}};
  return found->second;
}

void Client::repeat(size_t count, const std::function<void()>& call) {
  constexpr size_t kThreadsPerLoop = 128, kThreadsMax = 512;
  const LineRef before = current_;
  size_t next = 0;
  std::map<size_t, std::exception_ptr> failures;
  const auto work = [&] {
    while (next < count && failures.empty()) {
      const size_t index = next++;
      try {
        call();
      } catch (...) {
        failures[index] = std::current_exception();
      }
    }
  };
  std::vector<std::thread> threads;
  for (; threads.size() + 1 < std::min(count, kThreadsPerLoop) && threads_ < kThreadsMax; ++threads_) {
    const auto place = turns_->lineUp();
    try {
      threads.emplace_back([&, place] {
        turns_->await(place);
        work();
        turns_->end();
      });
    } catch (const std::system_error&) {
      turns_->leave(place);
      break;
    }
  }
  work();
  if (!threads.empty()) {
    turns_->end();
    for (std::thread& thread : threads) thread.join();
    turns_->await(turns_->lineUp());
    threads_ -= threads.size();
    current_ = before;
  }
  if (!failures.empty()) std::rethrow_exception(failures.begin()->second);
}

std::unique_ptr<Connection> Client::takeConnection(int32_t broker) {
  versions(broker);
  connections_.erase(current_->address);
  return std::move(std::exchange(current_, nullptr)->connection);
}

void Client::disconnect() {
  current_ = nullptr;
  connections_.clear();
  coordinators_.clear();
  options_ = options();
  addresses_.clear();
  std::ranges::rotate(options_.brokers, options_.brokers.begin() + 1);
}

void Client::prefer(const std::string& address) {
  if (address.empty()) return;
  std::erase(options_.brokers, address);
  options_.brokers.insert(options_.brokers.begin(), address);
  current_ = nullptr;
}

void Client::reconnect() {
  prefer(where());
  connections_.clear();
}

int16_t Client::versionOf(int16_t apiKey, int16_t min, int16_t max, int32_t broker) {
  if (broker == kController && controller_ < 0) brokers();
  int32_t id = broker == kController ? controller_ : broker;
  if (id >= 0) {
    current_ = open(addressOf(id), id);
    // Every broker forwards to the controller, and the only one cannot be mistaken.
    if (broker != kController && addresses_.size() > 1) current_->connection->expectNode(id);
  } else if (!current_ || !current_->connection || current_->failure) {
    current_ = nullptr;
    current_ = openAny();
  }
  auto served = current_->connection->versions().find(apiKey);
  if (served == current_->connection->versions().end()) return -1;
  int16_t version = std::min(max, served->second.last);
  return version >= std::max(min, served->second.first) ? version : int16_t{-1};
}

int16_t Client::connectionTo(int32_t broker, int16_t apiKey, int16_t min, int16_t max) {
  int16_t version = versionOf(apiKey, min, max, broker);
  if (version < 0) {
    const wire::Api* api = wire::findApi(apiKey);
    fail(exitFailed, "{} does not support any version of {} that this client can use", where(),
         api ? api->name : "this request");
  }
  return version;
}

Bytes Client::exchange(int16_t apiKey, int16_t version, const Buffer& body) {
  // A gateway may have dropped a connection while the command waited, so its failure says nothing about the broker.
  const LineRef line = current_;
  Connection& connection = *line->connection;
  const bool mayRepeat = onlyReads(apiKey) && connection.idleFor() > std::chrono::milliseconds(500);
  const int32_t node = connection.node();
  try {
    while (!line->failure && !connection.maySend()) turns_->yield();
    if (!line->failure) connection.send(apiKey, version, body);
    turns_->yield();
    current_ = line;
    if (line->failure) std::rethrow_exception(line->failure);
    const Bytes response = *connection.receive(true);
    // The next response on this connection may be another thread's.
    thread_local std::map<std::string, Buffer> kept;
    if (threads_ > 0) kept[line->address] = connection.takeResponse();
    return response;
  } catch (const CommandError& error) {
    // A late answer would be taken for that of the next request.
    if (!std::exchange(line->failure, std::current_exception())) connections_.erase(line->address);
    current_ = nullptr;
    if (!mayRepeat || error.exitCode != exitFailed || Interrupts::any()) throw;
  }
  current_ = open(line->address, node);
  return exchange(apiKey, version, body);
}

bool Client::mayAskAnother(int16_t apiKey, Clock::time_point began) const {
  return onlyReads(apiKey) && (options_.brokers.size() > 1 || addresses_.size() > 1) &&
         Clock::now() - began < timeout() && !Interrupts::any();
}

void Client::throttled(int32_t milliseconds) {
  current_->connection->throttled(std::chrono::milliseconds(milliseconds));
}

wire::MetadataResponse Client::metadata(const std::vector<std::string>* topics) {
  wire::MetadataRequest request;
  request.allowAutoTopicCreation = false;
  if (topics) {
    request.topics.emplace();
    for (const std::string& name : *topics) {
      constexpr size_t kTopicNameBytesMax = 249;
      if (name.size() > kTopicNameBytesMax)
        fail(exitCodeOf(Error::invalidTopicException), "the topic name {} is longer than {} characters",
             quoteShort(name), kTopicNameBytesMax);
      request.topics->emplace_back();
      request.topics->back().name = name;
    }
  } else {
    request.topics = std::nullopt;
  }
  // A stalled broker closes the connection, so the other listed brokers are tried too.
  const Clock::time_point deadline = Clock::now() + options_.timeout;
  wire::MetadataResponse response;
  for (size_t left = options_.brokers.size();; --left) {
    versionOf(wire::kApiVersionsKey, 0, 0, kAnyBroker);  // connects
    try {
      response = call(request, kAnyBroker);
      break;
    } catch (const TransientError&) {
      if (left <= 1 || Clock::now() >= deadline) throw;
      std::ranges::rotate(options_.brokers, options_.brokers.begin() + 1);
    }
  }
  current_->connection->learnCluster(response);
  addresses_.clear();
  for (const auto& broker : response.brokers) {
    addresses_[broker.nodeId] = Address{broker.host, static_cast<uint16_t>(broker.port)}.toString();
  }
  controller_ = response.controllerId;
  return response;
}

namespace {
constexpr std::chrono::milliseconds kCoordinatorPause{50};

bool passes(Error error) {
  return error == Error::coordinatorLoadInProgress || error == Error::coordinatorNotAvailable ||
         error == Error::notCoordinator || (error == Error::networkException && !Interrupts::any());
}
}  // namespace

int32_t Client::coordinatorOf(const std::string& name, Kind kind) {
  if (auto known = coordinators_.find({kind, name}); known != coordinators_.end()) return known->second;
  // One key up to version 3, a list of them from 4 on: both are filled, the codec takes that of the version.
  int16_t version = connectionTo(kAnyBroker, wire::FindCoordinatorRequest::kApiKey,
                                 wire::FindCoordinatorRequest::kVersionMin, wire::FindCoordinatorRequest::kVersionMax);
  wire::FindCoordinatorRequest request;
  request.keyType = static_cast<int8_t>(kind);
  if (version >= 4)
    request.coordinatorKeys = {name};
  else
    request.key = name;
  Clock::time_point deadline = Clock::now() + options_.timeout;
  for (;;) {
    auto response = call(request, kAnyBroker, version);
    wire::FindCoordinatorResponse::Coordinator found;
    if (version < 4) {
      found.nodeId = response.nodeId;
      found.host = response.host;
      found.port = response.port;
      found.errorCode = response.errorCode;
      found.errorMessage = response.errorMessage;
    } else if (!response.coordinators.empty()) {
      found = response.coordinators[0];
    } else {
      found.errorCode = Error::coordinatorNotAvailable;
    }
    if (found.errorCode == Error::none) {
      noteBroker(found.nodeId, found.host, found.port);
      try {
        // A dead coordinator is named until the controller fences it.
        open(addresses_[found.nodeId], found.nodeId);
        return coordinators_[{kind, name}] = found.nodeId;
      } catch (const TransientError&) {
        if (!movesOn({kind, name}, Error::networkException, deadline)) throw;
        continue;
      }
    }
    if (!movesOn({kind, name}, found.errorCode, deadline)) {
      fail(exitCodeOf(found.errorCode), "{} {}: {} cannot find its coordinator: {}",
           kind == Kind::group ? "group" : "transactional id", quoteShort(name), where(),
           describeError(found.errorCode, found.errorMessage));
    }
  }
}

void Client::noteBroker(int32_t broker, const std::string& host, int32_t port) {
  addresses_[broker] = Address{host, static_cast<uint16_t>(port)}.toString();
  options_.cluster->noteBroker(broker, addresses_[broker]);
}

void Client::findCoordinators(const std::vector<std::string>& groups) {
  constexpr int16_t kManyKeysFrom = 4;
  if (versionOf<wire::FindCoordinatorRequest>() < kManyKeysFrom) return;
  for (const auto response = call(wire::FindCoordinatorRequest{.coordinatorKeys = groups});
       const auto& found : response.coordinators) {
    if (found.errorCode != Error::none) continue;
    noteBroker(found.nodeId, found.host, found.port);
    coordinators_[{Kind::group, found.key}] = found.nodeId;
  }
}

std::optional<int32_t> Client::knownCoordinatorOf(const std::string& group) const {
  const auto known = coordinators_.find({Kind::group, group});
  return known == coordinators_.end() ? std::nullopt : std::optional(known->second);
}

bool Client::movesOn(const Coordinated& key, Error error, Clock::time_point deadline) {
  if (!passes(error) || Clock::now() >= deadline) return false;
  coordinators_.erase(key);
  pause(kCoordinatorPause);
  return true;
}

void Client::pause(std::chrono::milliseconds time) const {
  turns_->end();
  ::poll(nullptr, 0, static_cast<int>(time.count()));
  turns_->await(turns_->lineUp());
}

std::string describeError(Error error, const std::optional<std::string>& message) {
  std::string_view text = message && !message->empty() ? std::string_view(*message) : meaningOf(error);
  return fmt::format("{} ({} {})", text, kafkaName(error), static_cast<int16_t>(error));
}

void failOnError(std::string_view what, Error error, const std::optional<std::string>& message) {
  if (error != Error::none) fail(exitCodeOf(error), "{}: {}", what, describeError(error, message));
}

}  // namespace mq::cli
