// What tiered storage adds to the planner's decisions about topics. Pure.
#pragma once
#include <string_view>
#include <vector>

#include "config/broker_settings.h"
#include "metadata/image.h"
#include "metadata/record.h"

namespace mq::planner {

// Whether the topic, which need not exist yet, may have the overrides `next`.
Result<void> checkTierSettings(const metadata::Image& image, const config::BrokerSettings& broker,
                               std::string_view name, const metadata::Configs& next);

// Each of these returns the records that belong into the same log entry as the change.
std::vector<metadata::Record> tierRecordsForSettings(const metadata::Image& image, std::string_view name,
                                                     const metadata::Configs& next);
std::vector<metadata::Record> tierRecordsForErasure(const metadata::KeptTopic& kept);

}  // namespace mq::planner
