// PolicyTrial: asks retention policies whether they accept the arguments in one request.
#pragma once
#include "admin/context.h"

namespace mq::admin {

class PolicyTrial {
 public:
  explicit PolicyTrial(Context& context) : context_(context) {}

  // `entries` are topic settings, each with a name and an optional value. A policy that does not answer in time
  // rejects nothing, so that its outage does not block administration.
  template <class Entry>
  kj::Promise<Result<void>> check(const std::string& topic, const std::vector<Entry>& entries) {
    for (const Entry& entry : entries)
      if (entry.name == "retention.policy" && entry.value) return tryValue(topic, *entry.value);
    return Result<void>();
  }

 private:
  Co<Result<void>> tryValue(std::string topic, std::string value);

  Context& context_;
  std::map<std::string, Duration> spent_;  // by policy
};

}  // namespace mq::admin
