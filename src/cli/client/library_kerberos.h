// Gives librdkafka the Kerberos credentials of the thin client. By itself it would run kinit, which may be missing, and
// which replaces the tickets of the user.
#pragma once
#include <librdkafka/rdkafka.h>

#include <chrono>

#include "cli/client/security.h"

namespace mq::cli {

// Ends the command if it gets no ticket in time.
void configureLibraryKerberos(const Security& security, rd_kafka_conf_t* conf, std::chrono::milliseconds timeout);

}  // namespace mq::cli
