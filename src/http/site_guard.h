// SiteGuard: keeps the pages of other web sites from using the API through a visitor's browser.
//
// A foreign page can point its own name at this address (DNS rebinding); its requests then have a foreign Host. It can
// also send requests to this address; those have a foreign Origin.
#pragma once
#include <set>
#include <string>

#include "config/broker_settings.h"
#include "http/problem.h"

namespace mq::http {

class SiteGuard {
 public:
  explicit SiteGuard(const config::BrokerSettings& settings);

  OrProblem<void> check(const Request& request) const;

 private:
  std::set<std::string> hosts_, origins_;  // in lower case
};

}  // namespace mq::http
