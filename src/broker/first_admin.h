// FirstAdmin: creates the user of bootstrap.admin.file, once in the life of a cluster. It runs on shard 0.
//
// The credentials are committed together with a marker, and only while the marker is absent. So any node that has the
// file may try, and a restart does not bring a deleted user back. Without a file, one node generates the password.
#pragma once
#include <optional>
#include <string>

#include "broker/node_parts.h"
#include "runtime/tasks.h"

namespace mq::broker {

class FirstAdmin {
 public:
  explicit FirstAdmin(NodeParts& node);

  // Makes one attempt, so that the user can log in as soon as a new cluster serves, and goes on in the background.
  // Rejects if the file is malformed or cannot be read or written.
  Co<void> start();
  void stop() { tasks_.cancelAll(); }

 private:
  struct Account {
    std::string user, password;
  };

  bool isDone() const { return !node_.controller->image()->security().firstAdmin.empty(); }
  bool isGenerator() const;
  Co<void> keepTrying();
  Co<void> attempt();
  Co<void> commit(Account account);
  static std::optional<Account> read(FileSystem& files, const std::string& path);
  static void write(FileSystem& files, const std::string& path, const Account& account);

  NodeParts& node_;
  const std::string path_;
  bool wantsPasswords_ = false;  // a listener checks passwords against the cluster's users
  bool hasGenerated_ = false;
  Tasks tasks_;
};

}  // namespace mq::broker
