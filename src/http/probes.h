// The pages for machines that watch mq. They change nothing.
//
//   /livez             200, or 503 if the event loop of a shard is stuck
//   /readyz            200, or 503 while something is not ready; ?verbose: JSON with the reasons
//   /readyz?in-sync    also 503 until this node has caught up, so that the next node may stop
//   /metrics           OpenMetrics, or Prometheus's text format by Accept; ?detail=partition: one series per partition
//
// A scrape asks each shard for its values in a turn of that shard and formats them in a pool: the data path waits for
// neither.
#pragma once
#include "http/exchange.h"
#include "http/server.h"

namespace mq::http {

bool isProbe(const Request& request);
bool showsDetails(const Request& request);  // /metrics and /readyz?verbose, which can need a login (metrics_guard.h)
// The arguments must outlive the promise.
Co<Answer> answerProbe(Shard& shard, const Options& options, const Providers& providers, const Request& request);

}  // namespace mq::http
