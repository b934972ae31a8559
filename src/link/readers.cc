#include "link/readers.h"

#include "admin/coordinators.h"
#include "admin/group_status.h"
#include "link/selection.h"
#include "link/source_groups.h"

namespace mq::link {

Co<Result<GroupReaders>> readersOfBroker(admin::Context& context, std::vector<std::string> topics) {
  using coordinator::Groups;
  const admin::GroupSizes all = co_await admin::groupSizes(context);
  if (!all.isComplete) co_return Error::coordinatorLoadInProgress;
  const metadata::ImageRef image = context.feed().image();
  std::map<std::string, Selection> selections;
  for (const auto& [name, link] : image->links().byName) selections[name] = Selection::of(link).value_or(Selection());
  std::map<std::string, std::string> links;  // by topic
  for (const std::string& name : topics)
    if (const metadata::TopicRef topic = image->topic(name); topic && image->links().topic(topic->id))
      links[name] = image->links().topic(topic->id)->link;

  std::map<TopicPartition, GroupReader> lowest;
  for (const coordinator::GroupSize& group : all.groups) {
    const bool isShare = group.type == GroupType::share;
    const auto readsHere = [&](const std::string& topic) {
      const auto link = links.find(topic);
      return link != links.end() && (isShare || !selections[link->second].hasGroup(group.id) ||
                                     image->links().hasMoved(link->second, group.id));
    };
    if (!isShare && std::ranges::none_of(group.topics, readsHere)) continue;
    auto step = [id = group.id](Groups& groups, const coordinator::Now& now,
                                coordinator::Answer<Groups::FetchedGroup> answer, coordinator::Effects& effects) {
      groups.fetchPositions({.groupId = id, .topics = std::nullopt}, now, std::move(answer), effects);
    };
    const auto fetched = co_await admin::atCoordinator<Groups::FetchedGroup>(context, group.id, std::move(step));
    if (!fetched) co_return fetched.failure();
    const Result<OffsetsByPartition> offsets = fetchedOffsets(fetched->topics);
    if (!offsets) co_return offsets.failure();
    for (const auto& [name, committed] : *offsets) {
      if (readsHere(name.topic) && (!lowest.contains(name) || Offset(committed.offset) < lowest.at(name).offset))
        lowest[name] = {group.id, name, Offset(committed.offset)};
    }
  }
  GroupReaders readers;
  for (auto& entry : lowest) readers.push_back(std::move(entry.second));
  co_return std::move(readers);
}

}  // namespace mq::link
