// What a single node advertises for a listener that has no advertised address. Certificates and Kerberos tickets are
// mostly for names, but clients of a container may not be able to resolve its name.
#pragma once
#include "config/security_settings.h"
#include "runtime/tls_context.h"

namespace mq::broker {

// Empty: the address at which the client has found the node. `tls` may be null. It may block on DNS and on the keytab.
std::string hostToAdvertise(const std::string& bound, const config::ListenerSecurity& listener, const TlsContext* tls,
                            std::vector<std::string> (*namesOfMachine)());

}  // namespace mq::broker
