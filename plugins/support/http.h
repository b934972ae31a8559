// A blocking HTTP client on libcurl that keeps its connections open and gives up at the deadline.
#pragma once
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "call.h"
#include "text.h"

namespace mq::support {

using Headers = std::map<std::string, std::string>;  // the names are in lower case

struct Url {
  std::string scheme;  // http or https
  std::string host;    // an IPv6 address keeps its brackets
  std::string port;    // empty for the scheme's default
  std::string path;    // without a slash at the end

  // nullopt unless it is an HTTP or HTTPS URL without a login.
  static std::optional<Url> parse(const std::string& text);
  std::string authority() const { return port.empty() ? host : host + ":" + port; }
  std::string origin() const { return scheme + "://" + authority(); }
};

struct HttpRequest {
  std::string method = "GET";
  std::string url;
  Headers headers;
  const Content* content = nullptr;
  std::span<char> buffer;  // if given, it receives the body of a 2xx response, and the transfer ends when it is full
  std::chrono::milliseconds timeout{0};         // of the whole request; 0 leaves only the deadline
  std::chrono::milliseconds lookUpGrace = 15s;  // this much of the name's look-up counts only against the deadline
  bool isLocal = false;                         // to a service of this host: no proxy, and a short time limit
};

struct HttpResponse {
  long status = 0;
  Headers headers;
  std::string body;     // unless it went to the request's buffer
  size_t buffered = 0;  // the bytes in that buffer

  bool isSuccess() const { return status / 100 == 2; }
  std::string header(const std::string& name) const { return headers.contains(name) ? headers.at(name) : ""; }
};

// Several threads may send at once. Each uses a connection of its own, so there are at most as many as threads.
class HttpClient {
 public:
  // `caFile` is the setting ca.file of `plugin`. If it is empty, the system's certificates apply.
  HttpClient(std::string plugin, std::string caFile);
  ~HttpClient();

  // Returns any complete response. Throws if there is none. Follows no redirect.
  HttpResponse send(Deadline deadline, const HttpRequest& request);

 private:
  class Connection;

  const std::string plugin_, caFile_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Connection>> idle_;
};

}  // namespace mq::support
