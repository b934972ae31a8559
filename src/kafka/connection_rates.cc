#include "kafka/connection_rates.h"

#include "kafka/server.h"

namespace mq::kafka {

Duration ConnectionRates::accepted() {
  const int32_t limit = server_.settings().security.connectionRateMax;
  if (limit == INT32_MAX || server_.quotas() == nullptr) return Duration(0);
  const double rate = std::max(limit, 1);
  if (!broker_ || broker_->rate() != rate) broker_.emplace(rate, server_.quotas()->window());
  const Duration pause = broker_->charge(1, server_.shard().now());
  if (pause > 0s) server_.metrics().quotaConnections.add();
  return pause;
}

ConnectionRates::Admission ConnectionRates::admit(const std::string& host) {
  const Admission admission = admin::admitConnection(server_, host);
  if (admission.hold > 0s) server_.metrics().quotaConnections.add();
  return admission;
}

}  // namespace mq::kafka
