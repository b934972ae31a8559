// One HTTP connection over kj-http.
#pragma once
#include <functional>

#include "http/connection_table.h"
#include "http/exchange.h"
#include "http/server.h"

namespace mq::http {

using RequestHandler = std::function<kj::Promise<void>(Exchange&)>;

// Passes each request to the handler, until the connection ends. The references outlive the promise.
Co<void> serveConnection(Shard& shard, const Options& options, kj::Own<Stream> stream, ConnectionTable::Entry& entry,
                         RequestHandler handler);

}  // namespace mq::http
