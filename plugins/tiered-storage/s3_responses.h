// Reads the responses of S3, and explains its errors. No I/O.
#pragma once
#include <optional>
#include <vector>

#include "sigv4.h"

namespace mq::stores {

struct S3Error {
  std::string code;  // such as NoSuchKey; empty if the body is not an error document
  std::string message;
  std::string region;  // of the bucket, if the request was signed for another one

  // Reads the error documents of STS too.
  static S3Error parse(const std::string& body);
  bool rejectsCredentials() const;
};

// What the call reports for a response that is not a success. `keySource` says where the access key came from,
// and `region` is the one that the request was signed for.
Failure explain(const HttpResponse& response, std::string_view keySource, std::string_view region, bool isPut = false);

// A page of ListObjectsV2.
struct ListPage {
  std::vector<ListedObject> objects;
  std::optional<std::string> nextToken;  // nullopt on the last page

  // Throws unless the body is a complete page.
  static ListPage parse(const std::string& body);
};

// Checks that the successful response to a get has exactly the requested range, up to the end of the object.
Copied checkRange(const HttpResponse& response, uint64_t offset, size_t length);

}  // namespace mq::stores
