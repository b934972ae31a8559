// The APIs this node serves, one row each. ApiVersions, the labels of metrics, the connection's first look at a frame
// and the fuzz targets all read the row.
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

#include "kafka/api_errors.h"
#include "kafka/request.h"
#include "security/access.h"

namespace mq::kafka {

// The permissions that an API needs, by resource type. Handlers that decide access themselves take the operation from
// here (handlers/lookup.h); the others call an operation of admin/. test/unit/kafka/access_test.cc sends every API with
// no ACLs and with exactly these.
struct Needs {
  security::Operation topic{}, group{}, transaction{}, cluster{};  // zero: the API names no such resource
  bool isFiltered = false;  // a listing: it leaves out what the client may not see, and is never refused
  bool isOpen = false;      // every client may send it

  constexpr bool isStated() const {
    constexpr security::Operation kNone{};
    return isOpen || topic != kNone || group != kNone || transaction != kNone || cluster != kNone;
  }
};

struct Api {
  int16_t key;
  std::string_view name;
  wire::VersionRange versions;  // served
  int16_t listedFrom;           // what ApiVersions says instead of versions.first
  const wire::Message& request;
  Needs needs;
  const ApiErrors& errors;
  Serve serve;
  RequestClass kind;
};

std::span<const Api> apis();  // by key

const Api* findApi(int16_t key);  // null: not served
size_t indexOf(const Api& api);   // its place in apis()
// Also true of a version that is too old. That is refused after its header, which names the client.
bool hasKnownHeader(int16_t key, int16_t version);

}  // namespace mq::kafka
