// KnownCluster: what a command has learned about the cluster behind the addresses that it was given. The first Metadata
// response names the cluster. All clients and threads of the command share the object.
#pragma once
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "wire/codec.h"
#include "wire/metadata_response.h"

namespace mq::cli {

class KnownCluster {
 public:
  explicit KnownCluster(std::vector<std::string> given) : given_(std::move(given)) {}
  static std::shared_ptr<KnownCluster> at(const std::vector<std::string>& given);  // one for each list

  struct Identity {
    std::string id;  // empty: the brokers tell none, so nothing can be checked
    // The requests with which the first broker can be checked. The others probably serve them too.
    bool checksNodes = false;
    int16_t metadataVersion = 0;
  };
  std::optional<Identity> identity() const;  // nullopt: no broker has sent metadata yet

  // Takes a response that came from `address`. False: it is of another cluster, and was ignored.
  bool learn(const std::string& address, const Identity& sender, const wire::MetadataResponse& metadata);
  void noteBroker(int32_t node, const std::string& advertised);

  const std::vector<std::string>& given() const { return given_; }
  bool isGiven(const std::string& address) const;
  std::vector<std::string> advertised() const;
  int32_t nodeAt(const std::string& advertised) const;  // -1: none
  // The given address that stands for the advertised one of the only broker.
  std::optional<std::string> detourTo(const std::string& advertised) const;

  using Target = std::pair<std::string, int32_t>;  // an address, and the node that is expected there; -1: any
  struct Pass {                                    // of a check
    std::chrono::steady_clock::time_point at;      // when the connection was established
    std::string ip;
  };
  void notePass(const Target& target, const Pass& pass);
  std::optional<Pass> lastPass(const Target& target) const;

 private:
  const std::vector<std::string> given_;
  mutable std::mutex mutex_;
  std::optional<Identity> identity_;
  std::map<std::string, int32_t> nodes_;  // by advertised address; a broker that is gone stays
  std::string onlyAddress_, detour_;      // both empty, or different
  std::map<Target, Pass> passes_;
};

}  // namespace mq::cli
