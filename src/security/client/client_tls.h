// The TLS context that a client's ssl.* properties describe.
#pragma once
#include "runtime/tls_context.h"
#include "security/client/properties.h"

namespace mq::security {

struct ClientTls {
  std::shared_ptr<TlsContext> context;
  bool checksHost = true;
};

bool isClientTlsProperty(std::string_view key);  // whether makeClientTls() applies it
bool hasAuthorityDirectory(const PropertyMap& properties);
bool hasIanaSuites(const PropertyMap& properties);  // Java lists IANA's names, and librdkafka takes OpenSSL's

Result<ClientTls> makeClientTls(const PropertyMap& properties, const ReadFile& read);

// The system's CA certificates, or null if OpenSSL's own path or its variables apply.
const char* caFileUnknownToOpenSsl();

}  // namespace mq::security
