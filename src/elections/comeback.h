// What the restart of a broker means for each of its partitions. Pure.
#pragma once
#include "elections/broker_reports.h"
#include "elections/elections.h"

namespace mq::elections {

// `broker` is what the registration makes of the one in `image`. All three outlive the result.
Elections::Edit comebackOf(const metadata::Image& image, const metadata::Broker& broker,
                           const BrokerRegistration& registration);

}  // namespace mq::elections
