// Conversions between LinkState and its records.
#pragma once
#include <vector>

#include "metadata/links.h"
#include "metadata/record.h"

namespace mq::metadata {

Record recordOf(const Link& link, std::span<const LinkItemChange> changes = {});
std::vector<LinkItemChange> itemsOf(const LinkState& state, const std::string& link);
Record recordOf(const TopicId& id, const LinkedTopic& topic);
std::vector<Record> recordsOf(const LinkState& state);  // those that make it out of an empty one

void applyTo(LinkState& state, const LinkRecord& record);
void applyTo(LinkState& state, const LinkedTopicRecord& record);
void applyTo(LinkState& state, const LinkedGroupRecord& record);

}  // namespace mq::metadata
