// GroupSync: copies the offsets of one link's groups that this broker coordinates, and moves those groups here.
//
// A group has moved once the metadata says so. Until then only the link writes its offsets, and it has no members here.
// Afterwards the link does not write it, unless it runs at the source again. The metadata has the offsets that show
// that, so a new coordinator needs nothing from the previous one.
#pragma once
#include <set>

#include "link/selection.h"
#include "link/source_groups.h"
#include "link/sync.h"
#include "runtime/slots.h"
#include "runtime/tasks.h"

namespace mq::link {

bool coordinatesGroup(const admin::Context& context, const std::string& group);

class GroupSync {
 public:
  GroupSync(admin::Context& context, Source& source, std::string link, Selection selection)
      : context_(context), source_(source), link_(std::move(link)), selection_(std::move(selection)) {}

  Co<Result<void>> copyOffsets();  // goes on after a failure, and returns the first
  // Whether the link matches the group, and the group has not moved.
  bool holds(const std::string& group) const;
  // Tries to move the group, unless that is under way or has just failed. The promise may outlive this object.
  kj::Promise<void> tryToMove(const std::string& group, admin::GroupUse use);
  std::string waitsFor(const std::string& group) const;
  std::vector<LinkedGroup> groups() const;
  std::vector<std::string> movedButAtSource() const;

 private:
  struct Move {
    int attempts = 0;    // under way
    Instant ended = {};  // of the last attempt
    Instant lastWrite = {};
    Error error = Error::none;  // the last one that was logged
    std::string waitsFor = "the source has not responded yet";
  };
  using AtSource = std::optional<metadata::LinkItemState>;  // nullopt: the source has not responded
  struct LocalGroup {
    OffsetsByPartition offsets;  // of this link's topics
    bool hasMembers = false;
    std::set<std::string> otherTopics = {};
  };

  Co<Result<void>> copyFromBroker(int32_t broker, std::map<std::string, std::string>& states);
  Co<Result<void>> copyGroup(int32_t coordinator, std::string group, AtSource& seen);
  Co<void> copyIfPossible(std::string group, AtSource& seen);
  Co<Result<void>> watchMoved(int32_t coordinator, std::string group);
  bool hasWorkedAtSource(const TopicPartition& at, Offset offset, const LocalGroup& local) const;
  Co<void> attempt(std::string group, admin::GroupUse use);
  Co<Result<void>> prepareMove(std::string group, admin::GroupUse use, AtSource& seen);
  Result<void> checkOwnTopics(const OffsetsByPartition& offsets, const LocalGroup& local) const;
  Co<Result<OffsetsByPartition>> finalOffsets(std::string group, const LocalGroup& local);
  Co<Result<void>> checkSourceTopics(std::set<std::string> names);
  std::vector<metadata::LinkedTopicRef> topicsOf(const LocalGroup& local) const;
  Co<Result<void>> fitToCopy(OffsetsByPartition& offsets);
  Result<void> dropUnusable(OffsetsByPartition& offsets) const;
  Co<Result<LocalGroup>> readLocal(std::string group);
  Co<Result<void>> writeLocal(std::string group, const OffsetsByPartition& offsets, const LocalGroup& local);
  kj::Promise<Result<void>> markMoved(const std::string& group, const AtSource& seen);

  admin::Context& context_;
  Source& source_;
  const std::string link_;
  const Selection selection_;
  std::map<std::string, std::string> sourceStates_;  // by group
  std::map<std::string, Move> moves_;
  Slots sourceSlots_{16};  // each move needs a connection to the source
  Tasks tasks_{context_.shard().log(), "link-group-failed"};
};

}  // namespace mq::link
