// Follows a topic with server-sent events.
#pragma once
#include "api/records/topic_reader.h"

namespace mq::api {

// Sends `first` and then every record from the positions of the located reader on. It outlasts changes of leaders, and
// picks up new partitions. It ends only with a failure, such as a deleted topic or a lost permission.
// The first event `position` also gets the fields of `opening`.
Co<Failure> tailRecords(TopicReader& reader, EventSink& events, std::vector<FoundRecord> first, Json opening);

}  // namespace mq::api
