// Change: what an administrative event has done to one subject, and the command that takes it back. The functions
// compare two images of the metadata; admin/changes.h has the changes that the metadata does not show. Pure.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"

namespace mq::planner {

struct Change {
  struct Value {
    std::string name;
    std::optional<std::string> from, to;  // nullopt: not set. A secret has a placeholder.
    std::string fromDetail = {};          // what else is needed to bring `from` back
  };

  // "cluster", or KIND:NAME with the kind topic, group, transaction, broker, user, client, ip, link or subscription.
  std::string subject;
  std::string summary;  // names the subject and the first values
  std::vector<Value> values = {};
  std::string undo = {};   // a command for a shell; empty: there is none
  std::string note = {};   // why there is none, or what it does not bring back
  std::string topic = {};  // that it is about, also if the subject is a group
  // What must all be involved for something to feel the change, as subjects. A final * stands for any text. Empty: the
  // subject.
  std::vector<std::string> affects = {};
  bool isSetting = false;  // it is shown with DescribeConfigs instead of Describe
};
using Changes = std::vector<Change>;

// "LEAD: a from 1 to 2, b from unset to 3 and 5 more"
std::string summaryOfValues(std::string_view lead, std::span<const Change::Value> values);

// A value of the deletion of a topic that is kept. It tells a restored topic from a later one of that name.
inline constexpr std::string_view kKeptIdValue = "id";
inline constexpr std::string_view kWhileKeptNote =
    "A restore is possible only while 'mq topic list --deleted' shows the topic.";
std::string topicRestoreCommand(std::string_view topic, const TopicId& id, bool replaces = false);
// `flags` begin with a blank.
std::string recordsRestoreCommand(std::string_view topic, WallMs since, std::string_view flags = "");

Changes changesOfNewTopic(const metadata::Image& after, const metadata::Topic& topic);
Changes changesOfDeletedTopic(const metadata::Image& before, const metadata::Image& after,
                              const metadata::Topic& topic);
Changes changesOfRestoredTopic(const metadata::Image& after, const metadata::Topic& topic, std::string_view formerName);
Change changeOfErasure(const metadata::Topic& topic, bool isWholeTopic);
// `keptSince`: the entry lowers a retention, and what that deletes is kept.
Changes changesOfSettings(const metadata::Image& before, const metadata::Image& after,
                          const metadata::ConfigResource& resource, std::optional<WallMs> keptSince = std::nullopt);
Changes changesOfAcls(const metadata::SecurityState& before, const metadata::SecurityState& after);
Changes changesOfQuotas(const metadata::SecurityState& before, const metadata::SecurityState& after);
Changes changesOfUsers(const metadata::SecurityState& before, const metadata::SecurityState& after);
Changes changesOfFeatures(const metadata::Image& before, const metadata::Image& after);
Change changeOfRemovedBroker(NodeId broker);

// These look at some partitions of a topic that both images have.
Changes changesOfPartitionCount(const metadata::Topic& before, const metadata::Topic& after);
Changes changesOfReplicas(const metadata::Topic& before, const metadata::Topic& after,
                          std::span<const int32_t> indexes);
Changes changesOfLeaders(const metadata::Topic& before, const metadata::Topic& after, std::span<const int32_t> indexes,
                         bool isUnclean);

}  // namespace mq::planner
