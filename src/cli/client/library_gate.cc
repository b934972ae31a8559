#include "cli/client/library_gate.h"

#include <fmt/ranges.h>
#include <netdb.h>

#include <algorithm>
#include <cerrno>
#include <set>

#include "base/address.h"
#include "cli/client/background.h"
#include "cli/client/connection.h"
#include "cli/client/known_cluster.h"
#include "cli/flag_values.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

// The library's thread serves nothing while it waits. A check that takes longer goes on, and the library asks again.
constexpr std::chrono::seconds kCheckWait{2};
constexpr size_t kEarlyChecksMax = 16;  // a command needs few brokers of a larger cluster

struct Gate {
  using Check = std::shared_ptr<Background<void>>;
  std::mutex mutex, learning;
  ClientOptions options;                // without a cluster: there is no gate
  std::map<std::string, Check> checks;  // by address
  std::set<std::string> reported;       // addresses that lead to another broker
  std::string lastFailure;              // of a check that has kept the library out
  std::map<std::string, std::string> failures;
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

// With an empty address, it only learns the cluster.
void checkAddress(const std::string& address, const ClientOptions& options) {
  const auto note = [&](const CommandError& error) { gate().failures[address] = error.message; };
  try {
    if (const std::scoped_lock lock(gate().learning); !options.cluster->identity()) Client(options).brokers();
    const bool isBootstrap = options.cluster->isGiven(address);
    if (!address.empty()) Connection::check(address, options, isBootstrap ? -1 : options.cluster->nodeAt(address));
  } catch (const WrongBroker& error) {
    const std::scoped_lock lock(gate().mutex);
    note(error);
    if (gate().reported.insert(address).second) complain("warning: " + error.message);
  } catch (const CommandError& error) {
    const std::scoped_lock lock(gate().mutex);
    note(error);
  }
}

Gate::Check startCheck(const std::string& address, const ClientOptions& options) {
  {
    const std::scoped_lock lock(gate().mutex);
    if (const Gate::Check& running = gate().checks[address]; running && !running->isDone()) return running;
    gate().failures[address] = address + " does not respond";
  }
  // Not under the lock: without a free thread, the check runs here.
  const auto check = std::make_shared<Background<void>>([address, options] { checkAddress(address, options); });
  const std::scoped_lock lock(gate().mutex);
  return gate().checks[address] = check;
}

// nullopt: the library must not connect.
std::optional<std::string> admit(const std::string& address) {
  const ClientOptions options = gateOptions();
  const KnownCluster& cluster = *options.cluster;
  if (!cluster.identity() && cluster.isGiven(address)) return address;
  if (!cluster.reachedThrough(address)) std::ignore = startCheck(address, options)->isDone(kCheckWait);
  return cluster.reachedThrough(address);
}

int resolveIfChecked(const char* host, const char* port, const addrinfo* hints, addrinfo** found, void*) {
  if (host == nullptr && port == nullptr && hints == nullptr) {
    ::freeaddrinfo(*found);
    return 0;
  }
  const std::string wanted =
      Address{host != nullptr ? host : "", naturalOf<uint16_t>(port != nullptr ? port : "").value_or(0)}.toString();
  const Result<Address> admitted = Address::parse(admit(wanted).value_or(""));
  const int error = admitted
                        ? ::getaddrinfo(admitted->host.c_str(), std::to_string(admitted->port).c_str(), hints, found)
                        : EAI_SYSTEM;
  if (error == 0) return 0;
  const std::scoped_lock lock(gate().mutex);
  gate().lastFailure = admitted ? "" : gate().failures[wanted];
  if (!admitted) errno = ECONNABORTED;
  return error;
}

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

}  // namespace

void installLibraryGate(rd_kafka_conf_t* conf, ClientOptions options) {
  options.brokers = bootstrapAddresses(conf);
  if (options.security.needsLibrary()) return;
  options.cluster = KnownCluster::at(options.brokers);
  rd_kafka_conf_set_resolve_cb(conf, resolveIfChecked);
  const std::scoped_lock lock(gate().mutex);
  gate().options = std::move(options);
}

void startAddressChecks() {
  const ClientOptions options = gateOptions();
  const auto addresses = options.cluster ? options.cluster->advertised() : std::vector<std::string>();
  if (addresses.size() > kEarlyChecksMax) return;
  for (const std::string& address : addresses) {
    if (options.cluster->reachedThrough(address)) continue;
    if (const std::scoped_lock lock(gate().mutex); gate().checks.contains(address)) continue;
    startCheck(address, options);
  }
}

void startLearningCluster() {
  if (const ClientOptions options = gateOptions(); options.cluster) startCheck("", options);
}

void abandonAddressChecks() {
  std::map<std::string, Gate::Check> checks;
  const std::scoped_lock lock(gate().mutex);
  checks.swap(gate().checks);
}

std::string takeUncheckedBrokers(rd_kafka_conf_t* conf) {
  const ClientOptions options = gateOptions();
  std::vector<std::string> checked, others;
  for (const std::string& address : options.brokers)
    (options.cluster->reachedThrough(address) ? checked : others).push_back(address);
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

std::string causeOfLibraryError(rd_kafka_resp_err_t error, const char* reason) {
  const std::scoped_lock lock(gate().mutex);
  return error == RD_KAFKA_RESP_ERR__RESOLVE && !gate().lastFailure.empty() ? gate().lastFailure : reason;
}

}  // namespace mq::cli
