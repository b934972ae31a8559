// The names of the partition directories in a log directory, and how they are made and unlinked. Files block.
#pragma once
#include <string>
#include <string_view>

#include "base/types.h"
#include "runtime/file.h"
#include "runtime/logger.h"

namespace mq::storage {

std::string directoryName(const TopicPartition& name);  // "<topic>-<number>"
bool looksLikePartition(std::string_view name);
TopicPartition partitionNamed(const std::string& directory);

std::string deletedName(const TopicId& topic, std::string_view partition);
bool isDeletedName(std::string_view name);
std::string futureName(const TopicIdPartition& id);  // of the unfinished copy of a move
bool isFutureName(std::string_view name);

void makeDurably(FileSystem& files, const std::string& path);
// A directory that is a link, or holds files that mq did not make, goes to the quarantine instead.
void unlinkPartition(FileSystem& files, Logger& log, const std::string& root, const std::string& name);

}  // namespace mq::storage
