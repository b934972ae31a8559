// Exchange: one request and its response. It keeps kj-http from the code that answers.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/budget.h"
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
  // Begins a response of unknown length. It ends when the request is answered.
  virtual kj::Promise<void> sendHead(const Answer& answer) = 0;
  virtual kj::Promise<void> write(std::string_view text) = 0;  // one at a time; the text outlives the promise

  // The share that counts the memory of this response, until it is sent. If the client stops reading while other
  // requests wait for that memory, the connection is closed. Call it once for a request.
  virtual api::Budget::Share& countMemory(api::Budget& budget, const security::Principal& client) = 0;
  virtual void protect(bool isProtected) = 0;  // from being displaced by new connections
  virtual bool isFirstCall() = 0;              // true once for each connection

  virtual void closeAfterResponse() = 0;
  // The connection's time limit starts anew, and is longer by `extra`.
  virtual void renewDeadline(Duration extra = {}) = 0;
};

}  // namespace mq::http
