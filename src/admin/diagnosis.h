// The facts about a cluster that any Kafka client can gather. monitor/rules/diagnosis.h judges them.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "metrics/condition.h"

namespace mq::admin {

struct LevelRange {
  int16_t low = 0, high = 0;
  friend bool operator==(const LevelRange&, const LevelRange&) = default;
};

// Each broker reads these from its own configuration, and the cluster misbehaves if they differ.
inline constexpr const char* kSettingsToCompare[] = {"authorizer.class.name", "allow.everyone.if.no.acl.found",
                                                     "super.users", "remote.log.storage.url"};

// The settings by which a partition's leader deletes records for all replicas.
std::vector<std::string> cleanupDefaults();
std::vector<std::string> settingsToCompare();  // both lists

struct NodeFacts {
  struct Directory {
    std::string path;
    Error error = Error::none;
    int64_t totalBytes = -1, usableBytes = -1;  // -1: not told
    bool isBelowFloor = false;  // of a dedicated controller; a broker reports the condition writes-refused
  };
  int32_t id = -1;
  std::string address;  // as clients are told
  bool isFenced = false;
  std::optional<std::string> unreachable;      // why it does not answer from here
  std::map<int16_t, LevelRange> apis;          // versions of each request; none: not asked
  std::map<std::string, LevelRange> features;  // supported
  std::map<std::string, int16_t> finalized;
  std::vector<Directory> directories;
  bool isDrained = false, isCordoned = false;   // cordoned.log.dirs=*
  std::vector<metrics::Condition> conditions;   // as the broker reports them; other kinds of brokers report none
  std::map<std::string, std::string> settings;  // those of settingsToCompare() that the broker shows
  std::string version = {};                     // of mq; empty: not told
  // Only a broker knows these two.
  bool isShutDown = false;  // or is shutting down
  bool isSilent = false;    // it was fenced for missing heartbeats
  std::optional<std::string> rack = std::nullopt;
};

struct PartitionFacts {
  int32_t index = 0;
  int32_t leader = -1;
  std::vector<int32_t> replicas, inSync;
  std::vector<int32_t> eligible;                    // of an offline one: who else holds all that was committed
  std::vector<int32_t> adding = {}, removing = {};  // by a reassignment
  bool isBalancing = false;                         // the controller has begun that reassignment by itself
};

struct TopicFacts {
  std::string name;
  bool isInternal = false;
  int32_t minInSync = 0;  // 0: two of three or more replicas, else one
  std::vector<PartitionFacts> partitions;

  size_t inSyncNeeded(size_t replicas) const;
};

struct QuorumFacts {
  struct Voter {
    int32_t id = -1;
    int64_t logEnd = -1;
    int64_t heardAt = -1;  // of the leader's clock, in milliseconds; -1: never
  };
  int32_t leader = -1;
  int64_t highWatermark = 0;
  int64_t leaderNow = -1;           // its clock
  int64_t asked = 0, answered = 0;  // our clock
  std::vector<Voter> voters;

  static constexpr int64_t kSilentMs = 5000;
  bool isSilent(const Voter& voter) const {
    return voter.id != leader && (voter.heardAt < 0 || leaderNow - voter.heardAt > kSilentMs);
  }
};

struct Facts {
  std::string flags;  // that bring a command here again: "-b HOST:PORT"
  std::vector<NodeFacts> nodes;
  std::optional<QuorumFacts> quorum;
  std::optional<std::string> noQuorum;  // why there is none; neither is set if the brokers do not describe their quorum
  std::vector<TopicFacts> topics;
  std::string clusterId = {};
  std::optional<int32_t> gatheredBy = std::nullopt;  // a broker, which has tried the peer ports; nullopt: a client
  // The voters and running observers that are no brokers, with their rack, conditions and directory. One has a version
  // only if it differs from that of the broker that has asked it.
  std::vector<NodeFacts> controllers = {};

  std::string suggest(std::string_view words) const;  // "mq WORDS FLAGS"
};

}  // namespace mq::admin
