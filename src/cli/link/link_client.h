// Calls the routes links.* of the JSON API through a broker's Kafka port.
#pragma once
#include "cli/admin/route_client.h"

namespace mq::cli {

// `verb` is the route's name after "links.". UNSUPPORTED_VERSION if the broker is not mq.
Result<OutputJson> tryLinkRoute(Client& client, std::string_view verb, const OutputJson& arguments);

class LinkClient : public RouteClient {
 public:
  explicit LinkClient(const Arguments& arguments);
};

// What a link does not copy, and the rights and users that it lacks.
std::vector<std::string> linkOmissions(const OutputJson& link);
std::vector<std::string> linkAccessDifferences(const OutputJson& link);

}  // namespace mq::cli
