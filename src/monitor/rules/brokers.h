// The rules about a broker: why it is down, what it reports of itself, and when its disk is full. Pure.
#pragma once
#include "metadata/image.h"
#include "metrics/condition.h"
#include "monitor/finding.h"
#include "monitor/history/disk_forecast.h"
#include "monitor/history/event.h"

namespace mq::monitor {

// The broker must be registered. `events` are its latest starts and stops.
Finding explainBrokerState(const metadata::Image& image, NodeId broker, bool hasAnswered,
                           const std::vector<Event>& events, WallMs now);
Finding diskFinding(NodeId broker, const DiskForecast& forecast, Duration uptime);
Finding conditionFinding(NodeId broker, const metrics::Condition& condition);

}  // namespace mq::monitor
