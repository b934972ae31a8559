// TlsPorts: the TLS contexts of a node's ports, built from its settings and rebuilt when their files change.
//
// Files are compared by content and opened by path, so a replaced symbolic link counts as a change. A context is
// replaced only by a complete, valid one. Open connections keep the context that they began with.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "config/broker_settings.h"
#include "runtime/shard.h"
#include "runtime/tls_context.h"

namespace mq::security {

// The names of the two ports that are no client listeners, in messages and metrics.
inline constexpr std::string_view kPeerPort = "peer.listen";
inline constexpr std::string_view kHttpPort = "http.listen";

std::string portTitle(const std::string& name);  // "listener EXTERNAL", "peer.listen"

bool hasTlsPort(const config::BrokerSettings& settings);

class TlsPorts {
 public:
  struct Files {
    Pem key, chain, authorities;
    friend bool operator==(const Files&, const Files&) = default;
  };
  struct Entry {
    std::string name;  // of a listener, or kPeerPort or kHttpPort
    std::shared_ptr<TlsPort> port;
    Files inUse;
    bool checksCertificates = false;
    std::string reloadFailure;  // empty: the files are those in use
  };

  // Blocks. Fails with a sentence that names the port and the file.
  static Result<TlsPorts> load(const config::BrokerSettings& settings, FileSystem& files);

  // Reads the files again, in a pool. `settings` may name other files, but not other ports. One call at a time.
  Co<void> reload(Shard& shard, config::BrokerSettings settings);

  const std::vector<Entry>& entries() const { return entries_; }

 private:
  Result<void> keepsPeersApart(const Entry& entry, const TlsContext& context) const;

  std::vector<Entry> entries_;
};

}  // namespace mq::security
