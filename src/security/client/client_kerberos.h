// A client's sasl.kerberos.* properties, and its side of a GSSAPI login.
#pragma once
#include "runtime/kerberos.h"
#include "security/client/sasl_client.h"

namespace mq::security {

KerberosOptions kerberosOptionsOf(const PropertyMap& properties);

// Blocks while it asks the KDC. The later steps do not.
Result<SaslClient> gssapiClient(const ClientCredentials& credentials);

}  // namespace mq::security
