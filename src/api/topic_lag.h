// The lag of a topic: that of the group which is furthest behind on it.
#pragma once
#include <map>

#include "api/route.h"

namespace mq::api {

struct TopicLag {
  std::optional<int64_t> records = 0;  // nullopt: the lag of some group is unknown
  std::optional<std::string> group;    // nullopt: no group reads the topic, or the lag is unknown
};

// Has an entry for each topic. The principal must be allowed to describe the topics. Only the groups that it may
// describe count.
Co<std::map<std::string, TopicLag>> gatherTopicLags(Call& call, std::vector<std::string> topics);

inline constexpr std::string_view kTopicLagsRoute = "topics.coordinated-lags";
Reply answerTopicLags(Call& call);  // of the groups that this broker coordinates

}  // namespace mq::api
