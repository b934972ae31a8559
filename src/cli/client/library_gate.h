// Lets librdkafka connect to an address only after the thin client has found the command's cluster there.
//
// The gate is the library's name resolver, which the library calls for each connection. It gives the IP address at
// which a check has just passed. A closed connection ends all passes, so each reconnect is checked. The only broker of
// a cluster is reached at the given address if its advertised one does not pass. A process has one gate.
#pragma once
#include "cli/client/kafka_client.h"

namespace mq::cli {

std::vector<std::string> bootstrapAddresses(const rd_kafka_conf_t* conf);  // refuses what is no address

// For the clients that are opened from now on. The brokers come from `conf`. It does nothing if only the library
// supports the security properties.
void installLibraryGate(rd_kafka_conf_t* conf, ClientOptions options);
// Checks the known brokers in the background, while the library makes its first connection.
void startAddressChecks();
void startLearningCluster();  // for a command that sends no request of its own
void abandonAddressChecks();
void noteLibraryDisconnect();  // a client with its own closesocket_cb must call it

// The library picks one bootstrap broker at random, and would wait for its check. So it starts with those that have
// passed: this takes the others out of `conf`, and addBootstrapBrokers() adds them once it has picked.
std::string takeUncheckedBrokers(rd_kafka_conf_t* conf);
void addBootstrapBrokers(rd_kafka_t* handle, const std::string& list);

// A failed look-up would end the library's waiting requests for good, but it repeats them after a failed connection.
// So the resolver never fails for a check, and the socket_cb that follows it must fail if this is true.
bool refusesLibrarySocket();
// The failed check that the library may be reporting with this error.
std::optional<std::string> refusalBehind(rd_kafka_resp_err_t error);

}  // namespace mq::cli
