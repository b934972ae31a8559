#include "coordinator/task_assignor.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace mq::coordinator {
namespace {

class TaskAssignor {
 public:
  explicit TaskAssignor(const TaskAssignorInput& input) : input_(input), result_(input.members.size()) {
    for (size_t i = 0; i < input.members.size(); ++i) {
      const TaskAssignorInput::Member& member = input.members[i];
      ranks_.push_back(processes_[member.process].size());
      processes_[member.process].push_back(i);
      byLoad_.insert(placeOf(i));
      for (const StreamsTask& task : member.before.active) wasActive_[task].push_back(i);
      for (const StreamsTask& task : member.before.standby) wasStandby_[task].push_back(i);
      for (const auto& [task, offset] : member.onDisk) onDisk_[task].push_back(i);
    }
    for (auto& [task, members] : onDisk_)
      std::ranges::sort(members, std::greater(),
                        [&](size_t i) { return std::pair(input.members[i].onDisk.at(task), i); });
  }

  std::vector<MemberTasks> run() && {
    place(input_.tasks, 1, wasActive_);
    std::vector<StreamsTask> stateful = input_.tasks;
    std::erase_if(stateful, [&](const StreamsTask& task) { return !input_.stateful.contains(task.subtopology); });
    place(stateful, std::min(input_.standbys + 1, processes_.size()), wasStandby_);
    for (const auto& [process, members] : processes_) spreadStandbys(members);
    return std::move(result_);
  }

 private:
  using MembersByTask = std::map<StreamsTask, std::vector<size_t>>;

  size_t loadOf(size_t member) const { return result_[member].active.size() + result_[member].standby.size(); }
  // Among members of equal load, the rank within the process spreads the tasks over the processes.
  std::tuple<size_t, size_t, size_t> placeOf(size_t member) const { return {loadOf(member), ranks_[member], member}; }

  // Brings each task to so many copies. The first copy is the active one.
  void place(const std::vector<StreamsTask>& tasks, size_t copies, MembersByTask& owners) {
    for (const StreamsTask& task : tasks) total_ += copies - holders_[task].size();
    const size_t quota = total_ / result_.size();
    size_t spare = total_ % result_.size();  // so many members get one more
    auto offer = [&](const StreamsTask& task, size_t member) {
      const size_t load = loadOf(member);
      if (load > quota || (load == quota && spare == 0) || holders_[task].size() == copies) return;
      if (give(task, member) && load == quota) --spare;
    };
    // In this order, a member with too many tasks loses some of each subtopology.
    std::vector<StreamsTask> byPartition = tasks;
    std::ranges::sort(byPartition, {}, [](const StreamsTask& task) { return std::pair(task.partition, task); });
    for (const StreamsTask& task : byPartition)
      for (const size_t member : owners[task]) offer(task, member);
    for (MembersByTask* withState : {&wasActive_, &wasStandby_, &onDisk_}) {
      for (const StreamsTask& task : byPartition) {
        for (const size_t member : (*withState)[task]) {
          offer(task, member);
          if (holders_[task].size() == copies) break;
          for (const size_t sibling : processes_[input_.members[member].process]) offer(task, sibling);
        }
      }
    }
    for (const StreamsTask& task : tasks) {
      while (holders_[task].size() < copies) {
        for (auto least = byLoad_.begin(); !give(task, std::get<2>(*least));) ++least;
      }
    }
  }

  // The members of a process share its state, so a standby moves between them at little cost.
  void spreadStandbys(const std::vector<size_t>& members) {
    for (const size_t from : members) {
      for (std::set<StreamsTask>& tasks = result_[from].standby; !tasks.empty();) {
        const size_t to = std::ranges::min(members, {}, [this](size_t member) { return loadOf(member); });
        if (loadOf(from) < loadOf(to) + 2) break;
        result_[to].standby.insert(tasks.extract(tasks.begin()));
      }
    }
  }

  // Returns false if the member's process has a copy already.
  bool give(const StreamsTask& task, size_t member) {
    std::set<std::string_view>& holders = holders_[task];
    if (!holders.insert(input_.members[member].process).second) return false;
    byLoad_.erase(placeOf(member));
    (holders.size() == 1 ? result_[member].active : result_[member].standby).insert(task);
    byLoad_.insert(placeOf(member));
    return true;
  }

  const TaskAssignorInput& input_;
  std::vector<MemberTasks> result_;
  std::vector<size_t> ranks_;
  std::map<std::string_view, std::vector<size_t>> processes_;
  std::set<std::tuple<size_t, size_t, size_t>> byLoad_;
  MembersByTask wasActive_, wasStandby_, onDisk_;
  std::map<StreamsTask, std::set<std::string_view>> holders_;  // processes
  size_t total_ = 0;                                           // copies
};

}  // namespace

std::vector<MemberTasks> assignTasks(const TaskAssignorInput& input) {
  if (input.members.empty()) return {};
  return TaskAssignor(input).run();
}

}  // namespace mq::coordinator
