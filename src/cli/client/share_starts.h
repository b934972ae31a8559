// The start offsets of a share group, below which every record is finished. Errors end the command.
#pragma once
#include "cli/client/client.h"

namespace mq::cli {

using ShareStarts = std::map<TopicPartition, int64_t>;  // -1: the group has not begun there

ShareStarts shareStarts(Client& client, const std::string& group);  // empty for an unknown group
// Creates a missing group. Returns false and changes nothing if the group has members.
bool setShareStarts(Client& client, const std::string& group, const ShareStarts& starts);
// The value that is set on the group itself. None if there is none, or if the user may not read it.
std::optional<std::string> ownGroupSetting(Client& client, const std::string& group, const std::string& key);

// Throws "group 'NAME': " and the error, as a TransientError if it may pass.
void failOnShareError(const std::string& group, Error error, const std::optional<std::string>& message);

}  // namespace mq::cli
