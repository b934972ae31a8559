// KnownCluster: what a command has learned about the cluster behind the addresses that it was given. The first Metadata
// response names the cluster. All clients and threads of the command share the object.
#pragma once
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
  void noteReached(const std::string& address, const std::string& through);  // after a check

  const std::vector<std::string>& given() const { return given_; }
  bool isGiven(const std::string& address) const;
  std::vector<std::string> advertised() const;
  int32_t nodeAt(const std::string& advertised) const;  // -1: none
  // The given address that stands for the advertised one of the only broker.
  std::optional<std::string> detourTo(const std::string& advertised) const;
  std::optional<std::string> reachedThrough(const std::string& address) const;  // nullopt: no check has passed

 private:
  const std::vector<std::string> given_;
  mutable std::mutex mutex_;
  std::optional<Identity> identity_;
  std::map<std::string, int32_t> nodes_;  // by advertised address; a broker that is gone stays
  std::string onlyAddress_, detour_;      // both empty, or different
  std::map<std::string, std::string> reached_;
};

}  // namespace mq::cli
