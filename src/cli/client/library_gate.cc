#include "cli/client/library_gate.h"

#include <fmt/ranges.h>
#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "base/address.h"
#include "cli/client/background.h"
#include "cli/client/connection.h"
#include "cli/client/known_cluster.h"
#include "cli/flag_values.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

using Clock = std::chrono::steady_clock;
using Target = KnownCluster::Target;

// The library's thread serves nothing while it waits. A check that takes longer goes on, and the library asks again.
constexpr std::chrono::seconds kCheckWait{2};
constexpr std::chrono::seconds kDetourAfter{1};  // for an advertised address that is silent
constexpr std::chrono::seconds kPassLasts{10};   // the connections of a command's start share one check
constexpr size_t kEarlyChecksMax = 16;           // a command needs few brokers of a larger cluster

struct Check {
  std::shared_ptr<Background<void>> work;
  Clock::time_point startedAt;
};

struct Gate {
  std::mutex mutex, learning;
  ClientOptions options;  // without a cluster: there is no gate
  std::map<Target, Check> checks;
  std::map<Target, std::string> failures;
  std::optional<Clock::time_point> disconnectedAt;
  std::set<std::string> reported;  // addresses that lead to another broker
  std::string refused, refusal;    // the last address that the library was kept from, until it passes; and why
};

// Never destroyed, because a check may outlive the command.
Gate& gate() {
  static Gate* const one = new Gate;
  return *one;
}

ClientOptions gateOptions() {
  const std::scoped_lock lock(gate().mutex);
  return gate().options;
}

// A given address may be that of a load balancer, so any node may respond there.
Target targetAt(const std::string& address, const KnownCluster& cluster) {
  return {address, cluster.isGiven(address) ? -1 : cluster.nodeAt(address)};
}

// With an empty address, it only learns the cluster.
void checkTarget(const Target& target, const ClientOptions& options) {
  const auto& [address, node] = target;
  const auto note = [&](const CommandError& error) { gate().failures[target] = error.message; };
  try {
    if (const std::scoped_lock lock(gate().learning); !options.cluster->identity()) Client(options).brokers();
    if (!address.empty()) Connection::check(address, options, node);
  } catch (const WrongBroker& error) {
    const bool hasOtherWay = options.cluster->detourTo(address) || (node >= 0 && options.cluster->isGiven(address));
    const std::scoped_lock lock(gate().mutex);
    note(error);
    if (!hasOtherWay && gate().reported.insert(address).second) complain("warning: " + error.message);
  } catch (const CommandError& error) {
    const std::scoped_lock lock(gate().mutex);
    note(error);
  }
}

Check startCheck(const Target& target, const ClientOptions& options) {
  {
    const std::scoped_lock lock(gate().mutex);
    if (const Check& running = gate().checks[target]; running.work && !running.work->isDone()) return running;
    gate().failures[target] = target.first + " does not respond";
  }
  // Not under the lock: without a free thread, the check runs here.
  const Check check{std::make_shared<Background<void>>([target, options] { checkTarget(target, options); }),
                    Clock::now()};
  const std::scoped_lock lock(gate().mutex);
  return gate().checks[target] = check;
}

Clock::time_point oldestValidPass() {
  const std::scoped_lock lock(gate().mutex);
  return std::max(gate().disconnectedAt.value_or(Clock::time_point()), Clock::now() - kPassLasts);
}

struct Admitted {
  Address address;
  std::string ip;  // empty: any of the host's
};

std::optional<Admitted> passedAt(const Target& target, const KnownCluster& cluster,
                                 Clock::time_point since = oldestValidPass()) {
  const auto pass = cluster.lastPass(target);
  if (!pass || pass->at < since) return std::nullopt;
  return Admitted{*Address::parse(target.first), pass->ip};
}

// nullopt: the library must not connect.
std::optional<Admitted> admit(const Address& wanted) {
  const ClientOptions options = gateOptions();
  const KnownCluster& cluster = *options.cluster;
  const std::string address = wanted.toString();
  if (!cluster.identity() && cluster.isGiven(address)) {
    std::unique_lock lock(gate().mutex);
    const bool isReconnect = gate().disconnectedAt.has_value();
    lock.unlock();
    if (isReconnect) startLearningCluster();  // the first attempt may have failed too
    return Admitted{wanted, ""};
  }
  // It tells the nodes and the detour.
  if (!cluster.identity()) std::ignore = startCheck({"", -1}, options).work->isDone(kCheckWait);
  const Clock::time_point since = oldestValidPass();
  const Target direct = targetAt(address, cluster);
  if (const auto passed = passedAt(direct, cluster, since)) return passed;
  const std::optional<std::string> given = cluster.detourTo(address);
  const Check check = startCheck(direct, options);
  const auto untilDetour = std::chrono::ceil<std::chrono::milliseconds>(check.startedAt + kDetourAfter - Clock::now());
  std::ignore = check.work->isDone(given ? untilDetour : kCheckWait);
  const Target detour{given.value_or(""), direct.second};
  if (given && !passedAt(direct, cluster, since) && !passedAt(detour, cluster, since)) {
    const Check second = startCheck(detour, options);
    const Clock::time_point end = Clock::now() + kCheckWait;
    // On a slow line the first check is still under way.
    for (bool isDone = false; !isDone && !passedAt(direct, cluster, since) && Clock::now() < end;)
      isDone = second.work->isDone(std::chrono::milliseconds(10));
  }
  if (const auto passed = passedAt(direct, cluster, since)) return passed;
  if (const auto passed = given ? passedAt(detour, cluster, since) : std::nullopt) return passed;
  const std::scoped_lock lock(gate().mutex);
  gate().refused = address;
  gate().refusal = (given ? gate().failures[detour] + "; " : "") + gate().failures[direct];
  return std::nullopt;
}

