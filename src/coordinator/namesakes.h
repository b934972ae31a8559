// Namesakes: tells whether the offsets that a group has for a deleted topic were committed for that topic. Pure.
//
// Most commits name their topic. A coordinator whose metadata is behind takes a commit for a later topic of that name
// for one of the deleted topic. So a commit is certain only if the controller confirms afterwards that the name has not
// been used again.
#pragma once
#include <map>
#include <string>

#include "coordinator/metadata_confirmation.h"
#include "metadata/image.h"

namespace mq::coordinator {

class Namesakes {
 public:
  enum class Verdict : uint8_t { certain, undecided, doubtful };

  void follow(const metadata::Image& image, const metadata::Delta& delta);
  // The topic lost this name before the groups were loaded.
  void addLoaded(const metadata::Image& image, const std::string& name, const TopicId& topic);
  // Every entry up to its currentOffset must have passed follow().
  void confirm(const MetadataConfirmation& confirmation, const metadata::Image& image);

  Verdict judge(const TopicId& topic, Instant lastCommit) const;
  bool isEmpty() const { return deletions_.empty(); }
  bool hasDoubts() const { return hasDoubts_; }
  // All groups have been judged, so only the deletions that await a confirmation still matter.
  void forgetDecided();

 private:
  struct Deletion {
    int64_t offset = 0;
    MetadataConfirmation confirmed;  // the last one before the name was used again
    bool isReused = false;

    bool isCertain() const { return confirmed.knownOffset >= offset; }
  };
  void noteOwner(const metadata::Topic& topic);

  MetadataConfirmation latest_;
  std::map<TopicId, Deletion> deletions_;
  std::map<std::string, TopicId> formerOwners_;  // by name
  bool hasDoubts_ = false;
};

}  // namespace mq::coordinator
