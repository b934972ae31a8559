// TlsPorts: the TLS contexts of a node's ports, built from its settings and rebuilt when their files change.
//
// Files are compared by content and opened by path, so a replaced symbolic link counts as a change. New files are tried
// before they count (tls_trial.h). Open connections keep the context that they began with. Used on shard 0 only.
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
    KeyStore key, chain, authorities;
    // The truststores of the ports before this one. The HTTP port accepts their certificates, and the peer port refuses
    // them.
    std::vector<KeyStore> ofClients;
    friend bool operator==(const Files&, const Files&) = default;
  };
  struct Entry {
    std::string name;  // of a listener, or kPeerPort or kHttpPort
    std::shared_ptr<TlsPort> port;
    Files inUse;
    std::string reloadFailure;  // empty: the files are those in use
  };
  enum class Stage : uint8_t {
    starting,  // the settings in the metadata are not known yet
    opening,   // they are known, and the listeners are about to open
    serving,
  };

  // Blocks. Fails with a sentence that names the port and the file.
  static Result<TlsPorts> load(const config::BrokerSettings& settings, FileSystem& files);

  // Reads the files again, in a pool. `settings` may name other files, but not other ports. A change of the peers'
  // authorities is tried on those of `peers` that answer. One call at a time.
  Co<void> reload(Shard& shard, config::BrokerSettings settings, Stage stage, std::vector<Address> peers);

  // Whether reload() would take the files that `next` names in place of those of `present`. Changes nothing.
  Co<Result<void>> tryChange(Shard& shard, config::BrokerSettings present, config::BrokerSettings next) const;

  const std::vector<Entry>& entries() const { return entries_; }
  std::shared_ptr<const TlsContext> contextOf(std::string_view name) const;  // null: no such port

 private:
  std::vector<Entry> entries_;  // the listeners, then the HTTP port, then the peer port
};

}  // namespace mq::security
