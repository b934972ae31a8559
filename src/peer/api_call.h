// A call of the JSON API that one broker forwards to another (api/service.h).
#pragma once
#include <string>

namespace mq::peer {

struct ApiCall {
  std::string route;
  std::string principal;  // of the client, whose access the other broker checks
  std::string host;
  std::string arguments = {};  // JSON text
  std::string principalAlias = {};
  bool isOnlooker = false;  // see security/onlooker.h
};

}  // namespace mq::peer
