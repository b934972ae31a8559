// Calls the routes links.* of the JSON API through a broker's Kafka port.
#pragma once
#include "cli/client/client.h"
#include "cli/json_output.h"

namespace mq::cli {

// `verb` is the route's name after "links.". UNSUPPORTED_VERSION if the broker is not mq.
Result<OutputJson> tryLinkRoute(Client& client, std::string_view verb, const OutputJson& arguments);
[[noreturn]] void failLinkRoute(const Failure& failure);

// A broker may wait for the source, so without --request-timeout these requests may take longer than others.
class LinkClient {
 public:
  explicit LinkClient(const Arguments& arguments);

  Client& client() { return client_; }
  OutputJson call(std::string_view verb, const OutputJson& arguments);
  std::vector<OutputJson> items(std::string_view verb, OutputJson arguments);  // of all pages

 private:
  Client client_;
};

inline std::string textIn(const OutputJson& object, const char* name, const char* ifNull = "-") {
  const OutputJson& value = object.at(name);
  if (value.is_null()) return ifNull;
  return value.is_string() ? value.get<std::string>() : std::to_string(value.get<int64_t>());
}

// What a link does not copy, and the rights and users that it lacks.
std::vector<std::string> linkOmissions(const OutputJson& link);

template <int (*run)(const Arguments&)>
int withLinkResponses(const Arguments& arguments) try {
  return run(arguments);
} catch (const OutputJson::exception& error) {
  fail(exitFailed, "the broker's response is not valid: {}", error.what());
}

}  // namespace mq::cli
