// Exchange: one request and its response. It keeps kj-http from the code that answers.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/socket.h"

namespace mq::http {

inline constexpr std::string_view kPlainType = "text/plain; charset=utf-8";
inline constexpr std::string_view kJsonType = "application/json";

struct Request {
  Request(std::string methodName, std::string_view target);

  std::string_view header(std::string_view lowerCaseName) const;  // empty if it is missing
  bool isRead() const { return method == "GET" || method == "HEAD"; }

  std::string method;
  std::string path;                     // still percent-encoded
  std::vector<std::string> parameters;  // of the query, as NAME=VALUE and still percent-encoded
  std::map<std::string, std::string, std::less<>> headers;
};

// The weight (q) that an Accept or Accept-Encoding header gives to `name`; -1 if it does not name it.
double acceptWeight(std::string_view header, std::string_view name);

struct Answer {
  unsigned status = 200;
  std::string_view type = kPlainType;
  std::string body = {};
  std::vector<std::pair<const char*, std::string>> headers = {};
};

const char* reasonOf(unsigned status);  // "Not Found"

class Exchange {
 public:
  virtual ~Exchange() noexcept(false) = default;

  virtual const Request& request() const = 0;
  virtual kj::AsyncInputStream& body() = 0;
  virtual Stream& socket() = 0;

  virtual kj::Promise<void> send(Answer answer) = 0;
  // Sends the head of a response of unknown length. The response ends when the stream is dropped.
  virtual kj::Own<kj::AsyncOutputStream> sendHead(const Answer& answer) = 0;

  virtual void closeAfterResponse() = 0;
  // The connection's time limit starts anew, and is longer by `extra`.
  virtual void renewDeadline(Duration extra = {}) = 0;
};

}  // namespace mq::http
