// Calls routes of the JSON API through a broker's Kafka port. Brokers allow that for those with
// Route::isOnKafkaPort.
#pragma once
#include <set>

#include "cli/client/client.h"
#include "cli/json_output.h"

namespace mq::cli {

// UNSUPPORTED_VERSION if the broker is not mq.
Result<OutputJson> tryRoute(Client& client, std::string route, const OutputJson& arguments);
// For a request with valid arguments. mq answers INVALID_REQUEST if it does not serve the route on its Kafka port.
inline bool isUnknownRoute(Error error) { return error == Error::unsupportedVersion || error == Error::invalidRequest; }
[[noreturn]] void failRoute(const Failure& failure);
// Prints the warnings of a result that `printed` lacks, and adds them to it.
void printNewWarnings(const OutputJson& result, std::set<std::string>& printed);
// Makes a dry run of a change of users or ACLs, for its warnings. The result is empty if the broker does not make it.
OutputJson tryAccessChange(Client& client, std::string route, OutputJson arguments);

// A broker may wait for others, so without --request-timeout these requests may take longer than usual.
class RouteClient {
 public:
  // `ifUnsupported` follows the broker's address in the error for Apache Kafka.
  RouteClient(const Arguments& arguments, std::string section, std::string_view ifUnsupported,
              std::chrono::seconds timeout = std::chrono::seconds(35));

  Client& client() { return client_; }
  OutputJson call(std::string_view verb, const OutputJson& arguments);         // the route SECTION.VERB
  std::vector<OutputJson> items(std::string_view verb, OutputJson arguments);  // of all pages

 private:
  std::string section_;
  Client client_;
};

inline std::string textIn(const OutputJson& object, const char* name, const char* ifNull = "-") {
  const OutputJson& value = object.at(name);
  if (value.is_null()) return ifNull;
  return value.is_string() ? value.get<std::string>() : std::to_string(value.get<int64_t>());
}

template <int (*run)(const Arguments&)>
int withRouteResponses(const Arguments& arguments) try {
  return run(arguments);
} catch (const OutputJson::exception& error) {
  fail(exitFailed, "the broker's response is not valid: {}", error.what());
}

}  // namespace mq::cli
