// The words of one search. README.md lists them.
#pragma once
#include <map>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string>

#include <fmt/format.h>

#include "set.h"

namespace mq::model {

struct Bounds {
  uint8_t writes = 0, downs = 0, losses = 0, changes = 0, delays = 0, troubles = 0;
};

class Options {
  std::map<std::string, int> values_;
  std::set<std::string> used_;

  static std::map<std::string, int> parse(const std::string& words) {
    std::map<std::string, int> values;
    std::istringstream stream(words);
    for (std::string word; stream >> word;) {
      const size_t equals = word.find('=');
      values[word.substr(0, equals)] = equals == std::string::npos ? 1 : std::stoi(word.substr(equals + 1));
    }
    return values;
  }

  uint8_t number(const std::string& name, int otherwise, int most) {
    used_.insert(name);
    const int value = values_.contains(name) ? values_[name] : otherwise;
    if (value < 0 || value > most) throw std::invalid_argument(fmt::format("{} must be from 0 to {}", name, most));
    return static_cast<uint8_t>(value);
  }

 public:
  explicit Options(const std::string& words) : values_(parse(words)) {}

  bool has(const std::string& name) { return number(name, 0, 1) == 1; }
  void checkAllUsed() const {
    for (const auto& [name, value] : values_)
      if (!used_.contains(name)) throw std::invalid_argument("the model does not know the word " + name);
  }

  Bounds bounds{number("writes", 1, 3),  number("downs", 0, 9),  number("losses", 0, 3),
                number("changes", 0, 9), number("delays", 0, 9), number("troubles", 0, 9)};

  Set brokers = Set::firstOnes(number("brokers", 3, kBrokersMax));
  Set replicas = Set::firstOnes(number("replicas", 3, brokers.size()));
  uint8_t minInSync = number("min", 0, 3);  // 0: mq's default
  bool isSynced = !has("page_cache");
  bool acksOne = has("acks1");
  bool isUncleanEnabled = has("unclean_enabled");
  bool backsUpCold = has("cold");

  bool deletionsLast = has("strict_remove");
  bool anyHolderCounts = has("any_holder");
  bool ignoresConsumers = has("only_acked");

  // Faults of the modelled replicas, which show that each promise can fail.
  bool followersShowAll = has("plant_follower_shows_all");
  bool leadersListAtOnce = has("plant_leader_lists_at_once");
  bool leadersIgnoreEligible = has("plant_leader_ignores_eligible");
  bool reportsAreLost = has("plant_lost_reports");
  bool divergedDiscard = has("plant_diverged_discard");
  bool proposalsAreStale = has("plant_stale_proposals");
  bool stopsUnchecked = has("plant_unchecked_stop");
  bool trimsAwaitNoEcho = has("plant_no_echo");
  bool hidesByOffset = has("plant_hides_by_offset");
};

inline Options options("");

}  // namespace mq::model