// The library resolves a name and opens its socket on one thread.
thread_local bool isRefusedOnThread = false;

int resolveIfChecked(const char* host, const char* port, const addrinfo* hints, addrinfo** found, void*) {
  if (host == nullptr && port == nullptr && hints == nullptr) {
    ::freeaddrinfo(*found);
    return 0;
  }
  const Address wanted{host != nullptr ? host : "", naturalOf<uint16_t>(port != nullptr ? port : "").value_or(0)};
  const std::optional<Admitted> admitted = admit(wanted);
  isRefusedOnThread = !admitted;
  if (!admitted) return ::getaddrinfo(nullptr, "0", hints, found);  // nothing connects to it
  const std::string service = std::to_string(admitted->address.port);
  if (const std::scoped_lock lock(gate().mutex); gate().refused == wanted.toString()) gate().refused.clear();
  // broker.address.family may exclude the IP address that has passed.
  if (!admitted->ip.empty() && ::getaddrinfo(admitted->ip.c_str(), service.c_str(), hints, found) == 0) return 0;
  return ::getaddrinfo(admitted->address.host.c_str(), service.c_str(), hints, found);
}

}  // namespace

// The library also takes spaces between the items, a protocol before each, and an IPv6 address without brackets.
std::vector<std::string> bootstrapAddresses(const rd_kafka_conf_t* conf) {
  std::string list = propertyOf(conf, "metadata.broker.list").value_or("");
  std::ranges::replace(list, ' ', ',');
  std::vector<std::string> items = splitAt(list, ',');
  for (std::string& item : items) {
    if (const size_t at = item.find("://"); at != std::string::npos) item.erase(0, at + 3);
    if (item.starts_with(':') && !item.starts_with("::")) item.insert(0, "localhost");
    if (std::ranges::count(item, ':') > 1 && !item.starts_with('[')) item = fmt::format("[{}]", item);
  }
  return brokerAddresses(fmt::format("{}", fmt::join(items, ",")));
}

void installLibraryGate(rd_kafka_conf_t* conf, ClientOptions options) {
  options.brokers = bootstrapAddresses(conf);
  if (options.security.needsLibrary()) return;
  options.cluster = KnownCluster::at(options.brokers);
  rd_kafka_conf_set_resolve_cb(conf, resolveIfChecked);
  setProperty(conf, "broker.address.ttl", "0");
  rd_kafka_conf_set_closesocket_cb(conf, [](int socket, void*) {
    noteLibraryDisconnect();
    return ::close(socket);
  });
  const std::scoped_lock lock(gate().mutex);
  gate().options = std::move(options);
}

void startAddressChecks() {
  const ClientOptions options = gateOptions();
  const auto addresses = options.cluster ? options.cluster->advertised() : std::vector<std::string>();
  if (addresses.size() > kEarlyChecksMax) return;
  for (const std::string& address : addresses) {
    const Target target = targetAt(address, *options.cluster);
    if (passedAt(target, *options.cluster)) continue;
    if (const std::scoped_lock lock(gate().mutex); gate().checks.contains(target)) continue;
    startCheck(target, options);
  }
}

void startLearningCluster() {
  if (const ClientOptions options = gateOptions(); options.cluster) startCheck({"", -1}, options);
}

void abandonAddressChecks() {
  std::map<Target, Check> checks;
  const std::scoped_lock lock(gate().mutex);
  checks.swap(gate().checks);
}

void noteLibraryDisconnect() {
  const std::scoped_lock lock(gate().mutex);
  gate().disconnectedAt = Clock::now();
}

std::string takeUncheckedBrokers(rd_kafka_conf_t* conf) {
  const ClientOptions options = gateOptions();
  std::vector<std::string> checked, others;
  for (const std::string& address : options.brokers)
    (passedAt({address, -1}, *options.cluster) ? checked : others).push_back(address);
  if (checked.empty() || others.empty()) return "";
  setProperty(conf, "bootstrap.servers", fmt::format("{}", fmt::join(checked, ",")));
  return fmt::format("{}", fmt::join(others, ","));
}

void addBootstrapBrokers(rd_kafka_t* handle, const std::string& list) {
  if (list.empty()) return;
  // Without a wait, this only makes the library pick a broker.
  if (const rd_kafka_metadata_t* metadata = nullptr;
      rd_kafka_metadata(handle, 0, nullptr, &metadata, 0) == RD_KAFKA_RESP_ERR_NO_ERROR)
    rd_kafka_metadata_destroy(metadata);
  rd_kafka_brokers_add(handle, list.c_str());
}

bool refusesLibrarySocket() { return isRefusedOnThread; }

std::optional<std::string> refusalBehind(rd_kafka_resp_err_t error) {
  const std::scoped_lock lock(gate().mutex);
  if (error != RD_KAFKA_RESP_ERR__TRANSPORT || gate().refused.empty()) return std::nullopt;
  return gate().refusal;
}

}  // namespace mq::cli
