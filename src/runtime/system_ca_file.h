// The system's CA certificates. The tarball and the wheel bring Debian's libraries, which know only Debian's paths.
// This header uses nothing else of mq, so that the shipped plugins can include it.
#pragma once
#include <unistd.h>

#include <cstdlib>

namespace mq {

// Null if there is none.
inline const char* systemCaFile() {
  const char* const paths[] = {
      std::getenv("SSL_CERT_FILE"),
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch
      "/etc/pki/tls/certs/ca-bundle.crt",                   // RHEL, Amazon Linux
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
      "/etc/ssl/ca-bundle.pem",                             // SUSE
      "/etc/pki/tls/cert.pem",
      "/etc/ssl/cert.pem",
  };
  for (const char* path : paths)
    if (path != nullptr && ::access(path, R_OK) == 0) return path;
  return nullptr;
}

}  // namespace mq
