// The assignor `sticky` of streams groups. Pure.
//
// The members' numbers of active tasks differ by at most one. Within that, a task stays with its member, or goes to a
// process that has its state, the newest first. No process gets two copies of a task.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace mq::coordinator {

struct StreamsTask {
  size_t subtopology = 0;
  int32_t partition = 0;
  friend auto operator<=>(const StreamsTask&, const StreamsTask&) = default;
};

using TaskOffsets = std::map<StreamsTask, int64_t>;  // the sum over the changelogs of each task

struct MemberTasks {
  std::set<StreamsTask> active, standby;
  friend bool operator==(const MemberTasks&, const MemberTasks&) = default;
};

struct TaskAssignorInput {
  struct Member {
    std::string process;
    MemberTasks before;  // its last target
    TaskOffsets onDisk;  // as it has reported them
  };
  std::vector<Member> members;
  std::vector<StreamsTask> tasks;  // subtopology by subtopology
  std::set<size_t> stateful;       // subtopologies
  size_t standbys = 0;             // of each stateful task
};

std::vector<MemberTasks> assignTasks(const TaskAssignorInput& input);  // in the order of the members

}  // namespace mq::coordinator
