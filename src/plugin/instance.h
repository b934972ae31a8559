// Instance: an opened plugin. It is the plugin's mq_host, and holds the state that the plugin's `open` returned.
#pragma once
#include "plugin/caller.h"
#include "plugin/library.h"

namespace mq::plugin {

class Instance : public mq_host, public std::enable_shared_from_this<Instance> {
 public:
  // Checks the names of the settings and calls the plugin's `open`.
  static Result<std::shared_ptr<Instance>> open(Library library, Settings settings, const LoadOptions& options);
  Instance(Library library, Settings settings, const LogFunction& logFunction);

  const Library& library() const { return library_; }
  Caller& caller() const { return *caller_; }
  void* state() const { return state_; }

  // Stops the calls and runs the plugin's `close`, unless a call is still running. It blocks for two seconds at most.
  void close();

 private:
  const Library library_;
  const Settings settings_;
  const std::shared_ptr<Caller> caller_;
  void* state_ = nullptr;
  std::shared_ptr<Instance> self_;  // the plugin may use its mq_host until its `close` has returned
};

}  // namespace mq::plugin
