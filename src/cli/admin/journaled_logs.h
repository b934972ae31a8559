// JournaledLogs: what the journal of a node that has crashed will complete in its logs. Changes nothing.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "storage/journal/scan.h"
#include "storage/log_reader.h"

namespace mq::cli {

bool hasRunningNode(FileSystem& files, const std::string& directory);
bool needsReplay(FileSystem& files, const std::string& directory);  // it has a journal and no running node

class JournaledLogs {
 public:
  explicit JournaledLogs(FileSystem& files) : files_(files) {}

  // Whether the problem is gone after the replay, so that it is no damage.
  bool completes(const std::string& partitionDirectory, const storage::LogProblem& problem);

 private:
  const storage::LiveLog* liveLogOf(const std::string& partitionDirectory);

  FileSystem& files_;
  std::map<std::string, storage::ScannedJournal> journals_;  // by data directory
};

}  // namespace mq::cli
