// partition.metadata: which topic a partition directory belongs to, so that a recreated topic of the same name is not
// mistaken for it. Kafka's text, no newline at its end:  "version: 0\ntopic_id: " and 22 characters.
#pragma once
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/types.h"
#include "runtime/file.h"

namespace mq::storage {

std::string encodePartitionMetadata(TopicId topic);
Result<TopicId> decodePartitionMetadata(std::string_view text);  // errors: corruptMessage with the reason
// Topic ids are random. One that differs from the expected id in a single character is that id, damaged.
bool namesOtherTopic(std::string_view text, TopicId expected);
// The text of the file in a partition's directory; empty if it is missing or the disk refuses it. Such a file names no
// topic, like a damaged one. The recovery of its log reports the error. It blocks.
std::string readPartitionMetadata(FileSystem& files, const std::string& directory);

}  // namespace mq::storage
