#include "http/exchange.h"

#include <algorithm>
#include <cstdlib>
#include <ranges>

#include "config/text.h"

namespace mq::http {

Request::Request(std::string methodName, std::string_view target) : method(std::move(methodName)) {
  target = target.substr(0, target.find('#'));
  const size_t question = target.find('?');
  path = target.substr(0, question);
  if (question == std::string_view::npos) return;
  for (const auto parameter : std::views::split(target.substr(question + 1), '&'))
    if (!parameter.empty()) parameters.emplace_back(parameter.begin(), parameter.end());
}

std::string_view Request::header(std::string_view lowerCaseName) const {
  const auto found = headers.find(lowerCaseName);
  return found == headers.end() ? std::string_view() : found->second;
}

double acceptWeight(std::string_view header, std::string_view name) {
  double weight = -1;
  for (const std::string& range : config::listItems(config::lowerCase(header))) {
    if (!range.contains(name)) continue;
    const size_t q = range.find("q=");
    weight = std::max(weight, q == std::string::npos ? 1.0 : std::strtod(range.c_str() + q + 2, nullptr));
  }
  return weight;
}

const char* reasonOf(unsigned status) {
  switch (status) {
    case 200: return "OK";
    case 201: return "Created";
    case 202: return "Accepted";
    case 302: return "Found";
    case 304: return "Not Modified";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 413: return "Content Too Large";
    case 415: return "Unsupported Media Type";
    case 429: return "Too Many Requests";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    default: return "Bad Request";
  }
}

}  // namespace mq::http
